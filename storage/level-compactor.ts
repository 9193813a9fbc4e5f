/**
 * Gives back the space of a LevelDB store's deleted and overwritten entries. See docs/internals/growth.md.
 *
 * LevelDB compacts a level only when it is full. Deletions are small, so they can stay above their values for ever. The size of a
 * deleted value is unknown here: the estimates are high, and the rest after each pass limits what that can cost.
 */
import { millis } from '../raft/index.ts';
import type { Clock, Timer } from './clock.ts';
import { DiskError } from './disk.ts';
import type { Disk } from './disk.ts';
import { orDiskError } from './history-file.ts';
import type { KeyValueChange } from './key-value.ts';

/** The methods of classic-level that `level` has on Node but does not declare. */
export interface LevelTables {
  getProperty(name: string): string;
  approximateSize(from: string, to: string): Promise<number>;
  /** Reports no error. If it has failed, so does the next write. */
  compactRange(from: string, to: string): Promise<void>;
}

interface TableFile {
  readonly bytes: number;
  /** A prefix of its first key. */
  readonly from: string;
}

const CHECK_MS = 2000;
const REST_PER_PASS = 20;
/** What a change is taken to free at least: an index page. */
const CHANGE_BYTES = 4096;
const AVERAGED_PUTS = 64;
const TABLE_BYTES_MIN = 2 << 20;
const DELETED_BYTES_MIN = 4 << 20;
const OVERWRITTEN_BYTES_MIN = 32 << 20;
/** `close` waits for one slice. */
const SLICE_BYTES = 16 << 20;
/** A compaction that fills the disk breaks the store. */
const FREE_BYTES_MIN = 64 << 20;
/**
 * Of LOG and MANIFEST, beyond half the size of the tables. The store is then reopened. A queue partition that needs an uncached page
 * at that moment loads its last checkpoint, and its consumers attach again.
 */
const HISTORY_BYTES_MAX = 16 << 20;
const LAST_KEY = '\u{10FFFF}';

const sizeOf = (tables: readonly TableFile[]): number => tables.reduce((sum, { bytes }) => sum + bytes, 0);

/** The upper bounds of consecutive key ranges that cover all keys. */
function sliceEnds(tables: readonly TableFile[]): readonly string[] {
  const ends: string[] = [];
  let passed = 0;
  for (const { from, bytes } of tables.toSorted((left, right) => (left.from < right.from ? -1 : 1))) {
    if (passed >= (ends.length + 1) * SLICE_BYTES) ends.push(from);
    passed += bytes;
  }
  return [...ends, LAST_KEY];
}

/** One for each open store. It also measures the store, and holds no timer while that is idle. */
export class LevelCompactor {
  sizeBytes = 0;
  needsReopen = false;
  readonly #database: LevelTables;
  readonly #path: string;
  readonly #disk: Disk;
  readonly #clock: Clock;
  /** Bytes since the last pass. An earlier process may have left any amount. */
  #freed = { deleted: Infinity, overwritten: 0 };
  /** A moving average of the sizes that were put. */
  #valueBytes = CHANGE_BYTES;
  #failure: { readonly error: unknown } | null = null;
  #restsUntil = 0;
  #timer: Timer | null = null;
  #work: Promise<void> = Promise.resolve();
  #closed = false;

  constructor(database: LevelTables, path: string, disk: Disk, clock: Clock) {
    this.#database = database;
    this.#path = path;
    this.#disk = disk;
    this.#clock = clock;
    this.#checkLater();
  }

  onApplied(changes: readonly KeyValueChange[]): void {
    for (const change of changes) {
      if (change.kind === 'delete') this.#freed.deleted += Math.max(CHANGE_BYTES, this.#valueBytes);
      else {
        this.#freed.overwritten += Math.max(CHANGE_BYTES, change.value.length);
        this.#valueBytes += (change.value.length - this.#valueBytes) / AVERAGED_PUTS;
      }
    }
    this.#checkLater();
  }

