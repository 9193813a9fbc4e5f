/**
 * Damage found in a file below the durable point: the exact place, and why.
 */
import { DiskError, isUnreadable } from '../disk.ts';

/** A file's bytes are not those that were written. */
export class DamageError extends Error {
  override readonly name = 'DamageError';
  readonly path: string;
  /** Byte in the file; null when the whole file is missing. */
  readonly position: number | null;
  readonly reason: string;

  constructor(path: string, position: number | null, reason: string) {
    super(position === null ? `${path}: ${reason}` : `${path} at byte ${position}: ${reason}`);
    this.path = path;
    this.position = position;
    this.reason = reason;
  }
}

/** Whether a read failed because of the file's contents, as opposed to permissions, handles or a bug. */
export function isDamage(error: unknown): error is DamageError | DiskError {
  return (
    error instanceof DamageError || isUnreadable(error) || (error instanceof DiskError && error.kind === 'missing')
  );
}

export async function orDamage<T>(read: Promise<T>): Promise<T | DamageError | DiskError> {
  try {
    return await read;
  } catch (error) {
    if (!isDamage(error)) throw error;
    return error;
  }
}
