/** Whether two batches with the same offsets can be compacted versions of one, by the header fields that compaction keeps. */
import { DELETE_HORIZON_BIT } from '../batch/index.ts';
import type { BatchHeader } from './batch-header.ts';

export interface Lineage {
  readonly baseSequence: number;
  /** Null once a delete horizon has replaced it. */
  readonly baseTimestamp: number | null;
}

export function lineageOf({ attributes, baseSequence, baseTimestamp }: BatchHeader): Lineage {
  return { baseSequence, baseTimestamp: (attributes & DELETE_HORIZON_BIT) === 0 ? baseTimestamp : null };
}

/** Timestamps that do not overlap prove nothing: they can be in any order, and a horizon leaves only the largest. */
export function areOfOtherLineage(one: Lineage | null, other: Lineage | null): boolean {
  if (one === null || other === null) return false;
  if (one.baseSequence !== other.baseSequence) return true;
  return one.baseTimestamp !== null && other.baseTimestamp !== null && one.baseTimestamp !== other.baseTimestamp;
}
