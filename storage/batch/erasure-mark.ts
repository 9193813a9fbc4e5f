/**
 * An erasure mark is a control batch with base sequence -3. The broker writes one before it moves the log start there.
 * Each replica starts a segment with it and wipes its journal, so that no file keeps the bytes of earlier records.
 */
import type { BatchHeader } from './batch-header.ts';

/** The `producer` of a new batch that is an erasure mark. */
export const ERASURE_MARK = { id: -1, epoch: -1, baseSequence: -3 } as const;

export function isErasureMark({ baseSequence, control }: BatchHeader): boolean {
  return baseSequence === ERASURE_MARK.baseSequence && control;
}
