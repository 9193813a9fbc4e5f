/** Ends the wait for work that may never finish: the calls of a failed store, or the application's hooks. */
import type { LogError } from './errors.ts';

export class Guard {
  stopped: LogError | null = null;
  readonly #waiting = new Set<(error: LogError) => void>();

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
