/**
 * Holds publishes back, in order, while a leader loads its state or decides about a deletion. Both normally take milliseconds.
 * After a second the publishes continue anyway, and get a retriable error if the partition still cannot take them.
 */
import { millis } from '../../../../raft/index.ts';
import type { Clock, Timer } from '../../../../storage/index.ts';

const WAIT_MAX = millis(1000);

export class PublishGate {
  readonly #clock: Clock;
  readonly #isOpen: () => boolean;
  #waiting: (() => void)[] = [];
  #timer: Timer | null = null;

  constructor(clock: Clock, isOpen: () => boolean) {
    this.#clock = clock;
    this.#isOpen = isOpen;
  }

  pass(publish: () => void): void {
    if (this.#waiting.length === 0 && this.#isOpen()) return publish();
    this.#waiting.push(publish);
    this.#timer ??= this.#clock.setTimer(WAIT_MAX, () => this.#release());
  }

  /** Call when the gate may have opened. */
  check(): void {
    if (this.#waiting.length > 0 && this.#isOpen()) this.#clock.defer(() => this.#isOpen() && this.#release());
  }

  #release(): void {
    // Publishes that arrive meanwhile join the end of the list, and this loop reaches them too.
    for (const publish of this.#waiting) publish();
    this.#waiting = [];
    this.#timer?.cancel();
    this.#timer = null;
  }
}
