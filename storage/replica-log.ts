/**
 * What the replica driver sees of one group's storage: a log whose changes are ordered, and tell when they are durable.
 *
 * ```
 *  persist(change, done) ──▶ in-memory tail (readable at once) ──▶ journal round (always) ─fdatasync─▶ done
 *                                                             └──▶ segment write (page cache) ───────▶ done (os, interval)
 * ```
 *
 * Invariants: logStart ≤ durableEnd ≤ logEnd; all ends are ends of batches; `done` callbacks of one log are called in the
 * order of their `persist` calls, in a fresh turn, exactly once, or never when the log failed or was closed.
 */
import type { Pending } from './disk.ts';
import type { SpaceAccount, SpaceUse } from './space-account.ts';
import type { FileRegion } from './zero-copy.ts';
import type {
  BatchPosition,
  GroupId,
  HardState,
  LogBase,
  LogPosition,
  Offset,
  RecoveredLog,
  Removals,
  TermStart,
  ByteCount,
} from '../raft/index.ts';
import type { BatchHeader } from './batch/index.ts';
import type { LogIntegrity } from './log-integrity.ts';

/**
 * When an acknowledged record is durable: `always` after fdatasync; `interval` and `os` when write() returned (the
 * kernel has it).
 */
export type FlushPolicy = 'always' | 'interval' | 'os';

/** Per-log settings; a change takes effect through `ReplicaLog.configure`. */
export interface LogSettings {
  readonly flush: FlushPolicy;
  /** Without `always`: the append that makes this many records unsynced waits for a sync. */
  readonly flushMessages?: number;
  /** Without `always`: a sync starts at most this long after a write. */
  readonly flushMs?: number;
  readonly segmentBytesMax: number;
  /** Age of the newest record of a closed segment, milliseconds of wall time; null: kept for ever. */
  readonly retentionMs: number | null;
  /** Bytes of all segments; null: no bound. */
  readonly retentionBytes: number | null;
  /** Bytes between two entries of the offset and time index. */
  readonly indexIntervalBytes: number;
  /**
   * Keep the newest record of each key instead of (or besides) deleting by age. A batch may then begin above the end of
   * the one before it; where that never was so, it is damage.
   */
  readonly compact: boolean;
  /** Whether retention deletes (cleanup.policy contains `delete`). */
  readonly delete: boolean;
  /** Tombstones are kept this long after they were first cleaned. */
  readonly deleteRetentionMs: number;
  readonly life: LogLife;
}

export type RetentionLimits = Pick<LogSettings, 'retentionMs' | 'retentionBytes'>;

/** When segments are closed and compacted. Milliseconds. */
export interface LogLife {
  /** Age at which a segment is closed although it is not full, less a part of `segmentJitterMs`; null: never. */
  readonly segmentMs: number | null;
  readonly segmentJitterMs: number;
  /** Share of bytes that were never cleaned from which a log is worth compacting. */
  readonly minDirtyRatio: number;
  /** Records younger than this are not compacted. */
  readonly minLagMs: number;
  /** A log with an uncompacted record older than this is compacted whatever its ratio; null: no bound. */
  readonly maxLagMs: number | null;
}

/** Kafka's defaults, but for segments that are closed by size alone. */
export const PLAIN_LIFE: LogLife = {
  segmentMs: null,
  segmentJitterMs: 0,
  minDirtyRatio: 0.5,
  minLagMs: 0,
  maxLagMs: null,
};

/** Everything is kept for ever. */
export const PLAIN_LOG: LogSettings = {
  flush: 'always',
  segmentBytesMax: 1 << 30,
  retentionMs: null,
  retentionBytes: null,
  indexIntervalBytes: 4096,
  compact: false,
  delete: true,
  deleteRetentionMs: 0,
  life: PLAIN_LIFE,
};

/** Not a fault: whoever paces the pass wants no more of it. */
export class CompactionStopped extends Error {
  override readonly name = 'CompactionStopped';
}

/** Not a fault: there is no space to write anew what is left. The log is as it was, and a later pass may do it. */
export class CompactionNeedsSpace extends Error {
  override readonly name = 'CompactionNeedsSpace';
  /** It cannot succeed with fewer free bytes. Infinity: unknown. */
  neededBytes = Infinity;
}

/** What one compaction may take of its node. */
export interface CompactionLimits {
  /** Memory for keys; what does not fit is left for the next pass. */
  readonly keyBytesMax: number;
  /**
   * Called after each piece that was read, with its bytes; the next one is read when what it answers is done. A rejection with
   * {@link CompactionStopped} ends the pass: what it has cleaned stays.
   */
  readonly pace: (bytes: number) => Pending;
  /** Told the marker offsets of the aborted transactions of which the log has neither a record nor the marker left. */
  readonly onAbortedGone?: (markerOffsets: ReadonlySet<number>) => void;
}

/** What compacting a log would be good for. */
export interface CompactionNeed {
  /** Bytes that were never cleaned and may be, of these and those cleaned before. */
  readonly dirtyBytes: number;
  readonly ratio: number;
  /** Worth it: the ratio is reached, or a record is older than the log's `maxLagMs`. */
  readonly isDue: boolean;
  /** Set if it is due only for expired tombstones or producers: the pass need not go beyond this offset. */
  readonly end?: Offset;
}

