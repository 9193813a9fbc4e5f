/** When a leader gives way because of a hole that it cannot fill. See docs/internals/repair.md. */
import type { NodeId, Offset, Status } from '../../../raft/index.ts';
import { partitionVoters } from '../../cluster/metadata/index.ts';
import type { Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import type { RepairOutcome } from '../../replication/repair/index.ts';

/** Whether replicas that can lead without this one have never received the hole, so that it was never acknowledged. */
export function isUncommitted(record: PartitionRecord, highWatermark: Offset, outcome: RepairOutcome): boolean {
  const { holes, lacking } = outcome;
  if (holes.every(({ end }) => end <= highWatermark)) return false;
  if (record.replication === 'isr') return [...record.isr, ...record.elr].some((node) => lacking.includes(node));
  const voters = partitionVoters(record);
  return voters.filter(({ node }) => lacking.includes(node)).length > voters.length / 2;
}

/**
 * {@link isUncommitted}, counting only the replicas that have matched this leader's log. They have truncated any conflicting
 * tail, which might be damaged too. So their logs are shorter, and leaders cannot step aside for each other for ever.
 */
export function hasShorterSuccessor(
  record: PartitionRecord,
  highWatermark: Offset,
  outcome: RepairOutcome,
  peers: Status['peers'],
): boolean {
  const lacking = outcome.lacking.filter((node) => peers.some(({ peer, verified }) => peer === node && verified));
  return isUncommitted(record, highWatermark, { ...outcome, lacking });
}

/** Whether an in-sync replica may serve the range although this one cannot copy it: its disk refuses, or that node is too old. */
export function isServedElsewhere(
  others: readonly NodeId[],
  { error }: RepairOutcome,
  isOlder: (node: NodeId) => boolean,
): boolean {
  return others.some((node) => error !== null || isOlder(node));
}

/** The log start of a peer, if a former leader has deleted records of a hole and only others learned of it. */
export function deletedElsewhere(
  others: readonly NodeId[],
  { holes }: RepairOutcome,
  peers: Status['peers'],
): Offset | undefined {
  return peers.find(({ peer, logStart }) => others.includes(peer) && holes.some(({ base }) => base < logStart))
    ?.logStart;
}
