/** Collects the headers in the replicas' holes into *claims*, each of which says that one batch has certain offsets. Pure. */
import type { ReportedBatch, SearchedHole, Sighting } from '../log-integrity.ts';
import { BatchTable } from '../repair/batch-table.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import type { Span } from '../spans.ts';
import { eachItem } from '../steps.ts';
import type { Steps } from '../steps.ts';

/** A header is compared with at most this many claims on its offset. A payload can hold any number. */
const RIVALS_MAX = 64;

export interface ReplicaHole extends SearchedHole {
  /** 0 is this one. */
  readonly replica: number;
  /** In the order of the file. */
  readonly found: readonly Sighting[];
}

/** What the replicas know of one segment's offsets. */
export interface Evidence extends Span {
  readonly logStart: number;
  readonly hasGaps: boolean;
  readonly holes: readonly ReplicaHole[];
  readonly listed: readonly ReportedBatch[];
  readonly served: readonly Span[];
}

export interface Claim extends Span {
  /** Null: the edge of a hole. */
  readonly batch: ReportedBatch | null;
  readonly headers: Header[];
  /** Null: the search decides. */
  isTrue: boolean | null;
  hasCopy: boolean;
  /** It may be an identical batch with a rotted offset. */
  hasTwin: boolean;
  /** Another batch has the same offsets and size. */
  hasLookalike: boolean;
}

/** A place where a claim was found. */
export interface Header {
  readonly id: number;
  readonly claim: Claim;
  readonly hole: ReplicaHole;
  /** Null: an edge. */
  readonly sighting: Sighting | null;
  readonly from: number;
  readonly to: number;
  /** The neighbours that it touches, if their offsets fit. */
  previous: Header | null;
  next: Header | null;
  /** Its offsets do not fit those of the header before or after it. */
  isOutOfOrder: boolean;
}

/** Its fields are right, apart from its offset. */
export const isSound = ({ hasCopy, isTrue }: Claim): boolean => hasCopy || isTrue === true;

/** Ascending. */
export function* collectClaims(evidence: Evidence): Steps<readonly Claim[]> {
  const claims = new ClaimSet();
  yield* eachItem(evidence.listed, (batch) => (claims.of(batch, true).isTrue = true));
  for (const { found } of evidence.holes)
    yield* eachItem(found, (each) => each.isIntact && (claims.of(each, true).hasCopy = true));
  const files: (readonly Header[])[] = [];
  for (const hole of evidence.holes.flatMap(splitAtMarks)) files.push(yield* headersIn(hole, claims, evidence));
  const listed = new BatchTable(evidence.listed);
  yield* eachItem(claims.all, (claim) => {
    const { base, end, batch, isTrue } = claim;
    if (isTrue !== null || batch === null || batch.bytes === BATCH_HEADER_BYTES) return;
    if (base < evidence.base || end > evidence.end || listed.conflictsWith(batch).length > 0) claim.isTrue = false;
  });
  for (const file of files) {
    yield* refuteOverruns(file);
    yield* refuteOutliers(file);
    detachStray(file, claims.all);
  }
  yield* findTwins(files, claims.all, evidence.hasGaps);
  const rank = ({ batch }: Claim): number => Number(batch !== null);
  return claims.all
    .filter(({ isTrue, headers }) => isTrue === true || headers.length > 0)
    .sort((left, right) => left.base - right.base || rank(left) - rank(right));
}

class ClaimSet {
  readonly all: Claim[] = [];
  headerCount = 0;
  readonly #byBase = new Map<number, Claim[]>();

  addEdge(base: number): Claim {
    const claim = {
      base,
      end: base,
      batch: null,
      headers: [],
      isTrue: true,
      hasCopy: true,
      hasTwin: false,
      hasLookalike: false,
    };
    this.all.push(claim);
    return claim;
  }