/**
 * A batch to append. `bytes` already carry base offset and term; the log keeps them (the tail is served from them), so
 * they must never change. If they are in a receive buffer, the log holds it.
 */
export interface StoredBatch {
  readonly position: BatchPosition;
  readonly bytes: Uint8Array;
  /** Saves each layer from parsing it again. Read it with `headerOf`. */
  readonly header?: BatchHeader;
  readonly isFromLeader?: boolean;
}

/** The storage side of a `persist` effect; executed in the order of the fields, but for `openTerms`. */
export interface LogChange {
  readonly hardState: HardState | null;
  readonly truncateTo: Offset | null;
  readonly reset: LogBase | null;
  /** Terms that begin where no batch does, ascending; each before the first batch of `append` above it. */
  readonly openTerms: readonly TermStart[];
  readonly append: readonly StoredBatch[];
  readonly logStart: Offset | null;
  /** The batches that `truncateTo` or `reset` drops may have been acknowledged: copy them to the quarantine first. */
  readonly quarantine?: boolean;
}

/** Whole batches, ascending. `buffers` hold their bytes in order (several batches may share one buffer). */
export interface BatchRun {
  readonly positions: readonly BatchPosition[];
  readonly buffers: readonly Uint8Array[];
  /** If it was read from the tail. Read them with `storedBatchesOf`. */
  readonly batches?: readonly StoredBatch[];
  readonly bytes: ByteCount;
  /** The buffers may be reused by the log after this call. Optional to call; never use them afterwards. */
  release(): void;
}

/** Where a batch lies, for {@link ReplicaLog.readPart}. */
export interface BatchPlace {
  readonly base: number;
  /** Its first byte in its segment. The log sets it; a rewrite of the segment outdates it. */
  position: number | null;
}

export interface ReadLimit {
  /** Read no batch that ends above this (high watermark, log end). */
  readonly end: Offset;
  /** At most this many bytes, but always the first batch when `atLeastOne`. */
  readonly bytesMax: ByteCount;
  readonly atLeastOne: boolean;
  /** A read that begins in a hole rejects with `RangeDamaged`. By default it waits for the repair. */
  readonly failsAtHole?: boolean;
  /**
   * A read that a full disk refuses is repeated until it succeeds. By default it rejects, and the log stays online, so a reader
   * that nobody would start again must set this.
   */
  readonly waitsForSpace?: boolean;
}

/** An aborted transaction, from its producer's first record to its marker. */
export interface AbortedRange {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly markerOffset: number;
}

/** Answer of a search by timestamp (wire: ListOffsets). */
export interface TimestampedOffset {
  readonly offset: Offset;
  readonly timestamp: number;
}

/**
 * Why a log cannot go on. The driver takes the replica offline; it is rebuilt from its peers, or the node refuses when
 * it is alone.
 */
export interface LogFailure {
  /** `unmade`: the disk did not take a new log; there is none, and there never was. */
  readonly kind: 'damaged' | 'disk' | 'full' | 'unmade';
  /** Of a `disk` failure that harms no data: the log can be reopened once its cause is gone. */
  readonly transient?: 'denied' | 'handles' | 'full';
  readonly path: string;
  /** Byte position in the file, when known. */
  readonly position: number | null;
  readonly reason: string;
}

/** An opaque state of the records below `end`, of which the last has `term`. */
export interface PrefixState extends LogPosition {
  readonly state: Uint8Array;
}

/** Its `Removals` include those of the leaders that it was copied from. */
export interface ReplicaLog extends Removals {
  readonly group: GroupId;
  readonly logStart: Offset;
  readonly logEnd: Offset;
  /** Records below this may have made compaction drop older ones of their keys; 0 when it has dropped none. */
  readonly compactedEnd: Offset;
  /** Bytes of all segments. */
  readonly sizeBytes: ByteCount;
  readonly settings: LogSettings;
  /** What recovery found; given to `createCore`. `initialVoters` and voters of snapshots are the driver's to add. */
  readonly recovered: RecoveredLog;
  /**
   * The last power loss may have taken acknowledged records of this log (flush was not `always` since the checkpoint,
   * and the machine has booted since).
   */
  readonly lossy: boolean;
  /** Where the log ended before a rebuild shortened it. Durable, until `noteCaughtUp`. */
  readonly rebuildTo?: LogPosition | undefined;
  /** Only if the log could not be opened, so that `recovered` is just its checkpoint: how far it had got. Null: unknown. */
  readonly reached?: { readonly position: LogPosition; readonly hardState: HardState } | null;
  /** False until a deferred check of its files has ended (`StoreOptions.checkedLogsMax`). Reads and changes start it and wait for it. */
  readonly isChecked: boolean;
  /** Resolves when {@link isChecked}. Damage is a {@link failure}, not a rejection. */
  check(): Promise<void>;
  /**
   * Not null once the log has failed; `persist` then does nothing and reads reject (with {@link LogFailure} as `failure`
   * of the error). `full` is different: reads work, `persist` still takes changes and calls `done` when there is space
   * again (failure is then null again); the driver must append only what {@link refusal} allows, or memory grows.
   */
  readonly failure: LogFailure | null;
  readonly integrity: LogIntegrity;
  /** The account of the node's disk. */
  readonly space: SpaceAccount;

