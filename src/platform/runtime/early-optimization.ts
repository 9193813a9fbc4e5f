/**
 * Makes V8 compile hot functions sooner, while a node handles small messages.
 *
 *   idle: V8's defaults ──traffic──▶ eager ◀──▶ stream: V8's defaults
 *
 * A small message passes through hundreds of functions, and with V8's defaults many of them stay unoptimized for minutes.
 * A stream has few, large batches. There the compilers cost more CPU than they save, as they would for an idle node's heartbeats.
 * Only Maglev starts sooner. TurboFan would also compile the code that creates a queue, at a cost that this code never repays.
 * docs/internals/runtime.md has the measurements.
 */
import type { Clock } from '../ports/index.ts';
import { TRAFFIC_BYTES, watchRate } from './arrivals.ts';
import type { Arrivals } from './arrivals.ts';

/** The flags are chosen again after this many bytes. They were a stream if they took at most {@link STREAM_MS}. */
const STREAM_BYTES = 16 << 20;
const STREAM_MS = 1000;

export interface OptimizationFlags {
  readonly eager: readonly string[];
  /** V8's own values of the same flags. */
  readonly defaults: readonly string[];
}

const NODE_26_FLAGS: OptimizationFlags = {
  eager: ['--invocation-count-for-maglev=100', '--max-inlined-bytecode-size-cumulative=2500'],
  defaults: ['--invocation-count-for-maglev=400', '--max-inlined-bytecode-size-cumulative=920'],
};

/** V8 cannot be asked for its flags, and prints an error for an unknown one. So a version that nobody has tried gets none. */
export function optimizationFlags(nodeVersion: string): OptimizationFlags {
  return Number.parseInt(nodeVersion, 10) === 26 ? NODE_26_FLAGS : { eager: [], defaults: [] };
}

/** Calls `setEager` each time that the kind of traffic changes. It uses no timer. */
export function followTraffic(network: Arrivals, clock: Clock, setEager: (isEager: boolean) => void): void {
  const follow = (wasEager: boolean): void => {
    const since = clock.now();
    network.afterReceiving(STREAM_BYTES, () => {
      const isEager = clock.now() - since > STREAM_MS;
      if (isEager !== wasEager) setEager(isEager);
      follow(isEager);
    });
  };
  watchRate(network, clock, TRAFFIC_BYTES, () => {
    setEager(true);
    follow(true);
    return false;
  });
}

/** For the whole process. Call it after the start, because V8 refuses a code cache that was made with other flags. */
export function optimizeEarly(network: Arrivals, clock: Clock): void {
  const { eager, defaults } = optimizationFlags(process.versions.node);
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  followTraffic(network, clock, (isEager) => {
    for (const flag of isEager ? eager : defaults) setFlagsFromString(flag);
  });
}
