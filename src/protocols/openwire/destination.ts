/**
 * JMS destinations in terms of routing.
 *
 * A temporary queue is an exclusive queue. A temporary topic is a key of `amq.direct`, where no wildcard subscription sees it, and an
 * empty exclusive queue that tells every node that it exists.
 */
import {
  isTemporaryQueue,
  NAME_BYTES_MAX,
  TEMP_QUEUE_PREFIX,
  TEMP_TOPIC_PREFIX,
  TOPIC_EXCHANGE,
} from '../../queue/activemq/index.ts';
import type { Destination } from './codec/index.ts';
import { quoted, refusal } from './outcome.ts';
import type { Refusal } from './outcome.ts';

const PARTS_MAX = 100;
const TEMP_TOPIC_EXCHANGE = 'amq.direct';
const TEMP_TOPIC_REPLY = `/exchange/${TEMP_TOPIC_EXCHANGE}/${TEMP_TOPIC_PREFIX}`;
const QUALIFIED = /^((?:temp-)?(?:queue|topic)):\/\/(.*)$/s;

export const isTemporary = ({ kind }: Destination): boolean => kind === 'temp-queue' || kind === 'temp-topic';
export const isTopic = ({ kind }: Destination): boolean => kind === 'topic' || kind === 'temp-topic';
export const describe = ({ kind, name }: Destination): string => quoted(`${kind}://${name}`);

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

/** The parts of a composite destination such as `a,topic://b`, or else the destination itself. */
export function partsOf(destination: Destination): Destination[] | Refusal {
  const refuse = (problem: string): Refusal =>
    refusal('destination', `the destination ${describe(destination)} ${problem}`);
  const names = new Set(destination.name.split(',').map((name) => name.trim()));
  names.delete('');
  if (names.size === 0 || names.size > PARTS_MAX) return refuse(`must have 1 to ${PARTS_MAX} names`);
  const parts = [...names].map((text): Destination => {
    const [, kind = destination.kind, name = text] = QUALIFIED.exec(text) ?? [];
    return { kind: kind as Destination['kind'], name };
  });
  const isValid = parts.every((part) => part.name !== '' && Buffer.byteLength(keyOf(part)) <= NAME_BYTES_MAX);
  return isValid ? parts : refuse(`needs a name of 1 to ${NAME_BYTES_MAX} bytes`);
}

/** `*` matches one word, and `>` the rest of the name. */
export function matchesWildcard(pattern: string, name: string): boolean {
  const [wanted, words] = [pattern.split('.'), name.split('.')];
  const rest = wanted.indexOf('>');
  const fixed = rest < 0 ? wanted : wanted.slice(0, rest);
  const fits = rest < 0 ? words.length === fixed.length : words.length >= fixed.length;
  return fits && fixed.every((word, at) => word === '*' || word === words[at]);
}

/** As a STOMP client would write it. A queue is stored by its bare name, which is what an AMQP client needs. */
export function storedReplyTo(destination: Destination): string {
  const { kind, name } = destination;
  if (kind === 'temp-topic') return TEMP_TOPIC_REPLY + name;
  const key = keyOf(destination);
  return kind === 'topic' || key.startsWith('/') ? `/${kind}/${name}` : key;
}

/** Null for text that a client would not take for a name. The Java client drops its connection if it gets one. */
export function replyDestination(stored: string): Destination | null {
  const [, prefix, name = stored] = /^\/(queue|topic|remote-temp-topic)\/(.*)$/s.exec(stored) ?? [];
  const destination: Destination = stored.startsWith(TEMP_TOPIC_REPLY)
    ? { kind: 'temp-topic', name: stored.slice(TEMP_TOPIC_REPLY.length) }
    : prefix === 'topic'
      ? { kind: 'topic', name }
      : destinationOfQueue(name);
  return isSendable(destination) ? destination : null;
}

/** Other protocols allow names that the Java client cannot parse. */
export function isSendable(destination: Destination): boolean {
  return (
    /^[\w.:-]{1,200}$/.test(destination.name) ||
    (!/[?\p{Cc}]/u.test(destination.name) && Array.isArray(partsOf(destination)))
  );
}
