/** Asks the replicas what they know of the batches of a segment. */
import { firstAbove } from '../batch-list/list-entries.ts';
import type { Donor, OffsetRange, ReportedBatch, Sighting } from '../log-integrity.ts';
import { askForReports, reportBatches } from '../repair/batch-reports.ts';
import type { RangeReport } from '../repair/batch-reports.ts';
import { BatchTable } from '../repair/batch-table.ts';
import { describeHole, foundIn, isUnproven, near, overlapping } from '../repair/hole-search.ts';
import type { HoleSearch } from '../repair/hole-search.ts';
import { RepairAbandoned } from '../repair/repaired-log.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import type { Segment } from '../segment/segment.ts';
import { without } from '../spans.ts';
import type { Span } from '../spans.ts';
import type { Evidence, ReplicaHole } from './claims.ts';
import { contested, mergeRuns, runEnds } from './merged-runs.ts';

/** With more headers in memory, runs that contradict each other are merged too, and compared at their ends. */
const CONTESTED_HEADERS_MAX = 1 << 17;
const HEADERS_MAX = 1 << 20;

/** What the replicas know of some of the segment's offsets. */
interface Part extends OffsetRange {
  readonly holes: readonly ReplicaHole[];
  /** Each is ascending. */
  readonly lists: readonly (readonly ReportedBatch[])[];
  readonly served: readonly Span[];
}

export interface GatheredEvidence extends Evidence {
  /** This replica's headers, in the order of the file. */
  readonly own: readonly Sighting[];
  /** Then `holes` leaves them out. */
  readonly isForeign: boolean;
}

/** In a large segment, an entry may be a merged run. Rejects with {@link RepairAbandoned} if there are still too many. */
export async function gatherEvidence(
  target: RepairedLog,
  segment: Segment,
  search: HoleSearch,
  donors: readonly Donor[],
): Promise<GatheredEvidence> {
  const { log } = target;
  const parts = await gatherParts(target, segment, search, donors);
  const holes = joinHoles(parts.flatMap((part) => part.holes));
  const theirs = holes.filter(({ replica }) => replica > 0);
  const own = holes.flatMap((hole) => (hole.replica === 0 ? hole.found : []));
  const found = theirs.flatMap((hole) => hole.found);
  // The group record names the last batch.
  const last = own.concat(found).filter(({ end, crc }) => end === segment.end && crc === segment.lastCrc);
  const intactLast = last.filter(({ isIntact }) => isIntact);
  const entries = parts.flatMap(({ lists }) => lists.flat()).concat(intactLast.length > 0 ? intactLast : last);
  // The whole file may be another log's, unless one of its batches is known elsewhere.
  const known = segment.isDoubted ? new BatchTable(entries.concat(found)) : null;
  const isForeign = known !== null && !own.some((batch) => batch.isDistinctive && known.has(batch));
  return {
    base: segment.base,
    end: segment.end,
    logStart: log.facts.logStart,
    hasGaps: log.set.hasGaps,
    holes: isForeign ? theirs : holes,
    listed: entries,
    served: parts.flatMap((part) => part.served),
    own,
    isForeign,
  };
}

/** Of a large segment, each part is shortened before the next one is read. */
async function gatherParts(
  target: RepairedLog,
  segment: Segment,
  search: HoleSearch,
  donors: readonly Donor[],
): Promise<readonly Part[]> {
  const parts: Part[] = [];
  const { end } = segment;
  for (let { base } = segment, headers = 0; base < end;) {
    const whole = await gatherPart(target, segment, search, donors, { base, end });
    if (base === segment.base && whole.end === end) return [whole];
    const part = await shorten(whole, search, target.log.set.hasGaps, headers < CONTESTED_HEADERS_MAX);
    for (const { length } of sequencesOf(part)) headers += length;
    if (headers > HEADERS_MAX) throw new RepairAbandoned('the segment is damaged in too many places');
    parts.push(part);
    base = part.end;
  }
  return parts;
}

