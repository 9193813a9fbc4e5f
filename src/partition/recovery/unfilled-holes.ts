/**
 * When a leader gives way because of a hole that it cannot fill. See docs/internals/repair.md.
 *
 * If no other replica may lead, as when exactly half of the voters have the range, nothing commits until an operator accepts the
 * loss. If enough replicas have received the range, it can commit although all their copies are damaged.
 */
import type { NodeId, Offset, Status } from '../../../raft/index.ts';
import { partitionVoters } from '../../cluster/metadata/index.ts';
import type { Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import type { RepairOutcome } from '../../replication/repair/index.ts';

/** Who chooses the next leader of a log: any `needed` of these nodes can lead without the others. */
export interface Electors {
  readonly nodes: readonly NodeId[];
  readonly needed: number;
}

export function majorityOf(voters: readonly { readonly node: NodeId }[]): Electors {
  return { nodes: voters.map(({ node }) => node), needed: Math.floor(voters.length / 2) + 1 };
}

export function electorsOf(record: PartitionRecord): Electors {
  if (record.replication === 'quorum') return majorityOf(partitionVoters(record));
  return { nodes: [...record.isr, ...record.elr], needed: 1 };
}

/** Whether replicas that can lead without this one have never received the hole, so that it was never acknowledged. */
export function isUncommitted({ nodes, needed }: Electors, highWatermark: Offset, outcome: RepairOutcome): boolean {
  const { holes, lacking } = outcome;
  return (
    holes.some(({ end }) => end > highWatermark) && nodes.filter((node) => lacking.includes(node)).length >= needed
  );
}

/**
 * {@link isUncommitted}, counting only the replicas that have matched this leader's log. They have truncated any conflicting
 * tail. If that were damaged too, two leaders would step aside for each other for ever.
 */
export function hasShorterSuccessor(
  electors: Electors,
  { highWatermark, peers }: Status,
  outcome: RepairOutcome,
): boolean {
  const lacking = outcome.lacking.filter((node) => peers.some(({ peer, verified }) => peer === node && verified));
  return isUncommitted(electors, highWatermark, { ...outcome, lacking });
}

/** Whether an in-sync replica may serve the range although this one cannot store a copy. */
export function isServedElsewhere(others: readonly NodeId[], { error, unstorable }: RepairOutcome): boolean {
  return others.some((node) => error !== null || unstorable?.includes(node) === true);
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
