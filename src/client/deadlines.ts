/** Times out many calls with one timer. They all have the same timeout, so the oldest is always the first to expire. */
import { millis } from '../../raft/index.ts';
import type { Clock, Timer } from '../platform/ports/index.ts';

/** A link in the list of pending calls. */
export interface Deadline {
  readonly at: number;
  /** Null once the call has ended. */
  expire: (() => void) | null;
  older: Deadline | null;
  newer: Deadline | null;
}

export class Deadlines {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  #oldest: Deadline | null = null;
  #newest: Deadline | null = null;
  #timer: Timer | null = null;

  /** With a timeout of `Infinity`, nothing expires. */
  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /** `expire` must end the call. */
  start(expire: () => void, now: number = this.#clock.now()): Deadline {
    const deadline: Deadline = { at: now + this.#timeoutMs, expire, older: this.#newest, newer: null };
    if (this.#newest === null) this.#oldest = deadline;
    else this.#newest.newer = deadline;
    this.#newest = deadline;
    this.#arm();
    return deadline;
  }

  /** False if the call has ended before. */
  end(deadline: Deadline): boolean {
    const { expire, older, newer } = deadline;
    if (expire === null) return false;
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
    deadline.expire = deadline.older = deadline.newer = null;
    return true;
  }

  #arm(): void {
    if (this.#timer !== null || this.#oldest === null || this.#timeoutMs === Infinity) return;
    const { at } = this.#oldest;
    this.#timer = afterInput(this.#clock, at - this.#clock.now(), () => {
      const now = Math.max(at, this.#clock.now());
      while (this.#oldest !== null && this.#oldest.at <= now) this.#oldest.expire?.();
      this.#timer = null;
      this.#arm();
    });
  }
}

/** A timer that first lets the sockets be read. A response that arrived while the process was blocked is not late. */
export function afterInput(clock: Clock, delayMs: number, callback: () => void): Timer {
  let isCancelled = false;
  const timer = clock.setTimer(millis(Math.max(0, delayMs)), () => clock.defer(() => isCancelled || callback()));
  return {
    cancel(): void {
      isCancelled = true;
      timer.cancel();
    },
  };
}
