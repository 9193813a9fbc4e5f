/** Reads values from a range of a buffer. It throws a `Fault` on malformed input. Binary values are views of the buffer. */
import { Code, Fault } from './values.ts';
import type { Entry, Value } from './values.ts';

export const DECODE_LIMITS = {
  depth: 32,
  /** In the sections of one message. An array can declare billions of elements that take no bytes. */
  values: 16_384,
  /** In one performative. */
  frameValues: 2048,
};

/** The bytes of a fixed-width value, by the high half of its format code. */
const WIDTHS = [-1, -1, -1, -1, 0, 1, 2, 4, 8, 16];

export const malformed = (text: string): Fault => new Fault('decode-error', text);
const unknown = (code: number): Fault => malformed(`unknown format code 0x${code.toString(16)}`);

export class Decoder {
  readonly buffer: Buffer;
  at: number;
  end: number;
  /** Decoded so far. */
  values = 0;
  readonly #valuesMax: number;

  constructor(buffer: Buffer, start = 0, end = buffer.length, valuesMax = DECODE_LIMITS.values) {
    this.#valuesMax = valuesMax;
    this.buffer = buffer;
    this.at = start;
    this.end = end;
  }

  /** Consumes so many bytes, and returns where they start. */
  advance(bytes: number): number {
    const { at } = this;
    if (bytes > this.end - at) throw malformed('a value is truncated');
    this.at = at + bytes;
    return at;
  }

  octet(): number {
    return this.buffer[this.advance(1)] ?? 0;
  }

  uint32(): number {
    return this.buffer.readUInt32BE(this.advance(4));
  }

  /** A size or a count, in the width that `code` says. */
  size(code: number): number {
    return (code & 0x10) === 0 ? this.octet() : this.uint32();
  }

  /** Applies the limits to one more value. */
  count(depth: number): void {
    if (depth > DECODE_LIMITS.depth) throw malformed(`values are nested deeper than ${DECODE_LIMITS.depth} levels`);
    if ((this.values += 1) > this.#valuesMax) throw malformed(`more than ${this.#valuesMax} values`);
  }

  value(depth = 0): Value {
    return this.valueOf(this.octet(), depth);
  }

  /** The value whose format code has been read. */
  valueOf(code: number, depth: number): Value {
    this.count(depth);
    if (code === Code.described) {
      const descriptor = this.value(depth + 1);
      return { type: 'described', value: this.value(depth + 1), descriptor };
    }
    if (code < Code.binary8) return this.#fixed(code);
    if (code >= Code.list8) return this.#compound(code, depth + 1);
    const start = this.advance(this.size(code));
    const narrow = code & 0xef;
    if (narrow === Code.binary8) return { type: 'binary', value: this.buffer.subarray(start, this.at) };
    if (narrow !== Code.string8 && narrow !== Code.symbol8) throw unknown(code);
    const text = this.buffer.toString('utf8', start, this.at);
    return narrow === Code.string8 ? text : { type: 'symbol', value: text };
  }

  /** Passes over a value without looking inside it. */
  skip(depth = 0): void {
    if (depth > DECODE_LIMITS.depth) throw malformed(`values are nested deeper than ${DECODE_LIMITS.depth} levels`);
    const code = this.octet();
    if (code === Code.described) {
      this.skip(depth + 1);
      return this.skip(depth + 1);
    }
    const bytes = WIDTHS[code >> 4] ?? this.size(code);
    if (bytes < 0) throw unknown(code);
    this.advance(bytes);
  }

  /** Confines reading to the list, map or array whose code has been read. Pass the result to `leave`. */
  enter(code: number): number {
    const outer = this.end;
    const start = this.advance(this.size(code));
    this.end = this.at;
    this.at = start;
    return outer;
  }

  leave(outer: number): void {
    this.at = this.end;
    this.end = outer;
  }

  #compound(code: number, depth: number): Value {
    const narrow = code & 0xef;
    if (narrow !== Code.list8 && narrow !== Code.map8 && narrow !== Code.array8) throw unknown(code);
    const outer = this.enter(code);
    const count = this.size(code);
    const items: Value[] = [];
    const entries: Entry[] = [];
    if (narrow === Code.array8) this.#elements(items, count, depth);
    else if (narrow === Code.list8) while (items.length < count) items.push(this.value(depth));
    else if (count % 2 === 1) throw malformed('a map has a key without a value');
    else while (entries.length < count / 2) entries.push([this.value(depth), this.value(depth)]);
    this.leave(outer);
    if (narrow === Code.map8) return { type: 'map', value: entries };
    return { type: narrow === Code.list8 ? 'list' : 'array', value: items };
  }

  #elements(items: Value[], count: number, depth: number): void {
    if (count === 0) return;
    const first = this.octet();
    const descriptor = first === Code.described ? this.value(depth) : undefined;
    const code = descriptor === undefined ? first : this.octet();
    if (code === Code.described) throw malformed("an array's elements are described twice");
    while (items.length < count) {
      const value = this.valueOf(code, depth);
      items.push(descriptor === undefined ? value : { type: 'described', value, descriptor });
    }
  }

  #fixed(code: number): Value {
    const { buffer } = this;
    const at = this.advance(Math.max(0, WIDTHS[code >> 4] ?? 0));
    switch (code) {
      case Code.null:
        return null;
      case Code.true:
      case Code.false:
        return code === Code.true;
      case Code.boolean:
        return buffer[at] !== 0;
      case Code.list0:
        return { type: 'list', value: [] };
      case Code.uint0:
        return { type: 'uint', value: 0 };
      case Code.ulong0:
        return { type: 'ulong', value: 0n };
      case Code.ubyte:
      case Code.smallUint:
        return { type: code === Code.ubyte ? 'ubyte' : 'uint', value: buffer.readUInt8(at) };
      case Code.byte:
      case Code.smallInt:
        return { type: code === Code.byte ? 'byte' : 'int', value: buffer.readInt8(at) };
      case Code.smallUlong:
        return { type: 'ulong', value: BigInt(buffer.readUInt8(at)) };
      case Code.smallLong:
        return { type: 'long', value: BigInt(buffer.readInt8(at)) };
      case Code.ushort:
        return { type: 'ushort', value: buffer.readUInt16BE(at) };
      case Code.short:
        return { type: 'short', value: buffer.readInt16BE(at) };
      case Code.uint:
      case Code.char:
        return { type: code === Code.uint ? 'uint' : 'char', value: buffer.readUInt32BE(at) };
      case Code.int:
        return { type: 'int', value: buffer.readInt32BE(at) };
      case Code.float:
        return { type: 'float', value: buffer.readFloatBE(at) };
      case Code.double:
        return { type: 'double', value: buffer.readDoubleBE(at) };
      case Code.ulong:
        return { type: 'ulong', value: buffer.readBigUInt64BE(at) };
      case Code.long:
      case Code.timestamp:
        return { type: code === Code.long ? 'long' : 'timestamp', value: buffer.readBigInt64BE(at) };
      case Code.decimal32:
      case Code.decimal64:
        return { type: code === Code.decimal32 ? 'decimal32' : 'decimal64', value: buffer.subarray(at, this.at) };
      case Code.decimal128:
      case Code.uuid:
        return { type: code === Code.uuid ? 'uuid' : 'decimal128', value: buffer.subarray(at, this.at) };
      default:
        throw unknown(code);
    }
  }
}
