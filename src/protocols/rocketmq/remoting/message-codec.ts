/**
 * The binary forms of messages in the remoting protocol.
 *
 * ```
 *  in a batch:  size:4 | magic:4 | crc:4 | flag:4 | length:4 body | length:2 properties
 *  delivered:   size:4 | magic:4 | crc:4 | queue:4 | flag:4 | queue offset:8 | location:8 | sysFlag:4 | born time:8 | born host:8
 *               | store time:8 | store host:8 | reconsume times:4 | 0:8 | length:4 body | length:1 topic | length:2 properties
 *  properties:  (name 0x01 value 0x02)*
 * ```
 */
import { loadCrc32 } from '../../../../storage/compression/index.ts';
import { PROPERTIES_BYTES_MAX, PROPERTY } from '../message.ts';
import type { RocketMessage } from '../message.ts';
import { CLUSTER_NAME, groupOfTopic, REGION } from '../names.ts';
import { encodeAddress, writeLocation } from './message-id.ts';

export const BATCH_MESSAGES_MAX = 32_768;

const MAGIC = -626_843_481;
/** The topic's length takes two bytes. Only 5.x clients read it. */
const MAGIC_LONG_TOPIC = -626_843_477;
const BODY_AT = 88;
const WORD = 2 ** 32;
/** Clients derive the topic of a reply from it. */
const CLUSTER_PROPERTY = `${PROPERTY.cluster}\u0001${CLUSTER_NAME}\u0002`;
/** Java consumers trace only the messages that have it. It is added if there is room. */
const REGION_PROPERTY = `${PROPERTY.region}\u0001${REGION}\u0002`;
const BROKER_PROPERTIES = REGION_PROPERTY + CLUSTER_PROPERTY;

/** As in RocketMQ, a property without a name or a value is left out. */
export function parseProperties(text: string): Map<string, string> {
  const properties = new Map<string, string>();
  for (let at = 0; at < text.length;) {
    const found = text.indexOf('\u0002', at);
    const entry = text.slice(at, found < 0 ? text.length : found);
    const separator = entry.indexOf('\u0001');
    if (separator > 0 && separator < entry.length - 1)
      properties.set(entry.slice(0, separator), entry.slice(separator + 1));
    at += entry.length + 1;
  }
  return properties;
}

/** A record of another protocol may have more headers than fit. The longest ones are then left out. */
function formatProperties(properties: RocketMessage['properties']): string {
  let text = '';
  for (const [name, value] of properties) text += `${name}\u0001${value}\u0002`;
  let room = PROPERTIES_BYTES_MAX - CLUSTER_PROPERTY.length;
  const bytes = text.length * 3 <= room - REGION_PROPERTY.length ? 0 : Buffer.byteLength(text);
  const hasRegion = properties.has(PROPERTY.region);
  if (!hasRegion && bytes <= room - REGION_PROPERTY.length) return text + BROKER_PROPERTIES;
  if (bytes <= room) return text + CLUSTER_PROPERTY;
  const entries = [...properties].map(([name, value]) => `${name}\u0001${value}\u0002`);
  const kept = entries.sort((a, b) => a.length - b.length).filter((entry) => (room -= Buffer.byteLength(entry)) >= 0);
  return kept.join('') + CLUSTER_PROPERTY;
}

/** Most bytes of properties that a producer may send, so that all of them are delivered. */
export const SENT_PROPERTIES_BYTES_MAX = PROPERTIES_BYTES_MAX - CLUSTER_PROPERTY.length - 1;

export type BatchEntry = Pick<RocketMessage, 'body' | 'flag' | 'properties'>;

