/**
 * Compares the copy's last batch with the source's batch at the same offset.
 *
 * A copy carries this cluster's terms, so the source's epochs cannot show whether the logs have diverged. The content can.
 */
import { BATCH_HEADER_SIZE, isGapMark, readBatchHeader } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';

const isComplete = ({ recordCount, lastOffsetDelta, hasDeleteHorizon }: BatchHeader): boolean =>
  recordCount === lastOffsetDelta + 1 && !hasDeleteHorizon;

/** False where compaction or a loss, on either side, has left nothing to compare. A batch that keeps records keeps its offset range. */
export function batchesDiffer(ours: Buffer, theirs: Buffer): boolean {
  const [own, source] = [readBatchHeader(ours), readBatchHeader(theirs)];
  if (isGapMark(own) || isGapMark(source)) return false;
  if (own.recordCount === 0 || source.recordCount === 0 || source.baseOffset > own.baseOffset + own.lastOffsetDelta)
    return false;
  if (
    own.baseOffset !== source.baseOffset ||
    own.lastOffsetDelta !== source.lastOffsetDelta ||
    own.control !== source.control
  )
    return true;
  if (!isComplete(own) || !isComplete(source)) return false;
  return (
    own.maxTimestamp !== source.maxTimestamp ||
    !ours.subarray(BATCH_HEADER_SIZE).equals(theirs.subarray(BATCH_HEADER_SIZE))
  );
}
