/** The facts of one round of Autopilot, and the safety rules that decide what it may plan from them. Pure. */
import type { NodeId } from '../../../../raft/index.ts';
import { ReplicaCharges, replicaCost, replicaLimit } from '../../memory/index.ts';
import {
  addingReplicas,
  countMachines,
  hasOtherSettings,
  isCordoned,
  isPinned,
  machineOf,
  majorityOf,
  minInsyncReplicas,
  preferredRacks,
  reassigningPartitions,
  removingReplicas,
  wantedReplicas,
} from '../../metadata/index.ts';
import type { MetadataImage, Partition, Topic } from '../../metadata/index.ts';
import type { PlanNode, PlanPartition, Snapshot } from '../placement/index.ts';
import type { DiskReports } from './disk-reports.ts';

/**
 * `settling`: it responds, but is starting, stopping, demoted or not yet stable. `absent`: silent, but not yet dead. `dead`: it does
 * not serve, and has not been stable for the dead time.
 */
export type NodeState = 'stable' | 'settling' | 'absent' | 'dead';

export interface NodeFacts {
  readonly node: NodeId;
  readonly state: NodeState;
  readonly absentMs: number | null;
  readonly maintenanceUntil: number | null;
}

export interface Situation {
  readonly image: MetadataImage;
  /** The registered nodes and the assigned voters. */
  readonly nodes: readonly NodeFacts[];
  readonly reports: DiskReports;
  readonly lowOnSpace: readonly NodeId[];
  /** Nodes to which a copy has recently made no progress. */
  readonly avoided: readonly NodeId[];
  /** Nodes that count as dead only because of broken links. The other end may be at fault, so a pin outweighs that. */
  readonly suspected: readonly NodeId[];
  readonly isParked: (partition: Partition) => boolean;
  readonly wasJustBalanced: (partition: Partition) => boolean;
}

const ABSENT_SHARE_MAX = 0.4;

export function nodesIn({ nodes }: Situation, ...states: readonly NodeState[]): readonly NodeId[] {
  return nodes.filter(({ state }) => states.includes(state)).map(({ node }) => node);
}

/** The nodes that may get a vote. */
export function candidatesOf(situation: Situation): readonly NodeId[] {
  return nodesIn(situation, 'stable').filter((node) => !isCordoned(situation.image, node));
}

/** The nodes that hold a replica or a vote. */
function holdersOf(image: MetadataImage): ReadonlySet<NodeId> {
  return new Set([...image.assignedVoters, ...replicaHolders(image)]);
}

export function replicaHolders({ topicsById }: MetadataImage): ReadonlySet<NodeId> {
  const holders = new Set<NodeId>();
  for (const { partitions } of topicsById.values())
    for (const { replicas } of partitions) for (const node of replicas) holders.add(node);
  return holders;
}

/** Why nothing may start. So many absent machines suggest a fault of the network, and copying would add load to it. */
export function whyPaused(situation: Situation): string | null {
  const { image } = situation;
  const machinesOf = (nodes: Iterable<NodeId>): ReadonlySet<NodeId> =>
    new Set(Array.from(nodes, (node) => machineOf(image, node)));
  const present = machinesOf(nodesIn(situation, 'stable', 'settling'));
  const holding = machinesOf(holdersOf(image));
  const absent = [...holding].filter((machine) => !present.has(machine)).length;
  if (absent <= ABSENT_SHARE_MAX * holding.size) return null;
  return `${absent} of ${holding.size} machines are absent, which is more than 40%`;
}

export function whyNotBalancing({ image, nodes, reports }: Situation): string | null {
  const holders = holdersOf(image);
  for (const { node, state, maintenanceUntil } of nodes) {
    if (maintenanceUntil !== null) return `node ${node} is in maintenance`;
    if (state === 'dead' && !holders.has(node)) continue;
    if (state !== 'stable') return `node ${node} is ${state === 'settling' ? 'not stable yet' : state}`;
    if (reports.diskOf(node) === undefined) return `node ${node} has not reported its disk space`;
  }
  const moves = [...image.topicsById.values()].flatMap(reassigningPartitions);
  if (moves.some(({ reassignment }) => reassignment?.goal === undefined)) return 'an operator is moving partitions';
  return image.backups.holds.length > 0 ? 'a backup is running' : null;
}

