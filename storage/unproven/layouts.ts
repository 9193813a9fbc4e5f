/**
 * A *layout* accepts some claims as the segment's batches, and rejects the others. Its score says how few accidents and
 * coincidences it needs to explain the replicas' files. Pure.
 */
import { firstAbove } from '../batch-list/list-entries.ts';
import type { ReportedBatch } from '../log-integrity.ts';
import { areInConflict } from '../repair/batch-table.ts';
import { BATCH_HEADER_BYTES, UNCOVERED_BYTES } from '../segment/batch-header.ts';
import { compareLineages } from '../segment/batch-lineage.ts';
import { SECTOR_BYTES } from '../segment/file-window.ts';
import { mix } from '../segment/mix.ts';
import { eachItem } from '../steps.ts';
import type { Steps } from '../steps.ts';
import { without } from '../spans.ts';
import type { Span } from '../spans.ts';
import { areConsecutive, isSound, jointsOf, mayFollow, runsOf } from './claims.ts';
import type { Claim, Evidence, Header, ReplicaHole } from './claims.ts';

const POINTS = {
  /** For a run of batches in one file, which is otherwise a misdirected write. One more each time that it doubles `LARGE_RUN`. */
  run: 4,
  /** A batch after damage lies at the byte that the sizes of the earlier ones give. */
  expectedByte: 4,
  /** Another replica has a compacted version. */
  version: 2,
  twin: -1,
  /** The batch cannot lie there, after the previous one of its file. */
  wrongPlace: -14,
  /** Between two listed batches, some offset has no copy on any replica. */
  loss: -20,
  /** Of two touching neighbours, only one is accepted. */
  split: -28,
  /** Their offsets do not continue, or the rejected one has a damaged body. */
  splitAtGap: -8,
  /** Logs with batches of one size fit into each other. */
  splitAtLookalike: -4,
  /** One damaged field explains it. */
  splitAtDamage: -1,
  /** Many logs have a file that begins with that offset. */
  splitAtFileStart: -0.25,
} as const;

const LARGE_RUN = 8192;

/** The last accepted header of a hole, and the offset and byte that the batches accepted since then lead to. */
interface Cursor {
  readonly header: Header;
  readonly end: number;
  readonly to: number;
}

/** As far as some claim. */
export interface Layout {
  readonly score: number;
  /** Every offset up to here has a copy, lies in a compaction gap, or has been counted as lost. */
  readonly covered: number;
  /** The accepted batches that later claims may overlap. */
  readonly open: readonly ReportedBatch[];
  readonly cursors: readonly Cursor[];
}

/** Equal for layouts that score all later claims alike. */
export function stateOf({ covered, open, cursors }: Layout): number {
  let hash = covered;
  for (const { crc } of open) hash = mix(hash, crc);
  for (const { header, to } of cursors) hash = (hash + mix(mix(0, header.id), to)) | 0;
  return hash;
}

/** Extends layouts by the claims of one segment, in their order. */
export class LayoutScores {
  readonly #evidence: Evidence;
  readonly #unserved: readonly Span[];
  /** Each header's part of the points for its run. */
  readonly #shares = new Map<Header, number>();
  readonly #lastBases = new Map<ReplicaHole, number>();

  private constructor(evidence: Evidence) {
    this.#evidence = evidence;
    this.#unserved = without(evidence.served)({ base: 0, end: Infinity });
  }

