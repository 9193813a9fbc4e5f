/** Tells a fault that comes and goes from one that has ended. */

/** The third episode makes a fault recurring. */
const EPISODES_MIN = 3;
/** A longer pause, in session timeouts, ends a series of episodes. */
const PAUSE_MAX = 15;

export class Recurrence {
  readonly #pauseMaxMs: number;
  #episodes = 0;
  #longestPauseMs = 0;
  #isPresent = false;
  #seenAt = -Infinity;

  constructor(sessionMs: number) {
    this.#pauseMaxMs = PAUSE_MAX * sessionMs;
  }

  /** The fault was present from `since` until `now`. */
  onFault(now: number, since = now): void {
    if (!this.isRecent(since)) this.#episodes = this.#longestPauseMs = 0;
    else this.#longestPauseMs = Math.max(this.#longestPauseMs, since - this.#seenAt);
    if (!this.#isPresent || this.#episodes === 0) this.#episodes += 1;
    this.#isPresent = true;
    this.#seenAt = now;
  }

  onHealthy(): void {
    this.#isPresent = false;
  }

  /** Another episode would continue the series. */
  isRecent(now: number): boolean {
    return now - this.#seenAt <= this.#pauseMaxMs;
  }

  /** A recurring fault counts as present until it has stayed away for longer than it did before. */
  isRecurring(now: number): boolean {
    return this.#episodes >= EPISODES_MIN && now - this.#seenAt <= this.#longestPauseMs;
  }
}
