/** Reads a replica's log around its holes, for the {@link GapPlanner}. */
import { byteCount, offset, present } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import { batchBaseOffset } from '../../../storage/batch/index.ts';
import { batchesOf, covers } from '../../../storage/index.ts';
import type { Hole } from '../../../storage/index.ts';
import { GAP_OFFSETS_MAX } from '../../cluster/metadata/index.ts';
import type { Partition } from '../partition.ts';
import { GapPlanner } from './gap-planner.ts';
import type { GapPlan, LastBatch } from './gap-planner.ts';

const READ_BYTES = byteCount(1 << 20);

export function areWithin(holes: readonly Hole[], outer: readonly Hole[]): boolean {
  return holes.every((hole) => outer.some((range) => covers(range, hole)));
}

/** `foreign`: what the other replicas report as interrupted. Fails like {@link readAround}. */
export async function planGaps(
  partition: Partition,
  holes: readonly Hole[],
  foreign: readonly LastBatch[],
  hasUnasked: boolean,
): Promise<GapPlan | null> {
  const { producers, replica } = partition;
  producers.load();
  await new Promise<void>((resolve) => producers.whenSettled(resolve));
  return readAround(partition, holes, foreign, (planner) =>
    planner.finish(producers, hasUnasked && replica.log.compactedEnd > 0),
  );
}

/** The part of the plan from `base` on. Null if it needs a marker below that. */
export function planFrom({ gaps, withheld }: GapPlan, base: number): GapPlan | null {
  if (gaps.some((gap) => gap.base < base && gap.marker !== null)) return null;
  return { withheld, gaps: gaps.flatMap((gap) => (gap.end <= base ? [] : { ...gap, base: Math.max(gap.base, base) })) };
}

export function findInterrupted(partition: Partition): Promise<readonly LastBatch[] | null> {
  return readAround(partition, partition.replica.log.integrity.holes, [], ({ interrupted }) => interrupted);
}

/** Null if the leadership, the holes or the log start changed meanwhile. Rejects with `LogFailed`, also at new damage. */
async function readAround<T>(
  partition: Partition,
  holes: readonly Hole[],
  foreign: readonly LastBatch[],
  finish: (planner: GapPlanner) => T,
): Promise<T | null> {
  const { leading, replica, tier } = partition;
  const { log } = replica;
  const planner = new GapPlanner(partition.id.index);
  for (const each of tier !== null && tier.tieredEnd >= log.logStart ? tier.spanning : []) planner.addSpanning(each);
  const ahead = holes.toReversed();
  const isKept = ({ baseOffset }: LastBatch): boolean =>
    baseOffset >= log.logStart &&
    baseOffset < log.compactedEnd &&
    !holes.some(({ base, end }) => base <= baseOffset && baseOffset < end);
  const others = foreign.filter(isKept).sort((a, b) => b.baseOffset - a.baseOffset);
  const addForeignBelow = (end: number): void => {
    while ((others.at(-1)?.baseOffset ?? end) < end) planner.addForeign(present(others.pop(), 'a batch'));
  };
  // Retention gives up only the first holes.
  const kept = log.integrity.holes.find(({ base }) => base >= (holes.at(-1)?.end ?? 0));
  const readEnd = (): Offset => kept?.base ?? log.logEnd;
  for (
    let at = Math.max(log.logStart, tier?.tieredEnd ?? 0);
    at < readEnd() && (ahead.length > 0 || planner.needsMore);
  ) {
    addForeignBelow(at);
    const hole = ahead.at(-1);
    if (hole !== undefined && hole.end <= at) ahead.pop();
    else if (hole !== undefined && hole.base <= at) at = addLost(planner, partition, at, hole.end);
    else {
      const end = hole?.base ?? readEnd();
      const run = await log.read(offset(at), { end, bytesMax: READ_BYTES, atLeastOne: true, failsAtHole: true });
      for (const batch of batchesOf(run)) {
        addForeignBelow(batchBaseOffset(batch));
        planner.addBatch(batch);
      }
      run.release();
      if (partition.leading !== leading || at < log.logStart) return null;
      at = run.positions.at(-1)?.end ?? end;
    }
  }
  return areWithin(holes, log.integrity.holes) ? finish(planner) : null;
}

/** Adds as much of the range as one batch can replace, and returns where that ends. */
function addLost(planner: GapPlanner, partition: Partition, base: number, limit: number): number {
  const term = present(partition.termAt(base), 'the term of a hole');
  const change = partition.replica.core.log.voters.find((entry) => entry.base >= base);
  if (change?.base === base) {
    planner.addVoters(base, term, change.voters);
    return base + 1;
  }
  const end = Math.min(limit, base + GAP_OFFSETS_MAX, partition.endOfTerm(term)?.end ?? limit, change?.base ?? limit);
  planner.addHole(base, end, term);
  return end;
}
