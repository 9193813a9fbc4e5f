/**
 * Cuts a stream of bytes into frames.
 *
 *   chunks as TCP brings them ──push──▶ [size i32][frame][size i32][frame]… ──next──▶ frames
 *
 * The size is checked before the frame is awaited.
 * After a refusal the stream is useless: the connection closes.
 */
import { Buffer } from 'node:buffer';
import { ChunkBuffer } from '../platform/bytes/index.ts';

export type FrameResult =
  | { readonly kind: 'frame'; readonly bytes: Buffer }
  /** Not enough bytes yet. */
  | { readonly kind: 'more' }
  | { readonly kind: 'refused'; readonly reason: 'negative' | 'oversized'; readonly size: number };

const MORE: FrameResult = { kind: 'more' };
const SIZE_BYTES = 4;

export class FrameReader {
  readonly #maxBytes: number;
  readonly #input: ChunkBuffer;
  /** Size of the frame that is being awaited; null: its size field is awaited. */
  #size: number | null = null;

  /** @param maxBytes greatest size of a frame, without its size field */
  constructor(maxBytes: number, input = new ChunkBuffer()) {
    this.#maxBytes = maxBytes;
    this.#input = input;
  }

  /** Bytes that are kept for a frame that is not complete. */
  pending(): number {
    return this.#input.length;
  }

  /** The announced size of the frame being received; 0 when none is known. */
  expected(): number {
    return this.#size ?? 0;
  }

  /** Bytes of the frame being received that have left the input. */
  taken(): number {
    return this.#size === null ? 0 : SIZE_BYTES;
  }

  /** Takes the next bytes of the stream; they must not change afterwards, as frames are views of them. */
  push(chunk: Uint8Array): void {
    this.#input.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
  }

  /** The size and up to `count` first bytes of the next frame, which stays unread. Null: they have not arrived, or the size is invalid. */
  peek(count: number): { readonly size: number; readonly bytes: Buffer } | null {
    const skip = SIZE_BYTES - this.taken();
    const head = this.#input.peek(skip + count);
    if (head.length < skip) return null;
    const size = this.#size ?? head.readInt32BE(0);
    const end = skip + Math.min(size, count);
    return size < 0 || size > this.#maxBytes || head.length < end ? null : { size, bytes: head.subarray(skip, end) };
  }

  /** The next frame without its size field. Call until it is not `frame`. */
  next(maxBytes: number = this.#maxBytes): FrameResult {
    const input = this.#input;
    if (this.#size === null) {
      if (input.length < SIZE_BYTES) return MORE;
      const size = input.take(SIZE_BYTES).readInt32BE(0);
      if (size < 0) return { kind: 'refused', reason: 'negative', size };
      if (size > maxBytes) return { kind: 'refused', reason: 'oversized', size };
      this.#size = size;
    }
    if (!input.gather(this.#size)) return MORE;
    const bytes = input.take(this.#size);
    this.#size = null;
    return { kind: 'frame', bytes };
  }
}
