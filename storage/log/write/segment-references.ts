/**
 * Writes bulk data once under `flush=always`: the segment is synced, and the journal gets only a reference.
 *
 * ```
 *  journal.hold ─▶ segment write ─▶ segment sync ─▶ journal.resolve(reference)
 *                        └─ disk error, log stopped ─▶ journal.resolve(whole batch)
 * ```
 * The record keeps its place in the journal, and no later record is written before it is resolved. A durable reference therefore
 * means that the segments are durable up to its end.
 */
import { asBuffer } from '../../int64.ts';
import type { Journal } from '../../journal/journal.ts';
import type { StoredBatch } from '../../replica-log.ts';
import { readBatchHeader } from '../../segment/batch-header.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';

interface Held {
  readonly batch: StoredBatch;
  readonly sequence: number;
}

/** One per log. */
export class SegmentReferences {
  readonly #journal: Pick<Journal, 'resolve'>;
  readonly #set: Pick<SegmentSet, 'sync'>;
  readonly #onError: (error: unknown) => void;
  /** In log order. The first `#written` of them are in the segments. */
  #held: Held[] = [];
  #written = 0;
  #isSyncing = false;

  constructor(journal: Pick<Journal, 'resolve'>, set: Pick<SegmentSet, 'sync'>, onError: (error: unknown) => void) {
    this.#journal = journal;
    this.#set = set;
    this.#onError = onError;
  }

  /** A held batch is not written yet, so the sync that will cover it has not started. */
  get needsSync(): boolean {
    return this.#held.length > this.#written;
  }

  /** `sequence` is the batch's held journal record. */
  add(batch: StoredBatch, sequence: number): void {
    this.#held.push({ batch, sequence });
  }

  onWritten(batches: readonly StoredBatch[]): void {
    if (this.#held.length === 0) return;
    for (const batch of batches) if (this.#held[this.#written]?.batch === batch) this.#written += 1;
    this.#sync();
  }

  /** Journals all held batches whole, so that this log's trouble does not block the others. */
  abandon(): void {
    for (const { sequence } of this.#held) this.#journal.resolve(sequence, null);
    this.#held = [];
    this.#written = 0;
  }

  /** One sync covers all batches that were written before it started. */
  #sync(): void {
    if (this.#isSyncing || this.#written === 0) return;
    this.#isSyncing = true;
    const held = this.#held;
    const count = this.#written;
    this.#set.sync().then(() => this.#onSynced(held, count), this.#onError);
  }

  #onSynced(held: readonly Held[], count: number): void {
    this.#isSyncing = false;
    // `abandon` replaces the list.
    if (held === this.#held) {
      this.#written -= count;
      for (const { batch, sequence } of this.#held.splice(0, count))
        this.#journal.resolve(sequence, readBatchHeader(asBuffer(batch.bytes), 0).crc);
    }
    this.#sync();
  }
}
