/**
 * Shortens the evidence on a large segment, so that its size follows the damage and not the number of batches. Pure.
 *
 * Where no replica has damage and none contradicts another, the batches of a run are accepted or rejected together. They become one
 * entry, with a digest for its CRC. It conflicts with nothing, and the single batches at the ends of the run decide it.
 */
import type { ReportedBatch, Sighting } from '../log-integrity.ts';
import { areInConflict } from '../repair/batch-table.ts';
import { mix } from '../segment/mix.ts';
import type { Span } from '../spans.ts';

const MERGED_MIN = 8;

/** The CRC of a merged entry, extended by one batch. It starts as the CRC of the first. */
export function digestWith(digest: number, { base, crc }: Pick<ReportedBatch, 'base' | 'crc'>): number {
  return mix(mix(digest, base), crc) >>> 0;
}

/** The offsets of the batches that begin or end a run. A damaged header may claim any number, so only its first one counts. */
export function runEnds(batches: readonly (ReportedBatch | Sighting)[], hasGaps: boolean): readonly Span[] {
  const continues = (before?: ReportedBatch | Sighting, after?: ReportedBatch | Sighting): boolean => {
    if (before === undefined || after === undefined) return false;
    if (before.end !== after.base && !(hasGaps && before.end < after.base)) return false;
    if (!('from' in before && 'from' in after)) return true;
    return before.isIntact && after.isIntact && before.to === after.from && before.markEdge === after.markEdge;
  };
  return batches
    .filter((each, at) => !continues(batches[at - 1], each) || !continues(each, batches[at + 1]))
    .map((each) => ('from' in each && !each.isIntact ? { base: each.base, end: each.base + 1 } : each));
}

/** The batches that contradict another, or that may be another with a rotted offset. */
export function contested(batches: readonly ReportedBatch[], hasGaps: boolean): readonly Span[] {
  const found: Span[] = [];
  const byCrc = new Map<number, ReportedBatch>();
  let [previous, furthest]: (ReportedBatch | undefined)[] = [];
  for (const batch of batches.toSorted((left, right) => left.base - right.base)) {
    if (!batch.isOriginal && !batch.isDistinctive) continue;
    for (const other of [previous, furthest]) if (other && areInConflict(other, batch)) found.push(other, batch);
    const twin = byCrc.get(batch.crc);
    if (twin && twin.base !== batch.base) found.push(twin, batch);
    if (hasGaps && batch.isDistinctive) byCrc.set(batch.crc, batch);
    previous = batch;
    if (batch.end > (furthest?.end ?? 0)) furthest = batch;
  }
  return found;
}

/** @param isQuiet false for the offsets of all {@link runEnds} */
export function mergeRuns<Batch extends ReportedBatch>(
  batches: readonly Batch[],
  isQuiet: (span: Span) => boolean,
): Batch[] {
  const result: Batch[] = [];
  for (let at = 0, first = batches[0]; first !== undefined; first = batches[at]) {
    const from = at;
    let { end, crc, bytes } = first;
    at += 1;
    for (
      let next = isQuiet(first) ? batches[at] : undefined;
      next && isQuiet({ base: end, end: next.end });
      next = batches[at]
    )
      [end, crc, bytes, at] = [next.end, digestWith(crc, next), bytes + next.bytes, at + 1];
    const place = 'from' in first && { to: Number(first.from) + bytes, merged: at - from };
    if (at - from < MERGED_MIN) result.push(...batches.slice(from, at));
    else result.push({ ...first, ...place, end, crc, bytes, isOriginal: false, isDistinctive: false, lineage: null });
  }
  return result;
}
