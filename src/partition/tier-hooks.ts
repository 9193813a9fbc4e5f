/**
 * How partitions reach the tier engine, which is a layer above them. A node has one `TierHooks`, in `Hosting.tierHooks`, and each
 * part of the engine fills its own slot.
 *
 * A slot is null until the engine has loaded, and always on a node without a store. `Partition.tier` does not depend on the
 * engine, so a tiered partition refuses with `tier-unavailable` whatever needs an empty slot.
 *
 * `Partition` is a type parameter here, because partition.ts imports this file.
 */
import type { Offset } from '../../raft/index.ts';
import type { BatchRun, ReadLimit, TimestampedOffset } from '../../storage/index.ts';
import type { PartitionTier } from '../cluster/metadata/index.ts';
import type { TierUnavailable } from './outcome.ts';
import type { GapPlan } from './recovery/gap-planner.ts';
import type { LossOptions } from './recovery/loss-outcome.ts';
import type { AbortedTransaction } from './transactions/aborted-transaction.ts';
import type { ImportWait } from './writes/partition-import.ts';

export interface TierHooks<Partition> {
  reader: TierReader<Partition> | null;
  maintenance: TierMaintenance<Partition> | null;
  /** Reads everything below the leader's local start. With `skipsVerify`, it only confirms what its last search found. */
  findLoss: ((partition: Partition, options: LossOptions) => Promise<StoreLoss>) | null;
}

/** For tiered partitions that this node leads. */
export interface TierMaintenance<Partition> {
  /** The partition wants a higher log start. It is committed in a later turn. */
  wake(partition: Partition): void;
  enforceRetention(partition: Partition): void;
  importWait(partition: Partition): ImportWait | null;
}

export type StoreLoss =
  | { readonly kind: 'none' }
  | { readonly kind: 'unavailable'; readonly reason: string }
  /** The operator must choose what becomes of chunks that may be of another history. */
  | { readonly kind: 'unlinked'; readonly reason: string }
  /** `damage` names the first bad object. */
  | { readonly kind: 'lost'; readonly plan: GapPlan; readonly damage: string };

/** A partition, and its tier when the call began. */
export interface TierSource<Partition> {
  readonly partition: Partition;
  readonly tier: PartitionTier;
}

/** Who reads from the store. The cache is shared fairly between names. */
export interface StoreReader {
  readonly name: string;
  /** It is unlikely to read on, so the chunk is not kept for it. */
  readonly isSampling?: boolean;
  /**
   * It is refused with `tier-unavailable` instead of waiting for a download, and the partition's watchers are called when it
   * should ask again. A reader that holds a turn or memory must set this.
   */
  readonly neverWaits?: boolean;
}

export interface TierRead {
  readonly from: number;
  readonly limit: ReadLimit;
  readonly reader: StoreReader;
}

export interface TierRun {
  readonly kind: 'run';
  /** From one chunk. */
  readonly run: BatchRun;
  /** Those that overlap the run, ascending by first offset. */
  readonly aborted: readonly AbortedTransaction[];
}

/** For timestamps from `timestamp` on, at the offsets from `start` to below `end`. */
export interface TierSearch {
  readonly timestamp: number;
  readonly start: number;
  readonly end: number;
}

export interface TierReader<Partition> {
  /** Never waits. It starts the download, and calls `wakeReaders` when it should be asked again. */
  read(source: TierSource<Partition>, request: TierRead): TierRun | TierUnavailable;
  /** The reader is still at `from`, but has no room for records now. */
  keep(source: TierSource<Partition>, from: number, reader: string): void;
  /** Repeats `attempt` for a few seconds at most, while it waits for a download. */
  wait<Result>(partition: Partition, attempt: () => Result | TierUnavailable): Promise<Result | TierUnavailable>;
  /** The first result of `inBatches`, which is called for each chunk that may match. */
  findTimestamp(
    source: TierSource<Partition>,
    search: TierSearch,
    inBatches: (batches: Buffer) => Promise<TimestampedOffset | null>,
  ): Promise<TimestampedOffset | TierUnavailable | null>;
  largestTimestamp(source: TierSource<Partition>, search: TierSearch): Promise<number | TierUnavailable | null>;
}

/** A topic may have lost records to retention before it was tiered, so an empty tier says nothing about the disk. */
export function firstOffsetOf({ logStart, tieredEnd }: PartitionTier, localStart: Offset): Offset {
  return (logStart < tieredEnd ? logStart : Math.max(logStart, localStart)) as Offset;
}
