/** What topics and queues cost each node, and how far they may grow. See docs/internals/state-memory.md. */
import type { NodeId } from '../../../raft/index.ts';
import { countMachines, DEFAULT_REDUNDANCY, queueMode, subscriptionsOf } from '../metadata/index.ts';
import type { MetadataImage, Partition, Topic } from '../metadata/index.ts';
import { longCharacters } from './config-costs.ts';
import { nodeLimit, nodeShare, nodeStateBytes, STATE_KINDS } from './kinds.ts';

/** Of the share of `replicas`. */
const RESERVE = 0.1;
const SQL_FILTER = 'queue.filter.sql';

/**
 * `growth`: whatever clients ask for, and balancing. `existing`: what existing data needs, such as a dead-letter queue, a missing
 * copy or a restore. That may borrow the shares of the other kinds.
 */
export type Purpose = 'growth' | 'existing';

type Charged = Pick<Topic, 'configs' | 'subscriptions'>;

export function replicaLimit(image: MetadataImage, node: NodeId, purpose: Purpose): number {
  if (purpose === 'existing') return nodeStateBytes(image, node) ?? Infinity;
  const limit = nodeLimit(image, node, 'replicas');
  if (limit === Infinity) return limit;
  const machines = countMachines(image);
  // With a spare machine, the others take over the replicas of one that is lost.
  const afterLoss = machines > DEFAULT_REDUNDANCY ? (machines - 1) / machines : 1;
  return Math.min(limit, Math.floor(nodeShare(image, node, 'replicas') * (1 - RESERVE) * afterLoss));
}

/** A follower is charged as much as a leader, so a failover needs no memory. */
export function replicaCost(topic: Charged): number {
  const { costs } = STATE_KINDS.replicas;
  if (queueMode(topic) === null) return costs.topicReplica;
  let bytes = costs.queueReplica;
  for (const { configs } of subscriptionsOf(topic).byGroup.values()) {
    const filter = configs.get(SQL_FILTER) ?? topic.configs.get(SQL_FILTER) ?? '';
    bytes += costs.subscriptionReplica + filter.length * costs.filterCharacter;
  }
  return bytes;
}

export function idleReplicaCost(topic: Charged): number {
  const { costs } = STATE_KINDS.replicas;
  if (queueMode(topic) === null) return costs.idleTopicReplica;
  return costs.idleQueueReplica + subscriptionsOf(topic).byGroup.size * costs.idleSubscriptionReplica;
}

/** What every node pays for a topic's configs and subscriptions. */
export function topicDetailsCost(topic: Charged): number {
  const { subscription, character } = STATE_KINDS.replicas.costs;
  let bytes = longCharacters(topic.configs) * character;
  for (const [group, { configs }] of subscriptionsOf(topic).byGroup)
    bytes += subscription + (group.length + longCharacters(configs)) * character;
  return bytes;
}

/** The nodes that have a replica, or will get one from a running move. */
export function chargedNodes({ replicas, reassignment }: Partition): readonly NodeId[] {
  return reassignment === undefined ? replicas : [...new Set([...replicas, ...reassignment.target])];
}

export function metadataCost(topics: number, partitions: number): number {
  const { costs } = STATE_KINDS.replicas;
  return topics * costs.topic + partitions * costs.partition;
}

export class ReplicaCharges {
  /** Every node holds the metadata of all topics. */
  metadata = 0;
  readonly #replicas = new Map<NodeId, number>();

  on(node: NodeId): number {
    return this.metadata + (this.#replicas.get(node) ?? 0);
  }

  addReplicas(nodes: readonly NodeId[], bytes: number): void {
    for (const node of nodes) this.#replicas.set(node, (this.#replicas.get(node) ?? 0) + bytes);
  }

  count(topic: Topic, sign: 1 | -1, costOf = replicaCost): void {
    const bytes = sign * costOf(topic);
    this.metadata += sign * (metadataCost(1, topic.partitions.length) + topicDetailsCost(topic));
    for (const partition of topic.partitions) this.addReplicas(chargedNodes(partition), bytes);
  }

  copy(): ReplicaCharges {
    const copy = new ReplicaCharges();
    copy.metadata = this.metadata;
    for (const [node, bytes] of this.#replicas) copy.#replicas.set(node, bytes);
    return copy;
  }
}
