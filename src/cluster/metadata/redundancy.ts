/**
 * How many machines the cluster can lose, and whether it can lose a particular node. An ISR or a set of voters has one worker
 * of a machine, so counting its members counts machines.
 */
import type { NodeId, Voter } from '../../../raft/index.ts';
import { minInsyncReplicas } from './effective-config.ts';
import type { MetadataImage, Partition, Topic } from './image.ts';
import { hasVote, liveVoters, majorityOf, partitionVoters } from './voters.ts';

/** Whether the replica is blocked, failed or rebuilding. */
export function isOfflineReplica({ lossy }: Pick<Partition, 'lossy'>, node: NodeId): boolean {
  return lossy.some((each) => each.node === node && each.failed);
}

/** The live voters of a quorum partition that are not offline, however far behind. */
export function availableVoters(image: MetadataImage, partition: Partition): readonly NodeId[] {
  return liveVoters(image, partitionVoters(partition)).filter((node) => !isOfflineReplica(partition, node));
}

/** The number of in-sync replicas that an acks=all write needs. */
export function requiredReplicas(image: MetadataImage, topic: Topic, partition: Partition): number {
  return partition.replication === 'isr'
    ? minInsyncReplicas(image, topic, partition)
    : majorityOf(partitionVoters(partition));
}

/** Whether a replica is out of sync. */
export function hasAbsentReplica(image: MetadataImage, topicId: string, index: number): boolean {
  const partition = image.topicsById.get(topicId)?.partitions[index];
  return partition === undefined || partition.isr.length < partition.replicas.length;
}

/** Further machine failures after which a controller can still be elected. */
export function controllerTolerance(image: MetadataImage): number {
  return Math.max(0, liveVoters(image, image.voters).length - majorityOf(image.voters));
}

/** Further machine failures after which the partition still accepts acks=all writes. */
export function partitionTolerance(image: MetadataImage, topic: Topic, partition: Partition): number {
  return Math.max(0, partition.isr.length - requiredReplicas(image, topic, partition));
}

/** Why the data directory of `node` cannot be discarded now. Null if it can. A first worker's directory holds the others' too. */
export function whyIrreplaceable(image: MetadataImage, node: NodeId): string | null {
  const others = [...image.brokers.values()].filter(({ machine }) => machine === node).map((worker) => worker.node);
  return [node, ...others].reduce<string | null>((reason, each) => reason ?? whyNeeded(image, each), null);
}

function whyNeeded(image: MetadataImage, node: NodeId): string | null {
  if (losesMajority(image, image.voters, liveVoters(image, image.voters), node))
    return 'the metadata quorum would lose its majority';
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      const harm = partition.replicas.includes(node) ? harmTo(image, topic, partition, node) : null;
      if (harm !== null) return `${topic.name}-${partition.index} would ${harm}`;
    }
  }
  return null;
}

function losesMajority(
  image: MetadataImage,
  voters: readonly Voter[],
  counting: readonly NodeId[],
  node: NodeId,
): boolean {
  return hasVote(image, voters, node) && counting.filter((each) => each !== node).length < majorityOf(voters);
}

function harmTo(image: MetadataImage, topic: Topic, partition: Partition, node: NodeId): string | null {
  const { replication, isr, replicas } = partition;
  if (replication === 'quorum')
    return losesMajority(image, partitionVoters(partition), partition.isr, node) ? 'lose its majority' : null;
  const others = isr.filter((each) => each !== node).length;
  if (others === 0) return 'have no in-sync replica';
  // If the minimum equals the replication factor, waiting would not help.
  const needed = Math.min(minInsyncReplicas(image, topic, partition), replicas.length - 1);
  return isr.includes(node) && others < needed ? 'fall below min.insync.replicas' : null;
}
