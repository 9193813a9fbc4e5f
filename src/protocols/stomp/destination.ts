/** ActiveMQ's destination names, and the routing keys and queue names that they stand for. */
import { quoted, refusal } from './frame.ts';
import type { Refusal } from './frame.ts';

/** `/topic/NAME` is the routing key NAME of this exchange, so AMQP clients can take part. */
export const TOPIC_EXCHANGE = 'amq.topic';
export const DEAD_LETTER_QUEUE = 'ActiveMQ.DLQ';
const NAME_BYTES_MAX = 255;
const KINDS = ['queue', 'topic', 'temp-queue', 'temp-topic', 'remote-temp-queue', 'remote-temp-topic'] as const;

/** A `temp-` name is private to its connection. Other connections reach the same queue by its `remote-temp-` name. */
export interface Destination {
  readonly kind: (typeof KINDS)[number];
  readonly name: string;
}

/** A name without a prefix is a queue. */
export function parseDestination(header: string, text: string): Destination | Refusal {
  const refuse = (problem: string): Refusal => refusal(`${header}: ${quoted(text)} ${problem}`);
  const trimmed = text.trim();
  const kind = KINDS.find((each) => trimmed.startsWith(`/${each}/`));
  if (kind === undefined && trimmed.startsWith('/'))
    return refuse('must start with /queue/, /topic/, /temp-queue/ or /temp-topic/');
  const name = kind === undefined ? trimmed : trimmed.slice(kind.length + 2);
  if (name === '' || Buffer.byteLength(name) > NAME_BYTES_MAX)
    return refuse(`needs a name of 1 to ${NAME_BYTES_MAX} bytes`);
  if (name.includes(',')) return refuse('is a composite destination, which is not supported');
  if (name.includes('?')) return refuse('has destination options, which are not supported');
  return { kind: kind ?? 'queue', name };
}

export function formatDestination({ kind, name }: Destination): string {
  return `/${kind}/${name}`;
}

export function isTemporary({ kind }: Destination): boolean {
  return kind === 'temp-queue' || kind === 'temp-topic';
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

export function durableQueueName(clientId: string, subscription: string): string {
  return `stomp-durable.${clientId.replaceAll('%', '%25').replaceAll('.', '%2E')}.${subscription}`;
}

/** A queue is stored by its bare name, which is what an AMQP client needs for its reply. */
export function storedReplyTo(destination: Destination): string {
  const isQueue = destination.kind === 'queue' || destination.kind === 'remote-temp-queue';
  return isQueue && !destination.name.startsWith('/') ? destination.name : formatDestination(destination);
}

/** The server names temporary queues `amq.…`. */
export function shownReplyTo(stored: string): string {
  if (stored.startsWith('/')) return stored;
  return formatDestination({ kind: stored.startsWith('amq.') ? 'remote-temp-queue' : 'queue', name: stored });
}
