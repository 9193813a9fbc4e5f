/**
 * A sync barrier is a batch that every replica syncs, with the log before it, before it acknowledges the batch, whatever `flush` is.
 * The broker writes one when its commit allows older, already synced data to be deleted.
 *
 * Its base sequence is -2. Readers take any negative base sequence as none.
 * Every transaction marker is one too, because the coordinator forgets a transaction once its markers are committed.
 *
 * A replica outside the ISR follows the log start without having the barrier. Only an unclean election can expose that.
 */
import { readBatchHeader } from './batch-header.ts';

/** The `producer` of a new batch that is a sync barrier. */
export const SYNC_BARRIER = { id: -1, epoch: -1, baseSequence: -2 } as const;

/** `batch` must have a whole header. */
export function isSyncBarrier(batch: Uint8Array): boolean {
  const { baseSequence, control, transactional } = readBatchHeader(batch);
  return baseSequence === SYNC_BARRIER.baseSequence || (control && transactional);
}
