/**
 * Reads of one log: from the tail at once, else from the segments, and again when the log was cut meanwhile.
 *
 * A race, in steps: 1. a read of offset 50 begins on disk; 2. the log is truncated to 40 and written anew; 3. the read
 * returns bytes that are old, new or half of each. So a read that saw a cut is thrown away and begins from what the log
 * is now; only what is wrong without a cut is damage.
 */
import { byteCount, offset } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import type { BatchPlace, BatchRun, LogFailure, ReadLimit, TimestampedOffset } from '../../replica-log.ts';
import { readSegments, segmentFor } from '../../segment/segment-read.ts';
import type { LogHoles } from '../../repair/log-holes.ts';
import type { KnownTerms } from '../../segment/batch-place.ts';
import { readCachedPart, readPart } from '../../segment/segment-part.ts';
import { findRegion } from '../../segment/segment-region.ts';
import { EMPTY_RUN } from '../../segment/segment-run.ts';
import type { ReadHint, SegmentRun } from '../../segment/segment-run.ts';
import type { FileRegion, RegionLoss } from '../../zero-copy.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import { LogFailed, RangeDamaged } from '../log-failed.ts';
import type { ReadAhead } from './read-ahead.ts';
import type { Tail } from './tail.ts';
import type { WorkBudget } from '../../work-budget.ts';
import { findLargest, findTimestamp } from './timestamp-search.ts';

/** Readers in sequence that are remembered. */
const HINTS_MAX = 8;
/** Smaller reads are too short to be worth overlapping with the reader's round trip. */
const READ_AHEAD_BYTES_MIN = 64 * 1024;

/** What a reader must know of its log at each moment. */
export interface ReadView {
  readonly logStart: Offset;
  readonly logEnd: Offset;
  readonly facts: KnownTerms;
  readonly holes: LogHoles;
  /** Cuts, raises of the log start, changes of holes and moves of files so far. */
  readonly cuts: number;
  /** Not null while files are moved: wait for it before reading any. Never rejects. */
  readonly moving: Promise<void> | null;
  /** Not null after a move has stopped halfway. */
  readonly moveFailure: LogFailure | null;
}

/** One per log. */
export class LogReader {
  readonly #set: SegmentSet;
  readonly #tail: Tail;
  readonly #view: ReadView;
  readonly #budget: WorkBudget;
  readonly #ahead: ReadAhead;
  /** Takes a fault of the disk or damage; answers what to reject with. */
  readonly #onFault: (error: unknown) => unknown;
  #hints: ReadHint[] = [];
  /** Cuts when these were found: where they point, other bytes may stand after another one. */
  #hintCuts = 0;

  constructor(
    set: SegmentSet,
    tail: Tail,
    view: ReadView,
    budget: WorkBudget,
    ahead: ReadAhead,
    onFault: (error: unknown) => unknown,
  ) {
    this.#ahead = ahead;
    this.#set = set;
    this.#tail = tail;
    this.#view = view;
    this.#budget = budget;
    this.#onFault = onFault;
  }

