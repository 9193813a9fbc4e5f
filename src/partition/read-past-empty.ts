/** A read for clients. kafkajs does not advance over a response without records, so empty batches come with the batches after them. */
import { byteCount } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { BATCH_HEADER_SIZE, isEmptyBatch } from '../../storage/batch/index.ts';
import { batchesOf } from '../../storage/index.ts';
import type { BatchRun, ReadLimit, ReplicaLog } from '../../storage/index.ts';

/** Extends `run`, which was read with `limit`, if it has only empty batches. Rejects like `ReplicaLog.read`. */
export function readPastEmpty(log: ReplicaLog, run: BatchRun, limit: ReadLimit): BatchRun | Promise<BatchRun> {
  if (run.bytes !== run.positions.length * BATCH_HEADER_SIZE) return run;
  const end = run.positions.at(-1)?.end ?? limit.end;
  return end < limit.end && batchesOf(run).every(isEmptyBatch) ? extend(log, run, end, limit) : run;
}

async function extend(log: ReplicaLog, run: BatchRun, from: Offset, limit: ReadLimit): Promise<BatchRun> {
  const empty = { positions: run.positions, buffers: [Buffer.concat(run.buffers)], bytes: run.bytes };
  run.release();
  const rest = { ...limit, bytesMax: byteCount(Math.max(1, limit.bytesMax - empty.bytes)) };
  const next = await readPastEmpty(log, await log.read(from, rest), rest);
  const release = (): void => next.release();
  // Records between the two may have been deleted meanwhile.
  if (from < log.logStart) return { ...empty, release };
  return {
    positions: [...empty.positions, ...next.positions],
    buffers: [...empty.buffers, ...next.buffers],
    bytes: byteCount(empty.bytes + next.bytes),
    release,
  };
}
