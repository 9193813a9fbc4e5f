/** ActiveMQ's and RabbitMQ's destination names, and the routing keys and queue names that they stand for. */
import { isTemporaryQueue, NAME_BYTES_MAX, TOPIC_EXCHANGE } from '../../queue/activemq/index.ts';
import { quoted, refusal } from './frame.ts';
import type { Refusal } from './frame.ts';

export { hasWildcard, TOPIC_EXCHANGE, virtualTopicOf } from '../../queue/activemq/index.ts';

const KINDS = ['queue', 'topic', 'temp-queue', 'temp-topic', 'remote-temp-queue', 'remote-temp-topic'] as const;

/** A `temp-` name is private to its connection. Other connections reach the same queue by its `remote-temp-` name. */
export type Destination =
  | { readonly kind: (typeof KINDS)[number] | 'amq/queue'; readonly name: string }
  /** `name` is the routing key or the binding key. */
  | { readonly kind: 'exchange'; readonly exchange: string; readonly name: string };

const RABBITMQ_PREFIX = /^\s*\/(exchange|amq\/queue)\//;
const escaped = (name: string): string => name.replaceAll('/', '%2F');

/** Whether the text names an exchange or an existing queue. RabbitMQ's conventions apply to those. */
export const namesRabbitMq = (text: string | undefined): boolean => RABBITMQ_PREFIX.test(text ?? '');

export const isRabbitMq = ({ kind }: Destination): boolean => kind === 'exchange' || kind === 'amq/queue';

/** Returns the problem if it is malformed. A slash inside a name is written `%2F`. */
function parseRabbitMq(text: string): Destination | string {
  const isExchange = text.startsWith('/exchange/');
  const parts = text.replace(RABBITMQ_PREFIX, '').split('/');
  const [first = '', key = ''] = parts.map((part) => part.replaceAll('%2F', '/'));
  if (first === '' || parts.length > (isExchange ? 2 : 1))
    return `must be ${isExchange ? '/exchange/NAME or /exchange/NAME/KEY' : '/amq/queue/NAME'}; write a slash in a name as %2F`;
  if (Math.max(Buffer.byteLength(first), Buffer.byteLength(key)) > NAME_BYTES_MAX)
    return `has a name or key of more than ${NAME_BYTES_MAX} bytes`;
  return isExchange ? { kind: 'exchange', exchange: first, name: key } : { kind: 'amq/queue', name: first };
}

/** A name without a prefix is a queue. */
export function parseDestination(header: string, text: string): Destination | Refusal {
  const refuse = (problem: string): Refusal => refusal(`${header}: ${quoted(text)} ${problem}`);
  const trimmed = text.trim();
  const kind = KINDS.find((each) => trimmed.startsWith(`/${each}/`));
  if (kind === undefined && trimmed.startsWith('/')) {
    const parsed = namesRabbitMq(trimmed)
      ? parseRabbitMq(trimmed)
      : 'must start with /queue/, /topic/, /temp-queue/, /temp-topic/, /exchange/ or /amq/queue/';
    return typeof parsed === 'string' ? refuse(parsed) : parsed;
  }
  const name = kind === undefined ? trimmed : trimmed.slice(kind.length + 2);
  if (name === '' || Buffer.byteLength(name) > NAME_BYTES_MAX)
    return refuse(`needs a name of 1 to ${NAME_BYTES_MAX} bytes`);
  if (name.includes(',')) return refuse('is a composite destination, which is not supported');
  if (name.includes('?')) return refuse('has destination options, which are not supported');
  return { kind: kind ?? 'queue', name };
}

export function formatDestination(destination: Destination): string {
  const { kind, name } = destination;
  if (destination.kind === 'exchange')
    return `/exchange/${escaped(destination.exchange)}${name === '' ? '' : `/${escaped(name)}`}`;
  return `/${kind}/${kind === 'amq/queue' ? escaped(name) : name}`;
}

/** Where a message was published, as RabbitMQ shows it to a subscriber. */
export function publishedDestination(exchange: string, routingKey: string): string {
  if (exchange === '' || exchange === TOPIC_EXCHANGE)
    return `/${exchange === '' ? 'queue' : 'topic'}/${escaped(routingKey)}`;
  return formatDestination({ kind: 'exchange', exchange, name: routingKey });
}

/** The exchange that a SEND to it goes through. */
export function exchangeOf(destination: Destination): string {
  if (destination.kind === 'exchange') return destination.exchange;
  return destination.kind === 'topic' ? TOPIC_EXCHANGE : '';
}

export function namesQueue({ kind }: Destination): boolean {
  return kind === 'queue' || kind === 'amq/queue';
}

export function isTemporary({ kind }: Destination): boolean {
  return kind === 'temp-queue' || kind === 'temp-topic';
}

/** A queue is stored by its bare name, which is what an AMQP client needs for its reply. */
export function storedReplyTo(destination: Destination): string {
  const isQueue = destination.kind === 'queue' || destination.kind === 'remote-temp-queue';
  return isQueue && !destination.name.startsWith('/') ? destination.name : formatDestination(destination);
}

export function shownReplyTo(stored: string): string {
  if (stored.startsWith('/')) return stored;
  return formatDestination({ kind: isTemporaryQueue(stored) ? 'remote-temp-queue' : 'queue', name: stored });
}
