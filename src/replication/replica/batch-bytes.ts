/**
 * The replication core's view of batch bytes: the copies that the log may keep, and the core's own control
 * batches (no-op of a new leader, voters), whose size must be known before their offsets are.
 */
import { byteCount, directoryId, nodeId } from '../../../raft/index.ts';
import type { BatchPosition, ByteCount, Control, Voter } from '../../../raft/index.ts';
import {
  BATCH_HEADER_SIZE,
  batchEndOffset,
  batchTerm,
  buildControlBatch,
  KEPT_CHUNK_BYTES,
  keptCopy,
  marksHole,
  readBatchHeader,
  readControlBatch,
  stampBatch as stamp,
} from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import type { ReceiveBuffers } from '../../../storage/index.ts';

/** A batch may pin this many times its own size. */
const PINNED_MOST = 4;

/**
 * The batch, or a copy of it when it is a small part of the chunk of memory that it came in: the log keeps the newest
 * batches of each partition and counts their bytes, and ten thousand idle partitions must not each hold on to the
 * 64 KiB or more that their last batch happened to come with.
 */
export function keepable(batch: Buffer, pool: ReceiveBuffers | null): Buffer {
  const chunk = batch.buffer.byteLength;
  if (chunk <= KEPT_CHUNK_BYTES || batch.length * PINNED_MOST >= chunk) return batch;
  if (pool?.reuses(batch.length) === true) {
    const reused = pool.take(batch.length);
    reused.set(batch);
    return reused;
  }
  return keptCopy(batch);
}

/** Puts base offset and term into a batch, in place; its CRC stays right. */
export const stampBatch = stamp;

/** The body is a list, so each voter carries the mark of a forced entry. */
export function encodeVoters(voters: readonly Voter[], forced?: true): Buffer {
  return Buffer.from(JSON.stringify(voters.map(({ node, directory }) => ({ node, directory, forced }))));
}

function decodeVoters(body: Uint8Array): Control {
  const stored = JSON.parse(Buffer.from(body).toString()) as readonly {
    readonly node: number;
    readonly directory: string;
    readonly forced?: true;
  }[];
  const voters = stored.map(({ node, directory }) => ({ node: nodeId(node), directory: directoryId(directory) }));
  return { kind: 'voters', voters, ...(stored[0]?.forced === true && { isForced: true }) };
}

/** What a batch says to the core: null unless it is one of the core's own. `batch` has been checked. */
export function controlOf(batch: Uint8Array, header: BatchHeader = readBatchHeader(batch)): Control | null {
  if (!header.control) return null;
  if (marksHole(header) && batch.length > BATCH_HEADER_SIZE) return decodeVoters(batch.subarray(BATCH_HEADER_SIZE));
  const record = readControlBatch(batch)?.[0];
  if (record?.type === 'leader-change') return { kind: 'no-op' };
  if (record?.type === 'voters') return decodeVoters(record.body);
  return null;
}

const NO_OP_BODY = new Uint8Array(2);

/** The control batch for `position`, stamped. `wallNow` in milliseconds since 1970. */
export function buildControl(position: BatchPosition, wallNow: number): Buffer {
  const { control } = position;
  const body = control?.kind === 'voters' ? encodeVoters(control.voters, control.isForced) : NO_OP_BODY;
  const batch = buildControlBatch({
    type: control?.kind === 'voters' ? 'voters' : 'leader-change',
    body,
    timestamp: wallNow,
  });
  stampBatch(batch, position.base, position.term);
  return Buffer.from(batch.buffer, batch.byteOffset, batch.byteLength);
}

/** The position of a stored batch. */
export function positionOf(batch: Uint8Array): BatchPosition {
  const { baseOffset } = readBatchHeader(batch);
  const bytes: ByteCount = byteCount(batch.length);
  return {
    base: baseOffset as BatchPosition['base'],
    end: batchEndOffset(batch),
    term: batchTerm(batch),
    bytes,
    control: controlOf(batch),
  };
}
