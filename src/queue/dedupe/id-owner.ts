/**
 * Answers the claims of all partitions of a topic, at the leader of partition 0. It is synchronous, and is given the time.
 *
 * A message is a duplicate if its window overlaps that of the id's current row. The windows count from the append times, so a claim
 * gets the same answer however late it is repeated. When in doubt, the message is let through.
 */
import type { DedupeEvent, Duplicates } from './dedupe-entry.ts';
import { IdLocator } from './id-locator.ts';
import {
  cell,
  copyRow,
  endOf,
  findId,
  HASH_A,
  HASH_B,
  isDebounced,
  OFFSET,
  PARTITION,
  ROW_WIDTH,
  TIME,
} from './id-rows.ts';
import type { IdRows } from './id-rows.ts';
import type { IdStore } from './id-store.ts';

/** Beyond this, the oldest ids of a topic are forgotten early. */
export const IDS_MAX = 50_000_000;
/** Rows outlive their windows by this, for claims that arrive late. */
const LATE_MS = 60_000;
/** What a row counts as in the log. It takes about 20 bytes; the rest makes the reclaimer repeat it less often. */
const ROW_BYTES = 96;
/** Chunks that one step loads, drops or repeats. */
const STEP_CHUNKS = 64;

export interface OwnerHost {
  /** Logs the event, and applies it to the store at once. */
  write(event: DedupeEvent): void;
  /** A later message has replaced this debounced one. It may be reported more than once. */
  onReplaced(partition: number, offset: number): void;
}

interface Found {
  readonly chunk: number;
  readonly rows: IdRows;
  readonly row: number;
}

/** By time, then by position: a total order, so two debounced messages cannot replace each other. */
function compare(rows: IdRows, row: number, other: Found): number {
  const by = (column: number): number => cell(rows, row, column) - cell(other.rows, other.row, column);
  return by(TIME) || by(PARTITION) || by(OFFSET);
}

const minuteOf = (time: number): number => Math.floor(time / 60_000);

export class IdOwner {
  readonly #store: IdStore;
  readonly #host: OwnerHost;
  readonly #locator = new IdLocator();
  /** Current rows by the minute in which they can be dropped. */
  readonly #ending = new Map<number, number>();
  #minute = -Infinity;
  #wallNow = 0;
  #live = 0;
  /** The next chunk to load; null once all are in the locator. */
  #loading: number | null = 0;
  #keepFrom = 0;
  #tail: number;
  /** Rows of the chunk `#tail` that are not written yet, and the numbers that it has room for. */
  #fresh: number[] = [];
  #room: number;

  constructor(store: IdStore, host: OwnerHost) {
    this.#store = store;
    this.#host = host;
    this.#tail = store.tail;
    this.#keepFrom = store.chunk()?.number ?? store.tail;
    this.#room = store.chunkCells - store.rows(store.tail).length;
  }

  get isLoaded(): boolean {
    return this.#loading === null;
  }

  /** Ids that are remembered. Until all are loaded, it is an upper bound. */
  get count(): number {
    return this.isLoaded ? this.#live : this.#storedRows();
  }

  get bytes(): number {
    return this.count * ROW_BYTES;
  }

  /** Whether the clock was set back so far that it would take live rows for ended. It must then be replaced. */
  isAhead(wallNow: number): boolean {
    return this.#wallNow > wallNow + LATE_MS / 2;
  }

  /** Loads some chunks. It reports replacements again, since an earlier leader may not have passed them on. */
  load(wallNow: number): void {
    this.#advance(wallNow);
    for (let step = 0; step < STEP_CHUNKS && this.#loading !== null; step += 1) {
      const chunk = this.#store.chunk(this.#loading)?.number;
      this.#loading = chunk === undefined ? null : chunk + 1;
      if (chunk === undefined) return;
      const rows = this.#store.rows(chunk);
      for (let row = 0; row < rows.length; row += ROW_WIDTH) {
        const current = this.#find(rows, row, chunk, row);
        if (current !== null && endOf(current.rows, current.row) > wallNow) this.#replace(rows, row, current);
        this.#index(rows, row, chunk, current);
      }
    }
  }

  /** Records the claims that are first, and returns the others. */
  claim(rows: IdRows): Duplicates {
    const duplicates: number[] = [];
    for (let row = 0; row < rows.length; row += ROW_WIDTH) {
      const current = this.#find(rows, row);
      const order = current === null ? 1 : compare(rows, row, current);
      if (current !== null && order !== 0 && !isDebounced(rows, row) && this.#overlaps(rows, row, current)) {
        const first = current.rows;
        duplicates.push(cell(rows, row, OFFSET), cell(first, current.row, PARTITION), cell(first, current.row, OFFSET));
      } else if (order > 0) {
        if (current !== null) this.#replace(rows, row, current);
        this.#add(rows, row, current);
      }
    }
    this.#flush();
    return duplicates;
  }

