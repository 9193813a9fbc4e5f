/** Varint encoding for index pages and control records. Every number is a safe integer. */
import { VarintCursor, writeVarint } from '../../../../storage/batch/index.ts';
import { asBuffer } from '../../../../storage/index.ts';
import { CELL_BYTES_MAX, readCells, writeCells } from './cells.ts';

const VARINT_BYTES_MAX = 10;

export class Encoder {
  #buffer: Buffer;
  #length = 0;

  constructor(capacity = 256) {
    this.#buffer = Buffer.allocUnsafe(capacity);
  }

  get length(): number {
    return this.#length;
  }

  number(value: number): void {
    this.#reserve(VARINT_BYTES_MAX);
    const small = value | 0;
    if (small !== value) {
      this.#length = writeVarint(this.#buffer, this.#length, value);
      return;
    }
    // The same bytes, without floating-point division.
    const buffer = this.#buffer;
    let at = this.#length;
    let rest = (small << 1) ^ (small >> 31);
    for (; (rest & ~0x7f) !== 0; rest >>>= 7, at += 1) buffer[at] = rest | 0x80;
    buffer[at] = rest;
    this.#length = at + 1;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length] = value;
    this.#length += 1;
  }

  /** Four bytes, little-endian. */
  word(value: number): void {
    this.#reserve(4);
    const buffer = this.#buffer;
    const at = this.#length;
    buffer[at] = value;
    buffer[at + 1] = value >>> 8;
    buffer[at + 2] = value >>> 16;
    buffer[at + 3] = value >>> 24;
    this.#length = at + 4;
  }

  numbers(values: readonly number[]): void {
    this.number(values.length);
    for (const value of values) this.number(value);
  }

  /** The first `length` cells, as rows of `width`. */
  cells(cells: Float64Array, length: number, width: number): void {
    this.#reserve(CELL_BYTES_MAX * length);
    this.#length = writeCells(this.#buffer, this.#length, cells, length, width);
  }

  bytes(value: Uint8Array): void {
    this.number(value.length);
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
  }

  text(value: string): void {
    this.bytes(Buffer.from(value));
  }

  finish(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  /** Starts again, over the bytes that `finish` has returned. */
  reset(): void {
    this.#length = 0;
  }

  #reserve(size: number): void {
    if (this.#length + size <= this.#buffer.length) return;
    this.#buffer = Buffer.concat([this.finish()], 2 * this.#length + size + VARINT_BYTES_MAX);
  }
}

/** Reads what {@link Encoder} wrote. The bytes must have passed a checksum. */
export class Decoder {
  readonly #cursor: VarintCursor;

  constructor(bytes: Uint8Array, from = 0, end = bytes.length) {
    this.#cursor = new VarintCursor(bytes, from, end);
  }

  get done(): boolean {
    return this.#cursor.failed || this.#cursor.position >= this.#cursor.end;
  }

  number(): number {
    return this.#cursor.varlong();
  }

  list<T>(readItem: () => T): T[] {
    const items: T[] = [];
    for (let left = this.number(); left > 0; left -= 1) items.push(readItem());
    return items;
  }

  numbers(): number[] {
    return this.list(() => this.number());
  }

  cells(target: Float64Array, length: number, width: number): void {
    const cursor = this.#cursor;
    cursor.position = readCells(cursor.bytes, cursor.position, target, length, width);
  }

  /** A view of the input. */
  bytes(): Uint8Array {
    const size = this.number();
    const from = this.#cursor.position;
    this.#cursor.skip(size);
    return this.#cursor.bytes.subarray(from, from + size);
  }

  text(): string {
    const size = this.number();
    const from = this.#cursor.position;
    this.#cursor.skip(size);
    return asBuffer(this.#cursor.bytes).toString('utf8', from, from + size);
  }
}
