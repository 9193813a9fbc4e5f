/** Who votes, and who should, according to the metadata image. */
import { directoryId } from '../../../raft/index.ts';
import type { NodeId, Voter } from '../../../raft/index.ts';
import { isLive } from './broker-fitness.ts';
import type { MetadataImage, Partition, Topic } from './image.ts';

/** Stands in for a node that is not registered. No peer has this directory. */
const NO_DIRECTORY = directoryId('unregistered');

/** Applies a voters entry of the metadata log. The first one also assigns its nodes. */
export function withVoters(image: MetadataImage, voters: readonly Voter[]): MetadataImage {
  const assignedVoters = image.assignedVoters.length > 0 ? image.assignedVoters : voters.map(({ node }) => node);
  return { ...image, voters, assignedVoters };
}

/** The committed voters of a quorum partition, as far as its leader has reported. */
export function partitionVoters(partition: Partition): readonly Voter[] {
  return partition.reportedVoters?.voters ?? partition.voters;
}

/** `nodes` with their registered directories. A node that is not registered keeps its entry in `current`. */
export function targetVoters(
  image: MetadataImage,
  nodes: readonly NodeId[],
  current: readonly Voter[],
): readonly Voter[] {
  return nodes.map((node) => ({
    node,
    directory: (image.brokers.get(node) ?? current.find((voter) => voter.node === node))?.directory ?? NO_DIRECTORY,
  }));
}

/** False for a node that has registered with another directory than the one that votes. */
export function hasVote(image: MetadataImage, voters: readonly Voter[], node: NodeId): boolean {
  const voter = voters.find((each) => each.node === node);
  return voter !== undefined && (image.brokers.get(node) ?? voter).directory === voter.directory;
}

/** The nodes among `voters` that are serving and still have their vote. */
export function liveVoters(image: MetadataImage, voters: readonly Voter[]): readonly NodeId[] {
  return voters.flatMap(({ node, directory }) => {
    const broker = image.brokers.get(node);
    return isLive(broker) && broker.directory === directory ? [node] : [];
  });
}

export function majorityOf(voters: readonly unknown[]): number {
  return Math.floor(voters.length / 2) + 1;
}

/** Also while it is being restored, when its partitions still use an ISR. */
export function isQuorumTopic({ configs }: Pick<Topic, 'configs'>): boolean {
  return configs.get('replication') === 'quorum';
}
