/** Follows transactions through a log that has lost records. Restores and `partition recover` share it. */
import { isTransactionMarker } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';

/** The records of one transaction in one partition, both ends included. Those of other producers may lie between them. */
export interface TransactionSpan {
  readonly producerId: number;
  readonly first: number;
  readonly last: number;
  readonly records: number;
}

/** Whether a transactional batch is a marker, or was one before compaction emptied it. */
export function endsSpan(bytes: Uint8Array, header: BatchHeader): boolean {
  return header.control && (header.recordCount === 0 || isTransactionMarker(bytes, header));
}

export function extendSpan(known: TransactionSpan | undefined, header: BatchHeader): TransactionSpan {
  return {
    producerId: header.producerId,
    first: known?.first ?? header.baseOffset,
    last: header.baseOffset + header.lastOffsetDelta,
    records: (known?.records ?? 0) + (header.control ? 0 : header.recordCount),
  };
}
