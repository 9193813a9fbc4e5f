/** Converts between the messages of the gRPC API and those of the remoting protocol, as RocketMQ's proxy does. */
import { HEADER_LIMITS, readDeadLetter } from '../../../message/index.ts';
import type { CryptoPort } from '../../../platform/ports/index.ts';
import { decompressBody } from '../body-compression.ts';
import { fromRecord, PROPERTIES_BYTES_MAX, PROPERTY } from '../message.ts';
import type { RocketMessage, RocketRecord } from '../message.ts';
import { nameOf } from '../names.ts';
import { Code, millisOf, refusal, refusalOf, timeOf, v2 } from './api.ts';
import type { apache, Refusal } from './api.ts';

type Message = apache.rocketmq.v2.Message.$Properties;
type SystemProperties = apache.rocketmq.v2.SystemProperties.$Properties;

const BORN_HOST_PROPERTY = '__BORNHOST';
const TRACE_PROPERTY = 'TRACE_CONTEXT';
const SYSTEM_PROPERTIES: ReadonlySet<string> = new Set([
  ...Object.values(PROPERTY),
  BORN_HOST_PROPERTY,
  TRACE_PROPERTY,
]);
/** Other protocols set them, and the gRPC API has no field for them. */
const VISIBLE: ReadonlySet<string> = new Set([PROPERTY.correlationId, PROPERTY.replyTo]);
const CONTROL = /\p{Cc}/u;
/** The remoting protocol separates properties with them. */
const SEPARATORS = /[\u0001\u0002]/;
/** The end of the year 9999, as for a protobuf Timestamp. */
const TIME_MAX = 253_402_300_799_999;

const isSystem = (name: string): boolean => SYSTEM_PROPERTIES.has(name) && !VISIBLE.has(name);
const isWord = (text: string): boolean => text.trim() !== '' && !CONTROL.test(text);
const clampTime = (time: number): number => Math.min(Math.max(time, 0), TIME_MAX);

function invalidFields({ messageId, tag, keys, messageGroup, liteTopic, priority }: SystemProperties): Refusal | null {
  if (!isWord(messageId ?? '')) return refusal(Code.ILLEGAL_MESSAGE_ID, 'message_id must be set');
  if (tag && (!isWord(tag) || tag.includes('|')))
    return refusal(Code.ILLEGAL_MESSAGE_TAG, 'tag must not be blank, or contain "|" or control characters');
  if (keys?.every(isWord) === false)
    return refusal(Code.ILLEGAL_MESSAGE_KEY, 'keys must not be blank or contain control characters');
  if (messageGroup && (!isWord(messageGroup) || Buffer.byteLength(messageGroup) > HEADER_LIMITS.keyBytes))
    return refusal(
      Code.ILLEGAL_MESSAGE_GROUP,
      `message_group must have 1 to ${HEADER_LIMITS.keyBytes} bytes without control characters`,
    );
  if ((priority ?? 0) < 0) return refusal(Code.BAD_REQUEST, 'priority must not be negative');
  return liteTopic ? refusal(Code.UNSUPPORTED, 'lite topics are not supported') : null;
}

function invalidProperties(user: readonly string[], all: ReadonlyMap<string, string>): Refusal | null {
  const reserved = user.find((name) => name === '' || isSystem(name));
  if (reserved !== undefined)
    return refusal(Code.ILLEGAL_MESSAGE_PROPERTY_KEY, `the property name "${reserved}" is reserved`);
  let bytes = 0;
  for (const [name, value] of all) {
    if (SEPARATORS.test(name) || SEPARATORS.test(value))
      return refusal(Code.ILLEGAL_MESSAGE_PROPERTY_KEY, 'properties must not contain U+0001 or U+0002');
    bytes += Buffer.byteLength(name) + Buffer.byteLength(value) + 2;
  }
  return bytes > PROPERTIES_BYTES_MAX
    ? refusal(
        Code.MESSAGE_PROPERTIES_TOO_LARGE,
        `${bytes} bytes of properties exceed the limit of ${PROPERTIES_BYTES_MAX}`,
      )
    : null;
}

