/**
 * What a message tells a wrapper of its handler. The key is a registered symbol, because it may come from another copy of the
 * client: that of `flotilla/testing`, or the one that started this worker thread.
 */
import type { JobAbortedError } from './job-aborted-error.ts';

export const ATTEMPT = Symbol.for('flotilla.attempt');

export interface Attempt {
  /** The handler gave the job back, or may have stopped halfway because it was told to. */
  readonly isUnfinished: boolean;
  /** Unlike reading `signal`, this does not mark the handler as one that gives up. */
  onAbort(listener: (reason: JobAbortedError) => void): void;
  /** The message was skipped on purpose, so it needs no `tx.ack`. A job has no such method. */
  markDuplicate?(): void;
}

/** Undefined for a message that no worker or consumer has delivered. */
export function attemptOf(message: object): Attempt | undefined {
  return (message as { readonly [ATTEMPT]?: Attempt })[ATTEMPT];
}
