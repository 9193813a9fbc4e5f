/**
 * Damage in a log's segments, and its repair. See docs/internals/repair.md.
 *
 * A damaged range is a *hole*. The log keeps its term, vote and end, accepts appends and serves all other ranges.
 * Holes are known in memory only: after a restart, a read or `verify` finds them again.
 */
import { offset } from '../raft/index.ts';
import type { LogPosition, Offset, Term } from '../raft/index.ts';
import type { Lineage } from './segment/batch-lineage.ts';
import type { Span } from './spans.ts';

export interface OffsetRange {
  readonly base: Offset;
  readonly end: Offset;
}

export function covers(outer: OffsetRange, inner: OffsetRange): boolean {
  return outer.base <= inner.base && inner.end <= outer.end;
}

export function sharesOffsets(left: OffsetRange, right: OffsetRange): boolean {
  return Math.max(left.base, right.base) < Math.min(left.end, right.end);
}

export function intersection(left: OffsetRange, right: OffsetRange): OffsetRange {
  return { base: offset(Math.max(left.base, right.base)), end: offset(Math.min(left.end, right.end)) };
}

export interface Hole extends OffsetRange {
  readonly path: string;
  /** The first damaged batch begins at this byte. */
  readonly position: number;
  readonly reason: string;
}

/** One step of {@link LogIntegrity.verify}. */
export interface Verified {
  /** Where the next step begins. */
  readonly end: Offset;
  readonly bytes: number;
  /**
   * Of the offsets, terms and CRCs of the batches that end in `(base, end]`. It does not depend on segment boundaries.
   * Null if the range has a hole, has lost records to compaction, or is not wholly in the log.
   */
  readonly digest: number | null;
  /** The segments whose batch list this step found damaged, and rebuilt. */
  readonly relisted?: readonly OffsetRange[];
}

/** All offsets of the range have `term` in the log that asks. */
export interface CopyRequest extends OffsetRange {
  readonly term: Term;
  /** If the donor's copy is damaged, it searches the damaged bytes for batches with these CRCs. */
  readonly crcs?: readonly number[];
  /** The donor sends no batches, and answers `missing` with a report. */
  readonly wantsReport?: boolean;
  /** With `missing`, the donor sends the intact batches that it finds in its hole. They may be another log's. */
  readonly wantsFound?: boolean;
}

export interface ReportedBatch {
  readonly base: number;
  readonly end: number;
  readonly crc: number;
  readonly bytes: number;
  /** See `batch-header.ts` for these. */
  readonly isOriginal: boolean;
  readonly isDistinctive: boolean;
  /** A list entry has none. */
  readonly lineage: Lineage | null;
}

/** A header that a search of damaged bytes has found. Its batch would have the bytes `[from, to)`. */
export interface Sighting extends ReportedBatch {
  readonly from: number;
  readonly to: number;
  readonly isIntact: boolean;
  /** The last byte before it at which a hole mark begins or ends, in its hole. */
  readonly markEdge?: number | undefined;
}

/** What a replica knows of the batches in a range. */
export interface BatchReport {
  /** The range has no hole. */
  readonly isServed: boolean;
  /** The batches that it serves, or that its list names. */
  readonly listed: readonly ReportedBatch[];
  /** Where its list names none, with their neighbours in the file. */
  readonly found: readonly Sighting[];
  /** Its list names every batch that it had in this hole. */
  readonly hasAllEntries?: boolean;
  /** Its file is evidently another log's, so `found` disputes nothing. */
  readonly isForeign?: boolean;
}

/** Called with the bytes that were read. False stops the work. */
export type ListingPace = (bytes: number) => Promise<boolean>;

/** What is left of a header whose CRC was searched for. Its base offset may be damaged. */
export interface HeaderTrace {
  readonly crc: number;
  readonly base: number;
}

export type CopyResponse =
  /** All that the log has from the request's base to `end`. Records up to `compacted` may have replaced some. */
  | {
      readonly kind: 'batches';
      readonly end: Offset;
      readonly bytes: Uint8Array;
      readonly compacted: LogPosition;
      /** See `Removals.goneEnd`. Without it, any tombstone below `compacted` may be gone. */
      readonly goneEnd?: Offset;
    }
  /** Up to `end`, its copy is damaged or deleted. */
  | {
      readonly kind: 'missing';
      readonly end: Offset;
      readonly traces?: readonly HeaderTrace[];
      readonly report?: BatchReport;
      readonly bytes?: Uint8Array;
      /** See {@link LogIntegrity.hasUnproven}. */
      readonly hasUnproven?: boolean;
    }
  /** It ends before that offset, or has another term there. */
  | { readonly kind: 'absent' };

/** Another replica's {@link LogIntegrity.copy}. Null: it could not be asked. */
export type Donor = (request: CopyRequest) => Promise<CopyResponse | null>;

/** What an operator's acceptance would do with the intact batches that no list proves. */
export interface UnprovenOffer {
  /** The offsets that it would restore. */
  readonly ranges: readonly Span[];
  /** The files that it would refuse, because they are evidently another log's. */
  readonly foreignFiles: readonly string[];
}

/** The methods reject with `LogFailed` if the log is offline or closed, or its disk refuses the work. */
export interface LogIntegrity {
  /** The known holes between log start and log end, ascending. */
  readonly holes: readonly Hole[];
  /** The first hole reaches below the log start, which may therefore lie inside a damaged batch. */
  readonly startsInHole: boolean;
  /** A hole has intact batches whose list entries are lost, and which may be the last copy. */
  readonly hasUnproven: boolean;
  /** As of the last repair. */
  readonly offer: UnprovenOffer;
  /**
   * Reads the range from the disk, bypassing caches, and updates {@link holes}. Stops within one batch of `bytesMax`.
   * Its memory does not depend on the range.
   */
  verify(range: OffsetRange, bytesMax: number): Promise<Verified>;
  /** About 1 MiB of checked batches, for another replica's repair. */
  copy(request: CopyRequest): Promise<CopyResponse>;
  /** Fills the holes as far as the donors allow. */
  repair(donors: readonly Donor[]): Promise<void>;
  /** From format 6, gives a batch list to each older segment that is intact, if all donors answer and none contradicts it. */
  listSegments(donors: readonly Donor[], pace: ListingPace): Promise<void>;
  /**
   * Shrinks the holes by searching them for intact batches. A payload can imitate a batch, so this is the last step before a loss.
   * `mayGuess` is an operator's permission for the next repair to restore the {@link offer}.
   */
  narrow(mayGuess?: boolean): Promise<void>;
  /**
   * Recovers the intact batches inside the holes without a donor. Only for an accepted loss: it rewrites the segment,
   * which a saved copy of the file then no longer matches. Without `mayGuess`, it takes only those that a list proves.
   */
  salvage(mayGuess?: boolean): Promise<void>;
  /**
   * Durably replaces the range, damaged or not, by `batches`, which must cover it exactly and have the log's terms. Empty batches are
   * split where segments meet. The old bytes go to the quarantine, and states saved above the range's base are dropped.
   * Does nothing where the batches are in place already.
   */
  replace(range: OffsetRange, batches: readonly Uint8Array[]): Promise<void>;
}

/** They bound the memory and the pauses of a search in damaged bytes, but not how much it finds. */
export interface HoleSearchLimits {
  readonly sectionBytes: number;
  /** For each segment. The other sections are read again when they are needed. */
  readonly keptHeaders: number;
}

export const HOLE_SEARCH_LIMITS: HoleSearchLimits = {
  sectionBytes: 256 << 10,
  keptHeaders: 1 << 15,
};
