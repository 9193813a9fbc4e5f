/**
 * Judges the intact batches that have lost their list entries on every replica. Pure.
 *
 * Such a batch may have a rotted offset, or be another log's. Where two headers contradict each other, the one with less evidence is
 * refuted. A batch that remains is confirmed only by evidence from outside its file.
 */
import { firstAbove } from '../batch-list/list-entries.ts';
import type { OffsetRange, ReportedBatch, Sighting } from '../log-integrity.ts';
import { eachItem } from '../steps.ts';
import type { Steps } from '../steps.ts';
import { areInConflict, BatchTable } from './batch-table.ts';
import type { KnownSpan } from './exact-fit.ts';
import { byBase, leadsTo, LISTS, mayFollow, RIVALS_MAX, traceOrigins } from './header-origins.ts';
import type { Origin, TracedHeader } from './header-origins.ts';

/** `unconfirmed`: nothing speaks for it or against it. `disputed`: it contradicts a header with as much evidence. */
export type Verdict = 'listed' | 'confirmed' | 'unconfirmed' | 'disputed' | 'refuted';

export interface JudgedSegment extends OffsetRange {
  /** Those whose bytes and offsets are known to end together. */
  readonly holes: readonly Pick<Sighting, 'from' | 'to' | 'end'>[];
  readonly hasGaps: boolean;
  /** The whole file may be another log's, so only a link to a list confirms a batch. */
  readonly needsList: boolean;
}

export interface Judgement {
  /** The intact batches of the first file. */
  readonly own: Readonly<Record<Verdict, readonly Sighting[]>>;
  /** The intact batches of all files that nothing contradicts, and the gaps that they show. */
  readonly standing: readonly Sighting[];
  readonly gaps: readonly Gap[];
}

export interface Gap extends KnownSpan {
  readonly shownBy: Headers;
}

type Headers = readonly TracedHeader[];
type Pair = readonly [TracedHeader, TracedHeader];
type Objections = Map<TracedHeader | Origin, 'disputed' | 'refuted'>;

/** @param files the headers of each replica in the order of its file, this replica's first */
export function* judgeHeaders(
  files: readonly (readonly Sighting[])[],
  listed: readonly ReportedBatch[],
  segment: JudgedSegment,
): Steps<Judgement> {
  const { hasGaps, needsList } = segment;
  const all = yield* traceOrigins(files, listed, hasGaps);
  const objections: Objections = new Map();
  yield* checkBounds(all, objections, segment);
  const isRefuted = (header: TracedHeader): boolean =>
    objections.get(header) === 'refuted' || objections.get(header.origin) === 'refuted';
  for (const check of [checkNeighbours, checkTwins, checkOrigins, checkRemaining, checkGaps]) {
    const standing = all.filter((header) => header.replica === LISTS || !isRefuted(header));
    yield* check(standing, objections, hasGaps);
  }
  const verdictOf = (header: TracedHeader): Verdict => {
    const { origin, isListed, isWitnessed, joints } = header;
    if (isListed) return 'listed';
    if (isRefuted(header) || (needsList && !origin.isListed)) return 'refuted';
    if (objections.has(header) || objections.has(origin)) return 'disputed';
    return isWitnessed || (origin.isConfirmed && (hasGaps || joints > 0)) ? 'confirmed' : 'unconfirmed';
  };
  const judged: Record<Verdict, Sighting[]> = { listed: [], confirmed: [], unconfirmed: [], disputed: [], refuted: [] };
  yield* eachItem(all, (header) => header.replica === 0 && header.isIntact && judged[verdictOf(header)].push(header));
  const known = undisputed(all, objections);
  return {
    own: judged,
    standing: known.filter(({ replica }) => replica !== LISTS),
    gaps: hasGaps ? yield* gapsAround(known) : [],
  };
}

const isConfirmed = ({ origin, isWitnessed }: TracedHeader): boolean => origin.isConfirmed || isWitnessed;

function undisputed(headers: Headers, objections: Objections): Headers {
  return headers.filter(
    (each) => each.isIntact && (each.isListed || !(objections.has(each) || objections.has(each.origin))),
  );
}

