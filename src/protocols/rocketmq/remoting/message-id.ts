/**
 * Clients name a stored message by a 64-bit "commit log offset", without its queue. Flotilla has no such log, so it packs:
 *
 * ```
 *  0:1 | retry topic:1 | hash of the topic id:17 | partition:12 | offset modulo 2^33:33
 * ```
 * Requests name the topic too, except for a view from a 4.x client. The retry bit separates the two topics that a send-back may mean.
 */
import type { Topic } from '../../../cluster/metadata/index.ts';
import { retryTopicOf, topicOf } from '../names.ts';

const OFFSET_PERIOD = 2 ** 33;
const WORD = 2 ** 32;
const RETRY_TOPIC_START = topicOf(retryTopicOf(''));
const IPV4 = /^(?:\[?::ffff:)?(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\]?$/;

export interface Location {
  readonly topicNumber: number;
  readonly partition: number;
  readonly offset: number;
}

export function topicNumberOf({ id, name }: Pick<Topic, 'id' | 'name'>): number {
  let hash = 0x81_1c_9d_c5;
  for (let at = 0; at < id.length; at += 1) hash = Math.imul(hash ^ id.charCodeAt(at), 0x01_00_01_93);
  return (hash >>> 15) | (name.startsWith(RETRY_TOPIC_START) ? 1 << 17 : 0);
}

export function writeLocation(target: Buffer, at: number, { topicNumber, partition, offset }: Location): void {
  target.writeUInt32BE((topicNumber << 13) | (partition << 1) | (Math.floor(offset / WORD) % 2), at);
  target.writeUInt32BE(offset % WORD, at + 4);
}

export function packLocation(location: Location): bigint {
  const bytes = Buffer.alloc(8);
  writeLocation(bytes, 0, location);
  return bytes.readBigInt64BE();
}

/** Its offset still needs {@link unwrapOffset}. */
export function unpackLocation(packed: bigint): Location {
  return {
    topicNumber: Number(packed >> 45n),
    partition: Number((packed >> 33n) & 0xfffn),
    offset: Number(BigInt.asUintN(33, packed)),
  };
}

/** The last offset below `end` that has these low bits. */
export function unwrapOffset(wrapped: number, end: number): number {
  return wrapped + Math.max(0, Math.floor((end - 1 - wrapped) / OFFSET_PERIOD)) * OFFSET_PERIOD;
}

/** `host:port` in 8 bytes. Only IPv4 fits into the ids that all clients accept; any other host is 0.0.0.0. */
export function encodeAddress(address: string): Buffer {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon);
  const octets = IPV4.exec(host === 'localhost' ? '127.0.0.1' : host)?.slice(1) ?? [0, 0, 0, 0];
  const port = Number(address.slice(colon + 1)) & 0xffff;
  return Buffer.from([...octets.map(Number), 0, 0, port >> 8, port & 255]);
}

/** The ids of messages of one queue, separated by commas. `storeHost` is from {@link encodeAddress}. */
export function messageIds(storeHost: Buffer, queue: Omit<Location, 'offset'>, offsets: readonly number[]): string {
  const bytes = Buffer.allocUnsafe(16);
  bytes.set(storeHost);
  const { topicNumber, partition } = queue;
  const ids = offsets.map((offset) => {
    writeLocation(bytes, 8, { topicNumber, partition, offset });
    return bytes.toString('hex');
  });
  return ids.join(',').toUpperCase();
}
