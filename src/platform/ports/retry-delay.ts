/** Exponential backoff: a delay that doubles with each retry, up to a maximum. Callers add their own jitter. */

/** The delay after `retries` earlier retries. */
export function retryDelayMs(firstMs: number, maxMs: number, retries: number): number {
  return Math.min(maxMs, firstMs * 2 ** retries);
}

/** For a caller that does not count its retries. */
export class RetryDelay {
  readonly #firstMs: number;
  readonly #maxMs: number;
  #retries = 0;

  constructor(firstMs: number, maxMs: number) {
    this.#firstMs = firstMs;
    this.#maxMs = maxMs;
  }

  nextMs(): number {
    return retryDelayMs(this.#firstMs, this.#maxMs, this.#retries++);
  }

  reset(): void {
    this.#retries = 0;
  }
}
