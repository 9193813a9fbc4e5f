/** Splits a byte stream into frames. Only a frame that spans chunks is copied, and only after its size has been checked. */
import { AmqpError } from './amqp-error.ts';
import { FRAME_END, FRAME_HEAD_BYTES, FRAME_OVERHEAD, FrameType } from './frame-writer.ts';

const TYPES: readonly number[] = Object.values(FrameType);
const EMPTY = Buffer.alloc(0);

export class FrameReader {
  /** The current frame. Its payload is `buffer` from `start` to `end`. */
  type = 0;
  channel = 0;
  buffer: Buffer = EMPTY;
  start = 0;
  end = 0;
  readonly #chunks: Buffer[] = [];
  /** In the first chunk. */
  #at = 0;
  #bytes = 0;
  /** The frame that spans chunks. */
  #spanning: { readonly frame: Buffer; filled: number } | null = null;

  get bufferedBytes(): number {
    return this.#bytes;
  }

  push(chunk: Buffer): void {
    if (chunk.length > 0) this.#chunks.push(chunk);
    this.#bytes += chunk.length;
  }

  /** Null if fewer bytes have arrived. */
  raw(length: number): Buffer | null {
    if (this.#bytes < length) return null;
    const bytes = Buffer.allocUnsafe(length);
    this.#fill(bytes, 0);
    return bytes;
  }

  /** False: the next frame is incomplete. */
  next(payloadBytesMax: number): boolean {
    if (this.#spanning === null) {
      const [chunk] = this.#chunks;
      if (chunk === undefined || this.#bytes < FRAME_HEAD_BYTES) return this.#wait();
      const at = this.#at;
      const isHeadWhole = chunk.length - at >= FRAME_HEAD_BYTES;
      const head = isHeadWhole ? chunk : this.#peekHead();
      const length = this.#readHead(head, isHeadWhole ? at : 0, payloadBytesMax);
      if (length <= chunk.length - at) {
        this.#advance(chunk, length);
        return this.#accept(chunk, at, length);
      }
      this.#spanning = { frame: Buffer.allocUnsafe(length), filled: 0 };
    }
    const { frame, filled } = this.#spanning;
    this.#spanning.filled = this.#fill(frame, filled);
    if (this.#spanning.filled < frame.length) return this.#wait();
    this.#spanning = null;
    return this.#accept(frame, 0, frame.length);
  }

  /** An idle connection must not keep its last chunk. */
  #wait(): false {
    this.buffer = EMPTY;
    return false;
  }

  #peekHead(): Buffer {
    const parts = this.#chunks
      .slice(0, FRAME_HEAD_BYTES)
      .map((chunk, index) => chunk.subarray(index === 0 ? this.#at : 0));
    return Buffer.concat(parts, FRAME_HEAD_BYTES);
  }

  /** Returns the length of the whole frame. */
  #readHead(head: Buffer, at: number, payloadBytesMax: number): number {
    this.type = head.readUInt8(at);
    this.channel = head.readUInt16BE(at + 1);
    const size = head.readUInt32BE(at + 3);
    if (!TYPES.includes(this.type)) throw new AmqpError('FRAME_ERROR', `unknown frame type ${this.type}`);
    if (size > payloadBytesMax)
      throw new AmqpError('FRAME_ERROR', `frame_too_large: ${size} bytes exceed the limit of ${payloadBytesMax}`);
    return size + FRAME_OVERHEAD;
  }

  #accept(buffer: Buffer, at: number, length: number): true {
    this.buffer = buffer;
    this.start = at + FRAME_HEAD_BYTES;
    this.end = at + length - 1;
    if (buffer[this.end] !== FRAME_END) throw new AmqpError('FRAME_ERROR', 'invalid_frame_end_marker');
    return true;
  }

  /** Returns how much of `target` is filled now. */
  #fill(target: Buffer, from: number): number {
    let filled = from;
    for (let [chunk] = this.#chunks; chunk !== undefined && filled < target.length; [chunk] = this.#chunks) {
      const copied = chunk.copy(target, filled, this.#at);
      this.#advance(chunk, copied);
      filled += copied;
    }
    return filled;
  }

  #advance(chunk: Buffer, length: number): void {
    this.#at += length;
    this.#bytes -= length;
    if (this.#at < chunk.length) return;
    this.#chunks.shift();
    this.#at = 0;
  }
}
