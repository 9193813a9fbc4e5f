/**
 * Converts between RocketMQ messages and records. A property is a header of the same name, except for these:
 *
 * | property                                  | record                                        |
 * |-------------------------------------------|-----------------------------------------------|
 * | KEYS                                      | the key, and `flotilla-keys` if it has several |
 * | TAGS, __SHARDINGKEY                       | `flotilla-tag`, `flotilla-order-key`          |
 * | UNIQ_KEY, CORRELATION_ID, REPLY_TO_CLIENT | `message-id`, `correlation-id`, `reply-to`    |
 *
 * RocketMQ's broker properties `REAL_TOPIC`, `REAL_QID` and `TRACE_ON` are not added, and `MSG_REGION` is `DefaultRegion`.
 */
import { partitionOfKey } from '../../kafka-wire/index.ts';
import { isUtf8 } from 'node:buffer';
import type { RecordHeader } from '../../../storage/batch/index.ts';
import {
  DEDUPE_HEADERS,
  DEFAULT_PRIORITY,
  HEADER_PREFIX,
  HEADERS,
  HISTORY_HEADERS,
  readOptions,
  textHeader,
} from '../../message/index.ts';
import type { StoredMessage } from '../../queue/service/index.ts';

/** RocketMQ's limit for all properties of a message, as they are encoded. */
export const PROPERTIES_BYTES_MAX = 32_767;

export const PROPERTY = {
  keys: 'KEYS',
  tags: 'TAGS',
  id: 'UNIQ_KEY',
  shardingKey: '__SHARDINGKEY',
  correlationId: 'CORRELATION_ID',
  replyTo: 'REPLY_TO_CLIENT',
  replyTimeout: 'TTL',
  cluster: 'CLUSTER',
  region: 'MSG_REGION',
  wait: 'WAIT',
  delayLevel: 'DELAY',
  deliverAt: 'TIMER_DELIVER_MS',
  delayMs: 'TIMER_DELAY_MS',
  delaySeconds: 'TIMER_DELAY_SEC',
  half: 'TRAN_MSG',
  producerGroup: 'PGROUP',
  checkAfterSeconds: 'CHECK_IMMUNITY_TIME_IN_SECONDS',
  checks: 'TRANSACTION_CHECK_TIMES',
  retryTopic: 'RETRY_TOPIC',
  priority: '_SYS_MSG_PRIORITY_',
  originId: 'ORIGIN_MESSAGE_ID',
} as const;

export interface RocketMessage {
  /** Never compressed. */
  readonly body: Uint8Array;
  readonly properties: ReadonlyMap<string, string>;
  /** For the application's own use. */
  readonly flag: number;
  readonly bornTimestamp: number;
  /** `host:port` of the producer; empty if it is unknown. */
  readonly bornHost: string;
  readonly reconsumeTimes: number;
}

export type RocketRecord = Pick<StoredMessage, 'key' | 'value' | 'headers'>;

/** Holds `bornTimestamp,flag,reconsumeTimes,bornHost`. */
const META_HEADER = 'rocketmq-meta';
const META = /^(-?\d{1,16}),(-?\d{1,10}),(\d{1,10}),(.*)$/;
/** Put before a property whose name would be mistaken for a mapped header. */
const ESCAPE = 'rocketmq-property-';
const HEADER_OF_PROPERTY: ReadonlyMap<string, string> = new Map([
  [PROPERTY.tags, HEADERS.tag],
  [PROPERTY.shardingKey, HEADERS.orderKey],
  [PROPERTY.id, 'message-id'],
  [PROPERTY.correlationId, 'correlation-id'],
  [PROPERTY.replyTo, 'reply-to'],
]);
const PROPERTY_OF_HEADER: ReadonlyMap<string, string> = new Map(
  [...HEADER_OF_PROPERTY].map(([property, header]) => [header, property]),
);
/** Instructions to the broker, and what it adds on delivery. */
const NOT_STORED: ReadonlySet<string> = new Set([PROPERTY.wait, PROPERTY.half, PROPERTY.cluster]);
const SEPARATORS = /[\u0001\u0002]/;
const EMPTY = new Uint8Array(0);

/** The memory that decoded messages and their records take until they are committed. */
export function memoryOf(messages: readonly RocketMessage[]): number {
  let bytes = 0;
  for (const { body, properties } of messages) {
    bytes += 1024 + body.length;
    for (const [name, value] of properties) bytes += 256 + 2 * (name.length + value.length);
  }
  return bytes;
}

