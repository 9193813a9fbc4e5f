/**
 * Finds out whether the source's compaction may have removed a tombstone or a transaction marker that the copy needs.
 *
 * The source keeps both for `delete.retention.ms`. Any that the copy needs was written, or first compacted, after `syncedAt`, so a
 * gap is harmless until that much time has passed (docs/internals/mirroring.md).
 */
import { BATCH_HEADER_SIZE, BATCH_MAGIC, nextBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';

/** `syncedAt` is tracked, and stored, in steps of this share of `delete.retention.ms`. */
export const SYNC_STEPS = 10;

/** The source's high watermark, with the wall time at which it was asked for. */
interface Sample {
  readonly at: number;
  readonly end: number;
}

export class CompactionGuard {
  /** The latest wall time at which the copy was empty, or at which the source had no more than the copy has now. */
  syncedAt: number;
  /** Not yet reached by the copy; oldest first. */
  readonly #pending: Sample[] = [];

  constructor(syncedAt: number) {
    this.syncedAt = syncedAt;
  }

  /** @param committed the copy's high watermark; null if the copy is empty, so that it holds nothing that could be outdated */
  observe(sample: Sample, committed: number | null, retentionMs: number): void {
    const pending = this.#pending;
    while (pending[0] !== undefined && pending[0].end <= (committed ?? Infinity)) {
      this.syncedAt = Math.max(this.syncedAt, pending[0].at);
      pending.shift();
    }
    if (sample.end <= (committed ?? Infinity)) this.syncedAt = Math.max(this.syncedAt, sample.at);
    else if (pending.length < SYNC_STEPS && sample.at - (pending.at(-1)?.at ?? -Infinity) >= retentionMs / SYNC_STEPS)
      pending.push(sample);
  }

  /** Why the records, which follow offset `from`, must not be imported; null if they may. */
  refusal(records: Buffer, from: number, wallNow: number, retentionMs: number): string | null {
    const behindMs = wallNow - this.syncedAt;
    if (behindMs < retentionMs) return null;
    let end = from;
    for (const { baseOffset, lastOffsetDelta, recordCount } of wholeBatches(records)) {
      const batchEnd = baseOffset + lastOffsetDelta + 1;
      if (batchEnd <= end) continue;
      if (baseOffset > end || recordCount <= lastOffsetDelta)
        return (
          `the source compacted records from offset ${end} on before they were copied, and the copy is ${Math.round(behindMs)} ms ` +
          `behind, more than delete.retention.ms (${retentionMs}): tombstones or transaction markers may be missing`
        );
      end = batchEnd;
    }
    return null;
  }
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
