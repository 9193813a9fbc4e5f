/**
 * What a compaction pass keeps only for a time: tombstones, transaction markers, and the emptied last batch of each producer.
 * Another pass is due when all of one kind have expired, even if nothing has been written since.
 */
import type { BatchHeader } from '../../batch/index.ts';
import type { AbortedRange } from '../../replica-log.ts';

export interface Leftovers {
  /** The latest delete horizon; null if there is none. */
  readonly horizon: number | null;
  /** The end of the last empty batch whose producer has yet to expire; null if there is none. */
  readonly producerEnd: number | null;
}

export interface ExpiryMoment {
  readonly wallNow: number;
  readonly deleteRetentionMs: number;
  readonly keepsTombstones: boolean;
  /** The batches below it are older than the expiry of producers. */
  readonly expiredEnd: number;
}

/** Unknown leftovers take one pass to find. */
export function haveExpired(leftovers: Leftovers | undefined, wallNow: number, expiredEnd: number): boolean {
  if (leftovers === undefined) return true;
  return (leftovers.horizon ?? Infinity) < wallNow || (leftovers.producerEnd ?? Infinity) <= expiredEnd;
}

const endOf = (header: BatchHeader): number => header.baseOffset + header.lastOffsetDelta + 1;

/** One per pass. It is told of the batches in order, and may be told of a segment twice. */
export class LeftoverTracker {
  readonly #moment: ExpiryMoment;
  /** The base offset of each producer's first batch that stays. */
  readonly #firstKept = new Map<number, number>();
  /** The offsets of abort markers that have not been seen to stay. */
  readonly #unseenAborts: Set<number>;
  #horizon: number | null = null;
  #producerEnd: number | null = null;

  constructor(moment: ExpiryMoment, aborted: readonly AbortedRange[]) {
    this.#moment = moment;
    this.#unseenAborts = new Set(aborted.map(({ markerOffset }) => markerOffset));
  }

  abortMarkersGoneBelow(end: number): ReadonlySet<number> {
    return new Set([...this.#unseenAborts].filter((markerOffset) => markerOffset < end));
  }

  get leftovers(): Leftovers {
    return { horizon: this.#horizon, producerEnd: this.#producerEnd };
  }

  /**
   * Whether a producer's last batch must stay even if it is empty. A replica that has only an earlier one would expect an outdated
   * sequence, and refuse the producer when it returns.
   */
  needsLastBatch(header: BatchHeader): boolean {
    return this.#isRecent(header) || (this.#firstKept.get(header.producerId) ?? Infinity) < header.baseOffset;
  }

  noteKept(header: BatchHeader): void {
    const { producerId, baseOffset, baseTimestamp, recordCount } = header;
    const { keepsTombstones, wallNow } = this.#moment;
    if (recordCount > 0) this.#unseenAborts.delete(baseOffset);
    if (producerId >= 0 && !this.#firstKept.has(producerId)) this.#firstKept.set(producerId, baseOffset);
    if (recordCount === 0 && producerId >= 0 && this.#isRecent(header)) this.#producerEnd = endOf(header);
    if (recordCount > 0 && header.hasDeleteHorizon && (keepsTombstones || baseTimestamp >= wallNow))
      this.#horizon = Math.max(this.#horizon ?? 0, baseTimestamp);
  }

  /** Only the next pass can give the marker of a dropped batch its horizon. */
  noteDropped({ transactional, control }: BatchHeader): void {
    const { wallNow, deleteRetentionMs } = this.#moment;
    if (transactional && !control) this.#horizon = Math.max(this.#horizon ?? 0, wallNow + deleteRetentionMs);
  }

  #isRecent(header: BatchHeader): boolean {
    return this.#moment.keepsTombstones || endOf(header) > this.#moment.expiredEnd;
  }
}
