/**
 * Fills the holes of a segment whose bytes cannot be overwritten: its sectors are bad, or the donor's batches have other sizes.
 *
 * Replicas compact independently. A log is consistent if no record has outlived the tombstone or marker that ended it. So where the
 * donor's copy of the hole differs in size, the rest of the log is adjusted first:
 *
 * ```
 *  [ drop what the donor has dropped )[ hole )[ add what only the donor still has )
 *    left to right                               right to left
 * ```
 * In that order, every step leaves the log as an interrupted compaction would. The cleaner's next round removes the additions again.
 */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { isEmptyBatch, isGapBatch, readBatchHeader } from '../batch/index.ts';
import { covers } from '../log-integrity.ts';
import type { OffsetRange, Sighting } from '../log-integrity.ts';
import type { Compactable } from '../log/compaction/compaction.ts';
import { FileWindow } from '../segment/file-window.ts';
import { MAGIC_AT } from '../segment/header-search.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import { RottedOffsets } from '../unlisted/rotted-offsets.ts';
import type { Piece, PieceSource } from './donations.ts';
import { hasCandidate, isListed, isNewerThanMark, isUnproven, overlapping, searchHoles } from './hole-search.ts';
import type { Candidate, Extent, HoleSearch } from './hole-search.ts';
import { LastResort } from './last-resort.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';
import { fileBytes, ownBatches, restoredFrom, rewriteSegment, stretchesOf, surveyWhole } from './segment-rewrite.ts';
import type { NewPiece, OwnBatch, RewriteEffects, Stretch } from './segment-rewrite.ts';

/** A hole that stays keeps its damaged bytes inside one batch. A repair that would keep more is abandoned. */
const REMAINS_BYTES_MAX = 64 * 1024 * 1024;
/** Beyond this, the holes of a listed segment keep only their intact batches. */
const LISTED_REMAINS_BYTES = REMAINS_BYTES_MAX / 2;
/** Of the batches that fill a hole, this many are remembered, so that no hole mark keeps their copies. */
const WRITTEN_MAX = 1 << 16;

/**
 * `whole`: every hole is filled, or none. `partial`: holes may stay. `last-resort`: also from a donor that is damaged where the
 * two logs must be compared (`last-resort.ts`).
 */
export type Effort = 'whole' | 'partial' | 'last-resort';

/** One attempt at one segment. `run` rejects with {@link RepairAbandoned} if the source is not enough for the effort. */
export class RewritingFill {
  readonly #target: RepairedLog;
  readonly #segment: Segment;
  readonly #donations: PieceSource;
  readonly #effort: Effort;
  readonly #fallback: PieceSource | undefined;
  /** Good batches that end by here, or begin from here, are adjusted. */
  #dropsUntil = -Infinity;
  #addsFrom = Infinity;
  /** The end of the last hole in which the donor lacks records. */
  #droppedEnd = 0;
  #holes: readonly SegmentHole[] = [];
  #remainsBytes = 0;
  /** The last hole mark has only the intact batches of its own offsets. */
  #keepsIntactOnly = false;
  #hasAdjusted = false;
  #hasGapBatches = false;
  #isSettled: (segment: Segment) => boolean = () => false;
  #isRefuted: ((batch: Sighting) => boolean) | undefined;
  /** Of the segment that is being rewritten, if it has a list and holes may stay. */
  #search: HoleSearch | null = null;
  /** That segment is compacted and has unproven batches. */
  #hasUnprovenGaps = false;
  #lastResort: LastResort | null = null;

  /** In a log with gaps, `donations` must come from one donor. */
  constructor(target: RepairedLog, segment: Segment, donations: PieceSource, effort: Effort, fallback?: PieceSource) {
    this.#fallback = fallback;
    this.#target = target;
    this.#segment = segment;
    this.#donations = donations;
    this.#effort = effort;
  }

