/**
 * What the leader of a queue partition offers to a conditional deletion. A sealed partition takes no publish or forwarded batch and
 * does not serve its subscription, so its state stays as it was when the condition was checked.
 */
import { byteCount, offset as toOffset } from '../../../../raft/index.ts';
import { readBatchHeader } from '../../../../storage/batch/index.ts';
import { batchesOf } from '../../../../storage/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { readQueueControl } from './control-record.ts';

/** A note of the queue's subscription. Its value belongs to the deletion. */
export const SEAL_NOTE = 'deletion/seal';

export interface SealableLeader {
  readonly closed: boolean;
  /** Whether every subscription is served and has seen the whole log. */
  readonly isCurrent: boolean;
  /** Whether messages of the subscription are being forwarded, or are overdue for it. */
  isForwarding(group: string): boolean;
  /** Null unless it is sealed. May not be committed yet. */
  readonly seal: Uint8Array | null;
  /** Takes effect at once; null unseals. Returns false, and changes nothing, if the log takes no writes. */
  setSeal(seal: Uint8Array | null): boolean;
  /** Commits a record. True proves that this node still led the partition after the call, with everything before committed. */
  confirmLeadership(): Promise<boolean>;
  /**
   * Resolves when `isDone` is true, the leader closes or `timeoutMs` has passed. It is asked at once and after each turn, and may seal.
   * Publishes wait during
   * the first second, so that a steady stream of dead letters ends.
   */
  until(isDone: () => boolean, timeoutMs: number): Promise<void>;
}

/** Whether the partition is unsealed after this batch; null if the batch does not tell. */
function leavesUnsealed(batch: Uint8Array): boolean | null {
  if (!readBatchHeader(batch).control) return true;
  const entries = readQueueControl(batch);
  for (const entry of entries.toReversed())
    if (entry.kind === 'note' && entry.key === SEAL_NOTE) return entry.value === null;
  return entries.some(({ kind }) => kind === 'changes') ? true : null;
}

/** Needs no index: a seal is followed by no messages or changes, so the end of the log tells. False once `isWanted` is. */
export async function endsUnsealed({ replica: { log } }: Partition, isWanted: () => boolean): Promise<boolean> {
  for (let end: number = log.logEnd; isWanted();) {
    if (end <= log.logStart) return true;
    const limit = { end: toOffset(end), bytesMax: byteCount(1), atLeastOne: true, waitsForSpace: true };
    const run = await log.read(toOffset(end - 1), limit);
    const [batch] = batchesOf(run);
    const verdict = batch === undefined ? false : leavesUnsealed(batch);
    if (batch !== undefined) end = readBatchHeader(batch).baseOffset;
    run.release();
    if (verdict !== null) return verdict;
  }
  return false;
}
