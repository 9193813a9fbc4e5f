/**
 * The last resort where no replica has a list or can rebuild one: makes a new list from the intact batches in a segment's holes.
 * The alternative is to give them up.
 */
import { offset, present } from '../../raft/index.ts';
import { firstAbove } from '../batch-list/list-entries.ts';
import { emptyBatch } from '../batch/index.ts';
import type { Donor, OffsetRange, Sighting } from '../log-integrity.ts';
import { misnamed, termBefore } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import { WorkBudget } from '../work-budget.ts';
import { askForReports, reportBatches } from './batch-reports.ts';
import type { RangeReport } from './batch-reports.ts';
import type { Piece, PieceSource } from './donations.ts';
import { fitsExactly } from './exact-fit.ts';
import { judgeHeaders } from './header-verdicts.ts';
import { candidatesIn, isUnproven, searchHoles } from './hole-search.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';

type Span = Pick<Sighting, 'base' | 'end'>;

export interface UnprovenSource extends PieceSource {
  /** No later attempt may use these, although the rewrite removes the evidence against them. */
  readonly refuted: readonly Sighting[];
}

/**
 * The source is valid until the holes of the segment change. Unless a loss is near, a batch that remains in doubt abandons the
 * repair, because a rewrite would destroy the evidence.
 */
export async function findUnproven(
  target: RepairedLog,
  segment: Segment,
  donors: readonly Donor[],
  isLossNear: boolean,
): Promise<UnprovenSource> {
  const { log } = target;
  const { hasGaps } = log.set;
  const [own, candidates] = await Promise.all([searchHoles(log, segment), candidatesIn(log, segment)]);
  const ask = async (donor: Donor): Promise<readonly RangeReport[]> =>
    (candidates.some(isUnproven) ? await askForReports(target, donor, segment) : null) ?? [];
  const byDonor = await Promise.all(donors.map(ask));
  const theirs = byDonor.flat();
  const reports = [...(await ask((request) => reportBatches(target, request))), ...theirs];
  const found = [own, ...byDonor.map((each) => each.flatMap((report) => report.found))];
  // The group record names the last batch.
  const last = found.flat().filter(({ end, crc }) => end === segment.end && crc === segment.lastCrc);
  const entries = [...reports.flatMap((each) => each.listed), ...last];
  // A truncation inside a hole keeps all its bytes, and ends the segment.
  const exact = segment.holes.filter(
    ({ kind, to }) => kind !== 'mark' && (to < segment.bytes || segment.lastCrc !== null),
  );
  const judging = judgeHeaders(found, entries, {
    base: segment.base,
    end: segment.end,
    holes: exact,
    hasGaps,
    needsList: segment.isDoubted,
  });
  const judged = await WorkBudget.of(target.environment.clock).run(judging);
  const { listed, confirmed, unconfirmed, disputed, refuted } = judged.own;
  const isSuspect = disputed.length + refuted.length === 0 && isDisprovedByHash(segment, own);
  if (isSuspect && !isLossNear) throw new RepairAbandoned('an intact batch contradicts the hash of the list');
  const open = new Set(candidates.filter(isUnproven).map(({ batch }) => batch.from));
  // What a replica serves needs no trust.
  const served = theirs.filter(({ isServed }) => isServed);
  const unserved = without(served);
  const isOpen = ({ from }: Sighting): boolean => open.has(from);
  const isNeeded = (batch: Sighting): boolean => isOpen(batch) && unserved(batch).length > 0;
  const doubtful = unconfirmed.filter(isNeeded);
  const known = [
    ...judged.standing,
    ...entries,
    ...judged.gaps,
    ...(hasGaps ? served.map(({ base, end }) => ({ base, end, bytes: 0 })) : []),
  ];
  const fits = (hole: SegmentHole): boolean => {
    const { base, end } = hole;
    const to = exact.includes(hole) ? hole.to : null;
    const inside = doubtful.filter((batch) => base <= batch.base && batch.end <= end);
    return (
      inside.length === 0 || fitsExactly({ base: Math.max(base, log.facts.logStart), end, to }, known, inside, hasGaps)
    );
  };
  if (!isLossNear && (disputed.some(isNeeded) || !segment.holes.every(fits)))
    throw new RepairAbandoned('nothing confirms an intact batch');
  const trusted = isSuspect ? [] : confirmed.concat(isLossNear ? unconfirmed : doubtful);
  const used = [...listed.filter(isOpen), ...trusted.filter(isNeeded)].sort(
    (left, right) => left.base - right.base || left.from - right.from,
  );
  const sure = new Set([...listed, ...trusted]);
  // A gap may be wrong, so it never replaces a batch that some replica has.
  const gaps = judged.gaps
    .filter(({ shownBy }) => shownBy.every((batch) => sure.has(batch)))
    .flatMap(without([...served, ...judged.standing]));
  const outsideGaps = without(gaps);
  return {
    compactedEnd: offset(0),
    isOwn: true,
    refuted: isSuspect ? confirmed.concat(unconfirmed) : refuted.concat(disputed.filter(isNeeded)),
    read: (range) => read(target, segment, used, outsideGaps, range),
  };
}

