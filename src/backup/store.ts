/** The `BackupStore` port: a flat set of named objects. Real: `src/cli/backup`. Simulated: `chaos/backup/memory-store.ts`. */
export interface StoredObject {
  readonly key: string;
  readonly bytes: number;
  /** Milliseconds since 1970 on the store's own clock. */
  readonly modifiedMs: number;
}

/** Keys are relative paths. Every call sees the calls that completed before it. Failures are {@link BackupError}s. */
export interface BackupStore {
  /** The directory or URL, for messages. */
  readonly location: string;
  /** Null if there is no such object. */
  get(key: string): Promise<Buffer | null>;
  /** Creates or replaces an object atomically. It is durable when the promise resolves. */
  put(key: string, bytes: Buffer): Promise<void>;
  /** The objects whose keys start with `folder/`, in any order. */
  list(folder: string): Promise<readonly StoredObject[]>;
  /** Succeeds if there is no such object. */
  delete(key: string): Promise<void>;
}

/** A store may keep unfinished writes here. Prune deletes those that a killed process left. */
export const TEMPORARY_FOLDER = 'tmp';
/** No stored object is larger. */
export const OBJECT_BYTES_MAX = 512 * 1024 * 1024;
