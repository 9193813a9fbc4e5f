/**
 * Divides a large batch into blocks of whole records, so that one message can be read and checked without the rest.
 *
 * A map is made from bytes that have passed the batch's CRC, and keeps a CRC of each block. It lives only in memory.
 * The blocks of an uncompressed batch are ranges of the log. Those of any other batch are written to a spill file, as pieces:
 * a batch header, the length of the records as uint32, and the uncompressed records.
 */
import { assert, present } from '../../../../raft/index.ts';
import {
  allocKept,
  BATCH_HEADER_SIZE,
  crc32c,
  readBatchHeader,
  VarintCursor,
  walkRawRecords,
} from '../../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../../storage/batch/index.ts';
import { finish } from '../../../../storage/index.ts';
import type { BatchPlace } from '../../../../storage/index.ts';
import { recordAt } from './message-batch.ts';
import type { FoundMessage, MessageBatch } from './message-batch.ts';
import type { Spilled } from './spill-files.ts';

const PIECE_HEADER_SIZE = BATCH_HEADER_SIZE + 4;
/** Estimated heap bytes of a map, without its blocks. */
const MAP_BYTES = 800;
const BLOCK_ENTRY_BYTES = 16;

/** Records of one batch. `bytes` is only its header. */
interface Piece {
  readonly bytes: Uint8Array;
  readonly header: BatchHeader;
  readonly body: Uint8Array;
}

const pieceOf = (bytes: Uint8Array, body: Uint8Array): Piece => ({ bytes, header: readBatchHeader(bytes), body });

export class Block {
  readonly #pieces: readonly Piece[];

  constructor(pieces: readonly Piece[]) {
    this.#pieces = pieces;
  }

  message(offset: number): FoundMessage {
    for (const batch of this.#pieces) {
      const { header, body } = batch;
      for (const cursor = new VarintCursor(body, 0, body.length); cursor.position < body.length;) {
        const start = cursor.position;
        const end = cursor.varint() + cursor.position;
        cursor.skip(1);
        cursor.varlong();
        if (header.baseOffset + cursor.varint() === offset) return { record: recordAt(body, start, header), batch };
        cursor.position = end;
      }
    }
    assert(false, `offset ${offset} is not in its block`);
  }
}

/** Collects the first offset and the start of each block. */
class Boundaries {
  readonly firsts: number[] = [];
  readonly starts: number[] = [];
  readonly #blockBytes: number;

  constructor(blockBytes: number) {
    this.#blockBytes = blockBytes;
  }

  /** Returns whether the record at these bytes begins a block. */
  add(offset: number, from: number, to: number): boolean {
    if (to - (this.starts.at(-1) ?? -Infinity) <= this.#blockBytes) return false;
    this.firsts.push(offset);
    this.starts.push(from);
    return true;
  }
}

export class BatchMap implements BatchPlace {
  readonly base: number;
  position: number | null = null;
  /** Null: the blocks are in the log. */
  spilled: Spilled | null = null;
  /** Null if the blocks consist of pieces. */
  readonly #header: Uint8Array | null;
  readonly #firsts: Float64Array;
  /** The start and the CRC of each block, and then the end of the last. */
  readonly #blocks: Uint32Array;
  readonly #end: number;

  private constructor(base: number, end: number, bytes: Uint8Array, blocks: Boundaries, header: Uint8Array | null) {
    const { firsts, starts } = blocks;
    this.base = base;
    this.#end = end;
    this.#header = header;
    this.#firsts = Float64Array.from(firsts);
    this.#blocks = new Uint32Array(2 * starts.length + 1);
    for (const [index, start] of starts.entries()) {
      this.#blocks[2 * index] = start;
      this.#blocks[2 * index + 1] = crc32c(bytes.subarray(start, starts[index + 1]));
    }
    this.#blocks[2 * starts.length] = bytes.length;
  }

  /** For an uncompressed batch of the log. */
  static inLog({ bytes, header, body }: MessageBatch, blockBytes: number): BatchMap {
    const { baseOffset, recordCount, lastOffsetDelta } = header;
    const blocks = new Boundaries(blockBytes);
    finish(
      walkRawRecords(body, recordCount, ({ offsetDelta, from, to }) => {
        blocks.add(baseOffset + offsetDelta, BATCH_HEADER_SIZE + from, BATCH_HEADER_SIZE + to);
      }),
    );
    const ownHeader = new Uint8Array(bytes.subarray(0, BATCH_HEADER_SIZE));
    return new BatchMap(baseOffset, baseOffset + lastOffsetDelta + 1, bytes, blocks, ownHeader);
  }

  /** For a compressed batch, or the copies in a control record, which may interleave. The caller spills the bytes. */
  static ofPieces(base: number, batches: readonly MessageBatch[], blockBytes: number): readonly [BatchMap, Uint8Array] {
    const records: { readonly offset: number; readonly batch: MessageBatch; from: number; to: number }[] = [];
    for (const batch of batches)
      finish(
        walkRawRecords(batch.body, batch.header.recordCount, ({ offsetDelta, from, to }) => {
          records.push({ offset: batch.header.baseOffset + offsetDelta, batch, from, to });
        }),
      );
    records.sort((left, right) => left.offset - right.offset);
    const blocks = new Boundaries(blockBytes);
    const pieces: typeof records = [];
    let size = 0;
    for (const record of records) {
      const length = record.to - record.from;
      const last = blocks.add(record.offset, size, size + length) ? undefined : pieces.at(-1);
      const isContinued = last?.batch === record.batch && last.to === record.from;
      if (isContinued) last.to = record.to;
      else pieces.push(record);
      size += isContinued ? length : PIECE_HEADER_SIZE + length;
    }
    const bytes = allocKept(size);
    let at = 0;
    for (const { batch, from, to } of pieces) {
      bytes.set(batch.bytes.subarray(0, BATCH_HEADER_SIZE), at);
      bytes.writeUInt32BE(to - from, at + BATCH_HEADER_SIZE);
      bytes.set(batch.body.subarray(from, to), at + PIECE_HEADER_SIZE);
      at += PIECE_HEADER_SIZE + to - from;
    }
    return [new BatchMap(base, (records.at(-1)?.offset ?? 0) + 1, bytes, blocks, null), bytes];
  }

  get heapBytes(): number {
    return MAP_BYTES + BLOCK_ENTRY_BYTES * this.#firsts.length;
  }

  /** Of all its blocks. */
  get length(): number {
    return this.start(this.#firsts.length);
  }

  /** The index of the block with this offset. */
  blockOf(offset: number): number {
    let [low, high] = [0, this.#firsts.length - 1];
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.first(middle) <= offset) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** The first offset of a block. After the last block, the end of the offsets. */
  first(block: number): number {
    return this.#firsts[block] ?? this.#end;
  }

  /** The first byte of a block. After the last block, the end of the bytes. */
  start(block: number): number {
    return present(this.#blocks[2 * block], 'a block');
  }

  /** Null unless `bytes` are those that the map was made from. */
  check(block: number, bytes: Buffer): Block | null {
    if (crc32c(bytes) !== this.#blocks[2 * block + 1]) return null;
    if (this.#header !== null) return new Block([pieceOf(this.#header, bytes)]);
    const pieces: Piece[] = [];
    for (let at = 0; at < bytes.length;) {
      const end = at + PIECE_HEADER_SIZE + bytes.readUInt32BE(at + BATCH_HEADER_SIZE);
      pieces.push(pieceOf(bytes.subarray(at, at + BATCH_HEADER_SIZE), bytes.subarray(at + PIECE_HEADER_SIZE, end)));
      at = end;
    }
    return new Block(pieces);
  }
}
