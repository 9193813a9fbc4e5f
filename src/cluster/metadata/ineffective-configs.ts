/** Topic configs that can have no effect on their topic, whose mode is fixed. They cannot be set, but earlier releases stored them. */
import type { Topic } from './image.ts';
import { QUEUE_MODE, queueMode } from './queue-config.ts';
import { topicConfigDefinition } from './topic-config.ts';

/** Why the config can have no effect on the topic; null if it can have one. */
export function ineffectiveConfig(topic: Pick<Topic, 'configs'>, key: string, value: string): string | null {
  const mode = queueMode(topic);
  if (mode === null && key.startsWith('queue.') && key !== QUEUE_MODE)
    return `${key} needs a topic that was created with ${QUEUE_MODE}=queue or ${QUEUE_MODE}=subscriptions`;
  if (mode === 'queue' && (key === 'retention.ms' || key === 'retention.bytes') && Number(value) >= 0)
    return `${key} has no effect on a queue, which keeps each message until it is finished: use queue.ttl.ms or queue.max.bytes`;
  return null;
}

/** Why the first of these configs that can have no effect must not be set, or null. A built-in default may be, because tools send it. */
export function refusedConfig(
  topic: Pick<Topic, 'configs'>,
  given: Iterable<readonly [string, string]>,
): string | null {
  for (const [key, value] of given) {
    const reason = value === topicConfigDefinition(key)?.default ? null : ineffectiveConfig(topic, key, value);
    if (reason !== null) return reason;
  }
  return null;
}

/** The topic's configs that a new topic can be created with. */
export function portableConfigs(topic: Pick<Topic, 'configs'>): ReadonlyMap<string, string> {
  return new Map([...topic.configs].filter(([key, value]) => ineffectiveConfig(topic, key, value) === null));
}

/** The values that overrides hide, with null for each that a new topic cannot be created with. */
export function portableOverridden(
  topic: Pick<Topic, 'configs'>,
  hidden: Iterable<readonly [string, string | null]>,
): Record<string, string | null> {
  const portable = (key: string, value: string | null): string | null =>
    value !== null && ineffectiveConfig(topic, key, value) === null ? value : null;
  return Object.fromEntries([...hidden].map(([key, value]) => [key, portable(key, value)]));
}
