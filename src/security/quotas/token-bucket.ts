/**
 * A token bucket that holds one second of its rate and may go into debt.
 *
 * A request of any size passes while there is no debt. Later requests wait, in order of arrival, until it is repaid.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';

const TIMER_MS_MAX = 60_000;

export interface Waiter {
  readonly amount: number;
  granted(): void;
}

export class TokenBucket {
  /** Tokens per second. */
  readonly rate: number;
  readonly #clock: Clock;
  readonly #debtMax: number;
  readonly #waiters = new Set<Waiter>();
  #tokens: number;
  #refilledAt: number;
  #timer: Timer | null = null;
  /** Length of the queue when it last moved. */
  #contenders = 1;

  constructor(rate: number, clock: Clock, debtMax = Number.POSITIVE_INFINITY) {
    this.rate = rate;
    this.#clock = clock;
    this.#debtMax = debtMax;
    this.#tokens = rate;
    this.#refilledAt = clock.now();
  }

  /** True if the amount was taken at once. Otherwise `granted` is called when it has been. */
  acquire(waiter: Waiter): boolean {
    if (this.#waiters.size === 0 && this.delayMs() === 0) {
      this.charge(waiter.amount);
      return true;
    }
    this.#waiters.add(waiter);
    this.#schedule();
    return false;
  }

  cancel(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    if (this.#waiters.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** A negative amount is a refund. */
  charge(amount: number): void {
    this.#tokens = Math.max(-this.#debtMax, this.#refill() - amount);
    if (amount >= 0) return;
    this.#timer?.cancel();
    this.#timer = null;
    this.#schedule();
  }

  /** Time until the debt is repaid. */
  delayMs(): number {
    return Math.max(0, Math.ceil((-this.#refill() / this.rate) * 1000));
  }

  /** What one request may use if it is charged afterwards, so that all contenders together owe about one second. */
  allowance(): number {
    return this.delayMs() > 0 ? 0 : Math.floor(this.rate / this.#contenders);
  }

  /** Whether a new bucket would behave the same. */
  isIdle(): boolean {
    return this.#waiters.size === 0 && this.#refill() === this.rate;
  }

  /** Grants every waiting request, whatever the debt. */
  releaseAll(): void {
    for (const waiter of [...this.#waiters]) this.#grant(waiter);
  }

  #refill(): number {
    const now = this.#clock.now();
    this.#tokens = Math.min(this.rate, this.#tokens + ((now - this.#refilledAt) / 1000) * this.rate);
    this.#refilledAt = now;
    if (this.#tokens === this.rate) this.#contenders = 1;
    return this.#tokens;
  }

  #schedule(): void {
    if (this.#waiters.size > 0)
      this.#timer ??= this.#clock.setTimer(millis(Math.min(TIMER_MS_MAX, this.delayMs())), () => this.#wake());
  }

  #wake(): void {
    this.#timer = null;
    this.#contenders = this.#waiters.size;
    for (const waiter of this.#waiters) {
      if (this.delayMs() > 0) break;
      this.#grant(waiter);
    }
    this.#schedule();
  }

  #grant(waiter: Waiter): void {
    if (!this.#waiters.has(waiter)) return;
    this.cancel(waiter);
    this.charge(waiter.amount);
    waiter.granted();
  }
}
