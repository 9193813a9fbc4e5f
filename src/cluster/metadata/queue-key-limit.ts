/** Where `queue.concurrency.per.key` can hold. A partition's leader counts the keys, and a sender may put a key into any partition. */
import type { Topic } from './image.ts';
import { CONCURRENCY_PER_KEY, queueMode } from './queue-config.ts';
import { subscriptionsOf } from './subscriptions.ts';

type Configs = ReadonlyMap<string, string>;

const limitsKeys = (configs: Configs): boolean => Number(configs.get(CONCURRENCY_PER_KEY) ?? -1) >= 0;

/** Why a topic with so many partitions, or its subscription with `configs`, cannot have the limit. Null if it can, or has none. */
export function invalidKeyLimit(
  topic: Pick<Topic, 'name' | 'configs'>,
  partitions: number,
  configs: Configs = topic.configs,
): string | null {
  if (!limitsKeys(configs)) return null;
  if (queueMode(topic) === null)
    return `${CONCURRENCY_PER_KEY} needs a topic that was created with queue.mode=queue or queue.mode=subscriptions`;
  return partitions > 1
    ? `${CONCURRENCY_PER_KEY} (maxConcurrencyPerKey) needs a single partition, not ${partitions}: ` +
        `leave the limit off ${topic.name}, or use a topic with one partition`
    : null;
}

/** Why the limit of the topic, or of one of its subscriptions, rules out so many partitions. */
export function keyLimitAgainstGrowth(topic: Topic, partitions: number): string | null {
  const limited = [topic, ...subscriptionsOf(topic).byGroup.values()].find(({ configs }) => limitsKeys(configs));
  return limited === undefined ? null : invalidKeyLimit(topic, partitions, limited.configs);
}
