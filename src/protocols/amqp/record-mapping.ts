/**
 * Maps a message's properties to record headers and back. docs/reference/amqp.md has the table.
 * A persistent message without other properties has no headers, and a record without headers is delivered as such a message.
 */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import {
  DURATION_MAX_MS,
  HEADER_PREFIX,
  HEADERS,
  HISTORY_HEADERS,
  JMS_HEADERS,
  ROUTING_HEADER_PREFIX,
  textHeader,
  USER_ID_HEADER,
} from '../../message/index.ts';
import { ROUTING_HEADERS } from '../../queue/routing/index.ts';
import type { Death, QueueTraits, RoutedMessage } from '../../queue/routing/index.ts';
import { failuresOf } from '../../queue/service/index.ts';
import type { Delivery } from '../../queue/service/index.ts';
import { AmqpError } from './codec/amqp-error.ts';
import { tableOf, textField, textOf } from './codec/field-table.ts';
import type { Field, Table } from './codec/field-table.ts';
import { SHORTSTR_BYTES_MAX } from './codec/frame-writer.ts';
import type { Properties, PropertyName } from './codec/properties.ts';
import { PROPERTIES } from './codec/spec.ts';
import { fieldOfHeader, headerValueOf, isObject, parseJson, typesOf } from './header-values.ts';
import type { FieldTypes } from './header-values.ts';

const PROPERTY_HEADERS = new Map<string, Exclude<PropertyName, 'headers'>>([
  ['content-type', 'contentType'],
  ['correlation-id', 'correlationId'],
  ['reply-to', 'replyTo'],
  ['message-id', 'messageId'],
  ['amqp-content-encoding', 'contentEncoding'],
  ['amqp-delivery-mode', 'deliveryMode'],
  ['amqp-priority', 'priority'],
  ['amqp-expiration', 'expiration'],
  ['amqp-timestamp', 'timestamp'],
  ['amqp-type', 'type'],
  [USER_ID_HEADER, 'userId'],
  ['amqp-app-id', 'appId'],
  ['amqp-cluster-id', 'reserved'],
]);
const TYPES_HEADER = 'amqp-header-types';
/** Precedes the name of a user header that would be taken for something else. */
const ESCAPE = 'amqp-header:';
/** The AMQP header that stands for the record key. */
const KEY_HEADER = 'flotilla-key';
/** The other `flotilla-*` headers would take effect again if a consumer republished the message. */
const SHOWN_OPTIONS: readonly string[] = [
  HEADERS.tag,
  HEADERS.orderKey,
  HEADERS.keys,
  HEADERS.schedule,
  HEADERS.scheduledAt,
];
const PERSISTENT = 2;

/** What a publish takes from its properties. */
export type MappedProperties = Required<
  Omit<RoutedMessage, 'jmsTag' | 'amqp1' | 'onCopy' | 'unconfirmed' | 'exchange' | 'routingKey' | 'value'>
>;

type Shown = Pick<Delivery, 'key' | 'headers' | 'offset' | 'attempts' | 'requeues'>;

export const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

const isReserved = (name: string): boolean =>
  PROPERTY_HEADERS.has(name) ||
  name === TYPES_HEADER ||
  name.startsWith(ESCAPE) ||
  name.startsWith(ROUTING_HEADER_PREFIX);

function addUserHeaders(table: Table, headers: RecordHeader[]): void {
  const before = headers.length;
  const types: [string, FieldTypes][] = [];
  for (const [name, field] of table) {
    if (name === 'BCC' || name === KEY_HEADER) continue;
    headers.push({ key: isReserved(name) ? ESCAPE + name : name, value: headerValueOf(field) });
    const type = typesOf(field);
    if (type !== 'S' && type !== 'V') types.push([name, type]);
  }
  // An empty table differs from none.
  if (types.length > 0 || headers.length === before)
    headers.push(textHeader(TYPES_HEADER, JSON.stringify(Object.fromEntries(types))));
}

function recordHeaders(properties: Properties): RecordHeader[] {
  const headers: RecordHeader[] = [];
  for (const [key, name] of PROPERTY_HEADERS) {
    const value = name === 'deliveryMode' ? (properties[name] ?? 0) : properties[name];
    if (value === undefined || name === 'userId' || (name === 'deliveryMode' && value === PERSISTENT)) continue;
    headers.push(typeof value === 'object' ? { key, value } : textHeader(key, String(value)));
  }
  if (properties.headers !== undefined) addUserHeaders(properties.headers, headers);
  return headers;
}

function routingKeys(field: Field | undefined): string[] | undefined {
  return field?.type === 'A' ? field.value.flatMap((item) => textOf(item) ?? []) : undefined;
}

function delayOf(field: Field | undefined): number | undefined {
  const delay = Math.floor(Number(field === undefined ? 0 : headerValueOf(field)?.toString()));
  return delay > 0 ? delay : undefined;
}

