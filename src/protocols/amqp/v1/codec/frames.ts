/** Frames: a size, a data offset, a type and a channel, then a performative and its payload. */
import { keptCopy } from '../../../../../storage/batch/index.ts';
import type { ChunkBuffer } from '../../../../platform/bytes/index.ts';
import { COPY_BYTES_MAX } from '../../codec/frame-writer.ts';
import { readComposite, writeComposite } from './composites.ts';
import type { AnyComposite, Draft } from './composites.ts';
import { DECODE_LIMITS, Decoder } from './decoder.ts';
import { Encoder } from './encoder.ts';
import { COMPOSITES } from './spec.ts';
import { Code, Fault } from './values.ts';

export const AMQP_HEADER = Buffer.from('AMQP\x00\x01\x00\x00', 'latin1');
export const SASL_HEADER = Buffer.from('AMQP\x03\x01\x00\x00', 'latin1');
export const FRAME_BYTES_MIN = 512;
/** The most that `FrameWriter.transfer` writes besides the payload. */
export const TRANSFER_OVERHEAD = 33;

const HEAD_BYTES = 8;
/** A data offset of two words, and the type. */
const AMQP_FRAME = 0x0200_0000;
const SASL_FRAME = 0x0201_0000;
/** Heap memory of a decoded value. */
export const VALUE_BYTES = 128;
const EMPTY = Buffer.alloc(0);

export interface Frame {
  readonly channel: number;
  readonly body: AnyComposite;
  /** A view of the received bytes. */
  readonly payload: Buffer;
  /** An estimate of what it takes when decoded. */
  readonly memory: number;
}

const isSasl = ({ kind }: Draft): boolean => kind.startsWith('sasl-');
const framingError = (text: string): Fault => new Fault('connection:framing-error', text);

/** Null: more bytes are needed. Empty frames, which are heartbeats, are skipped. Throws a `Fault`. */
export function readFrame(input: ChunkBuffer, bytesMax: number): Frame | null {
  while (input.gather(HEAD_BYTES)) {
    const size = input.head.readUInt32BE(input.offset);
    const offset = input.head.readUInt8(input.offset + 4) * 4;
    if (size > bytesMax) throw framingError(`a frame of ${size} bytes exceeds the limit of ${bytesMax}`);
    if (offset < HEAD_BYTES || offset > size)
      throw framingError(`a frame of ${size} bytes has the data offset ${offset}`);
    if (!input.gather(size)) return null;
    const { head, offset: start } = input;
    input.skip(size);
    const type = head.readUInt8(start + 5);
    if (type > 1) throw framingError(`unknown frame type ${type}`);
    if (offset === size) continue;
    const decoder = new Decoder(head, start + offset, start + size, DECODE_LIMITS.frameValues);
    let body = readComposite(decoder);
    // A link keeps its attach, whose views would keep the whole network chunk.
    if (body.kind === 'attach') body = readComposite(new Decoder(keptCopy(head.subarray(start + offset, decoder.at))));
    const payload = decoder.at === decoder.end ? EMPTY : head.subarray(decoder.at, decoder.end);
    const memory = 512 + size + (decoder.at - start) * 2 + decoder.values * VALUE_BYTES;
    return { channel: head.readUInt16BE(start + 6), body, payload, memory };
  }
  return null;
}

export interface TransferHead {
  readonly channel: number;
  readonly handle: number;
  /** Also the delivery tag. */
  readonly deliveryId: number;
  readonly isSettled: boolean;
}

/** Collects frames in few buffers. An idle writer holds no memory. */
export class FrameWriter {
  readonly #encoder = new Encoder();
  #sealed: Uint8Array[] = [];

  take(): Uint8Array[] {
    this.#seal();
    this.#encoder.release();
    const buffers = this.#sealed;
    this.#sealed = [];
    return buffers;
  }

  /** Call it between frames. */
  reserve(bytes: number): void {
    this.#seal();
    this.#encoder.reserve(bytes);
  }

  /** Large ones are written from their own memory, and must not change afterwards. */
  bytes(bytes: Uint8Array): void {
    if (bytes.length <= COPY_BYTES_MAX) return this.#encoder.bytes(bytes);
    this.#seal();
    this.#sealed.push(bytes);
  }

  heartbeat(): void {
    this.#encoder.uint32(HEAD_BYTES);
    this.#encoder.uint32(AMQP_FRAME);
  }

  /** Returns its size. */
  frame(channel: number, body: Draft, payload: Uint8Array = EMPTY): number {
    const encoder = this.#encoder;
    const mark = encoder.length;
    encoder.uint32(0);
    encoder.uint32(isSasl(body) ? SASL_FRAME : AMQP_FRAME | channel);
    writeComposite(encoder, body);
    const size = encoder.length - mark + payload.length;
    encoder.patch(mark, size);
    this.bytes(payload);
    return size;
  }

  /** Starts a transfer frame. Write its payload with `bytes`. It bypasses the table, because every delivery needs one. */
  transfer({ channel, handle, deliveryId, isSettled }: TransferHead, payloadBytes: number, more: boolean): void {
    const encoder = this.#encoder;
    encoder.uint32(TRANSFER_OVERHEAD + payloadBytes);
    encoder.uint32(AMQP_FRAME | channel);
    encoder.descriptor(COMPOSITES.transfer[0]);
    encoder.octet(Code.list8);
    encoder.octet(TRANSFER_OVERHEAD - HEAD_BYTES - 5);
    encoder.octet(6);
    encoder.octet(Code.uint);
    encoder.uint32(handle);
    encoder.octet(Code.uint);
    encoder.uint32(deliveryId);
    encoder.sized(Code.binary8, 4);
    encoder.uint32(deliveryId);
    encoder.octet(Code.uint0);
    encoder.octet(isSettled ? Code.true : Code.false);
    encoder.octet(more ? Code.true : Code.false);
  }

  #seal(): void {
    if (this.#encoder.length > 0) this.#sealed.push(this.#encoder.take());
  }
}