  /**
   * @param searched the holes for whose batches the segment's hole marks have been searched
   * @param isSettled whether holes may stay in a segment although it has unproven batches
   * @param isRefuted whether an unproven batch does not belong in the log
   */
  async run(
    searched: readonly OffsetRange[],
    isSettled: (segment: Segment) => boolean,
    isRefuted?: (batch: Sighting) => boolean,
  ): Promise<void> {
    this.#isRefuted = isRefuted;
    this.#isSettled = isSettled;
    if (!(await this.#canShrinkAHole())) return;
    const { log, cleaner } = this.#target;
    const segment = this.#segment;
    // Before the survey, which would read the whole segment at every retry.
    await this.#target.environment.space.require('repair', segment.bytes, await fileBytes(this.#target, segment));
    await cleaner.exclusively(async (files) => {
      await surveyWhole(this.#target, segment);
      this.#holes = segment.holes;
      if (this.#holes.length === 0) return;
      this.#requireSearched(searched);
      if (log.set.hasGaps && this.#donations.isOwn !== true) await this.#compareSizes();
      if (this.#effort === 'last-resort')
        this.#lastResort = new LastResort(this.#target, segment, this.#donations, this.#fallback);
      const before = log.set.segments.filter(({ base, end }) => base < segment.base && end <= this.#dropsUntil);
      const after = log.set.segments.filter(({ base }) => base > segment.base && base >= this.#addsFrom);
      for (const other of [...before, ...after.toReversed()])
        if (await this.#needsAdjusting(other)) await this.#rewrite(files, other);
      if (await this.#waitsForMarkers()) throw new RepairAbandoned('a transaction may have lost its marker');
      await this.#rewrite(files, segment);
    });
  }

  /** Whether the segment has only hole marks, and the last resort would leave them as they are. */
  async #waitsForMarkers(): Promise<boolean> {
    const [segment, lastResort] = [this.#segment, this.#lastResort];
    if (lastResort === null || this.#holes.some(({ kind }) => kind !== 'mark')) return false;
    for (const stretch of stretchesOf(segment)) {
      if (stretch.hole !== null) {
        let missing = 0;
        for await (const { base, end, bytes } of lastResort.fill(stretch.hole))
          if (bytes === null) missing += end - base;
        if (missing < stretch.end - stretch.base) return false;
      } else if (stretch.end <= this.#dropsUntil)
        for await (const _piece of this.#adjusted(segment, stretch)) if (lastResort.keepsUndecided) break;
    }
    return true;
  }

  /** A mark that is filled loses its remains, which may have the last copy of a batch in a newer hole. */
  #requireSearched(searched: readonly OffsetRange[]): void {
    if (this.#effort === 'whole' || !this.#holes.some(({ kind }) => kind === 'mark')) return;
    if (!this.#holes.every((hole) => searched.some((range) => covers(range, hole))))
      throw new RepairAbandoned('the segment has a new hole');
  }

  async #canShrinkAHole(): Promise<boolean> {
    const { set, facts } = this.#target.log;
    for (const hole of this.#segment.holes) {
      const base = Math.max(hole.base, facts.logStart);
      // Below the log start, a hole only stops the cleaner.
      if (hole.end <= facts.logStart && !set.hasGaps) continue;
      let isMissing = false;
      for await (const piece of this.#donations.read(hole)) {
        if (piece.bytes !== null || (!isMissing && piece.base > base)) return true;
        if (this.#effort === 'whole') return false;
        isMissing = true;
      }
      if (!isMissing) return true;
    }
    return false;
  }

  async #compareSizes(): Promise<void> {
    for (const hole of this.#holes) {
      if (hole.end <= Math.max(hole.base, this.#target.log.facts.logStart)) continue;
      let [bytes, offsets] = [0, 0];
      for await (const piece of this.#donations.read(hole)) {
        bytes += piece.bytes?.length ?? 0;
        offsets += piece.bytes === null ? piece.end - piece.base : readBatchHeader(piece.bytes).recordCount;
      }
      if (hole.kind !== 'mark' && bytes === hole.to - hole.from) continue;
      if (offsets < hole.end - hole.base) this.#dropsUntil = hole.base;
      if (this.#dropsUntil === hole.base) this.#droppedEnd = hole.end;
      if (bytes > 0) this.#addsFrom = Math.min(this.#addsFrom, hole.end);
    }
  }

  async #needsAdjusting(segment: Segment): Promise<boolean> {
    if (segment.bytes === 0 || segment.end <= this.#target.log.facts.logStart) return false;
    await surveyWhole(this.#target, segment);
    await this.#requireAdjustable(segment);
    this.#hasAdjusted = false;
    for (const stretch of stretchesOf(segment).filter(({ hole }) => hole === null))
      for await (const _piece of this.#adjusted(segment, stretch)) if (this.#hasAdjusted) return true;
    return this.#hasAdjusted;
  }

  /** Unproven batches cannot be adjusted, and would be restored as they are unless the donor replaces them. */
  async #requireAdjustable(segment: Segment): Promise<void> {
    if (this.#isSettled(segment) || !(await hasCandidate(this.#target, segment, isUnproven))) return;
    for (const hole of segment.holes)
      for await (const { bytes } of this.#donations.read(hole))
        if (bytes === null) throw new RepairAbandoned('another segment has unproven batches');
  }

  #rewrite(files: Compactable, segment: Segment): Promise<void> {
    const isChanged = (): boolean => this.#hasGapBatches || segment.end >= this.#addsFrom;
    return rewriteSegment(this.#target, files, segment, withoutOverlaps(this.#contents(segment)), () => ({
      compactedEnd: offset(Math.max(this.#donations.compactedEnd, this.#fallback?.compactedEnd ?? 0)),
      changedFrom: isChanged() ? offset(Math.max(segment.base, this.#holes[0]?.base ?? 0)) : null,
      tombstones: this.#tombstonesAfter(segment),
    }));
  }

  /**
   * A new copy of this log must learn which tombstones it may lack. The offset also promises that no outdated record is left below
   * it (`Removals.cleanEnd`). So it rises only as far as the log has dropped what the donor has, and falls if records came back.
   */
  #tombstonesAfter(segment: Segment): NonNullable<RewriteEffects['tombstones']> {
    if (segment.base > this.#segment.base) return {};
    const theirs = Math.max(this.#donations.goneEnd ?? 0, this.#fallback?.goneEnd ?? 0);
    const goneEnd = Math.min(theirs, this.#droppedEnd, segment.end);
    const first = this.#holes.find(({ end }) => end === this.#addsFrom);
    if (segment !== this.#segment || first === undefined || this.#effort === 'last-resort') return { goneEnd };
    // A later hole may get its old batches back, without the tombstones.
    const { segments } = this.#target.log.set;
    const damaged = segments.findLast((each) => each.base > segment.base && each.holes.length > 0);
    const mayLack = Math.max(damaged?.end ?? 0, this.#effort === 'whole' ? 0 : segment.end);
    return { goneEnd, restoredFrom: Math.max(theirs, first.base, mayLack) };
  }

  async *#contents(segment: Segment): AsyncGenerator<NewPiece> {
    const stretches = stretchesOf(segment);
    const { log } = this.#target;
    this.#search = this.#effort === 'whole' || segment.list === null ? null : await searchHoles(this.#target, segment);
    this.#hasUnprovenGaps = log.set.hasGaps && (await this.#search?.hasCandidate(isUnproven)) === true;
    for (const stretch of stretches)
      yield* stretch.hole === null ? this.#adjusted(segment, stretch) : this.#filled(segment, stretch.hole);
  }

  async *#filled(segment: Segment, hole: SegmentHole): AsyncGenerator<NewPiece> {
    if (hole.base === hole.end) return;
    const isCompared =
      segment === this.#segment && this.#holes.some(({ from, to }) => from === hole.from && to === hole.to);
    let missingEnd: Offset | null = null;
    const written = new Map<number, number>();
    const missing: Piece = { ...hole, bytes: null };
    for await (const piece of isCompared ? (this.#lastResort?.fill(hole) ?? this.#donations.read(hole)) : [missing]) {
      this.#hasGapBatches ||= piece.bytes !== null && isGapBatch(piece.bytes);
      if (piece.bytes === null) {
        await this.#requireMayStay(segment, piece);
        const mark = { ...piece, hasBatches: await this.#hasBatches(segment, piece) };
        const kept = { ...hole, ...piece.within };
        yield piece.base === missingEnd && !this.#keepsIntactOnly
          ? mark
          : { ...mark, remains: await this.#remainsOf(segment, kept, piece, written) };
      } else {
        if (this.#search !== null && written.size < WRITTEN_MAX)
          written.set(piece.base, readBatchHeader(piece.bytes).crc);
        yield piece;
      }
      // Each hole that is left keeps them, because any of these may be filled first.
      missingEnd = piece.bytes === null ? piece.end : null;
    }
  }

  /** The new file would lack what can still prove a batch, or a gap between two: the entries, their hash and the neighbours. */
  async #requireMayStay(segment: Segment, missing: OffsetRange): Promise<void> {
    if (this.#effort === 'whole') throw new RepairAbandoned('no donor has all batches');
    if (this.#search === null || this.#isSettled(segment)) return;
    const isNeeded = (each: Candidate): boolean => isUnproven(each) || isListed(each);
    if (this.#hasUnprovenGaps || (await this.#search.hasCandidate(isNeeded, overlapping(missing))))
      throw new RepairAbandoned('the segment may have the last copy of a batch');
  }

  async #hasBatches(segment: Segment, missing: OffsetRange): Promise<boolean> {
    if (this.#search === null) return false;
    const restored = await restoredFrom(this.#target, segment);
    const mayBeOwn = (each: Candidate): boolean => !this.#isRuledOut(segment, each) && !isNewerThanMark(each, restored);
    return this.#search.hasCandidate(mayBeOwn, overlapping(missing));
  }

  #isRuledOut(segment: Segment, each: Candidate): boolean {
    return isUnproven(each) ? segment === this.#segment && this.#isRefuted?.(each.batch) === true : !isListed(each);
  }

  /** @param written the CRCs of the batches that have filled the hole so far, by their base offset */
  async #remainsOf(
    segment: Segment,
    { kind, from, to }: SegmentHole,
    missing: OffsetRange,
    written: ReadonlyMap<number, number>,
  ): Promise<Buffer> {
    // A hole mark has no entries. So the batches that are ruled out lose their magic byte, and no later search finds them.
    const isRuledOut = (each: Candidate): boolean => this.#isRuledOut(segment, each);
    // So do those that the new file has earlier. A truncation removes the mark without a search, so it must not keep their copies.
    const isEarlier = ({ batch }: Candidate): boolean => written.get(batch.base) === batch.crc;
    const isNear = (each: Extent): boolean => from < each.to && each.from < to;
    const isInside = ({ batch }: Candidate): boolean => from <= batch.from && batch.to <= to;
    const window = await FileWindow.open(this.#target.environment.ports, segment.path);
    const keep = (start: number, end: number): Promise<Buffer> => {
      this.#remainsBytes += Math.max(0, end - start);
      if (this.#remainsBytes > REMAINS_BYTES_MAX)
        throw new RepairAbandoned('too many damaged bytes would have to be kept');
      return window.salvage(start, end);
    };
    return window.use(async () => {
      const end = kind === 'foreign' ? from : Math.min(to, window.size);
      this.#keepsIntactOnly = segment.list !== null && this.#remainsBytes + end - from > LISTED_REMAINS_BYTES;
      if (this.#keepsIntactOnly) {
        const isMissing = overlapping(missing);
        const candidates = this.#search?.candidates((each) => isNear(each) && isMissing(each)) ?? [];
        return intactOnly(candidates, (each) => isInside(each) && !isRuledOut(each), keep);
      }
      const remains = await keep(from, end);
      for await (const candidates of this.#search?.candidates(isNear) ?? [])
        for (const each of candidates.filter(isInside))
          if (isRuledOut(each) || isEarlier(each)) remains[each.batch.from - from + MAGIC_AT] = 0;
      return remains;
    });
  }

  async *#adjusted(segment: Segment, stretch: Stretch): AsyncGenerator<Piece> {
    const [drops, adds] = [stretch.end <= this.#dropsUntil, stretch.base >= this.#addsFrom];
    const { logStart } = this.#target.log.facts;
    // A hole can end at padding, which lies inside the donor's batch.
    const floor = segment.holes.find(({ to }) => to === stretch.from)?.base ?? stretch.base;
    const theirs = new PieceCursor((base) =>
      (this.#lastResort ?? this.#donations).read({ base, end: stretch.end }, base === stretch.base ? floor : base),
    );
    let previousEnd = stretch.base;
    const rotted = segment.list === null ? new RottedOffsets() : null;
    for await (const own of ownBatches(this.#target, segment, stretch)) {
      const range = { base: previousEnd, end: own.end };
      const lacksRecords = weightOf(own.bytes) < own.end - previousEnd;
      if (own.end <= logStart || !(drops || (adds && lacksRecords))) yield own;
      else yield* this.#merged(own, theirs.read(range), drops, adds && lacksRecords, rotted);
      previousEnd = own.end;
    }
  }

  /** `theirs` covers `own` and the gap before it. */
  async *#merged(
    own: OwnBatch,
    theirs: AsyncIterable<Piece>,
    drops: boolean,
    adds: boolean,
    rotted: RottedOffsets | null,
  ): AsyncGenerator<Piece> {
    let kept: Piece | null = drops && !isEmptyBatch(own.bytes) ? null : own;
    for await (const piece of theirs) {
      if (piece.bytes === null) {
        if (((drops && piece.end > own.base) || adds) && this.#effort !== 'last-resort')
          throw new RepairAbandoned('the donor is damaged where the two logs differ');
        if (piece.end > own.base) kept = own;
      } else if (isGapBatch(piece.bytes) || isGapBatch(own.bytes)) {
        // An accepted loss is no result of compaction.
        if (piece.end > own.base) kept = own;
      } else if (piece.end === own.end) {
        const gain = weightOf(piece.bytes) - weightOf(own.bytes);
        kept = (gain < 0 && drops) || (gain > 0 && adds && (await this.#mayAdd(piece.bytes))) ? piece : own;
      } else if ((adds || rotted?.wasDropped(piece) === true) && piece.end <= own.base && !isEmptyBatch(piece.bytes)) {
        if (rotted?.wasDropped(piece) !== true && !(await this.#mayAdd(piece.bytes))) continue;
        this.#hasAdjusted = true;
        yield piece;
      } else rotted?.compare(piece, own);
    }
    const isReduced = kept === null || (kept.bytes !== null && weightOf(kept.bytes) < weightOf(own.bytes));
    if (isReduced && (await this.#lastResort?.mustKeep(own)) === true) kept = own;
    if (rotted !== null) kept = rotted.settle(own, kept);
    this.#hasAdjusted ||= kept !== own;
    if (drops && kept !== null) await this.#lastResort?.noteKept(own);
    if (kept !== null) yield kept;
  }

  async #mayAdd(batch: Buffer): Promise<boolean> {
    return this.#lastResort?.mayAdd(batch) ?? true;
  }
}

/** Batches that did not touch stay a byte apart, or they would show a compaction gap. */
async function intactOnly(
  sections: AsyncIterable<readonly Candidate[]> | Iterable<readonly Candidate[]>,
  isWanted: (each: Candidate) => boolean,
  read: (from: number, to: number) => Promise<Buffer>,
): Promise<Buffer> {
  const parts: Buffer[] = [];
  let previousEnd = -1;
  for await (const candidates of sections)
    for (const { batch } of candidates.filter(isWanted)) {
      if (previousEnd !== batch.from) parts.push(Buffer.alloc(1));
      parts.push(await read(batch.from, batch.to));
      previousEnd = batch.to;
    }
  return Buffer.concat(parts);
}

/** Shortens a hole that the next batch reaches into, and drops padding that it covers. */
async function* withoutOverlaps(pieces: AsyncIterable<NewPiece>): AsyncGenerator<NewPiece> {
  let held: NewPiece | null = null;
  for await (const piece of pieces) {
    if (held !== null && !(held.bytes !== null && isEmptyBatch(held.bytes) && covers(piece, held))) {
      if (piece.base < (held.bytes === null ? held.base : held.end)) throw new RepairAbandoned('two batches overlap');
      if (piece.base > held.base) yield { ...held, end: offset(Math.min(held.end, piece.base)) };
    }
    held = piece;
  }
  if (held !== null) yield held;
}

/** A batch without records may still hold its producer's sequence. */
function weightOf(batch: Buffer): number {
  return isEmptyBatch(batch) ? -1 : readBatchHeader(batch).recordCount;
}

/** Reads ascending ranges from one stream of pieces, which starts at the first range. */
class PieceCursor {
  readonly #open: (base: OffsetRange['base']) => AsyncGenerator<Piece>;
  #pieces: AsyncGenerator<Piece> | null = null;
  #next: Piece | null = null;

  constructor(open: (base: OffsetRange['base']) => AsyncGenerator<Piece>) {
    this.#open = open;
  }

  /** The pieces that overlap `range`. */
  async *read(range: OffsetRange): AsyncGenerator<Piece> {
    this.#pieces ??= this.#open(range.base);
    for (; ; this.#next = null) {
      if (this.#next === null) {
        const result = await this.#pieces.next();
        if (result.done === true) return;
        this.#next = result.value;
      }
      const piece = this.#next;
      if (piece.end > range.base && piece.base < range.end) yield piece;
      if (piece.end > range.end) return;
    }
  }
}
