/** Asks the replicas what they know of the batches of a segment. */
import { offset } from '../../raft/index.ts';
import type { Donor, OffsetRange, SearchedHole, Sighting } from '../log-integrity.ts';
import { askForReports, reportBatches } from '../repair/batch-reports.ts';
import type { RangeReport } from '../repair/batch-reports.ts';
import { BatchTable } from '../repair/batch-table.ts';
import { describeHole, foundIn, overlapping } from '../repair/hole-search.ts';
import type { HoleSearch } from '../repair/hole-search.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import type { Segment } from '../segment/segment.ts';
import type { Evidence, ReplicaHole } from './claims.ts';

/** Of the headers that are judged together, this share at each inner edge is only context. */
const MARGIN = 1 / 16;

/** The evidence on a part of a segment. */
export interface PartEvidence extends Evidence {
  /** The offsets that it decides. */
  readonly core: OffsetRange;
  /** This replica's headers. */
  readonly own: readonly Sighting[];
  /** Then `holes` leaves them out. */
  readonly isForeign: boolean;
}

/** Ascending. The parts overlap, and their cores cover the segment. */
export async function* gatherEvidence(
  target: RepairedLog,
  segment: Segment,
  search: HoleSearch,
  donors: readonly Donor[],
): AsyncGenerator<PartEvidence> {
  const { end } = segment;
  const margin = Math.floor(MARGIN * target.environment.holeSearch.judgedHeaders);
  for (let { base } = segment, decided = base; decided < end;) {
    const evidence = await gatherPart(target, segment, search, donors, base, { base: decided, end });
    const headers = [evidence.listed, ...evidence.holes.map(({ found }) => found)].flat();
    const inner = headers.map((each) => each.base).filter((at) => decided < at && at < evidence.end);
    const bases = evidence.end === end ? [] : Float64Array.from(new Set(inner)).sort();
    const coreEnd = offset(bases.at(-margin) ?? evidence.end);
    yield { ...evidence, core: { base: decided, end: coreEnd } };
    [base, decided] = [offset(bases.at(-2 * margin) ?? decided), coreEnd];
  }
}

/** From `base` until some replica has enough headers in `undecided`. */
async function gatherPart(
  target: RepairedLog,
  segment: Segment,
  search: HoleSearch,
  donors: readonly Donor[],
  base: OffsetRange['base'],
  undecided: OffsetRange,
): Promise<Omit<PartEvidence, 'core'>> {
  const { log } = target;
  const range = { base, end: search.judgedEnd(undecided) };
  const ask = async (donor: Donor): Promise<readonly RangeReport[]> => {
    let count = 0;
    const isLast = ({ end, listed, found }: RangeReport): boolean => {
      if (end > undecided.base) count += listed.length + found.length;
      if (count >= target.environment.holeSearch.judgedHeaders && end < range.end) range.end = end;
      return end >= range.end;
    };
    return (await askForReports(target, donor, range, false, isLast)) ?? [];
  };
  const byDonor = await Promise.all(donors.map(ask));
  const theirs = byDonor.flat();
  const reports = [...(await ask((request) => reportBatches(target, request))), ...theirs];
  const own = await search.near(range);
  const found = theirs.flatMap((report) => report.found);
  // The group record names the last batch.
  const last = own.concat(found).filter(({ end, crc }) => end === segment.end && crc === segment.lastCrc);
  const intactLast = last.filter(({ isIntact }) => isIntact);
  const entries = reports.flatMap((each) => each.listed).concat(intactLast.length > 0 ? intactLast : last);
  const served = reports.filter(({ isServed }) => isServed);
  // The whole file may be another log's, unless one of its batches is known elsewhere.
  const known = segment.isDoubted ? new BatchTable(entries.concat(found)) : null;
  const isForeign = known !== null && !own.some((batch) => batch.isDistinctive && known.has(batch));
  const ownHoles = search.holes.map((hole) => ({
    ...describeHole(segment, hole),
    replica: 0,
    found: foundIn(own, segment, hole),
  }));
  return {
    ...range,
    own,
    logStart: log.facts.logStart,
    hasGaps: log.set.hasGaps,
    holes: [...(isForeign ? [] : ownHoles), ...byDonor.flatMap((each, at) => holesIn(each, at + 1))],
    listed: entries.filter(overlapping(range)),
    served,
    isForeign,
  };
}

/** One hole can take several reports, which repeat some headers. */
function holesIn(reports: readonly RangeReport[], replica: number): readonly ReplicaHole[] {
  const holes = new Map<string, { readonly hole: SearchedHole; readonly found: Map<number, Sighting> }>();
  for (const { hole, found } of reports) {
    if (hole === undefined || found.length === 0) continue;
    const name = `${hole.base} ${hole.end} ${hole.from} ${hole.to}`;
    const known = holes.get(name) ?? { hole, found: new Map<number, Sighting>() };
    for (const each of found) known.found.set(each.from, each);
    holes.set(name, known);
  }
  return [...holes.values()].map(({ hole, found }) => ({
    ...hole,
    replica,
    found: [...found.values()].sort((left, right) => left.from - right.from),
  }));
}
