/**
 * Received bytes that are not decoded yet. Memory follows the bytes that have arrived, not a length that the sender announced,
 * unless the owner calls {@link ChunkBuffer.allocateAhead}.
 *
 * Bytes within one chunk are returned as a view of it, and bytes that span chunks are joined by one copy. A view never changes,
 * but it keeps its whole chunk alive: copy a small one that is stored for long.
 */
import { Buffer } from 'node:buffer';

export { ByteWriter } from './byte-writer.ts';
export { keptName } from './kept-name.ts';

const EMPTY: Buffer = Buffer.alloc(0);
/** Smaller chunks are merged, because each costs some hundred bytes besides its content. */
const SMALL_BYTES = 1024;

/** Copies as much of `chunk` as fits to `at` in `target`, unless it was read there. Returns that length. */
export function place(chunk: Buffer, target: Buffer, at: number): number {
  const isThere = chunk.buffer === target.buffer && chunk.byteOffset === target.byteOffset + at;
  return isThere ? chunk.length : chunk.copy(target, at);
}

export class ChunkBuffer {
  /** The first chunk, which is unread from `offset` on. Decoders that must not allocate read it in place, after {@link gather}. */
  head = EMPTY;
  offset = 0;
  /** Unread bytes. */
  length = 0;
  #rest: Buffer[] = [];
  /** The count of the last {@link gather} that failed, until bytes are consumed. */
  #wanted = 0;
  /** Allocated ahead and not full yet. `head` is its filled part. */
  #ahead: Buffer | null = null;

  /** What the decoder waits for, beyond the bytes that have arrived. */
  get missingBytes(): number {
    return Math.max(0, this.#wanted - this.length);
  }

  get isAllocatedAhead(): boolean {
    return this.#ahead !== null;
  }

  /** Moves the unread bytes into a buffer with room for the missing ones, and returns that room. Needs `missingBytes > 0`. */
  allocateAhead(pool?: { take(bytes: number): Buffer }): Buffer {
    if (this.#ahead === null) {
      this.#ahead = pool?.take(this.#wanted) ?? Buffer.allocUnsafeSlow(this.#wanted);
      this.#join(this.#ahead.subarray(0, this.length));
    }
    return this.#ahead.subarray(this.head.length);
  }

  /** `chunk` must not change afterwards. */
  push(chunk: Buffer): void {
    if (chunk.length === 0) return;
    if (this.#ahead !== null) return this.#fill(this.#ahead, chunk);
    const last = this.#rest.at(-1);
    if (this.length === 0) this.head = chunk;
    else if (last === undefined || last.length >= SMALL_BYTES || chunk.length >= SMALL_BYTES) this.#rest.push(chunk);
    else this.#rest[this.#rest.length - 1] = Buffer.concat([last, chunk]);
    this.length += chunk.length;
  }

  /** Makes the next `count` bytes contiguous in `head`. False if fewer have arrived. */
  gather(count: number): boolean {
    if (this.head.length - this.offset >= count) return true;
    if (this.length < count) this.#wanted = count;
    else this.#join(Buffer.allocUnsafe(count));
    return this.length >= count;
  }

  #fill(ahead: Buffer, chunk: Buffer): void {
    const placed = place(chunk, ahead, this.head.length);
    this.head = ahead.subarray(0, this.head.length + placed);
    this.length += placed;
    if (this.head.length === ahead.length) this.#ahead = null;
    if (placed < chunk.length) this.push(chunk.subarray(placed));
  }

  #join(joined: Buffer): void {
    let filled = this.head.copy(joined, 0, this.offset);
    let used = 0;
    for (const chunk of this.#rest) {
      const copied = chunk.copy(joined, filled);
      filled += copied;
      if (copied < chunk.length) this.#rest[used] = chunk.subarray(copied);
      else used += 1;
      if (filled === joined.length) break;
    }
    this.#rest.splice(0, used);
    this.head = joined;
    this.offset = 0;
  }

  /** The next `count` bytes, or all if there are fewer. They stay unread. */
  peek(count: number): Buffer {
    const length = Math.min(count, this.length);
    this.gather(length);
    return this.head.subarray(this.offset, this.offset + length);
  }

  /** Removes and returns the next `count` bytes, or all if there are fewer. */
  take(count: number): Buffer {
    const bytes = this.peek(count);
    this.skip(bytes.length);
    return bytes;
  }

  /** Discards up to `count` bytes, and returns how many. */
  skip(count: number): number {
    const skipped = Math.min(count, this.length);
    if (skipped === 0) return 0;
    this.#wanted = 0;
    this.#ahead = null;
    this.length -= skipped;
    this.offset += skipped;
    while (this.offset >= this.head.length && this.head !== EMPTY) {
      this.offset -= this.head.length;
      this.head = this.#rest.shift() ?? EMPTY;
    }
    return skipped;
  }

  /** The position of the first `byte` at or after `from`, or -1. Pass the length at the last miss, so that each byte is scanned once. */
  indexOf(byte: number, from = 0): number {
    const found = this.head.indexOf(byte, this.offset + from);
    if (found >= 0) return found - this.offset;
    // From the end, because a search that is resumed starts in one of the last chunks.
    let index = this.#rest.length;
    let start = this.length;
    while (index > 0 && start > from) start -= this.#rest[--index]?.length ?? 0;
    for (let chunk = this.#rest[index]; chunk !== undefined; chunk = this.#rest[++index]) {
      const at = chunk.indexOf(byte, Math.max(0, from - start));
      if (at >= 0) return start + at;
      start += chunk.length;
    }
    return -1;
  }
}
