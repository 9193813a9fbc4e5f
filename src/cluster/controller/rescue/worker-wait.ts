/** The workers of a machine register one by one, and none tells how many follow. So a rescue gives them some time. */
import type { Millis, NodeId } from '../../../../raft/index.ts';
import { isLive } from '../../metadata/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';

const WAIT_MS = 30_000;

export class WorkerWait {
  #liveSince: ReadonlyMap<NodeId, Millis> = new Map();

  /** The nodes that have served long enough for the other workers of their machines to start. */
  settled({ brokers }: MetadataImage, now: Millis): readonly NodeId[] {
    const live = [...brokers.values()].filter((broker) => isLive(broker));
    this.#liveSince = new Map(live.map(({ node }) => [node, this.#liveSince.get(node) ?? now]));
    return [...this.#liveSince].flatMap(([node, since]) => (now - since >= WAIT_MS ? node : []));
  }
}
