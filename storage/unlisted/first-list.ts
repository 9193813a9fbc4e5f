/** Gives a segment from before format 6 its batch list, if it has no hole and no other replica contradicts it. */
import { offset } from '../../raft/index.ts';
import { BatchList, EMPTY_LIST } from '../batch-list/batch-list.ts';
import type { Donor, ListingPace, ReportedBatch } from '../log-integrity.ts';
import { askForReports } from '../repair/batch-reports.ts';
import { BatchTable, reportOf } from '../repair/batch-table.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import type { Boundary } from '../segment/batch-boundaries.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { surveySegment } from '../segment/segment-survey.ts';
import type { Segment } from '../segment/segment.ts';

const STEP_BYTES = 1 << 20;
/** A longer list does not wait in memory for the next regular checkpoint. */
const UNSAVED_MAX = 1 << 16;

/** `LogIntegrity.listSegments`. */
export async function listSegments(target: RepairedLog, donors: readonly Donor[], pace: ListingPace): Promise<void> {
  const { log, holes, environment } = target;
  const { set } = log;
  for (const segment of set.hasLists ? set.segments.filter(({ list }) => list === null) : []) {
    const { cuts } = segment;
    const list = new BatchList(set, segment, EMPTY_LIST);
    if (!(await listCompared(target, segment, list, donors, pace))) continue;
    await log.pipeline.exclusively(async () => {
      if (segment.removed || segment.cuts !== cuts || segment.list !== null) return;
      // What this process has appended meanwhile.
      const visit = (header: BatchHeader): boolean => (list.add(header), true);
      const rest = await surveySegment(set, segment, { from: endOf(list), terms: log.facts, visit });
      if (rest.holes.length + segment.holes.length === 0 && list.last.end === segment.end) segment.useList(list);
    });
    holes.requireUsable();
    if (segment.list !== list) continue;
    segment.isNewlyListed = true;
    environment.changed(log);
    if (list.last.count > UNSAVED_MAX) await environment.checkpoint();
  }
}

function endOf({ last }: BatchList): Boundary {
  return { position: last.to, offset: offset(last.end) };
}

/** Lists what the segment has now. False: it must wait for another scrub. */
async function listCompared(
  target: RepairedLog,
  segment: Segment,
  list: BatchList,
  donors: readonly Donor[],
  pace: ListingPace,
): Promise<boolean> {
  const { bytes, cuts } = segment;
  // The end of the active segment may always be on its way to a peer.
  const isClosed = segment !== target.log.set.segments.at(-1);
  let headers: BatchHeader[] = [];
  while (list.last.to < bytes) {
    const from = endOf(list);
    // The last batch is compared again, now with the gap after it.
    headers = headers.slice(-1);
    const base = offset(headers[0]?.base ?? segment.base);
    const visit = (header: BatchHeader): boolean => {
      headers.push(header);
      list.add(header);
      return list.last.to < from.position + STEP_BYTES;
    };
    if (segment.cuts !== cuts || segment.holes.length > 0) return false;
    const survey = await target.holes.survey(segment, { from, isUncached: true, bytesWanted: STEP_BYTES, visit });
    if (survey === null || survey.holes.length > 0) return false;
    const own = headers.map((header) => reportOf(header));
    for (const donor of donors) {
      const reports = await askForReports(target, donor, { base, end: offset(list.last.end) }, isClosed);
      if (reports === null) return false;
      const differing = firstDiffering(own, new BatchTable(reports.flatMap(({ listed }) => listed)));
      if (differing === undefined) continue;
      target.environment.warn('a segment differs from another replica, and gets no batch list', {
        path: segment.path,
        offset: differing.base,
      });
      return false;
    }
    if (!(await pace((1 + donors.length) * (list.last.to - from.position)))) return false;
  }
  return true;
}

/** Also one that the other replica has at an offset where this one has a gap. */
function firstDiffering(own: readonly ReportedBatch[], theirs: BatchTable<ReportedBatch>): ReportedBatch | undefined {
  const table = new BatchTable(own);
  return own.find(
    (batch) =>
      !theirs.has(batch) &&
      (theirs.conflictsWith(batch).length > 0 || theirs.twinsOf(batch).some((twin) => !table.has(twin))),
  );
}
