/**
 * An id row says that a message uses a deduplication id for a span of time. Rows have one encoding in claims, in the log and in
 * the index, so a follower stores them as it gets them. Lists of rows can be concatenated.
 *
 *   row:      hash, 3 × 4 bytes │ size of the details, 1 byte │ details
 *   details:  time, span, partition and offset as varints; none if it is the next offset of the row before, and otherwise the same
 */
import { varintSize, VarintCursor } from '../../../../storage/batch/index.ts';
import { Encoder } from '../index-store/index.ts';

export type IdRows = Uint8Array;

/**
 * 30 bits each. The last bit of `hashC` is set for a debounced message, which leaves 89 bits of hash. With 10 million ids, a new one
 * is mistaken for a duplicate with a probability of 2e-20.
 */
export interface HashedId {
  hashA: number;
  hashB: number;
  hashC: number;
}

export interface IdRow extends Readonly<HashedId> {
  /** The message's append time, and the length of its window or debounce time. */
  readonly time: number;
  readonly span: number;
  readonly partition: number;
  readonly offset: number;
}

export const NO_ROWS: IdRows = new Uint8Array(0);
const HASH_BYTES = 12;
export const HEAD_BYTES = HASH_BYTES + 1;

/** A job id has one of these instead of a window. Its row lasts until the owner finds that the job is gone. */
export const JOB_SPAN = 0;
export const RESUMED_JOB_SPAN = -1;
export const JOB_END = 2 ** 50;

export const isJob = ({ span }: IdRow): boolean => span <= JOB_SPAN;
export const endOf = (row: IdRow): number => (isJob(row) ? JOB_END : row.time + row.span);
export const isDebounced = ({ hashC }: IdRow): boolean => (hashC & 1) === 1;

/** Little-endian. */
export const wordAt = (bytes: Uint8Array, at: number): number =>
  (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24);

export class RowWriter {
  readonly #encoder: Encoder;
  #time = -1;
  #span = -1;
  #partition = -1;
  #offset = -1;

  constructor(expectedRows = 0) {
    this.#encoder = new Encoder(expectedRows * HEAD_BYTES + 64);
  }

  /** A view of the rows so far. */
  get rows(): IdRows {
    return this.#encoder.finish();
  }

  add({ hashA, hashB, hashC, time, span, partition, offset }: IdRow): void {
    const encoder = this.#encoder;
    encoder.word(hashA);
    encoder.word(hashB);
    encoder.word(hashC);
    const follows = offset === this.#offset + 1 && time === this.#time && span === this.#span;
    this.#offset = offset;
    if (follows && partition === this.#partition) return encoder.byte(0);
    encoder.byte(varintSize(time) + varintSize(span) + varintSize(partition) + varintSize(offset));
    for (const value of [time, span, partition, offset]) encoder.number(value);
    this.#time = time;
    this.#span = span;
    this.#partition = partition;
  }
}

/** Stands on one row at a time, so that no object is made for an id. */
export class RowReader implements IdRow {
  hashA = 0;
  hashB = 0;
  hashC = 0;
  time = 0;
  span = 0;
  partition = 0;
  offset = 0;
  /** Where the row starts. */
  position = -1;
  readonly #cursor: VarintCursor;

  constructor(rows: IdRows) {
    this.#cursor = new VarintCursor(rows, 0, rows.length);
  }

  /** Stands on the last row with this id that starts below `end`; null if there is none. */
  static find(rows: IdRows, { hashA, hashB, hashC }: HashedId, end = rows.length): RowReader | null {
    let found: RowReader | null = null;
    for (let at = 0, detailed = 0, since = 0; at < end; since += 1) {
      const detailBytes = rows[at + HASH_BYTES] ?? 0;
      if (detailBytes > 0) {
        detailed = at;
        since = 0;
      }
      if (
        rows[at] === (hashA & 0xff) &&
        wordAt(rows, at) === hashA &&
        wordAt(rows, at + 4) === hashB &&
        wordAt(rows, at + 8) === hashC
      ) {
        found = new RowReader(rows);
        found.#read(detailed);
        found.#read(at, since);
      }
      at += HEAD_BYTES + detailBytes;
    }
    return found;
  }

  /** False after the last row. */
  next(): boolean {
    const { position, end } = this.#cursor;
    if (position >= end) return false;
    this.#read(position);
    return true;
  }

  /** The row at `position` is `distance` rows after the current one. No row between them has details. */
  #read(position: number, distance = 1): void {
    const cursor = this.#cursor;
    const rows = cursor.bytes;
    this.position = position;
    this.hashA = wordAt(rows, position);
    this.hashB = wordAt(rows, position + 4);
    this.hashC = wordAt(rows, position + 8);
    this.offset += distance;
    cursor.position = position + HEAD_BYTES;
    if (rows[position + HASH_BYTES] === 0) return;
    this.time = cursor.varlong();
    this.span = cursor.varlong();
    this.partition = cursor.varint();
    this.offset = cursor.varlong();
  }
}
