/** Chooses the partition of `__transaction_state` for a node's queue commits. One that the node leads saves two hops. */
import type { NodeId } from '../../../raft/index.ts';
import type { Topic } from '../../cluster/metadata/index.ts';

/** A partition that has not responded is the last choice for this long. */
const AVOID_MS = 30_000;

export class CoordinatorChoice {
  readonly #avoidedUntil = new Map<number, number>();

  /** The choice is stable while the leaders are, so that commits reuse their ids and share appends. */
  choose({ partitions }: Topic, node: NodeId, now: number): number {
    let best = { index: 0, rank: Infinity };
    // Nodes that lead none start at different partitions.
    for (let step = 0; step < partitions.length && best.rank > 0; step += 1) {
      const index = (node + step) % partitions.length;
      const rank = this.#rank(partitions[index]?.leader ?? null, node, (this.#avoidedUntil.get(index) ?? now) - now);
      if (rank < best.rank) best = { index, rank };
    }
    return best.index;
  }

  avoid(index: number, now: number): void {
    this.#avoidedUntil.set(index, now + AVOID_MS);
  }

  /** Lower is better: local, remote, avoided, leaderless. */
  #rank(leader: NodeId | null, node: NodeId, avoidedMs: number): number {
    if (leader === null) return 2 * AVOID_MS;
    if (avoidedMs > 0) return 1 + avoidedMs;
    return leader === node ? 0 : 1;
  }
}
