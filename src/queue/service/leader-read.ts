/** Reads a range of committed records at a partition's leader, as a consumer with isolation `read_committed` sees them. */
import { byteCount } from '../../../raft/index.ts';
import type { LogRecord } from '../../../storage/batch/index.ts';
import { decompressedBytesMax } from '../../../storage/compression/index.ts';
import { openBatches } from '../../client/index.ts';
import type { Partition } from '../../partition/index.ts';
import { payloadBytes } from '../engine/message/index.ts';
import { errorOfRefusal } from './leader-publish.ts';
import type { RecordRange, StoredMessage } from './messages.ts';
import type { ReadOptions } from './queue-service.ts';
import { ok, queueError } from './result.ts';
import type { Result } from './result.ts';

/** Most payload bytes in one response or one relayed item, unless a single message is larger. */
export const RESPONSE_BYTES_MAX = 4 << 20;

export function storedMessage(partition: number, { offset, timestamp, key, value, headers }: LogRecord): StoredMessage {
  return { partition, offset, timestamp, key, value, headers };
}

export async function readRange(partition: Partition, options: ReadOptions): Promise<Result<RecordRange>> {
  // A new leader's high watermark may be behind what was committed.
  const latest = partition.latest();
  if (typeof latest !== 'number' && options.from >= partition.highWatermark) return errorOfRefusal(latest);
  const from = Math.max(partition.firstOffset, Math.min(options.from, partition.highWatermark));
  let room = Math.min(options.bytesMax ?? 1 << 20, RESPONSE_BYTES_MAX);
  const view = { term: null, lastFetchedTerm: null, isolation: 'committed' } as const;
  const read = await partition.read(from, byteCount(room), true, view);
  if (read.kind === 'diverged') return queueError('unavailable', 'the log has diverged');
  if (read.kind !== 'read') return errorOfRefusal(read);
  const bytes = Buffer.concat(read.run?.buffers ?? []);
  read.run?.release();
  const batchBytesMax = decompressedBytesMax(bytes.length);
  const opened = openBatches(bytes, { from, aborted: read.aborted ?? [], batchBytesMax });
  if (opened.unreadable !== null && opened.position === from)
    return queueError('invalid', `the batch at offset ${from} cannot be read: ${opened.unreadable}`);
  const end = opened.records.findIndex(
    (record, index) => index >= options.max || ((room -= payloadBytes(record)) < 0 && index > 0),
  );
  const records = opened.records.slice(0, end < 0 ? undefined : end);
  return ok({
    records: records.map((record) => storedMessage(partition.id.index, record)),
    next: opened.records[end]?.offset ?? opened.position,
    logStart: read.logStart,
    highWatermark: read.highWatermark,
  });
}
