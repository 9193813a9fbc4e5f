/**
 * The last resort where no replica has a list or can rebuild one: makes a new list from the intact batches in a segment's holes.
 * The alternative is to give them up.
 */
import { offset } from '../../raft/index.ts';
import { firstAbove } from '../batch-list/list-entries.ts';
import type { Donor, Sighting } from '../log-integrity.ts';
import type { PieceSource } from '../repair/donations.ts';
import { isUnproven, searchHoles } from '../repair/hole-search.ts';
import type { Extent, HoleSearch } from '../repair/hole-search.ts';
import { RepairAbandoned } from '../repair/repaired-log.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import type { Segment } from '../segment/segment.ts';
import { WorkBudget } from '../work-budget.ts';
import type { Span } from './claims.ts';
import { gatherEvidence } from './evidence.ts';
import type { PartEvidence } from './evidence.ts';
import { judgeHeaders } from './header-verdicts.ts';
import type { Gap, Judgement } from './header-verdicts.ts';
import { complementOf, joined, without } from './spans.ts';
import { joinRuns, readRuns } from './used-runs.ts';
import type { UsedRun } from './used-runs.ts';

export interface UnprovenSource extends PieceSource {
  /** No later attempt may use such a batch, although the rewrite removes the evidence against it. */
  readonly isRefuted: (batch: Sighting) => boolean;
  /** The holes that stay have batches that wait for an operator. */
  readonly hasWaiting: boolean;
}

/** Which verdicts are enough to use a batch: this one, and the stronger ones. */
type Trust = 'listed' | 'confirmed' | 'unconfirmed';

/** On one part of a segment. Its size follows the damage, not the number of batches. */
interface Decision {
  readonly used: readonly UsedRun[];
  /** Those outside the runs. */
  readonly gaps: readonly Span[];
  readonly waiting: readonly Sighting[];
  readonly refutedBytes: readonly Span[];
  /** A batch of this replica is disputed or refuted. */
  readonly isContradicted: boolean;
  readonly hasDispute: boolean;
}

const UNCONFIRMED = 'nothing confirms an intact batch';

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
  const search = await searchHoles(target, segment);
  const decideAll = async (trust: Trust): Promise<readonly Decision[]> => {
    const decisions: Decision[] = [];
    for await (const evidence of gatherEvidence(target, segment, search, donors)) {
      if (evidence.own.length === 0) continue;
      const open = (await search.candidatesAmong(evidence.own)).filter(isUnproven).map(({ batch }) => batch.from);
      const judged = await WorkBudget.of(target.environment.clock).run(judgeHeaders(evidence));
      decisions.push(decide(evidence, judged, new Set(open), trust));
    }
    return decisions;
  };
  let parts = await decideAll(isLossNear ? 'unconfirmed' : 'confirmed');
  if (!parts.some((each) => each.isContradicted) && (await isDisprovedByHash(target, segment, search))) {
    if (!isLossNear) throw new RepairAbandoned('an intact batch contradicts the hash of the list');
    parts = await decideAll('listed');
  }
  const [used, waiting] = [parts.flatMap((each) => each.used), parts.flatMap((each) => each.waiting)];
  if (waiting.length > 0 && (parts.some((each) => each.hasDispute) || !areInPlace(segment, [...used, ...waiting])))
    throw new RepairAbandoned(UNCONFIRMED);
  const outsideGaps = without(parts.flatMap((each) => each.gaps));
  const unrefuted = without(parts.flatMap((each) => each.refutedBytes));
  return {
    compactedEnd: offset(0),
    isOwn: true,
    hasWaiting: waiting.length > 0,
    isRefuted: (batch) => unrefuted(bytesOf(batch)).length === 0,
    read: (range) => readRuns(target, segment, used, outsideGaps, range),
  };
}

const bytesOf = ({ from, to }: Sighting): Span => ({ base: from, end: to });

