/**
 * Sends `connection.blocked` and `connection.unblocked`. Under load, reading pauses many times a second, so only a pause that lasts
 * is announced.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import type { Output } from './output.ts';

const DELAY_MS = millis(1000);

export class BlockedNotices {
  readonly #clock: Clock;
  readonly #output: Output;
  /** Set while the connection is blocked. */
  #timer: Timer | null = null;
  #isAnnounced = false;

  constructor(clock: Clock, output: Output) {
    this.#clock = clock;
    this.#output = output;
  }

  /** @param reason null: the connection is not blocked */
  update(reason: string | null): void {
    if (reason !== null) {
      this.#timer ??= this.#clock.setTimer(DELAY_MS, () => {
        this.#isAnnounced = true;
        this.#output.method(0, 'connection.blocked', { reason });
      });
    } else {
      if (this.#isAnnounced) this.#output.method(0, 'connection.unblocked', {});
      this.stop();
    }
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#isAnnounced = false;
  }
}
