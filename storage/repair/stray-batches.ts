/** Finds the batches that a misdirected write has put elsewhere in their log. Such a copy may be the last. */
import type { Sighting } from '../log-integrity.ts';
import { segmentFor } from '../segment/segment-read.ts';
import type { Segment } from '../segment/segment.ts';
import { isInHole, isListed, isUnproven, searchHoles } from './hole-search.ts';
import type { RepairedLog } from './repaired-log.ts';

/** An intact batch in a hole, which may be a copy of one that belongs in `home`. */
interface Stray {
  readonly batch: Sighting;
  readonly home: Segment;
}

/** Surveys the places where the strays in `segment` belong. Resolves to the other segments that lack one of them. */
export async function surveyStrayHomes({ log, holes }: RepairedLog, segment: Segment): Promise<readonly Segment[]> {
  const strays = await straysIn(log, segment);
  for (const home of new Set(strays.map((each) => each.home))) {
    const unread = strays.filter((each) => each.home === home && !isInHole(home, each.batch));
    const from = unread.reduce((least, { batch }) => Math.min(least, batch.base), Infinity);
    const until = unread.reduce((most, { batch }) => Math.max(most, batch.end), 0);
    if (from < until) await holes.survey(home, { from, isUncached: true, visit: ({ end }) => end < until });
  }
  const wanted = strays.filter(({ batch, home }) => home !== segment && isInHole(home, batch));
  return [...new Set(wanted.map(({ home }) => home))];
}

/** Those in the bytes that a fill would overwrite, apart from the batches that this segment lacks. */
async function straysIn(log: RepairedLog['log'], segment: Segment): Promise<readonly Stray[]> {
  const strays: Stray[] = [];
  for (const batch of await searchHoles(log, segment)) {
    const home =
      batch.isIntact && batch.end > log.facts.logStart ? segmentFor(log.set.segments, batch.base) : undefined;
    if (home?.list == null || isInHole(segment, batch)) continue;
    if (
      home === segment &&
      segment.holes.some(({ kind, from, to }) => kind === 'mark' && from <= batch.from && batch.to <= to)
    )
      continue;
    const [entry] = await home.list.find('end', batch.base);
    if (entry !== undefined && (isListed({ batch, entry }) || isUnproven({ batch, entry })))
      strays.push({ batch, home });
  }
  return strays;
}
