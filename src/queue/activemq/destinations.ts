/**
 * JMS destinations in terms of routing.
 *
 * A temporary queue is an exclusive queue. A temporary topic is a key of `amq.direct`, where no wildcard subscription sees it, and an
 * empty exclusive queue that tells every node that it exists.
 */
import type { ConsumeOptions } from '../routing/index.ts';
import {
  bindingKey,
  hasWildcard,
  isTemporaryQueue,
  TEMP_QUEUE_PREFIX,
  TEMP_TOPIC_PREFIX,
  TOPIC_EXCHANGE,
  virtualTopicOf,
} from './names.ts';

export interface Destination {
  readonly kind: 'queue' | 'topic' | 'temp-queue' | 'temp-topic';
  readonly name: string;
}

const TEMP_TOPIC_EXCHANGE = 'amq.direct';
const TEMP_TOPIC_REPLY = `/exchange/${TEMP_TOPIC_EXCHANGE}/${TEMP_TOPIC_PREFIX}`;
const QUALIFIED = /^((?:temp-)?(?:queue|topic)):\/\/(.*)$/s;
/** ActiveMQ has no acknowledgement timeout. This is about 24 days. */
const LOCK_MS = 2 ** 31 - 1;

export const isTemporary = ({ kind }: Destination): boolean => kind === 'temp-queue' || kind === 'temp-topic';
export const isTopic = ({ kind }: Destination): boolean => kind === 'topic' || kind === 'temp-topic';

/** A prefix such as `topic://` overrides the kind. */
export function qualified(text: string, fallback: Destination['kind']): Destination {
  const [, kind = fallback, name = text] = QUALIFIED.exec(text) ?? [];
  return { kind: kind as Destination['kind'], name };
}

export function exchangeOf({ kind }: Destination): string {
  if (kind === 'topic') return TOPIC_EXCHANGE;
  return kind === 'temp-topic' ? TEMP_TOPIC_EXCHANGE : '';
}

/** Its routing key, and the name of its queue. Another protocol's temporary queue keeps its name. */
export function keyOf({ kind, name }: Destination): string {
  if (kind === 'temp-topic') return TEMP_TOPIC_PREFIX + name;
  return kind === 'temp-queue' && !name.startsWith('amq.') ? TEMP_QUEUE_PREFIX + name : name;
}

export function destinationOfQueue(name: string): Destination {
  if (name.startsWith(TEMP_TOPIC_PREFIX)) return { kind: 'temp-topic', name: name.slice(TEMP_TOPIC_PREFIX.length) };
  if (name.startsWith(TEMP_QUEUE_PREFIX)) return { kind: 'temp-queue', name: name.slice(TEMP_QUEUE_PREFIX.length) };
  return { kind: isTemporaryQueue(name) ? 'temp-queue' : 'queue', name };
}

/** A wildcard in the topic's part of a virtual topic's queue selects topics, not queues. */
export function isQueueWildcard({ kind, name }: Destination): boolean {
  return kind === 'queue' && hasWildcard(name.slice(0, name.length - (virtualTopicOf(name)?.length ?? 0)));
}

/** As a STOMP client would write it. A queue is stored by its bare name, which is what an AMQP client needs. */
export function storedReplyTo(destination: Destination): string {
  const { kind, name } = destination;
  if (kind === 'temp-topic') return TEMP_TOPIC_REPLY + name;
  const key = keyOf(destination);
  return kind === 'topic' || key.startsWith('/') ? `/${kind}/${name}` : key;
}

export function destinationOfReplyTo(stored: string): Destination {
  if (stored.startsWith(TEMP_TOPIC_REPLY)) return { kind: 'temp-topic', name: stored.slice(TEMP_TOPIC_REPLY.length) };
  const [, prefix, name = stored] = /^\/(queue|topic|remote-temp-topic)\/(.*)$/s.exec(stored) ?? [];
  return prefix === 'topic' ? { kind: 'topic', name } : destinationOfQueue(name);
}

/** How a JMS consumer of the destination reads `queue`. */
export function consumeOptions(
  destination: Destination,
  queue: string,
  selector: string | null,
): Pick<ConsumeOptions, 'lockMs' | 'looksAhead' | 'keepsGroups' | 'boundTo' | 'boundKey' | 'selector'> {
  return {
    lockMs: LOCK_MS,
    looksAhead: true,
    keepsGroups: destination.kind === 'temp-queue',
    boundTo: virtualTopicOf(queue) === null ? exchangeOf(destination) || undefined : TOPIC_EXCHANGE,
    boundKey: bindingKey(virtualTopicOf(queue) ?? keyOf(destination)),
    // A topic's selector has been applied before its messages were queued.
    ...(selector !== null && !isTopic(destination) && { selector }),
  };
}
