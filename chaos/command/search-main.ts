/**
 * `npm run search [-- --seeds 24 --bugs 20 --from HEX --jobs N]`: looks for bugs that CI's fixed seeds miss.
 *
 * It runs fresh seeds of every profile that `chaos check` runs, and then plants a random sample of the known bugs, each of which the
 * checkers must catch. It stops at the first profile with a violation. Exit codes are those of `chaos run`.
 *
 *   --seeds N   seeds of the default profile; the other profiles get their share of `chaos check`, at least one. 0 skips all seeds
 *   --bugs N    planted bugs; 0 skips them
 *   --from HEX  the first seed, which also determines the sample of bugs (default: random)
 *   --jobs N    processes at a time (default: one per core)
 */
import { randomInt } from 'node:crypto';
import { statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { mutants } from './mutants.ts';
import { readRunOptions, UsageError } from './options.ts';
import { Pool } from './pool.ts';
import { EXIT, runIn, SEED_RANGE } from './run.ts';
import { readSearchOptions, search } from './search.ts';

const cores = availableParallelism();
const entry = resolve('dist/lib/chaos/main.js');
const pool = new Pool(entry);
const started = Date.now();

try {
  process.exitCode = await search(readSearchOptions(process.argv.slice(2), cores, randomInt(SEED_RANGE)), {
    // The sample of planted bugs takes the place of the canaries.
    run: (args) => runIn(pool, readRunOptions(args, cores), { entry, canaries: () => Promise.resolve(EXIT.nothing) }),
    plant: (args) => {
      pool.close();
      return mutants(args, cores);
    },
    wasWritten: (path) => (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) >= started,
    print: (line) => process.stdout.write(`${line}\n`),
  });
} catch (error) {
  console.error(error instanceof UsageError ? error.message : error);
  process.exitCode = error instanceof UsageError ? EXIT.usage : EXIT.broken;
} finally {
  pool.close();
}