  /**
   * Drops the oldest chunks whose windows have ended. If most rows are dead but a long window is in the way, `mayRepeat` lets it move
   * that row to the end. `evicted`: live ids were dropped because there are too many.
   */
  sweep(wallNow: number, mayRepeat: boolean): 'done' | 'more' | 'evicted' {
    this.#advance(wallNow);
    const before = this.#keepFrom;
    let result: 'done' | 'more' | 'evicted' = 'more';
    for (let step = 0; step < STEP_CHUNKS && result !== 'done'; step += 1) {
      const head = this.#store.chunk(this.#keepFrom);
      const isSparse = this.#storedRows() > 2 * this.#live + (4 * this.#store.chunkCells) / ROW_WIDTH;
      if (head !== null && head.end + LATE_MS <= this.#wallNow) this.#drop(head.number, 'ended');
      else if (head !== null && isSparse && mayRepeat) this.#drop(head.number, 'repeated');
      else if (head !== null && this.#live > IDS_MAX) {
        this.#drop(head.number, 'evicted');
        result = 'evicted';
      } else if (result === 'more') result = 'done';
    }
    if (this.#keepFrom > before) this.#flush(true);
    if (this.#locator.size > 2 * this.#live) this.#locator.shrink();
    return result;
  }

  /** Logs the live rows of some chunks again, so that the log below `end` can be deleted. */
  repeat(end: number, wallNow: number): void {
    this.#advance(wallNow);
    for (let step = 0; step < 4 * STEP_CHUNKS; step += 1) {
      const head = this.#store.chunk(this.#keepFrom);
      if (head === null || head.location >= end) break;
      this.#drop(head.number, 'repeated');
    }
    this.#flush(true);
  }

  #overlaps(rows: IdRows, row: number, other: Found): boolean {
    return cell(rows, row, TIME) < endOf(other.rows, other.row) && cell(other.rows, other.row, TIME) < endOf(rows, row);
  }

  #replace(rows: IdRows, row: number, current: Found): void {
    if (!isDebounced(rows, row) || compare(rows, row, current) <= 0 || !this.#overlaps(rows, row, current)) return;
    this.#host.onReplaced(cell(current.rows, current.row, PARTITION), cell(current.rows, current.row, OFFSET));
  }

  /** The id's current row, which is its last. While the chunk `loaded` is loaded, only its rows below `below` count. */
  #find(rows: IdRows, row: number, loaded = -1, below = 0): Found | null {
    let found: Found | null = null;
    for (const chunk of this.#locator.chunks(cell(rows, row, HASH_A), cell(rows, row, HASH_B))) {
      if (found !== null && found.chunk >= chunk) continue;
      const fresh = chunk === this.#tail ? findId(this.#fresh, rows, row) : -1;
      if (fresh >= 0) return { chunk, rows: this.#fresh, row: fresh };
      const stored = chunk === loaded ? rows.slice(0, below) : this.#store.rows(chunk);
      const at = findId(stored, rows, row);
      if (at >= 0) found = { chunk, rows: stored, row: at };
    }
    return found;
  }

  #add(rows: IdRows, row: number, previous: Found | null): void {
    if (this.#room < ROW_WIDTH) this.#startChunk();
    copyRow(rows, row, this.#fresh);
    this.#room -= ROW_WIDTH;
    this.#index(rows, row, this.#tail, previous);
  }

  #index(rows: IdRows, row: number, chunk: number, previous: Found | null): void {
    this.#locator.put(cell(rows, row, HASH_A), cell(rows, row, HASH_B), chunk, previous?.chunk ?? -1);
    if (previous !== null) this.#count(previous.rows, previous.row, -1);
    this.#count(rows, row, 1);
  }

  /** Drops the first chunk. `fate` is that of its current rows. */
  #drop(chunk: number, fate: 'ended' | 'repeated' | 'evicted'): void {
    if (chunk === this.#tail) this.#startChunk();
    const rows = fate === 'ended' ? [] : this.#store.rows(chunk);
    for (let row = 0; row < rows.length; row += ROW_WIDTH) {
      const current = endOf(rows, row) + LATE_MS <= this.#wallNow ? null : this.#find(rows, row);
      if (current?.chunk !== chunk || current.row !== row) continue;
      if (fate === 'repeated') this.#add(rows, row, current);
      else this.#count(rows, row, -1);
    }
    this.#keepFrom = chunk + 1;
    this.#locator.dropBelow(this.#keepFrom);
  }

  #startChunk(): void {
    this.#flush();
    this.#tail += 1;
    this.#room = this.#store.chunkCells;
  }

  #flush(evenIfEmpty = false): void {
    if (this.#fresh.length === 0 && !evenIfEmpty) return;
    const rows = this.#fresh;
    this.#fresh = [];
    this.#host.write({ type: 'ids', keepFrom: this.#keepFrom, chunk: this.#tail, rows });
  }

  #storedRows(): number {
    return ((this.#tail - this.#keepFrom + 1) * this.#store.chunkCells - this.#room) / ROW_WIDTH;
  }

  #count(rows: IdRows, row: number, change: 1 | -1): void {
    const minute = minuteOf(endOf(rows, row) + LATE_MS);
    if (minute < this.#minute) return;
    this.#ending.set(minute, (this.#ending.get(minute) ?? 0) + change);
    this.#live += change;
  }

  #advance(wallNow: number): void {
    this.#wallNow = Math.max(this.#wallNow, wallNow);
    if (minuteOf(wallNow) <= this.#minute) return;
    this.#minute = minuteOf(wallNow);
    for (const [minute, count] of this.#ending) {
      if (minute >= this.#minute) continue;
      this.#ending.delete(minute);
      this.#live -= count;
    }
  }
}
