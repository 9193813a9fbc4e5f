/** Order holds within a partition, and a key's partition depends on their number. */
import type { MetadataImage, Topic } from './image.ts';
import { ALLOW_REORDER, queueMode } from './queue-config.ts';
import { subscriptionsOf } from './subscriptions.ts';

const ORDER = 'queue.order';

/** The `queue.order` of the topic, or of one of its subscriptions. Null if nothing is ordered. */
export function orderOf(image: MetadataImage, topic: Topic): string | null {
  if (queueMode(topic) === null) return null;
  const ofGroups = [...subscriptionsOf(topic).byGroup].map(
    ([group, { configs }]) => configs.get(ORDER) ?? image.groupConfigs.get(group)?.get(ORDER),
  );
  return [topic.configs.get(ORDER), ...ofGroups].find((each) => (each ?? 'none') !== 'none') ?? null;
}

/** What to tell whoever adds partitions to this topic. Null unless it, or one of its subscriptions, is ordered. */
export function growthWarning(image: MetadataImage, topic: Topic | undefined): string | null {
  const order = topic === undefined ? null : orderOf(image, topic);
  if (topic === undefined || order === null) return null;
  if (order === 'strict')
    return `${topic.name} has ${ORDER}=strict, which orders only the messages within each partition`;
  const risk =
    topic.configs.get(ALLOW_REORDER) === 'true'
      ? 'a new message can overtake an unfinished one with its key'
      : 'restart any Kafka or RocketMQ producers, which choose partitions by the count that they last saw';
  return `${topic.name} has ${ORDER}=${order}, and more partitions move its keys: ${risk}`;
}
