/**
 * Finds out whether the source's compaction may have removed a tombstone or a transaction marker that the copy needs.
 *
 * The source keeps both for `delete.retention.ms`, so a gap is harmless for that long after the copy last had all that the source
 * had (docs/internals/mirroring.md).
 */
import { BATCH_HEADER_SIZE, BATCH_MAGIC, isGapMark, nextBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import { retainedUntil } from '../../cluster/metadata/index.ts';

/** `safeUntil` is tracked, and stored, in steps of this share of `delete.retention.ms`. A restart can stop a copy one step early. */
export const SAFE_STEPS = 10;

export class CompactionGuard {
  /** See `MirroredTopic.safeUntil`. */
  safeUntil: number;
  /** What `safeUntil` becomes when the copy reaches earlier high watermarks of the source; oldest first. */
  readonly #pending: { readonly end: number; until: number }[] = [];

  constructor(safeUntil: number) {
    this.safeUntil = safeUntil;
  }

  /**
   * @param end the source's high watermark, which was asked for at wall time `at`
   * @param committed the copy's high watermark; Infinity if the copy is empty, so that it holds nothing that could be outdated
   */
  observe(end: number, at: number, committed: number, retentionMs: number): void {
    const pending = this.#pending;
    const until = retainedUntil(at, retentionMs);
    if (end <= committed) {
      [this.safeUntil, pending.length] = [until, 0];
      return;
    }
    // The retention may have been lowered. Raising it does not help a copy that is already behind.
    this.safeUntil = Math.min(this.safeUntil, until);
    for (const each of pending) each.until = Math.min(each.until, until);
    while (pending[0] !== undefined && pending[0].end <= committed) {
      this.safeUntil = pending[0].until;
      pending.shift();
    }
    if (pending.length < SAFE_STEPS && until - (pending.at(-1)?.until ?? -Infinity) >= retentionMs / SAFE_STEPS)
      pending.push({ end, until });
  }

  /** Why the records, which follow offset `from`, must not be imported; null if they may. */
  refusal(records: Buffer, from: number, wallNow: number): string | null {
    if (wallNow < this.safeUntil) return null;
    let end = from;
    for (const header of wholeBatches(records)) {
      const { baseOffset, lastOffsetDelta, recordCount } = header;
      const batchEnd = baseOffset + lastOffsetDelta + 1;
      if (batchEnd <= end) continue;
      if (baseOffset > end || (recordCount <= lastOffsetDelta && !isFiller(header) && !isGapMark(header)))
        return (
          `the source compacted records from offset ${end} on while the copy was behind for longer than delete.retention.ms, ` +
          'so tombstones or transaction markers may be missing; delete the copy to mirror the topic again'
        );
      end = batchEnd;
    }
    return null;
  }
}

/** An import wrote it in place of offsets that the source never held. A batch that compaction has emptied keeps these fields. */
function isFiller({ recordCount, producerId, baseTimestamp, maxTimestamp }: BatchHeader): boolean {
  return recordCount === 0 && producerId === -1 && baseTimestamp === -1 && maxTimestamp === -1;
}

/** It stops at a damaged batch or an old format, which the import then refuses. */
function* wholeBatches(records: Buffer): Generator<BatchHeader> {
  let at = 0;
  for (let next = nextBatch(records, at); next.kind === 'batch'; next = nextBatch(records, at)) {
    if (next.magic !== BATCH_MAGIC || next.size < BATCH_HEADER_SIZE) return;
    yield readBatchHeader(records, at);
    at += next.size;
  }
}
