/**
 * Records of a batch as bytes: where each one lies, and where its key. Makes no object per record.
 *
 * For compaction, which reads much more than it keeps, and keeps records as they are: their deltas count from the batch's base
 * offset and base timestamp, which stay.
 */
import { decompressedBytesMax, decompressSteps } from '../compression/index.ts';
import { STEP_BYTES } from '../steps.ts';
import type { Steps } from '../steps.ts';
import { BATCH_HEADER_SIZE } from './batch-header.ts';
import type { BatchHeader } from './batch-header.ts';
import { VarintCursor } from './varint.ts';

/** A megabyte can hold 100,000 records, and a visitor may hash each. */
const STEP_RECORDS = 512;

/** One record in the bytes that are walked over; the object is the same at every visit. */
export interface RawRecord {
  /** The record is bytes `from` … `to`, its length varint included. */
  from: number;
  to: number;
  offsetDelta: number;
  timestampDelta: number;
  /** The key is bytes `keyFrom` … `keyTo`; -1: it has none. */
  keyFrom: number;
  keyTo: number;
  /** A key without a value. */
  isTombstone: boolean;
}

/** Visits `count` records that fill `bytes`. False when they do not, or one is damaged: then what was visited counts for nothing. */
export function* walkRawRecords(bytes: Uint8Array, count: number, visit: (record: RawRecord) => void): Steps<boolean> {
  const cursor = new VarintCursor(bytes, 0, bytes.length);
  const record = { from: 0, to: 0, offsetDelta: 0, timestampDelta: 0, keyFrom: -1, keyTo: -1, isTombstone: false };
  let stepEnd = bytes.length > STEP_BYTES ? -1 : STEP_BYTES;
  for (let index = 0; index < count; index += 1) {
    if (cursor.position > stepEnd || index % STEP_RECORDS === STEP_RECORDS - 1) {
      stepEnd = cursor.position + STEP_BYTES;
      yield;
    }
    record.from = cursor.position;
    const size = cursor.varint();
    record.to = cursor.position + size;
    if (cursor.failed || size < 0 || record.to > bytes.length) return false;
    cursor.skip(1);
    record.timestampDelta = cursor.varlong();
    record.offsetDelta = cursor.varint();
    const keySize = cursor.varint();
    record.keyFrom = keySize < 0 ? -1 : cursor.position;
    if (keySize > 0) cursor.skip(keySize);
    record.keyTo = cursor.position;
    record.isTombstone = cursor.varint() < 0 && keySize >= 0;
    if (cursor.failed || cursor.position > record.to) return false;
    visit(record);
    cursor.position = record.to;
  }
  return cursor.position === bytes.length;
}

/** The decompressed records of a stored batch; null when it cannot be decompressed. */
export function* storedRecords(batch: Uint8Array, header: BatchHeader): Steps<Uint8Array | null> {
  const stored = batch.subarray(BATCH_HEADER_SIZE);
  if (header.recordCount === 0) return stored;
  // Not the limit for this size: the broker may have compressed the batch better than its producer did.
  const maxBytes = decompressedBytesMax(Number.POSITIVE_INFINITY);
  const bytes = yield* decompressSteps(header.compression, stored, { maxBytes, strict: false });
  return typeof bytes === 'string' ? null : bytes;
}
