/**
 * The recent batches of one log, in memory: the same bytes to every follower and consumer.
 *
 * ```
 *  … on disk only | begin ─ written ─ written ─ unwritten ─ unwritten ─ end      forgotten from the left, never the unwritten
 * ```
 * Everything at or above `begin` is here, so reads from there need no disk. What is not yet in a segment file is pinned.
 */
import { assert, byteCount, offset } from '../../../raft/index.ts';
import type { BatchPosition, Offset } from '../../../raft/index.ts';
import { hold, holdAll, release } from '../../receive-buffers.ts';
import type { BatchRun, ReadLimit, StoredBatch } from '../../replica-log.ts';
import { EMPTY_RUN } from '../../segment/segment-run.ts';

/** Entries forgotten at the front before the array is made anew. */
const HOLES_MAX = 256;

/** The objects around a batch's bytes: its position and header, its Buffer and its backing store. They outweigh a small batch. */
const BATCH_OVERHEAD_BYTES = 896;

/** The memory that a batch takes in the tail. All byte counts of {@link Tail} but `unwrittenBytes` are sums of it. */
export function memoryOf(batch: StoredBatch): number {
  return batch.bytes.length + BATCH_OVERHEAD_BYTES;
}

const bytesOf = ({ bytes }: StoredBatch): Uint8Array => bytes;
const positionOf = ({ position }: StoredBatch): BatchPosition => position;
const keepNothing = (): void => undefined;

/** One per log. */
export class Tail {
  /** Exempt from expiry; see `TailBudget.keep`. */
  isKept = false;
  #batches: (StoredBatch | null)[] = [];
  /** Index of the first batch that is still here. */
  #first = 0;
  /** Index after the last batch that is in a segment file. */
  #written = 0;
  #begin: Offset;
  #bytes = 0;

  constructor(begin: Offset) {
    this.#begin = begin;
  }

  /** All batches that end above it are here. */
  get begin(): Offset {
    return this.#begin;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether something can be forgotten. */
  get evictable(): boolean {
    return this.#first < this.#written;
  }

  /** Whether {@link evict} would forget a batch that lies wholly below `end`. */
  evictableBelow(end: Offset): boolean {
    return this.evictable && this.#at(this.#first).position.end <= end;
  }

  /** Bytes that are in no segment file yet. */
  get unwrittenBytes(): number {
    let bytes = 0;
    for (let index = this.#written; index < this.#batches.length; index += 1) bytes += this.#at(index).position.bytes;
    return bytes;
  }

  push(batch: StoredBatch): void {
    // Released only by `evict`: a batch that is truncated may still be on its way into a segment.
    hold(batch.bytes);
    this.#batches.push(batch);
    this.#bytes += memoryOf(batch);
  }

  /**
   * These batches are in their segment. Compared by identity, not by offset: a batch that was cut off the tail while it
   * was being written must not make the one that took its offsets pass for written.
   */
  markWritten(batches: readonly StoredBatch[]): void {
    for (const batch of batches) if (this.#batches[this.#written] === batch) this.#written += 1;
  }

  /** Forgets the oldest written batch; answers its bytes. */
  evict(): number {
    assert(this.evictable, 'nothing in the tail can be forgotten');
    const batch = this.#at(this.#first);
    release(batch.bytes);
    this.#batches[this.#first] = null;
    this.#first += 1;
    this.#begin = batch.position.end;
    this.#bytes -= memoryOf(batch);
    if (this.#first >= HOLES_MAX && this.#first * 2 >= this.#batches.length) {
      this.#batches = this.#batches.slice(this.#first);
      this.#written -= this.#first;
      this.#first = 0;
    }
    return memoryOf(batch);
  }

  /**
   * Drops all batches that reach above `to` (the log may begin inside one, and be cut there); answers their bytes. When `to` is
   * below `begin`, the tail begins there anew.
   */
  truncate(to: Offset): number {
    const before = this.#bytes;
    while (this.#batches.length > this.#first) {
      const last = this.#at(this.#batches.length - 1);
      if (last.position.end <= to) break;
      this.#batches.pop();
      this.#bytes -= memoryOf(last);
    }
    this.#written = Math.min(this.#written, this.#batches.length);
    if (to < this.#begin) this.#begin = to;
    return before - this.#bytes;
  }

  /** Drops everything; the log now begins and ends at `at`. Answers the bytes dropped. */
  reset(at: Offset): number {
    const before = this.#bytes;
    this.#batches = [];
    this.#first = 0;
    this.#written = 0;
    this.#bytes = 0;
    this.#begin = at;
    return before;
  }

  /** Batches from the one that contains or follows `from` (≥ `begin`). */
  read(from: Offset, limit: ReadLimit): BatchRun {
    assert(from >= this.#begin, () => `the tail begins at ${this.#begin}, not at ${from}`);
    const first = this.#search(from);
    let end = first;
    let bytes = 0;
    for (; end < this.#batches.length; end += 1) {
      const { position } = this.#at(end);
      if (position.end > limit.end) break;
      if (bytes + position.bytes > limit.bytesMax && !(end === first && limit.atLeastOne)) break;
      bytes += position.bytes;
    }
    if (end === first) return EMPTY_RUN;
    const batches = this.#batches.slice(first, end) as StoredBatch[];
    const buffers = batches.map(bytesOf);
    const positions = batches.map(positionOf);
    return { positions, buffers, batches, bytes: byteCount(bytes), release: holdAll(buffers) ?? keepNothing };
  }

  /** The batches in memory from the one that contains or follows `from`, for searches. */
  from(from: Offset): readonly StoredBatch[] {
    const found: StoredBatch[] = [];
    for (let index = this.#search(from); index < this.#batches.length; index += 1) found.push(this.#at(index));
    for (const { bytes } of found) hold(bytes);
    return found;
  }

  #search(from: Offset): number {
    let low = this.#first;
    let high = this.#batches.length;
    // Most readers want the last few batches, so the steps back from the end start small.
    for (let step = 1; low < high; step *= 2) {
      const middle = Math.max(high - step, (low + high) >>> 1);
      if (this.#at(middle).position.end <= from) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #at(index: number): StoredBatch {
    const batch = this.#batches[index];
    assert(batch !== undefined && batch !== null, () => `no batch ${index} in the tail from ${offset(this.#begin)}`);
    return batch;
  }
}
