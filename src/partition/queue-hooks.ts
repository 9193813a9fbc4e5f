/** How a partition of a queue topic reports to the queue engine, which is a layer above it. */
import type { StoredBatch } from '../../storage/index.ts';
import type { Admitted, BatchOrigin } from './writes/admission.ts';
import type { PartitionRefusal } from './outcome.ts';

export interface QueueHooks {
  /** Runs a client's publish at once, or later and in order if the engine is not ready for it. */
  whenWritable(batch: Uint8Array, origin: BatchOrigin & { readonly internal: false }, publish: () => void): void;
  /** Acknowledges a write at once, or later and in order if the engine is still indexing the log below `end` in slices. */
  whenIndexed(end: number, acknowledge: () => void): void;
  /** Called just before a batch that is no duplicate is appended. */
  refuse(admitted: Admitted, origin: BatchOrigin): PartitionRefusal | null;
  /** A Kafka client or the forwarder uses the partition, without the queue service. */
  onDirectUse(): void;
  onAppended(batches: readonly StoredBatch[]): void;
  /** The high watermark or the durable end has moved. */
  onProgress(): void;
  /** Whether a follower's log may start here. False for a limited time, while the engine applies the records below. */
  mayTrim(logStart: number): boolean;
  /** The log was truncated or reset. */
  onTruncated(): void;
  /** The log's holes have changed, or an attempt to fill them has failed. */
  onHoles(): void;
  /** The index reflects the log below this offset. Null while it is being loaded. */
  readonly indexedEnd: number | null;
  /** Whether the index, or one of its subscriptions, has to read this range next. */
  waitsAt(range: { readonly base: number; readonly end: number }): boolean;
  /** Commits again what outlives retention, as far as the index has it: a gap below `end` will rebuild the index. False: not now. */
  repeatState(end: number): Promise<boolean>;
  /** A serving leader appends its schedules again. Not its ids, which would keep a lost job from being sent again. */
  repeatSchedules(): void;
  /** The names of the index's schedules that may have no intact, committed record in this log. */
  damagedSchedules(): readonly string[];
  /** The log has a gap here, which may be newer than the index. */
  onGap(range: { readonly base: number; readonly end: number }): void;
  /** Records were replaced by others, none of them below `from`. */
  onRewritten(from?: number): void;
  onLeadership(): void;
  /** The partition was closed or has failed. This is the last call. */
  onClosed(): void;
}
