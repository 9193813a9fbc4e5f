/** The names of the topics that the broker creates for dead letters, retries, delays and half messages. */
import type { Topic } from './image.ts';

export { DEAD_LETTER_CONFIGS, defaultDeadLetterTopic } from '../../message/index.ts';

export const HALF_TOPIC_PREFIX = '__half.';

/** Holds the undecided messages of one producer group. Clients cannot read it. */
export function isHalfTopic(topic: Topic | undefined): boolean {
  return topic?.internal === true && topic.name.startsWith(HALF_TOPIC_PREFIX);
}

/** The largest batch of any topic. */
export const HOLDING_BYTES_MAX = String(32 << 20);
/** RocketMQ's `%RETRY%GROUP` and `%DLQ%GROUP`. */
const GROUP_TOPIC = /^q---25(?:RETRY|DLQ)-25/;

/** Such a topic holds messages for other topics, whose size limits apply instead of its own. */
export function isHoldingTopic({ name = '', internal, configs }: Partial<Topic> & Pick<Topic, 'configs'>): boolean {
  return configs.has('queue.mode') && (internal === true || GROUP_TOPIC.test(name));
}

/** True for a default name, and for RocketMQ's `%DLQ%GROUP`. */
export function hasDeadLetterName(topic: string): boolean {
  return topic.endsWith('.dlq') || topic.startsWith('q---25DLQ-25');
}
