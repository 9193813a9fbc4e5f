/**
 * Limits the time that client requests and compaction take in one turn of the event loop, so heartbeats and replication keep running.
 *
 * A slice starts with the first look at {@link WorkBudget.exhausted} in a turn. Work that finds the slice used up waits in a FIFO queue
 * for a later one. Jobs of more than one step also run one at a time, because each may hold a whole decompressed batch.
 */
import { millis } from '../raft/index.ts';
import type { Clock } from './clock.ts';
import type { Steps } from './steps.ts';

const SLICE_MS = 10;
/** After a slice this long, the next one starts from a timer, so that overdue timers and input come first. */
const OVERRUN_MS = 50;

const BUDGETS = new WeakMap<Clock, WorkBudget>();

/** One per event loop; see {@link WorkBudget.of}. */
export class WorkBudget {
  /** So many calls of {@link exhausted} count as a whole slice. For the simulator, where work takes no time. */
  checksPerSlice = Infinity;
  readonly #clock: Clock;
  #sliceStart: number | null = null;
  #checks = 0;
  readonly #waiting: { readonly wake: () => void; readonly takesSlice: boolean }[] = [];
  /** Resolves when the last long job in the queue has ended. */
  #longJobs: Promise<unknown> = Promise.resolve();

  /** The budget of the event loop that `clock` stands for. All parts of a node share it. */
  static of(clock: Clock): WorkBudget {
    const budget = BUDGETS.get(clock) ?? new WorkBudget(clock);
    BUDGETS.set(clock, budget);
    return budget;
  }

  private constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Ask before each unit of work. When true, continue from {@link later} or {@link nextSlice}. */
  exhausted(): boolean {
    this.#checks += 1;
    if (this.#sliceStart !== null) return this.#usedMs() >= SLICE_MS;
    this.#sliceStart = this.#clock.now();
    this.#clock.defer(this.#endSlice);
    return false;
  }

  /** Like {@link exhausted}, but also true once work that began at `since` has had its share of a slice among those that wait. */
  exceedsShare(since: number): boolean {
    const { length } = this.#waiting;
    return this.exhausted() || (length > 0 && this.#clock.now() - since >= SLICE_MS / length);
  }

  /** Calls back when it is its turn and a slice has time left. */
  later(callback: () => void): void {
    this.#wait(callback, false);
  }

  /** {@link later} for async functions. They continue in a microtask, so nobody else is woken in the same turn. */
  nextSlice(): Promise<void> {
    return new Promise((wake) => this.#wait(wake, true));
  }

  #wait(wake: () => void, takesSlice: boolean): void {
    this.#waiting.push({ wake, takesSlice });
    // Only the end of a slice wakes the queue.
    if (this.#sliceStart === null) this.exhausted();
  }

  /** Runs a job within the budget. Returns the result itself when the job took one step and there was time for it. */
  run<Result>(steps: Steps<Result>): Result | Promise<Result> {
    if (this.exhausted()) return this.nextSlice().then(() => this.#afterFirst(steps.next(), steps));
    return this.#afterFirst(steps.next(), steps);
  }

  #afterFirst<Result>(first: IteratorResult<void, Result>, steps: Steps<Result>): Result | Promise<Result> {
    if (first.done === true) return first.value;
    const result = this.#longJobs.then(() => this.#runLong(steps));
    // The caller handles a rejection. The queue keeps neither it nor the result.
    const forget = (): void => undefined;
    this.#longJobs = result.then(forget, forget);
    return result;
  }

  async #runLong<Result>(steps: Steps<Result>): Promise<Result> {
    for (;;) {
      if (this.exhausted()) await this.nextSlice();
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  }

  #usedMs(): number {
    return this.#clock.now() - (this.#sliceStart ?? 0) + (SLICE_MS * this.#checks) / this.checksPerSlice;
  }

  readonly #endSlice = (): void => {
    const overran = this.#waiting.length > 0 && this.#usedMs() >= OVERRUN_MS;
    if (overran) this.#clock.setTimer(millis(1), this.#runWaiting);
    else this.#runWaiting();
  };

  readonly #runWaiting = (): void => {
    this.#sliceStart = null;
    this.#checks = 0;
    if (this.#waiting.length === 0) return;
    this.#sliceStart = this.#clock.now();
    // Deferred from a microtask, the slice ends in the next turn: after the woken work has run and sockets have been polled.
    void Promise.resolve().then(() => this.#clock.defer(this.#endSlice));
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      next.wake();
      if (next.takesSlice || this.exhausted()) return;
    }
  };
}
