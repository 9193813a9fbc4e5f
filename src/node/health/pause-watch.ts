/** Notices from the gaps between the health monitor's ticks that this process keeps standing still. */
import { Recurrence } from './recurrence.ts';

/** Durations, in session timeouts. A tick that is this late shows load, and one that is much later a pause. */
const DELAY = 0.125;
const PAUSE = 0.5;
/** Pauses count once they fill so much of the window. */
const PAUSED = 5;
const WINDOW = 30;

export class PauseWatch {
  readonly #sessionMs: number;
  readonly #tickMs: number;
  readonly #recurrence: Recurrence;
  #pauses: readonly { readonly at: number; readonly ms: number }[] = [];
  #tickedAt: number | null = null;
  #delayedAt = -Infinity;

  constructor(sessionMs: number, tickMs: number) {
    this.#sessionMs = sessionMs;
    this.#tickMs = tickMs;
    this.#recurrence = new Recurrence(sessionMs);
  }

  tick(now: number): void {
    const since = this.#tickedAt ?? now;
    const isPause = this.#isLate(now, PAUSE);
    if (this.#isLate(now, DELAY)) this.#delayedAt = now;
    this.#tickedAt = now;
    if (!isPause) return;
    this.#pauses = [...this.#pauses.filter(({ at }) => this.#isInWindow(at, now)), { at: now, ms: now - since }];
    // The gap may begin one tick before the pause.
    this.#recurrence.onFault(now, since + this.#tickMs);
    this.#recurrence.onHealthy();
  }

  keepsPausing(now: number): boolean {
    if (!this.#recurrence.isRecurring(now)) return false;
    return this.#pauses.reduce((sum, { ms }) => sum + ms, 0) >= PAUSED * this.#sessionMs;
  }

  /** No tick of the window was late, so whatever pauses another node does not affect this one. */
  isSteady(now: number): boolean {
    return !this.#isLate(now, DELAY) && !this.#isInWindow(this.#delayedAt, now);
  }

  #isLate(now: number, sessions: number): boolean {
    return now - (this.#tickedAt ?? now) - this.#tickMs >= sessions * this.#sessionMs;
  }

  #isInWindow(at: number, now: number): boolean {
    return now - at <= WINDOW * this.#sessionMs;
  }
}
