/**
 * The `KeyValue` port: a sorted map of bytes on disk (LevelDB behind it).
 *
 * Real: `storage/level-key-value.ts`. Simulated: `chaos/sim/sim-key-value.ts`, in memory with crash semantics.
 *
 * Contract: a batch is atomic, and durable once synced; batches that were not synced may be
 * lost at a crash. Keys are ordered by their UTF-8 bytes. Opening takes a lock that
 * dies with the process: a second opener gets {@link KeyValueError} `locked`. The directory itself is durable only
 * after `Disk.syncDirectory` of its parent. After a failed batch the store refuses all others until opened again.
 *
 * Damage at rest need not be reported: batches can vanish from the middle or the end, and values can change.
 * `data/meta-verification.ts` detects that.
 */
/** `full`: no space, or no file handle. */
export type KeyValueErrorKind = 'locked' | 'damaged' | 'full' | 'io';

/** The store refused; `path` is its directory. */
export class KeyValueError extends Error {
  override readonly name = 'KeyValueError';
  readonly kind: KeyValueErrorKind;
  readonly path: string;
  constructor(kind: KeyValueErrorKind, path: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
    this.path = path;
  }
}

export type KeyValueChange =
  | { readonly kind: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: string };

/** Half-open range of keys; an absent bound is open. */
export interface KeyRange {
  readonly from?: string;
  readonly to?: string;
  readonly limit?: number;
}

export type KeyValueEntries = ReadonlyMap<string, Uint8Array>;

export interface KeyValue {
  /** On disk, a few seconds ago. */
  readonly sizeBytes?: number;
  /** Files have grown that only closing and opening the store shrinks. */
  readonly needsReopen?: boolean;
  /** Closes and opens it, and lets no other process have it in between. No other call may be open. After a rejection, retry or close. */
  reopen?(): Promise<void>;
  /** Like `reopen`, but never skipped, and it checks the files in between. Reads then return what a new process would find. */
  reload?(): Promise<void>;
  /** Like `reload`, with new files that hold only `entries`. The old ones may be damaged or missing. Atomic and durable. */
  replace?(entries: KeyValueEntries): Promise<void>;
  /** A quick look for deleted files, which writes do not notice. */
  lacksFiles?(): Promise<boolean>;
  get(key: string): Promise<Uint8Array | null>;
  /** Ascending by key. */
  range(range: KeyRange): Promise<readonly (readonly [key: string, value: Uint8Array])[]>;
  apply(changes: readonly KeyValueChange[], options: { readonly sync: boolean }): Promise<void>;
  close(): Promise<void>;
}

export type KeyValueReader = Pick<KeyValue, 'get' | 'range'>;

export interface OpenedKeyValue extends KeyValue {
  /** Blocks the event loop while it reads. Throws {@link KeyValueError}. */
  getSync(key: string): Uint8Array | null;
  /** Deletes a range of keys, neither atomically nor durably. */
  clear(range: { readonly from: string; readonly to: string }): Promise<void>;
}

export interface KeyValueOpener {
  /** Opens or creates the store in directory `path`. `large`: it may hold gigabytes. */
  openKeyValue(
    path: string,
    options?: { readonly large: boolean; readonly compression?: boolean },
  ): Promise<OpenedKeyValue>;
}