  /** Why batches of this use and size must not be appended now; null if they may. */
  refusal(use: SpaceUse, bytes: number): string | null;
  persist(change: LogChange, done: () => void): void;
  /** The batches that were just persisted come from a log with these removals. */
  inheritRemovals(source: Removals): void;
  /**
   * Batches from the one that contains or follows `from`. Answers at once from the in-memory tail, otherwise with a
   * promise (which rejects with the log's failure). Stops before a hole. Empty when `from` ≥ limit.end.
   */
  read(from: Offset, limit: ReadLimit): BatchRun | Promise<BatchRun>;
  /**
   * Some bytes of a batch, UNCHECKED: the caller must compare them with a checksum of its own. Null if they cannot be read.
   * In either case of failure, `read` finds and reports the cause.
   */
  readPart?(place: BatchPlace, from: number, length: number): Buffer | Promise<Buffer | null> | null;
  /** The batches from `from` on, if they are many and can be sent without being read. Null: use `read`. */
  region?(from: Offset, limit: ReadLimit): FileRegion | null;
  /** A read from below this offset goes to disk. */
  readonly tailStart: Offset;
  /** While kept, the tail's batches do not expire by age. Its size limits still apply. */
  keepTail(isKept: boolean): void;
  /** First record with timestamp ≥ `timestamp`, from `start` and below `end`; null when none. */
  findTimestamp(timestamp: number, end: Offset, start?: Offset): Promise<TimestampedOffset | null>;
  /** The first record with the largest timestamp, from `start` and below `end`; null when empty. */
  findMaxTimestamp(end: Offset, start?: Offset): Promise<TimestampedOffset | null>;
  /**
   * Where the log could begin by retention, at most `highWatermark`; null when nothing is to go. Persist it as
   * `logStart`; segments below are then deleted. `limits` replace the log's own, also if its policy does not delete.
   */
  retentionTarget(wallNow: number, highWatermark: Offset, limits?: RetentionLimits): Offset | null;
  /** The end offsets of all segments but the active one, ascending. */
  closedSegmentEnds(): readonly Offset[];
  /** Oldest first, with the active segment. */
  segmentSizes(): readonly { readonly end: Offset; readonly bytes: number }[];
  /** Lazily checkpointed; a restart begins with it. */
  noteHighWatermark(highWatermark: Offset): void;
  /**
   * Keeps the newest record of each key in the closed segments below `stableEnd` (where everything is committed and no
   * transaction is open) that a checkpoint covers; does nothing unless `settings.compact`. Records of `aborted` transactions (all that
   * end below, ascending by marker) go. Resolves to the bytes freed; rejects with the log's failure. One at a time.
   * With `keepsTombstones`, no tombstone or transaction marker expires. Batches below `expiredEnd` are not kept for their producers.
   */
  compact(
    wallNow: number,
    stableEnd: Offset,
    aborted: readonly AbortedRange[],
    limits?: Partial<CompactionLimits>,
    keepsTombstones?: boolean,
    expiredEnd?: number,
  ): Promise<number>;
  /** Null: nothing is to be compacted. What no checkpoint covers counts too. */
  compactionNeed(wallNow: number, stableEnd: Offset, expiredEnd?: number): CompactionNeed | null;
  /** Closes the active segment if it is too old, or if a full disk needs it compacted. Rejects with the log's failure. */
  rollIfOld(wallNow: number): Promise<void>;
  /** Closes it now, so that a later trim can delete all present files. */
  roll(): Promise<void>;
  /**
   * The replica has caught up with its leader since the power loss: it is not {@link lossy} any more (lazily checkpointed).
   * What a rebuild has saved leaves the quarantine, unless the partition `hasGaps`: it may hold the records that were given up.
   */
  noteCaughtUp(hasGaps?: boolean): void;
  /**
   * Opaque states that are functions of the log prefix below `end` (producer state…). Dropped when the log is
   * truncated below `end`.
   */
  saveState(name: string, end: Offset, state: Uint8Array): void;
  /** The newest saved state with end ≤ `atMost`, or null. */
  loadState(name: string, atMost: Offset): Promise<{ readonly end: Offset; readonly state: Uint8Array } | null>;
  /**
   * Replaces the state of the records that are deleted, or about to be. With `holdsChanges`, it is durable before any later change,
   * unless the disk has no space for it.
   */
  saveStartState(state: PrefixState, holdsChanges: boolean): void;
  /** The last one saved. The log may have been trimmed, truncated or reset since. */
  loadStartState(): Promise<PrefixState | null>;
  /** Resolves when the change is in force (a change of `flush` needs a segment sync and a checkpoint). */
  configure(settings: LogSettings): Promise<void>;
}
