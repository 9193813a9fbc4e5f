/** What `npm run search` runs, prints and exits with, without running a seed. */
import { expect, it } from 'vitest';
import { readRunOptions } from '../../../chaos/command/options.ts';
import { readSearchOptions, search } from '../../../chaos/command/search.ts';

async function searched(args, { failing = '', runCode = 1, plantCode = 0, written = [], freshSeed = 0xaf } = {}) {
  const [runs, plants, lines] = [[], [], []];
  const code = await search(readSearchOptions(args, 2, freshSeed), {
    run: async (each) => {
      const { shape, what } = readRunOptions(each, 2);
      runs.push({ profile: shape.profile, ...what });
      return shape.profile === failing ? runCode : 0;
    },
    plant: async (each) => (plants.push(each.join(' ')), plantCode),
    wasWritten: (path) => written.includes(path),
    print: (line) => lines.push(line),
  });
  return { code, runs, plants, text: lines.join('\n') };
}

it('runs fresh seeds of every profile but year, and then 20 planted bugs', async () => {
  const { code, runs, plants } = await searched([]);
  const seeds = Object.fromEntries(runs.map((run) => [run.profile, run.seeds]));
  expect(seeds).toMatchObject({ default: 24, adapters: 2, log: 8, growth: 1 });
  expect(seeds).not.toHaveProperty('year');
  expect(runs.map(({ from }) => from)).toEqual([0xaf, ...runs.slice(0, -1).map((run) => run.from + run.seeds)]);
  expect(plants).toEqual(['--sample 20 --sample-seed af --jobs 2']);
  expect(code).toBe(0);
});

it('prints a command that repeats it', async () => {
  const first = await searched(['--seeds', '3', '--bugs', '2']);
  const args = first.text.split('npm run search -- ').at(-1).split(' ');
  expect(await searched(args, { freshSeed: 7 })).toEqual(first);
});

it('scales down to one seed of each profile, and skips a part at 0', async () => {
  const onlySeeds = await searched(['--seeds', '1', '--bugs', '0']);
  expect(new Set(onlySeeds.runs.map(({ seeds }) => seeds))).toEqual(new Set([1]));
  expect(onlySeeds.plants).toEqual([]);
  expect(await searched(['--seeds', '0'])).toMatchObject({ runs: [], plants: [expect.any(String)] });
});

it('stops at a violation, and says how the seed joins the regressions', async () => {
  const { code, runs, plants, text } = await searched([], { failing: 'basic', written: ['fail-c8.json'] });
  expect([code, runs.at(-1).profile, plants]).toEqual([1, 'basic', []]);
  expect(text).toContain('npm run chaos -- run --profile basic --seeds 2 --from c7');
  expect(text.match(/cp .*/g)).toEqual(['cp fail-c8.json chaos/regressions/basic-c8.json']);
});

it('asks for a test instead of a replay of rot', async () => {
  const { from } = (await searched([])).runs.find(({ profile }) => profile === 'rot');
  const { text } = await searched([], { failing: 'rot', written: [`fail-${from.toString(16)}.json`] });
  expect(text).toContain('commit a test');
  expect(text).not.toContain('chaos/regressions');
});

it.each([1, 2, 130])('exits with %i if the seeds or the planted bugs do', async (code) => {
  for (const outcome of [{ plantCode: code }, { failing: 'default', runCode: code }]) {
    const result = await searched([], outcome);
    expect(result.code).toBe(code);
    expect(result.text).not.toContain('passed');
  }
});

it('refuses bad options', () => {
  expect(() => readSearchOptions(['--bugs', 'all'], 2, 1)).toThrow('invalid --bugs all');
  expect(() => readSearchOptions(['--from', 'xyz'], 2, 1)).toThrow('invalid seed xyz');
  expect(() => readSearchOptions(['--minutes', '1'], 2, 1)).toThrow('the options are --seeds, --bugs');
});
