/** The records in what a fetch brought of one partition: batches as they are in the log, the last one perhaps cut off. */
import {
  batchEndOffset,
  isControlBatch,
  keptCopy,
  nextBatch,
  readBatchHeader,
  readRecords,
} from '../../storage/batch/index.ts';
import type { BatchHeader, LogRecord } from '../../storage/batch/index.ts';
import { decompressStream } from '../../storage/compression/index.ts';
import { withoutAsserted } from '../message/index.ts';
import { AbortedBatches } from './aborted-batches.ts';
import type { AbortedFrom } from './aborted-batches.ts';

export interface Batches {
  readonly bytes: Uint8Array;
  readonly aborted: readonly AbortedFrom[];
}

export interface OpenedBatches {
  readonly records: readonly LogRecord[];
  /** Behind the last whole batch that could be read, or the first record that `recordBytesMax` has left out. */
  readonly position: number;
  /** Of that batch; null: there was none. */
  readonly lastTerm: number | null;
  /** What is wrong with the batch at `position`; null: nothing. */
  readonly unreadable: string | null;
  /** The batches from `position` on, if a limit has left any. */
  readonly rest: Batches | null;
}

export interface OpenOptions {
  /** Nothing before this offset is wanted. */
  readonly from: number;
  readonly aborted: readonly AbortedFrom[];
  readonly batchBytesMax: number;
  /** It stops behind the batch with which compressed batches have yielded this much. */
  readonly inflatedBytesMax?: number;
  /** It copies records up to this much, and at least one. Without it, a record keeps all of `bytes` in memory. */
  readonly recordBytesMax?: number | null;
  /** False: the batch's records come without the headers that only the broker may write. */
  readonly isVerified?: ((batch: BatchHeader) => boolean) | undefined;
}

/** About the memory of a decoded record without its content. */
const RECORD_BYTES = 200;

export function bytesOf({ key, value, headers }: LogRecord): number {
  let bytes = RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
  return bytes;
}

const copyOf = (bytes: Uint8Array | null): Uint8Array | null => bytes && keptCopy(bytes);

function copyRecord(record: LogRecord): LogRecord {
  const headers = record.headers.map(({ key, value }) => ({ key, value: copyOf(value) }));
  return { ...record, key: copyOf(record.key), value: copyOf(record.value), headers };
}

export function openBatches(bytes: Uint8Array, options: OpenOptions): OpenedBatches {
  const { from, batchBytesMax, inflatedBytesMax = Infinity, recordBytesMax = null } = options;
  const aborted = new AbortedBatches(options.aborted);
  const records: LogRecord[] = [];
  let position = from;
  let inflatedBytes = 0;
  let recordBytes = 0;
  let lastTerm: number | null = null;
  const end = (unreadable: string | null): OpenedBatches => ({ records, position, lastTerm, unreadable, rest: null });
  const stopAt = (at: number): OpenedBatches => ({
    ...end(null),
    rest: { bytes: bytes.subarray(at), aborted: aborted.remaining },
  });
  for (let at = 0; ;) {
    const next = nextBatch(bytes, at);
    if (next.kind === 'partial') return end(null);
    if (next.kind === 'corrupt') return end(next.detail);
    if (next.magic !== 2) return end(`batch format ${next.magic}`);
    if (inflatedBytes >= inflatedBytesMax && position > from) return stopAt(at);
    const batch = bytes.subarray(at, at + next.size);
    const header = readBatchHeader(batch);
    at += next.size;
    if (!aborted.leavesOut(batch) && !isControlBatch(batch)) {
      const read = readRecords(batch, decompressStream, batchBytesMax);
      if (read.kind === 'refused') return end(read.detail);
      const keepsHeaders = options.isVerified?.(header) ?? true;
      if (header.compression !== 'none') for (const record of read.records) inflatedBytes += bytesOf(record);
      for (const record of read.records) {
        if (record.offset < from) continue;
        if (recordBytesMax !== null && (recordBytes += bytesOf(record)) > recordBytesMax && records.length > 0) {
          if (record !== read.records[0]) [position, lastTerm] = [record.offset, header.term];
          return stopAt(at - next.size);
        }
        const kept = recordBytesMax === null ? record : copyRecord(record);
        records.push(keepsHeaders ? kept : { ...kept, headers: withoutAsserted(kept.headers) });
      }
    }
    // Of control batches too: a position behind them belongs to their term, or the log seems to have been cut.
    lastTerm = header.term;
    position = Math.max(position, batchEndOffset(batch));
  }
}
