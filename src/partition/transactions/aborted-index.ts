/**
 * The aborted transactions of one partition, for readers with isolation read_committed.
 *
 * ```
 *  firstOffset ──── data of the producer ──── markerOffset          entries ascend by markerOffset
 *       └── overlaps [from, end): marker at or above `from`, first below `end`
 * ```
 * A function of the log prefix. The list that `entries` gives never changes: a read that took it keeps seeing what it needs
 * while the log goes on, is trimmed or cut. The entries are stored in columns outside the heap.
 */
import { offset } from '../../../raft/index.ts';
import type { BatchPosition, Offset } from '../../../raft/index.ts';
import { BATCH_HEADER_SIZE } from '../../../storage/batch/index.ts';
import type { AbortedTransaction } from './aborted-transaction.ts';
import { NumberColumn } from './number-column.ts';

export interface AbortedEntry extends AbortedTransaction {
  /** First offset of the oldest transaction that was open when this one ended, else one past its marker: no later entry begins below. */
  readonly lastStableOffset: Offset;
}

export interface AbortedEntries extends Iterable<AbortedEntry> {
  readonly length: number;
  /** Like `Array.prototype.at`. */
  at(index: number): AbortedEntry | undefined;
}

/** It is only ever added to. Offsets are stored as their distance from the marker, which is usually small. */
class Columns {
  readonly #producerIds = new NumberColumn();
  readonly #markers = new NumberColumn();
  readonly #toFirst = new NumberColumn();
  readonly #toStable = new NumberColumn();

  get length(): number {
    return this.#markers.length;
  }

  get(row: number): AbortedEntry {
    const marker = this.#markers.get(row);
    return {
      producerId: this.#producerIds.get(row),
      firstOffset: offset(marker - this.#toFirst.get(row)),
      markerOffset: offset(marker),
      lastStableOffset: offset(marker - this.#toStable.get(row)),
    };
  }

  push({ producerId, firstOffset, markerOffset, lastStableOffset }: AbortedEntry): void {
    this.#producerIds.push(producerId);
    this.#markers.push(markerOffset);
    this.#toFirst.push(markerOffset - firstOffset);
    this.#toStable.push(markerOffset - lastStableOffset);
  }
}

/** The rows from `start` that the columns have at its construction. */
class Rows implements AbortedEntries {
  readonly columns: Columns;
  readonly start: number;
  readonly length: number;

  constructor(columns: Columns, start: number) {
    this.columns = columns;
    this.start = start;
    this.length = columns.length - start;
  }

  at(index: number): AbortedEntry | undefined {
    const row = index < 0 ? index + this.length : index;
    return row >= 0 && row < this.length ? this.columns.get(this.start + row) : undefined;
  }

  *[Symbol.iterator](): Iterator<AbortedEntry> {
    for (let row = 0; row < this.length; row += 1) yield this.columns.get(this.start + row);
  }
}

const NONE: AbortedEntries = [];
/** Trimmed rows are freed once they exceed this share of the others. */
const TRIMMED_SHARE_MAX = 1 / 8;

export class AbortedIndex {
  /** Null while there is no entry, as in most partitions. */
  #rows: Rows | null = null;

  get entries(): AbortedEntries {
    return this.#rows ?? NONE;
  }

  add(entry: AbortedEntry): void {
    const columns = this.#rows?.columns ?? new Columns();
    columns.push(entry);
    this.#rows = new Rows(columns, this.#rows?.start ?? 0);
  }

  /** Forgets transactions whose marker lies below `logStart`. */
  trim(logStart: Offset): void {
    const rows = this.#rows;
    if (rows === null || (rows.at(0)?.markerOffset ?? logStart) >= logStart) return;
    const kept = new Rows(rows.columns, rows.start + firstFrom(rows, logStart));
    if (kept.start > kept.length * TRIMMED_SHARE_MAX) this.replace(kept);
    else this.#rows = kept;
  }

  /** Compaction has removed these markers, so a replay of the log would not find their transactions either. */
  forget(markerOffsets: ReadonlySet<number>): void {
    if (markerOffsets.size === 0) return;
    const { entries } = this;
    this.#rows = null;
    for (const entry of entries) if (!markerOffsets.has(entry.markerOffset)) this.add(entry);
  }

  replace(entries: Iterable<AbortedEntry>): void {
    this.#rows = null;
    for (const entry of entries) this.add(entry);
  }
}

/** Those that overlap [from, end), ascending by their first offsets. */
export function overlapping(entries: AbortedEntries, from: number, end: number): readonly AbortedTransaction[] {
  const found: AbortedEntry[] = [];
  for (let at = firstFrom(entries, from); at < entries.length; at += 1) {
    const entry = entries.at(at);
    if (entry === undefined) break;
    if (entry.firstOffset < end) found.push(entry);
    if (entry.lastStableOffset >= end) break;
  }
  return found.sort((a, b) => a.firstOffset - b.firstOffset);
}

/**
 * Those that a reader of `batches` must know. Compaction removes or empties a marker once its records are gone. A client that
 * was told of such a transaction would never see it end, and would drop the producer's later commits.
 */
export function abortedIn(
  entries: AbortedEntries,
  from: number,
  batches: readonly BatchPosition[],
): readonly AbortedTransaction[] {
  const end = batches.at(-1)?.end ?? from;
  const found = overlapping(entries, from, end);
  if (found.length === 0) return found;
  const bases = new Set(batches.filter(({ bytes }) => bytes > BATCH_HEADER_SIZE).map(({ base }) => base));
  return found.filter(({ markerOffset }) => markerOffset >= end || bases.has(markerOffset));
}

/** Index of the first entry whose marker is at or above `from`. */
function firstFrom(entries: AbortedEntries, from: number): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((entries.at(middle)?.markerOffset ?? from) < from) low = middle + 1;
    else high = middle;
  }
  return low;
}
