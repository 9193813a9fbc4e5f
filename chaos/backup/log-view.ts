/** What a list of batches means to a reader of committed records. */
import { assert } from '../../raft/index.ts';
import {
  batchBaseOffset,
  batchEndOffset,
  readBatchHeader,
  readControlBatch,
  readRecords,
} from '../../storage/batch/index.ts';
import type { LogRecord } from '../../storage/batch/index.ts';
import { decompressStream } from '../../storage/compression/index.ts';

export interface Range {
  readonly start: number;
  readonly end: number;
}

export interface LogView {
  /** Outside transactions, or in committed ones. In offset order. */
  readonly visible: readonly LogRecord[];
  /** In transactions without a marker. */
  readonly undecided: readonly LogRecord[];
}

export function within(batches: readonly Buffer[], { start, end }: Range): readonly Buffer[] {
  return batches.filter((batch) => batchEndOffset(batch) > start && batchBaseOffset(batch) < end);
}

/** None for a control batch. */
export function recordsOf(batch: Buffer): readonly LogRecord[] {
  if (readBatchHeader(batch).control) return [];
  const read = readRecords(batch, decompressStream, 1 << 28);
  assert(read.kind === 'records', 'a committed batch cannot be read');
  return read.records;
}

export function viewOf(batches: readonly Buffer[], range: Range): LogView {
  const visible: LogRecord[] = [];
  const open = new Map<number, readonly LogRecord[]>();
  for (const batch of within(batches, range)) {
    const { transactional, control, producerId } = readBatchHeader(batch);
    const records = recordsOf(batch).filter(({ offset }) => offset >= range.start);
    if (!transactional) visible.push(...records);
    else if (!control) open.set(producerId, [...(open.get(producerId) ?? []), ...records]);
    else if (readControlBatch(batch) !== null) {
      if (readControlBatch(batch)?.[0]?.type === 'commit') visible.push(...(open.get(producerId) ?? []));
      open.delete(producerId);
    }
  }
  return { visible: visible.sort((left, right) => left.offset - right.offset), undecided: [...open.values()].flat() };
}

/** What no compaction may remove: the newest record of each key, unless it is a tombstone. */
export function newestValues(records: readonly LogRecord[]): readonly LogRecord[] {
  const newest = new Map(records.map((record) => [Buffer.from(record.key ?? []).toString('hex'), record]));
  return [...newest.values()].filter(({ value }) => value !== null).sort((left, right) => left.offset - right.offset);
}

/** Null if both have the same offsets. */
export function offsetDifference(expected: readonly LogRecord[], found: readonly LogRecord[]): string | null {
  const [wanted, present] = [new Set(expected.map(({ offset }) => offset)), new Set(found.map(({ offset }) => offset))];
  const missing = [...wanted].find((offset) => !present.has(offset));
  if (missing !== undefined) return `lacks the record at ${missing}`;
  const extra = [...present].find((offset) => !wanted.has(offset));
  return extra === undefined ? null : `shows the record at ${extra}, which was deleted, superseded or aborted`;
}