  /** Any one field of a damaged header may be wrong. So these come last, and join the claim that they resemble. */
  of(batch: ReportedBatch, isIntact: boolean): Claim {
    const { base, end, crc, bytes } = batch;
    const rivals = this.#byBase.get(base) ?? [];
    const hasSameShape = (claim: Claim): boolean => claim.end === end && claim.batch?.bytes === bytes;
    const resembles = (claim: Claim): boolean => {
      const bits = (claim.batch?.crc ?? 0) ^ crc;
      if (bits === 0) return hasSameShape(claim) || isSound(claim);
      return !isIntact && hasSameShape(claim) && (bits & (bits - 1)) === 0;
    };
    const known = rivals.find(resembles);
    if (known !== undefined) return known;
    const claim = { base, end, batch, headers: [], isTrue: null, hasCopy: false, hasTwin: false, hasLookalike: false };
    for (const rival of isIntact ? rivals.filter(hasSameShape) : []) rival.hasLookalike = claim.hasLookalike = true;
    if (rivals.length < RIVALS_MAX) this.#byBase.set(base, [...rivals, claim]);
    this.all.push(claim);
    return claim;
  }
}

/** The bytes that a hole mark keeps say nothing about those around it. */
function splitAtMarks(hole: ReplicaHole): readonly ReplicaHole[] {
  if (hole.found.every(({ markEdge }) => markEdge === undefined)) return [hole];
  const parts = new Map<number | undefined, Sighting[]>();
  for (const each of hole.found)
    if (parts.get(each.markEdge)?.push(each) === undefined) parts.set(each.markEdge, [each]);
  return [...parts].map(([markEdge, found]) => ({
    ...hole,
    found,
    startsExactly: hole.startsExactly && markEdge === undefined,
    endsExactly: hole.endsExactly && found.some(({ to, end }) => to === hole.to && end === hole.end),
  }));
}

function* headersIn(hole: ReplicaHole, claims: ClaimSet, evidence: Evidence): Steps<readonly Header[]> {
  const file: Header[] = [];
  const add = (claim: Claim, from: number, sighting: Sighting | null): void => {
    const [id, to, last] = [(claims.headerCount += 1), from + (claim.batch?.bytes ?? 0), file.at(-1)];
    const header: Header = { id, claim, hole, sighting, from, to, previous: null, next: null, isOutOfOrder: false };
    if (last !== undefined && !mayFollow(last, header, evidence.hasGaps))
      last.isOutOfOrder = header.isOutOfOrder = true;
    else if (last?.to === from) [last.next, header.previous] = [header, last];
    claim.headers.push(header);
    file.push(header);
  };
  const addEdge = (base: number, from: number): void => add(claims.addEdge(base), from, null);
  if (hole.startsExactly || hole.found[0]?.from === hole.from) addEdge(hole.base, hole.from);
  yield* eachItem(hole.found, (each) => {
    const claim = claims.of(each, each.isIntact);
    // It may be in another segment of this replica, or truncated.
    const isElsewhere = claim.end <= evidence.base || claim.base >= evidence.end;
    if (!isElsewhere || overruns(claim, hole)) add(claim, each.from, each);
  });
  if (hole.endsExactly) addEdge(hole.end, hole.to);
  return file;
}

/** Whether the offsets of two headers fit their places in one file. The bytes between them need an offset too. */
export function mayFollow(before: Header, after: Header, hasGaps: boolean): boolean {
  const skipped = after.claim.base - before.claim.end;
  if (before.to !== after.from) return before.to < after.from && skipped > 0;
  return skipped === 0 || (hasGaps && skipped > 0);
}

/** Two neighbours without a compaction gap. One rotted offset would end that. */
export const areConsecutive = (before: Header | null, after: Header | null): boolean =>
  before !== null && before.claim.end === after?.claim.base;

/** On how many sides it has a consecutive neighbour. */
export const jointsOf = (header: Header): number =>
  Number(areConsecutive(header.previous, header)) + Number(areConsecutive(header, header.next));

const overruns = (claim: Claim, hole: SearchedHole): boolean =>
  hole.endsExactly && (isSound(claim) ? claim.end - 1 : claim.base) >= hole.end;

/** A hole's end is recorded outside the file. No rotted offset explains consecutive batches that pass it. */
function* refuteOverruns(file: readonly Header[]): Steps<void> {
  let passes = false;
  yield* eachItem(file.toReversed(), (header) => {
    const { claim, hole, next } = header;
    const leadsThere = passes && header.sighting?.isIntact === true && areConsecutive(header, next);
    passes = claim.isTrue !== true && (leadsThere || overruns(claim, hole));
    if (passes && claim.headers.length === 1) claim.isTrue = false;
  });
}

