/**
 * The bytes that all tails of a node may hold together: the log that was written least recently gives first.
 *
 * Followers and consumers that keep up read a batch within milliseconds, and the page cache serves the others. So above
 * `retainedBytes` a batch also expires after one to two {@link EXPIRY_INTERVAL}s, and the tails are only as large as the traffic needs.
 */
import { millis } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import type { Clock } from '../../clock.ts';
import { ReceiveBuffers } from '../../receive-buffers.ts';
import type { Tail } from './tail.ts';

const EXPIRY_INTERVAL = millis(1000);

/** One per store; limits in bytes. */
export class TailBudget {
  readonly #bytesMax: number;
  readonly #bytesPerLogMax: number;
  readonly #retainedBytes: number;
  readonly #clock: Clock;
  /** The bytes that each has taken since the last expiry. In order of their last append, least recent first. */
  readonly #tails = new Map<Tail, number>();
  #bytes = 0;
  #isExpiring = false;

  constructor(clock: Clock, bytesMax: number, bytesPerLogMax: number, retainedBytes: number = bytesMax) {
    this.#clock = clock;
    this.#retainedBytes = retainedBytes < bytesMax ? retainedBytes : Infinity;
    this.#bytesMax = bytesMax;
    this.#bytesPerLogMax = bytesPerLogMax;
  }

  /** Bytes held now. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Bytes above the limit: only what is not yet written to segments is held so long. */
  get excess(): number {
    return Math.max(0, this.#bytes - this.#bytesMax);
  }

  /** `tail` has taken `bytes` more. */
  grew(tail: Tail, bytes: number): void {
    this.#bytes += bytes;
    const recent = this.#tails.get(tail) ?? 0;
    this.#tails.delete(tail);
    this.#tails.set(tail, recent + bytes);
    this.#expireLater();
  }

  /** `tail` has dropped `bytes`. */
  shrank(bytes: number): void {
    this.#bytes -= bytes;
  }

  /** Forgets what is too much: of `tail` itself, then of the least recently written ones. */
  trim(tail: Tail): void {
    while (tail.bytes > this.#bytesPerLogMax && tail.evictable) this.#bytes -= tail.evict();
    if (this.#bytes <= this.#bytesMax) return;
    for (const oldest of this.#tails.keys()) {
      while (this.#bytes > this.#bytesMax && oldest.evictable) this.#bytes -= oldest.evict();
      // Otherwise every later append would pass all idle logs again.
      if (oldest.bytes === 0) this.#tails.delete(oldest);
      if (this.#bytes <= this.#bytesMax) return;
    }
  }

  /** Forgets what lies below `end`: in the files there is less of it now. A closed log's bytes are not counted any more. */
  outdate(tail: Tail, end: Offset): void {
    if (!this.#tails.has(tail)) return;
    while (tail.evictableBelow(end)) this.#bytes -= tail.evict();
  }

  /** Exempts `tail` from expiry, or ends that. */
  keep(tail: Tail, isKept: boolean): void {
    if (tail.isKept === isKept) return;
    tail.isKept = isKept;
    this.#expireLater();
  }

  /** The log of `tail` is closed. */
  forget(tail: Tail): void {
    if (this.#tails.delete(tail)) this.#bytes -= tail.bytes;
  }

  #expireLater(): void {
    if (this.#isExpiring || this.#bytes <= this.#retainedBytes) return;
    this.#isExpiring = true;
    this.#clock.setTimer(EXPIRY_INTERVAL, () => this.#expire());
  }

  #expire(): void {
    let hasMore = false;
    let allowed = this.#retainedBytes;
    for (const tail of this.#tails.keys()) if (tail.isKept) allowed += tail.bytes;
    for (const [tail, recent] of this.#tails) {
      if (recent > 0) this.#tails.set(tail, 0);
      if (tail.isKept) continue;
      while (this.#bytes > allowed && tail.bytes > recent && tail.evictable) this.#bytes -= tail.evict();
      hasMore ||= tail.bytes > 0;
    }
    this.#isExpiring = false;
    if (hasMore && this.#bytes > allowed) return this.#expireLater();
    // The stream has ended.
    ReceiveBuffers.of(this.#clock).clear();
  }
}
