/** When a connection was not read because request memory was full. Its client's bytes, and its close, wait in the socket meanwhile. */
import { Scheduler } from '../../storage/index.ts';
import type { Clock } from '../platform/ports/index.ts';

export class BlockedReads {
  isBlocked = false;
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  /** When the node last fell behind the socket. */
  #behindSince = Infinity;
  #unblockedAt = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#scheduler = Scheduler.of(clock);
  }

  /** The node has not caught up with the socket since it was blocked, so the client may have closed unnoticed. */
  get isBehind(): boolean {
    return this.isBlocked || this.#unblockedAt >= this.#scheduler.polledAt;
  }

  /** Call it when the state changes. */
  set(isBlocked: boolean): void {
    const now = this.#clock.now();
    if (!isBlocked) this.#unblockedAt = now;
    else if (!this.isBehind) this.#behindSince = now;
    this.isBlocked = isBlocked;
  }

  /** The earliest time at which the bytes that were just read may have reached the socket. */
  arrivedAfter(receivedAt: number): number {
    return this.isBehind ? Math.min(this.#behindSince, receivedAt) : receivedAt;
  }

  wasBlockedSince(time: number): boolean {
    return this.isBlocked || this.#unblockedAt >= time;
  }
}
