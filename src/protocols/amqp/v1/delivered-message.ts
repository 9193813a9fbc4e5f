/** Encodes a record for a receiver: a new header section and the broker's annotations, then the bare message. */
import { HEADERS, headerText, JMS_HEADERS, ROUTING_HEADER_PREFIX, toJmsPriority } from '../../../message/index.ts';
import { expiryOf } from '../../../queue/activemq/index.ts';
import { readEnvelope, ROUTING_HEADERS } from '../../../queue/routing/index.ts';
import type { Death, QueueTraits } from '../../../queue/routing/index.ts';
import { failuresOf, redeliveriesOf } from '../../../queue/service/index.ts';
import type { Delivery, StoredMessage } from '../../../queue/service/index.ts';
import { asBuffer } from '../record-mapping.ts';
import { readComposite, readDescriptor, writeComposite } from './codec/composites.ts';
import { Decoder } from './codec/decoder.ts';
import { Encoder } from './codec/encoder.ts';
import { Section } from './codec/spec.ts';
import { caught, Code, Fault, long, mapOf, symbol, timestamp, ulong } from './codec/values.ts';
import type { Value } from './codec/values.ts';
import { convert, writeDataPrefix } from './from-record.ts';
import type { Reader } from './from-record.ts';
import type { Payload } from './transfers.ts';
import { unwrap } from './wrapping.ts';
import type { Wrapping } from './wrapping.ts';

export type Shown = StoredMessage & Pick<Delivery, 'attempts' | 'requeues' | 'priority'>;

export interface Receiver extends Reader {
  readonly queue: string;
  readonly traits: Pick<QueueTraits, 'isStream' | 'isQuorum'>;
}

const EMPTY = Buffer.alloc(0);
const UINT_MAX = 0xffff_ffff;
/** 0-9-1's names for the fields of the header section. */
const [MODE, PRIORITY, EXPIRATION] = ['amqp-delivery-mode', 'amqp-priority', 'amqp-expiration'];

function encodedSymbol(name: string): Buffer {
  const encoder = new Encoder();
  encoder.value(symbol(name));
  return encoder.take();
}

const [EXCHANGE, ROUTING_KEY] = [encodedSymbol('x-exchange'), encodedSymbol('x-routing-key')];

function numberHeader({ headers }: Shown, name: string, max: number): number | null {
  const text = headerText(headers, name);
  return text !== null && /^\d{1,16}$/.test(text) ? Math.min(Number(text), max) : null;
}

function ttlOf(stored: Shown, now: number): number | null {
  if (headerText(stored.headers, HEADERS.ttl) === null) return null;
  return (
    numberHeader(stored, EXPIRATION, UINT_MAX) ?? Math.min(Math.max(1, Math.ceil(expiryOf(stored) - now)), UINT_MAX)
  );
}

function priorityOf(stored: Shown): number | null {
  const given = numberHeader(stored, PRIORITY, 255);
  return given ?? (headerText(stored.headers, HEADERS.priority) === null ? null : toJmsPriority(stored.priority));
}

/** It bypasses the table of composites, because every delivery needs one. */
function writeHeader(encoder: Encoder, stored: Shown, receiver: Receiver, isFirst: boolean, now: number): void {
  const { headers } = stored;
  let [isDurable, hasOptions] = [true, false];
  for (const { key, value } of headers) {
    if (key === MODE) isDurable = value?.[0] === 0x32;
    else if (key === JMS_HEADERS.flags) isDurable &&= headerText(headers, key)?.includes('transient') !== true;
    else hasOptions ||= key === PRIORITY || key === HEADERS.priority || key === HEADERS.ttl;
  }
  const [priority, ttl] = hasOptions ? [priorityOf(stored), ttlOf(stored, now)] : [null, null];
  encoder.descriptor(Section.header);
  encoder.octet(Code.list);
  const mark = encoder.begin();
  encoder.value(isDurable);
  encoder.value(priority === null ? null : { type: 'ubyte', value: priority });
  encoder.value(ttl === null ? null : { type: 'uint', value: ttl });
  encoder.value(isFirst);
  encoder.uint(receiver.isJms ? redeliveriesOf(stored) : failuresOf(stored));
  encoder.end(mark, 5);
}

