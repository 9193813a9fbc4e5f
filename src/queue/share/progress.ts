/**
 * Ties a share group's stored progress to the log that it was made on.
 *
 * The progress lives in another topic, so truncating the data does not truncate it. After an unclean election, new records reuse
 * offsets that it calls finished. It therefore names the terms of the data, and a leader truncates it where its own log diverges.
 */
import type { ShareConfig } from '../../cluster/metadata/index.ts';
import type { ShareProgress } from '../../kafka-wire/index.ts';
import type { Partition, PartitionRefusal } from '../../partition/index.ts';

/** If a log shares none of these terms, the group starts again at the log start. */
const TERMS_KEPT = 8;

/** The newest terms of the records below `end`, newest first. */
export function termsBelow(partition: Partition, end: number): ShareProgress['terms'] {
  const terms = [{ term: partition.termBefore(Math.max(end, partition.firstOffset)) ?? 0, end }];
  for (let last = terms[0]; last !== undefined && last.term > 0 && terms.length < TERMS_KEPT; last = terms.at(-1)) {
    const earlier = partition.endOfTerm(last.term - 1);
    if (earlier === null || earlier.end <= partition.firstOffset) break;
    terms.push(earlier);
  }
  return terms;
}

/** The part of `progress` that is about records in this log. */
export function fitProgress(
  progress: ShareProgress,
  log: Pick<Partition, 'endOfTerm' | 'firstOffset' | 'highWatermark'>,
): Omit<ShareProgress, 'terms'> {
  const end = Math.max(log.firstOffset, Math.min(sharedEnd(progress, log), log.highWatermark));
  const unfinished = progress.unfinished.flatMap(({ first, count, attempts }) => {
    const [from, to] = [Math.max(first, log.firstOffset), Math.min(first + count, end)];
    return from < to ? [{ first: from, count: to - from, attempts }] : [];
  });
  return { end, unfinished };
}

/** Two logs with records of one term are equal up to the earlier of that term's two ends. */
function sharedEnd({ end, terms }: ShareProgress, log: Pick<Partition, 'endOfTerm'>): number {
  if (terms.length === 0) return end;
  for (const stored of terms) {
    const own = log.endOfTerm(stored.term);
    if (own?.term === stored.term) return Math.min(stored.end, own.end);
  }
  return 0;
}

/** The offset at which a group without state starts. */
export async function resetOffset(
  partition: Partition,
  reset: ShareConfig['offsetReset'],
  wallNow: number,
): Promise<number | PartitionRefusal> {
  const { highWatermark, firstOffset } = partition;
  if (reset === 'earliest') return firstOffset;
  if (reset === 'latest') return highWatermark;
  const found = await partition.findTimestamp(Math.max(0, wallNow - reset), highWatermark);
  return found !== null && 'kind' in found ? found : (found?.offset ?? highWatermark);
}
