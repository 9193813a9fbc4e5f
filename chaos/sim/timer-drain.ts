/**
 * Checks that a stopped node leaves no timer running. Its remaining timers fire in order, on a clock that only this process sees.
 * The timeout of a last request ends by itself. A loop that nobody stopped keeps setting timers, and fails the check.
 */
import type { Timer } from '../../storage/index.ts';
import type { Life } from './life.ts';

/** Requests that were under way may retry until their timeouts, but no longer than this. */
const RETRY_MS_MAX = 120_000;
const CALLS_MAX = 100_000;
/** Rounds of promise jobs after each call. The world's events do not run meanwhile. */
const PROMISE_ROUNDS = 50;

export class TimerLeak extends Error {
  override readonly name = 'TimerLeak';

  constructor(process: string, elapsedMs: number) {
    super(`${process} still sets timers ${Math.round(elapsedMs / 1000)} s after it has stopped`);
    // Reports print only the message, and the stack shows who set the timer.
    this.message = [this.message, ...(this.stack ?? '').split('\n').slice(3, 9)].join('\n');
  }
}

interface Call {
  readonly dueMs: number;
  readonly callback: () => void;
}

export class TimerDrain {
  /** How far the process's clock is ahead of its machine's. */
  elapsedMs = 0;
  readonly #life: Life;
  readonly #pending = new Set<Call>();
  #calls = 0;
  #leak: TimerLeak | null = null;

  constructor(life: Life) {
    this.#life = life;
    const { scheduler } = life;
    for (const event of scheduler.eventsOf(life)) {
      if (event.kind !== 'timer' && event.kind !== 'defer') continue;
      const callback = (): void => (event.cancelled ? undefined : event.callback());
      this.#pending.add({ dueMs: event.at - scheduler.now, callback });
    }
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    if (this.elapsedMs > RETRY_MS_MAX || this.#calls > CALLS_MAX)
      this.#leak ??= new TimerLeak(this.#life.label, this.elapsedMs);
    const call = { dueMs: this.elapsedMs + delayMs, callback };
    this.#pending.add(call);
    return { cancel: () => void this.#pending.delete(call) };
  }

  /** Resolves within the current event. Null: all timers have ended. */
  async run(): Promise<TimerLeak | null> {
    while (this.#pending.size > 0 && this.#leak === null) {
      const next = [...this.#pending].reduce((first, call) => (call.dueMs < first.dueMs ? call : first));
      this.#pending.delete(next);
      this.#calls += 1;
      this.elapsedMs = Math.max(this.elapsedMs, next.dueMs);
      next.callback();
      for (let round = 0; round < PROMISE_ROUNDS; round++) await Promise.resolve();
    }
    return this.#leak;
  }
}