/** Yields after each partition, so that the caller can end its turn. */
export function* snapshotOf(situation: Situation): Generator<void, Snapshot, void> {
  const { image, reports, lowOnSpace, avoided } = situation;
  const charges = new ReplicaCharges();
  for (const topic of image.topicsById.values()) {
    charges.count(topic, 1);
    yield;
  }
  const nodes = situation.nodes.map(({ node, state }): PlanNode => ({
    node,
    machine: machineOf(image, node),
    rack: image.brokers.get(node)?.rack ?? null,
    liveness: state === 'stable' ? 'live' : state === 'dead' ? 'dead' : 'down',
    restriction: isCordoned(image, node) ? 'draining' : avoided.includes(node) ? 'cordoned' : undefined,
    lowOnSpace: lowOnSpace.includes(node),
    isLastResort: hasOtherSettings(image, node),
    disk: reports.diskOf(node),
    memory: {
      repairBytes: replicaLimit(image, node, 'existing') - charges.on(node),
      spareBytes: replicaLimit(image, node, 'growth') - charges.on(node),
    },
  }));
  const receivers = nodesIn(situation, 'stable', 'settling').filter((node) => !isCordoned(image, node));
  const machines = countMachines(image, receivers);
  const partitions: PlanPartition[] = [];
  const unregistered = new Set<number>();
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      partitions.push(planned(situation, topic, partition, machines));
      for (const node of partition.replicas) if (!image.brokers.has(node)) unregistered.add(node);
      yield;
    }
  }
  // An operator has removed these for good.
  for (const node of unregistered)
    if (!nodes.some((each) => each.node === node)) nodes.push({ node, machine: node, rack: null, liveness: 'dead' });
  return { nodes, partitions };
}

/** An operator's move and a restore are never disturbed. */
export function isLeftAlone(topic: Topic, { reassignment }: Partition): boolean {
  return topic.importing?.kind === 'restore' || (reassignment !== undefined && reassignment.goal === undefined);
}

function planned(
  { image, reports, lowOnSpace, suspected, isParked, wasJustBalanced }: Situation,
  topic: Topic,
  partition: Partition,
  machines: number,
): PlanPartition {
  const { index, isr, reassignment, replication } = partition;
  const replicas = reassignment?.target ?? partition.replicas;
  const adding = addingReplicas(partition);
  // A replica on a full disk cannot catch up until others have left that disk.
  const isCatchingUp = replicas.some((node) => !isr.includes(node) && !lowOnSpace.includes(node));
  return {
    topic: topic.name,
    partition: index,
    replicas,
    isr,
    // The planner counts a partition without a leader, and does not move it.
    leader: isLeftAlone(topic, partition) ? null : partition.leader,
    bytes: Math.max(0, ...partition.replicas.map((node) => reports.sizeOn(node, partition))),
    leaderRacks: preferredRacks(image, topic),
    memoryBytes: replicaCost(topic),
    reserveBytes: reports.reserveOf(topic.id),
    wanted: isPinned(topic, index) ? replicas.length : wantedReplicas(topic, partition, replicas.length, machines),
    liveMin: replication === 'quorum' ? majorityOf(replicas) : minInsyncReplicas(image, topic, { replicas }),
    isQuorum: replication === 'quorum',
    internal: topic.internal,
    pinned: isPinned(topic, index) || isCatchingUp,
    kept: isPinned(topic, index) ? suspected : undefined,
    isResting: wasJustBalanced(partition),
    move: reassignment && {
      adding,
      isParked: isParked(partition),
      removing: removingReplicas(partition),
      copiedBytes: adding.reduce((sum, node) => sum + reports.sizeOn(node, partition), 0),
    },
  };
}
