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