  read(from: Offset, limit: ReadLimit): BatchRun | Promise<BatchRun> {
    const start = offset(Math.max(from, this.#view.logStart));
    const hole = this.#view.holes.next(start);
    if (hole !== undefined && hole.base <= start && start < limit.end) {
      if (limit.failsAtHole === true) return Promise.reject(new RangeDamaged(hole));
      return this.#view.holes.changed().then(() => this.read(from, limit));
    }
    const end = offset(Math.min(limit.end, hole?.base ?? this.#view.logEnd));
    if (start >= end) return EMPTY_RUN;
    if (start >= this.#tail.begin) {
      const run = this.#tail.read(start, end === limit.end ? limit : { ...limit, end });
      // Only a gap lies before the hole.
      return run === EMPTY_RUN && end === hole?.base && limit.atLeastOne ? this.read(end, limit) : run;
    }
    return this.#readSegments(start, { ...limit, end: offset(Math.min(end, this.#tail.begin)) }, limit);
  }

  /** See `ReplicaLog.readPart`. */
  readPart(place: BatchPlace, from: number, length: number): Buffer | Promise<Buffer | null> | null {
    const { cuts, moving, logStart, logEnd } = this.#view;
    if (place.base < logStart || place.base >= logEnd) return null;
    if (place.base >= this.#tail.begin) {
      const run = this.#tail.read(offset(place.base), { end: logEnd, bytesMax: byteCount(0), atLeastOne: true });
      const part = Buffer.from(run.buffers[0]?.subarray(from, from + length) ?? []);
      run.release();
      return part;
    }
    if (moving !== null || this.#halfMoved(place.base) !== null) return null;
    const cached = readCachedPart(this.#set, place, from, length);
    if (cached !== null) return cached;
    return this.#set.ports.files.inTurn(() =>
      cuts === this.#view.cuts ? readPart(this.#set, place, from, length) : Promise.resolve(null),
    );
  }

  /** See {@link findRegion}. */
  region(from: Offset, limit: ReadLimit, whyOffline: () => RegionLoss | null): FileRegion | null {
    const { cuts, moving, logStart, logEnd } = this.#view;
    const end = offset(Math.min(limit.end, this.#view.holes.next(from)?.base ?? logEnd, this.#tail.begin));
    if (from >= end || from < logStart || moving !== null || whyOffline() !== null) return null;
    if (this.#halfMoved(from) !== null) return null;
    const hint = cuts === this.#hintCuts ? this.#hints.find((each) => each.offset === from) : undefined;
    return findRegion(this.#set, from, { ...limit, end }, hint ?? null, async (start, exact) => {
      const loss = whyOffline();
      if (loss !== null) return loss;
      try {
        const { run } = await this.#readInTurn(from, exact, start, cuts);
        const [bytes] = run.buffers;
        if (cuts === this.#view.cuts && run.bytes === exact.bytesMax && bytes !== undefined) return bytes;
      } catch (error) {
        // The consumer's next fetch finds the hole.
        if (cuts === this.#view.cuts && this.#view.holes.segmentOf(error) !== undefined) return 'log-failed';
        if (cuts === this.#view.cuts && !(this.#onFault(error) instanceof LogFailed)) throw error;
      }
      // Without a cut, a short read has stopped at a damaged batch.
      return whyOffline() ?? (cuts === this.#view.cuts ? 'log-failed' : 'log-changed');
    });
  }

  /** See {@link findTimestamp}; below `end`. */
  findTimestamp(timestamp: number, end: Offset, start = 0): Promise<TimestampedOffset | null> {
    return this.steadily(() => findTimestamp(this.#set, this.#tail, timestamp, this.#bounds(start, end), this.#budget));
  }

  /** See {@link findLargest}; below `end`. */
  findLargest(end: Offset, start = 0): Promise<TimestampedOffset | null> {
    return this.steadily(() => findLargest(this.#set, this.#tail, this.#bounds(start, end), this.#budget));
  }

  #bounds(start: number, end: Offset): { readonly start: Offset; readonly end: Offset } {
    return { start: offset(Math.max(start, this.#view.logStart)), end: offset(Math.min(end, this.#view.logEnd)) };
  }

  /** Repeats `search`, which reads segments, until no cut came between; its errors are the log's. */
  async steadily<T>(search: () => Promise<T>): Promise<T> {
    for (;;) {
      while (this.#view.moving !== null) await this.#view.moving;
      const failed = this.#halfMoved();
      if (failed !== null) throw failed;
      const { cuts } = this.#view;
      try {
        const found = await search();
        if (cuts === this.#view.cuts) return found;
      } catch (error) {
        if (cuts !== this.#view.cuts) continue;
        const path = this.#view.holes.segmentOf(error)?.path;
        const hole = this.#view.holes.list.find((each) => each.path === path);
        if (hole !== undefined) throw new RangeDamaged(hole);
        await this.onError(error, 0);
      }
    }
  }

  /** Resolves if a read from `from` may be repeated, because its error has become a hole. Otherwise the log goes offline. */
  async onError(error: unknown, from: number): Promise<void> {
    const { holes } = this.#view;
    const segment = holes.segmentOf(error);
    if (segment === undefined) throw this.#onFault(error);
    const [located] = await Promise.allSettled([holes.locate(segment, from, error)]);
    if (located.status === 'rejected') throw this.#onFault(located.reason);
  }

  async #readSegments(start: Offset, bounded: ReadLimit, limit: ReadLimit): Promise<BatchRun> {
    if (this.#view.moving !== null) {
      await this.#view.moving;
      return this.read(start, limit);
    }
    const failed = this.#halfMoved(start);
    if (failed !== null) throw failed;
    const { cuts } = this.#view;
    if (cuts !== this.#hintCuts) {
      this.#hints = [];
      this.#hintCuts = cuts;
    }
    const at = this.#hints.findIndex((hint) => hint.offset === start);
    const hint = at === -1 ? null : (this.#hints[at] ?? null);
    if (at !== -1) this.#hints.splice(at, 1);
    try {
      const ahead = hint === null ? null : await this.#ahead.take(hint, bounded);
      const { run, next } = ahead ?? (await this.#readInTurn(start, bounded, hint, cuts));
      if (cuts === this.#view.cuts) {
        if (next !== null) this.#hints = [next, ...this.#hints].slice(0, HINTS_MAX);
        if (hint !== null && next !== null && next.offset < bounded.end && run.bytes >= READ_AHEAD_BYTES_MIN)
          this.#ahead.start(next, this.#readInTurn(next.offset, bounded, next, cuts));
        if (run.positions.length > 0 || !(await this.#isGap(start, bounded))) return run;
        // Compaction has left nothing before the tail: what follows is there.
        return bounded.end < limit.end ? this.read(bounded.end, limit) : run;
      }
      run.release();
    } catch (error) {
      if (cuts === this.#view.cuts) await this.onError(error, start);
    }
    return this.read(start, limit);
  }

  /** The error for a read at `from`, or anywhere, of segments that a failed move has given up. They must not pass for a gap. */
  #halfMoved(from?: number): LogFailed | null {
    const { moveFailure } = this.#view;
    if (moveFailure === null) return null;
    const { segments } = this.#set;
    const needed = from === undefined ? segments : [segmentFor(segments, from)];
    return needed.some((segment) => segment?.removed === true) ? new LogFailed(moveFailure) : null;
  }

  #readInTurn(start: Offset, bounded: ReadLimit, hint: ReadHint | null, cuts: number): Promise<SegmentRun> {
    return this.#set.ports.files.inTurn(async () => {
      // Files that went while this waited may have successors of the same name.
      const isThere = cuts === this.#view.cuts && segmentFor(this.#set.segments, start)?.removed !== true;
      if (!isThere) return { run: EMPTY_RUN, next: null };
      return readSegments(this.#set, start, bounded, hint, this.#view.facts);
    });
  }

  /** Whether the segments hold nothing of [start, end): an empty run may also mean that the first batch is too large. */
  async #isGap(start: Offset, bounded: ReadLimit): Promise<boolean> {
    if (!this.#set.hasGaps) return false;
    if (bounded.atLeastOne) return true;
    const { run } = await readSegments(this.#set, start, { ...bounded, atLeastOne: true }, null, this.#view.facts);
    run.release();
    return run.positions.length === 0;
  }
}
