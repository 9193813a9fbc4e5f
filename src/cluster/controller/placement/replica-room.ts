/** Admits the new replicas of one command while every node has memory for them. */
import type { NodeId } from '../../../../raft/index.ts';
import { noMemoryFor, replicaLimit } from '../../memory/index.ts';
import type { Purpose, ReplicaCharges } from '../../memory/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import { memoryRefusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';

export interface Addition {
  /** What every node pays. */
  readonly metadataBytes: number;
  /** The node of each new replica. */
  readonly nodes: readonly NodeId[];
  readonly replicaBytes: number;
}

export class ReplicaRoom {
  readonly #image: MetadataImage;
  #charges: ReplicaCharges;

  constructor(image: MetadataImage, charges: ReplicaCharges) {
    this.#image = image;
    this.#charges = charges;
  }

  /** Null if it fits. A node that is above its limit refuses only what adds to it. */
  refuse(addition: Addition, purpose: Purpose): Refusal | null {
    const after = this.#with(addition);
    for (const node of this.#image.brokers.keys()) {
      if (after.on(node) === this.#charges.on(node)) continue;
      const limit = replicaLimit(this.#image, node, purpose);
      if (after.on(node) > limit) return memoryRefusal('invalid-partitions', noMemoryFor('replicas', limit, node));
    }
    return null;
  }

  take(addition: Addition): void {
    this.#charges = this.#with(addition);
  }

  #with({ metadataBytes, nodes, replicaBytes }: Addition): ReplicaCharges {
    const charges = this.#charges.copy();
    charges.metadata += metadataBytes;
    charges.addReplicas(nodes, replicaBytes);
    return charges;
  }
}
