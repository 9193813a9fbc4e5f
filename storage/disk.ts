/**
 * The `Disk` port: the only way of the product to files.
 *
 * Real: `storage/node-disk.ts` (one of the two files that may touch `node:fs`). Simulated:
 * `chaos/sim/sim-disk.ts`, which keeps page cache, durable image and directory entries apart, loses or tears
 * what was not synced, and can fail or fill up.
 *
 * What is durable: file bytes after `datasync` of that file resolved; creations, renames and removals after
 * `syncDirectory` of the parent resolved. A `datasync` covers the file's size too. Nothing else is promised.
 *
 * Paths are absolute, '/'-separated. Every failure is a {@link DiskError}.
 */
import type { LatencyHistogram } from './latency-histogram.ts';
import type { FilePages } from './zero-copy.ts';

/** Done already (`undefined`), or when the promise resolves. Callers test before they await: small writes complete at once. */
export type Pending = Promise<void> | undefined;

/**
 * Why the disk refused. `missing` ENOENT, `exists` EEXIST, `full` ENOSPC/EDQUOT, `handles` EMFILE/ENFILE, `denied`
 * EACCES/EPERM/EROFS, `io` all else.
 */
export type DiskErrorKind = 'missing' | 'exists' | 'full' | 'handles' | 'denied' | 'io';

/** The disk refused `path`. */
export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly kind: DiskErrorKind;
  readonly path: string;
  constructor(kind: DiskErrorKind, path: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
    this.path = path;
  }
}

/** A lack of space that cannot be waited out in place. The log goes offline, and is reopened when there is space. */
export class SyncRefused extends DiskError {
  /** It was the sync of a file, so the kernel may have dropped the pages that it could not write. */
  readonly mayHaveDropped: boolean;
  constructor(cause: DiskError, mayHaveDropped: boolean) {
    super('io', cause.path, cause.message, { cause });
    this.mayHaveDropped = mayHaveDropped;
  }
}

export function lacksSpace(error: unknown): error is DiskError {
  return error instanceof SyncRefused || (error instanceof DiskError && error.kind === 'full');
}

/** The fault of a failed sync: never `full`, which would be repeated; the file is not trusted again (invariant D8). */
export function syncFault(error: unknown): unknown {
  return error instanceof DiskError && error.kind === 'full' ? new SyncRefused(error, false) : error;
}

/** For the rejection of a `datasync` itself. Even with EROFS the kernel may have dropped pages, so it never counts as `denied`. */
export function datasyncFailed(error: unknown): never {
  if (!(error instanceof DiskError) || error.kind === 'io') throw error;
  throw error.kind === 'full'
    ? new SyncRefused(error, true)
    : new DiskError('io', error.path, error.message, { cause: error });
}

/** Whether the disk cannot give what is there, such as a sector that is worn out: it will not the next time either. */
export function isUnreadable(error: unknown): error is DiskError & { readonly kind: 'io' } {
  return error instanceof DiskError && error.kind === 'io' && !(error instanceof SyncRefused);
}

export interface DiskFile {
  readonly path: string;
  /** Absent without zero-copy reads. */
  readonly pages?: FilePages | undefined;
  /**
   * Writes all of `buffers`, one after the other, at `position`. Small writes finish before the call returns
   * (`undefined`); larger ones resolve later, and until then the buffers must not change. Two writes of one file
   * may be in flight only when their ranges do not overlap. Never throws: a failure is a rejection (of small writes
   * too), and a prefix may have been written. `isUncached`: the bytes are synced next and hardly read, so they may bypass the page cache.
   */
  write(buffers: readonly Uint8Array[], position: number, isUncached?: boolean): Pending;
  /**
   * Reads into `target` from `position`; resolves to the bytes read, less than asked only at the end of the file.
   * `isUncached`: reads from the device where the system allows it. Completed writes are seen either way.
   */
  read(target: Uint8Array, position: number, isUncached?: boolean): Promise<number>;
  /** Reads at once if the page cache has those bytes. Null: use `read`, which also reports any failure. */
  readIfCached?(position: number, length: number): Buffer | null;
  /** Makes all completed writes of this file durable. After a failure the file must never be trusted again. */
  datasync(): Promise<void>;
  /** Cuts or extends (with zeros) to `size` bytes. */
  truncate(size: number): Promise<void>;
  size(): Promise<number>;
  /** `path` no longer leads to this file: it was deleted, renamed or replaced. False if that cannot be told. */
  isUnlinked?(): boolean;
  close(): Promise<void>;
}

/**
 * `read`: must exist. `write`: must exist, read and write. `create`: read and write, made when missing. `exclusive`:
 * read and write, must not exist.
 */
export type OpenMode = 'read' | 'write' | 'create' | 'exclusive';

export interface DirectoryEntry {
  readonly name: string;
  readonly kind: 'file' | 'directory';
}

export interface Disk {
  /** Durations of `datasync` calls, if this disk measures them. */
  readonly syncLatency?: LatencyHistogram;
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  /** Whole content of a small file; at most 64 MiB. */
  readFile(path: string): Promise<Uint8Array>;
  /** Entries sorted by name. */
  list(path: string): Promise<readonly DirectoryEntry[]>;
  exists(path: string): Promise<boolean>;
  /** Creates the directory and its missing parents. */
  makeDirectory(path: string): Promise<void>;
  /**
   * Replaces `to` when it exists; atomic with respect to crashes only after `syncDirectory` of the parent.
   * On Windows this waits until `to` is closed, and `removeTree` until the files below are: keep none open across the call.
   */
  rename(from: string, to: string): Promise<void>;
  removeFile(path: string): Promise<void>;
  /** Removes the directory and all below it; no error when missing. */
  removeTree(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  /** Bytes that can still be written to the file system of `path`. */
  freeBytes(path: string): Promise<number>;
  /** Size of the file system of `path`, in bytes. */
  totalBytes(path: string): Promise<number>;
  /** Tells the file systems of one machine apart. Absent: it has only one. */
  deviceOf?(path: string): Promise<number>;
}

/** Durably creates a directory that was deleted. Rejects as `missing` if its parent is gone too, as after an unmount. */
export async function remakeDirectory(disk: Disk, path: string): Promise<void> {
  const parent = path.slice(0, path.lastIndexOf('/'));
  if (!(await disk.exists(parent))) throw new DiskError('missing', parent, `${parent} is missing`);
  await disk.makeDirectory(path);
  await disk.syncDirectory(parent);
}
