/** Which queues belong to a virtual host: those declared in it, and those that other protocols created under its names. */
import type { MetadataImage, Topic } from './image.ts';
import { queueMode } from './queue-config.ts';
import { queueOfStoredName } from './queue-name.ts';

/** Null if the topic is no queue, or its name is in no virtual host. */
export function vhostOfQueue(topic: Pick<Topic, 'name' | 'configs' | 'internal'>): string | null {
  return topic.internal || queueMode(topic) !== 'queue' ? null : (queueOfStoredName(topic.name)?.vhost ?? null);
}

/** Their stored names, with streams and temporary queues. */
export function queuesOfVhost({ routing, topicsByName }: MetadataImage, vhost: string): ReadonlySet<string> {
  const names = new Set<string>();
  for (const queue of routing.queues.values()) if (queue.vhost === vhost) names.add(queue.topic);
  for (const topic of topicsByName.values())
    if (!routing.queues.has(topic.name) && vhostOfQueue(topic) === vhost) names.add(topic.name);
  return names;
}
