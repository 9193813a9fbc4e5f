/** Finds the batches that a misdirected write has put elsewhere in their log. Such a copy may be the last. */
import type { Sighting } from '../log-integrity.ts';
import { segmentFor } from '../segment/segment-read.ts';
import type { Segment } from '../segment/segment.ts';
import { isInHole, isListed, isUnproven, searchHoles, withEntries } from './hole-search.ts';
import type { RepairedLog } from './repaired-log.ts';

/** Whether its holes have intact batches that another segment lacks. Ask just before they are overwritten. */
export async function hasLastCopies(target: RepairedLog, segment: Segment): Promise<boolean> {
  return segment.list !== null && (await surveyStrayHomes(target, segment)).length > 0;
}

/** Surveys the places where the strays in `segment` belong. Resolves to the other segments that lack one of them. */
export async function surveyStrayHomes(target: RepairedLog, segment: Segment): Promise<readonly Segment[]> {
  const { log, holes } = target;
  const lacking = new Set<Segment>();
  const search = await searchHoles(target, segment);
  for await (const found of search.sections((section) => !isInHole(search, section)))
    for (const [home, batches] of byHome(log, segment, found)) {
      const entered = await withEntries(home, batches);
      const strays = entered.filter((each) => isListed(each) || isUnproven(each)).map(({ batch }) => batch);
      const unread = strays.filter((batch) => !isInHole(home, batch));
      const from = unread.reduce((least, { base }) => Math.min(least, base), Infinity);
      const until = unread.reduce((most, { end }) => Math.max(most, end), 0);
      if (from < until) await holes.survey(home, { from, isUncached: true, visit: ({ end }) => end < until });
      if (home !== segment && strays.some((batch) => isInHole(home, batch))) lacking.add(home);
    }
  return [...lacking];
}

/** The intact batches that a fill would overwrite, by the segment that has their offsets. Leaves out those that `segment` lacks. */
function byHome(
  log: RepairedLog['log'],
  segment: Segment,
  found: readonly Sighting[],
): ReadonlyMap<Segment, readonly Sighting[]> {
  const homes = new Map<Segment, Sighting[]>();
  const isInMark = (batch: Sighting): boolean =>
    segment.holes.some(({ kind, from, to }) => kind === 'mark' && from <= batch.from && batch.to <= to);
  for (const batch of found) {
    const home =
      batch.isIntact && batch.end > log.facts.logStart ? segmentFor(log.set.segments, batch.base) : undefined;
    if (home === undefined || isInHole(segment, batch) || (home === segment && isInMark(batch))) continue;
    if (homes.get(home)?.push(batch) === undefined) homes.set(home, [batch]);
  }
  return homes;
}
