/**
 * The entries of a `.batches` file: one for each batch of the segment, in order.
 *
 * ```
 *  byte after the batch u32 | base offset u32 | end offset u32 | term i32 | batch CRC u32 | hash u32      offsets are relative
 * ```
 * The hash covers the segment's salt, the entry, and the hash before it. So the last one is the hash of the whole list, and a part of
 * the file can be checked without the rest.
 */
import type { BatchHeader } from '../segment/batch-header.ts';
import { mix, unmix } from '../segment/mix.ts';

export const LIST_ENTRY_BYTES = 24;
/** In place of a term: a hole mark. */
export const MARK_TERM = -1;
/** In place of a term: bytes whose batches are not known. */
export const UNKNOWN_TERM = -2;
/** In place of a CRC, with either of these: the file may have intact batches with those offsets. */
export const UNKNOWN_CRC = 0;

const HASH_SEED = 0x464c_424c;

/** Ties a list to one segment. */
export interface ListKey {
  readonly base: number;
  readonly salt: number;
}

/** The first `count` entries, which cover the bytes below `to` and the offsets below `end`. */
export interface ListPrefix {
  readonly count: number;
  readonly to: number;
  readonly end: number;
  readonly hash: number;
}

export type ListedBatch = Pick<BatchHeader, 'base' | 'end' | 'bytes' | 'term' | 'crc'>;

export interface ListEntry extends ListPrefix, ListedBatch {
  readonly previous: ListPrefix;
}

export function emptyPrefix({ base }: ListKey): ListPrefix {
  return { count: 0, to: 0, end: base, hash: 0 };
}

/** One entry for everything between two prefixes. */
export function unknownEntry(previous: ListPrefix, { count, to, end, hash }: ListPrefix): ListEntry {
  return {
    count,
    to,
    end,
    hash,
    base: previous.end,
    bytes: to - previous.to,
    term: UNKNOWN_TERM,
    crc: UNKNOWN_CRC,
    previous,
  };
}

function hashOf(key: ListKey, previous: ListPrefix, { base, end, bytes, term, crc }: ListedBatch): number {
  const place = mix(mix(mix(mix(mix(HASH_SEED, key.salt), previous.hash), previous.count), previous.to), previous.end);
  return mix(mix(mix(mix(mix(place, base), end), bytes), term), crc) >>> 0;
}

/** The hash of `previous`, if `batch` extends it to `hash`. */
export function hashBefore(key: ListKey, previous: Omit<ListPrefix, 'hash'>, batch: ListedBatch, hash: number): number {
  const { base, end, bytes, term, crc } = batch;
  const mixed = [mix(HASH_SEED, key.salt), previous.count, previous.to, previous.end, base, end, bytes, term, crc];
  return mixed.reduceRight(unmix, hash) >>> 0;
}

/** The salt with which this entry is valid. */
export function impliedSalt({ hash, crc, term, bytes, end, base, previous }: ListEntry): number {
  const mixed = [HASH_SEED, previous.hash, previous.count, previous.to, previous.end, base, end, bytes, term, crc];
  return mixed.reduceRight(unmix, hash);
}

export function extended(key: ListKey, prefix: ListPrefix, batch: ListedBatch): ListPrefix {
  return { count: prefix.count + 1, to: prefix.to + batch.bytes, end: batch.end, hash: hashOf(key, prefix, batch) };
}

/** The entry at byte `at`, unchecked. */
export function readEntry(segmentBase: number, previous: ListPrefix, source: Buffer, at: number): ListEntry {
  const to = source.readUInt32BE(at);
  return {
    count: previous.count + 1,
    to,
    end: segmentBase + source.readUInt32BE(at + 8),
    hash: source.readUInt32BE(at + 20),
    base: segmentBase + source.readUInt32BE(at + 4),
    bytes: to - previous.to,
    term: source.readInt32BE(at + 12),
    crc: source.readUInt32BE(at + 16),
    previous,
  };
}

/** The prefix that ends in the entry at byte `at`, unchecked. */
export function readPrefix(key: ListKey, count: number, source: Buffer, at: number): ListPrefix {
  return {
    count,
    to: source.readUInt32BE(at),
    end: key.base + source.readUInt32BE(at + 8),
    hash: source.readUInt32BE(at + 20),
  };
}

/** Keeps no earlier entry alive. */
export function prefixOf({ count, to, end, hash }: ListPrefix): ListPrefix {
  return { count, to, end, hash };
}

export function isValidEntry(key: ListKey, entry: ListEntry): boolean {
  return entry.hash === hashOf(key, entry.previous, entry);
}

/** The lowest index whose value is above `limit`, or `length`. */
export function firstAbove(length: number, valueAt: (index: number) => number, limit: number): number {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (valueAt(middle) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

const NO_BYTES: Buffer = Buffer.alloc(0);

/** The encoded entries between two prefixes, in memory. */
export class EntryBuffer {
  readonly first: ListPrefix;
  last: ListPrefix;
  readonly #key: ListKey;
  #bytes = NO_BYTES;

  constructor(key: ListKey, first: ListPrefix) {
    this.#key = key;
    this.first = this.last = prefixOf(first);
  }

  get length(): number {
    return this.last.count - this.first.count;
  }

  /** Later calls do not change it. */
  get bytes(): Buffer {
    return this.#bytes.subarray(0, this.length * LIST_ENTRY_BYTES);
  }

  add(batch: ListedBatch): void {
    const at = this.length * LIST_ENTRY_BYTES;
    if (at === this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * at + LIST_ENTRY_BYTES);
    this.last = extended(this.#key, this.last, batch);
    this.#bytes.writeUInt32BE(this.last.to, at);
    this.#bytes.writeUInt32BE(batch.base - this.#key.base, at + 4);
    this.#bytes.writeUInt32BE(batch.end - this.#key.base, at + 8);
    this.#bytes.writeInt32BE(batch.term, at + 12);
    this.#bytes.writeUInt32BE(batch.crc, at + 16);
    this.#bytes.writeUInt32BE(this.last.hash, at + 20);
  }

  at(index: number): ListEntry {
    const at = index * LIST_ENTRY_BYTES;
    const previous =
      index === 0 ? this.first : readPrefix(this.#key, this.first.count + index, this.#bytes, at - LIST_ENTRY_BYTES);
    return readEntry(this.#key.base, previous, this.#bytes, at);
  }

  /** A copy of the entries between two of its prefixes. */
  between(first: ListPrefix, last: ListPrefix): EntryBuffer {
    const part = new EntryBuffer(this.#key, first);
    const byteOf = ({ count }: ListPrefix): number => (count - this.first.count) * LIST_ENTRY_BYTES;
    part.#bytes = Buffer.from(this.#bytes.subarray(byteOf(first), byteOf(last)));
    part.last = prefixOf(last);
    return part;
  }
}
