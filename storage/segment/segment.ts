/**
 * One segment: what is in its file, and its sparse indexes.
 *
 * ```
 *  .log    |batch|batch|batch|   … bytes            end = one past the last record
 *  index      ▲ about every indexIntervalBytes      (the entries since opening are in memory, older ones are loaded when needed)
 * ```
 * A plain description: it does no I/O. `SegmentSet` writes, `segment-index.ts` loads and saves the indexes.
 */
import { assert, offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { BatchList, ListSummary } from '../batch-list/batch-list.ts';
import { MARK_TERM, UNKNOWN_CRC, UNKNOWN_TERM } from '../batch-list/list-entries.ts';
import { BatchChecksums } from '../unlisted/batch-checksums.ts';
import type { BatchHeader } from './batch-header.ts';
import type { ChecksumCursor } from '../unlisted/checksum-cursor.ts';
import type { ReadPorts } from './file-window.ts';
import { OffsetIndex } from './offset-index.ts';
import { segmentFileName } from './segment-name.ts';
import { TimeIndex } from './time-index.ts';

/** The largest timestamp in a segment, and the last offset of the batch that has it. */
export interface LargestTimestamp {
  readonly timestamp: number;
  readonly offset: Offset;
}

/** What the checkpoint says of a segment. */
export interface SegmentSummary {
  readonly base: Offset;
  readonly end: Offset;
  readonly bytes: number;
  /** Byte where the last batch begins; 0 in an empty segment. */
  readonly lastBatch: number;
  /** CRC of the last batch, by which the segments of two logs are told apart; null: there is none, or an older version wrote this. */
  readonly lastCrc: number | null;
  readonly largest: LargestTimestamp | null;
  /** Wall time of the last append; null if unknown. */
  readonly writtenAt: number | null;
  /** Largest timestamp of the first batch; null or absent if unknown. */
  readonly firstTimestamp?: number | null;
  /** Ties the entries of `.batches` or `.checksums` to this file: every new or rewritten segment gets another. Absent before format 5. */
  readonly salt?: number | undefined;
  /** Absent if the segment has no batch list. */
  readonly list?: ListSummary | undefined;
}

/** What a truncation leaves of a segment. */
export type SegmentCut = Omit<SegmentSummary, 'base' | 'writtenAt'>;

/** The bytes `[from, to)` should hold the offsets `[base, end)`. */
export interface SegmentHole {
  /**
   * `bytes`: the batches were here. `mark`: a hole mark stands for some of them. `foreign`: the whole file is another one.
   * `short`: the file is undamaged but ends early, so it may be another one.
   */
  readonly kind: 'bytes' | 'mark' | 'foreign' | 'short';
  readonly from: number;
  readonly to: number;
  readonly base: Offset;
  readonly end: Offset;
  readonly reason: string;
}

export type NotedBatch = Pick<BatchHeader, 'base' | 'end' | 'bytes' | 'crc' | 'maxTimestamp'>;

export const HOLE_MARK_REASON = 'no replica had an intact copy when this file was written';

const NO_HOLES: readonly SegmentHole[] = [];

/** Relative offsets are int32. */
export const RELATIVE_MAX = 0x7fff_ffff;

/** `end` and `bytes` count what was written whole. */
export class Segment {
  readonly directory: string;
  readonly path: string;
  readonly base: Offset;
  end: Offset;
  bytes: number;
  lastBatch: number;
  lastCrc: number | null;
  largest: LargestTimestamp | null;
  writtenAt: number | null;
  /** Written or cut since its last sync. */
  dirty = false;
  /** Times that it was cut; what was made of its content before is stale then. */
  cuts = 0;
  /** Its file is being removed or replaced: a checkpoint that is at it meanwhile need not find it. */
  removed = false;
  /** Largest timestamp of the first batch; null if the release that wrote it did not store that. */
  firstTimestamp: number | null;
  /** Wall time from which its age counts; null until the first check. */
  seenAt: number | null = null;
  /** It was closed before the log was opened, and takes no more batches. */
  wasClosed = false;
  /** It was there when the log was opened, with something in it. */
  readonly isFound: boolean;
  /** Its end then. */
  readonly foundEnd: Offset;
  /** The file was seen to end in the batch that is known. */
  isProven: boolean;
  /** Entries for batches from byte `indexedFrom` on. */
  offsets = new OffsetIndex();
  times = new TimeIndex();
  indexedFrom: number;
  /** Whether the index files hold the whole index. */
  indexSaved = false;
  /** Damage has kept entries out of the indexes. */
  isIndexPartial = false;
  /** The known ones, ascending. */
  holes = NO_HOLES;
  /** Failed reads for which no hole was found. */
  unconfirmedErrors = 0;
  readonly salt: number;
  /** Null: the segment is older than format 6, and `storage/unlisted` identifies its batches. */
  list: BatchList | null = null;
  /** It has got its list since the last checkpoint, which still needs its `.checksums`. */
  isNewlyListed = false;
  #sinceEntry = 0;
  #checksums: BatchChecksums | null = null;

  constructor(directory: string, summary: SegmentSummary) {
    this.directory = directory;
    this.base = summary.base;
    this.path = `${directory}/${segmentFileName(summary.base, 'log')}`;
    this.end = summary.end;
    this.bytes = summary.bytes;
    this.lastBatch = summary.lastBatch;
    this.lastCrc = summary.lastCrc;
    this.largest = summary.largest;
    this.writtenAt = summary.writtenAt;
    this.firstTimestamp = summary.firstTimestamp ?? null;
    this.salt = summary.salt ?? 0;
    this.indexedFrom = summary.bytes;
    this.isFound = summary.bytes > 0;
    this.foundEnd = summary.end;
    this.isProven = !this.isFound;
  }

  get checksums(): BatchChecksums {
    return (this.#checksums ??= new BatchChecksums(this.directory, this.base, this.salt, !this.isFound));
  }

  /** Null if the segment has a list. */
  checksumCursor(ports: ReadPorts): ChecksumCursor | null {
    return this.list === null ? this.checksums.cursor(ports, this.summary()) : null;
  }

  useList(list: BatchList): void {
    this.list = list;
    this.isProven = true;
  }

  /** Takes note of a batch that was written (or found) at the segment's end. */
  note(batch: NotedBatch, indexIntervalBytes: number): void {
    assert(batch.base >= this.end, () => `batch ${batch.base} begins below the segment's end ${this.end}`);
    const last = offset(batch.end - 1);
    const relative = last - this.base;
    assert(relative <= RELATIVE_MAX, () => `offset ${last} is too far from the segment's base ${this.base}`);
    if (this.largest === null || batch.maxTimestamp > this.largest.timestamp) {
      this.largest = { timestamp: batch.maxTimestamp, offset: last };
    }
    if (this.#sinceEntry > indexIntervalBytes) {
      this.offsets.add(relative, this.bytes);
      if (this.largest.timestamp >= 0) this.times.add(this.largest.timestamp, this.largest.offset - this.base);
      this.#sinceEntry = 0;
    }
    this.#sinceEntry += batch.bytes;
    if (this.bytes === 0) this.firstTimestamp = batch.maxTimestamp;
    this.lastBatch = this.bytes;
    this.lastCrc = batch.crc;
    // Unknown for a batch that recovery finds; an append sets it afterwards.
    this.writtenAt = null;
    this.bytes += batch.bytes;
    this.end = offset(batch.end);
    this.indexSaved = false;
  }

  /**
   * Milliseconds since the largest record timestamp. If that is missing or in the future, since the last append, or since the
   * first call if that is unknown too.
   */
  age(wallNow: number): number {
    const timestamp = this.largest?.timestamp ?? -1;
    if (timestamp >= 0 && timestamp <= wallNow) return wallNow - timestamp;
    this.writtenAt ??= wallNow;
    return wallNow - this.writtenAt;
  }

  get endsInHole(): boolean {
    return this.holes.at(-1)?.to === this.bytes;
  }

  /** The file may be another log's. */
  get isDoubted(): boolean {
    return this.holes.some(({ kind }) => kind === 'foreign' || kind === 'short');
  }

  /** The first byte from `position` on that lies in a hole, or the end. */
  intactUntil(position: number): number {
    if (this.holes.length === 0) return this.bytes;
    return Math.max(position, this.holes.find(({ to }) => to > position)?.from ?? this.bytes);
  }

  /** Replaces the holes of the bytes `[from, to)`, and joins those that touch. */
  setHoles(part: { readonly from: number; readonly to: number; readonly holes: readonly SegmentHole[] }): void {
    const before = this.holes.filter(({ to }) => to <= part.from);
    const after = this.holes.filter(({ from }) => from >= part.to);
    const joined: SegmentHole[] = [];
    for (const hole of [...before, ...part.holes, ...after]) {
      const last = joined.at(-1);
      if (last?.to !== hole.from) joined.push(hole);
      else joined.splice(-1, 1, { ...last, to: hole.to, end: hole.end, ...(hole.kind === 'mark' && { kind: 'mark' }) });
    }
    this.holes = joined;
  }

  /** Takes note of damage that recovery found at the segment's end. */
  noteHole(hole: SegmentHole): void {
    this.setHoles({ ...hole, holes: [hole] });
    const term = hole.kind === 'mark' ? MARK_TERM : UNKNOWN_TERM;
    this.list?.add({ base: hole.base, end: hole.end, bytes: hole.to - this.bytes, term, crc: UNKNOWN_CRC });
    this.lastBatch = hole.from;
    this.lastCrc = null;
    this.largest ??= { timestamp: -1, offset: hole.base };
    this.bytes = hole.to;
    this.end = hole.end;
    this.isIndexPartial = true;
  }

  /** The batch that was just noted is a hole mark, and the one before it ends at `base`. */
  noteHoleMark(base: Offset): void {
    const bytes = { from: this.lastBatch, to: this.bytes };
    this.setHoles({ ...bytes, holes: [{ kind: 'mark', ...bytes, base, end: this.end, reason: HOLE_MARK_REASON }] });
  }

  summary(): SegmentSummary {
    const { base, end, bytes, lastBatch, lastCrc, largest, writtenAt, firstTimestamp } = this;
    return {
      base,
      end,
      bytes,
      lastBatch,
      lastCrc,
      largest,
      writtenAt,
      firstTimestamp,
      salt: this.salt,
      list: this.list?.summary(),
    };
  }
}

/** A segment without batches that begins at `base`. */
export function emptySummary(base: Offset): SegmentSummary {
  return { base, end: base, bytes: 0, lastBatch: 0, lastCrc: null, largest: null, writtenAt: null };
}
