/**
 * What compaction makes of batches: the newest record of each key stays. Pure.
 *
 * ```
 *  pass 1  key ─▶ newest offset                       over what was never cleaned
 *  pass 2  batch ─▶ kept as it is | written anew with what is left | gone      over all that may be
 * ```
 * - Offsets never change; a batch written anew keeps its base and last offset, its term, its producer and its compression.
 * - A tombstone (null value) that is the newest of its key stays until its delete horizon: the first pass that meets it sets
 *   the horizon (in the base timestamp field, as Kafka does), a later one drops it.
 * - Records of aborted transactions go. A marker stays while anything of its transaction is there, then until its own delete
 *   horizon; other control batches, records without a key and batches that cannot be read are left alone.
 * - The last batch of a segment keeps its place even when nothing is left in it, and so does the last one of a producer
 *   until that expires (`leftovers.ts`).
 */
import {
  compressedBatch,
  compressedBatchSteps,
  readBatchHeader,
  storedRecords,
  VarintCursor,
  varintSize,
  walkRawRecords,
  writeVarint,
} from '../../batch/index.ts';
import type { BatchHeader, RawRecord } from '../../batch/index.ts';
import { copyLiteral } from '../../compression/copy.ts';
import type { Steps } from '../../steps.ts';
import type { CleanedTransactions } from './cleaned-transactions.ts';
import type { KeyOffsets } from './key-offsets.ts';

/**
 * Puts the keys of `batch` into `keys`. False when they may not fit: this batch and what follows is for the next pass. A batch
 * that cannot be read is passed over: it outdates nothing.
 */
export function* seeKeys(batch: Buffer, header: BatchHeader, keys: KeyOffsets): Steps<boolean> {
  if (header.control || header.recordCount === 0) return true;
  if (!keys.hasRoom(header.recordCount)) return false;
  const bytes = yield* storedRecords(batch, header);
  if (bytes === null || !(yield* walkRawRecords(bytes, header.recordCount, () => undefined))) return true;
  yield* walkRawRecords(bytes, header.recordCount, ({ keyFrom, keyTo, offsetDelta }) => {
    if (keyFrom >= 0) keys.put(bytes, keyFrom, keyTo, header.baseOffset + offsetDelta);
  });
  return true;
}

export interface CleaningMoment {
  /** Milliseconds since 1970. */
  readonly wallNow: number;
  readonly deleteRetentionMs: number;
  /** No tombstone or marker goes, whatever its horizon. */
  readonly keepsTombstones: boolean;
  /** The batch must keep its place even if it is empty. */
  readonly keepsPlace: boolean;
}

/** What is left of `batch`: itself when nothing changes, null when nothing is left. */
export function* cleanBatch(
  batch: Buffer,
  keys: KeyOffsets,
  transactions: CleanedTransactions,
  moment: CleaningMoment,
): Steps<Buffer | null> {
  const header = readBatchHeader(batch);
  if (header.control && !(header.transactional && transactions.isIdle(header))) return batch;
  if (header.recordCount === 0) return moment.keepsPlace ? batch : null;
  if (header.control) return yield* cleanMarker(batch, header, moment);
  const horizon = header.hasDeleteHorizon ? header.baseTimestamp : null;
  if (transactions.isAborted(header)) return moment.keepsPlace ? emptied(header, horizon) : null;
  const bytes = yield* storedRecords(batch, header);
  if (bytes === null) return batch;
  const kept = yield* keptRecords(bytes, header, keys, horizon !== null && hasExpired(horizon, moment));
  if (kept === null) return batch;
  const wantsHorizon = horizon === null && kept.hasTombstone;
  if (kept.count === header.recordCount && !wantsHorizon) return batch;
  if (kept.count === 0) return moment.keepsPlace ? emptied(header, horizon) : null;
  const largest = header.timestampType === 'append' ? header.maxTimestamp : header.baseTimestamp + kept.largestDelta;
  const left = { ...header, recordCount: kept.count, maxTimestamp: largest };
  if (!wantsHorizon) return yield* compressedBatchSteps(left, kept.bytes);
  return (yield* withHorizon(left, kept.bytes, moment)) ?? batch;
}

/** Whether cleaning this batch may remove a tombstone or a marker for its age. */
export function losesExpired(header: BatchHeader, moment: Omit<CleaningMoment, 'keepsPlace'>): boolean {
  return header.recordCount > 0 && header.hasDeleteHorizon && hasExpired(header.baseTimestamp, moment);
}

