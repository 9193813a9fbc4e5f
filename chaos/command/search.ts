/** The steps and the advice of `npm run search`. `search-main.ts` describes the command, and supplies the processes. */
import { seedShares } from './check.ts';
import { parsed, readSeed, seedText, whole } from './options.ts';
import { EXIT } from './run.ts';

const SEEDS = 24;
const BUGS = 20;

export interface SearchOptions {
  readonly from: number;
  readonly seeds: number;
  readonly bugs: number;
  readonly jobs: number;
}

export interface SearchParts {
  /** `chaos run` with these arguments. Resolves to its exit code. */
  readonly run: (args: readonly string[]) => Promise<number>;
  /** `chaos mutants` with these arguments. Resolves to its exit code. */
  readonly plant: (args: readonly string[]) => Promise<number>;
  /** Whether this search wrote the file. */
  readonly wasWritten: (path: string) => boolean;
  readonly print: (line: string) => void;
}

export function readSearchOptions(args: readonly string[], cores: number, freshSeed: number): SearchOptions {
  const type = 'string';
  const values = parsed(args, { seeds: { type }, bugs: { type }, from: { type }, jobs: { type } });
  const text = (key: string): string | undefined => values[key] as string | undefined;
  const from = text('from');
  return {
    from: from === undefined ? freshSeed : readSeed(from),
    seeds: whole('--seeds', text('seeds'), 0, 1_000_000) ?? SEEDS,
    bugs: whole('--bugs', text('bugs'), 0, 1_000_000) ?? BUGS,
    jobs: whole('--jobs', text('jobs'), 1, 256) ?? cores,
  };
}

/** Resolves to the exit code. */
export async function search(options: SearchOptions, parts: SearchParts): Promise<number> {
  const { from, seeds, bugs } = options;
  const repeat = `repeat this search: npm run search -- --from ${seedText(from)} --seeds ${seeds} --bugs ${bugs}`;
  parts.print(repeat);
  let code = await runSeeds(options, parts);
  if (code === EXIT.nothing && bugs > 0) code = await plantBugs(options, parts);
  parts.print(
    `\nthe search ${code === EXIT.nothing ? 'passed' : code === EXIT.interrupted ? 'was interrupted' : 'FAILED'}`,
  );
  parts.print(repeat);
  return code;
}

/** Each profile has its own seeds, because one seed draws nearly the same run in related profiles. */
async function runSeeds(options: SearchOptions, parts: SearchParts): Promise<number> {
  const { seeds, jobs } = options;
  let next = options.from;
  for (const { profile, count } of seeds === 0 ? [] : seedShares(seeds)) {
    const from = next;
    next += count;
    parts.print(`\nprofile ${profile}, seeds: ${count}`);
    const selection = ['--profile', profile, '--seeds', String(count), '--from', seedText(from), '--no-canaries'];
    const code = await parts.run([...selection, '--jobs', String(jobs)]);
    if (code === EXIT.nothing) continue;
    if (code !== EXIT.interrupted) parts.print(`\nrepeat this profile: npm run chaos -- run ${selection.join(' ')}`);
    for (let seed = from; seed < next; seed += 1) {
      const file = `fail-${seedText(seed)}.json`;
      if (parts.wasWritten(file)) parts.print(howToKeep(profile, seedText(seed), file));
    }
    return code;
  }
  return EXIT.nothing;
}

/** A bare seed gives another run after any change to the code, so CI keeps the recorded schedule instead. */
function howToKeep(profile: string, seed: string, file: string): string {
  if (profile === 'rot')
    return `seed ${seed}: a replay of rot does not survive code changes, so commit a test of the damage in ${file} with the fix`;
  return `seed ${seed}: commit its replay with the fix, and CI will run it:\n  cp ${file} chaos/regressions/${profile}-${seed}.json`;
}

async function plantBugs({ from, bugs, jobs }: SearchOptions, parts: SearchParts): Promise<number> {
  parts.print(`\nplanted bugs: ${bugs}`);
  const code = await parts.plant(['--sample', String(bugs), '--sample-seed', seedText(from), '--jobs', String(jobs)]);
  if (code === EXIT.violation || code === EXIT.broken)
    parts.print(
      "\nrepeat one bug: npm run chaos -- mutants ID\nthen repair the checker, or the bug's entry in chaos/mutants/list",
    );
  return code;
}
