/**
 * Whether a node has caught up since its start: it has its vote, and its replicas are in sync. Whoever restarts nodes in turn
 * waits for this.
 *
 * A replica counts once. If it falls behind later, the node stays caught up, or load would take every node out of a balancer.
 * A replica that cannot catch up is excused for as long as that lasts, so that no node waits for one that is gone.
 */
import type { NodeId } from '../../../raft/index.ts';
import {
  availableVoters,
  hasVote,
  isOfflineReplica,
  machineOf,
  majorityOf,
  partitionVoters,
} from '../metadata/index.ts';
import type { MetadataImage, Partition } from '../metadata/index.ts';

interface Copy {
  readonly node: NodeId;
  readonly topicId: string;
  readonly index: number;
}

export class CatchUp {
  readonly #self: NodeId;
  readonly #isRebuilding: (partition: Partition) => boolean;
  /** The processes that `#votes` and `#copies` were collected for. */
  #incarnations = '';
  #votes: readonly NodeId[] = [];
  #copies: readonly Copy[] = [];

  /** @param isRebuilding whether this node's offline replica is being copied again */
  constructor(self: NodeId, isRebuilding: (partition: Partition) => boolean) {
    this.#self = self;
    this.#isRebuilding = isRebuilding;
  }

  /** What is missing, or null. `image` must have this process's registration. A first worker answers for its machine. */
  missing(image: MetadataImage): string | null {
    this.#collect(image);
    this.#votes = this.#votes.filter(
      (node) => image.assignedVoters.includes(node) && !hasVote(image, image.voters, node),
    );
    this.#copies = this.#copies.filter((copy) => isBehind(image, copy));
    const waiting = this.#copies.filter((copy) => this.#canCatchUp(image, copy)).length;
    if (waiting > 0) return `${waiting} ${waiting === 1 ? 'replica is' : 'replicas are'} not in sync yet`;
    return this.#votes.length > 0 ? 'it does not vote in the metadata quorum yet' : null;
  }

  #collect(image: MetadataImage): void {
    const workers = [...image.brokers.values()].filter(
      ({ node }) => node === this.#self || machineOf(image, node) === this.#self,
    );
    const incarnations = workers.map(({ incarnation }) => incarnation).join();
    if (incarnations === this.#incarnations) return;
    const nodes = workers.map(({ node }) => node);
    this.#incarnations = incarnations;
    this.#votes = nodes;
    this.#copies = [...image.topicsById.values()]
      .flatMap(({ partitions }) => partitions)
      .flatMap(({ topicId, index, replicas }) =>
        replicas.filter((node) => nodes.includes(node)).map((node) => ({ node, topicId, index })),
      );
  }

  #canCatchUp(image: MetadataImage, copy: Copy): boolean {
    const partition = partitionOf(image, copy);
    if (partition === undefined) return false;
    if (isOfflineReplica(partition, copy.node) && !(copy.node === this.#self && this.#isRebuilding(partition)))
      return false;
    // A quorum with a majority is at most an election away from a leader.
    if (partition.replication === 'quorum')
      return availableVoters(image, partition).length >= majorityOf(partitionVoters(partition));
    return partition.leader !== null;
  }
}

function partitionOf(image: MetadataImage, { topicId, index }: Copy): Partition | undefined {
  return image.topicsById.get(topicId)?.partitions[index];
}

/** Nothing relies on a replica that a move is still adding. */
function isBehind(image: MetadataImage, copy: Copy): boolean {
  const partition = partitionOf(image, copy);
  if (partition === undefined) return false;
  const relied = partition.reassignment?.original ?? partition.replicas;
  return relied.includes(copy.node) && !partition.isr.includes(copy.node);
}