  static *of(claims: readonly Claim[], evidence: Evidence): Steps<LayoutScores> {
    const scores = new LayoutScores(evidence);
    for (const run of yield* runsOf(claims)) {
      const bytes = (run.at(-1)?.to ?? 0) - (run[0]?.from ?? 0);
      const count = run.reduce((sum, { sighting }) => sum + (sighting?.merged ?? 1), 0);
      const share = (POINTS.run + Math.log2(1 + bytes / LARGE_RUN)) / count;
      yield* eachItem(run, (header) => scores.#shares.set(header, share * (header.sighting?.merged ?? 1)));
    }
    yield* eachItem(claims, ({ base, headers }) => headers.forEach(({ hole }) => scores.#lastBases.set(hole, base)));
    return scores;
  }

  get empty(): Layout {
    return {
      score: 0,
      covered: this.#coveredFrom(Math.max(this.#evidence.base, this.#evidence.logStart)),
      open: [],
      cursors: [],
    };
  }

  reject({ score, covered, open, cursors }: Layout, claim: Claim): Layout {
    for (const { header } of cursors) if (header.next?.claim === claim) score += splitPoints(header, header.next);
    return { score, covered, open, cursors };
  }

  /** Null: it contradicts an accepted batch. */
  accept({ score, covered, open, cursors: before }: Layout, claim: Claim): Layout | null {
    const { base, end, batch } = claim;
    const hasRecords = batch !== null && batch.bytes > BATCH_HEADER_BYTES;
    if (hasRecords && claim.isTrue === null && open.some((other) => areInConflict(other, batch))) return null;
    // Any two batches of one record have the same offsets.
    if (hasRecords && end - base > 1 && open.some((other) => areVersions(other, batch))) score += POINTS.version;
    const cursors = before.map((cursor) =>
      hasRecords && isSound(claim) && cursor.end === base
        ? { header: cursor.header, end, to: cursor.to + batch.bytes }
        : cursor,
    );
    let replica = -1;
    for (const header of this.#bestPlaces(claim, before)) {
      const at = before.findIndex((cursor) => cursor.header.hole === header.hole);
      const last = before[at]?.header;
      score += this.#placePoints(before[at], header);
      // Several hole marks may keep the same bytes.
      if (header.sighting !== null && header.hole.replica !== replica)
        score += claim.hasTwin ? POINTS.twin : (this.#shares.get(header) ?? 0);
      ({ replica } = header.hole);
      if (last?.next === header && showsGap(last, header) && last.claim.end <= covered)
        covered = this.#coveredFrom(Math.max(covered, base));
      cursors[at < 0 ? cursors.length : at] = { header, end, to: header.to };
    }
    if (claim.hasCopy && base <= covered) covered = this.#coveredFrom(Math.max(covered, end));
    return { score, covered, open: hasRecords ? [...open, batch] : open, cursors };
  }

  /**
   * Call it before the first claim on the offset `base`.
   * @param listedEnd the end of the last listed batch, or of the segment after the last claim
   */
  advance({ score, covered, open, cursors }: Layout, base: number, listedEnd: number): Layout {
    const mayBeInGap = ({ header: { claim, next } }: Cursor): boolean =>
      next !== null && claim.end <= covered && next.claim.base >= Math.max(base, covered + 1);
    const isLoss = covered < listedEnd && !cursors.some(mayBeInGap);
    return {
      score: isLoss ? score + POINTS.loss : score,
      covered: isLoss ? this.#coveredFrom(listedEnd) : covered,
      open: open.filter(({ end }) => end > base),
      cursors: cursors
        .filter(({ header }) => (this.#lastBases.get(header.hole) ?? 0) >= base)
        .map((cursor) => (cursor.end < base ? { header: cursor.header, end: -1, to: -1 } : cursor)),
    };
  }

  /** The end of what the replicas serve from `base` on. */
  #coveredFrom(base: number): number {
    const unserved = this.#unserved;
    return Math.max(base, unserved[firstAbove(unserved.length, (at) => unserved[at]?.end ?? 0, base)]?.base ?? base);
  }

  /** One for each hole, which may also have a misplaced block of its own log. */
  #bestPlaces({ headers }: Claim, cursors: readonly Cursor[]): readonly Header[] {
    const places: Header[] = [];
    for (const header of headers) {
      const other = places.at(-1);
      if (other?.hole !== header.hole) places.push(header);
      else {
        const cursor = cursors.find((each) => each.header.hole === header.hole);
        if (this.#placePoints(cursor, header) > this.#placePoints(cursor, other)) places[places.length - 1] = header;
      }
    }
    return places;
  }

  #placePoints(cursor: Cursor | undefined, header: Header): number {
    const { hasGaps } = this.#evidence;
    const { previous, claim, from } = header;
    if (cursor?.header === previous) return 0;
    const split = previous === null ? 0 : splitPoints(header, previous);
    if (cursor === undefined) return split;
    // The length in a damaged header may be wrong.
    if (!isSound(cursor.header.claim)) return cursor.header.from < from ? split : split + POINTS.wrongPlace;
    if (!mayFollow(cursor.header, header, hasGaps)) return split + POINTS.wrongPlace;
    if (cursor.end !== claim.base) return split;
    if (cursor.to !== from) return split + (hasGaps ? 0 : POINTS.wrongPlace);
    return areConsecutive(previous, header) ? split : split + POINTS.expectedByte;
  }
}

function areVersions(one: ReportedBatch, other: ReportedBatch): boolean {
  if (one.base !== other.base || one.crc === other.crc) return false;
  const relation = compareLineages(one.lineage, other.lineage);
  return relation === 'alike' || relation === 'unknown';
}

/** Between two touching batches, compaction has left nothing. */
export function showsGap({ claim: before }: Header, { claim: after }: Header): boolean {
  return before.end < after.base && isSound(before) && isSound(after);
}

function splitPoints(accepted: Header, rejected: Header): number {
  const [before, after] = accepted.next === rejected ? [accepted, rejected] : [rejected, accepted];
  if (rejected.claim.hasTwin) return 0;
  if (before.to === 0) return POINTS.splitAtFileStart;
  const hasJoint = jointsOf(rejected) > 0;
  if (!hasJoint && rejected.isOutOfOrder) return 0;
  if (rejected.claim.isTrue === false && (!hasJoint || accepted.claim.headers.length > 1)) return 0;
  if (!isSound(accepted.claim)) return POINTS.splitAtDamage;
  if (!isSound(rejected.claim))
    return rejected === after && hasJoint && rejected.claim.batch?.isOriginal === true
      ? POINTS.splitAtGap
      : POINTS.splitAtDamage;
  if (!areConsecutive(before, after)) return POINTS.splitAtGap;
  // A misdirected write replaces whole sectors, and a valid CRC ties those of a batch to the one that has the CRC.
  const isAtSector =
    Math.floor((before.to - 1) / SECTOR_BYTES) !== Math.floor((after.from + UNCOVERED_BYTES - 1) / SECTOR_BYTES);
  const mayFit = isAtSector && before.to - before.from === after.to - after.from;
  const mayBeEdge = isAtSector || before.sighting?.isIntact !== true || after.sighting?.isIntact !== true;
  return mayFit || (mayBeEdge && rejected.claim.hasLookalike) ? POINTS.splitAtLookalike : POINTS.split;
}
