/**
 * The error with which reads of a failed log reject; `failure` is what the log says of itself.
 */
import { DiskError, SyncRefused } from '../disk.ts';
import type { Hole } from '../log-integrity.ts';
import type { LogFailure } from '../replica-log.ts';
import { DamageError } from '../segment/damage.ts';

/** A read of a log that is offline. */
export class LogFailed extends Error {
  override readonly name = 'LogFailed';
  readonly failure: LogFailure;
  constructor(failure: LogFailure, options?: ErrorOptions) {
    super(`${failure.path}: ${failure.reason}`, options);
    this.failure = failure;
  }
}

/** The log was closed during the call. Nothing is wrong with it. */
export class LogClosed extends LogFailed {
  constructor(path: string) {
    super({ kind: 'disk', path, position: null, reason: 'the log is closed' });
  }
}

/** A read of a hole. The log is online, and the read may succeed after a repair. */
export class RangeDamaged extends LogFailed {
  readonly hole: Hole;

  constructor(hole: Hole) {
    const { path, position, base, end } = hole;
    super({ kind: 'damaged', path, position, reason: `offsets [${base}, ${end}) are damaged: ${hole.reason}` });
    this.hole = hole;
  }
}

/** What a disk fault or damage means for the log; null for anything else: a bug, which must not be taken for bad luck. */
export function failureOf(error: unknown): LogFailure | null {
  if (error instanceof LogFailed) return error.failure;
  if (error instanceof DamageError)
    return { kind: 'damaged', path: error.path, position: error.position, reason: error.reason };
  if (!(error instanceof DiskError)) return null;
  const place = { path: error.path, position: null, reason: error.message };
  if (error instanceof SyncRefused) return { kind: 'disk', transient: 'full', ...place };
  if (error.kind === 'denied' || error.kind === 'handles') return { kind: 'disk', transient: error.kind, ...place };
  return { kind: error.kind === 'full' ? 'full' : 'disk', ...place };
}
