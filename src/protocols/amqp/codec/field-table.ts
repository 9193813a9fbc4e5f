/** Field tables, with the type letters of RabbitMQ's errata. Each value keeps its wire type. */
import { AmqpError } from './amqp-error.ts';
import type { FrameWriter } from './frame-writer.ts';
import { WireReader } from './wire-reader.ts';

/** Size, and whether it is signed. `T` is a timestamp, and py-amqp writes `L`. */
export const INTEGER_TYPES = {
  b: [1, true],
  B: [1, false],
  s: [2, true],
  u: [2, false],
  I: [4, true],
  i: [4, false],
  l: [8, true],
  L: [8, true],
  T: [8, false],
} as const;

export type IntegerType = keyof typeof INTEGER_TYPES;

export type Field =
  | { readonly type: 't'; readonly value: boolean }
  | { readonly type: IntegerType; readonly value: bigint }
  | { readonly type: 'f' | 'd'; readonly value: number }
  | { readonly type: 'D'; readonly value: number; readonly scale: number }
  | { readonly type: 'S' | 'x'; readonly value: Buffer }
  | { readonly type: 'A'; readonly value: readonly Field[] }
  | { readonly type: 'F'; readonly value: Table }
  | { readonly type: 'V'; readonly value: null };

export type Table = ReadonlyMap<string, Field>;

export const DEPTH_MAX = 32;
export const VOID: Field = { type: 'V', value: null };
export const NO_FIELDS: Table = new Map();

export const isIntegerType = (type: string): type is IntegerType => Object.hasOwn(INTEGER_TYPES, type);
export const textField = (text: string): Field => ({ type: 'S', value: Buffer.from(text) });
export const tableOf = (fields: Readonly<Record<string, Field>>): Table => new Map(Object.entries(fields));

/** Null unless it is a string. */
export function textOf(field: Field | undefined): string | null {
  return field?.type === 'S' ? field.value.toString() : null;
}

export function readTable(reader: WireReader, depth = 0): Table {
  const size = reader.long();
  return size === 0 ? NO_FIELDS : readFields(new WireReader(reader.bytes(size)), depth);
}

/** A table without its size. Of repeated names the last counts. */
export function readFields(reader: WireReader, depth = 0): Table {
  const table = new Map<string, Field>();
  while (!reader.isAtEnd) table.set(reader.shortstr(), readField(reader, depth + 1));
  return table;
}

function readInteger(reader: WireReader, type: IntegerType): bigint {
  const [size, isSigned] = INTEGER_TYPES[type];
  const bytes = reader.bytes(size);
  if (size === 8) return isSigned ? bytes.readBigInt64BE() : bytes.readBigUInt64BE();
  return BigInt(isSigned ? bytes.readIntBE(0, size) : bytes.readUIntBE(0, size));
}

function readField(reader: WireReader, depth: number): Field {
  if (depth > DEPTH_MAX) throw new AmqpError('SYNTAX_ERROR', `field tables are nested deeper than ${DEPTH_MAX} levels`);
  const type = String.fromCharCode(reader.octet());
  switch (type) {
    case 'S':
    case 'x':
      return { type, value: reader.bytes(reader.long()) };
    case 't':
      return { type, value: reader.octet() !== 0 };
    case 'f':
      return { type, value: reader.bytes(4).readFloatBE() };
    case 'd':
      return { type, value: reader.bytes(8).readDoubleBE() };
    case 'D':
      return { type, scale: reader.octet(), value: reader.long() | 0 };
    case 'V':
      return VOID;
    case 'F':
      return { type, value: readTable(reader, depth) };
    case 'A': {
      const items = new WireReader(reader.bytes(reader.long()));
      const value: Field[] = [];
      while (!items.isAtEnd) value.push(readField(items, depth + 1));
      return { type, value };
    }
    default:
      if (isIntegerType(type)) return { type, value: readInteger(reader, type) };
      throw new AmqpError('SYNTAX_ERROR', `unknown field type 0x${type.charCodeAt(0).toString(16)}`);
  }
}

/** An upper estimate of the heap memory of a decoded field. */
export function memoryOfField(field: Field): number {
  if (field.type !== 'A' && field.type !== 'F') return 256 + (Buffer.isBuffer(field.value) ? field.value.length : 0);
  let bytes = 256;
  for (const [name, item] of field.value.entries())
    bytes += memoryOfField(item) + (typeof name === 'string' ? 2 * name.length : 0);
  return bytes;
}

export function writeTable(writer: FrameWriter, table: Table): void {
  const mark = writer.beginSized();
  for (const [name, field] of table) {
    writer.shortstr(name);
    writeField(writer, field);
  }
  writer.endSized(mark);
}

export function writeInteger(writer: FrameWriter, value: bigint, size: number): void {
  const low = Number(BigInt.asUintN(32, value));
  if (size === 8) writer.long(Number(BigInt.asUintN(32, value >> 32n)));
  for (let shift = Math.min(size, 4) * 8 - 8; shift >= 0; shift -= 8) writer.octet((low >>> shift) & 0xff);
}

function writeField(writer: FrameWriter, field: Field): void {
  writer.octet(field.type.charCodeAt(0));
  switch (field.type) {
    case 'S':
    case 'x':
      writer.long(field.value.length);
      return writer.bytes(field.value);
    case 't':
      return writer.octet(field.value ? 1 : 0);
    case 'f':
    case 'd': {
      const bytes = Buffer.allocUnsafe(field.type === 'f' ? 4 : 8);
      if (field.type === 'f') bytes.writeFloatBE(field.value);
      else bytes.writeDoubleBE(field.value);
      return writer.bytes(bytes);
    }
    case 'D':
      writer.octet(field.scale);
      return writer.long(field.value >>> 0);
    case 'V':
      return;
    case 'F':
      return writeTable(writer, field.value);
    case 'A': {
      const mark = writer.beginSized();
      for (const item of field.value) writeField(writer, item);
      return writer.endSized(mark);
    }
    case 'b':
    case 'B':
    case 's':
    case 'u':
    case 'I':
    case 'i':
    case 'l':
    case 'L':
    case 'T':
      return writeInteger(writer, field.value, INTEGER_TYPES[field.type][0]);
  }
}
