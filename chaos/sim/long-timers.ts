/** The `long` timers of a test's clock, which become due sooner when the test advances the time. */
import type { Millis } from '../../raft/index.ts';
import type { Clock, Timer } from '../../storage/index.ts';

interface Pending {
  dueAt: number;
  timer: Timer;
  readonly fire: () => void;
}

export class LongTimers {
  readonly #clock: Clock;
  readonly #pending = new Set<Pending>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  set(delay: Millis, callback: () => void): Timer {
    const fire = (): void => {
      this.#pending.delete(pending);
      callback();
    };
    const pending: Pending = { dueAt: this.#clock.now() + delay, timer: this.#clock.setTimer(delay, fire), fire };
    this.#pending.add(pending);
    return {
      cancel: () => {
        this.#pending.delete(pending);
        pending.timer.cancel();
      },
    };
  }

  advance(milliseconds: number): void {
    for (const pending of this.#pending) {
      pending.timer.cancel();
      pending.dueAt -= milliseconds;
      pending.timer = this.#clock.setTimer(Math.max(0, pending.dueAt - this.#clock.now()) as Millis, pending.fire);
    }
  }
}