function propertiesOf(system: SystemProperties): readonly (readonly [string, string])[] {
  const { deliveryTimestamp: due, orphanedTransactionRecoveryDuration: checkAfter, priority } = system;
  return Object.entries({
    [PROPERTY.id]: system.messageId,
    [PROPERTY.tags]: system.tag,
    [PROPERTY.keys]: system.keys?.join(' '),
    [PROPERTY.shardingKey]: system.messageGroup,
    [PROPERTY.deliverAt]: due && String(clampTime(millisOf(due))),
    [PROPERTY.checkAfterSeconds]: checkAfter && String(Math.ceil(millisOf(checkAfter) / 1000)),
    [PROPERTY.priority]: priority?.toString(),
    [BORN_HOST_PROPERTY]: system.bornHost,
    [TRACE_PROPERTY]: system.traceContext,
  }).flatMap(([name, value]) => (value ? [[name, value] as const] : []));
}

export interface Origin {
  /** `host:port` of the client. */
  readonly remote: string;
  readonly now: number;
  readonly bodyBytesMax: number;
}

export function readMessage(message: Message, { remote, now, bodyBytesMax }: Origin): RocketMessage | Refusal {
  const system = message.systemProperties ?? {};
  const user = message.userProperties ?? {};
  const properties = new Map([...Object.entries(user), ...propertiesOf(system)]);
  const invalid = invalidFields(system) ?? invalidProperties(Object.keys(user), properties);
  if (invalid !== null) return invalid;
  if (v2.Encoding[system.bodyEncoding ?? 0] === undefined)
    return refusal(Code.MESSAGE_CORRUPTED, 'body_encoding must be IDENTITY or GZIP');
  const given = message.body instanceof Uint8Array ? message.body : new Uint8Array();
  const body = decompressBody(system.bodyEncoding === v2.Encoding.GZIP ? 'gzip' : null, given, bodyBytesMax);
  if (body.kind === 'error') return refusalOf(body, { invalid: Code.MESSAGE_CORRUPTED });
  const bornTimestamp = clampTime(system.bornTimestamp ? millisOf(system.bornTimestamp) : Math.floor(now));
  return { body: body.value, properties, flag: 0, bornTimestamp, bornHost: remote, reconsumeTimes: 0 };
}

function integerIn(text: string | undefined, digits: number): number | null {
  return text !== undefined && text.length <= digits && /^\d+$/.test(text) ? Number(text) : null;
}

function typeOf(properties: ReadonlyMap<string, string>): apache.rocketmq.v2.MessageType {
  if (properties.has(PROPERTY.deliverAt)) return v2.MessageType.DELAY;
  if (properties.has(PROPERTY.shardingKey)) return v2.MessageType.FIFO;
  return properties.has(PROPERTY.priority) ? v2.MessageType.PRIORITY : v2.MessageType.NORMAL;
}

export interface Outgoing {
  readonly topic: apache.rocketmq.v2.Resource.$Properties;
  /** For a record that no RocketMQ client wrote. */
  readonly fallbackId: string;
  readonly system: SystemProperties;
}

export function writeMessage(
  crypto: CryptoPort,
  record: RocketRecord & { readonly timestamp: number },
  { topic, fallbackId, system }: Outgoing,
): Message {
  const { body, properties, bornTimestamp, bornHost } = fromRecord(record);
  const messageId = properties.get(PROPERTY.id) ?? fallbackId;
  const due = integerIn(properties.get(PROPERTY.deliverAt), 14);
  const origin = readDeadLetter(record.headers)?.origin.topic;
  return {
    topic,
    body,
    userProperties: Object.fromEntries([...properties].filter(([name]) => !isSystem(name))),
    systemProperties: {
      messageId,
      messageType: typeOf(properties),
      tag: properties.get(PROPERTY.tags) ?? null,
      keys: properties.get(PROPERTY.keys)?.split(' ') ?? [],
      messageGroup: properties.get(PROPERTY.shardingKey) ?? null,
      priority: integerIn(properties.get(PROPERTY.priority), 9),
      traceContext: properties.get(TRACE_PROPERTY) ?? null,
      // Clients disagree on how a CRC32 is written.
      bodyDigest: { type: v2.DigestType.SHA1, checksum: crypto.hash('sha1', body).toString('hex').toUpperCase() },
      bodyEncoding: v2.Encoding.IDENTITY,
      bornHost: properties.get(BORN_HOST_PROPERTY) ?? bornHost,
      bornTimestamp: timeOf(clampTime(bornTimestamp)),
      storeTimestamp: timeOf(clampTime(record.timestamp)),
      deliveryTimestamp: due === null ? null : timeOf(due),
      deadLetterQueue: origin === undefined ? null : { topic: nameOf(origin) ?? origin, messageId },
      ...system,
    },
  };
}
