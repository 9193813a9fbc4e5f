/**
 * Judges the intact batches that have lost their list entries on every replica. Pure.
 *
 * Such a batch may have a rotted offset, or be another log's. Where two headers contradict each other, the one with less evidence is
 * refuted. A batch that remains is confirmed only by evidence from outside its file.
 */
import type { ReportedBatch, Sighting } from '../log-integrity.ts';
import { BatchTable } from './batch-table.ts';
import { LISTS, traceOrigins } from './header-origins.ts';
import type { FoundHeader, Origin, TracedHeader } from './header-origins.ts';

/** `unconfirmed`: nothing speaks for it or against it. `disputed`: it contradicts a header with as much evidence. */
export type Verdict = 'confirmed' | 'unconfirmed' | 'disputed' | 'refuted';

export interface JudgedBatch extends Sighting {
  readonly verdict: Verdict;
}

export interface JudgedLog {
  readonly hasGaps: boolean;
  /** The whole file may be another log's, so only a link to a list confirms a batch. */
  readonly needsList: boolean;
}

type Pair = readonly [TracedHeader, TracedHeader];
type Objections = Map<TracedHeader | Origin, 'disputed' | 'refuted'>;
type Check = (headers: readonly TracedHeader[], objections: Objections, hasGaps: boolean) => void;

/** Returns the intact batches of the first file. */
export function judgeHeaders(
  files: readonly (readonly FoundHeader[])[],
  listed: readonly ReportedBatch[],
  { hasGaps, needsList }: JudgedLog,
): readonly JudgedBatch[] {
  const all = traceOrigins(files, listed);
  const objections: Objections = new Map();
  const isRefuted = (header: TracedHeader): boolean =>
    objections.get(header) === 'refuted' || objections.get(header.origin) === 'refuted';
  for (const check of [checkNeighbours, checkTwins, checkOrigins, checkRemaining, checkGaps] satisfies Check[]) {
    const standing = all.filter((header) => header.replica === LISTS || !isRefuted(header));
    check(standing, objections, hasGaps);
  }
  const table = new BatchTable(listed);
  const verdictOf = (header: TracedHeader): Verdict => {
    const { origin, isWitnessed, joints } = header;
    if (table.has(header)) return 'confirmed';
    if (isRefuted(header) || (needsList && !origin.isListed)) return 'refuted';
    if (objections.has(header) || objections.has(origin)) return 'disputed';
    return isWitnessed || (origin.isConfirmed && (hasGaps || joints > 0)) ? 'confirmed' : 'unconfirmed';
  };
  return all
    .filter(({ replica, isIntact }) => replica === 0 && isIntact)
    .map((each) => ({ ...each, verdict: verdictOf(each) }));
}

/** @param lead positive if the first has more evidence, negative if the second has */
function decide(objections: Objections, rivals: Pair | readonly [Origin, Origin], lead: number): void {
  if (rivals.some((each) => objections.get(each) === 'refuted')) return;
  if (lead !== 0) objections.set(rivals[lead > 0 ? 1 : 0], 'refuted');
  else for (const each of rivals) objections.set(each, 'disputed');
}

/** The clearest cases come first, because a refuted header no longer counts against another. */
function decideAll(objections: Objections, pairs: readonly Pair[], leadOf: (pair: Pair) => number): void {
  for (const pair of pairs.toSorted((left, right) => Math.abs(leadOf(right)) - Math.abs(leadOf(left))))
    decide(objections, pair, leadOf(pair));
}

/** The intact batches that follow each other in a file. */
function neighbours(headers: readonly TracedHeader[], distance = 1): readonly Pair[] {
  const intact = headers.filter(({ isIntact, replica }) => isIntact && replica !== LISTS);
  return intact.flatMap((header, at) => {
    const next = intact[at + distance];
    return next?.replica === header.replica ? [[header, next] as const] : [];
  });
}

const isInverted = ([before, after]: Pair): boolean => after.base < before.end;
const isTouching = ([before, after]: Pair): boolean => before.to === after.from && before.origin === after.origin;
const offsetEvidence = ({ isWitnessed, joints }: TracedHeader): number => Number(isWitnessed) + 2 * joints;

/** Of two touching batches whose offsets do not follow each other, one has rotted. */
function checkNeighbours(headers: readonly TracedHeader[], objections: Objections, hasGaps: boolean): void {
  const breaks = neighbours(headers)
    .filter(isTouching)
    .filter((pair) => (hasGaps ? isInverted(pair) : pair[0].end !== pair[1].base));
  const farOff = new Set(neighbours(headers, 2).filter(isInverted).flat());
  const evidence = (header: TracedHeader): number => 2 * offsetEvidence(header) - Number(farOff.has(header));
  decideAll(objections, breaks, ([one, other]) => evidence(one) - evidence(other));
}

