/** Splits a byte stream into frames. Only a frame that spans chunks is copied. */
import type { ChunkBuffer } from '../../../platform/bytes/index.ts';
import { AmqpError } from './amqp-error.ts';
import { FRAME_END, FRAME_HEAD_BYTES, FRAME_OVERHEAD, FrameType } from './frame-writer.ts';

const TYPES: readonly number[] = Object.values(FrameType);
const EMPTY = Buffer.alloc(0);

export class FrameReader {
  readonly input: ChunkBuffer;
  /** The current frame. Its payload is `buffer` from `start` to `end`. */
  type = 0;
  channel = 0;
  buffer: Buffer = EMPTY;
  start = 0;
  end = 0;

  constructor(input: ChunkBuffer) {
    this.input = input;
  }

  /** False: the next frame is incomplete. */
  next(payloadBytesMax: number): boolean {
    const { input } = this;
    // An idle connection must not keep its last chunk.
    this.buffer = EMPTY;
    if (!input.gather(FRAME_HEAD_BYTES)) return false;
    const size = this.#readHead(input.head, input.offset, payloadBytesMax);
    if (!input.gather(size + FRAME_OVERHEAD)) return false;
    this.buffer = input.head;
    this.start = input.offset + FRAME_HEAD_BYTES;
    this.end = this.start + size;
    input.skip(size + FRAME_OVERHEAD);
    if (this.buffer[this.end] !== FRAME_END) throw new AmqpError('FRAME_ERROR', 'invalid_frame_end_marker');
    return true;
  }

  /** Returns the size of the payload. */
  #readHead(head: Buffer, at: number, payloadBytesMax: number): number {
    this.type = head.readUInt8(at);
    this.channel = head.readUInt16BE(at + 1);
    const size = head.readUInt32BE(at + 3);
    if (!TYPES.includes(this.type)) throw new AmqpError('FRAME_ERROR', `unknown frame type ${this.type}`);
    if (size > payloadBytesMax)
      throw new AmqpError('FRAME_ERROR', `frame_too_large: ${size} bytes exceed the limit of ${payloadBytesMax}`);
    return size;
  }
}
