/**
 * The encoding of plain data between nodes: JSON's types, plus bytes and non-finite numbers.
 *
 * Each value is a tag and its content. A string is written once per envelope and by its index afterwards, so repeated keys cost a
 * byte. Properties that are undefined are left out. Decoded bytes are views of the input.
 */
import protobuf from 'protobufjs/minimal.js';
import { ByteWriter } from '../../platform/bytes/index.ts';
import { KNOWN_STRINGS } from './known-strings.ts';

const Tag = { Null: 0, False: 1, True: 2, Uint32: 3, Double: 4, String: 5, Bytes: 6, Array: 7, Object: 8 } as const;
/** As the first byte: the strings are numbered from the end of {@link KNOWN_STRINGS}. */
const USES_KNOWN = 9;
const END_OF_OBJECT = 0;
const NEW_STRING = 1;
const FIRST_STRING = 2;

const KNOWN_INDEXES: ReadonlyMap<string, number> = new Map(KNOWN_STRINGS.map((text, index) => [text, index]));
const NO_INDEXES: ReadonlyMap<string, number> = new Map();

export class ValueWriter {
  readonly #writer = ByteWriter.create();
  readonly #known: ReadonlyMap<string, number>;
  readonly #strings = new Map<string, number>();

  /** @param usesKnown false in embedded logs, and below the floor */
  constructor(usesKnown = false) {
    this.#known = usesKnown ? KNOWN_INDEXES : NO_INDEXES;
    if (usesKnown) this.#writer.varint(USES_KNOWN);
  }

  get bytes(): number {
    return this.#writer.length;
  }

  write(value: unknown): void {
    const writer = this.#writer;
    if (typeof value === 'number') {
      const isSmall = value >>> 0 === value;
      writer.varint(isSmall ? Tag.Uint32 : Tag.Double);
      if (isSmall) writer.varint(value);
      else writer.extend(8).setFloat64(writer.length - 8, value, true);
    } else if (typeof value === 'string') {
      writer.varint(Tag.String);
      this.#string(value);
    } else if (typeof value === 'boolean') writer.varint(value ? Tag.True : Tag.False);
    else if (value === null || value === undefined) writer.varint(Tag.Null);
    else if (value instanceof Uint8Array) {
      writer.varint(Tag.Bytes);
      writer.bytes(value);
    } else if (Array.isArray(value)) {
      writer.varint(Tag.Array);
      writer.varint(value.length);
      for (const item of value) this.write(item);
    } else this.#object(value as Readonly<Record<string, unknown>>);
  }

  /** The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#writer.finish();
  }

  #object(value: Readonly<Record<string, unknown>>): void {
    this.#writer.varint(Tag.Object);
    for (const key of Object.keys(value)) {
      const field = value[key];
      if (field === undefined) continue;
      this.#string(key);
      this.write(field);
    }
    this.#writer.varint(END_OF_OBJECT);
  }

  #string(text: string): void {
    const index = this.#known.get(text) ?? this.#strings.get(text);
    if (index !== undefined) return this.#writer.varint(FIRST_STRING + index);
    this.#strings.set(text, this.#known.size + this.#strings.size);
    this.#writer.varint(NEW_STRING);
    this.#writer.text(text);
  }
}

class ValueReader {
  readonly #reader: protobuf.Reader;
  readonly #known: readonly string[] = [];
  readonly #strings: string[] = [];

  constructor(bytes: Uint8Array) {
    this.#reader = protobuf.Reader.create(bytes);
    if (bytes[0] !== USES_KNOWN) return;
    this.#known = KNOWN_STRINGS;
    this.#reader.pos = 1;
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
    const { length } = this.#known;
    const index = code === NEW_STRING ? length + this.#strings.length - 1 : code - FIRST_STRING;
    const text = index < length ? this.#known[index] : this.#strings[index - length];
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