/** A batch may be a rotted copy of an identical one whose offsets would fit in its place. */
function checkTwins(headers: readonly TracedHeader[], objections: Objections, hasGaps: boolean): void {
  const ordered = neighbours(headers).filter((pair) => !isInverted(pair));
  const least = new Map(ordered.map(([before, after]) => [after, before.end]));
  const most = new Map(ordered.map(([before, after]) => [before, after.base]));
  const couldBe = (header: TracedHeader, { base, end }: TracedHeader): boolean =>
    header.joints < (hasGaps ? 2 : 1) && (least.get(header) ?? 0) <= base && end <= (most.get(header) ?? Infinity);
  const intact = headers.filter(({ isIntact }) => isIntact);
  const table = new BatchTable(intact);
  const isSuspect = (header: TracedHeader, twin: TracedHeader): boolean => !header.isWitnessed && couldBe(header, twin);
  const pairs = intact.flatMap((header) =>
    table.twinsOf(header).flatMap((twin) => (isSuspect(header, twin) ? [[header, twin] as const] : [])),
  );
  decideAll(objections, pairs, ([header, twin]) => (isSuspect(twin, header) ? 0 : -1));
}

/** The pairs that share an offset, or lie in a file in the wrong order. */
function contradictions(headers: readonly TracedHeader[]): readonly Pair[] {
  const table = new BatchTable(headers.filter(({ isIntact }) => isIntact));
  const overlaps = (header: TracedHeader): readonly TracedHeader[] =>
    header.isIntact
      ? table.conflictsWith(header)
      : // Of a damaged header, any one field may be wrong.
        table
          .conflictsWith({ ...header, end: header.base + 1, isDistinctive: false })
          .filter(({ crc, bytes }) => crc !== header.crc && bytes !== header.bytes);
  return [
    ...headers.flatMap((header) => overlaps(header).map((other) => [header, other] as const)),
    // A file can also have a misplaced block of its own log.
    ...neighbours(headers).filter((pair) => isInverted(pair) && !pair.every(isVouchedFor)),
  ];
}

const isVouchedFor = ({ origin, isWitnessed, joints }: TracedHeader): boolean =>
  origin.rank > 1 && (isWitnessed || joints > 0);

/** If no rotted offset explains a contradiction, one of the two origins is another log. */
function checkOrigins(headers: readonly TracedHeader[], objections: Objections): void {
  const rankOf = ([one, other]: Pair): number => Math.max(one.origin.rank, other.origin.rank);
  const leadOf = ([one, other]: Pair): number => one.origin.leadOver(other.origin);
  const pairs = contradictions(headers.filter(({ joints }) => joints > 0))
    .filter(([one, other]) => one.origin !== other.origin)
    .sort((left, right) => rankOf(right) - rankOf(left) || Math.abs(leadOf(right)) - Math.abs(leadOf(left)));
  for (const pair of pairs) decide(objections, [pair[0].origin, pair[1].origin], leadOf(pair));
}

/** In the other contradictions, a batch wins if it has more evidence of one kind, and no less of the other. */
function checkRemaining(headers: readonly TracedHeader[], objections: Objections): void {
  decideAll(objections, contradictions(headers.filter(({ isIntact }) => isIntact)), ([one, other]) => {
    if (one.replica === LISTS || other.replica === LISTS)
      return 3 * (Number(one.replica === LISTS) - Number(other.replica === LISTS));
    if (objections.has(one.origin) && objections.has(other.origin)) return 0;
    return (
      Number(one.origin.isConfirmed) -
      Number(other.origin.isConfirmed) +
      Math.sign(offsetEvidence(one) - offsetEvidence(other))
    );
  });
}

/** An unconfirmed batch in a confirmed compaction gap is another log's, or is no longer needed. */
function checkGaps(headers: readonly TracedHeader[], objections: Objections): void {
  const sure = headers.filter(
    (each) => each.isIntact && each.origin.isConfirmed && !objections.has(each) && !objections.has(each.origin),
  );
  const gaps = [
    ...sure.map((first) => ({ ...first, base: first.gapFrom ?? first.base, end: first.base })),
    ...neighbours(sure)
      .filter(isTouching)
      .map(([before, after]) => ({ ...after, base: before.end, end: after.base })),
  ];
  const table = new BatchTable(gaps.filter(({ base, end }) => base < end).map((gap) => ({ ...gap, isOriginal: true })));
  for (const header of headers)
    if (
      header.isIntact &&
      !header.origin.isConfirmed &&
      !header.isWitnessed &&
      table.near(header).some(({ base, end }) => base <= header.base && header.end <= end)
    )
      objections.set(header, 'refuted');
}
