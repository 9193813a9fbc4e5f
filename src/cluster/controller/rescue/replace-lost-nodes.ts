/**
 * Gives the replicas and votes of a rescue's lost nodes to the empty nodes that join. One with a lost id has them already.
 * Any other new machine takes those of one lost machine, which is then unregistered. Nothing is copied from a lost node, so
 * no reassignment is needed.
 */
import type { NodeId } from '../../../../raft/index.ts';
import { isLive, machineOf } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord, Partition, PartitionChanged, Rescue } from '../../metadata/index.ts';
import type { DecisionContext } from '../commands/decision.ts';
import { unchanged } from '../elections/partition-change.ts';
import { decideUnregisterBroker } from '../membership/decide-broker.ts';

interface Step {
  readonly records: readonly MetadataRecord[];
  readonly rescue: Rescue;
}

type Successors = ReadonlyMap<NodeId, NodeId>;

/** Null: nothing can be done now. */
export function replaceLostNodes(
  image: MetadataImage,
  rescue: Rescue,
  settled: readonly NodeId[],
  context: DecisionContext,
): Step | null {
  const { brokers, assignedVoters } = image;
  const hasReplicas = (node: NodeId): boolean =>
    [...image.topicsById.values()].some(({ partitions }) => partitions.some(({ replicas }) => replicas.includes(node)));
  const isAbsent = (node: NodeId): boolean =>
    !isLive(brokers.get(node)) && (brokers.has(node) || assignedVoters.includes(node) || hasReplicas(node));
  const [vacant, retiring] = [rescue.vacant.filter(isAbsent), rescue.retiring.filter(isAbsent)];
  if (vacant.length < rescue.vacant.length || retiring.length < rescue.retiring.length)
    return { records: [], rescue: { ...rescue, vacant, retiring } };
  for (const node of retiring) {
    const { records } = decideUnregisterBroker(image, { kind: 'unregister-broker', node }, context);
    if (records.length > 0) return { records, rescue };
  }
  return replaceMachine(image, rescue, settled, context);
}

function replaceMachine(
  image: MetadataImage,
  rescue: Rescue,
  settled: readonly NodeId[],
  { sessionAlive }: DecisionContext,
): Step | null {
  const isStarting = (node: NodeId): boolean => {
    const broker = image.brokers.get(node);
    return broker !== undefined && sessionAlive(node, broker.incarnation);
  };
  const live = [...image.brokers.values()].filter((broker) => isLive(broker)).map(({ node }) => node);
  const newcomer = live.find((node) => machineOf(image, node) === node && !rescue.known.includes(node));
  const first = rescue.vacant.find((node) => !isStarting(machineOf(image, node)));
  if (newcomer === undefined || first === undefined) return null;
  const machine = machineOf(image, first);
  const replaced = rescue.vacant.filter((node) => machineOf(image, node) === machine);
  const workers = live.filter((node) => machineOf(image, node) === newcomer);
  if (workers.length < replaced.length && !settled.includes(newcomer)) return null;
  const successors = new Map(replaced.map((node, at) => [node, workers[at % workers.length] ?? newcomer]));
  const records: MetadataRecord[] = [...image.topicsById.values()].flatMap(({ partitions }) =>
    partitions.flatMap((partition) =>
      partition.replicas.some((node) => successors.has(node)) ? withReplicaReplaced(partition, successors) : [],
    ),
  );
  if (image.assignedVoters.some((node) => successors.has(node)))
    records.push({ kind: 'voters-assigned', nodes: swapped(image.assignedVoters, successors) });
  const vacant = rescue.vacant.filter((node) => !successors.has(node));
  const [known, retiring] = [
    [...rescue.known, newcomer],
    [...rescue.retiring, ...replaced],
  ];
  return { records, rescue: { ...rescue, known, vacant, retiring } };
}

/** The replaced nodes must be fenced. */
export function withReplicaReplaced(partition: Partition, successors: Successors): PartitionChanged {
  const { replicas, elr, lossy, reassignment: move } = partition;
  return {
    ...unchanged(partition),
    replicas: swapped(replicas, successors),
    elr: elr.filter((node) => !successors.has(node)),
    lossy: lossy.filter(({ node }) => !successors.has(node)),
    ...(move && {
      reassignment: { ...move, original: swapped(move.original, successors), target: swapped(move.target, successors) },
    }),
  };
}

function swapped(nodes: readonly NodeId[], successors: Successors): readonly NodeId[] {
  return [...new Set(nodes.map((node) => successors.get(node) ?? node))];
}
