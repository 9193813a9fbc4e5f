/** The process that runs programs on one build. Its argument is the bundle of that build's source. */
import { pathToFileURL } from 'node:url';
import { crc32c } from '../../../storage/batch/index.ts';
import type { Observation } from './judge.ts';
import { runProgram } from './programs.ts';
import type { Run } from './programs.ts';
import type { Product } from './site.ts';

const STACK_LINES = 4;

const product = (await import(pathToFileURL(process.argv[2]).href)) as Product;
// The first call loads a library, which a simulated client must not do.
crc32c(Buffer.alloc(0));

process.on('disconnect', () => process.exit());
process.on('message', (run: Run) => {
  void runProgram(product, run)
    .then(
      (observation): Observation => ({ ...observation, measures: { ...observation.measures, failed: 0 } }),
      (error: Error): Observation => ({
        measures: { failed: 1 },
        notes: [
          String(((error.cause ?? error) as Error).stack)
            .split('\n', STACK_LINES)
            .join('\n'),
        ],
      }),
    )
    .then((observation) => process.send?.(observation));
});
process.send?.('ready');
