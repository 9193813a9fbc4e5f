/** RocketMQ's names for topics, groups and brokers, and the Flotilla topics behind them. */
import { queueError, queueNameOfTopic, topicOfQueueName } from '../../queue/service/index.ts';
import type { QueueError } from '../../queue/service/index.ts';

/** The cluster is one broker group, so that a message queue keeps its identity whichever node serves it. */
export const BROKER_NAME = 'flotilla';
export const CLUSTER_NAME = 'flotilla';
/** Producers use the route of this topic for one that does not exist yet. */
export const DEFAULT_TOPIC = 'TBW102';
export const REPLY_TOPIC = `${CLUSTER_NAME}_REPLY_TOPIC`;
/** Clients with message trace switched on send to it. */
export const TRACE_TOPIC = 'RMQ_SYS_TRACE_TOPIC';
/** RocketMQ's default. Clients trace nothing without a region. */
export const REGION = 'DefaultRegion';

const RETRY_PREFIX = '%RETRY%';
const DEAD_LETTER_PREFIX = '%DLQ%';
const GROUP_TOPIC_PREFIXES = [RETRY_PREFIX, DEAD_LETTER_PREFIX].map(topicOf);
const TOPIC_LENGTH_MAX = 127;
const GROUP_LENGTH_MAX = 255;
/** RocketMQ's characters, and the dot that Kafka's topic names often have. */
const NAME = /^[%|\w.-]+$/;

/** The Flotilla topic of a RocketMQ topic. `%DLQ%billing` is `q---25DLQ-25billing`. */
export function topicOf(name: string): string {
  return topicOfQueueName(name);
}

/** Null if RocketMQ clients cannot name the topic. */
export function nameOf(topic: string): string | null {
  const name = queueNameOfTopic(topic);
  return name !== null && invalidTopic(name) === null ? name : null;
}

export function retryTopicOf(group: string): string {
  return RETRY_PREFIX + group;
}

export function deadLetterTopicOf(group: string): string {
  return DEAD_LETTER_PREFIX + group;
}

export function isRetryTopic(name: string): boolean {
  return name.startsWith(RETRY_PREFIX);
}

/** It has a route with one queue before its first message creates it. */
export function isCreatedOnUse(name: string): boolean {
  return isRetryTopic(name) || name === TRACE_TOPIC;
}

/** By its Flotilla name. */
export function isGroupTopic(topic: string): boolean {
  return GROUP_TOPIC_PREFIXES.some((prefix) => topic.startsWith(prefix));
}

/** The consumer group that owns a retry or dead-letter topic; null for other topics. */
export function groupOfTopic(name: string): string | null {
  if (isRetryTopic(name)) return name.slice(RETRY_PREFIX.length);
  return name.startsWith(DEAD_LETTER_PREFIX) ? name.slice(DEAD_LETTER_PREFIX.length) : null;
}

function invalidName(field: string, name: string, lengthMax: number): QueueError | null {
  return name.length <= lengthMax && NAME.test(name)
    ? null
    : queueError('invalid', `${field} must have 1 to ${lengthMax} letters, digits or characters of "%|_-."`);
}

export function invalidTopic(name: string): QueueError | null {
  const group = groupOfTopic(name);
  return group === null ? invalidName('topic', name, TOPIC_LENGTH_MAX) : invalidGroup(group);
}

export function invalidGroup(group: string): QueueError | null {
  return invalidName('group', group, GROUP_LENGTH_MAX);
}
