/**
 * How soon V8 turns code that runs often into machine code.
 *
 *   a function runs ──budget of executed bytecode used up──▶ compiled on another thread, with the types seen so far
 *
 * V8's own budget is made for web pages, whose code runs a few times. A broker's path of one record runs for ever, in a
 * few hundred functions: with V8's budget a node spends its first ten thousand records in the interpreter. Under a
 * stream it is the other way round: batches are large, the interpreter has little to do, and the compilers take the cores
 * from it. An idle node would spend more on compiling its heartbeats than on running them. So the small budget holds from the
 * first traffic until {@link STREAM_BYTES} have come in.
 *
 * Measured on two cores, three nodes just started, flush=always: one record of 200 B in flight, 3,000 times: p50
 * 1.4 → 1.05 ms, p99 6.8 → 5.9 ms, CPU of the nodes 6.4 → 4.5 s. 1-KiB and 100-byte streams with the small budget all the way: 140 → 120
 * MB/s and 870,000 → 690,000 records/s.
 */
import type { Clock } from '../ports/index.ts';
import { watchRate } from './arrivals.ts';
import type { Arrivals } from './arrivals.ts';

/** Bytes of bytecode. */
const EARLY_BUDGET = 10_000;
/** V8's own in Node 20. */
const USUAL_BUDGET = 66 * 1024;
/** So much comes in one by one in a minute, or in the first moments of a stream. */
const STREAM_BYTES = 16 << 20;
/** In a second. Heartbeats bring less than a tenth of it. */
const TRAFFIC_BYTES = 16 << 10;

/** For the whole process, from now on. After the start, which would pay for code that runs only once. */
export function optimizeEarly(network: Arrivals, clock: Clock): void {
  // V8 removed the flag after Node 20, and prints an error for unknown flags.
  if (!process.versions.node.startsWith('20.')) return;
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  const setBudget = (bytes: number): void => setFlagsFromString(`--interrupt-budget=${bytes}`);
  watchRate(network, clock, TRAFFIC_BYTES, () => {
    setBudget(EARLY_BUDGET);
    network.afterReceiving(STREAM_BYTES, () => setBudget(USUAL_BUDGET));
    return false;
  });
}
