/**
 * Where the appends of commits wait for the scheduler, and can still be dropped. They keep their order until the line is overloaded.
 * The newest then goes first (adaptive LIFO): its caller still waits, whereas that of the oldest is about to give up or repeat it.
 */
import { Scheduler } from '../../../../storage/index.ts';
import type { Clock, WorkBudget } from '../../../../storage/index.ts';

/** The line is overloaded once its oldest append has waited this long. */
const OVERLOADED_MS = 1000;

export class AppendLine {
  readonly #clock: Clock;
  readonly #budget: WorkBudget;
  readonly #waiting: { readonly since: number; readonly deadline: number; readonly start: () => void }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#budget = Scheduler.of(clock).client();
  }

  /** @param append is also called after `deadline`, and must then do nothing costly */
  run<Value>(deadline: number, append: () => Promise<Value>): Promise<Value> {
    if (this.#waiting.length === 0 && !this.#budget.exhausted()) return append();
    return new Promise((resolve) => {
      this.#waiting.push({ since: this.#clock.now(), deadline, start: () => resolve(append()) });
      this.#budget.later(this.#startNext);
    });
  }

  readonly #startNext = (): void => {
    const [[oldest], now] = [this.#waiting, this.#clock.now()];
    const isOverloaded = oldest !== undefined && now - oldest.since > OVERLOADED_MS && now <= oldest.deadline;
    (isOverloaded ? this.#waiting.pop() : this.#waiting.shift())?.start();
  };
}
