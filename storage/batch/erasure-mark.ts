/**
 * An erasure mark is a control batch with base sequence -3. The broker writes one before it moves the log start there.
 * Each replica starts a segment with it and wipes its journal, so that no file keeps the bytes of earlier records.
 */
import { asBuffer } from '../int64.ts';
import { readBatchHeader } from './batch-header.ts';

/** The `producer` of a new batch that is an erasure mark. */
export const ERASURE_MARK = { id: -1, epoch: -1, baseSequence: -3 } as const;

const BASE_SEQUENCE_AT = 53;

/** `batch` must have a whole header. */
export function isErasureMark(batch: Uint8Array): boolean {
  return asBuffer(batch).readInt32BE(BASE_SEQUENCE_AT) === ERASURE_MARK.baseSequence && readBatchHeader(batch).control;
}