function isValid(header: RecordHeader): boolean {
  return !header.key.startsWith(HEADER_PREFIX) || readOptions([header]).fault === null;
}

function headerOf(name: string, value: string): RecordHeader {
  const mapped = HEADER_OF_PROPERTY.get(name);
  if (mapped === undefined) {
    const isReserved = PROPERTY_OF_HEADER.has(name) || name.startsWith('rocketmq-') || name.startsWith(HEADER_PREFIX);
    return textHeader(isReserved && !DEDUPE_HEADERS.includes(name) ? ESCAPE + name : name, value);
  }
  // RocketMQ allows longer tags and sharding keys than the queue engine does.
  const header = textHeader(mapped, value);
  return isValid(header) ? header : textHeader(name, value);
}

export function toRecord(message: RocketMessage): RocketRecord {
  const { bornTimestamp, flag, reconsumeTimes, bornHost } = message;
  const headers: RecordHeader[] = [];
  let key: Uint8Array | null = null;
  for (const [name, value] of message.properties) {
    if (name === PROPERTY.keys) {
      key = Buffer.from(value);
      const lookup = { key: HEADERS.keys, value: key };
      if (value.includes(' ') && isValid(lookup)) headers.push(lookup);
    } else if (!NOT_STORED.has(name)) headers.push(headerOf(name, value));
  }
  const priority = message.properties.get(PROPERTY.priority);
  // In RocketMQ a higher number is more urgent.
  if (priority !== undefined && /^\d{1,10}$/.test(priority))
    headers.push(textHeader(HEADERS.priority, Math.max(0, DEFAULT_PRIORITY - Number(priority))));
  headers.push(textHeader(META_HEADER, `${bornTimestamp},${flag},${reconsumeTimes},${bornHost}`));
  return { key, value: message.body, headers };
}

/** Properties are text without the two separators. Other bytes are shown in base64. */
function textOf(value: Uint8Array): string {
  const bytes = Buffer.isBuffer(value) ? value : Buffer.from(value.buffer, value.byteOffset, value.length);
  const text = bytes.toString();
  const isText = !SEPARATORS.test(text) && (!text.includes('\ufffd') || isUtf8(bytes));
  return isText ? text : bytes.toString('base64');
}

function propertyOf(header: string): string | null {
  const mapped = PROPERTY_OF_HEADER.get(header);
  if (mapped !== undefined) return mapped;
  if (header.startsWith(HEADER_PREFIX) || HISTORY_HEADERS.includes(header) || SEPARATORS.test(header)) return null;
  return header.startsWith(ESCAPE) ? header.slice(ESCAPE.length) : header;
}

/** Accepts the records of any protocol. Of a repeated header the last one counts. */
export function fromRecord(record: RocketRecord & { readonly timestamp: number }): RocketMessage {
  const properties = new Map<string, string>();
  let meta: readonly (string | undefined)[] = [];
  let lookupKeys: string | null = null;
  for (const { key, value } of record.headers) {
    if (value === null) continue;
    if (key === META_HEADER) meta = META.exec(textOf(value)) ?? [];
    else if (key === HEADERS.keys) lookupKeys = textOf(value);
    else {
      const name = propertyOf(key);
      if (name !== null) properties.set(name, textOf(value));
    }
  }
  const own = record.key === null ? null : textOf(record.key);
  const keys = own === null || lookupKeys === null || own === lookupKeys ? (own ?? lookupKeys) : `${own} ${lookupKeys}`;
  if (keys !== null) properties.set(PROPERTY.keys, keys);
  return {
    body: record.value ?? EMPTY,
    properties,
    bornTimestamp: meta[1] === undefined ? record.timestamp : Number(meta[1]),
    flag: Number(meta[2] ?? 0) | 0,
    reconsumeTimes: Number(meta[3] ?? 0) | 0,
    bornHost: meta[4] ?? '',
  };
}

/** A message group keeps to one partition, which keeps its order. Null without a group. */
export function partitionOfGroup(message: RocketMessage | undefined, partitions: number): number | null {
  const group = message?.properties.get(PROPERTY.shardingKey);
  return group === undefined ? null : partitionOfKey(Buffer.from(group), partitions);
}
