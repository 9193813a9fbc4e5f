/**
 * `npm run task -- matrix [DIMENSION...] [OPERATION...]`: runs each queue operation in the simulator, at size N and at 10 N of each
 * dimension, such as the backlog or the number of consumers. For each item that the operation handles, it counts:
 *
 *   visits  the product's calls, loop rounds, and elements that it spreads, collects or searches (see instrument.ts)
 *   read    bytes read from the log and the index, and at least one block of 4 KiB
 *   held    bytes of the buffers that delivered or peeked messages keep alive, and at least 1 KiB
 *
 * A cell fails if a count more than doubles. The counts repeat exactly, and `npm run test:all` checks all cells.
 * `matrix consumers close` runs one cell, and lists the functions that grew most.
 * Add a dimension to dimensions.ts. Add an operation to operations.ts, which also says what its items are.
 *
 * `npm run task -- matrix turns [DIMENSION...] [OPERATION...]` gives one node an event loop in which 4,000 visits take a millisecond.
 * For operators' actions and busy neighbours, it counts the most visits in one turn, and the most that pass while a quiet request waits.
 * A cell fails if a count more than doubles at 10 N, and exceeds 30 ms for a turn or 50 ms for a wait.
 * turns/scenes.ts has the operations, and turns/measure.ts those with a step that is not sliced.
 */
import { runMatrix } from './program.ts';

process.exitCode = await runMatrix(process.argv.slice(2), (text) => process.stdout.write(text));
