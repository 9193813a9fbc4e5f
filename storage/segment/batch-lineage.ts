/** Whether two batches with the same offsets can be compacted versions of one, by the header fields that compaction keeps. */
import { DELETE_HORIZON_BIT } from '../batch/index.ts';
import type { BatchHeader } from './batch-header.ts';

export interface Lineage {
  readonly baseSequence: number;
  /** Null once a delete horizon has replaced it. */
  readonly baseTimestamp: number | null;
  /** Of the records that are left. */
  readonly maxTimestamp: number;
}

export function lineageOf({ attributes, baseSequence, baseTimestamp, maxTimestamp }: BatchHeader): Lineage {
  return { baseSequence, baseTimestamp: (attributes & DELETE_HORIZON_BIT) === 0 ? baseTimestamp : null, maxTimestamp };
}

/** `unlike`: their timestamps do not overlap. That is no proof: they can be in any order, and a horizon leaves only the largest. */
export function compareLineages(
  one: Lineage | null,
  other: Lineage | null,
): 'unknown' | 'alike' | 'unlike' | 'different' {
  if (one === null || other === null) return 'unknown';
  if (one.baseSequence !== other.baseSequence) return 'different';
  if (one.baseTimestamp !== null && other.baseTimestamp !== null)
    return one.baseTimestamp === other.baseTimestamp ? 'alike' : 'different';
  return earliestOf(one) <= other.maxTimestamp && earliestOf(other) <= one.maxTimestamp ? 'alike' : 'unlike';
}

function earliestOf({ baseTimestamp, maxTimestamp }: Lineage): number {
  return Math.min(baseTimestamp ?? Infinity, maxTimestamp);
}
