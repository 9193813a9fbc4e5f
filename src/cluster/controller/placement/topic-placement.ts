/**
 * Replicas for new partitions: given by the operator and checked, or placed over the brokers that serve.
 */
import { nodeId, present } from '../../../../raft/index.ts';
import type { NodeId, Random } from '../../../../raft/index.ts';
import type { Broker, MetadataImage, Partition, Replication, MetadataRecord } from '../../metadata/index.ts';
import { term } from '../../../../raft/index.ts';
import { preferring, rankSuccessors } from '../../serving/index.ts';
import { placePartitions } from './new-partitions.ts';
import type { LoadedNode } from './new-partitions.ts';
import { refusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';
import {
  countMachines,
  hasOtherSettings,
  isCordoned,
  isLive,
  isSound,
  machineOf,
  sharedMachine,
  siblingIn,
} from '../../metadata/index.ts';

export type Assignments = readonly (readonly NodeId[])[];
/** Replicas and leads of each node over all topics. A command adds to it while it creates. */
export type Load = Map<NodeId, { replicas: number; leads: number }>;

interface Surroundings {
  readonly random: Random;
  readonly lowOnSpace: (level: 'lowOnSpace') => readonly NodeId[];
  readonly leaderRacks?: readonly string[];
}

/** Counts new partitions in; the first replica is the one that will lead. */
export function addLoad(load: Load, assignments: Assignments, sign: 1 | -1 = 1): void {
  for (const replicas of assignments) {
    for (const [index, node] of replicas.entries()) {
      const entry = load.get(node) ?? { replicas: 0, leads: 0 };
      entry.replicas += sign;
      if (index === 0) entry.leads += sign;
      load.set(node, entry);
    }
  }
}

/** Retriable: after a restart of the whole cluster, there is a controller before any node serves. */
const NO_NODE_SERVES: Refusal = {
  ...refusal('not-leader', 'no broker is available yet for the new partitions; try again'),
  awaitsNodes: true,
};

/** Places `partitions` new ones beside the topic's `existing` ones. */
export function place(
  image: MetadataImage,
  load: Load,
  existing: readonly Partition[],
  partitions: number,
  replicationFactor: number,
  { random, lowOnSpace, leaderRacks }: Surroundings,
): Assignments | Refusal {
  const brokers = candidates(image, replicationFactor);
  const machines = machinesAmong(image, brokers);
  const serving = brokers.filter((broker) => isLive(broker)).length;
  if (serving === 0 && (replicationFactor <= machines || machines === 0)) return NO_NODE_SERVES;
  if (replicationFactor > machines) {
    const counts = `${brokers.length} registered, ${serving} available`;
    const lack =
      machines < brokers.length && serving > 0
        ? `machines (${machines}; workers of one machine count once)`
        : `brokers (${counts})`;
    const message = `Unable to replicate the partition ${replicationFactor} time(s): too few ${lack}`;
    return refusal('invalid-replication-factor', message);
  }
  const own: Load = new Map();
  addLoad(
    own,
    existing.map((partition) => partition.replicas),
  );
  const mayLead = brokers.some(isSound) ? isSound : isLive;
  const low = lowOnSpace('lowOnSpace');
  const nodes = brokers.map((broker): LoadedNode => ({
    node: broker.node,
    machine: machineOf(image, broker.node),
    rack: broker.rack,
    topicReplicas: own.get(broker.node)?.replicas ?? 0,
    topicLeads: own.get(broker.node)?.leads ?? 0,
    replicas: load.get(broker.node)?.replicas ?? 0,
    leads: load.get(broker.node)?.leads ?? 0,
    liveness: mayLead(broker) ? 'live' : 'down',
    lowOnSpace: isLive(broker) && low.includes(broker.node),
    isLastResort: hasOtherSettings(image, broker.node),
  }));
  return placePartitions(nodes, partitions, replicationFactor, random, leaderRacks).map((replicas) =>
    replicas.map(nodeId),
  );
}

/** Drained nodes are a last resort: an internal topic must be creatable at any time. */
function candidates(image: MetadataImage, replicationFactor: number): readonly Broker[] {
  const registered = [...image.brokers.values()].toSorted((a, b) => a.node - b.node);
  const uncordoned = registered.filter(({ node }) => !isCordoned(image, node));
  const serving = uncordoned.filter(isLive).map(({ node }) => node);
  if (machinesAmong(image, uncordoned) >= replicationFactor && serving.length > 0) return uncordoned;
  return registered.filter(({ node }) => !isCordoned(image, node) || siblingIn(image, serving, node) === undefined);
}

function machinesAmong(image: MetadataImage, brokers: readonly Broker[]): number {
  return countMachines(
    image,
    brokers.map(({ node }) => node),
  );
}

/** Null when the operator's assignments can be used; all must have `replicationFactor` replicas unless that is null. */
export function invalidAssignments(
  image: MetadataImage,
  assignments: Assignments,
  replicationFactor: number | null,
): Refusal | null {
  const size = replicationFactor ?? assignments[0]?.length ?? 0;
  for (const [index, replicas] of assignments.entries()) {
    const invalid = invalidReplicas(image, replicas, size);
    if (invalid !== null) return refusal('invalid-replica-assignment', `assignment of partition ${index}: ${invalid}`);
  }
  const down = assignments.findIndex((replicas) => !replicas.some((node) => isLive(image.brokers.get(node))));
  if (down < 0) return null;
  if (![...image.brokers.values()].some(isLive)) return NO_NODE_SERVES;
  const message = `assignment of partition ${down}: none of its brokers is available (${assignments[down]?.join(', ')})`;
  return { ...refusal('invalid-replica-assignment', message), awaitsNodes: true };
}

function invalidReplicas(image: MetadataImage, replicas: readonly NodeId[], size: number): string | null {
  if (replicas.length === 0) return 'has no replicas';
  if (replicas.length !== size) return `has ${replicas.length} replicas, others ${size}`;
  if (new Set(replicas).size !== replicas.length) return `names a broker twice (${replicas.join(', ')})`;
  const unknown = replicas.find((node) => !image.brokers.has(node));
  if (unknown !== undefined) return `broker ${unknown} is not registered`;
  const shared = sharedMachine(replicas, (node) => machineOf(image, node));
  if (shared !== null) return `${shared}; choose one node per machine`;
  return null;
}

/** The record of a new partition: led by its first candidate, all serving replicas in sync. */
export function partitionCreated(
  image: MetadataImage,
  topicId: string,
  partition: number,
  replicas: readonly NodeId[],
  replication: Replication,
  leaderRacks: readonly string[],
  termAbove = 0,
): MetadataRecord {
  const isr = replicas.filter((node) => isLive(image.brokers.get(node)));
  if (replication === 'quorum') {
    const leadership = { leader: null, leaderIncarnation: null, leaderTerm: term(0), unclean: false };
    return { kind: 'partition-created', topicId, partition, replicas, isr, leadership, replication };
  }
  const leader = present(rankSuccessors(preferring({ image }, leaderRacks), isr)[0], 'a serving replica');
  const leaderIncarnation = present(image.brokers.get(leader), `broker ${leader}`).incarnation;
  const leadership = { leader, leaderIncarnation, leaderTerm: term(termAbove + 1), unclean: false };
  return { kind: 'partition-created', topicId, partition, replicas, isr, leadership, replication };
}
