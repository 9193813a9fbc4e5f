/** Both ends of a request for what another replica knows of the batches in a range. It sends no records. */
import { offset } from '../../raft/index.ts';
import { ListCursor } from '../batch-list/list-cursor.ts';
import type { ListedBatch, ListEntry } from '../batch-list/list-entries.ts';
import { asBuffer } from '../int64.ts';
import type {
  BatchReport,
  CopyRequest,
  CopyResponse,
  Donor,
  OffsetRange,
  ReportedBatch,
  Sighting,
} from '../log-integrity.ts';
import { scanSegmentBytes } from '../segment/batch-scan.ts';
import { segmentFor } from '../segment/segment-read.ts';
import { isForeignFile } from '../unproven/foreign-file.ts';
import { reportOf } from './batch-table.ts';
import { donate, firstTermOf } from './donations.ts';
import { near, overlapping, searchForRequest } from './hole-search.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';

/** Of each kind, in one response. Overlapping headers may double it. */
const REPORTED_MAX = 8192;

/** `LogIntegrity.copy` with `wantsReport`. */
export async function reportBatches(target: RepairedLog, request: CopyRequest): Promise<CopyResponse> {
  const response = await donate(target, request);
  if (response.kind === 'batches') {
    const listed = scanSegmentBytes(asBuffer(response.bytes)).batches.map(({ header }) => reportOf(header));
    return limited({ base: request.base, end: response.end, isServed: true, listed, found: [] });
  }
  const { log, holes } = target;
  const segment = segmentFor(log.set.segments, request.base);
  if (response.kind !== 'missing' || segment?.list == null || request.base < log.facts.logStart) return response;
  const { cuts } = holes;
  const cursor = new ListCursor(segment.list);
  const listed: ReportedBatch[] = [];
  const unknown: ListEntry[] = [];
  const isWanted = ({ base, end }: ListedBatch): boolean => request.base < end && base < response.end;
  for (
    let entry = await cursor.seek(request.base);
    entry && isWanted(entry) && listed.length <= REPORTED_MAX;
    entry = await cursor.at(entry.to)
  ) {
    const { base, end, crc, bytes } = entry;
    if (entry.term >= 0)
      listed.push({ base, end, crc, bytes, isOriginal: !log.set.hasGaps, isDistinctive: true, lineage: null });
    else if (!segment.isDoubted) unknown.push(entry);
  }
  const search = unknown.length === 0 ? null : await searchForRequest(target, segment);
  const end = search?.requestEnd({ base: request.base, end: response.end }) ?? response.end;
  const isUnknown = ({ from }: Sighting): boolean =>
    unknown.some(({ previous, to }) => previous.to <= from && from < to);
  const found = (await search?.near({ base: request.base, end }))?.filter(isUnknown) ?? [];
  const isForeign = found.length > 0 && (await isForeignFile(target, segment));
  // An empty report would hide a batch that disputes the other replica's.
  if (holes.cuts !== cuts || segment.removed) throw new RepairAbandoned('the segment has changed');
  const hasAllEntries = unknown.length === 0 && !segment.isDoubted;
  return limited({ base: request.base, end, isServed: false, listed, found, hasAllEntries, isForeign });
}

function limited({ base, end, listed, found, ...rest }: RangeReport): CopyResponse {
  const ends = found.filter(overlapping({ base, end })).map((each) => each.end);
  const foundEnd = ends.sort((left, right) => left - right)[REPORTED_MAX - 1] ?? end;
  const reached = offset(Math.min(end, listed[REPORTED_MAX]?.base ?? end, foundEnd));
  const report = {
    ...rest,
    listed: listed.filter((each) => each.base < reached),
    found: near(found, { base, end: reached }).slice(0, 2 * REPORTED_MAX),
  };
  return { kind: 'missing', end: reached, report };
}

export type RangeReport = BatchReport & OffsetRange;

/**
 * The donor's reports on a range, ascending. Null: it did not answer, or with `needsAll` has yet to receive a part.
 * @param isLast sees each report, and may end the requests early
 */
export async function askForReports(
  { log }: RepairedLog,
  donor: Donor,
  range: OffsetRange,
  needsAll = false,
  isLast?: (report: RangeReport) => boolean,
): Promise<readonly RangeReport[] | null> {
  const reports: RangeReport[] = [];
  for (let at = range.base; ;) {
    const base = offset(Math.max(at, log.facts.logStart));
    const request = firstTermOf(log.facts, { base, end: range.end });
    if (request.end <= base) return reports;
    const response = await donor({ ...request, wantsReport: true });
    if (response === null || (needsAll && response.kind === 'absent')) return null;
    if (response.kind === 'absent' || response.end <= base) return reports;
    if (response.kind === 'missing' && response.report !== undefined) {
      const report = { ...response.report, base, end: response.end };
      reports.push(report);
      if (isLast?.(report) === true) return reports;
    }
    at = response.end;
  }
}
