/** Compares the batches of several replicas by their headers. */
import { firstAbove } from '../batch-list/list-entries.ts';
import type { ReportedBatch } from '../log-integrity.ts';
import { isDistinctive, isOriginal } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { areOfOtherLineage, lineageOf } from '../segment/batch-lineage.ts';

/** A producer can write any number of identical batches. */
const TWINS_MAX = 16;

/** What another replica is told of this batch. */
export function reportOf(header: BatchHeader): ReportedBatch {
  const { base, end, crc, bytes } = header;
  return {
    base,
    end,
    crc,
    bytes,
    isOriginal: isOriginal(header),
    isDistinctive: isDistinctive(header),
    lineage: lineageOf(header),
  };
}

/** Compaction changes a batch's CRC, but never its offsets. Empty batches can be split, and so conflict with nothing. */
function areInConflict(one: ReportedBatch, other: ReportedBatch): boolean {
  if (one.end <= other.base || other.end <= one.base) return false;
  if (one.isOriginal && other.isOriginal) return one.base !== other.base || one.crc !== other.crc;
  const areWhole = (one.isOriginal || one.isDistinctive) && (other.isOriginal || other.isDistinctive);
  return areWhole && (one.base !== other.base || one.end !== other.end || differInLineage(one, other));
}

/** Whether both have records, and neither can be a compacted version of the other. */
function differInLineage(one: ReportedBatch, other: ReportedBatch): boolean {
  return one.isDistinctive && other.isDistinctive && areOfOtherLineage(one.lineage, other.lineage);
}

/** Batches by their offsets and by their CRC. */
export class BatchTable<Batch extends ReportedBatch> {
  readonly #byEnd: readonly Batch[];
  readonly #byCrc = new Map<number, Batch[]>();
  #spanMax = 0;

  constructor(batches: readonly Batch[]) {
    this.#byEnd = batches.toSorted((left, right) => left.end - right.end);
    for (const batch of batches) {
      if (batch.isOriginal || batch.isDistinctive) this.#spanMax = Math.max(this.#spanMax, batch.end - batch.base);
      if (this.#byCrc.get(batch.crc)?.push(batch) === undefined) this.#byCrc.set(batch.crc, [batch]);
    }
  }

  /** Those that may share an offset with `batch`. */
  near({ base, end }: ReportedBatch): readonly Batch[] {
    const above = (limit: number): number => firstAbove(this.#byEnd.length, (at) => this.#byEnd[at]?.end ?? 0, limit);
    return this.#byEnd.slice(above(base), above(end + this.#spanMax));
  }

  has(batch: ReportedBatch): boolean {
    return this.near(batch).some(({ base, crc }) => base === batch.base && crc === batch.crc);
  }

  conflictsWith(batch: ReportedBatch): readonly Batch[] {
    return this.near(batch).filter((other) => areInConflict(batch, other));
  }

  /** The same records at other offsets. */
  twinsOf({ base, crc, isDistinctive }: ReportedBatch): readonly Batch[] {
    return isDistinctive
      ? (this.#byCrc
          .get(crc)
          ?.slice(0, TWINS_MAX)
          .filter((other) => other.base !== base) ?? [])
      : [];
  }
}
