/** The one error type of `flotilla/log`, and how faults of the storage layer map to it. */
import { describeFailure, failureOf } from '../../storage/index.ts';
import type { LogFailure } from '../../storage/index.ts';

export type LogErrorCode =
  /** An option or an argument is wrong. */
  | 'invalid-argument'
  | 'too-large'
  | 'directory-in-use'
  /** The directory belongs to another node, group or program. */
  | 'wrong-directory'
  | 'damaged'
  | 'disk'
  | 'disk-full'
  | 'cannot-listen'
  /** Too many calls are pending. */
  | 'overloaded'
  | 'timeout'
  | 'aborted'
  | 'closed'
  /** A conditional append found another last entry. */
  | 'conflict'
  | 'trimmed'
  /** This replica installed a snapshot in place of the entries that would have shown the outcome, or a client lost its server. */
  | 'outcome-unknown'
  /** The group refused a change of its members, its leader or its version. */
  | 'refused'
  /** `apply`, or a client's query, threw; see `cause`. */
  | 'rejected'
  /** The command was applied, but its result is not plain data or is too large. */
  | 'bad-result'
  | 'snapshot-failed'
  /** The group's machine version is outside of this machine's range, or a file is of a newer release. */
  | 'unsupported-version'
  /** A replay gave finished commands other outcomes. */
  | 'outcome-changed'
  /** This replica has stopped; see `cause`. */
  | 'failed';

export interface LogErrorDetails {
  readonly mayHaveCommitted?: boolean;
  readonly lastOffset?: number | null;
  readonly cause?: unknown;
}

export class LogError extends Error {
  override readonly name = 'LogError';
  readonly code: LogErrorCode;
  /** True: the write may have committed, or may still commit. False: it has not and never will. */
  readonly mayHaveCommitted: boolean;
  /** With `conflict`: the offset of the last entry, or null if there was none. */
  declare readonly lastOffset?: number | null;

  constructor(code: LogErrorCode, message: string, details: LogErrorDetails = {}) {
    const { mayHaveCommitted = false, lastOffset, cause } = details;
    super(
      mayHaveCommitted ? `${message}; the write may or may not have committed` : message,
      cause === undefined ? {} : { cause },
    );
    this.code = code;
    this.mayHaveCommitted = mayHaveCommitted;
    if (lastOffset !== undefined) this.lastOffset = lastOffset;
  }
}

export function failureError(failure: LogFailure): LogError {
  if (failure.kind === 'full') return new LogError('disk-full', `the disk is full: ${describeFailure(failure)}`);
  if (failure.kind === 'damaged') return damagedError(describeFailure(failure));
  return new LogError('disk', `the disk failed: ${describeFailure(failure)}`);
}

export function damagedError(what: string): LogError {
  const next =
    'if this persists while a majority of the voters runs, move the directory away and open an empty one; otherwise keep it';
  return new LogError('damaged', `stored data is damaged: ${what}; ${next}`);
}

/** A disk fault or damage as a {@link LogError}. Any other error is returned as it is. */
export function storageError(error: unknown): unknown {
  const failure = failureOf(error);
  return failure === null ? error : failureError(failure);
}

/** Ends an endless iteration without an error when its handle is closed. */
export async function* untilClosed<Item>(
  owner: { readonly stopped: LogError | null },
  items: AsyncIterable<Item>,
): AsyncGenerator<Item, void> {
  if (owner.stopped !== null) throw owner.stopped;
  try {
    yield* items;
  } catch (error) {
    if (!(error instanceof LogError && error.code === 'closed')) throw error;
  }
}
