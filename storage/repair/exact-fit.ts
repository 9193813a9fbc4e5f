/** Tests whether unconfirmed batches are exactly what a hole still lacks. Another log's block almost never is. Pure. */
import type { Sighting } from '../log-integrity.ts';

/** A batch that some replica knows, or with no bytes a compaction gap. */
export type KnownSpan = Pick<Sighting, 'base' | 'end' | 'bytes'>;

/**
 * `known` must cover every offset of the hole. Without gaps, each of `unconfirmed` must also lie at the byte that follows from the
 * sizes of the later batches. The earlier ones may be below the log start.
 *
 * @param hole its `to` is null if the byte at which its last batch ends is unknown
 * @param known includes the members of `unconfirmed`
 */
export function fitsExactly(
  hole: Pick<Sighting, 'base' | 'end'> & { readonly to: number | null },
  known: readonly KnownSpan[],
  unconfirmed: readonly Sighting[],
  hasGaps: boolean,
): boolean {
  const places = new Map<KnownSpan, number>(unconfirmed.map((batch) => [batch, batch.to]));
  const inside = known.filter(({ base, end }) => base < hole.end && hole.base < end);
  let [reached, position, gapFrom] = [hole.end, hole.to ?? 0, Infinity];
  for (const span of inside.sort((left, right) => right.end - left.end || left.bytes - right.bytes)) {
    if (span.end < reached) return false;
    if (places.has(span) && (hasGaps ? gapFrom <= span.base : hole.to !== null && places.get(span) !== position))
      return false;
    if (span.bytes === 0) gapFrom = Math.min(gapFrom, span.base);
    if (span.base < reached) [reached, position] = [span.base, position - span.bytes];
  }
  return reached <= hole.base;
}
