/**
 * A RabbitMQ permission covers queues and streams. It may name a target that does not exist yet, and a Kafka topic may get that
 * name later. So the source queue remembers which of its targets were allowed only as queues.
 */
import { listOf } from './config-definition.ts';
import type { MetadataImage } from './image.ts';
import { queueMode, RESTRICTED_TARGETS } from './queue-config.ts';

/** Whether the topic exists and is neither a queue nor a stream. */
export function isPlainTopic({ topicsByName, routing }: MetadataImage, name: string): boolean {
  const topic = topicsByName.get(name);
  return topic !== undefined && queueMode(topic) !== 'queue' && routing.queues.get(name)?.home !== null;
}

/** Why the broker must not move a message of `source` to `target`; null if it may. */
export function refuseRestrictedTarget(image: MetadataImage, source: string, target: string): string | null {
  if (!isPlainTopic(image, target)) return null;
  const entry = image.routing.queues.get(source);
  const names = entry?.home
    ? entry.configs[RESTRICTED_TARGETS]
    : image.topicsByName.get(source)?.configs.get(RESTRICTED_TARGETS);
  return listOf(names ?? '').some((name) => name === '*' || name === target)
    ? `topic ${target} is not a queue, and ${RESTRICTED_TARGETS} of ${source} requires one`
    : null;
}
