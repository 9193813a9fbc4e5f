/**
 * Damage that Kafka's batch format cannot show to a reader: its CRC covers neither the base offset nor the partition. After a
 * checkpoint, the segment's batch list shows it. See docs/internals/formats.md.
 */
import { BATCH_HEADER_SIZE, crc32c, intactHeader, nextBatch, readBatchHeader } from '../../storage/batch/index.ts';
import { UNCOVERED_BYTES } from '../../storage/segment/batch-header.ts';
import { copiesInLog, segmentsOf } from '../checkers/index.ts';
import type { PartitionLedger, StoredCopy } from '../checkers/index.ts';
import type { SimDisk } from '../sim/index.ts';
import type { ByteRange } from './copy-budget.ts';

/** Whether this bit is a low one of a base offset that only the batch's neighbours can contradict. */
export function shiftsBatch({ isCompacted }: PartitionLedger, bit: number): boolean {
  return isCompacted && bit >= 48 && bit < 64;
}

/** Whether flipping this bit of the batch gives it offsets that still lie between its intact neighbours. */
export function movesWithinGap(disk: SimDisk, partition: PartitionLedger, { batch }: StoredCopy, bit: number): boolean {
  if (!shiftsBatch(partition, bit)) return false;
  const base = Number(BigInt(batch.base) ^ (1n << BigInt(56 - 8 * (bit >> 3) + (bit & 7))));
  const batches = copiesInLog(disk, partition).map((copy) => copy.batch);
  const at = batches.indexOf(batch);
  const limit = batches[at + 1]?.base ?? partition.committed.at(-1)?.end ?? 0;
  return base >= (batches[at - 1]?.end ?? 0) && base + batch.end - batch.base <= limit;
}

/** Whether the bytes look like a batch at `base` whose offset or length has rotted, followed by a whole batch with the next offset. */
function leadsOn(bytes: Buffer, base: number): boolean {
  if (bytes.length < BATCH_HEADER_SIZE) return false;
  const { crc, lastOffsetDelta } = readBatchHeader(bytes);
  const nextOffset = Buffer.alloc(8);
  nextOffset.writeBigInt64BE(BigInt(base + lastOffsetDelta + 1));
  for (let at = bytes.indexOf(nextOffset, BATCH_HEADER_SIZE); at >= 0; at = bytes.indexOf(nextOffset, at + 1))
    if (nextBatch(bytes, at).kind === 'batch' && crc32c(bytes.subarray(UNCOVERED_BYTES, at)) === crc) return true;
  return false;
}

/** Whether `block`, written over `range`, leaves a whole batch where one of this log may begin, with an offset that may be right. */
export function passesForOwn(disk: SimDisk, partition: PartitionLedger, range: ByteRange, block: Uint8Array): boolean {
  const file = Buffer.from(disk.cachedBytes(range.path) ?? []);
  file.set(block, range.from);
  const fits = (at: number, base: number): boolean => {
    if (at < range.from || at >= range.to) return false;
    if (leadsOn(file.subarray(at, range.to), base)) return true;
    const next = nextBatch(file, at);
    if (next.kind !== 'batch') return false;
    // Two logs may have the same bytes after the block, so its last batch can be whole too.
    if (at + next.size > range.to && typeof intactHeader(file.subarray(at, at + next.size)) === 'string') return false;
    return partition.isCompacted || file.readBigInt64BE(at) === BigInt(base);
  };
  const first = segmentsOf(disk, partition).find(({ path }) => path === range.path)?.base ?? 0;
  if (fits(0, first)) return true;
  // The index still knows where a batch began that is damaged by now.
  let position = 0;
  for (const { base, bytes } of partition.isCompacted ? [] : partition.committed.filter((each) => each.base >= first)) {
    if (fits(position, base)) return true;
    position += bytes.length;
  }
  return copiesInLog(disk, partition).some(
    ({ path, from, to, batch }) => path === range.path && (fits(from, batch.base) || fits(to, batch.end)),
  );
}
