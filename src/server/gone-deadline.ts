/**
 * Decides when a client that is gone has blocked others for long enough.
 *
 * Its remaining requests run as long as they make progress, and however long they wait for the scheduler. The deadline counts
 * only the time in which they are stuck or wait for a quota.
 */
import { millis } from '../../raft/index.ts';
import type { Clock, Timer } from '../platform/ports/index.ts';

export const GONE_MS = 1000;
/** Time is counted in steps, so that a pause of the process is only one of them. */
const STEP_MS = GONE_MS / 4;

export interface GoneClient {
  /** Grows with each request that starts or finishes. */
  readonly progress: number;
  /** Grows while its requests, or the work that they need, wait for the scheduler. */
  readonly waitedMs: number;
  readonly isThrottled: boolean;
}

export class GoneDeadline {
  readonly #clock: Clock;
  readonly #observe: () => GoneClient;
  readonly #onExpired: () => void;
  #timer: Timer | null = null;

  constructor(clock: Clock, observe: () => GoneClient, onExpired: () => void) {
    this.#clock = clock;
    this.#observe = observe;
    this.#onExpired = onExpired;
    this.#step(observe(), 0);
  }

  cancel(): void {
    this.#timer?.cancel();
  }

  #step(before: GoneClient, countedMs: number): void {
    if (countedMs >= GONE_MS) return this.#onExpired();
    this.#timer = this.#clock.setTimer(millis(STEP_MS), () => {
      const after = this.#observe();
      const hasProgressed = after.progress > before.progress && !after.isThrottled;
      const stuckMs = Math.max(0, STEP_MS - (after.waitedMs - before.waitedMs));
      this.#step(after, hasProgressed ? 0 : countedMs + stuckMs);
    });
  }
}
