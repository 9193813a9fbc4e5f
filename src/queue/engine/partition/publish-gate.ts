/**
 * Holds publishes back, in order, while a leader loads its state or decides about a deletion, or while waiting consumers are about to
 * make room for one. All of these normally take milliseconds. If none has passed for a second, or for three while they wait for
 * room, the publishes continue anyway, and are refused if the partition still cannot take them.
 */
import { millis } from '../../../../raft/index.ts';
import type { Clock, Timer } from '../../../../storage/index.ts';

const WAIT_MAX = millis(1000);
const ROOM_WAITS_MAX = 3;

interface Publish {
  readonly run: () => void;
  readonly awaitsRoom: () => boolean;
}

export class PublishGate {
  readonly #clock: Clock;
  readonly #isOpen: () => boolean;
  readonly #waiting = new Set<Publish>();
  #timer: Timer | null = null;
  /** The timeouts since the last publish has passed. */
  #timeouts = 0;
  /** A release is deferred or running. The turns that it causes need no other. */
  #isChecking = false;

  constructor(clock: Clock, isOpen: () => boolean) {
    this.#clock = clock;
    this.#isOpen = isOpen;
  }

  pass(run: () => void, awaitsRoom: () => boolean): void {
    if (this.#waiting.size === 0 && this.#isOpen() && !awaitsRoom()) return run();
    this.#waiting.add({ run, awaitsRoom });
    this.#timer ??= this.#clock.setTimer(WAIT_MAX, this.#onTimeout);
  }

  /** Call when the gate may have opened. */
  check(): void {
    if (this.#waiting.size === 0 || this.#isChecking || !this.#isOpen()) return;
    this.#isChecking = true;
    this.#clock.defer(() => {
      this.#release(({ awaitsRoom }) => this.#isOpen() && !awaitsRoom());
      this.#isChecking = false;
    });
  }

  readonly #onTimeout = (): void => {
    this.#timer = null;
    const isOver = (this.#timeouts += 1) >= ROOM_WAITS_MAX || !this.#isOpen();
    this.#release(({ awaitsRoom }) => isOver || !awaitsRoom());
  };

  #release(mayPass: (publish: Publish) => boolean): void {
    // Publishes that arrive meanwhile join the end of the list, and this loop reaches them too.
    for (const publish of this.#waiting) {
      if (!mayPass(publish)) break;
      publish.run();
      this.#waiting.delete(publish);
      this.#timer?.cancel();
      this.#timer = null;
      this.#timeouts = 0;
    }
    if (this.#waiting.size > 0) this.#timer ??= this.#clock.setTimer(WAIT_MAX, this.#onTimeout);
  }
}