  /** @param bytes what the range takes in the tables */
  onCleared(bytes: number): void {
    this.#freed.deleted += bytes;
    this.#checkLater();
  }

  /** Throws, once, what a check has failed with. The next write reports it, as with LevelDB's own background errors. */
  throwFailure(): void {
    const failure = this.#failure;
    this.#failure = null;
    if (failure !== null) throw failure.error;
  }

  close(): Promise<void> {
    this.#closed = true;
    this.#timer?.cancel();
    return this.#work;
  }

  #checkLater(): void {
    if (this.#closed) return;
    this.#timer ??= this.#clock.setTimer(millis(CHECK_MS), () => {
      this.#work = this.#work
        .then(() => this.#check())
        .then(undefined, (error: unknown) => {
          this.#failure = { error };
          this.#freed.deleted = Infinity;
        });
    });
  }

  async #check(): Promise<void> {
    this.#timer = null;
    if (this.#closed) return;
    if (this.#clock.now() >= this.#restsUntil && this.#isDue()) await this.#pass();
    // It fails if LevelDB has just deleted a file, or if descriptors are short.
    const measured = await orDiskError(this.#measure());
    if (measured instanceof DiskError || this.#isDue()) this.#checkLater();
  }

  #isDue(): boolean {
    const bytes = sizeOf(this.#tables());
    if (bytes < TABLE_BYTES_MIN) return false;
    return (
      this.#freed.deleted >= Math.max(bytes / 2, DELETED_BYTES_MIN) ||
      this.#freed.overwritten >= bytes / 2 + OVERWRITTEN_BYTES_MIN
    );
  }

  async #pass(): Promise<void> {
    const startedAt = this.#clock.now();
    this.#freed = { deleted: 0, overwritten: 0 };
    let from = '';
    for (const to of sliceEnds(this.#tables())) {
      const free = await orDiskError(this.#disk.freeBytes(this.#path));
      if (this.#closed || (typeof free === 'number' && free < FREE_BYTES_MIN)) {
        this.#freed.deleted = Infinity;
        break;
      }
      await this.#database.compactRange(from, to);
      from = to;
    }
    const now = this.#clock.now();
    this.#restsUntil = now + REST_PER_PASS * (now - startedAt);
  }

  /** Each is a line such as ` 17:2051['first' @ 5 : 1 .. 'last' @ 9 : 1]`, in which only printable ASCII is not escaped. */
  #tables(): readonly TableFile[] {
    const lines = this.#database.getProperty('leveldb.sstables').matchAll(/^ \d+:(\d+)\['([^'\\]*)/gm);
    return Array.from(lines, ([, bytes, from = '']) => ({ bytes: Number(bytes), from }));
  }

  async #measure(): Promise<void> {
    const names = (await this.#disk.list(this.#path)).map(({ name }) => name);
    // Never LOCK: closing any descriptor of it would release the lock.
    const history = await this.#bytesOf(names.filter((name) => /^(LOG|MANIFEST-\d+)$/.test(name)));
    const others = await this.#bytesOf(names.filter((name) => /^(LOG\.old|\d+\.log)$/.test(name)));
    const tables = sizeOf(this.#tables());
    this.sizeBytes = tables + history + others;
    this.needsReopen = history > HISTORY_BYTES_MAX + tables / 2;
    if (others > HISTORY_BYTES_MAX && names.includes('LOG.old')) {
      await this.#disk.removeFile(`${this.#path}/LOG.old`);
      this.#checkLater();
    }
  }

  async #bytesOf(names: readonly string[]): Promise<number> {
    let bytes = 0;
    for (const name of names) {
      const file = await this.#disk.open(`${this.#path}/${name}`, 'read');
      try {
        bytes += await file.size();
      } finally {
        await file.close();
      }
    }
    return bytes;
  }
}
