/**
 * The last resort where no replica has a list or can rebuild one: makes a new list from the intact batches in a segment's holes.
 * The alternative is to give them up.
 */
import { offset } from '../../raft/index.ts';
import { firstAbove } from '../batch-list/list-entries.ts';
import { emptyBatch } from '../batch/index.ts';
import type { Donor, OffsetRange, ReportedBatch, Sighting } from '../log-integrity.ts';
import { hasTombstoneOrMarker } from '../log/compaction/cleaning.ts';
import type { Piece, PieceSource } from '../repair/donations.ts';
import { isListed, isNewerThanMark, isUnproven, searchHoles } from '../repair/hole-search.ts';
import { RepairAbandoned } from '../repair/repaired-log.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import { restoredFrom } from '../repair/segment-rewrite.ts';
import type { OwnBatch } from '../repair/segment-rewrite.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { misnamed, termBefore } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { Segment } from '../segment/segment.ts';
import { WorkBudget } from '../work-budget.ts';
import { without } from '../spans.ts';
import type { Span } from '../spans.ts';
import { gatherEvidence } from './evidence.ts';
import { judgeHeaders } from './header-verdicts.ts';
import type { Gap } from './header-verdicts.ts';
import { digestWith } from './merged-runs.ts';

const NEW_DAMAGE = 'the segment has new damage';

export interface UnprovenSource extends PieceSource {
  /** No later attempt may use such a batch, although the rewrite removes the evidence against it. */
  readonly isRefuted: (batch: Sighting) => boolean;
  /** The holes that stay have batches that wait for an operator. */
  readonly hasWaiting: boolean;
}

/**
 * The source is valid until the holes of the segment change. Unless a loss is near, a dispute abandons the repair,
 * because a rewrite would destroy the evidence.
 */
export async function findUnproven(
  target: RepairedLog,
  segment: Segment,
  donors: readonly Donor[],
  isLossNear: boolean,
): Promise<UnprovenSource> {
  const { log } = target;
  const search = await searchHoles(target, segment);
  const evidence = await gatherEvidence(target, segment, search, donors);
  const { own, served } = evidence;
  const candidates = await search.candidatesAmong(own);
  const judged = await WorkBudget.of(target.environment.clock).run(judgeHeaders(evidence));
  const { listed } = judged.own;
  // The list rules these out, however well they fit.
  const restored = await restoredFrom(target, segment);
  const newer = new Set(candidates.filter((each) => isNewerThanMark(each, restored)).map(({ batch }) => batch));
  const confirmed = judged.own.confirmed.filter((batch) => !newer.has(batch));
  const unconfirmed = judged.own.unconfirmed.filter((batch) => !newer.has(batch));
  const disputed = judged.own.disputed.filter((batch) => !newer.has(batch));
  const refuted = evidence.isForeign ? own.filter(({ isIntact }) => isIntact) : judged.own.refuted;
  const isSuspect = disputed.length + refuted.length === 0 && isDisprovedByHash(segment, own, log.facts.logStart);
  if (isSuspect && !isLossNear) throw new RepairAbandoned('an intact batch contradicts the hash of the list');
  const open = new Set(candidates.filter(isUnproven).map(({ batch }) => batch.from));
  // What a replica serves needs no trust.
  const unserved = without(served);
  const isOpen = ({ from }: Sighting): boolean => open.has(from);
  const isNeeded = (batch: Sighting): boolean => isOpen(batch) && unserved(batch).length > 0;
  const doubtful = new Set(disputed.concat(unconfirmed));
  const withoutCopy = without([...served, ...judged.standing]);
  const outsideConfirmed = without(judged.gaps.filter(({ isConfirmed }) => isConfirmed));
  const unknown = (gap: Gap): readonly Span[] => withoutCopy(gap).flatMap(outsideConfirmed);
  const isGapInDoubt = (gap: Gap): boolean =>
    gap.shownBy.some((batch) => doubtful.has(batch)) && unknown(gap).some(({ end }) => end > log.facts.logStart);
  const trusted = isSuspect ? [] : confirmed.concat(isLossNear ? unconfirmed : []);
  // A compacted log keeps its own version of a batch, which shows what it has dropped. A peer's version may revive that.
  const ownVersions = log.set.hasGaps && !isSuspect ? confirmed.filter((each) => isOpen(each) && !isNeeded(each)) : [];
  const kept = await withoutCompactedAway(target, segment, ownVersions, evidence.listed);
  // Batches that have only moved would lose their entries in a hole mark.
  const moved = new Set(
    candidates.filter((each) => isListed(each) || each.batch.merged !== undefined).map(({ batch }) => batch),
  );
  const used = [
    ...listed.filter((batch) => isOpen(batch) || moved.has(batch)),
    ...trusted.filter(isNeeded),
    ...kept,
  ].sort((left, right) => left.base - right.base || left.from - right.from);
  const waiting = isLossNear ? [] : [...doubtful].filter(isNeeded);
  // In a compacted log, a later fill could not align the batches that a hole mark keeps.
  const mayWaitInMark = (): boolean =>
    !log.set.hasGaps && !judged.hasDispute && areInPlace(segment, used.concat(waiting));
  if ((waiting.length > 0 && !mayWaitInMark()) || (!isLossNear && judged.gaps.some(isGapInDoubt)))
    throw new RepairAbandoned('nothing confirms an intact batch');
  const sure = new Set([...listed, ...trusted]);
  // A misplaced block may touch the edge of a hole, so a gap there replaces no batch that some replica has.
  const gaps = judged.gaps
    .filter(({ shownBy }) => shownBy.every((batch) => sure.has(batch)))
    .flatMap((gap) => (gap.isConfirmed && gap.shownBy.length === 2 ? gap : withoutCopy(gap)));
  const outsideGaps = without(gaps);
  const unused = isSuspect ? confirmed.concat(unconfirmed) : refuted.concat(disputed.filter(isNeeded));
  const unrefuted = without(unused.map(({ from, to }) => ({ base: from, end: to })));
  return {
    compactedEnd: offset(0),
    isOwn: true,
    hasWaiting: waiting.length > 0,
    isRefuted: ({ from, to }) => unrefuted({ base: from, end: to }).length === 0,
    read: (range) => read(target, segment, used, outsideGaps, range),
  };
}

