/** Batches that a leader sends in place of stored ones: hole marks, and parts of gaps. */
import { offset, termBefore } from '../../../raft/index.ts';
import type { CoreState, Offset } from '../../../raft/index.ts';
import { BATCH_HEADER_SIZE, clipEmptyBatch, holeMark, isEmptyBatch } from '../../../storage/batch/index.ts';
import type { BatchRun, OffsetRange } from '../../../storage/index.ts';
import { positionOf } from './batch-bytes.ts';

/**
 * A hole mark for the first term of `hole` from `from` on, so that a follower can pass it. Null if the hole is not committed, or
 * contains a change of voters, which the follower must not miss.
 */
export function holeMarkRun(core: CoreState, from: Offset, hole: OffsetRange): BatchRun | null {
  const base = Math.max(from, hole.base);
  const end = offset(Math.min(hole.end, core.log.terms.find(({ start }) => start > base)?.start ?? Infinity));
  if (base < core.log.start || end > core.highWatermark) return null;
  if (core.log.voters.some((entry) => base <= entry.base && entry.base < end)) return null;
  const term = termBefore(core, end);
  return term === null ? null : runOf(holeMark({ base, end }, term, -1));
}

/** A follower's log may end inside a gap. It then gets the rest of that gap. */
export function fromInsideGap(run: BatchRun, from: Offset): BatchRun {
  const [first] = run.positions;
  if (first === undefined || first.base >= from || first.bytes !== BATCH_HEADER_SIZE) return run;
  const batch = Buffer.concat(run.buffers, BATCH_HEADER_SIZE);
  if (!isEmptyBatch(batch)) return run;
  run.release();
  return runOf(clipEmptyBatch(batch, { base: from, end: first.end }));
}

function runOf(batch: Buffer): BatchRun {
  const position = positionOf(batch);
  return { positions: [position], buffers: [batch], bytes: position.bytes, release: () => undefined };
}
