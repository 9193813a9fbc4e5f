/**
 * Decodes the committed records of some batches one at a time. A consumer may take one record of a batch that has thousands, and
 * decoded records take many times their size in memory.
 */
import {
  BATCH_HEADER_SIZE,
  batchEndOffset,
  isUnverified,
  nextBatch,
  readBatchHeader,
  readRecord,
  VarintCursor,
} from '../../../../storage/batch/index.ts';
import type { BatchHeader, LogRecord } from '../../../../storage/batch/index.ts';
import { decompressedBytesMax, decompressStream } from '../../../../storage/compression/index.ts';
import { AbortedBatches } from '../../../client/index.ts';
import { withoutAsserted } from '../../../message/index.ts';
import type { StoredPage } from '../../service/index.ts';

interface OpenBatch {
  readonly header: BatchHeader;
  readonly end: number;
  readonly cursor: VarintCursor;
  readonly keys: NonNullable<Parameters<typeof readRecord>[2]>;
}

/** Reads only the lengths and offsets of the records that it passes. */
function skipTo(cursor: VarintCursor, offsetDelta: number): void {
  while (cursor.position < cursor.end) {
    const start = cursor.position;
    const end = cursor.varint() + cursor.position;
    cursor.skip(1);
    cursor.varlong();
    const isSkipped = cursor.varint() < offsetDelta && !cursor.failed && end >= cursor.position && end <= cursor.end;
    cursor.position = isSkipped ? end : start;
    if (!isSkipped) return;
  }
}

export class RecordScanner {
  /** Every record below this offset has been returned or skipped. */
  position: number;
  /** What is wrong with the batch at `position`. */
  unreadable: string | null = null;
  readonly #batches: Buffer;
  readonly #aborted: AbortedBatches;
  #at = 0;
  #open: OpenBatch | null = null;

  constructor({ batches, aborted }: StoredPage, from: number) {
    this.position = from;
    this.#batches = batches;
    this.#aborted = new AbortedBatches(aborted);
  }

  /** The memory that it holds. */
  get bytes(): number {
    const open = this.#open;
    return this.#batches.length + (open === null || open.header.compression === 'none' ? 0 : open.cursor.end);
  }

  get isDone(): boolean {
    return this.unreadable !== null || (this.#open === null && this.#at === this.#batches.length);
  }

  /** Null once it is done. Records of Kafka producers come without the headers that only the broker may write. */
  next(): LogRecord | null {
    while (this.#open === null && !this.isDone) this.#openBatch();
    if (this.#open === null) return null;
    const { header, end, cursor, keys } = this.#open;
    const record = readRecord(cursor, header, keys);
    if (record === null || cursor.position === cursor.end) this.#open = null;
    if (record === null) return this.#fail('a record is damaged');
    this.position = this.#open === null ? end : record.offset + 1;
    return isUnverified(header) ? { ...record, headers: withoutAsserted(record.headers) } : record;
  }

  #fail(reason: string): null {
    this.unreadable = reason;
    return null;
  }

  #openBatch(): void {
    const next = nextBatch(this.#batches, this.#at);
    if (!('size' in next)) return void this.#fail(`it is ${next.kind}`);
    const batch = this.#batches.subarray(this.#at, this.#at + next.size);
    this.#at += next.size;
    const [header, end] = [readBatchHeader(batch), batchEndOffset(batch)];
    if (!this.#aborted.leavesOut(batch) && !header.control && header.recordCount > 0) {
      const stored = batch.subarray(BATCH_HEADER_SIZE);
      const bytes =
        header.compression === 'none'
          ? stored
          : decompressStream(header.compression, stored, decompressedBytesMax(Infinity));
      if (typeof bytes === 'string') return void this.#fail(bytes);
      const cursor = new VarintCursor(bytes, 0, bytes.length);
      skipTo(cursor, this.position - header.baseOffset);
      if (cursor.position < cursor.end) this.#open = { header, end, cursor, keys: [] };
    }
    if (this.#open === null) this.position = Math.max(this.position, end);
  }
}
