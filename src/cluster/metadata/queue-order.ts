/** Order holds within a partition, and a key's partition depends on their number. */
import type { MetadataImage, Topic } from './image.ts';
import { queueMode } from './queue-config.ts';
import { subscriptionsOf } from './subscriptions.ts';

const ORDER = 'queue.order';

/** What to tell whoever adds partitions to this topic. Null unless it, or one of its subscriptions, is ordered. */
export function growthWarning(image: MetadataImage, topic: Topic | undefined): string | null {
  if (topic === undefined || queueMode(topic) === null) return null;
  const ofGroups = [...subscriptionsOf(topic).byGroup].map(
    ([group, { configs }]) => configs.get(ORDER) ?? image.groupConfigs.get(group)?.get(ORDER),
  );
  const order = [topic.configs.get(ORDER), ...ofGroups].find((each) => (each ?? 'none') !== 'none');
  if (order === undefined) return null;
  return order === 'strict'
    ? `${topic.name} has ${ORDER}=strict, which orders only the messages within each partition`
    : `${topic.name} has ${ORDER}=${order}, and more partitions move its keys: a new message can overtake an unfinished one with its key`;
}