/** A batch has a rotted offset if it touches two neighbours that are in order, and is out of order with two batches on one side. */
function* refuteOutliers(file: readonly Header[]): Steps<void> {
  const sound = file.filter(({ claim }) => isSound(claim));
  const precedes = (one: Header | undefined, other: Header | undefined): boolean =>
    one !== undefined && other !== undefined && one.claim.end <= other.claim.base;
  yield* eachItem(sound, (header, at) => {
    const { claim, from, to, isOutOfOrder } = header;
    if (!isOutOfOrder || claim.isTrue === true || claim.headers.length > 1 || jointsOf(header) > 0) return;
    const [earlier, before, after, later] = [-2, -1, 1, 2].map((step) => sound[at + step]);
    if (before?.to !== from || after?.from !== to || !precedes(before, after)) return;
    if (
      (precedes(after, later) && !precedes(header, later)) ||
      (precedes(earlier, before) && !precedes(earlier, header))
    )
      claim.isTrue = before.isOutOfOrder = after.isOutOfOrder = false;
  });
}

/** A single batch that no other file has may be misplaced. So it shows no gap at the start of its hole, if a batch lies there. */
function detachStray([edge, first, second]: readonly Header[], claims: readonly Claim[]): void {
  if (
    edge?.sighting !== null ||
    first?.previous !== edge ||
    first.to === second?.from ||
    first.to === first.hole.found[1]?.from
  )
    return;
  const { base, end, isTrue, headers } = first.claim;
  const isVersion = (claim: Claim): boolean =>
    claim !== first.claim && claim.base === base && claim.end === end && end > base + 1;
  const isInside = (claim: Claim): boolean => isSound(claim) && edge.claim.end < claim.end && claim.base < base;
  if (isTrue === null && headers.length === 1 && claims.some(isInside) && !claims.some(isVersion))
    edge.next = first.previous = null;
}

/** A batch that only one file has may be a rotted copy of an identical one whose offsets would fit in its place. */
function* findTwins(files: readonly (readonly Header[])[], claims: readonly Claim[], hasGaps: boolean): Steps<void> {
  const isPlaced = (claim: Claim): boolean => isSound(claim) || claim.headers.some((header) => jointsOf(header) > 0);
  const table = new BatchTable(
    claims.flatMap((claim) => (claim.isTrue !== false && isPlaced(claim) && claim.batch) || []),
  );
  const twins = new Map<ReportedBatch, { readonly claim: Claim; readonly of: readonly ReportedBatch[] }>();
  for (const file of files)
    yield* eachItem(file, (header, at) => {
      const { claim } = header;
      if (
        claim.batch === null ||
        claim.isTrue !== null ||
        claim.headers.length > 1 ||
        jointsOf(header) > Number(hasGaps)
      )
        return;
      const [least, most] = [file[at - 1]?.claim.end ?? 0, file[at + 1]?.claim.base ?? Infinity];
      const fits = ({ base, end }: Span): boolean =>
        (least > claim.base || least <= base) && (most < claim.end || end <= most);
      const of = table.twinsOf(claim.batch).filter(fits);
      if (of.length > 0) twins.set(claim.batch, { claim, of });
    });
  for (const { claim, of } of twins.values()) {
    claim.hasTwin = true;
    if (!of.every((twin) => twins.has(twin))) claim.isTrue = false;
  }
}

/** The sound headers that touch, from each one that begins such a run. */
export function* runsOf(claims: readonly Claim[]): Steps<readonly (readonly Header[])[]> {
  const isMember = (header: Header | null): header is Header => header?.sighting != null && isSound(header.claim);
  const runs: Header[][] = [];
  yield* eachItem(claims, ({ headers }) => {
    for (const first of headers) {
      if (!isMember(first) || isMember(first.previous)) continue;
      const run: Header[] = [];
      for (let header: Header | null = first; isMember(header); header = header.next) run.push(header);
      runs.push(run);
    }
  });
  return runs;
}
