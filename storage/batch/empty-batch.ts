/**
 * Batches that take offsets but have no records.
 *
 * A plain one is a gap, which readers skip. A *hole mark* is a control batch with base sequence -5. It stands for records that this
 * replica has yet to get from another, and is never served.
 */
import { asBuffer } from '../int64.ts';
import { BATCH_HEADER_SIZE, readBatchHeader, writeBatchHeader } from './batch-header.ts';
import type { BatchHeader } from './batch-header.ts';

interface Offsets {
  readonly base: number;
  readonly end: number;
}

/** The base sequence of the batches that take the place of an accepted loss. */
export const GAP_SEQUENCE = -4;
const HOLE_SEQUENCE = -5;
const BASE_SEQUENCE_AT = 53;

export function emptyBatch(range: Offsets, term: number, timestamp: number): Buffer {
  return build(range, term, timestamp, null);
}

/** `remains` are the damaged bytes, kept for an operator until the hole is filled, or the voters that a leader sends. */
export function holeMark(range: Offsets, term: number, timestamp: number, remains: Buffer = Buffer.alloc(0)): Buffer {
  return build(range, term, timestamp, remains);
}

/** Looks only at the header at `at`, which must be whole. */
export function isHoleMark(bytes: Uint8Array, at = 0): boolean {
  return asBuffer(bytes).readInt32BE(at + BASE_SEQUENCE_AT) === HOLE_SEQUENCE && marksHole(readBatchHeader(bytes, at));
}

export function marksHole({ baseSequence, control, recordCount }: BatchHeader): boolean {
  return baseSequence === HOLE_SEQUENCE && control && recordCount === 0;
}

/** Whether the batch stands for records whose loss was accepted. */
export function isGapBatch(batch: Uint8Array): boolean {
  return isGapMark(readBatchHeader(batch));
}

export function isGapMark({ baseSequence, control, recordCount }: BatchHeader): boolean {
  return baseSequence === GAP_SEQUENCE && (control || recordCount === 0);
}

/** Whether the batch says nothing but its offsets, so that it can be split anywhere. */
export function isEmptyBatch(batch: Uint8Array): boolean {
  const { control, recordCount, producerId } = readBatchHeader(batch);
  return recordCount === 0 && !control && producerId < 0;
}

/** The part of an empty batch that lies in `range`. */
export function clipEmptyBatch(batch: Uint8Array, range: Offsets): Buffer {
  const header = readBatchHeader(batch);
  const baseOffset = Math.max(range.base, header.baseOffset);
  const last = Math.min(range.end - 1, header.baseOffset + header.lastOffsetDelta);
  const part = Buffer.alloc(BATCH_HEADER_SIZE);
  writeBatchHeader(part, { ...header, baseOffset, lastOffsetDelta: last - baseOffset });
  return part;
}

function build({ base, end }: Offsets, term: number, timestamp: number, remains: Buffer | null): Buffer {
  const batch = Buffer.alloc(BATCH_HEADER_SIZE + (remains?.length ?? 0));
  remains?.copy(batch, BATCH_HEADER_SIZE);
  writeBatchHeader(batch, {
    ...readBatchHeader(batch),
    baseOffset: base,
    term,
    control: remains !== null,
    lastOffsetDelta: end - base - 1,
    baseTimestamp: timestamp,
    maxTimestamp: timestamp,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: remains === null ? -1 : HOLE_SEQUENCE,
  });
  return batch;
}