/** Between two batches that touch in a file, compaction has left nothing. But a misplaced block may touch the edge of a hole too. */
function* gapsAround(headers: Headers): Steps<Gap[]> {
  const around = yield* neighbours(headers, (one, next) => one.to === next.from && one.end < next.base);
  const gaps = around.map((shownBy): Gap => ({ base: shownBy[0].end, end: shownBy[1].base, bytes: 0, shownBy }));
  const addAtEdge = (header: TracedHeader, base: number, end: number): void => {
    const contradicts = (other: TracedHeader): boolean =>
      other.base < end && base < other.end && (other.replica === header.replica || !isConfirmed(header));
    if (base < end && !headers.some(contradicts)) gaps.push({ base, end, bytes: 0, shownBy: [header] });
  };
  yield* eachItem(headers, (header) => {
    addAtEdge(header, header.gapFrom, header.base);
    addAtEdge(header, header.end, header.gapTo);
  });
  return gaps;
}

/** @param lead positive if the first has more evidence, negative if the second has */
function decide(objections: Objections, rivals: Pair | readonly [Origin, Origin], lead: number): void {
  if (rivals.some((each) => objections.get(each) === 'refuted')) return;
  if (lead !== 0) objections.set(rivals[lead > 0 ? 1 : 0], 'refuted');
  else for (const each of rivals) objections.set(each, 'disputed');
}

/** The clearest cases come first, because a refuted header no longer counts against another. */
function decideAll(objections: Objections, pairs: readonly Pair[], leadOf: (pair: Pair) => number): Steps<void> {
  const sorted = pairs.toSorted((left, right) => Math.abs(leadOf(right)) - Math.abs(leadOf(left)));
  return eachItem(sorted, (pair) => decide(objections, pair, leadOf(pair)));
}

/** The intact batches that follow each other in a file, and pass `test`. */
function* neighbours(headers: Headers, test: (...pair: Pair) => boolean, distance = 1): Steps<readonly Pair[]> {
  const intact = headers.filter(({ isIntact, replica }) => isIntact && replica !== LISTS);
  const pairs: Pair[] = [];
  yield* eachItem(intact, (header, at) => {
    const next = intact[at + distance];
    if (next?.replica === header.replica && test(header, next)) pairs.push([header, next]);
  });
  return pairs;
}

/** The bounds are recorded outside the file. No rotted offset explains a whole run that passes the end of its hole. */
function* checkBounds(headers: Headers, objections: Objections, { base, end, holes }: JudgedSegment): Steps<void> {
  const passesEnd = (header: TracedHeader): boolean => {
    const hole = holes[firstAbove(holes.length, (at) => holes[at]?.to ?? 0, header.from)];
    return (
      hole !== undefined && hole.from <= header.from && hole.end <= (header.isIntact ? header.end - 1 : header.base)
    );
  };
  let foreign: TracedHeader | undefined;
  yield* eachItem(headers.toReversed(), (header) => {
    const isUnknown = header.replica === 0 && !header.isWitnessed;
    foreign = isUnknown && ((header.isIntact && leadsTo(header, foreign)) || passesEnd(header)) ? header : undefined;
    if (foreign === header || header.end <= base || end <= header.base) objections.set(header, 'refuted');
  });
}

const offsetEvidence = ({ isWitnessed, joints }: TracedHeader): number => Number(isWitnessed) + 2 * joints;

/** Of two touching batches of one origin whose offsets do not follow each other, one has rotted. */
function* checkNeighbours(headers: Headers, objections: Objections, hasGaps: boolean): Steps<void> {
  const breaks = yield* neighbours(
    headers,
    (one, next) => one.to === next.from && one.origin === next.origin && !mayFollow(one, next, hasGaps),
  );
  const farOff = new Set((yield* neighbours(headers, (one, later) => later.base < one.end, 2)).flat());
  const evidence = (header: TracedHeader): number => 2 * offsetEvidence(header) - Number(farOff.has(header));
  yield* decideAll(objections, breaks, ([one, other]) => evidence(one) - evidence(other));
}

/** A batch may be a rotted copy of an identical one whose offsets would fit in its place. */
function* checkTwins(headers: Headers, objections: Objections, hasGaps: boolean): Steps<void> {
  const isLoose = ({ isIntact, isWitnessed, joints }: TracedHeader): boolean =>
    isIntact && !isWitnessed && joints < (hasGaps ? 2 : 1);
  const ordered = yield* neighbours(headers, (one, next) => (isLoose(one) || isLoose(next)) && one.end <= next.base);
  const [least, most] = [new Map<TracedHeader, number>(), new Map<TracedHeader, number>()];
  yield* eachItem(ordered, ([before, after]) => (least.set(after, before.end), most.set(before, after.base)));
  const couldBe = (header: TracedHeader, { base, end }: TracedHeader): boolean =>
    isLoose(header) && (least.get(header) ?? 0) <= base && end <= (most.get(header) ?? Infinity);
  const loose = headers.filter(isLoose);
  const crcs = new Set(loose.map(({ crc }) => crc));
  const table = new BatchTable(headers.filter(({ isIntact, crc }) => isIntact && crcs.has(crc)));
  const pairs: Pair[] = [];
  yield* eachItem(loose, (header) => {
    for (const twin of table.twinsOf(header)) if (couldBe(header, twin)) pairs.push([header, twin]);
  });
  yield* decideAll(objections, pairs, ([header, twin]) => (couldBe(twin, header) ? 0 : -1));
}

