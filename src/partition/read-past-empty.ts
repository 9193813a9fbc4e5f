/** A read for clients. kafkajs does not advance over a response without records, so empty batches come with the batches after them. */
import { byteCount, offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { BATCH_HEADER_SIZE } from '../../storage/batch/index.ts';
import type { BatchRun, ReadLimit, ReplicaLog } from '../../storage/index.ts';

const SEARCH_BYTES = byteCount(256 << 10);

/** Extends `run`, which was read with `limit`, if it has only empty batches. Rejects like `ReplicaLog.read`. */
export function readPastEmpty(log: ReplicaLog, run: BatchRun, limit: ReadLimit): BatchRun | Promise<BatchRun> {
  const end = endOfEmpty(run, limit);
  return end === null ? run : extend(log, run, end, limit);
}

/** Null if `run` has records, or nothing follows it. */
function endOfEmpty(run: BatchRun, limit: ReadLimit): Offset | null {
  if (run.bytes !== run.positions.length * BATCH_HEADER_SIZE) return null;
  const end = run.positions.at(-1)?.end ?? limit.end;
  return end < limit.end ? end : null;
}

/** Leaves out a long row of empty batches, which would not fit the response. */
async function readRecords(log: ReplicaLog, from: Offset, limit: ReadLimit): Promise<BatchRun> {
  for (let at = from; ;) {
    const run = await log.read(at, { ...limit, bytesMax: SEARCH_BYTES, atLeastOne: true });
    const end = endOfEmpty(run, limit);
    const first = run.positions.find(({ bytes }) => bytes > BATCH_HEADER_SIZE) ?? run.positions.at(-1);
    run.release();
    at = offset(Math.max(end ?? first?.base ?? at, log.logStart));
    if (end === null) return log.read(at, limit);
  }
}

async function extend(log: ReplicaLog, run: BatchRun, from: Offset, limit: ReadLimit): Promise<BatchRun> {
  const empty = { positions: run.positions, buffers: [Buffer.concat(run.buffers)], bytes: run.bytes };
  run.release();
  const rest = { ...limit, bytesMax: byteCount(Math.max(1, limit.bytesMax - empty.bytes)) };
  let next = await log.read(from, rest);
  const end = endOfEmpty(next, rest);
  if (end !== null && from >= log.logStart) {
    next.release();
    next = await readRecords(log, end, rest);
  }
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
