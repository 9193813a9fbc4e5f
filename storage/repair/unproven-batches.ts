/**
 * For an accepted loss only: takes the headers of the intact batches in a segment's holes on trust, where their entries are lost.
 * The alternative is to give them up.
 *
 * It leaves out those against which there is evidence. A batch that no list knows takes the verdict of the nearest known batches in
 * its *run*: the headers that follow each other in the file, and so have one origin.
 */
import { offset } from '../../raft/index.ts';
import type { Donor, OffsetRange, ReportedBatch, Sighting } from '../log-integrity.ts';
import { misnamed } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { Segment } from '../segment/segment.ts';
import { askForReports, reportBatches } from './batch-reports.ts';
import type { RangeReport } from './batch-reports.ts';
import { BatchTable } from './batch-table.ts';
import type { Piece, PieceSource } from './donations.ts';
import { candidatesIn, isUnproven, searchHoles } from './hole-search.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';

/** Of two batches that conflict, only one with a higher rank is used. */
const RANK = { ruledOut: 0, unknown: 1, besideListed: 2, listed: 3 } as const;

interface Ranked extends Sighting {
  readonly rank: number;
}

type Span = Pick<Sighting, 'base' | 'end'>;

export async function findUnproven(
  target: RepairedLog,
  segment: Segment,
  donors: readonly Donor[],
): Promise<PieceSource> {
  const { log } = target;
  const { hasGaps } = log.set;
  const [own, candidates] = await Promise.all([searchHoles(log, segment), candidatesIn(log, segment)]);
  const ask = async (donor: Donor): Promise<readonly RangeReport[]> =>
    (candidates.some(isUnproven) ? await askForReports(target, donor, segment) : null) ?? [];
  const theirs = (await Promise.all(donors.map(ask))).flat();
  const reports = [...(await ask((request) => reportBatches(target, request))), ...theirs];
  // The group record names the last batch.
  const last = own.filter(({ end, crc }) => end === segment.end && crc === segment.lastCrc);
  const listed = new BatchTable([...reports.flatMap((each) => each.listed), ...last]);
  const ranked = rank(own, listed, hasGaps);
  const all = [...ranked, ...theirs.flatMap(({ found }) => rank(found, listed, hasGaps))];
  const rivals = new BatchTable(all.filter(({ isIntact }) => isIntact));
  const isSuspect = isDisprovedByHash(segment, own) && ranked.every((batch) => batch.rank !== RANK.ruledOut);
  const isBest = (batch: Ranked): boolean =>
    batch.rank >= (segment.isDoubted ? RANK.besideListed : RANK.unknown) &&
    [...rivals.conflictsWith(batch), ...(hasGaps ? rivals.twinsOf(batch) : [])].every(
      (other) => other.rank < batch.rank,
    );
  const open = new Set(candidates.filter(isUnproven).map(({ batch }) => batch.from));
  const trusted = ranked.filter(
    (batch) => open.has(batch.from) && (batch.rank === RANK.listed || (!isSuspect && isBest(batch))),
  );
  // What a replica serves needs no trust.
  const served = theirs.filter(({ isServed }) => isServed);
  const used = trusted.filter((batch) => batch.rank === RANK.listed || without(batch, served).length > 0);
  const gaps = hasGaps ? gapsBetween(segment, trusted).flatMap((gap) => without(gap, served)) : [];
  used.sort((left, right) => left.base - right.base);
  return { compactedEnd: offset(0), isOwn: true, read: (range) => read(target, segment, used, gaps, range) };
}

/** Between two batches that touch in the file, compaction has left nothing. */
function gapsBetween({ holes }: Segment, batches: readonly Sighting[]): readonly Span[] {
  const endAt = new Map([
    ...holes.map(({ from, base }) => [from, base] as const),
    ...batches.map(({ to, end }) => [to, end] as const),
  ]);
  return batches.map(({ from, base }) => ({ base: endAt.get(from) ?? base, end: base }));
}

/** The parts of `span` that none of `others` covers. */
function without(span: Span, others: readonly Span[]): readonly Span[] {
  const parts: Span[] = [];
  let { base } = span;
  for (const other of others
    .filter((each) => each.base < span.end && span.base < each.end)
    .sort((left, right) => left.base - right.base)) {
    if (base < other.base) parts.push({ base, end: other.base });
    base = Math.max(base, other.end);
  }
  return base < span.end ? [...parts, { base, end: span.end }] : parts;
}

async function* read(
  { log }: RepairedLog,
  segment: Segment,
  batches: readonly Sighting[],
  gaps: readonly Span[],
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
    if (set.hasGaps && within.from === within.to && (isInOrder || within.to !== hole.to)) return [];
    return without({ base: Math.max(previous.end, facts.logStart), end: next.base }, gaps).map(({ base, end }) => ({
      base: offset(base),
      end: offset(end),
      bytes: null,
      ...(isInOrder && { within }),
    }));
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

function rank(found: readonly Sighting[], listed: BatchTable<ReportedBatch>, hasGaps: boolean): readonly Ranked[] {
  const follows = (before: Sighting | undefined, after: Sighting | undefined): boolean =>
    before !== undefined &&
    before.to === after?.from &&
    (hasGaps ? before.end <= after.base : before.end === after.base);
  const isShifted = (batch: Sighting): boolean => hasGaps && listed.twinsOf(batch).length > 0;
  // What each batch says about its run. Several logs can have the same marker or empty batch.
  const verdicts = found.map((batch) => {
    if (listed.has(batch) || isShifted(batch)) return batch.isDistinctive ? RANK.besideListed : RANK.unknown;
    return batch.isIntact && listed.conflictsWith(batch).length > 0 ? RANK.ruledOut : RANK.unknown;
  });
  const [before, after] = [[...verdicts], [...verdicts]];
  for (let at = 1, back = found.length - 2; at < found.length; at += 1, back -= 1) {
    if (before[at] === RANK.unknown && follows(found[at - 1], found[at])) before[at] = before[at - 1] ?? RANK.unknown;
    if (after[back] === RANK.unknown && follows(found[back], found[back + 1]))
      after[back] = after[back + 1] ?? RANK.unknown;
  }
  return found.map((batch, at) => {
    if (listed.has(batch)) return { ...batch, rank: RANK.listed };
    const sides = [before[at] ?? RANK.unknown, after[at] ?? RANK.unknown];
    return { ...batch, rank: isShifted(batch) || sides.includes(RANK.ruledOut) ? RANK.ruledOut : Math.max(...sides) };
  });
}
