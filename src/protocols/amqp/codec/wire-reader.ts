/** Reads AMQP's data types from the payload of one frame. Byte strings are views of it. */
import { AmqpError } from './amqp-error.ts';

export class WireReader {
  readonly #buffer: Buffer;
  readonly #end: number;
  #at: number;

  constructor(buffer: Buffer, start = 0, end = buffer.length) {
    this.#buffer = buffer;
    this.#at = start;
    this.#end = end;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#end;
  }

  octet(): number {
    return this.#buffer.readUInt8(this.#skip(1));
  }

  short(): number {
    return this.#buffer.readUInt16BE(this.#skip(2));
  }

  long(): number {
    return this.#buffer.readUInt32BE(this.#skip(4));
  }

  /** Rounded above 2^53, where no tag or size is valid. */
  longlong(): number {
    return this.long() * 2 ** 32 + this.long();
  }

  shortstr(): string {
    const start = this.#skip(this.octet());
    return this.#buffer.toString('utf8', start, this.#at);
  }

  bytes(length: number): Buffer {
    const start = this.#skip(length);
    return this.#buffer.subarray(start, this.#at);
  }

  #skip(length: number): number {
    const start = this.#at;
    if (length > this.#end - start)
      throw new AmqpError(
        'FRAME_ERROR',
        `a field of ${length} bytes exceeds the ${this.#end - start} bytes that are left`,
      );
    this.#at += length;
    return start;
  }
}
