/** Converts between JMS messages and records. docs/reference/openwire.md has the table. */
import { isUtf8 } from 'node:buffer';
import type { RecordHeader } from '../../../storage/batch/index.ts';
import { decompressZlib } from '../../../storage/compression/index.ts';
import * as jms from '../../message/index.ts';
import { HEADERS, headerText, JMS_HEADERS, textHeader } from '../../message/index.ts';
import * as activemq from '../../queue/activemq/index.ts';
import { readEnvelope, ROUTING_HEADERS } from '../../queue/routing/index.ts';
import { queueNameOfTopic } from '../../queue/service/index.ts';
import type { Delivery, StoredMessage } from '../../queue/service/index.ts';
import {
  BODY_TYPES,
  decodeProperties,
  encodeProperties,
  fromJavaText,
  property,
  PROPERTY_LIMITS,
  toJavaText,
} from './codec/index.ts';
import type { Destination, Message, MessageDraft, MessageId, Property } from './codec/index.ts';
import { isSendable, replyDestination, storedReplyTo } from './destination.ts';
import { quoted, refusal, unsupported } from './outcome.ts';
import type { Refusal } from './outcome.ts';

const KEY = jms.KEY_PROPERTY;
const GROUP_SEQUENCE = 'JMSXGroupSeq';
const USER_ID = 'JMSXUserID';
const JMS_ID = /^(.{1,255}):(-?\d{1,15}):(-?\d{1,15}):(\d{1,15})$/s;
const TEXT_CONTENT = /^(text\/|application\/json\b)/;
/** Starts the deduplication ids that this adapter gives to sends. */
export const RESEND_ID_PREFIX = 'openwire:';

export interface JmsRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

export type ShownMessage = StoredMessage & Pick<Delivery, 'priority' | 'opensGroup'>;

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** What clients compare ids by. It is also the `JMSMessageID`, unless the id has a text of its own. */
export function idKey({ producerId: { connection, session, value }, sequence }: MessageId): string {
  return `${connection}:${session}:${value}:${sequence}`;
}

/** Stored uncompressed, and text as UTF-8. The bytes of a map, stream or object are not examined. */
function valueOf({ kind, content, compressed }: Message, bytesMax: number): Buffer | null | Refusal {
  if (content === null) return null;
  const isDeflated = compressed && content.length > 0;
  const plain = isDeflated ? decompressZlib(content.subarray(kind === 'bytes' ? 4 : 0), bytesMax + 4) : content;
  if (typeof plain === 'string') return refusal('invalid', `the body cannot be decompressed: ${plain}`);
  const body = bufferOf(plain).subarray(kind === 'text' ? 4 : 0);
  if (body.length > bytesMax)
    return refusal('too-large', `a body of ${body.length} bytes exceeds openwire.max.message.bytes (${bytesMax})`);
  if (kind !== 'text') return body;
  const length = plain.length < 4 ? -1 : bufferOf(plain).readInt32BE();
  if (length < 0) return null;
  return length === body.length ? fromJavaText(body) : refusal('invalid', 'the text does not have its stated length');
}

function delayOf(properties: readonly Property[]): number | Refusal {
  const repeat = properties.find(
    ({ name, value }) => activemq.REPEAT_OPTIONS.includes(name) && !/^0?$/.test(value?.toString() ?? ''),
  );
  if (repeat !== undefined) return unsupported(`the property ${repeat.name}`);
  const text = properties.find(({ name }) => name === activemq.DELAY)?.value?.toString() ?? '0';
  return /^\d+$/.test(text) && Number(text) <= jms.DURATION_MAX_MS
    ? Number(text)
    : refusal('invalid', `${activemq.DELAY}: ${quoted(text)} is not a number from 0 to ${jms.DURATION_MAX_MS}`);
}

