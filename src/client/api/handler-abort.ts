/** Tells a handler to give up: the signal of a job, or of a consumer's call. Create it on first use, since most need none. */
import type { JobAbortedError } from './job-aborted-error.ts';

export class HandlerAbort {
  /** The first one, which the signal keeps. */
  reason: JobAbortedError | null = null;
  #controller: AbortController | null = null;
  readonly #listeners: ((reason: JobAbortedError) => void)[] = [];

  get signal(): AbortSignal {
    // oxlint-disable-next-line no-restricted-globals -- handlers expect a signal; no real timer is involved
    this.#controller ??= new AbortController();
    if (this.reason !== null) this.#controller.abort(this.reason);
    return this.#controller.signal;
  }

  get usesSignal(): boolean {
    return this.#controller !== null;
  }

  /** The handler was told to give up through no fault of its own, so even a normal return may leave the work unfinished. */
  get wasInterrupted(): boolean {
    return this.usesSignal && this.reason !== null && this.reason.kind !== 'timeout';
  }

  onAbort(listener: (reason: JobAbortedError) => void): void {
    this.#listeners.push(listener);
    if (this.reason !== null) listener(this.reason);
  }

  /** Listeners get each reason, since a timeout can follow a lost lock. */
  abort(reason: JobAbortedError): void {
    this.reason ??= reason;
    this.#controller?.abort(this.reason);
    for (const listener of this.#listeners) listener(reason);
  }
}
