/**
 * Wakes the queue partitions of a node at their deadlines, with one timer.
 *
 * A deadline may be on the wall clock, which can step. The heap therefore runs on the monotonic clock plus all forward steps of the
 * wall clock. After a step in either direction an alarm may be early, and its partition then sets it again.
 */
import { millis } from '../../../../raft/index.ts';
import { eventTime, Scheduler } from '../../../../storage/index.ts';
import type { Clock, Timer, WorkBudget } from '../../../../storage/index.ts';
import { TimeHeap, UNLISTED } from '../machine/index.ts';
import type { Timed } from '../machine/index.ts';

/** While an alarm is set, a step is noticed within this time. */
const STEP_CHECK_MS = 500;
/** A smaller difference may come from reading the two clocks. Such differences count once they add up. */
const STEP_MIN_MS = 5;

export class Alarm implements Timed {
  at = Infinity;
  slot = UNLISTED;
  readonly wake: () => void;

  constructor(wake: () => void) {
    this.wake = wake;
  }
}

export class Alarms {
  readonly #clock: Clock;
  /** Consumers wait for what is due, so it counts as one more client. */
  readonly #budget: WorkBudget;
  readonly #heap = new TimeHeap<Alarm>();
  /** The sum of the forward steps. */
  #skippedMs = 0;
  /** The least that the wall clock has been ahead of the monotonic clock since the last forward step. */
  #aheadMs = Infinity;
  #timer: Timer | null = null;
  /** When `#ring` is called next, on the monotonic clock. */
  #ringAt = Infinity;
  #closed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#budget = Scheduler.of(clock).client();
  }

  /** An alarm that is set for an earlier time keeps that time. */
  set(alarm: Alarm, delayMs: number): void {
    if (alarm.slot !== UNLISTED && alarm.at <= eventTime(this.#clock).now() + this.#skippedMs + delayMs + 1) return;
    const now = this.#now();
    this.#heap.set(alarm, Math.min(now + delayMs, alarm.slot === UNLISTED ? Infinity : alarm.at));
    this.#arm(now);
  }

  cancel(alarm: Alarm): void {
    this.#heap.delete(alarm);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  #now(): number {
    const now = this.#clock.now();
    const aheadMs = this.#clock.wallNow() - now;
    const stepMs = aheadMs - this.#aheadMs;
    if (stepMs >= STEP_MIN_MS) this.#skippedMs += stepMs;
    if (stepMs >= STEP_MIN_MS || stepMs < 0) this.#aheadMs = aheadMs;
    return now + this.#skippedMs;
  }

  #arm(now: number): void {
    if (this.#closed || this.#heap.earliest === Infinity) return;
    const sleepMs = Math.max(0, Math.ceil(Math.min(this.#heap.earliest - now, STEP_CHECK_MS)));
    const ringAt = this.#clock.now() + sleepMs;
    if (this.#ringAt <= ringAt + 1) return;
    this.#timer?.cancel();
    this.#ringAt = ringAt;
    this.#timer = this.#clock.setTimer(millis(sleepMs), this.#ring);
  }

  readonly #ring = (): void => {
    this.#ringAt = -Infinity;
    const now = this.#now();
    while (!this.#closed) {
      const alarm = this.#heap.first;
      if (alarm === undefined || alarm.at > now) break;
      if (this.#budget.exhausted()) return this.#budget.later(this.#ring);
      this.#heap.delete(alarm);
      alarm.wake();
    }
    this.#ringAt = Infinity;
    this.#arm(this.#now());
  };
}
