/**
 * Transactional ids whose last record precedes a gap. The gap may have held a later epoch, more partitions or another transaction,
 * so the coordinator forgets them, as if they had expired. See "Derived state" in docs/internals/gaps.md.
 */
import type { Gap } from '../../cluster/metadata/index.ts';
import type { Transaction } from './transaction.ts';

/** The end of one transaction, and the beginning of the next. */
const RECORDS_TO_NEXT_TRANSACTION = 2;

/** `finish`: its commit markers are written first. `base` is the offset of the batch with the id's last record. */
export function verdictAfterGaps(
  { status, clientVersion }: Transaction,
  base: number,
  gaps: readonly Gap[],
): 'keep' | 'finish' | 'forget' {
  const lostRecords = gaps.reduce((sum, gap) => sum + (gap.base > base ? gap.end - gap.base : 0), 0);
  if (lostRecords === 0) return 'keep';
  // Without a new epoch for each transaction, the markers could commit a later one.
  const isUnambiguous = clientVersion >= 2 || lostRecords < RECORDS_TO_NEXT_TRANSACTION;
  return status === 'PrepareCommit' && isUnambiguous ? 'finish' : 'forget';
}