/**
 * Leaves out the batches that no list has any version of, because nothing would show that one is another log's.
 * Tombstones and markers stay, which this log's earlier records may still need.
 */
async function withoutCompactedAway(
  { log, environment }: RepairedLog,
  segment: Segment,
  entries: readonly Sighting[],
  listed: readonly ReportedBatch[],
): Promise<readonly Sighting[]> {
  if (entries.length === 0) return [];
  const unlisted = without(listed.filter(({ bytes }) => bytes > BATCH_HEADER_BYTES));
  const isInGap = (entry: Span): boolean =>
    unlisted(entry).some(({ base, end }) => base === entry.base && end === entry.end);
  const dropped = new Set(entries.filter(isInGap));
  const budget = WorkBudget.of(environment.clock);
  const window = await FileWindow.open(log.set.ports, segment.path);
  await window.use(async () => {
    for (const entry of dropped)
      for await (const { bytes } of readEntry(window, entry, log))
        if (dropped.has(entry) && (await budget.run(hasTombstoneOrMarker(bytes)))) dropped.delete(entry);
  });
  return entries.filter((entry) => !dropped.has(entry));
}

/** Whether they lie in order, each in the hole that has its offsets. Only then does a hole mark keep those that are not used. */
function areInPlace({ holes }: Segment, batches: readonly Sighting[]): boolean {
  return batches
    .toSorted((left, right) => left.base - right.base)
    .every(({ base, from, to }, at, all) => {
      const hole = holes[firstAbove(holes.length, (index) => holes[index]?.end ?? 0, base)];
      return (
        hole !== undefined &&
        hole.kind !== 'foreign' &&
        Math.max(hole.from, all[at - 1]?.to ?? 0) <= from &&
        to <= hole.to
      );
    });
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
      yield* readEntry(window, batch, log);
      previous = batch;
    }
    yield* missingBefore({ from: hole.to, base: hole.end });
  } finally {
    await window.close();
  }
}

/** One batch, or a merged run. If that has changed, it may reject only at its end. */
async function* readEntry(
  window: FileWindow,
  entry: Sighting,
  { set, facts }: RepairedLog['log'],
): AsyncGenerator<OwnBatch> {
  for (let { from, base: least } = entry, digest = 0; from < entry.to;) {
    const header = await window.batchAt(from, entry.to);
    if (typeof header === 'string' || misnamed(header, facts) !== null) throw new RepairAbandoned(NEW_DAMAGE);
    const { base, end, bytes } = header;
    const isFirst = from === entry.from;
    digest = isFirst ? header.crc : digestWith(digest, header);
    const isInPlace = end <= entry.end && (base === least || (base > least && set.hasGaps && !isFirst));
    if (!isInPlace || (from + bytes === entry.to && digest !== entry.crc)) throw new RepairAbandoned(NEW_DAMAGE);
    yield { base: offset(base), end: offset(end), bytes: Buffer.from(window.view(from, bytes)) };
    [from, least] = [from + bytes, end];
  }
}

/** The holes look undamaged, yet the list could not be rebuilt from them. So some batch is wrong, and nothing shows which. */
function isDisprovedByHash({ list, holes }: Segment, found: readonly Sighting[], logStart: number): boolean {
  const bytesOf = (ranges: readonly { readonly from: number; readonly to: number }[]): number =>
    ranges.reduce((sum, { from, to }) => sum + to - from, 0);
  return (
    list?.isDamaged === true &&
    bytesOf(found) === bytesOf(holes) &&
    // Below the log start, a rotted term looks undamaged too.
    found.every(({ isIntact, base, end }, at) => isIntact && end > logStart && base >= (found[at - 1]?.end ?? 0))
  );
}
