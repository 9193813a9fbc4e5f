/** What a queue partition does so that more partitions, which move keys, reorder no messages. */
import { orderOf } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import type { PartitionRefusal } from '../../../partition/index.ts';
import type { SubscriptionPolicy, SubscriptionState } from '../machine/index.ts';

export interface GrowableLeader {
  /** A group with an unfinished message that a later one must not overtake. Null if there is none. */
  groupWithOrderedBacklog(): string | null;
  /** Publishes wait, and after a second get a retriable refusal, until the result is called. It is not replicated. */
  pausePublishes(): () => void;
}

interface Served {
  readonly policy: SubscriptionPolicy;
  readonly stored: { readonly state: SubscriptionState };
}

export function hasOrderedBacklog({ policy, stored: { state } }: Served): boolean {
  if (policy.order === 'none') return false;
  // Messages from before the order was set may not have their keys in the index yet.
  if (policy.order === 'strict' || state.outdated?.lacksKeys === true) return state.from(0) !== null;
  return state.lowest('keys') < Infinity;
}

/** @param placedAmong see `BatchOrigin` */
export function refuseStaleCount(image: MetadataImage, topicId: string, placedAmong: number): PartitionRefusal | null {
  const topic = image.topicsById.get(topicId);
  if (topic === undefined || topic.partitions.length <= placedAmong || orderOf(image, topic) === null) return null;
  const partitions = topic.partitions.length;
  const reason = `${topic.name} has grown from ${placedAmong} to ${partitions} partitions, which moves its keys: send again`;
  return { kind: 'stale-partition-count', reason, partitions };
}
