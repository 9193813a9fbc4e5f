/** Finds the topic that a call names, and checks that it suits the call. Authorize first: these errors reveal what exists. */
import { queueMode } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import { QUEUE_GROUP } from '../engine/index.ts';
import { ok, queueError } from './result.ts';
import type { QueueError, Result } from './result.ts';

export function findTopic(image: MetadataImage, name: string): Result<Topic> {
  const topic = image.topicsByName.get(name);
  return topic === undefined ? queueError('not-found', `no queue or topic is named ${name}`) : ok(topic);
}

/** Refuses the broker's own topics. */
export function clientTopic(image: MetadataImage, name: string): Result<Topic> {
  const topic = findTopic(image, name);
  return topic.kind === 'ok' && topic.value.internal ? queueError('invalid', `topic ${name} is internal`) : topic;
}

export function wrongMode(topic: Topic, group: string): QueueError | null {
  const [mode, wanted] = [queueMode(topic), group === QUEUE_GROUP ? 'queue' : 'subscriptions'];
  if (mode === wanted) return null;
  const detail = {
    queue: 'is a queue, which has no groups',
    subscriptions: 'is not a queue: name a group',
    plain: `was not created with queue.mode=${wanted}`,
  }[mode ?? 'plain'];
  return queueError('conflict', `topic ${topic.name} ${detail}`);
}
