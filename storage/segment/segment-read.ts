/**
 * Reading a run of batches from the segments: one pooled buffer, every CRC checked.
 *
 * Checking on every read costs a fifth of a nanosecond per byte and is what keeps damaged bytes from peers and
 * consumers (invariant D7). Offsets and term lie outside of a batch's CRC: they are compared with what is known of the
 * log without its files. A caller that cut the log meanwhile must throw the answer away and ask again.
 */
import type { Offset } from '../../raft/index.ts';
import { readListed } from '../batch-list/listed-read.ts';
import type { ReadLimit } from '../replica-log.ts';
import { readUnlisted } from '../unlisted/unlisted-read.ts';
import type { KnownTerms } from './batch-place.ts';
import { EMPTY_RUN } from './segment-run.ts';
import type { ReadHint, SegmentRun } from './segment-run.ts';
import type { SegmentSet } from './segment-set.ts';
import type { Segment } from './segment.ts';

/** The segment with the batch that contains or follows `from`; undefined when there is none. */
export function segmentFor(segments: readonly Segment[], from: number): Segment | undefined {
  let low = 0;
  let high = segments.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const segment = segments[middle];
    if (segment !== undefined && segment.end <= from) low = middle + 1;
    else high = middle;
  }
  return segments[low];
}

/** Batches from the one that contains or follows `from`, of one segment. Rejects with {@link DamageError} or the disk's error. */
export async function readSegments(
  set: SegmentSet,
  from: Offset,
  limit: ReadLimit,
  hint: ReadHint | null,
  terms: KnownTerms,
): Promise<SegmentRun> {
  const segment = segmentFor(set.segments, from);
  if (segment === undefined || segment.base >= limit.end) return { run: EMPTY_RUN, next: null };
  if (segment.list !== null) return readListed(set, segment, segment.list, from, limit, terms);
  return readUnlisted(set, segment, from, limit, hint, terms);
}