/** Returns a function that gives the parts of a span that none of `others` covers. */
function without(others: readonly Span[]): (span: Span) => readonly Span[] {
  const free = [{ base: -Infinity, end: Infinity }];
  for (const { base, end } of others.toSorted((left, right) => left.base - right.base)) {
    const last = present(free.pop(), 'the offsets after the others');
    if (last.base < base) free.push({ base: last.base, end: base });
    free.push({ base: Math.max(last.base, end), end: Infinity });
  }
  const indexAt = (at: number): number => firstAbove(free.length, (index) => free[index]?.end ?? 0, at);
  return (span) =>
    free
      .slice(indexAt(span.base), indexAt(span.end) + 1)
      .map(({ base, end }) => ({ base: Math.max(base, span.base), end: Math.min(end, span.end) }))
      .filter(({ base, end }) => base < end);
}

async function* read(
  { log }: RepairedLog,
  segment: Segment,
  batches: readonly Sighting[],
  outsideGaps: (span: Span) => readonly Span[],
  range: OffsetRange,
): AsyncGenerator<Piece> {
  const { set, facts } = log;
  const hole = segment.holes.find(({ base, end }) => base === range.base && end === range.end);
  if (hole === undefined) throw new RepairAbandoned('the holes have changed');
  let previous = { to: hole.from, end: hole.base as number };
  const missingBefore = (next: Pick<Sighting, 'from' | 'base'>): readonly Piece[] => {
    const within = { from: previous.to, to: next.from };
    const isInOrder =
      hole.kind === 'bytes' && hole.from <= within.from && within.from <= within.to && within.to <= hole.to;
    return outsideGaps({ base: Math.max(previous.end, facts.logStart), end: next.base }).flatMap(
      ({ base, end }): Piece[] => {
        const missing = { base: offset(base), end: offset(end), bytes: null, ...(isInOrder && { within }) };
        if (end === next.base) return [missing];
        // A hole reaches to the next batch, and would swallow the gap.
        const padding = { base: missing.end, end: offset(end + 1) };
        return [missing, { ...padding, bytes: emptyBatch(padding, termBefore(facts, padding.end), -1) }];
      },
    );
  };
  const window = await FileWindow.open(set.ports, segment.path);
  try {
    for (const batch of batches) {
      if (batch.base < previous.end || batch.end > range.end || batch.end <= facts.logStart) continue;
      yield* missingBefore(batch);
      const header = await window.batchAt(batch.from, batch.to);
      if (
        typeof header === 'string' ||
        header.base !== batch.base ||
        header.crc !== batch.crc ||
        misnamed(header, facts) !== null
      )
        throw new RepairAbandoned('the segment has new damage');
      yield {
        base: offset(batch.base),
        end: offset(batch.end),
        bytes: Buffer.from(window.view(batch.from, header.bytes)),
      };
      previous = batch;
    }
    yield* missingBefore({ from: hole.to, base: hole.end });
  } finally {
    await window.close();
  }
}

/** The holes look undamaged, yet the list could not be rebuilt from them. So some batch is wrong, and nothing shows which. */
function isDisprovedByHash({ list, holes }: Segment, found: readonly Sighting[]): boolean {
  const bytesOf = (ranges: readonly { readonly from: number; readonly to: number }[]): number =>
    ranges.reduce((sum, { from, to }) => sum + to - from, 0);
  return (
    list?.isDamaged === true &&
    bytesOf(found) === bytesOf(holes) &&
    found.every(({ isIntact, base }, at) => isIntact && base >= (found[at - 1]?.end ?? 0))
  );
}
