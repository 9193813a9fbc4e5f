/**
 * How much of its disk reserve a follower may use for an append.
 *
 * It takes decisions down to the floor, and leaves payload to the other replicas. But if they cannot commit without it, it takes
 * what it lacks of the leader's log, because a purge would wait behind that for ever. The leader adds no more payload meanwhile.
 */
import type { Append } from '../../../raft/index.ts';
import { isControlBatch } from '../../../storage/batch/index.ts';
import { SMALL_WRITE_BYTES } from '../../../storage/index.ts';
import type { ReplicaLog, SpaceUse } from '../../../storage/index.ts';

/** What the metadata says about the other replicas. The default of each is no. */
export interface OtherReplicas {
  /** Whether too few replicas have disk space for this use to commit it. */
  readonly lacksReplicas?: (use: SpaceUse) => boolean;
  /** Whether that has lasted so long that the leader knows it too. */
  readonly hasLeaderStopped?: (use: SpaceUse) => boolean;
  /** Whether too few of the others are in sync to commit anything. */
  readonly isNeeded?: () => boolean;
}

/** Its leader has counted the bytes. Refusing by size would stall a partition on a node that does not report being full. */
export function hasRoomForAppend(
  log: ReplicaLog,
  { batches, highWatermark }: Append,
  attachment: Uint8Array,
  { hasLeaderStopped, isNeeded }: OtherReplicas,
): boolean {
  if (log.refusal('records', 0) === null) return true;
  let [at, recordBytes] = [0, 0];
  let use: SpaceUse = 'decision';
  for (const { bytes } of batches) {
    const isControl = isControlBatch(attachment.subarray(at, at + bytes));
    // A large control batch has copies of messages, or their results.
    if (!isControl || bytes > SMALL_WRITE_BYTES) use = 'records';
    if (!isControl) recordBytes += bytes;
    at += bytes;
  }
  const isAwaited = highWatermark > log.logEnd ? isNeeded?.() : hasLeaderStopped?.(use);
  if (isAwaited !== true) return log.refusal(use, 0) === null;
  const { freeBytes, reserveBytes, floorBytes, metadataBytes } = log.space;
  // The journal may have to grow as well.
  const leftBytes = freeBytes - 2 * recordBytes;
  if ((batches.at(-1)?.end ?? 0) < highWatermark) {
    // What follows may never fit, so it leaves room for the decisions of other queues, or else for their purges.
    const keptBytes = (use === 'records' && freeBytes >= floorBytes ? reserveBytes : floorBytes) / 2;
    return leftBytes >= keptBytes && log.refusal('freeing', 0) === null;
  }
  const isAffordable = recordBytes <= SMALL_WRITE_BYTES || leftBytes >= Math.min(freeBytes / 2, metadataBytes);
  return log.refusal(isAffordable ? 'freeing' : 'decision', recordBytes) === null;
}