const hasExpired = (horizon: number, moment: Omit<CleaningMoment, 'keepsPlace'>): boolean =>
  !moment.keepsTombstones && horizon < moment.wallNow;

interface Kept {
  readonly count: number;
  readonly bytes: Uint8Array;
  readonly hasTombstone: boolean;
  readonly largestDelta: number;
}

/** The records that stay, as they are; null when they cannot be read. */
function* keptRecords(bytes: Uint8Array, header: BatchHeader, keys: KeyOffsets, isPast: boolean): Steps<Kept | null> {
  // Allocated when the first record has to move.
  let target = bytes;
  let end = 0;
  let count = 0;
  let hasTombstone = false;
  let largestDelta = Number.NEGATIVE_INFINITY;
  const whole = yield* walkRawRecords(bytes, header.recordCount, (record) => {
    if (record.keyFrom >= 0) {
      if (isPast && record.isTombstone) return;
      const offset = header.baseOffset + record.offsetDelta;
      if (keys.newest(bytes, record.keyFrom, record.keyTo) > offset) return;
      hasTombstone ||= record.isTombstone;
    }
    if (record.from !== end) {
      if (target === bytes) target = Buffer.concat([bytes.subarray(0, end)], bytes.length);
      copyLiteral(bytes, record.from, target, end, record.to - record.from);
    }
    end += record.to - record.from;
    count += 1;
    if (record.timestampDelta > largestDelta) largestDelta = record.timestampDelta;
  });
  if (!whole) return null;
  return { count, bytes: target.subarray(0, end), hasTombstone, largestDelta };
}

/** Nothing is left of the marker's transaction: it gets a delete horizon, and goes when that has passed. */
function* cleanMarker(batch: Buffer, header: BatchHeader, moment: CleaningMoment): Steps<Buffer | null> {
  if (!header.hasDeleteHorizon) {
    const bytes = yield* storedRecords(batch, header);
    return bytes === null ? batch : ((yield* withHorizon(header, bytes, moment)) ?? batch);
  }
  if (!hasExpired(header.baseTimestamp, moment)) return batch;
  return moment.keepsPlace ? emptied(header, header.baseTimestamp) : null;
}

/** A batch at its place with nothing in it. */
function emptied(header: BatchHeader, horizon: number | null): Buffer {
  const baseTimestamp = horizon ?? header.baseTimestamp;
  const plain = { ...header, compression: 'none', recordCount: 0, baseTimestamp } as const;
  return compressedBatch(plain, new Uint8Array(0));
}

/** The batch with these records, whose timestamps count from a new base: the delete horizon. Null when they cannot be read. */
function* withHorizon(header: BatchHeader, bytes: Uint8Array, moment: CleaningMoment): Steps<Buffer | null> {
  const baseTimestamp = moment.wallNow + moment.deleteRetentionMs;
  const cursor = new VarintCursor(bytes, 0, bytes.length);
  const deltaOf = (record: RawRecord): number => header.baseTimestamp + record.timestampDelta - baseTimestamp;
  /** The record's new length. Leaves the cursor after its old timestamp. */
  const lengthOf = (record: RawRecord): number => {
    cursor.position = record.from;
    cursor.varint();
    cursor.skip(1);
    cursor.varlong();
    return 1 + varintSize(deltaOf(record)) + record.to - cursor.position;
  };
  let size = 0;
  const whole = yield* walkRawRecords(bytes, header.recordCount, (record) => {
    const length = lengthOf(record);
    size += varintSize(length) + length;
  });
  if (!whole) return null;
  const target = Buffer.alloc(size);
  let at = 0;
  yield* walkRawRecords(bytes, header.recordCount, (record) => {
    // The attributes byte after the length is unused and stays 0.
    at = writeVarint(target, at, lengthOf(record)) + 1;
    at = writeVarint(target, at, deltaOf(record));
    copyLiteral(bytes, cursor.position, target, at, record.to - cursor.position);
    at += record.to - cursor.position;
  });
  return yield* compressedBatchSteps({ ...header, baseTimestamp, hasDeleteHorizon: true }, target);
}

/** Whether dropping the batch could revive earlier records. */
export function* hasTombstoneOrMarker(batch: Buffer): Steps<boolean> {
  const header = readBatchHeader(batch);
  const records = header.control ? null : yield* storedRecords(batch, header);
  if (records === null) return true;
  let found = false;
  yield* walkRawRecords(records, header.recordCount, ({ isTombstone }) => {
    found ||= isTombstone;
  });
  return found;
}
