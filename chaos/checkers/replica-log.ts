/**
 * The whole log of one replica, as its node's storage reads it: batches with a checksum each. For comparing replicas.
 */
import { crc32c } from '../../storage/index.ts';
import {
  BATCH_HEADER_SIZE,
  isEmptyBatch,
  markerCoordinatorEpoch,
  readBatchHeader,
  readControlBatch,
  readRecords,
} from '../../storage/batch/index.ts';
import type { BatchHeader, LogRecord } from '../../storage/batch/index.ts';
import { decompressStream } from '../../storage/compression/index.ts';
import { byteCount } from '../../raft/index.ts';
import type { BatchPosition } from '../../raft/index.ts';
import { isForwardedBatch } from '../../src/message/index.ts';
import { isImportedProducer } from '../../src/partition/index.ts';
import type { Replica } from '../../src/replication/replica/index.ts';

/** Who wrote a batch, by its header. `epoch` is the wire's word for the life of a producer; it is no term. */
export interface BatchProducer {
  readonly id: number;
  readonly epoch: number;
  /** Of its first record; null: a control batch, which has none. */
  readonly sequence: number | null;
  /** Of a transaction, data or marker. */
  readonly transactional: boolean;
  /** Null: no marker. */
  readonly marker: { readonly committed: boolean; readonly coordinatorTerm: number | null } | null;
}

export interface LoggedBatch {
  readonly base: number;
  readonly end: number;
  readonly term: number;
  /** CRC32C of all bytes. */
  readonly sum: number;
  /** CRC32C of its records. */
  readonly recordsSum?: number;
  /** The one that the batch itself names. */
  readonly crc: number;
  /** It only takes up offsets: a repair keeps the end of a compacted segment with such a batch. */
  readonly isEmpty?: boolean;
  /** Null: written without one. */
  readonly producer: BatchProducer | null;
}

export interface WholeLog {
  readonly start: number;
  readonly end: number;
  readonly highWatermark: number;
  readonly batches: readonly LoggedBatch[];
}

const CHUNK = byteCount(1 << 20);
const RECORD_BYTES = 1 << 24;

function producerOf(header: BatchHeader, batch: Uint8Array): BatchProducer | null {
  const { producerId: id, producerEpoch: epoch, baseSequence, control, transactional } = header;
  // Forwarded and replayed batches share one producer id and have no sequences. Q5 and J5 check them.
  if (id < 0 || isForwardedBatch(header)) return null;
  const record = control ? readControlBatch(batch)?.[0] : undefined;
  const isMarker = record?.type === 'commit' || record?.type === 'abort';
  const marker = isMarker
    ? { committed: record.type === 'commit', coordinatorTerm: markerCoordinatorEpoch(record.body) }
    : null;
  return { id, epoch, sequence: control || baseSequence < 0 ? null : baseSequence, transactional, marker };
}

/** Reads from log start to log end; the world must run meanwhile. */
export async function readWholeLog(replica: Replica): Promise<WholeLog> {
  const { logStart: start, logEnd: end } = replica.log;
  // Taken with the end, because the log may grow during the read.
  const { highWatermark } = replica;
  const batches: LoggedBatch[] = [];
  await eachBatch(replica, ({ base, end: next, term }, its) => {
    const header = readBatchHeader(its);
    // A replica keeps no sequences of imported producers.
    const producer = isImportedProducer(header.producerId) ? null : producerOf(header, its);
    const recordsSum = crc32c(its.subarray(BATCH_HEADER_SIZE));
    batches.push({
      base,
      end: next,
      term,
      sum: crc32c(its),
      recordsSum,
      crc: header.crc,
      isEmpty: isEmptyBatch(its),
      producer,
    });
  });
  // A read skips what is trimmed meanwhile.
  if (replica.log.logStart !== start) return readWholeLog(replica);
  return { start, end, highWatermark, batches };
}

export interface LoggedRecords {
  /** Non-transactional records by offset. */
  readonly records: ReadonlyMap<number, LogRecord>;
  /** Records of committed transactions. */
  readonly committed: readonly LogRecord[];
}

/** Decodes the log's records, except those of aborted and open transactions. */
export async function readLoggedRecords(replica: Replica): Promise<LoggedRecords> {
  const records = new Map<number, LogRecord>();
  const committed: LogRecord[] = [];
  const open = new Map<number, readonly LogRecord[]>();
  await eachBatch(replica, (_position, batch) => {
    const header = readBatchHeader(batch);
    const pending = open.get(header.producerId) ?? [];
    const marker = producerOf(header, batch)?.marker ?? null;
    if (marker !== null) {
      if (marker.committed) committed.push(...pending);
      open.delete(header.producerId);
    }
    const read = header.control ? null : readRecords(batch, decompressStream, RECORD_BYTES);
    if (read?.kind !== 'records') return;
    if (header.transactional) open.set(header.producerId, [...pending, ...read.records]);
    else for (const record of read.records) records.set(record.offset, record);
  });
  return { records, committed };
}

async function eachBatch({ log }: Replica, visit: (position: BatchPosition, batch: Buffer) => void): Promise<void> {
  const { logStart: start, logEnd: end } = log;
  for (let at = start; at < end;) {
    const run = await log.read(at, { end, bytesMax: CHUNK, atLeastOne: true });
    const bytes = Buffer.concat(run.buffers);
    let position = 0;
    for (const batch of run.positions) {
      visit(batch, bytes.subarray(position, position + batch.bytes));
      position += batch.bytes;
      at = batch.end;
    }
    run.release();
    // What stood last was compacted away: nothing follows.
    if (run.positions.length === 0) break;
  }
}
