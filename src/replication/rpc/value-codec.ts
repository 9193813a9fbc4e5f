/**
 * The encoding of plain data between nodes: JSON's types, plus bytes and non-finite numbers.
 *
 * Each value is a tag and its content. A string is written once per envelope and by its index afterwards, so repeated keys cost a
 * byte. Properties that are undefined are left out. Decoded bytes are views of the input.
 */
import protobuf from 'protobufjs/minimal.js';

const Tag = { Null: 0, False: 1, True: 2, Uint32: 3, Double: 4, String: 5, Bytes: 6, Array: 7, Object: 8 } as const;
const END_OF_OBJECT = 0;
const NEW_STRING = 1;
const FIRST_STRING = 2;

export class ValueWriter {
  readonly #writer = protobuf.Writer.create();
  readonly #strings = new Map<string, number>();

  get bytes(): number {
    return this.#writer.len;
  }

  write(value: unknown): void {
    const writer = this.#writer;
    if (typeof value === 'number') {
      if (value >>> 0 === value) writer.uint32(Tag.Uint32).uint32(value);
      else writer.uint32(Tag.Double).double(value);
    } else if (typeof value === 'string') {
      writer.uint32(Tag.String);
      this.#string(value);
    } else if (typeof value === 'boolean') writer.uint32(value ? Tag.True : Tag.False);
    else if (value === null || value === undefined) writer.uint32(Tag.Null);
    else if (value instanceof Uint8Array) writer.uint32(Tag.Bytes).bytes(value);
    else if (Array.isArray(value)) {
      writer.uint32(Tag.Array).uint32(value.length);
      for (const item of value) this.write(item);
    } else this.#object(value as Readonly<Record<string, unknown>>);
  }

  finish(): Uint8Array {
    return this.#writer.finish();
  }

  #object(value: Readonly<Record<string, unknown>>): void {
    this.#writer.uint32(Tag.Object);
    for (const key of Object.keys(value)) {
      if (value[key] === undefined) continue;
      this.#string(key);
      this.write(value[key]);
    }
    this.#writer.uint32(END_OF_OBJECT);
  }

  #string(text: string): void {
    const index = this.#strings.get(text);
    if (index !== undefined) return void this.#writer.uint32(FIRST_STRING + index);
    this.#strings.set(text, this.#strings.size);
    this.#writer.uint32(NEW_STRING).string(text);
  }
}

class ValueReader {
  readonly #reader: protobuf.Reader;
  readonly #strings: string[] = [];

  constructor(bytes: Uint8Array) {
    this.#reader = protobuf.Reader.create(bytes);
  }

  all(): unknown[] {
    const values = [];
    while (this.#reader.pos < this.#reader.len) values.push(this.#value());
    return values;
  }

  #value(): unknown {
    const reader = this.#reader;
    const tag = reader.uint32();
    switch (tag) {
      case Tag.Null:
        return null;
      case Tag.False:
      case Tag.True:
        return tag === Tag.True;
      case Tag.Uint32:
        return reader.uint32();
      case Tag.Double:
        return reader.double();
      case Tag.String:
        return this.#string(reader.uint32());
      case Tag.Bytes:
        return reader.bytes();
      case Tag.Array:
        return this.#array(reader.uint32());
      case Tag.Object:
        return this.#object();
      default:
        throw new RangeError(`unknown tag ${tag}`);
    }
  }

  #array(length: number): unknown[] {
    const items = [];
    while (items.length < length) items.push(this.#value());
    return items;
  }

  #object(): object {
    const object: Record<string, unknown> = {};
    for (let code = this.#reader.uint32(); code !== END_OF_OBJECT; code = this.#reader.uint32())
      object[this.#string(code)] = this.#value();
    return object;
  }

  #string(code: number): string {
    if (code === NEW_STRING) this.#strings.push(this.#reader.string());
    const text = this.#strings.at(code === NEW_STRING ? -1 : code - FIRST_STRING);
    if (text === undefined) throw new RangeError(`unknown string ${code}`);
    return text;
  }
}

/** Throws if the bytes are malformed. */
export function decodeValues(bytes: Uint8Array): unknown[] {
  return new ValueReader(bytes).all();
}

export function encodeValue(value: unknown): Uint8Array {
  const writer = new ValueWriter();
  writer.write(value);
  return writer.finish();
}

/** Throws unless the bytes are exactly one value. */
export function decodeValue(bytes: Uint8Array): unknown {
  const values = decodeValues(bytes);
  if (values.length !== 1) throw new RangeError(`expected one value, found ${values.length}`);
  return values[0];
}
