/** Work that nobody waits for. It shares one timer, so that it costs a node one wake-up however many partitions have some. */
import { millis } from '../raft/index.ts';
import { eventTime } from './event-time.ts';
import type { Clock, Timer } from './clock.ts';
import type { WorkBudget } from './work-budget.ts';

/** All waiting items are processed together, when the oldest is due. */
export class DeferredWork<Item> {
  readonly #clock: Clock;
  readonly #process: (item: Item) => void;
  readonly #budget: WorkBudget | undefined;
  #delayMs: number;
  /** When each was added, oldest first. */
  readonly #waiting = new Map<Item, number>();
  /** Their time has come, and they wait for a turn. */
  readonly #due = new Set<Item>();
  #timer: Timer | null = null;
  #isDraining = false;
  #closed = false;

  /** @param budget for items that grow with the node's partitions. Without one, all are processed at once. */
  constructor(clock: Clock, delayMs: number, process: (item: Item) => void, budget?: WorkBudget) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#process = process;
    this.#budget = budget;
  }

  /** It is processed within the delay. Adding it again meanwhile does nothing. */
  add(item: Item): void {
    if (this.#closed || this.#waiting.has(item)) return;
    this.#waiting.set(item, eventTime(this.#clock).now());
    this.#timer ??= this.#clock.setTimer(millis(this.#delayMs), this.#onTimer);
  }

  /** The timer stays, because a busy node would set it again at once. */
  delete(item: Item): void {
    this.#waiting.delete(item);
    this.#due.delete(item);
  }

  /** Starts on all waiting items now. */
  flush(): void {
    this.#timer?.cancel();
    this.#timer = null;
    if (this.#waiting.size === 0) return;
    for (const item of this.#waiting.keys()) this.#due.add(item);
    this.#waiting.clear();
    if (!this.#isDraining) this.#drain();
  }

  /** Flushes, and delays no later item. */
  stopWaiting(): void {
    this.#delayMs = 0;
    this.flush();
  }

  /** Drops the items. */
  close(): void {
    this.#closed = true;
    this.#waiting.clear();
    this.#due.clear();
    this.flush();
  }

  /** The item that set the timer may have been deleted. */
  readonly #onTimer = (): void => {
    const [oldest = -Infinity] = this.#waiting.values();
    const leftMs = Math.floor(oldest + this.#delayMs - this.#clock.now());
    if (leftMs > 0) this.#timer = this.#clock.setTimer(millis(leftMs), this.#onTimer);
    else this.flush();
  };

  #drain(): void {
    this.#isDraining = true;
    // A single item, which is the usual case, costs no look at the budget.
    let isFirst = true;
    for (const item of this.#due) {
      if (!isFirst && this.#budget?.exhausted() === true) return this.#budget.later(() => this.#drain());
      isFirst = false;
      this.#due.delete(item);
      this.#process(item);
    }
    this.#isDraining = false;
  }
}