/** Of a damaged header, any one field may be wrong. */
function claimSameOffset(one: TracedHeader, other: TracedHeader): boolean {
  if (one.isIntact === other.isIntact) return one.isIntact && areInConflict(one, other);
  return one.isOriginal && other.isOriginal && one.crc !== other.crc && one.bytes !== other.bytes;
}

/** A file can also have a misplaced block of its own log, so the place of such a batch says nothing. */
const isVouchedFor = ({ origin, isWitnessed, joints }: TracedHeader): boolean =>
  origin.rank > 1 && (isWitnessed || joints > 0);

/** The pairs that share an offset, or whose offsets do not fit their places in a file. */
function* contradictions(headers: Headers, hasGaps: boolean): Steps<readonly Pair[]> {
  const pairs: Pair[] = [];
  let open: TracedHeader[] = [];
  yield* eachItem(headers.toSorted(byBase), (header) => {
    open = open.filter(({ base, end, isIntact }) => header.base < (isIntact ? end : base + 1));
    for (const other of open) if (claimSameOffset(header, other)) pairs.push([header, other]);
    if (open.length < RIVALS_MAX) open.push(header);
  });
  return pairs.concat(
    yield* neighbours(
      headers,
      (one, next) => !mayFollow(one, next, hasGaps) && !(isVouchedFor(one) && isVouchedFor(next)),
    ),
  );
}

/** If no rotted offset explains a contradiction, one of the two origins is another log. */
function* checkOrigins(headers: Headers, objections: Objections, hasGaps: boolean): Steps<void> {
  const rankOf = ([one, other]: Pair): number => Math.max(one.origin.rank, other.origin.rank);
  const leadOf = ([one, other]: Pair): number => one.origin.leadOver(other.origin);
  const unrotted = headers.filter(({ joints, isWitnessed }) => joints > 0 || (hasGaps && isWitnessed));
  const pairs = (yield* contradictions(unrotted, hasGaps))
    .filter(([one, other]) => one.origin !== other.origin)
    .sort((left, right) => rankOf(right) - rankOf(left) || Math.abs(leadOf(right)) - Math.abs(leadOf(left)));
  yield* eachItem(pairs, (pair) => decide(objections, [pair[0].origin, pair[1].origin], leadOf(pair)));
}

/** In the other contradictions, a confirmed origin wins, unless its batch is the only one whose offset may be far off. */
function* checkRemaining(headers: Headers, objections: Objections, hasGaps: boolean): Steps<void> {
  const intact = headers.filter(({ isIntact }) => isIntact);
  const isPlaced = (header: TracedHeader): number => Number(header.isEnclosed || offsetEvidence(header) > 0);
  yield* decideAll(objections, yield* contradictions(intact, hasGaps), ([one, other]) => {
    if (one.isListed !== other.isListed) return one.isListed ? 3 : -3;
    const byOrigin = Number(one.origin.isConfirmed) - Number(other.origin.isConfirmed);
    if (byOrigin !== 0) return byOrigin + isPlaced(one) - isPlaced(other);
    if (one.origin !== other.origin && isPlaced(one) + isPlaced(other) === 2)
      return Math.sign(one.origin.leadOver(other.origin));
    return Math.sign(offsetEvidence(one) - offsetEvidence(other));
  });
}

/** An unconfirmed batch in a confirmed compaction gap is another log's, or is no longer needed. */
function* checkGaps(headers: Headers, objections: Objections, hasGaps: boolean): Steps<void> {
  if (!hasGaps) return;
  const gaps = (yield* gapsAround(undisputed(headers, objections))).filter(({ shownBy }) => shownBy.every(isConfirmed));
  gaps.sort((left, right) => right.base - left.base);
  let reach = 0;
  const unsure = headers.filter((header) => header.isIntact && !isConfirmed(header));
  yield* eachItem(unsure.sort(byBase), (header) => {
    while ((gaps.at(-1)?.base ?? Infinity) <= header.base) reach = Math.max(reach, gaps.pop()?.end ?? 0);
    if (header.end <= reach) objections.set(header, 'refuted');
  });
}
