/** Orders the intact batches in damaged bytes. Where two runs contradict each other, the one with more bytes stays. Pure. */
import { firstAbove } from '../batch-list/list-entries.ts';
import type { Sighting } from '../log-integrity.ts';

/** Batches that touch in the file, with ascending offsets. */
export type Run = Pick<Sighting, 'base' | 'end' | 'from' | 'to' | 'markEdge'>;

export function continues(before: Run | undefined, after: Run | undefined): boolean {
  return before !== undefined && before.to === after?.from && before.end === after.base;
}

/** Call it in the order of the file. The number of runs follows the damage, not the number of batches. */
export function addBatch(runs: Run[], { base, end, from, to, markEdge }: Run, hasGaps: boolean): void {
  const join = (at: number): void => {
    const [first, second] = runs.slice(at);
    if (first && second) runs.splice(at, 2, { ...first, end: second.end, to: second.to });
  };
  runs.push({ base, end, from, to, markEdge });
  if (continues(runs.at(-2), runs.at(-1))) return join(runs.length - 2);
  // A rotted offset looks like a compaction gap. So the runs at both ends of a chain stay apart.
  const isLinked = (at: number): boolean =>
    runs.at(at - 1)?.to === runs.at(at)?.from && precedes(runs.at(at - 1), runs.at(at), hasGaps);
  if (runs.length >= 4 && [-1, -2, -3].every(isLinked)) join(runs.length - 3);
}

/** Ascending, by offset and by byte. */
export function inOrder(runs: readonly Run[], hasGaps: boolean): readonly Run[] {
  const kept: Run[] = [];
  for (const run of runs.toSorted((left, right) => bytesOf(right) - bytesOf(left))) {
    const at = firstAbove(kept.length, (index) => kept[index]?.from ?? 0, run.from);
    if (precedes(kept[at - 1], run, hasGaps) && precedes(run, kept[at], hasGaps)) kept.splice(at, 0, run);
  }
  return kept;
}

/** Whether one of these ascending runs has the batch. */
export function hasBatch(runs: readonly Run[], { from, to }: Run): boolean {
  const run = runs[firstAbove(runs.length, (at) => runs[at]?.to ?? 0, from)];
  return run !== undefined && run.from <= from && to <= run.to;
}

export function bytesOf({ from, to }: Pick<Run, 'from' | 'to'>): number {
  return to - from;
}

/** Without compaction, two runs have offsets between them exactly if they have bytes between them. A hole mark adds bytes. */
function precedes(before: Run | undefined, after: Run | undefined, hasGaps: boolean): boolean {
  if (before === undefined || after === undefined) return true;
  if (before.to > after.from || before.end > after.base) return false;
  return hasGaps || before.markEdge !== after.markEdge || (before.to === after.from) === (before.end === after.base);
}
