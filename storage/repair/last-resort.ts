/**
 * The rules of a fill from a donor that is damaged where the two logs must be compared. The other donors stand in there, but any
 * of them may lack the tombstone or marker that ended a record. See docs/internals/repair.md.
 *
 * In a segment without a batch list, holes are filled even if a marker may be lost, so an aborted batch can lose its marker
 * there.
 */
import type { Offset } from '../../raft/index.ts';
import { isEmptyBatch } from '../batch/index.ts';
import { ListCursor } from '../batch-list/list-cursor.ts';
import type { OffsetRange } from '../log-integrity.ts';
import { hasTombstoneOrMarker } from '../log/compaction/cleaning.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import type { Segment } from '../segment/segment.ts';
import { Scheduler } from '../scheduler.ts';
import { Donations, selfDonor } from './donations.ts';
import type { Piece, PieceSource } from './donations.ts';
import type { RepairedLog } from './repaired-log.ts';
import type { OwnBatch } from './segment-rewrite.ts';
import { UndecidedBatches } from './undecided-batches.ts';

/** For one attempt at one segment. */
export class LastResort {
  readonly #target: RepairedLog;
  readonly #segment: Segment;
  readonly #donations: PieceSource;
  readonly #fallback: PieceSource | undefined;
  /** The batches of the donor, and of this log, that may have lost their marker. */
  readonly #undecided: { readonly theirs: UndecidedBatches; readonly own: UndecidedBatches };
  /** From here on, a value may stay that the donor has dropped. */
  #keepsTombstonesFrom = Infinity;
  #keepsUndecided = false;

  constructor(target: RepairedLog, segment: Segment, donations: PieceSource, fallback: PieceSource | undefined) {
    this.#target = target;
    this.#segment = segment;
    this.#donations = donations;
    this.#fallback = fallback;
    const { logStart, logEnd } = target.log.facts;
    const own = new Donations(target, [selfDonor(target)]);
    const others = fallback === undefined ? [own] : [fallback, own];
    this.#undecided = {
      theirs: new UndecidedBatches(target, donations, others, { base: segment.base, end: logEnd }),
      own: new UndecidedBatches(target, own, [donations], { base: logStart, end: segment.end }),
    };
  }

  /** This log keeps an undecided batch, which the donor may have dropped. */
  get keepsUndecided(): boolean {
    return this.#keepsUndecided;
  }

  /** The donor's pieces of a range that is compared, and those of the other donors where it is damaged. */
  async *read(range: OffsetRange, floor: Offset): AsyncGenerator<Piece> {
    for await (const piece of this.#donations.read(range, floor)) {
      if (piece.bytes !== null) yield piece;
      else {
        this.#keepsTombstonesFrom = Math.min(this.#keepsTombstonesFrom, piece.base);
        yield* this.#fallback?.read(piece) ?? [piece];
      }
    }
  }

  /**
   * The donor's pieces for a hole. They take back nothing that this log's list shows as dropped, except what {@link mayAdd}
   * allows. What could separate a transactional batch from its marker is left missing.
   */
  async *fill(hole: OffsetRange): AsyncGenerator<Piece> {
    const { list } = this.#segment;
    const pieces = this.#donations.read(hole);
    // Without a list, every gap in a transaction could be its marker, and replicas would wait for each other.
    if (list === null) return yield* pieces;
    const { own, theirs } = this.#undecided;
    const entries = new ListCursor(list);
    for await (const piece of this.#keepsUndecided ? own.keepingMarkersMissing(pieces, hole) : pieces) {
      const entry = await entries.seek(piece.base);
      if (piece.bytes === null || isEmptyBatch(piece.bytes)) yield piece;
      else if (entry !== undefined && entry.base >= piece.end) {
        if (await this.mayAdd(piece.bytes)) yield piece;
      } else if (!(await theirs.has(piece.bytes))) yield piece;
      else if (entry === undefined || entry.term < 0) yield { ...piece, bytes: null };
      else if (entry.bytes > BATCH_HEADER_BYTES) yield piece;
    }
  }

  /** The donor may lack the tombstone or marker that ended a batch. The hole's records need only those. */
  async mayAdd(batch: Buffer): Promise<boolean> {
    return (await this.#hasTombstoneOrMarker(batch)) && !(await this.#undecided.theirs.has(batch));
  }

  /** Whether a batch that the donor has dropped or reduced stays whole. */
  async mustKeep(own: OwnBatch): Promise<boolean> {
    return own.end > this.#keepsTombstonesFrom && this.#hasTombstoneOrMarker(own.bytes);
  }

  /** Call it for each batch that stays where this log drops what the donor has dropped. */
  async noteKept(own: OwnBatch): Promise<void> {
    if (own.end > this.#keepsTombstonesFrom) this.#keepsUndecided ||= await this.#undecided.own.has(own.bytes);
  }

  async #hasTombstoneOrMarker(batch: Buffer): Promise<boolean> {
    return Scheduler.of(this.#target.environment.clock).replication.run(hasTombstoneOrMarker(batch));
  }
}
