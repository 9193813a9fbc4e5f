/**
 * Answers the claims of all partitions of a topic, at the leader of partition 0. It is synchronous, and is given the time.
 *
 * A message is a duplicate if its window overlaps that of the id's current row. The windows count from the append times, so a claim
 * gets the same answer however late it is repeated. When in doubt, the message is let through.
 */
import type { DedupeEvent, Duplicates } from './dedupe-entry.ts';
import { IdLocator } from './id-locator.ts';
import { endOf, isDebounced, NO_ROWS, RowReader, RowWriter } from './id-rows.ts';
import type { IdRow, IdRows } from './id-rows.ts';
import type { IdStore } from './id-store.ts';

/** Beyond this, the oldest ids of a topic are forgotten early. */
export const IDS_MAX = 50_000_000;
/** Rows outlive their windows by this, for claims that arrive late. */
const LATE_MS = 60_000;
/** What a row counts as in the log. It takes 13 to 30 bytes; the rest makes the reclaimer repeat it less often. */
const ROW_BYTES = 96;
/** Chunks that one step loads, drops or repeats. */
const STEP_CHUNKS = 32;

export interface OwnerHost {
  /** Logs the event, and applies it to the store at once. */
  write(event: DedupeEvent): void;
  /** A later message has replaced this debounced one. It may be reported more than once. */
  onReplaced(partition: number, offset: number): void;
}

interface Found {
  readonly chunk: number;
  readonly row: RowReader;
}

/** By time, then by position: a total order, so two debounced messages cannot replace each other. */
function compare(row: IdRow, other: IdRow): number {
  return row.time - other.time || row.partition - other.partition || row.offset - other.offset;
}

const overlap = (row: IdRow, other: IdRow): boolean => row.time < endOf(other) && other.time < endOf(row);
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
  /** Rows of the chunk `#tail` that are not written yet, and how many more it has room for. */
  #fresh: RowWriter | null = null;
  #room: number;

  constructor(store: IdStore, host: OwnerHost) {
    this.#store = store;
    this.#host = host;
    this.#tail = store.tail;
    this.#keepFrom = store.chunk()?.number ?? store.tail;
    this.#room = store.chunkRows;
    for (const row = new RowReader(store.rows(store.tail)); row.next();) this.#room -= 1;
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
      for (const row = new RowReader(this.#store.rows(chunk)); row.next();) {
        const current = this.#find(row, chunk, row.position);
        if (current !== null && endOf(current.row) > wallNow) this.#replace(row, current.row);
        this.#index(row, chunk, current);
      }
    }
  }

  /** Records the claims that are first, and returns the others. */
  claim(rows: IdRows): Duplicates {
    const duplicates: number[] = [];
    for (const row = new RowReader(rows); row.next();) {
      const current = this.#find(row);
      const order = current === null ? 1 : compare(row, current.row);
      if (current !== null && order !== 0 && !isDebounced(row) && overlap(row, current.row)) {
        duplicates.push(row.offset, current.row.partition, current.row.offset);
      } else if (order > 0) {
        if (current !== null) this.#replace(row, current.row);
        this.#add(row, current);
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
      const isSparse = this.#storedRows() > 2 * this.#live + 4 * this.#store.chunkRows;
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

  #replace(row: IdRow, current: IdRow): void {
    if (isDebounced(row) && compare(row, current) > 0 && overlap(row, current))
      this.#host.onReplaced(current.partition, current.offset);
  }

  /** The id's current row, which is its last. While the chunk `loaded` is loaded, only its rows below `below` count. */
  #find(id: IdRow, loaded = -1, below = 0): Found | null {
    let found: Found | null = null;
    for (const chunk of this.#locator.chunks(id.hashA, id.hashB)) {
      if (found !== null && found.chunk >= chunk) continue;
      const fresh = chunk === this.#tail && this.#fresh !== null ? RowReader.find(this.#fresh.rows, id) : null;
      const row = fresh ?? RowReader.find(this.#store.rows(chunk), id, chunk === loaded ? below : undefined);
      if (row !== null) found = { chunk, row };
    }
    return found;
  }

  #add(row: IdRow, previous: Found | null): void {
    if (this.#room <= 0) this.#startChunk();
    (this.#fresh ??= new RowWriter(this.#room)).add(row);
    this.#room -= 1;
    this.#index(row, this.#tail, previous);
  }

  #index(row: IdRow, chunk: number, previous: Found | null): void {
    this.#locator.put(row.hashA, row.hashB, chunk, previous?.chunk ?? -1);
    if (previous !== null) this.#count(previous.row, -1);
    this.#count(row, 1);
  }

  /** Drops the first chunk. `fate` is that of its current rows. */
  #drop(chunk: number, fate: 'ended' | 'repeated' | 'evicted'): void {
    if (chunk === this.#tail) this.#startChunk();
    for (const row = new RowReader(fate === 'ended' ? NO_ROWS : this.#store.rows(chunk)); row.next();) {
      const current = endOf(row) + LATE_MS <= this.#wallNow ? null : this.#find(row);
      if (current?.chunk !== chunk || current.row.position !== row.position) continue;
      if (fate === 'repeated') this.#add(row, current);
      else this.#count(row, -1);
    }
    this.#keepFrom = chunk + 1;
    this.#locator.dropBelow(this.#keepFrom);
  }

  #startChunk(): void {
    this.#flush();
    this.#tail += 1;
    this.#room = this.#store.chunkRows;
  }

  #flush(evenIfEmpty = false): void {
    if (this.#fresh === null && !evenIfEmpty) return;
    const rows = this.#fresh?.rows ?? NO_ROWS;
    this.#fresh = null;
    this.#host.write({ type: 'ids', keepFrom: this.#keepFrom, chunk: this.#tail, rows });
  }

  #storedRows(): number {
    return (this.#tail - this.#keepFrom + 1) * this.#store.chunkRows - this.#room;
  }

  #count(row: IdRow, change: 1 | -1): void {
    const minute = minuteOf(endOf(row) + LATE_MS);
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
