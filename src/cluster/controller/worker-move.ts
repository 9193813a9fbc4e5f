/**
 * Moves between two workers of one machine. Both hold a replica while the new one copies, but they never count as two:
 * the ISR and the ELR together have at most one worker of each machine. See docs/internals/machines.md.
 */
import { present } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { machineOf } from '../metadata/index.ts';
import type { Partition, PartitionChanged, Topic } from '../metadata/index.ts';
import { partitionChange } from './partition-change.ts';
import type { Facts } from './partition-change.ts';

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
): PartitionChanged | null {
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
  const reassignment = { original: original.map(keptFor), target };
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
