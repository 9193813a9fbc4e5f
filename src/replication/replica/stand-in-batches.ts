/** Batches that a leader sends in place of stored ones: hole marks, and parts of gaps. */
import { offset, termBefore } from '../../../raft/index.ts';
import type { CoreState, Offset } from '../../../raft/index.ts';
import { BATCH_HEADER_SIZE, clipEmptyBatch, holeMark, isEmptyBatch } from '../../../storage/batch/index.ts';
import type { BatchRun, OffsetRange } from '../../../storage/index.ts';
import { encodeVoters, positionOf } from './batch-bytes.ts';

/**
 * A hole mark for the first term of `hole` from `from` on, so that a follower can pass it. Null if the hole is not committed.
 * A follower must not miss a change of voters, so that gets a mark of its own, with the voters as its body.
 */
export function holeMarkRun(core: CoreState, from: Offset, hole: OffsetRange): BatchRun | null {
  const base = Math.max(from, hole.base);
  const change = core.log.voters.find((entry) => entry.base >= base);
  const voters = change?.base === base ? encodeVoters(change.voters) : undefined;
  const termEnd = core.log.terms.find(({ start }) => start > base)?.start ?? Infinity;
  const end = offset(voters === undefined ? Math.min(hole.end, termEnd, change?.base ?? Infinity) : base + 1);
  if (base < core.log.start || end > core.highWatermark) return null;
  const term = termBefore(core, end);
  return term === null ? null : runOf(holeMark({ base, end }, term, -1, voters));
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