/** @param open the positions of the unproven batches */
function decide(evidence: PartEvidence, judged: Judgement, open: ReadonlySet<number>, trust: Trust): Decision {
  const { served, core, hasGaps, logStart } = evidence;
  const { listed, confirmed, unconfirmed, disputed } = judged.own;
  const refuted = evidence.isForeign ? evidence.own.filter(({ isIntact }) => isIntact) : judged.own.refuted;
  const isInCore = ({ base }: Sighting): boolean => core.base <= base && base < core.end;
  const insideCore = without(complementOf([core]));
  // What a replica serves needs no trust.
  const unserved = without(served);
  const isOpen = (batch: Sighting): boolean => open.has(batch.from) && isInCore(batch);
  const isNeeded = (batch: Sighting): boolean => isOpen(batch) && unserved(batch).length > 0;
  const doubtful = new Set(disputed.concat(unconfirmed));
  const withoutCopy = without([...served, ...judged.standing]);
  const outsideConfirmed = without(judged.gaps.filter(({ isConfirmed }) => isConfirmed));
  const unknown = (gap: Gap): readonly Span[] => withoutCopy(gap).flatMap(outsideConfirmed).flatMap(insideCore);
  const isGapInDoubt = (gap: Gap): boolean =>
    gap.shownBy.some((batch) => doubtful.has(batch)) && unknown(gap).some(({ end }) => end > logStart);
  const waiting = trust === 'confirmed' ? [...doubtful].filter(isNeeded) : [];
  // In a compacted log, a later fill could not align the batches that a hole mark keeps.
  if (
    (waiting.length > 0 && (hasGaps || judged.hasDispute)) ||
    (trust === 'confirmed' && judged.gaps.some(isGapInDoubt))
  )
    throw new RepairAbandoned(UNCONFIRMED);
  const trusted = trust === 'listed' ? [] : confirmed.concat(trust === 'unconfirmed' ? unconfirmed : []);
  // A peer may have compacted away a tombstone or marker that this log's earlier records still need.
  const isUsed = (batch: Sighting): boolean => (hasGaps && !doubtful.has(batch) ? isOpen(batch) : isNeeded(batch));
  const sure = new Set([...listed, ...trusted]);
  // A misplaced block may touch the edge of a hole, so a gap there replaces no batch that some replica has.
  const gaps = judged.gaps
    .filter(({ shownBy }) => shownBy.every((batch) => sure.has(batch)))
    .flatMap((gap) => (gap.isConfirmed && gap.shownBy.length === 2 ? gap : withoutCopy(gap)));
  const used = joinRuns([...listed.filter(isOpen), ...trusted.filter(isUsed)], without(gaps));
  const unused = trust === 'listed' ? confirmed.concat(unconfirmed) : refuted.concat(disputed.filter(isNeeded));
  return {
    used,
    gaps: gaps.flatMap(without(used)).flatMap(insideCore),
    waiting,
    refutedBytes: joined(unused.filter(isInCore).map(bytesOf)),
    isContradicted: disputed.some(isInCore) || refuted.some(isInCore),
    hasDispute: judged.hasDispute,
  };
}

/** Whether they lie in order, each in the hole that has its offsets. Only then does a hole mark keep those that are not used. */
function areInPlace({ holes }: Segment, batches: readonly Extent[]): boolean {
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

/** The holes look undamaged, yet the list could not be rebuilt from them. So some batch is wrong, and nothing shows which. */
async function isDisprovedByHash({ log }: RepairedLog, segment: Segment, search: HoleSearch): Promise<boolean> {
  if (segment.list?.isDamaged !== true) return false;
  let unexplained = search.holes.reduce((sum, { from, to }) => sum + to - from, 0);
  let previousEnd: number = segment.base;
  for await (const found of search.sections())
    for (const { isIntact, base, end, bytes } of found) {
      // Below the log start, a rotted term looks undamaged too.
      if (!isIntact || end <= log.facts.logStart || base < previousEnd || end > segment.end) return false;
      unexplained -= bytes;
      previousEnd = end;
    }
  return unexplained === 0;
}