function fieldHeaders(message: Message, delay: number, now: number): RecordHeader[] {
  const { kind, messageId, replyTo, groupId: group } = message;
  const [priority, expires] = [Math.max(0, Math.min(9, message.priority)), Math.max(0, message.expiration)];
  const fields = {
    'message-id': messageId.text ?? idKey(messageId),
    'correlation-id': message.correlationId,
    'reply-to': replyTo && storedReplyTo(replyTo),
    type: message.type,
    [JMS_HEADERS.timestamp]: message.timestamp,
    [GROUP_SEQUENCE]: message.groupSequence || null,
    [USER_ID]: message.userId,
  };
  const headers = activemq.deliveryHeaders({ priority, delay, expires, group }, now);
  headers.push(...activemq.flagHeaders(kind === 'text', message.persistent));
  for (const [name, value] of Object.entries(fields)) if (value !== null) headers.push(textHeader(name, value));
  return headers;
}

/** The value may be a view of the frame. */
export function recordOf(message: Message, bodyBytesMax: number, now: number): JmsRecord | Refusal {
  if (message.kind === 'blob') return unsupported('BlobMessage');
  const properties = decodeProperties(message.properties);
  if (typeof properties === 'string') return refusal('invalid', `invalid properties: ${properties}`);
  const delay = delayOf(properties);
  if (typeof delay !== 'number') return delay;
  const body = valueOf(message, bodyBytesMax);
  if (body !== null && 'kind' in body) return body;
  const headers = fieldHeaders(message, delay, now);
  let types: string = message.kind;
  for (const { name, type, value } of properties) {
    if (name === activemq.DELAY || name === KEY) continue;
    headers.push({ key: jms.jmsPropertyHeader(name), value });
    if (type !== 'string' && value !== null) types += jms.jmsTypeLabel(name) + type;
  }
  headers.push(textHeader(JMS_HEADERS.types, types));
  const invalid = jms.invalidHeaders(headers, now);
  if (invalid !== null)
    return refusal('invalid', invalid.replace(HEADERS.orderKey, message.groupId ? 'JMSXGroupID' : '$&'));
  return { key: properties.find(({ name }) => name === KEY)?.value ?? null, value: body, headers };
}

/** The id that a JMS producer gave it. Null for other messages and for copies of any kind: clients discard a repeated id. */
export function producedId({ headers }: StoredMessage, brokerSequence: number): MessageId | null {
  if (headers.some(({ key }) => key === jms.REPLAY_HEADER || key === HEADERS.originTopic)) return null;
  const isJms = headers.some(({ key }) => key === ROUTING_HEADERS.jms);
  const [, connection, session, value, sequence] =
    (isJms && JMS_ID.exec(headerText(headers, 'message-id') ?? '')) || [];
  if (connection === undefined) return null;
  const producerId = { kind: 'ProducerId', connection, session: Number(session), value: Number(value) } as const;
  return { kind: 'MessageId', text: null, producerId, sequence: Number(sequence), brokerSequence };
}

/** An id from its place in a queue, which shows as its `message-id` if it has one. */
export function positionId(
  { headers, partition, offset }: StoredMessage,
  queueId: string,
  brokerSequence: number,
): MessageId {
  const producerId = { kind: 'ProducerId', connection: `ID:${queueId}`, session: 0, value: partition } as const;
  return { kind: 'MessageId', text: headerText(headers, 'message-id'), producerId, sequence: offset, brokerSequence };
}

function bodyOf(
  { headers, value }: StoredMessage,
  types: string,
  flags: string,
): Pick<MessageDraft, 'kind' | 'content'> {
  const [stated = ''] = types.split(' ', 1);
  const content = value && bufferOf(value);
  const isText = (): boolean =>
    (flags.includes('text') || TEXT_CONTENT.test(headerText(headers, 'content-type') ?? '')) &&
    (content === null || isUtf8(content));
  const kind = Object.hasOwn(BODY_TYPES, stated) ? (stated as MessageDraft['kind']) : isText() ? 'text' : 'bytes';
  if (kind !== 'text' || content === null) return { kind, content };
  const text = toJavaText(content);
  const prefixed = Buffer.allocUnsafe(4 + text.length);
  text.copy(prefixed, prefixed.writeInt32BE(text.length));
  return { kind, content: prefixed };
}

