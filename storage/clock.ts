/**
 * The `Clock` port: time and turns of the event loop.
 *
 * Real: `src/platform/runtime/node-clock.ts`. Simulated: `chaos/sim/sim-clock.ts`, where time moves only when no
 * microtask is left. Nothing that decides safety may depend on it; only liveness does.
 */
import type { Millis } from '../raft/index.ts';

/** A timer that has not fired. `cancel` after it fired, or twice, does nothing. */
export interface Timer {
  cancel(): void;
}

export type TimeSource = Pick<Clock, 'now' | 'wallNow'>;

export interface Clock {
  /** Read it with `eventTime`. */
  readonly event?: TimeSource;
  /** Monotonic time since an arbitrary start; never steps back. For every duration and deadline. */
  now(): Millis;
  /** Wall clock in milliseconds since 1970, for record timestamps and for people; may jump either way. */
  wallNow(): number;
  /** True while `wallNow` has not been compared with other machines' clocks. Such a time should not be stored. */
  readonly isProvisional?: boolean;
  /** Non-null while `wallNow` may be about to jump, as after a sleep. A new request should wait for it, which takes seconds at most. */
  settling?(): Promise<void> | null;
  /** The jump that `wallNow` makes if the other machines confirm a step of this one's clock. 0 once they have judged it. */
  readonly pendingStepMs?: number;
  /** The part of `wallNow` by which a test has advanced every machine's clock. It needs no agreement. */
  readonly advancedMs?: number;
  /**
   * Calls `callback` once, at least `delay` from now, in a fresh turn. A timer alone keeps no process alive.
   * An `aligned` timer may fire sooner, at the next multiple of `delay`, so that periodic work shares one wake-up.
   * A `long` timer also counts the time by which a test advances the clock meanwhile.
   */
  setTimer(delay: Millis, callback: () => void, timing?: 'aligned' | 'long' | 'aligned-long'): Timer;
  /** Calls `callback` once at the end of this turn of the event loop (after I/O callbacks): the place to coalesce work. */
  defer(callback: () => void): void;
  /** The share of recent time in which the event loop was working instead of waiting for input, from 0 to 1. */
  utilization?(): number;
}
