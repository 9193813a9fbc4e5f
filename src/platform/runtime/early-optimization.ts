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
 *
 * After Node 20, V8 counts calls instead of bytecode. There the lower counts and more inlining also pay under a steady load, so they stay.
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

/** V8's own are 3,000, 400 and 920. */
const CALL_COUNT_FLAGS = [
  '--invocation-count-for-turbofan=500',
  '--invocation-count-for-maglev=100',
  '--max-inlined-bytecode-size-cumulative=2500',
];

export interface OptimizationFlags {
  readonly fromTraffic: readonly string[];
  readonly fromStream: readonly string[];
}

/** V8 cannot be asked for its flags, and prints an error for an unknown one. So a version that nobody has tried gets none. */
export function optimizationFlags(nodeVersion: string): OptimizationFlags {
  const major = Number.parseInt(nodeVersion, 10);
  if (major === 20)
    return { fromTraffic: [`--interrupt-budget=${EARLY_BUDGET}`], fromStream: [`--interrupt-budget=${USUAL_BUDGET}`] };
  return { fromTraffic: major >= 22 && major <= 26 ? CALL_COUNT_FLAGS : [], fromStream: [] };
}

/** For the whole process, from now on. After the start, which would pay for code that runs only once. */
export function optimizeEarly(network: Arrivals, clock: Clock): void {
  const { fromTraffic, fromStream } = optimizationFlags(process.versions.node);
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  const set = (flags: readonly string[]): void => flags.forEach((flag) => setFlagsFromString(flag));
  watchRate(network, clock, TRAFFIC_BYTES, () => {
    set(fromTraffic);
    network.afterReceiving(STREAM_BYTES, () => set(fromStream));
    return false;
  });
}
