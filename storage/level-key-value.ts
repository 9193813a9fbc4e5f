/**
 * The real `KeyValue`: LevelDB, through `level`.
 *
 * Its LOCK file is held by the kernel for as long as the process lives; it is also the lock of the whole data
 * directory. LevelDB refuses everything after a failed write until it is opened again: the error is passed on
 * and the node's answer to it is to stop.
 */
import { Level } from 'level';
import type { OpenOptions } from 'level';
import { millis } from '../raft/index.ts';
import type { Clock } from './clock.ts';
import { DiskError, lacksSpace, remakeDirectory } from './disk.ts';
import type { Disk, DiskFile } from './disk.ts';
import { orDiskError } from './history-file.ts';
import { KeyValueError } from './key-value.ts';
import type {
  KeyRange,
  KeyValueChange,
  KeyValueEntries,
  KeyValueErrorKind,
  KeyValueOpener,
  OpenedKeyValue,
} from './key-value.ts';
import { LevelCompactor } from './level-compactor.ts';
import type { LevelTables } from './level-compactor.ts';
import { replaceFiles } from './level-replacement.ts';
import { checkTables } from './level-tables.ts';
import { IS_WINDOWS } from './node-disk-windows.ts';
import { NodeDisk } from './node-disk.ts';
import { InTurn } from './repair/in-turn.ts';

type Database = Level<string, Uint8Array> & LevelTables;
type Directory = Pick<DiskFile, 'datasync' | 'close' | 'isUnlinked'>;

/** The store holds kilobytes: small buffers keep an idle node small. */
const CACHE_BYTES = 1024 * 1024;
const WRITE_BUFFER_BYTES = 1024 * 1024;
/** LevelDB maps its open tables into memory, so a large store keeps few and small ones open. */
const LARGE_STORE = { writeBufferSize: 4 * WRITE_BUFFER_BYTES, maxOpenFiles: 74, maxFileSize: 1024 * 1024 };
/** An empty store inside another. Its lock stands in while that is reopened, because Node has no file locks of its own. */
const GUARD = 'guard';
/** Another process may take the lock for as long as it needs to find the guard. */
const LOCK_ATTEMPTS = 100;
const LOCK_RETRY_MS = 20;
/** An open writes a table. Without room for it, a check would stop a store that can still append. */
const RELOAD_FREE_BYTES_MIN = 4 * WRITE_BUFFER_BYTES;
const NEEDED_FILES = [/^CURRENT$/, /^LOCK$/, /^MANIFEST-\d+$/, /^\d+\.log$/];
const CHANGES_PER_STEP = 512;

function keyValueError(cause: unknown, path: string): KeyValueError {
  let kind: KeyValueErrorKind = cause instanceof KeyValueError ? cause.kind : 'io';
  let message = String(cause);
  for (let error = cause; error instanceof Error; error = error.cause) {
    message = error.message;
    const code = 'code' in error ? error.code : '';
    if (code === 'LEVEL_LOCKED') kind = 'locked';
    else if (lacksSpace(error)) kind = 'full';
    else if (code === 'LEVEL_CORRUPTION' || message.includes('Corruption')) kind = 'damaged';
    // A file of the store was removed, or CURRENT has a corrupt name in it.
    else if (/No such file|cannot find the file|File not found/.test(message) && !message.includes('/LOCK:'))
      kind = 'damaged';
    // A read beyond the end of a mapped table: the file was truncated, or its index is corrupt.
    else if (message.includes('.ldb: Invalid argument')) kind = 'damaged';
    else if (/No space left|not enough space|Disk (is )?full|quota exceeded|Too many open files/i.test(message))
      kind = 'full';
  }
  return new KeyValueError(kind, path, message, { cause });
}

async function refined<T>(path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw keyValueError(error, path);
  }
}

function tryOpen(
  database: Pick<Database, 'open' | 'location'>,
  options: OpenOptions = {},
): Promise<KeyValueError | null> {
  return database.open(options).then(
    () => null,
    (error: unknown) => keyValueError(error, database.location),
  );
}

/** Kept open, so that a sync needs no free descriptor. Windows cannot sync through a read-only one. */
function openDirectory(disk: Disk, path: string): Promise<Directory> {
  if (!IS_WINDOWS) return disk.open(path, 'read');
  return Promise.resolve({ datasync: () => disk.syncDirectory(path), close: () => Promise.resolve() });
}

