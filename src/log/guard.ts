/** Ends the wait for work that may never finish: the calls of a failed store, or the application's hooks. */
import type { LogError } from './errors.ts';
import { abortError } from './pending-calls.ts';

export class Guard {
  stopped: LogError | null = null;
  readonly #waiting = new Set<(error: LogError) => void>();

  /** Runs `work` with a guard that `signal` stops. */
  static async until<T>(signal: AbortSignal | undefined, work: (guard: Guard) => Promise<T>): Promise<T> {
    const guard = new Guard();
    if (signal === undefined) return await work(guard);
    if (signal.aborted) throw abortError(signal);
    const stop = (): void => guard.stop(abortError(signal));
    signal.addEventListener('abort', stop);
    return await work(guard).finally(() => signal.removeEventListener('abort', stop));
  }

  stop(error: LogError): void {
    this.stopped ??= error;
    for (const reject of this.#waiting) reject(this.stopped);
    this.#waiting.clear();
  }

  /** Settles like `work`, or rejects on `stop`. */
  wait<T>(work: T | Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.stopped === null) this.#waiting.add(reject);
      else reject(this.stopped);
      void Promise.resolve(work)
        .then(resolve, reject)
        .then(() => this.#waiting.delete(reject));
    });
  }

  async *each<T>(items: AsyncGenerator<T, void>): AsyncGenerator<T, void> {
    try {
      for (let next = await this.wait(items.next()); next.done !== true; next = await this.wait(items.next()))
        yield next.value;
    } finally {
      // Not awaited, since the source may be stuck. The caller already has the error that ended the iteration.
      void Promise.allSettled([items.return()]);
    }
  }
}
