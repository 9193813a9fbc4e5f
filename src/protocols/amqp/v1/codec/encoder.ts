/** Writes the values of AMQP 1.0 into a buffer that grows. An encoder that has been released holds no memory. */
import { Code, typedOf } from './values.ts';
import type { Typed, Value } from './values.ts';

const BUFFER_BYTES_MIN = 256;
const EMPTY = Buffer.alloc(0);

/** The code that can hold every value of its type, as an array's elements need. */
function wideCode(value: Value): number {
  if (value === null) return Code.null;
  if (typeof value === 'object') return Code[value.type];
  return typeof value === 'string' ? Code.string : Code.boolean;
}

export class Encoder {
  #buffer = EMPTY;
  /** The bytes that have not been taken lie from `#start` to `#at`. */
  #start = 0;
  #at = 0;

  get length(): number {
    return this.#at - this.#start;
  }

  /** The bytes since the last call. Later writes do not change them. */
  take(): Buffer {
    const bytes = this.#buffer.subarray(this.#start, this.#at);
    this.#start = this.#at;
    return bytes;
  }

  /** Starts again in the same memory, so what was taken must no longer be in use. */
  rewind(): void {
    this.#start = this.#at = 0;
  }

  /** Drops its memory. */
  release(): void {
    this.#buffer = EMPTY;
    this.rewind();
  }

  reserve(bytes: number): void {
    if (this.#at + bytes <= this.#buffer.length) return;
    const { length } = this;
    const next = Buffer.allocUnsafe(Math.max(2 * length + bytes, BUFFER_BYTES_MIN));
    if (length > 0) this.#buffer.copy(next, 0, this.#start, this.#at);
    this.#buffer = next;
    this.#start = 0;
    this.#at = length;
  }

  octet(value: number): void {
    this.reserve(1);
    this.#buffer[this.#at++] = value;
  }

  uint32(value: number): void {
    this.reserve(4);
    this.#at = this.#buffer.writeUInt32BE(value, this.#at);
  }

  bytes(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.#buffer.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /** Overwrites four bytes. `mark` was the `length` before they were written. */
  patch(mark: number, value: number): void {
    this.#buffer.writeUInt32BE(value, this.#start + mark);
  }

  descriptor(code: number): void {
    this.octet(Code.described);
    this.octet(Code.smallUlong);
    this.octet(code);
  }

  /** Starts a list, a map or an array, after its wide format code. Pass the result to `end`. */
  begin(): number {
    const mark = this.length;
    this.reserve(8);
    this.#at += 8;
    return mark;
  }

  end(mark: number, count: number): void {
    this.patch(mark, this.length - mark - 4);
    this.patch(mark + 4, count);
  }

  /** The format code and the size of a binary, a string or a symbol. */
  sized(narrowCode: number, bytes: number): void {
    this.octet(bytes < 256 ? narrowCode : narrowCode | 0x10);
    if (bytes < 256) this.octet(bytes);
    else this.uint32(bytes);
  }

  text(narrowCode: number, text: string): void {
    const bytes = Buffer.byteLength(text);
    this.sized(narrowCode, bytes);
    this.reserve(bytes);
    // For short ASCII text, this loop is faster than a call to `Buffer.write`.
    if (bytes === text.length && bytes <= 48)
      for (let index = 0; index < bytes; index += 1) this.#buffer[this.#at++] = text.charCodeAt(index);
    else this.#at += this.#buffer.write(text, this.#at);
  }

  uint(value: number): void {
    if (value === 0) return this.octet(Code.uint0);
    this.octet(value < 256 ? Code.smallUint : Code.uint);
    if (value < 256) this.octet(value);
    else this.uint32(value);
  }

  value(value: Value): void {
    if (value === null) return this.octet(Code.null);
    if (typeof value === 'boolean') return this.octet(value ? Code.true : Code.false);
    if (typeof value === 'string') return this.text(Code.string8, value);
    if (value.type === 'symbol') return this.text(Code.symbol8, value.value);
    if (value.type === 'uint') return this.uint(value.value);
    if (value.type === 'binary') {
      this.sized(Code.binary8, value.value.length);
      return this.bytes(value.value);
    }
    this.octet(Code[value.type]);
    this.#typed(value);
  }

  #array(items: readonly Value[]): void {
    const mark = this.begin();
    const [first = ''] = items;
    const described = typedOf(first);
    const inner = (item: Value): Value => (described?.type === 'described' ? (typedOf(item)?.value as Value) : item);
    if (described?.type === 'described') {
      this.octet(Code.described);
      this.value(described.descriptor);
    }
    this.octet(wideCode(inner(first)));
    for (const item of items.map(inner)) {
      if (typeof item === 'boolean') this.octet(Number(item));
      else if (typeof item === 'string') this.#wide(Buffer.from(item));
      else if (item !== null) this.#typed(item);
    }
    this.end(mark, items.length);
  }

  #wide(bytes: Buffer): void {
    this.uint32(bytes.length);
    this.bytes(bytes);
  }

  /** What follows its wide format code. */
  #typed(typed: Typed): void {
    this.reserve(8);
    const [buffer, at] = [this.#buffer, this.#at];
    switch (typed.type) {
      case 'ubyte':
      case 'byte':
        return this.octet(typed.value & 0xff);
      case 'ushort':
      case 'short':
        return void (this.#at = buffer.writeUInt16BE(typed.value & 0xffff, at));
      case 'uint':
      case 'int':
      case 'char':
        return this.uint32(typed.value >>> 0);
      case 'float':
        return void (this.#at = buffer.writeFloatBE(typed.value, at));
      case 'double':
        return void (this.#at = buffer.writeDoubleBE(typed.value, at));
      case 'ulong':
      case 'long':
      case 'timestamp':
        return void (this.#at = buffer.writeBigUInt64BE(BigInt.asUintN(64, typed.value), at));
      case 'uuid':
      case 'decimal32':
      case 'decimal64':
      case 'decimal128':
        return this.bytes(typed.value);
      case 'binary':
      case 'symbol':
        return this.#wide(typed.type === 'binary' ? typed.value : Buffer.from(typed.value));
      case 'array':
        return this.#array(typed.value);
      case 'described':
        this.value(typed.descriptor);
        return this.value(typed.value);
      case 'list':
      case 'map': {
        const mark = this.begin();
        const items = typed.type === 'map' ? typed.value.flat() : typed.value;
        for (const item of items) this.value(item);
        return this.end(mark, items.length);
      }
    }
  }
}
