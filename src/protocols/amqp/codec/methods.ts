/** Decodes and encodes method frames by the tables of the specification, which also give each method its type. */
import { keptCopy } from '../../../../storage/batch/index.ts';
import { AmqpError } from './amqp-error.ts';
import { NO_FIELDS, readFields, writeTable } from './field-table.ts';
import type { Table } from './field-table.ts';
import { FrameType } from './frame-writer.ts';
import type { FrameWriter } from './frame-writer.ts';
import { METHODS } from './spec.ts';
import { WireReader } from './wire-reader.ts';

interface WireTypes {
  readonly bit: boolean;
  readonly octet: number;
  readonly short: number;
  readonly long: number;
  readonly longlong: number;
  readonly shortstr: string;
  readonly longstr: Buffer;
  readonly table: Table;
}

type WireType = keyof WireTypes;
export type MethodName = keyof typeof METHODS;
type FieldTypes<Name extends MethodName> = (typeof METHODS)[Name]['fields'];

/** Without the reserved ones. */
export type Fields<Name extends MethodName> = {
  readonly [Key in Exclude<keyof FieldTypes<Name>, `reserved${number}`>]: WireTypes[FieldTypes<Name>[Key] & WireType];
};

export type Method<Name extends MethodName = MethodName> = {
  [Each in Name]: { readonly name: Each } & Fields<Each>;
}[Name];

interface Layout {
  readonly name: string;
  /** Class id and method id. */
  readonly id: number;
  readonly fields: readonly { readonly key: string; readonly type: WireType }[];
}

const LAYOUTS: readonly Layout[] = Object.entries(METHODS).map(([name, { classId, methodId, fields }]) => ({
  name,
  id: (classId << 16) | methodId,
  fields: Object.entries<WireType>(fields).map(([key, type]) => ({ key, type })),
}));
const BY_ID = new Map(LAYOUTS.map((layout) => [layout.id, layout]));
const BY_NAME = Object.fromEntries(LAYOUTS.map((layout) => [layout.name, layout])) as Record<MethodName, Layout>;
const RESERVED: WireTypes = {
  bit: false,
  octet: 0,
  short: 0,
  long: 0,
  longlong: 0,
  shortstr: '',
  longstr: Buffer.alloc(0),
  table: NO_FIELDS,
};

function readValue(reader: WireReader, type: Exclude<WireType, 'bit'>): WireTypes[WireType] {
  // The strings of a table are views, which would keep the whole network chunk.
  if (type === 'table') return readFields(new WireReader(keptCopy(reader.bytes(reader.long()))));
  return type === 'longstr' ? reader.bytes(reader.long()) : reader[type]();
}

/** No method has more than eight bits in a row. */
export function readMethod(reader: WireReader): Method {
  const id = reader.long();
  const layout = BY_ID.get(id);
  if (layout === undefined) throw new AmqpError('FRAME_ERROR', `unknown method ${id & 0xffff} of class ${id >>> 16}`);
  const method: Record<string, unknown> = { name: layout.name };
  let bits = -1;
  for (const { key, type } of layout.fields) {
    if (type === 'bit') bits = bits < 0 ? reader.octet() : bits >> 1;
    else bits = -1;
    method[key] = type === 'bit' ? (bits & 1) === 1 : readValue(reader, type);
  }
  if (!reader.isAtEnd) throw new AmqpError('FRAME_ERROR', `${layout.name} is followed by extra bytes`);
  return method as Method;
}

function writeValue(writer: FrameWriter, type: Exclude<WireType, 'bit'>, value: unknown): void {
  switch (type) {
    case 'shortstr':
      return writer.shortstr(value as string);
    case 'longlong':
      return writer.longlong(value as number);
    case 'octet':
    case 'short':
    case 'long':
      return writer[type](value as number);
    case 'longstr':
      writer.long((value as Buffer).length);
      return writer.bytes(value as Buffer);
    case 'table':
      return writeTable(writer, value as Table);
  }
}

export function writeMethod<Name extends MethodName>(
  writer: FrameWriter,
  channel: number,
  name: Name,
  fields: Fields<Name>,
): void {
  const layout = BY_NAME[name];
  writer.beginFrame(FrameType.Method, channel);
  writer.long(layout.id);
  let bits = 0;
  let bitCount = 0;
  for (const { key, type } of layout.fields) {
    const value = (fields as Record<string, unknown>)[key] ?? RESERVED[type];
    if (type === 'bit') {
      bits |= Number(value) << bitCount++;
      continue;
    }
    if (bitCount > 0) writer.octet(bits);
    bits = bitCount = 0;
    writeValue(writer, type, value);
  }
  if (bitCount > 0) writer.octet(bits);
  writer.endFrame();
}
