/** Decodes plain data (`plain-format.ts`) chunk by chunk, without recursion. The value shares no memory with the chunks. */
import { BINARY_TYPES, Tag } from './plain-format.ts';

/** A container whose items are being read. */
interface Frame {
  readonly tag: number;
  readonly target: object;
  readonly length: number;
  index: number;
  key: unknown;
}

const EMPTY: Buffer = Buffer.alloc(0);
const VIEWS = {
  Int8Array,
  Uint8ClampedArray,
  Uint16Array,
  Int16Array,
  Uint32Array,
  Int32Array,
  Float32Array,
  Float64Array,
  BigUint64Array,
  BigInt64Array,
} as const;
const SHORT_KEY = 24;
const KEY_SLOTS = 256;

export class PlainReader {
  #buffer = EMPTY;
  #position = 0;
  #stack: Frame[] = [];
  #objects: object[] = [];
  #started = false;
  #result: unknown;
  /** Recent property names: V8 looks a new string up before it can use it as a key. */
  readonly #keys = new Array<string>(KEY_SLOTS).fill('');

  /** Throws unless the range holds exactly one value. */
  decode(bytes: Buffer, start = 0, end = bytes.length): unknown {
    this.push(bytes, start, end);
    return this.finish();
  }

  /** Takes the chunks as the writer cut them. */
  push(chunk: Buffer, start = 0, end = chunk.length): void {
    this.#buffer = chunk;
    this.#position = start;
    const stack = this.#stack;
    if (!this.#started) {
      this.#started = true;
      this.#result = this.#value();
    }
    for (let frame = stack.at(-1); frame !== undefined; frame = stack.at(-1)) {
      if (frame.index === frame.length) stack.pop();
      else if (this.#position >= end) break;
      else if (frame.tag === Tag.Binary) this.#piece(frame, end);
      else this.#item(frame);
    }
    this.#buffer = EMPTY;
    if (this.#position !== end) throw new RangeError(`encoded value ends at byte ${this.#position}, expected ${end}`);
  }

  finish(): unknown {
    if (!this.#started || this.#stack.length > 0) throw new RangeError('encoded value is truncated');
    const result = this.#result;
    this.#started = false;
    this.#result = undefined;
    if (this.#objects.length > 0) this.#objects = [];
    return result;
  }

  #item(frame: Frame): void {
    const { tag, target } = frame;
    const index = frame.index++;
    if (tag === Tag.Array) (target as unknown[]).push(this.#value());
    else if (tag === Tag.Set) (target as Set<unknown>).add(this.#value());
    else if (tag !== Tag.Map) {
      const key = this.#key();
      const value = this.#value();
      if (key !== '__proto__') (target as Record<string, unknown>)[key] = value;
      else Object.defineProperty(target, key, { value, writable: true, enumerable: true, configurable: true });
    } else if (index % 2 === 0) frame.key = this.#value();
    else (target as Map<unknown, unknown>).set(frame.key, this.#value());
  }

  #piece(frame: Frame, end: number): void {
    const length = Math.min(frame.length - frame.index, end - this.#position);
    this.#buffer.copy(frame.target as Uint8Array, frame.index, this.#position, this.#position + length);
    this.#position += length;
    frame.index += length;
  }

  #key(): string {
    const buffer = this.#buffer;
    const start = this.#position + 2;
    const length = buffer[start - 1] ?? 0;
    if (buffer[start - 2] !== Tag.Utf8 || length >= SHORT_KEY) return this.#value() as string;
    const slot = ((buffer[start] ?? 0) * 31 + (buffer[start + length - 1] ?? 0) * 7 + length) % KEY_SLOTS;
    const known = this.#keys[slot] ?? '';
    let same = known.length === length;
    for (let index = 0; same && index < length; index += 1) same = known.charCodeAt(index) === buffer[start + index];
    this.#position = start + length;
    if (same) return known;
    const key = buffer.toString('utf8', start, start + length);
    // Only in ASCII are code units and bytes the same.
    if (key.length === length) this.#keys[slot] = key;
    return key;
  }

  #value(): unknown {
    const tag = this.#buffer[this.#position++] ?? -1;
    switch (tag) {
      case Tag.Undefined:
        return undefined;
      case Tag.Null:
        return null;
      case Tag.False:
      case Tag.True:
        return tag === Tag.True;
      case Tag.Uint31:
        return this.#varint();
      case Tag.Double:
        return this.#double();
      case Tag.Utf8:
        return this.#text('utf8');
      case Tag.Utf16:
        return this.#text('utf16le');
      case Tag.BigInt:
        return BigInt(this.#text('latin1'));
      case Tag.Reference:
        return this.#reference(this.#varint());
      case Tag.Object:
        return this.#open(tag, {});
      case Tag.NullObject:
        return this.#open(tag, Object.create(null) as object);
      case Tag.Array:
        return this.#open(tag, []);
      case Tag.Map:
        return this.#open(tag, new Map());
      case Tag.Set:
        return this.#open(tag, new Set());
      case Tag.Date:
        // oxlint-disable-next-line no-restricted-globals -- restores a value and does not read the clock
        return this.#numbered(new Date(this.#double()));
      case Tag.Binary:
        return this.#binary();
      default:
        throw new RangeError(`unknown tag ${tag} in an encoded value`);
    }
  }

  #reference(number: number): object {
    const object = this.#objects[number];
    if (object === undefined) throw new RangeError(`unknown reference ${number} in an encoded value`);
    return object;
  }

  #open(tag: number, target: object): object {
    this.#stack.push({ tag, target, length: this.#varint(), index: 0, key: undefined });
    return this.#numbered(target);
  }

  #binary(): object {
    const type = BINARY_TYPES[this.#varint()];
    if (type === undefined) throw new RangeError('unknown binary type in an encoded value');
    const length = this.#varint();
    // Not from Buffer's pool, where a small value that stays in the state would keep a whole slab alive.
    const target = type === 'Buffer' ? Buffer.alloc(length) : new Uint8Array(length);
    this.#stack.push({ tag: Tag.Binary, target, length, index: 0, key: undefined });
    if (type === 'Buffer' || type === 'Uint8Array') return this.#numbered(target);
    if (type === 'ArrayBuffer') return this.#numbered(target.buffer);
    const View: new (buffer: ArrayBuffer) => object = VIEWS[type];
    return this.#numbered(new View(target.buffer));
  }

  #numbered(object: object): object {
    this.#objects.push(object);
    return object;
  }

  #text(encoding: BufferEncoding): string {
    const length = this.#varint();
    this.#position += length;
    return this.#buffer.toString(encoding, this.#position - length, this.#position);
  }

  #double(): number {
    this.#position += 8;
    return this.#buffer.readDoubleBE(this.#position - 8);
  }

  #varint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.#buffer[this.#position++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }
}
