/**
 * Tells a producer's retry from a new batch with the same sequences.
 *
 * After a lost response, kafkajs takes its sequence back and may retry on another partition. Its next records for this one then
 * look like a retry. Only keys, values and headers count, because kafkajs stamps and compresses each attempt anew. A record that
 * the log has lost or removed counts as equal. So does one that only adds headers, because sarama runs its interceptors again for
 * a retry.
 */
import { byteCount, offset } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import {
  BATCH_HEADER_SIZE,
  readBatchHeader,
  storedRecords,
  VarintCursor,
  walkRawRecords,
} from '../../../storage/batch/index.ts';
import type { RawRecord } from '../../../storage/batch/index.ts';
import { RangeDamaged } from '../../../storage/index.ts';
import type { BatchRun, ReadLimit, Steps } from '../../../storage/index.ts';
import type { Replica } from '../../replication/replica/index.ts';
import type { PartitionRefusal } from '../outcome.ts';
import type { ProducerBatch } from '../producers/producer.ts';

export type RunSteps = <Result>(steps: Steps<Result>) => Result | Promise<Result>;

type StoredRun = { readonly kind: 'run'; readonly run: BatchRun } | PartitionRefusal;

export interface ComparedPartition {
  readonly replica: Replica;
  readonly firstOffset: Offset;
  readStore(
    from: number,
    limit: ReadLimit,
    reader: { readonly name: string; readonly isSampling: boolean },
  ): StoredRun | Promise<StoredRun>;
}

/** Null: the batch differs from every stored one with its sequences. */
export type Original = ProducerBatch | null;

/**
 * The first of `candidates` that `batch` may repeat. Answers at once if that takes no disk read and little work. Rejects with
 * the failure of the log, or of the store if only that has the candidate.
 */
export function findOriginal(
  partition: ComparedPartition,
  batch: Buffer,
  [candidate, ...others]: readonly ProducerBatch[],
  run: RunSteps,
): Original | Promise<Original> {
  if (candidate === undefined) return null;
  if (candidate.base < partition.firstOffset) return candidate;
  const { log } = partition.replica;
  const decide = (isNew: boolean): Original | Promise<Original> =>
    isNew ? findOriginal(partition, batch, others, run) : candidate;
  const compare = ({ positions, buffers }: BatchRun): Original | Promise<Original> => {
    const [position] = positions;
    if (position?.base !== candidate.base) return candidate;
    const isNew = run(differs(Buffer.concat(buffers, position.bytes), batch));
    return isNew instanceof Promise ? isNew.then(decide) : decide(isNew);
  };
  const limit = { end: offset(candidate.end), bytesMax: byteCount(1), atLeastOne: true, failsAtHole: true };
  const isOnlyTiered = (): boolean => partition.firstOffset <= candidate.base && candidate.base < log.logStart;
  const compareTiered = (): Promise<Original> => withTieredRun(partition, candidate.base, limit, compare);
  if (isOnlyTiered()) return compareTiered();
  const read = log.read(offset(candidate.base), limit);
  if (!(read instanceof Promise)) return compare(read);
  return read.then(
    (found) => (isOnlyTiered() ? compareTiered() : compare(found)),
    (error: unknown) => {
      if (isOnlyTiered()) return compareTiered();
      if (error instanceof RangeDamaged) return candidate;
      throw error;
    },
  );
}

async function withTieredRun(
  partition: ComparedPartition,
  from: number,
  limit: ReadLimit,
  use: (run: BatchRun) => Original | Promise<Original>,
): Promise<Original> {
  const stored = await partition.readStore(from, limit, { name: '', isSampling: true });
  if (stored.kind !== 'run')
    throw new Error(`cannot compare with the batch at ${from}: ${'reason' in stored ? stored.reason : stored.kind}`);
  try {
    return await use(stored.run);
  } finally {
    stored.run.release();
  }
}

/** Whether a record of `stored` is not the one at its place in `sent`. */
function* differs(stored: Buffer, sent: Buffer): Steps<boolean> {
  if (stored.subarray(BATCH_HEADER_SIZE).equals(sent.subarray(BATCH_HEADER_SIZE))) return false;
  const [storedHeader, sentHeader] = [readBatchHeader(stored), readBatchHeader(sent)];
  // A gap or a hole mark may have taken its place.
  if (storedHeader.control || storedHeader.producerId !== sentHeader.producerId) return false;
  const storedBytes = yield* storedRecords(stored, storedHeader);
  const sentBytes = yield* storedRecords(sent, sentHeader);
  if (storedBytes === null || sentBytes === null) return false;
  // Admission has checked that the offset deltas of a client's batch count from 0.
  const [starts, ends] = [new Uint32Array(sentHeader.recordCount), new Uint32Array(sentHeader.recordCount)];
  yield* walkRawRecords(sentBytes, sentHeader.recordCount, (record) => {
    starts[record.offsetDelta] = contentStart(sentBytes, record);
    ends[record.offsetDelta] = record.to;
  });
  let hasOther = false;
  const isWhole = yield* walkRawRecords(storedBytes, storedHeader.recordCount, (record) => {
    const own = storedBytes.subarray(contentStart(storedBytes, record), record.to);
    hasOther ||= !mayRepeat(own, sentBytes.subarray(starts[record.offsetDelta], ends[record.offsetDelta]));
  });
  return isWhole && hasOther;
}

/** Whether `sent` has the key and value of `stored`, and begins with its headers. Both start at the offset delta. */
function mayRepeat(stored: Uint8Array, sent: Uint8Array): boolean {
  const [own, other] = [divide(stored), divide(sent)];
  return (
    Buffer.compare(own.body, other.body) === 0 &&
    Buffer.compare(own.headers, other.headers.subarray(0, own.headers.length)) === 0
  );
}

/** Divides a record's content at its header count. */
function divide(content: Uint8Array): { readonly body: Uint8Array; readonly headers: Uint8Array } {
  const cursor = new VarintCursor(content, 0, content.length);
  cursor.varint();
  // The key and the value. A size of -1 means null.
  cursor.skip(Math.max(0, cursor.varint()));
  cursor.skip(Math.max(0, cursor.varint()));
  const body = content.subarray(0, cursor.position);
  cursor.varint();
  return { body, headers: content.subarray(cursor.position) };
}

/** The position after the record's length, attributes and timestamp. */
function contentStart(bytes: Uint8Array, { from, to }: RawRecord): number {
  const cursor = new VarintCursor(bytes, from, to);
  cursor.varint();
  cursor.skip(1);
  cursor.varlong();
  return cursor.position;
}
