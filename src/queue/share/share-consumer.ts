/** One member of a share group on one partition that this node leads, whatever kind of topic it is. */
import type { ErrorName } from '../../kafka-wire/index.ts';

export interface ShareError {
  readonly error: ErrorName;
  readonly message: string | null;
}

/** Clients retry after this error; most others throw from Java's `poll`. */
export const NOT_LEADER: ShareError = { error: 'NOT_LEADER_OR_FOLLOWER', message: null };

/** Per partition and response. */
export const ACQUIRE_BYTES_MAX = 8 << 20;

export interface AcquireLimits {
  readonly recordsMax: number;
  /** The first batch may exceed it. */
  readonly bytesMax: number;
  /** Whether `recordsMax` may be exceeded to end on a batch. */
  readonly wholeBatches: boolean;
  /** Monotonic time until which to wait for the acquisition to commit. After that, a later call gets its records. */
  readonly deadline: number;
}

export interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/**
 * Batches and ranges both ascend without overlap, and the batches contain every acquired record. Clients walk both lists once and
 * acknowledge each acquired offset that they do not meet as a gap, which would finish it unprocessed.
 */
export interface Acquisition {
  readonly batches: readonly Uint8Array[];
  readonly ranges: readonly AcquiredRange[];
}

export const NOTHING_ACQUIRED: Acquisition = { batches: [], ranges: [] };

export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One for the whole range, or one per offset. */
  readonly acknowledgeTypes: readonly number[];
}

export interface ShareConsumer {
  /** After a leader change, a reset or `detach`. Attach again to continue. */
  readonly closed: boolean;
  readonly lockMs: number;
  heldRecords(): number;
  /** Whether its next record has one delivery left, for which it must be the only record of the response (KAFKA-17541). */
  isAtLastAttempt(): boolean;
  /** Does not wait for records. */
  acquire(limits: AcquireLimits): Promise<Acquisition | ShareError>;
  /** Applies all batches or none, at once. Resolves to null when that is committed. */
  acknowledge(batches: readonly AcknowledgementBatch[]): Promise<ShareError | null>;
  /** Calls `listener` when records may have become available, and on closing. The member counts as waiting. Returns the undo. */
  watch(listener: () => void): () => void;
  /** Releases the records that it holds. */
  detach(): void;
}

/** Appends a range to an ascending list, merging it with the last one if possible. */
export function addRange(ranges: AcquiredRange[], firstOffset: number, lastOffset: number, attempts: number): void {
  const deliveryCount = Math.min(attempts, 0x7fff);
  const last = ranges.at(-1);
  if (last?.lastOffset === firstOffset - 1 && last.deliveryCount === deliveryCount)
    ranges[ranges.length - 1] = { ...last, lastOffset };
  else ranges.push({ firstOffset, lastOffset, deliveryCount });
}
