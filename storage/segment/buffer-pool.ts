/**
 * Buffers for reads from segments: a small and a large size, reused, a bounded number of each kept.
 *
 * A buffer that is never given back is simply collected: `release` is an offer, not a duty.
 */
import { assert } from '../../raft/index.ts';

/** One per store. */
export class BufferPool {
  readonly bufferBytes: number;
  readonly largeBytes: number;
  readonly #keepMax: number;
  readonly #free: ReadonlyMap<number, Buffer[]>;

  constructor(bufferBytes: number, keepMax: number, largeBytes: number = bufferBytes) {
    assert(bufferBytes > 0, 'pooled buffers must not be empty');
    this.bufferBytes = bufferBytes;
    this.largeBytes = largeBytes;
    this.#keepMax = keepMax;
    this.#free = new Map([bufferBytes, largeBytes].map((size) => [size, []]));
  }

  /**
   * A buffer of at least `bytes`; of one of the pool's sizes when that is enough. Its content is anything.
   *
   * If the `remaining` bytes of the file are few, the buffer is just larger than those, so that a read does not fill it. Reads of thousands
   * of small logs empty the pool, and V8 starts a full collection for every 64 MiB of new buffers.
   */
  take(bytes: number, remaining = Infinity): Buffer {
    if (remaining < this.bufferBytes / 4) return Buffer.allocUnsafe(Math.max(bytes, remaining, 0) + 1);
    const size = bytes <= this.bufferBytes ? this.bufferBytes : Math.max(bytes, this.largeBytes);
    return this.#free.get(size)?.pop() ?? Buffer.allocUnsafeSlow(size);
  }

  /** Takes `buffer` back; its former holder must not touch it again. */
  give(buffer: Buffer): void {
    const free = this.#free.get(buffer.length);
    if (free !== undefined && free.length < this.#keepMax) free.push(buffer);
  }
}
