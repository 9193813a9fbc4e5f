/** `npm run task -- fuzz:queues`: runs of test/fuzz/queues/run.ts with consecutive seeds. */
import { parseArgs } from 'node:util';
import { fuzzQueues } from './run.ts';
import type { Tally } from './run.ts';

const USAGE = `npm run task -- fuzz:queues [options]
  --seed N       the first seed; default 1
  --seeds N      default 50
  --requests N   for each seed; default 2000
exit code: 0 nothing found, 1 something failed, 64 bad usage`;
const BAD_USAGE = 64;

function readOptions(): readonly number[] | null {
  try {
    const { values } = parseArgs({
      options: { seed: { type: 'string' }, seeds: { type: 'string' }, requests: { type: 'string' } },
    });
    const texts = [values.seed ?? '1', values.seeds ?? '50', values.requests ?? '2000'];
    return texts.every((text) => /^\d{1,9}$/.test(text)) ? texts.map(Number) : null;
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return null;
  }
}

async function main(): Promise<number> {
  const [first, seeds, requests] = readOptions() ?? [];
  if (first === undefined || seeds === undefined || requests === undefined) {
    console.error(USAGE);
    return BAD_USAGE;
  }
  const total: Tally = new Map();
  let failures = 0;
  for (let seed = first; seed < first + seeds; seed += 1) {
    try {
      const tally = await fuzzQueues({ seed, requests });
      for (const [outcome, count] of tally) total.set(outcome, (total.get(outcome) ?? 0) + count);
    } catch (error) {
      failures += 1;
      console.log(`${error instanceof Error ? error.message : String(error)}`);
      console.log(`repeat it: npm run task -- fuzz:queues --seed ${seed} --seeds 1 --requests ${requests}\n`);
    }
  }
  for (const outcome of [...total.keys()].sort()) console.log(`${String(total.get(outcome)).padStart(8)}  ${outcome}`);
  console.log(`${failures} of ${seeds} seeds failed`);
  return failures === 0 ? 0 : 1;
}

process.exitCode = await main();
