/** Expected failures of backup and restore. The CLI maps `kind` to an exit code. */
export type BackupErrorKind =
  /** No repository or no such backup. */
  | 'missing'
  /** An object is missing, truncated or fails its checksum. */
  | 'damaged'
  /** The request conflicts with the repository or the cluster. */
  | 'refused'
  /** The key is wrong or missing, or the store rejects the credentials. */
  | 'denied'
  /** The store cannot be used: a full disk, a missing bucket. */
  | 'store'
  /** Running the command again may succeed. */
  | 'temporary'
  | 'interrupted';

export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly kind: BackupErrorKind;
  /** What to do next; may be empty. */
  readonly next: string;

  constructor(kind: BackupErrorKind, message: string, next = '', options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
    this.next = next;
  }
}

/** Returns a failure of one of these kinds, and throws any other. */
export async function orFailure<T>(work: Promise<T>, kinds: readonly BackupErrorKind[]): Promise<T | BackupError> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof BackupError && kinds.includes(error.kind)) return error;
    throw error;
  }
}

/** One object is lost or unreadable. An unreachable store and refused credentials are no damage. */
export const DAMAGE: readonly BackupErrorKind[] = ['damaged', 'missing', 'store'];
