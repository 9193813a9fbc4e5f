/** RabbitMQ's addresses, which start with a slash, and ActiveMQ's, which are the names of destinations. */
import { exchangeOf, keyOf, NAME_BYTES_MAX, qualified } from '../../../queue/activemq/index.ts';
import type { Destination } from '../../../queue/activemq/index.ts';
import type { ConsumeOptions } from '../../../queue/routing/index.ts';
import { Fault } from './codec/values.ts';
import { quoted, unsupported } from './faults.ts';

type ConsumerOptions = Pick<ConsumeOptions, 'singleActive' | 'priority'>;

export interface Address {
  readonly exchange: string;
  /** With the default exchange, a queue's name. */
  readonly routingKey: string;
  /** Null for RabbitMQ's addresses, which create nothing. */
  readonly destination: Destination | null;
  /** From the options after a destination's name. A sender has no use for them. */
  readonly consumer?: ConsumerOptions;
}

export const MANAGEMENT_ADDRESS = '/management';

/** In the order of the values of `x-opt-jms-dest`. */
export const DESTINATION_KINDS = ['queue', 'topic', 'temp-queue', 'temp-topic'] as const;
const CAPABILITIES = ['queue', 'topic', 'temporary-queue', 'temporary-topic'];

export function kindOf(capabilities: readonly string[] | null): Destination['kind'] {
  return DESTINATION_KINDS[CAPABILITIES.findLastIndex((each) => capabilities?.includes(each))] ?? 'queue';
}

/** Leaves only RFC 3986's unreserved characters. */
export function encodeSegment(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replaceAll(
    /[!'()*]/g,
    (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

export function decodeSegment(text: string): string | Fault {
  try {
    return decodeURIComponent(text);
  } catch {
    return new Fault('invalid-field', `${quoted(text)} is not percent-encoded UTF-8`);
  }
}

export const queueAddress = (queue: string): string => `/queues/${encodeSegment(queue)}`;

/** A client passes it on without its capability, so the address says what it is, unless it is a queue that its name identifies. */
export function destinationAddress({ kind, name }: Destination): string {
  const isPlain = kind === 'queue' ? !name.startsWith('/') : kind === 'temp-queue' && name.startsWith('amq.');
  return isPlain ? name : `${kind}://${name}`;
}

function parsePath(text: string): Address | Fault {
  if (/^\/(queue|exchange|topic|amq\/queue)(\/|$)/.test(text))
    return new Fault(
      'invalid-field',
      `${quoted(text)} is a version 1 address of RabbitMQ, which is not supported; use /queues/NAME or /exchanges/NAME/KEY`,
    );
  const [, kind, first = '', second] = /^\/(queues|exchanges)\/([^/]+)(?:\/([^/]*))?$/.exec(text) ?? [];
  const [name, key] = [decodeSegment(first), decodeSegment(second ?? '')];
  if (name instanceof Fault) return name;
  if (key instanceof Fault) return key;
  if (kind === 'queues' && second === undefined) return { exchange: '', routingKey: name, destination: null };
  if (kind === 'exchanges' && name !== 'amq.default') return { exchange: name, routingKey: key, destination: null };
  return new Fault('invalid-field', `bad address ${quoted(text)}: expected /queues/NAME or /exchanges/NAME/KEY`);
}

function consumerOptions(query: string): ConsumerOptions | Fault {
  let options: ConsumerOptions = {};
  for (const [name, value] of new URLSearchParams(query)) {
    if (name === 'consumer.exclusive' && value === 'true') options = { ...options, singleActive: 'exclusive' };
    else if (name === 'consumer.priority' && /^\d{1,3}$/.test(value)) options = { ...options, priority: Number(value) };
    else if (name !== 'consumer.exclusive' || value !== 'false')
      return unsupported(`the destination option ${quoted(`${name}=${value}`)}`);
  }
  return options;
}

function parseName(text: string, fallback: Destination['kind']): Address | Fault {
  const [path = '', query] = text.split(/\?(.*)/s);
  const given = qualified(path, fallback);
  const { name } = given;
  const destination: Destination =
    given.kind === 'queue' && name.startsWith('amq.') ? { kind: 'temp-queue', name } : given;
  if (name === '') return new Fault('invalid-field', 'the address is empty');
  if (name === '$cbs' || name === '$management') return unsupported(`the node ${name}`);
  if (/^ActiveMQ\.(Advisory\.|Statistics\.|Scheduler\.Management$)/.test(name)) return unsupported(quoted(name));
  if (name.includes(',')) return unsupported(`the composite destination ${quoted(name)}`);
  const address = { exchange: exchangeOf(destination), routingKey: keyOf(destination), destination };
  if (query === undefined) return address;
  const consumer = consumerOptions(query);
  return consumer instanceof Fault ? consumer : { ...address, consumer };
}

/** @param kind of a name without a prefix */
export function parseAddress(text: string, kind: Destination['kind']): Address | Fault {
  const address = text.startsWith('/') ? parsePath(text) : parseName(text, kind);
  if (address instanceof Fault) return address;
  const bytes = Math.max(Buffer.byteLength(address.exchange), Buffer.byteLength(address.routingKey));
  return bytes > NAME_BYTES_MAX
    ? new Fault('invalid-field', `a name or routing key has at most ${NAME_BYTES_MAX} bytes: ${quoted(text)}`)
    : address;
}