function isProperty(header: RecordHeader): boolean {
  const { key } = header;
  if (jms.isSpentId(header)) return headerText([header], key)?.startsWith(RESEND_ID_PREFIX) !== true;
  return !activemq.isHidden(key) && !jms.isJmsField(key) && key !== GROUP_SEQUENCE && key !== USER_ID;
}

function propertiesOf({ headers, key: recordKey }: StoredMessage, types: string): Property[] {
  const entries = types.split(' ', PROPERTY_LIMITS.count + 1).map((entry) => entry.split('=', 2));
  const typeByLabel = new Map(entries.map(([name, type]) => [` ${name}=`, type]));
  const properties = headers.filter(isProperty).map(({ key, value }): Property => {
    const name = key.startsWith(jms.JMS_PROPERTY_PREFIX) ? key.slice(jms.JMS_PROPERTY_PREFIX.length) : key;
    const type = typeByLabel.get(jms.jmsTypeLabel(name)) ?? 'string';
    return { name, type, value: value && bufferOf(value) };
  });
  if (recordKey !== null) properties.push({ name: KEY, type: 'string', value: bufferOf(recordKey) });
  for (const [name, sources] of jms.DERIVED_PROPERTIES) {
    const text = sources.reduce<string | null>((found, source) => found ?? headerText(headers, source), null);
    if (text !== null) properties.push(property(name, 'string', text));
  }
  return properties;
}

/** `originalDestination` is set for a dead letter, and for a message from a virtual topic. */
function destinationsOf(
  { headers }: StoredMessage,
  source: Destination,
): Pick<Message, 'destination' | 'originalDestination'> {
  const sendable = (kind: Destination['kind'], name: string): Destination | null =>
    isSendable({ kind, name }) ? { kind, name } : null;
  const { exchange, routingKey } = readEnvelope(headers, source.name);
  const topic = exchange === activemq.TOPIC_EXCHANGE ? sendable('topic', routingKey) : null;
  if (source.kind === 'topic') return { destination: topic ?? source, originalDestination: null };
  const origin = headerText(headers, HEADERS.originTopic);
  const queue = origin === null ? null : sendable('queue', queueNameOfTopic(origin) ?? origin);
  return { destination: source, originalDestination: topic ?? queue };
}

/** @param source what the consumer reads it from */
export function messageOf(
  stored: ShownMessage,
  messageId: MessageId,
  source: Destination,
  now: number,
): MessageDraft & Pick<Message, 'replyTo' | 'destination'> {
  const { headers, timestamp } = stored;
  const text = (name: string): string | null => headerText(headers, name);
  const [types, flags, replyTo] = [text(JMS_HEADERS.types) ?? '', text(JMS_HEADERS.flags) ?? '', text('reply-to')];
  return {
    messageId,
    producerId: messageId.producerId,
    groupId: text(HEADERS.orderKey),
    groupSequence: Number(text(GROUP_SEQUENCE)) || 0,
    firstOfGroup: stored.opensGroup === true,
    correlationId: text('correlation-id'),
    type: text('type'),
    userId: text(USER_ID),
    replyTo: replyTo === null ? null : replyDestination(replyTo),
    persistent: !flags.includes('transient'),
    priority: jms.toJmsPriority(stored.priority),
    expiration: activemq.expiryOf(stored),
    timestamp: activemq.timeHeader(headers, JMS_HEADERS.timestamp) ?? timestamp,
    properties: encodeProperties(propertiesOf(stored, types)),
    brokerInTime: timestamp,
    brokerOutTime: Math.floor(now),
    ...bodyOf(stored, types, flags),
    ...destinationsOf(stored, source),
  };
}
