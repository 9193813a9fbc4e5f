/** Accepted losses below the local start. Only the metadata has their gaps: the store is not rewritten. */
import { Buffer } from 'node:buffer';
import { byteCount, offset, term } from '../../../raft/index.ts';
import { gapsOf, partitionTier } from '../../cluster/metadata/index.ts';
import type { Gap, MetadataImage } from '../../cluster/metadata/index.ts';
import { gapBatch } from '../../partition/index.ts';
import type { TierRun } from '../../partition/index.ts';
import type { TierPlace } from '../format/index.ts';

/** The offsets `[base, end)`. */
export interface Span {
  readonly base: number;
  readonly end: number;
}

/** The parts of `span` that no gap covers. The gaps ascend. */
export function outsideGaps({ base, end }: Span, gaps: readonly Gap[]): readonly Span[] {
  const parts: Span[] = [];
  let at = base;
  for (const gap of gaps) {
    if (gap.end <= at || gap.base >= end) continue;
    if (gap.base > at) parts.push({ base: at, end: gap.base });
    at = gap.end;
  }
  return at < end ? [...parts, { base: at, end }] : parts;
}

/** Whether some records of `span` have been neither deleted nor given up. */
export function isNeeded(image: MetadataImage, place: TierPlace & { readonly topicId: string }, span: Span): boolean {
  const tier = partitionTier(image, place.topicId, place.partition);
  if (tier?.tierId !== place.tierId) return false;
  const gaps = gapsOf(image.topicsById.get(place.topicId), place.partition);
  return outsideGaps({ base: Math.max(span.base, tier.logStart), end: span.end }, gaps).length > 0;
}

/**
 * A read of one gap. Clients apply a list of aborted transactions only to the response that it came in, so a lost marker does
 * no harm as long as no response has records from both sides of a gap.
 */
export function gapRun(gap: Gap): TierRun {
  const batch = Buffer.from(gapBatch(gap));
  const bytes = byteCount(batch.length);
  const position = { base: offset(gap.base), end: offset(gap.end), term: term(gap.term), bytes, control: null };
  return {
    kind: 'run',
    run: { positions: [position], buffers: [batch], bytes, release: () => undefined },
    aborted: [],
  };
}