class LevelKeyValue implements OpenedKeyValue {
  readonly #path: string;
  readonly #database: Database;
  #directory: Directory;
  readonly #disk: Disk;
  readonly #clock: Clock | null;
  /**
   * Asynchronous reads take a snapshot. After a write during one, a compaction of LevelDB 1.20 can bring back the older value
   * (google/leveldb#320), so reads and writes take turns.
   */
  readonly #turns = new InTurn();
  #compactor: LevelCompactor | null;
  /** Held until a reopen succeeds. */
  #guard: Level | null = null;
  /** A write has failed, so the next one could follow a torn record. */
  #isBroken = false;
  #closed: Promise<unknown> | null = null;

  constructor(path: string, database: Database, directory: Directory, disk: Disk, clock: Clock | null) {
    this.#disk = disk;
    this.#clock = clock;
    this.#directory = directory;
    this.#path = path;
    this.#database = database;
    this.#compactor = this.#startCompactor();
  }

  get sizeBytes(): number {
    return this.#compactor?.sizeBytes ?? 0;
  }

  get needsReopen(): boolean {
    return this.#compactor?.needsReopen ?? false;
  }

  async get(key: string): Promise<Uint8Array | null> {
    return (await this.#inTurn(() => this.#database.get(key))) ?? null;
  }

  getSync(key: string): Uint8Array | null {
    try {
      return this.#database.getSync(key) ?? null;
    } catch (error) {
      throw keyValueError(error, this.#path);
    }
  }

  async clear({ from, to }: { readonly from: string; readonly to: string }): Promise<void> {
    await this.#inTurn(() => this.#database.clear({ gte: from, lt: to }));
    this.#compactor?.onCleared(await refined(this.#path, this.#database.approximateSize(from, to)));
  }

  range(range: KeyRange): Promise<readonly (readonly [key: string, value: Uint8Array])[]> {
    const bounds = {
      ...(range.from === undefined ? {} : { gte: range.from }),
      ...(range.to === undefined ? {} : { lt: range.to }),
      ...(range.limit === undefined ? {} : { limit: range.limit }),
    };
    return this.#inTurn(() => this.#database.iterator(bounds).all());
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    return this.#turns.run(() => refined(this.#path, work()));
  }

  async apply(changes: readonly KeyValueChange[], options: { readonly sync: boolean }): Promise<void> {
    await this.#inTurn(() => this.#write(changes, options.sync));
    // On macOS LevelDB calls fsync, which leaves the batch in the drive's cache; Node's sync is F_FULLFSYNC, which empties it.
    // Everywhere, this also makes the name of a new LevelDB log file durable.
    if (options.sync) await refined(this.#path, this.#directory.datasync());
  }

  /** A chained batch is as atomic as an array, and blocks the event loop for a fraction of the time. */
  async #write(changes: readonly KeyValueChange[], sync: boolean): Promise<void> {
    this.#compactor?.throwFailure();
    const batch = this.#database.batch();
    const clock = this.#clock;
    for (const [index, change] of changes.entries()) {
      if (index > 0 && index % CHANGES_PER_STEP === 0 && clock !== null)
        await new Promise<void>((resolve) => clock.defer(resolve));
      if (change.kind === 'put') batch.put(change.key, change.value);
      else batch.del(change.key);
    }
    await batch.write({ sync }).then(undefined, (error: unknown) => {
      this.#isBroken = true;
      throw error;
    });
    this.#compactor?.onApplied(changes);
  }

  async reopen(): Promise<void> {
    // Still open and usable, as after a check that could not begin.
    if (this.#guard === null && !this.#isBroken && !this.needsReopen) return;
    const refusal = this.#guard === null ? await this.#takeGuard() : null;
    // Space or descriptors are short. The store keeps its own lock, and `needsReopen` stays set.
    if (refusal !== null && this.#isBroken) throw refusal;
    if (refusal !== null) return;
    await this.#whileClosed(() => Promise.resolve());
  }

  async reload(): Promise<void> {
    const [disk, path] = [this.#disk, this.#path];
    if (await this.lacksFiles()) throw new KeyValueError('damaged', path, 'files are missing');
    const free = await orDiskError(disk.freeBytes(path));
    if (typeof free === 'number' && free < RELOAD_FREE_BYTES_MIN)
      throw new KeyValueError('full', path, `only ${free} bytes are free`);
    // The open writes all other files anew, so only tables can be bad on the disk and good in the page cache.
    await this.#whileClosed(() => checkTables(disk, path));
  }

  async replace(entries: KeyValueEntries): Promise<void> {
    const [disk, path] = [this.#disk, this.#path];
    await refined(path, remakeDirectory(disk, path));
    await this.#whileClosed(async () => {
      // With LOCK deleted, another process may have the directory by now. This open always fails, just after taking the lock.
      const probe = await tryOpen(this.#database, { createIfMissing: false, errorIfExists: true });
      if (probe?.kind === 'locked') throw probe;
      const before = this.#directory;
      this.#directory = await openDirectory(disk, path);
      await before.close();
      await replaceFiles(disk, new LevelKeyValueOpener(disk), path, entries);
    });
  }

  async lacksFiles(): Promise<boolean> {
    if (this.#directory.isUnlinked?.() === true) return true;
    const files = await orDiskError(this.#disk.list(this.#path));
    if (files instanceof DiskError) return files.kind === 'missing';
    return !NEEDED_FILES.every((pattern) => files.some(({ name }) => pattern.test(name)));
  }

  async #whileClosed(work: () => Promise<void>): Promise<void> {
    const refusal = this.#guard === null ? await this.#takeGuard() : null;
    if (refusal !== null) throw refusal;
    await this.#compactor?.close();
    await refined(this.#path, this.#database.close());
    await refined(this.#path, work());
    if (!(await refined(this.#path, this.#disk.exists(`${this.#path}/CURRENT`))))
      throw new KeyValueError('damaged', this.#path, 'the file CURRENT is missing');
    for (let attempt = 1; ; attempt += 1) {
      const error = await tryOpen(this.#database);
      if (error === null) break;
      if (error.kind !== 'locked' || attempt === LOCK_ATTEMPTS || this.#clock === null) throw error;
      await new Promise<void>((resolve) => this.#clock?.setTimer(millis(LOCK_RETRY_MS), resolve));
    }
    this.#isBroken = false;
    this.#compactor = this.#startCompactor();
    await this.#releaseGuard();
  }

  async #takeGuard(): Promise<KeyValueError | null> {
    const path = `${this.#path}/${GUARD}`;
    // Opening the guard would create every directory above it.
    if ((await orDiskError(this.#disk.exists(this.#path))) === false)
      return new KeyValueError('damaged', this.#path, 'the directory is missing');
    // A power loss may have damaged the last guard.
    await orDiskError(this.#disk.removeTree(path));
    const guard = new Level(path);
    const error = await tryOpen(guard);
    if (error === null) this.#guard = guard;
    return error;
  }

  async #releaseGuard(): Promise<void> {
    const guard = this.#guard;
    this.#guard = null;
    if (guard !== null) await refined(guard.location, guard.close());
  }

  #startCompactor(): LevelCompactor | null {
    return this.#clock && new LevelCompactor(this.#database, this.#path, this.#disk, this.#clock);
  }

  async close(): Promise<void> {
    await this.#compactor?.close();
    this.#closed ??= this.#inTurn(() =>
      Promise.all([this.#database.close(), this.#directory.close(), this.#releaseGuard()]),
    );
    await this.#closed;
  }
}

/** Opens LevelDB stores. Rejects with {@link KeyValueError}: `locked` while another process holds the directory. */
export class LevelKeyValueOpener implements KeyValueOpener {
  readonly #disk: Disk;
  readonly #clock: Clock | null;

  /** Without a clock, the stores are neither compacted in the background nor measured. */
  constructor(disk: Disk = new NodeDisk(), clock: Clock | null = null) {
    this.#clock = clock;
    this.#disk = disk;
  }

  async openKeyValue(
    path: string,
    options?: { readonly large: boolean; readonly compression?: boolean },
  ): Promise<OpenedKeyValue> {
    if (await refined(path, this.#lacksCurrent(path)))
      throw new KeyValueError('damaged', path, 'the file CURRENT is missing');
    const database = new Level<string, Uint8Array>(path, {
      keyEncoding: 'utf8',
      valueEncoding: 'view',
      compression: options?.compression ?? true,
      cacheSize: CACHE_BYTES,
      writeBufferSize: WRITE_BUFFER_BYTES,
      ...(options?.large === true ? LARGE_STORE : {}),
    }) as Database;
    await refined(path, database.open());
    try {
      await this.#checkGuard(`${path}/${GUARD}`);
      return new LevelKeyValue(path, database, await openDirectory(this.#disk, path), this.#disk, this.#clock);
    } catch (error) {
      await database.close();
      throw keyValueError(error, path);
    }
  }

  /** Rejects while the store's owner reopens it. LevelDB takes the lock first, so a guard that fails otherwise has no owner. */
  async #checkGuard(path: string): Promise<void> {
    if (!(await this.#disk.exists(path))) return;
    const guard = new Level(path);
    const error = await tryOpen(guard);
    await guard.close();
    if (error?.kind === 'locked') throw error;
  }

  /** Without CURRENT, LevelDB would create an empty store and delete the tables of the old one. */
  async #lacksCurrent(path: string): Promise<boolean> {
    if (!(await this.#disk.exists(path)) || (await this.#disk.exists(`${path}/CURRENT`))) return false;
    return (await this.#disk.list(path)).some(({ name }) => /^\d+\.ldb$/.test(name));
  }
}
