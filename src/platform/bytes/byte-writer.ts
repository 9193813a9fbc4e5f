/** Builds a message of unknown length. Small ones are built in reused memory and then copied out, so they allocate only their bytes. */
import { Buffer } from 'node:buffer';

const SCRATCH_BYTES = 4096;
const SPARES_MAX = 8;
const spares: ByteWriter[] = [];

export class ByteWriter {
  length = 0;
  #buffer = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  #view = new DataView(this.#buffer.buffer);

  static create(): ByteWriter {
    return spares.pop() ?? new ByteWriter();
  }

  /** Adds `size` bytes, which the caller fills through the result before it calls anything else. */
  extend(size: number): DataView {
    if (this.length + size > this.#buffer.length) this.#grow(size);
    this.length += size;
    return this.#view;
  }

  /** An unsigned 32-bit number, as protobuf writes it. */
  varint(value: number): void {
    if (this.length + 5 > this.#buffer.length) this.#grow(5);
    let rest = value;
    for (; rest > 0x7f; rest >>>= 7) this.#buffer[this.length++] = rest | 0x80;
    this.#buffer[this.length++] = rest;
  }

  /** With its length as a varint. */
  bytes(value: Uint8Array): void {
    this.varint(value.length);
    this.extend(value.length);
    this.#buffer.set(value, this.length - value.length);
  }

  /** In UTF-8, with its length as a varint. */
  text(value: string): void {
    const start = this.length;
    this.varint(value.length);
    const from = this.length;
    this.extend(value.length);
    let bits = 0;
    for (let at = 0; at < value.length; at += 1) bits |= this.#buffer[from + at] = value.charCodeAt(at);
    if (bits <= 0x7f) return;
    this.length = start;
    this.bytes(Buffer.from(value));
  }

  /** The writer must not be used afterwards. */
  finish(): Buffer {
    const written = this.#buffer.subarray(0, this.length);
    if (this.#buffer.length > SCRATCH_BYTES) return written;
    this.length = 0;
    if (spares.length < SPARES_MAX) spares.push(this);
    const copy = Buffer.allocUnsafe(written.length);
    copy.set(written);
    return copy;
  }

  #grow(size: number): void {
    const larger = Buffer.allocUnsafeSlow(2 * this.length + size + SCRATCH_BYTES);
    this.#buffer.copy(larger, 0, 0, this.length);
    this.#buffer = larger;
    this.#view = new DataView(larger.buffer);
  }
}