export function mapProperties(properties: Properties): MappedProperties | AmqpError {
  const { headers: table, priority } = properties;
  const expiration = properties.expiration?.toString();
  if (expiration !== undefined && !(/^\+?\d+$/.test(expiration) && Number(expiration) <= DURATION_MAX_MS))
    return new AmqpError(
      'PRECONDITION_FAILED',
      `invalid expiration '${expiration}': expected 0 to ${DURATION_MAX_MS} ms`,
    );
  for (const name of ['CC', 'BCC'])
    if ((table?.get(name)?.type ?? 'A') !== 'A')
      return new AmqpError('PRECONDITION_FAILED', `invalid message: the ${name} header must be an array of strings`);
  const key = table?.get(KEY_HEADER);
  return {
    key: key === undefined ? null : headerValueOf(key),
    headers: recordHeaders(properties),
    cc: routingKeys(table?.get('CC')),
    bcc: routingKeys(table?.get('BCC')),
    userId: properties.userId,
    priority,
    ttlMs: expiration === undefined ? undefined : Number(expiration),
    delayMs: delayOf(table?.get('x-delay')),
  };
}

/** Undefined if the value does not fit the property. */
function propertyValue(name: PropertyName, value: Buffer): Buffer | number | bigint | undefined {
  if (PROPERTIES[name] === 'shortstr') return value.length <= SHORTSTR_BYTES_MAX ? value : undefined;
  const field = fieldOfHeader(value, name === 'timestamp' ? 'T' : 'B');
  if (typeof field.value !== 'bigint') return undefined;
  return name === 'timestamp' ? field.value : Number(field.value);
}

function isHidden(key: string): boolean {
  if (key.startsWith(HEADER_PREFIX)) return !SHOWN_OPTIONS.includes(key);
  return key === TYPES_HEADER || key.startsWith(ROUTING_HEADER_PREFIX) || HISTORY_HEADERS.includes(key);
}

/** The AMQP 1.0 adapter adds these for JMS and STOMP consumers. */
const isHint = (key: string, headers: readonly RecordHeader[]): boolean =>
  (key === JMS_HEADERS.types || key === JMS_HEADERS.flags) &&
  headers.some((each) => each.key === ROUTING_HEADERS.amqp1);

function deathField({ count, reason, queue, time, exchange, routingKeys: keys, ttlMs }: Death): Field {
  const value = tableOf({
    count: { type: 'l', value: BigInt(count) },
    reason: textField(reason),
    queue: textField(queue),
    time: { type: 'T', value: BigInt(Math.floor(time / 1000)) },
    exchange: textField(exchange),
    'routing-keys': { type: 'A', value: keys.map(textField) },
    ...(ttlMs !== undefined && { 'original-expiration': textField(String(ttlMs)) }),
  });
  return { type: 'F', value };
}

function addDeaths(table: Map<string, Field>, deaths: readonly Death[]): void {
  table.set('x-death', { type: 'A', value: deaths.map(deathField) });
  const [last] = deaths;
  const ends = {
    first: deaths.find(({ first }) => first === true) ?? deaths.at(-1),
    last: last && { ...last, exchange: last.lastExchange ?? last.exchange },
  };
  for (const [end, death] of Object.entries(ends))
    for (const part of ['exchange', 'queue', 'reason'] as const)
      table.set(`x-${end}-death-${part}`, textField(death?.[part] ?? ''));
}

function addCounts(table: Map<string, Field>, delivery: Shown, { isQuorum }: QueueTraits): void {
  const failures = failuresOf(delivery);
  if (isQuorum) table.set('x-acquired-count', { type: 'l', value: BigInt(delivery.attempts - 1) });
  if (failures > 0) table.set('x-delivery-count', { type: 'l', value: BigInt(failures) });
}

/** Flags and value of delivery mode 2. */
const PLAIN_PROPERTIES = Buffer.from([0x10, 0x00, PERSISTENT]);

/** A buffer holds encoded properties. */
export function propertiesOf(delivery: Shown, deaths: readonly Death[], traits?: QueueTraits): Properties | Buffer {
  const { key, headers } = delivery;
  const showsCounts = traits?.showsDeliveryCount === true && delivery.attempts > 1;
  if (
    key === null &&
    !showsCounts &&
    traits?.isStream !== true &&
    headers.every((header) => header.key.startsWith(ROUTING_HEADER_PREFIX)) &&
    deaths.length === 0
  )
    return PLAIN_PROPERTIES;
  const stored = headers.findLast((header) => header.key === TYPES_HEADER)?.value ?? null;
  const types = stored === null ? undefined : parseJson(asBuffer(stored));
  const properties: Record<string, unknown> & Properties = { deliveryMode: PERSISTENT };
  const table = new Map<string, Field>();
  for (const header of headers) {
    if (isHidden(header.key) || isHint(header.key, headers)) continue;
    const value = header.value && asBuffer(header.value);
    const property = PROPERTY_HEADERS.get(header.key);
    const parsed = property === undefined || value === null ? undefined : propertyValue(property, value);
    const name = header.key.startsWith(ESCAPE) ? header.key.slice(ESCAPE.length) : header.key;
    if (parsed !== undefined) properties[property as string] = parsed;
    else table.set(name, fieldOfHeader(value, isObject(types) && Object.hasOwn(types, name) ? types[name] : undefined));
  }
  if (properties.deliveryMode === 0) properties.deliveryMode = undefined;
  if (key !== null) table.set(KEY_HEADER, fieldOfHeader(asBuffer(key), undefined));
  if (showsCounts) addCounts(table, delivery, traits);
  if (traits?.isStream === true) table.set('x-stream-offset', { type: 'l', value: BigInt(delivery.offset) });
  if (deaths.length > 0) {
    properties.expiration = undefined;
    addDeaths(table, deaths);
  }
  if (table.size > 0 || stored !== null) properties.headers = table;
  return properties;
}
