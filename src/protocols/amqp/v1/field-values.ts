/** Converts between the values of AMQP 1.0 and the fields of 0-9-1, in which headers and arguments are stored. */
import { isUtf8 } from 'node:buffer';
import { keptCopy } from '../../../../storage/batch/index.ts';
import type { Arguments, ArgumentValue } from '../../../queue/routing/index.ts';
import { VOID } from '../codec/field-table.ts';
import type { Field, Table } from '../codec/field-table.ts';
import { headerValueOf } from '../header-values.ts';
import { mapOf } from './codec/values.ts';
import type { Entry, Fields, Value } from './codec/values.ts';

const LETTERS = { byte: 'b', ubyte: 'B', short: 's', ushort: 'u', int: 'I', uint: 'i' } as const;
const TYPES = { b: 'byte', B: 'ubyte', s: 'short', u: 'ushort', I: 'int', i: 'uint' } as const;

const textField = (text: string): Field => ({ type: 'S', value: keptCopy(text) });

export const uuidText = (bytes: Buffer): string =>
  bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

/** Entries with a compound key are left out. As JSON inside JSON, such a key would double in size at each level. */
function tableOfEntries(entries: readonly Entry[]): Table {
  const table = new Map<string, Field>();
  for (const [key, item] of entries) {
    const field = fieldOf(key);
    if (field.type !== 'A' && field.type !== 'F') table.set(headerValueOf(field)?.toString() ?? '', fieldOf(item));
  }
  return table;
}

/** It shares no memory with the value. */
export function fieldOf(value: Value): Field {
  if (value === null) return VOID;
  if (typeof value === 'string') return textField(value);
  if (typeof value === 'boolean') return { type: 't', value };
  switch (value.type) {
    case 'byte':
    case 'ubyte':
    case 'short':
    case 'ushort':
    case 'int':
    case 'uint':
      return { type: LETTERS[value.type], value: BigInt(value.value) };
    case 'long':
    case 'ulong':
      return value.value < 2n ** 63n ? { type: 'l', value: value.value } : textField(String(value.value));
    case 'timestamp':
      return value.value < 0n ? { type: 'l', value: value.value } : { type: 'T', value: value.value / 1000n };
    case 'float':
    case 'double':
      return { type: value.type === 'float' ? 'f' : 'd', value: value.value };
    case 'char':
      return textField(String.fromCodePoint(value.value > 0x10ffff ? 0xfffd : value.value));
    case 'symbol':
      return textField(value.value);
    case 'uuid':
      return textField(uuidText(value.value));
    case 'binary':
    case 'decimal32':
    case 'decimal64':
    case 'decimal128':
      return { type: 'x', value: keptCopy(value.value) };
    case 'list':
    case 'array':
      return { type: 'A', value: value.value.map(fieldOf) };
    case 'map':
      return { type: 'F', value: tableOfEntries(value.value) };
    case 'described':
      return fieldOf(value.value);
  }
}

export const tableOfFields = (fields: Fields): Table =>
  new Map([...fields].map(([name, value]) => [name, fieldOf(value)]));

export function valueOf(field: Field): Value {
  switch (field.type) {
    case 'V':
    case 't':
      return field.value;
    case 'S':
    case 'x':
      return field.type === 'S' && isUtf8(field.value)
        ? field.value.toString()
        : { type: 'binary', value: field.value };
    case 'b':
    case 'B':
    case 's':
    case 'u':
    case 'I':
    case 'i':
      return { type: TYPES[field.type], value: Number(field.value) };
    case 'l':
    case 'L':
      return { type: 'long', value: field.value };
    case 'T':
      return { type: 'timestamp', value: field.value * 1000n };
    case 'f':
    case 'd':
      return { type: field.type === 'f' ? 'float' : 'double', value: field.value };
    case 'D':
      return { type: 'double', value: field.value / 10 ** field.scale };
    case 'A':
      return { type: 'list', value: field.value.map(valueOf) };
    case 'F':
      return mapOf([...field.value].map(([name, item]) => [name, valueOf(item)]));
  }
}

/** Arguments are stored without their wire types. `integer` is the type for those that fit it. */
export function valueOfArgument(value: ArgumentValue, integer: 'int' | 'long'): Value {
  if (typeof value === 'number') {
    if (integer === 'int' && value === (value | 0)) return { type: 'int', value };
    return Number.isSafeInteger(value) ? { type: 'long', value: BigInt(value) } : { type: 'double', value };
  }
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value))
    return { type: 'list', value: value.map((item: ArgumentValue) => valueOfArgument(item, integer)) };
  return mapOf(Object.entries(value as Arguments).map(([name, item]) => [name, valueOfArgument(item, integer)]));
}
