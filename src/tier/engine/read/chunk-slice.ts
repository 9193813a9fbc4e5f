/** Cuts the batches for one read out of a chunk, which its digest has shown to be whole batches. */
import { Buffer } from 'node:buffer';
import { byteCount, offset, term } from '../../../../raft/index.ts';
import type { BatchPosition } from '../../../../raft/index.ts';
import { BATCH_HEADER_SIZE, batchEndOffset, readBatchHeader } from '../../../../storage/batch/index.ts';
import type { BatchRun, ReadLimit } from '../../../../storage/index.ts';

const LENGTH_AT = 8;
const LENGTH_END = 12;

const sizeAt = (contents: Buffer, at: number): number => contents.readInt32BE(at + LENGTH_AT) + LENGTH_END;

/**
 * Like `ReplicaLog.read`, but leading empty batches come with the batch after them whatever the limit.
 * The run is a copy: a view would keep the whole chunk in memory for as long as a slow client leaves it unread.
 */
export function sliceChunk(contents: Buffer, from: number, limit: ReadLimit): BatchRun {
  let first = 0;
  while (first < contents.length && batchEndOffset(contents.subarray(first, first + BATCH_HEADER_SIZE)) <= from)
    first += sizeAt(contents, first);
  const positions: BatchPosition[] = [];
  let bytes = 0;
  while (first + bytes < contents.length) {
    const { baseOffset, lastOffsetDelta, size, term: batchTerm } = readBatchHeader(contents, first + bytes);
    const end = offset(baseOffset + lastOffsetDelta + 1);
    const isNeeded = limit.atLeastOne && bytes === positions.length * BATCH_HEADER_SIZE;
    if (end > limit.end || (bytes + size > limit.bytesMax && !isNeeded)) break;
    positions.push({ base: offset(baseOffset), end, term: term(batchTerm), bytes: byteCount(size), control: null });
    bytes += size;
  }
  const buffers = bytes === 0 ? [] : [Buffer.from(contents.subarray(first, first + bytes))];
  return { positions, buffers, bytes: byteCount(bytes), release: () => undefined };
}
