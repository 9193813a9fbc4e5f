/**
 * Moves between two workers of one machine. Both hold a replica while the new one copies, but they never count as two:
 * the ISR and the ELR together have at most one worker of each machine. See docs/internals/reassignment.md.
 *
 * The leader knows nothing of machines, and proposes an ISR with both. That is safe because it waits for every member of an open
 * proposal, but compares only the committed ISR with `min.insync.replicas`.
 */
import { present } from '../../../../raft/index.ts';
import type { NodeId } from '../../../../raft/index.ts';
import { machineOf } from '../../metadata/index.ts';
import type { Partition, PartitionChanged, Topic } from '../../metadata/index.ts';
import type { MoveGate, Removal } from './move-verifications.ts';
import { partitionChange } from '../elections/partition-change.ts';
import type { Facts } from '../elections/partition-change.ts';
import { refusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';

/**
 * The record for a proposed ISR that has several workers of a machine; null for any other. The target's worker stays, or else
 * the present member. The others stop being replicas at once, or their leader would propose them again. A cancellation returns to
 * the worker that stayed.
 */
export function workerHandover(
  facts: Facts,
  topic: Topic,
  partition: Partition,
  proposed: readonly NodeId[],
  lost: readonly NodeId[],
  moves: MoveGate,
): PartitionChanged | Refusal | null {
  if (partition.reassignment === undefined) return null;
  const { original, target } = partition.reassignment;
  const preferred = [...target, ...partition.isr, ...proposed].filter((node) => proposed.includes(node));
  const keptFor = (node: NodeId): NodeId => {
    const machine = machineOf(facts.image, node);
    return proposed.includes(node)
      ? (preferred.find((each) => machineOf(facts.image, each) === machine) ?? node)
      : node;
  };
  const stays = (node: NodeId): boolean => keptFor(node) === node;
  if (proposed.every(stays)) return null;
  const removal = { partition, staying: proposed.filter(stays), leaving: proposed.filter((node) => !stays(node)) };
  if (!moves.isVerified(facts.image, removal)) return withoutHandover(facts, topic, removal, lost, moves);
  const reassignment = { ...partition.reassignment, original: original.map(keptFor) };
  const replicas = partition.replicas.filter(stays);
  const lossy = partition.lossy.filter(({ node }) => stays(node));
  // A new term makes the leader forget what the removed replicas acknowledged.
  const wanted = { isr: proposed.filter(stays), lost, newTerm: true, always: true };
  const change = present(
    partitionChange(facts, topic, { ...partition, replicas, lossy, reassignment }, wanted),
    'a forced change',
  );
  return { ...change, replicas, lossy: change.lossy ?? lossy, reassignment };
}

/**
 * Until the verification ends, only the rest of the proposal is accepted. If that changes nothing, it is refused, or the leader
 * would propose again at once. But a leader waits for every replica that it has named since the version last rose, so the
 * version rises now and then while it leaves one out.
 */
function withoutHandover(
  facts: Facts,
  topic: Topic,
  removal: Removal,
  lost: readonly NodeId[],
  moves: MoveGate,
): PartitionChanged | Refusal {
  const { partition, staying, leaving } = removal;
  const proposed = [...staying, ...leaving];
  const ranked = [...partition.isr.filter((node) => proposed.includes(node)), ...proposed];
  const isr = partition.replicas.filter(
    (node) => ranked.find((each) => machineOf(facts.image, each) === machineOf(facts.image, node)) === node,
  );
  const isSame = isr.length === partition.isr.length && isr.every((node) => partition.isr.includes(node));
  if (isSame && (proposed.length === partition.replicas.length || !moves.isRenewalDue(facts.image, removal)))
    return refusal('ineligible-replica', 'the replicas that stay are being verified');
  return present(partitionChange(facts, topic, partition, { isr, lost, always: true }), 'a forced change');
}