/** A string is the fault. */
export function decodeBatch(bytes: Buffer): readonly BatchEntry[] | string {
  const entries: BatchEntry[] = [];
  for (let at = 0; at < bytes.length;) {
    if (entries.length === BATCH_MESSAGES_MAX) return `a batch has at most ${BATCH_MESSAGES_MAX} messages`;
    const bodyEnd = at + 20 > bytes.length ? Infinity : at + 20 + bytes.readUInt32BE(at + 16);
    const end = bodyEnd + 2 > bytes.length ? Infinity : bodyEnd + 2 + bytes.readUInt16BE(bodyEnd);
    if (end > bytes.length) return `message ${entries.length + 1} of the batch is truncated`;
    if (end - bodyEnd - 2 > SENT_PROPERTIES_BYTES_MAX)
      return `the properties of message ${entries.length + 1} exceed ${SENT_PROPERTIES_BYTES_MAX} bytes`;
    entries.push({
      flag: bytes.readInt32BE(at + 12),
      body: bytes.subarray(at + 20, bodyEnd),
      properties: parseProperties(bytes.toString('utf8', bodyEnd + 2, end)),
    });
    at = end;
  }
  return entries.length === 0 ? 'the batch is empty' : entries;
}

/** What the messages of one response have in common. */
export interface Envelope {
  readonly topic: string;
  readonly topicNumber: number;
  readonly storeHost: Uint8Array;
}

export interface PlacedMessage {
  readonly message: RocketMessage;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

function writeLong(target: Buffer, at: number, value: number): void {
  const high = Math.floor(value / WORD);
  target.writeInt32BE(high | 0, at);
  target.writeUInt32BE(value >>> 0, at + 4);
}

export class MessageEncoder {
  readonly #crc32 = loadCrc32();
  /** Neighbours mostly come from the same producer. */
  #born = { host: '', bytes: encodeAddress('') };

  encode(envelope: Envelope, messages: readonly PlacedMessage[]): Buffer {
    const name = Buffer.from(envelope.topic);
    const isLong = name.length > 127;
    const topic = Buffer.from([...(isLong ? [name.length >> 8] : []), name.length & 255, ...name]);
    let total = 0;
    const parts = messages.map((placed) => {
      const properties = formatProperties(placed.message.properties);
      const size = BODY_AT + placed.message.body.length + topic.length + 2 + Buffer.byteLength(properties);
      total += size;
      return { placed, properties, size };
    });
    const bytes = Buffer.allocUnsafe(total);
    let at = 0;
    for (const { placed, properties, size } of parts) {
      bytes.writeInt32BE(size, at);
      bytes.writeInt32BE(isLong ? MAGIC_LONG_TOPIC : MAGIC, at + 4);
      const bodyEnd = this.#writeMessage(bytes, at, envelope, placed);
      bytes.set(topic, bodyEnd);
      bytes.writeUInt16BE(bytes.write(properties, bodyEnd + topic.length + 2), bodyEnd + topic.length);
      at += size;
    }
    return bytes;
  }

  /** From the CRC to the body. Returns the position after it. */
  #writeMessage(bytes: Buffer, at: number, { topic, topicNumber, storeHost }: Envelope, placed: PlacedMessage): number {
    const { message, partition, offset, timestamp } = placed;
    const { body, bornHost } = message;
    if (bornHost !== this.#born.host) this.#born = { host: bornHost, bytes: encodeAddress(bornHost) };
    bytes.writeInt32BE(this.#crc32(body) & 0x7f_ff_ff_ff, at + 8);
    bytes.writeInt32BE(partition, at + 12);
    bytes.writeInt32BE(message.flag, at + 16);
    writeLong(bytes, at + 20, offset);
    writeLocation(bytes, at + 28, { topicNumber, partition, offset });
    bytes.writeInt32BE(0, at + 36);
    writeLong(bytes, at + 40, message.bornTimestamp);
    bytes.set(this.#born.bytes, at + 48);
    writeLong(bytes, at + 56, timestamp);
    bytes.set(storeHost, at + 64);
    // Elsewhere any producer could have written the count, and consumers give up on a message by it.
    bytes.writeInt32BE(groupOfTopic(topic) === null ? 0 : message.reconsumeTimes, at + 72);
    writeLong(bytes, at + 76, 0);
    bytes.writeInt32BE(body.length, at + 84);
    bytes.set(body, at + BODY_AT);
    return at + BODY_AT + body.length;
  }
}
