/**
 * Answers the claims of all partitions of a topic, at the leader of partition 0. It is synchronous, and is given the time.
 *
 * A message is a duplicate if its window overlaps that of the id's current row. The windows count from the append times, so a claim
 * gets the same answer however late it is repeated. When in doubt, the message is let through.
 * A message with a job id is a duplicate if the job of the current row is unfinished, which the caller finds out (job-probe.ts).
 */
import type { DedupeEvent, Duplicates } from './dedupe-entry.ts';
import { IdLocator } from './id-locator.ts';
import {
  endOf,
  HEAD_BYTES,
  isDebounced,
  isJob,
  JOB_END,
  NO_ROWS,
  RESUMED_JOB_SPAN,
  RowReader,
  RowWriter,
} from './id-rows.ts';
import type { HashedId, IdRow, IdRows } from './id-rows.ts';
import type { IdStore } from './id-store.ts';
import { placeOf } from './job-probe.ts';
import type { Conflict, JobPlace, Resolutions } from './job-probe.ts';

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
  /** Its job is gone, so it no longer counts. */
  readonly isForgotten: boolean;
}

export interface JobRow extends JobPlace, Readonly<HashedId> {}

/** By time, then by position: a total order, so two debounced messages cannot replace each other. */
function compare(row: JobPlace, other: JobPlace): number {
  return row.time - other.time || row.partition - other.partition || row.offset - other.offset;
}

const overlap = (row: IdRow, other: IdRow): boolean => row.time < endOf(other) && other.time < endOf(row);
const bitOf = ({ position }: RowReader): bigint => 1n << BigInt(Math.floor(position / HEAD_BYTES));
const minuteOf = (time: number): number => Math.floor(time / 60_000);

export class IdOwner {
  readonly #store: IdStore;
  readonly #host: OwnerHost;
  readonly #locator = new IdLocator();
  /** Current rows by the minute in which they can be dropped. */
  readonly #ending = new Map<number, number>();
  /** By chunk, a bit for each row whose job is gone. It is not replicated: the next owner asks again. */
  readonly #forgotten = new Map<number, bigint>();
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

