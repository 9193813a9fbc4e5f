/** Admits the new replicas, subscriptions and configs of one command while every node has memory for them. */
import type { NodeId } from '../../../../raft/index.ts';
import {
  chargedNodes,
  nodeLimit,
  noMemoryFor,
  ReplicaCharges,
  replicaCost,
  replicaLimit,
  topicDetailsCost,
} from '../../memory/index.ts';
import type { Purpose } from '../../memory/index.ts';
import type { MetadataImage, Topic } from '../../metadata/index.ts';
import { memoryRefusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';

const LOWERED = '. Other state on that node, such as consumers, has lowered this limit: see `flotilla doctor`';

export interface Addition {
  /** What every node pays. */
  readonly metadataBytes: number;
  /** The node of each new replica. */
  readonly nodes: readonly NodeId[];
  readonly replicaBytes: number;
}

/** What a change to a topic's configs or subscriptions adds. */
export function additionBetween(before: Topic, after: Topic): Addition {
  const replicaBytes = replicaCost(after) - replicaCost(before);
  const nodes = replicaBytes === 0 ? [] : after.partitions.flatMap(chargedNodes);
  return { metadataBytes: topicDetailsCost(after) - topicDetailsCost(before), nodes, replicaBytes };
}

export class ReplicaRoom {
  readonly #image: MetadataImage;
  readonly #charges: ReplicaCharges;

  /** It changes `charges`. */
  constructor(image: MetadataImage, charges: ReplicaCharges) {
    this.#image = image;
    this.#charges = charges;
  }

  /** Null if it fits. A node that is above its limit refuses only what adds to it. */
  refuse({ metadataBytes, nodes, replicaBytes }: Addition, purpose: Purpose): Refusal | null {
    const added = new ReplicaCharges();
    added.metadata = metadataBytes;
    added.addReplicas(nodes, replicaBytes);
    for (const node of this.#image.brokers.keys()) {
      if (added.on(node) <= 0) continue;
      const limit = replicaLimit(this.#image, node, purpose);
      if (this.#charges.on(node) + added.on(node) <= limit) continue;
      const isLowered = limit > 0 && limit === nodeLimit(this.#image, node, 'replicas');
      return memoryRefusal('invalid-partitions', noMemoryFor('replicas', limit, node) + (isLowered ? LOWERED : ''));
    }
    return null;
  }

  take({ metadataBytes, nodes, replicaBytes }: Addition): void {
    this.#charges.metadata += metadataBytes;
    this.#charges.addReplicas(nodes, replicaBytes);
  }
}
