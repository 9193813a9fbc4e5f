import { onAbort } from './on-abort.ts';

/** Limits the requests of one kind of work that are in flight. Callers get their turns in order. */
export class Lane {
  #free: number;
  readonly #waiting = new Set<() => void>();

  constructor(requestsMax: number) {
    this.#free = requestsMax;
  }

  /** False if the signal aborted first. After true, call {@link leave}. */
  enter(signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return Promise.resolve(false);
    if (this.#free > 0) {
      this.#free -= 1;
      return Promise.resolve(true);
    }
    return new Promise((resolve) => {
      const end = (): void => {
        this.#waiting.delete(end);
        unlisten();
        resolve(!signal.aborted);
      };
      this.#waiting.add(end);
      const unlisten = onAbort(signal, end);
    });
  }

  leave(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#free += 1;
    else next();
  }
}
