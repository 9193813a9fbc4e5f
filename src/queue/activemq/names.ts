/** The routing keys and queue names that ActiveMQ's destinations stand for. */
export { bindingKey, TOPIC_EXCHANGE, virtualTopicOf } from '../routing/index.ts';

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

const DURABLE_PREFIX = 'stomp-durable.';

export const isDurableQueue = (name: string): boolean => name.startsWith(DURABLE_PREFIX);

export function durableQueueName(clientId: string, subscription: string): string {
  return `${DURABLE_PREFIX}${clientId.replaceAll('%', '%25').replaceAll('.', '%2E')}.${subscription}`;
}
