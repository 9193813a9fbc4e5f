/** A map of Java values, as in a message's properties. Each value is converted to and from the bytes that a record header holds. */
import { isUtf8 } from 'node:buffer';
import { keptCopy } from '../../../../storage/batch/index.ts';
import { DataReader, DataWriter } from './data.ts';
import { fromJavaText, toJavaText } from './java-text.ts';

export interface Property {
  readonly name: string;
  /** One of {@link TYPES}. */
  readonly type: string;
  /** Text, except that `bytes` are themselves and a `map` or `list` stays encoded. */
  readonly value: Buffer | null;
}

export const PROPERTY_LIMITS = { count: 1000, bytes: 512 << 10, depth: 16 } as const;

/** By type byte. The second string has a length of four bytes. */
const TYPES = 'null boolean byte char short int long double float string bytes map list string'.split(' ');
const CODE = {
  null: 0,
  boolean: 1,
  char: 3,
  long: 6,
  double: 7,
  float: 8,
  string: 9,
  bytes: 10,
  map: 11,
  list: 12,
  bigString: 13,
};
/** Of the types up to `float`. */
const SIZES = [0, 1, 1, 2, 2, 4, 8, 8, 4];
/** Older clients read the length of a string as signed. */
const SHORT_STRING_BYTES_MAX = 0x7fff;
const SCALAR_TEXT_BYTES_MAX = 32;

function scalarText(code: number, bytes: Buffer): string {
  if (code === CODE.boolean) return String(bytes[0] !== 0);
  if (code === CODE.char) return String.fromCharCode(bytes.readUInt16BE());
  if (code === CODE.long) return String(bytes.readBigInt64BE());
  if (code < CODE.long) return String(bytes.readIntBE(0, bytes.length));
  const value = code === CODE.float ? bytes.readFloatBE() : bytes.readDoubleBE();
  return Object.is(value, -0) ? '-0' : String(value);
}

/** Null if the text is not what {@link scalarText} makes of a value of that type. */
function scalarBytes(code: number, size: number, text: string): Buffer | null {
  const wide = Buffer.allocUnsafe(8).fill(0);
  const bytes = wide.subarray(8 - size);
  if (code === CODE.boolean) bytes[0] = Number(text === 'true');
  else if (code === CODE.char) bytes.writeUInt16BE(text.charCodeAt(0) || 0);
  else if (code === CODE.float) bytes.writeFloatBE(Number(text));
  else if (code === CODE.double) bytes.writeDoubleBE(Number(text));
  else if (/^-?\d+$/.test(text)) wide.writeBigInt64BE(BigInt.asIntN(64, BigInt(text)));
  return scalarText(code, bytes) === text ? bytes : null;
}

/** The encoded value, without the length of a string or of bytes. */
function readEncoded(reader: DataReader, code: number, depth: number): Buffer {
  const start = reader.at;
  const size = code === CODE.string ? reader.int(2) & 0xffff : SIZES[code];
  if (size !== undefined) return reader.bytes(size);
  if (code === CODE.bytes || code === CODE.bigString) return reader.bytes(reader.int(4));
  if (code !== CODE.map && code !== CODE.list) reader.fail(`unknown value type ${code}`);
  if (depth >= PROPERTY_LIMITS.depth) reader.fail(`values are nested more than ${PROPERTY_LIMITS.depth} deep`);
  for (let left = reader.int(4); left > 0 && reader.failure === null; left -= 1) {
    if (code === CODE.map) reader.string();
    readEncoded(reader, reader.int(1), depth + 1);
  }
  return reader.source.subarray(start, reader.at);
}

function headerValue(code: number, encoded: Buffer): Buffer | null {
  if (code === CODE.null) return null;
  if (code < CODE.string) return keptCopy(scalarText(code, encoded));
  return keptCopy(TYPES[code] === 'string' ? fromJavaText(encoded) : encoded);
}

/** The values are copies. Text says what is wrong with the map. */
export function decodeProperties(bytes: Buffer | null): Property[] | string {
  if (bytes === null || bytes.length === 0) return [];
  const reader = new DataReader(bytes);
  const count = reader.int(4);
  if (count > PROPERTY_LIMITS.count || bytes.length > PROPERTY_LIMITS.bytes)
    return `at most ${PROPERTY_LIMITS.count} properties of ${PROPERTY_LIMITS.bytes} bytes in all are allowed`;
  const properties: Property[] = [];
  while (properties.length < count) {
    const [name, code] = [reader.string(), reader.int(1)];
    const encoded = readEncoded(reader, code, 0);
    if (reader.failure !== null) break;
    properties.push({ name, type: TYPES[code] ?? '', value: headerValue(code, encoded) });
  }
  return reader.end() ?? properties;
}

/** The encoding of a value that has no length in front. Null if it is of another type, or does not fit its own. */
function withoutLength(code: number, value: Buffer): Buffer | null {
  const size = SIZES[code] ?? 0;
  if (size > 0) return value.length > SCALAR_TEXT_BYTES_MAX ? null : scalarBytes(code, size, value.toString());
  if ((code !== CODE.map && code !== CODE.list) || value.length > PROPERTY_LIMITS.bytes) return null;
  const reader = new DataReader(value);
  readEncoded(reader, code, 0);
  return reader.end() === null ? value : null;
}

/** Any protocol can write a type, so a value that does not fit its type is sent as a string, or else as bytes. */
function writeValue(writer: DataWriter, { type, value }: Property): void {
  if (value === null) return writer.int(1, CODE.null);
  const code = TYPES.indexOf(type);
  const encoded = withoutLength(code, value);
  if (encoded !== null) {
    writer.int(1, code);
    return writer.bytes(encoded);
  }
  const isText = code !== CODE.bytes && isUtf8(value);
  const bytes = isText ? toJavaText(value) : value;
  const isShort = isText && bytes.length <= SHORT_STRING_BYTES_MAX;
  writer.int(1, isShort ? CODE.string : isText ? CODE.bigString : CODE.bytes);
  writer.int(isShort ? 2 : 4, bytes.length);
  writer.bytes(bytes);
}

export function encodeProperties(properties: readonly Property[]): Buffer | null {
  if (properties.length === 0) return null;
  const writer = new DataWriter();
  writer.int(4, properties.length);
  for (const each of properties) {
    writer.string(each.name);
    writeValue(writer, each);
  }
  return writer.finish();
}

export function property(name: string, type: string, value: string | number | boolean): Property {
  return { name, type, value: Buffer.from(String(value)) };
}