/** The start of `rest`, until some replica has enough headers. */
async function gatherPart(
  target: RepairedLog,
  segment: Segment,
  search: HoleSearch,
  donors: readonly Donor[],
  rest: OffsetRange,
): Promise<Part> {
  const range = { base: rest.base, end: search.partEnd(rest) };
  const ask = async (donor: Donor): Promise<readonly RangeReport[]> => {
    let count = 0;
    const isLast = ({ end, listed, found }: RangeReport): boolean => {
      count += listed.length + found.length;
      if (count >= target.environment.holeSearch.partHeaders && end < range.end) range.end = end;
      return end >= range.end;
    };
    return (await askForReports(target, donor, range, false, isLast)) ?? [];
  };
  const byDonor = await Promise.all(donors.map(ask));
  const reports = [...(await ask((request) => reportBatches(target, request))), ...byDonor.flat()];
  const own = await search.near(range);
  const ownHoles = search.holes.map((hole) => ({
    ...describeHole(segment, hole),
    replica: 0,
    found: foundIn(own, segment, hole),
  }));
  const theirHoles = byDonor.flatMap((each, at) =>
    each.flatMap(({ hole, found }) =>
      hole && found.length > 0 ? { ...hole, replica: at + 1, found: near(found, range) } : [],
    ),
  );
  return {
    ...range,
    holes: joinHoles([...ownHoles, ...theirHoles]),
    lists: reports.map(({ listed }) => listed.filter(overlapping(range))),
    served: reports
      .flatMap(({ base, end, isServed }) => (isServed ? { base, end: Math.min(end, range.end) } : []))
      .filter(overlapping(range)),
  };
}

const sequencesOf = ({ holes, lists }: Part): readonly (readonly ReportedBatch[])[] => [
  ...holes.map(({ found }) => found),
  ...lists,
];

async function shorten(part: Part, search: HoleSearch, hasGaps: boolean, keepsContested: boolean): Promise<Part> {
  const { holes, lists } = part;
  const own = holes.flatMap((hole) => (hole.replica === 0 ? hole.found : []));
  // An entry is unproven as a whole, or not at all.
  const unproven = (await search.candidatesAmong(own)).filter(isUnproven).map(({ batch }) => batch);
  const ends = [...sequencesOf(part), unproven].flatMap((batches) => runEnds(batches, hasGaps));
  const sound = [...holes.map(({ found }) => found.filter(({ isIntact }) => isIntact)), ...lists].flat();
  const quiet = without(keepsContested ? ends.concat(contested(sound, hasGaps)) : ends)(part);
  const isQuiet = ({ base, end }: Span): boolean => {
    const around = quiet[firstAbove(quiet.length, (at) => quiet[at]?.end ?? 0, base)];
    return around !== undefined && around.base <= base && end <= around.end;
  };
  return {
    ...part,
    holes: holes.map((hole) => ({ ...hole, found: mergeRuns(hole.found, isQuiet) })),
    lists: lists.map((list) => mergeRuns(list, isQuiet)),
  };
}

/** One hole can take several reports and parts, which repeat some headers. The result is ordered by replica. */
function joinHoles(pieces: readonly ReplicaHole[]): readonly ReplicaHole[] {
  const holes = new Map<string, { readonly hole: ReplicaHole; readonly found: (readonly Sighting[])[] }>();
  for (const hole of pieces.toSorted((left, right) => left.replica - right.replica)) {
    const name = `${hole.replica} ${hole.base} ${hole.end} ${hole.from} ${hole.to}`;
    if (holes.get(name)?.found.push(hole.found) === undefined) holes.set(name, { hole, found: [hole.found] });
  }
  return [...holes.values()].map(({ hole, found }) => {
    const distinct: Sighting[] = [];
    for (const each of found.flat().sort((left, right) => left.from - right.from || right.to - left.to)) {
      const last = distinct.at(-1);
      if (last === undefined || each.from >= (last.isIntact ? last.to : last.from + 1)) distinct.push(each);
    }
    return { ...hole, found: distinct };
  });
}
