/** Asks the replicas what they know of the batches of a segment. */
import type { Donor, SearchedHole, Sighting } from '../log-integrity.ts';
import { askForReports, reportBatches } from '../repair/batch-reports.ts';
import type { RangeReport } from '../repair/batch-reports.ts';
import { BatchTable } from '../repair/batch-table.ts';
import { describeHole, foundIn } from '../repair/hole-search.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import type { Segment } from '../segment/segment.ts';
import type { Evidence, ReplicaHole } from './claims.ts';

/**
 * With `isForeign`, the result leaves out this replica's headers.
 * @param own the headers in the segment's holes
 */
export async function gatherEvidence(
  target: RepairedLog,
  segment: Segment,
  own: readonly Sighting[],
  donors: readonly Donor[],
): Promise<Evidence & { readonly isForeign: boolean }> {
  const { log } = target;
  const ask = async (donor: Donor): Promise<readonly RangeReport[]> =>
    (await askForReports(target, donor, segment)) ?? [];
  const byDonor = await Promise.all(donors.map(ask));
  const theirs = byDonor.flat();
  const reports = [...(await ask((request) => reportBatches(target, request))), ...theirs];
  const found = theirs.flatMap((report) => report.found);
  // The group record names the last batch.
  const last = own.concat(found).filter(({ end, crc }) => end === segment.end && crc === segment.lastCrc);
  const intactLast = last.filter(({ isIntact }) => isIntact);
  const entries = reports.flatMap((each) => each.listed).concat(intactLast.length > 0 ? intactLast : last);
  const served = reports.filter(({ isServed }) => isServed);
  // The whole file may be another log's, unless one of its batches is known elsewhere.
  const known = segment.isDoubted ? new BatchTable(entries.concat(found)) : null;
  const isForeign = known !== null && !own.some((batch) => batch.isDistinctive && known.has(batch));
  const ownHoles = segment.holes.map((hole) => ({
    ...describeHole(segment, hole),
    replica: 0,
    found: foundIn(own, segment, hole),
  }));
  return {
    base: segment.base,
    end: segment.end,
    logStart: log.facts.logStart,
    hasGaps: log.set.hasGaps,
    holes: [...(isForeign ? [] : ownHoles), ...byDonor.flatMap((each, at) => holesIn(each, at + 1))],
    listed: entries,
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