  get hasJobs(): boolean {
    return (this.#ending.get(minuteOf(JOB_END + LATE_MS)) ?? 0) > 0;
  }

  get lastChunk(): number {
    return this.#tail;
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

  /** The last job that took this id. It may be finished. */
  holder(id: HashedId): JobPlace | null {
    const current = this.#find(id);
    return current === null || current.isForgotten ? null : placeOf(current.row);
  }

  /** Whether a message with this deduplication id would be a duplicate now. */
  isUsed(id: HashedId, wallNow: number): boolean {
    const row = this.#find(id)?.row;
    return row !== undefined && row.time <= wallNow && wallNow < endOf(row);
  }

  /** What has yet to be resolved before these rows can be claimed. */
  conflicts(rows: IdRows, resolutions?: Resolutions): Conflict[] {
    const conflicts: Conflict[] = [];
    for (const row = new RowReader(this.hasJobs ? rows : NO_ROWS); row.next();) {
      const holder = isJob(row) ? this.holder(row) : null;
      if (holder === null || compare(row, holder) === 0) continue;
      const resolved = resolutions?.get(row.offset);
      if (resolved === undefined || (resolved.isFree && compare(resolved.holder, holder) !== 0))
        conflicts.push({ claimant: placeOf(row), holder });
    }
    return conflicts;
  }

  /** The job rows of some chunks from `from` on, and the chunk after them. */
  jobRows(from: number): { readonly rows: readonly JobRow[]; readonly next: number } {
    const rows: JobRow[] = [];
    const first = Math.max(from, this.#keepFrom);
    const next = first + STEP_CHUNKS / 2;
    for (let chunk = first; chunk < next; chunk += 1) {
      if (this.#store.chunk(chunk)?.end !== JOB_END) continue;
      for (const row = new RowReader(this.#store.rows(chunk)); row.next();) {
        const { hashA, hashB, hashC, partition, offset, time } = row;
        if (isJob(row) && !this.#isForgotten(chunk, row)) rows.push({ hashA, hashB, hashC, partition, offset, time });
      }
    }
    return { rows, next };
  }

  forgetJob(job: JobRow): void {
    const current = this.#find(job);
    if (current === null || current.isForgotten || compare(job, current.row) !== 0) return;
    this.#forgotten.set(current.chunk, (this.#forgotten.get(current.chunk) ?? 0n) | bitOf(current.row));
    this.#count(current.row, -1);
  }

  /** Records the claims that are first, and returns the others. There must be no {@link conflicts}. */
  claim(rows: IdRows, resolutions?: Resolutions): Duplicates {
    const duplicates: number[] = [];
    for (const row = new RowReader(rows); row.next();) {
      const current = this.#find(row);
      const order = current === null ? 1 : compare(row, current.row);
      if (isJob(row)) {
        const holder = order === 0 ? null : this.#claimJob(row, current, resolutions);
        if (holder !== null && row.span !== RESUMED_JOB_SPAN)
          duplicates.push(row.offset, holder.partition, holder.offset);
      } else if (current !== null && order !== 0 && !isDebounced(row) && overlap(row, current.row)) {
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
   * that row to the end. `evicted`: live ids were dropped because there are more than `idsMax`.
   */
  sweep(wallNow: number, mayRepeat: boolean, idsMax = IDS_MAX): 'done' | 'more' | 'evicted' {
    this.#advance(wallNow);
    const before = this.#keepFrom;
    let result: 'done' | 'more' | 'evicted' = 'more';
    for (let step = 0; step < STEP_CHUNKS && result !== 'done'; step += 1) {
      const head = this.#store.chunk(this.#keepFrom);
      const isSparse = this.#live === 0 || this.#storedRows() > 2 * this.#live + 4 * this.#store.chunkRows;
      if (head !== null && head.end + LATE_MS <= this.#wallNow) this.#drop(head.number, 'ended');
      else if (head !== null && isSparse && mayRepeat) this.#drop(head.number, 'repeated');
      else if (head !== null && this.#live > idsMax) {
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

  /** Returns the job that keeps the id, or null if the row has taken it. */
  #claimJob(row: IdRow, current: Found | null, resolutions: Resolutions | undefined): JobPlace | null {
    const resolved = resolutions?.get(row.offset);
    if (resolved?.isFree === false) return resolved.holder;
    // A holder that nobody has asked about is an earlier row of this call.
    if (current?.isForgotten === false && (resolved === undefined || compare(resolved.holder, current.row) !== 0))
      return current.row;
    this.#add(row, current);
    return null;
  }

  #isForgotten(chunk: number, row: RowReader): boolean {
    const bits = this.#forgotten.get(chunk);
    return bits !== undefined && (bits & bitOf(row)) !== 0n;
  }

  #replace(row: IdRow, current: IdRow): void {
    if (isDebounced(row) && compare(row, current) > 0 && overlap(row, current))
      this.#host.onReplaced(current.partition, current.offset);
  }

  /** The id's current row, which is its last. While the chunk `loaded` is loaded, only its rows below `below` count. */
  #find(id: HashedId, loaded = -1, below = 0): Found | null {
    let found: Found | null = null;
    for (const chunk of this.#locator.chunks(id.hashA, id.hashB)) {
      if (found !== null && found.chunk >= chunk) continue;
      const fresh = chunk === this.#tail && this.#fresh !== null ? RowReader.find(this.#fresh.rows, id) : null;
      const row = fresh ?? RowReader.find(this.#store.rows(chunk), id, chunk === loaded ? below : undefined);
      if (row !== null) found = { chunk, row, isForgotten: fresh === null && this.#isForgotten(chunk, row) };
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
    if (previous?.isForgotten === false) this.#count(previous.row, -1);
    this.#count(row, 1);
  }

  /** Drops the first chunk. `fate` is that of its current rows. */
  #drop(chunk: number, fate: 'ended' | 'repeated' | 'evicted'): void {
    if (chunk === this.#tail) this.#startChunk();
    for (const row = new RowReader(fate === 'ended' ? NO_ROWS : this.#store.rows(chunk)); row.next();) {
      const current = endOf(row) + LATE_MS <= this.#wallNow ? null : this.#find(row);
      if (current?.chunk !== chunk || current.row.position !== row.position || current.isForgotten) continue;
      if (fate === 'repeated') this.#add(row, current);
      else this.#count(row, -1);
    }
    this.#forgotten.delete(chunk);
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
