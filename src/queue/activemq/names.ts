/** The routing keys and queue names that ActiveMQ's destinations stand for. */

/** A topic is a routing key of this exchange, so AMQP clients can take part. */
export const TOPIC_EXCHANGE = 'amq.topic';
export const DEAD_LETTER_QUEUE = 'ActiveMQ.DLQ';
export const NAME_BYTES_MAX = 255;
/** A JMS client chooses the rest of these queues' names. */
export const TEMP_QUEUE_PREFIX = 'ActiveMQ.TempQueue.';
export const TEMP_TOPIC_PREFIX = 'ActiveMQ.TempTopic.';

/** The server names its own temporary queues `amq.…`. */
export function isTemporaryQueue(name: string): boolean {
  return name.startsWith('amq.') || name.startsWith(TEMP_QUEUE_PREFIX);
}

export function hasWildcard(name: string): boolean {
  return /(^|\.)[*>](\.|$)/.test(name);
}

/** `*` matches one word, and `>` the rest of the name. */
export function bindingKey(pattern: string): string {
  return pattern.replace(/(^|\.)>(\..*)?$/s, '$1#');
}

/** The topic that feeds a queue named `Consumer.NAME.VirtualTopic.…`, else null. */
export function virtualTopicOf(queue: string): string | null {
  return /^Consumer\.[^.]+\.(VirtualTopic\..+)$/s.exec(queue)?.[1] ?? null;
}

const DURABLE_PREFIX = 'stomp-durable.';

export const isDurableQueue = (name: string): boolean => name.startsWith(DURABLE_PREFIX);

export function durableQueueName(clientId: string, subscription: string): string {
  return `${DURABLE_PREFIX}${clientId.replaceAll('%', '%25').replaceAll('.', '%2E')}.${subscription}`;
}