function deathOf({ queue, reason, count, time, exchange, routingKeys, ttlMs }: Death): Value {
  const fields: [string, Value][] = [
    ['queue', queue],
    ['reason', symbol(reason)],
    ['count', ulong(count)],
    ['first-time', timestamp(time)],
    ['last-time', timestamp(time)],
    ['exchange', exchange],
    ['routing-keys', { type: 'array', value: routingKeys }],
  ];
  if (ttlMs !== undefined) fields.push(['ttl', { type: 'uint', value: Math.min(ttlMs, UINT_MAX) }]);
  return mapOf(fields, symbol);
}

/** Those that few deliveries have. */
function rareAnnotations(stored: Shown, { traits }: Receiver, deaths: readonly Death[]): [string, Value][] {
  const added: [string, Value][] = [];
  if (traits.isStream) added.push(['x-stream-offset', long(stored.offset)]);
  if (traits.isQuorum && stored.attempts > 1) added.push(['x-acquired-count', long(stored.attempts - 1)]);
  const [last] = deaths;
  if (last === undefined) return added;
  added.push(['x-opt-deaths', { type: 'array', value: deaths.map(deathOf) }]);
  const first = deaths.find((death) => death.first === true) ?? deaths.at(-1) ?? last;
  const ends = { first, last: { ...last, exchange: last.lastExchange ?? last.exchange } };
  for (const [end, death] of Object.entries(ends))
    for (const part of ['exchange', 'queue', 'reason'] as const) added.push([`x-${end}-death-${part}`, death[part]]);
  return added;
}

/** A JMS client discards a message whose expiry has passed, so it could never read a letter that died of it. */
function withoutExpiry(wrapping: Wrapping): Wrapping {
  const decoder = new Decoder(wrapping.front);
  const properties = caught(() =>
    readDescriptor(decoder) === Section.properties ? readComposite(decoder, 0, Section.properties) : null,
  );
  if (properties instanceof Fault || properties?.kind !== 'properties' || !properties.absoluteExpiryTime)
    return wrapping;
  const encoder = new Encoder();
  writeComposite(encoder, { ...properties, absoluteExpiryTime: null });
  encoder.bytes(wrapping.front.subarray(decoder.at));
  return { ...wrapping, front: encoder.take() };
}

/** Null if the bare message is only a data section. */
function wrappingOf(stored: Shown, receiver: Receiver): Wrapping | null {
  const { key, value, headers } = stored;
  let [own, isPlain]: [Uint8Array | null, boolean] = [null, key === null && value !== null];
  for (const header of headers) {
    if (header.key === ROUTING_HEADERS.amqp1) own = header.value;
    else isPlain &&= header.key === MODE || header.key.startsWith(ROUTING_HEADER_PREFIX);
  }
  const wrapping = own === null ? null : unwrap(asBuffer(own), value?.length ?? 0);
  if (wrapping === null) return isPlain ? null : convert(stored, receiver);
  const isDeadLetter = receiver.isJms && headerText(headers, HEADERS.deadLetterReason) !== null;
  return isDeadLetter ? withoutExpiry(wrapping) : wrapping;
}

/** The head of the result is valid until `scratch` is used again. */
export function encodeDelivery(scratch: Encoder, stored: Shown, receiver: Receiver, now: number): Payload {
  const { exchange, routingKey, deaths } = readEnvelope(stored.headers, receiver.queue);
  const wrapping = wrappingOf(stored, receiver);
  const body = stored.value ?? EMPTY;
  scratch.rewind();
  writeHeader(scratch, stored, receiver, stored.attempts <= 1 && deaths.length === 0, now);
  scratch.descriptor(Section.messageAnnotations);
  scratch.octet(Code.map);
  const mark = scratch.begin();
  scratch.bytes(EXCHANGE);
  scratch.value(exchange);
  scratch.bytes(ROUTING_KEY);
  scratch.value(routingKey);
  const added = rareAnnotations(stored, receiver, deaths);
  for (const [name, value] of added) {
    scratch.value(symbol(name));
    scratch.value(value);
  }
  if (wrapping !== null) scratch.bytes(wrapping.annotations);
  scratch.end(mark, 2 * (2 + added.length + (wrapping?.annotationCount ?? 0)));
  if (wrapping === null) writeDataPrefix(scratch, body.length);
  else scratch.bytes(wrapping.front);
  return { head: scratch.take(), body, tail: wrapping?.tail ?? EMPTY };
}
