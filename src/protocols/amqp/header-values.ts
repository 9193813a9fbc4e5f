/**
 * Typed AMQP values as plain data and as record header values, which other protocols read as text.
 * Numbers and booleans become their text, tables and arrays JSON. The wire types are kept apart, to restore the exact value.
 */
import { isUtf8 } from 'node:buffer';
import { keptCopy } from '../../../storage/batch/index.ts';
import type { Arguments, ArgumentValue } from '../../queue/routing/index.ts';
import { DEPTH_MAX, INTEGER_TYPES, isIntegerType, textField, VOID } from './codec/field-table.ts';
import type { Field, Table } from './codec/field-table.ts';

/** A type letter, or the types of an array's or a table's values. */
export type FieldTypes = string | readonly FieldTypes[] | { readonly [name: string]: FieldTypes };

/** A string that is not UTF-8. Inside JSON it is base64, like `x`. */
const BINARY_STRING = 'S64';

const mapTable = <Value>(table: Table, change: (field: Field) => Value): Record<string, Value> =>
  Object.fromEntries([...table].map(([name, field]) => [name, change(field)]));

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export function typesOf(field: Field): FieldTypes {
  if (field.type === 'A') return field.value.map(typesOf);
  if (field.type === 'F') return mapTable(field.value, typesOf);
  return field.type === 'S' && !isUtf8(field.value) ? BINARY_STRING : field.type;
}

function decimalText(value: number, scale: number): string {
  const digits = String(Math.abs(value)).padStart(scale + 1, '0');
  return (value < 0 ? '-' : '') + (scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`);
}

/** A number that JSON would change becomes text. */
function plain(field: Field): ArgumentValue {
  if (field.type === 'A') return field.value.map(plain);
  if (field.type === 'F') return argumentsOf(field.value);
  if (field.type === 'D') return decimalText(field.value, field.scale);
  const { value } = field;
  if (Buffer.isBuffer(value)) return value.toString(field.type === 'S' && isUtf8(value) ? 'utf8' : 'base64');
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  if (Object.is(value, -0)) return '-0';
  return typeof value === 'number' && !Number.isFinite(value) ? String(value) : value;
}

export function argumentsOf(table: Table): Arguments {
  return mapTable(table, plain);
}

export function headerValueOf(field: Field): Buffer | null {
  if (field.type === 'S' || field.type === 'x' || field.type === 'V') return field.value;
  const value = plain(field);
  return keptCopy(typeof value === 'string' ? value : JSON.stringify(value));
}

function decimalOf(text: string): Field | null {
  const [, whole, fraction = ''] = /^(-?\d{1,10})(?:\.(\d{1,255}))?$/.exec(text) ?? [];
  const value = Number(`${whole}${fraction}`);
  return value === (value | 0) ? { type: 'D', value, scale: fraction.length } : null;
}

function scalarOf(text: string, type: string): Field | null {
  if (type === 'S') return textField(text);
  if (type === 'x' || type === BINARY_STRING)
    return { type: type === 'x' ? 'x' : 'S', value: Buffer.from(text, 'base64') };
  if (type === 't') return text === 'true' || text === 'false' ? { type, value: text === 'true' } : null;
  if (type === 'f' || type === 'd')
    return Number.isNaN(Number(text)) && text !== 'NaN' ? null : { type, value: Number(text) };
  if (type === 'D') return decimalOf(text);
  if (!isIntegerType(type) || !/^-?\d{1,20}$/.test(text)) return null;
  const [size, isSigned] = INTEGER_TYPES[type];
  const value = BigInt(text);
  return (isSigned ? BigInt.asIntN(size * 8, value) : BigInt.asUintN(size * 8, value)) === value
    ? { type, value }
    : null;
}

/** Null if the value does not fit the types. Both may come from another protocol's client. */
function typed(value: unknown, types: unknown, depth: number): Field | null {
  if (depth > DEPTH_MAX) return null;
  if (value === null) return VOID;
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean')
    return typeof types === 'string' ? scalarOf(String(value), types) : null;
  if (Array.isArray(value) && Array.isArray(types)) {
    const items = value.map((item, index) => typed(item, types[index], depth + 1));
    return items.every((item) => item !== null) ? { type: 'A', value: items } : null;
  }
  if (!isObject(value) || !isObject(types)) return null;
  const table = new Map<string, Field>();
  for (const [name, item] of Object.entries(value)) {
    const field = typed(item, types[name], depth + 1);
    if (field === null) return null;
    table.set(name, field);
  }
  return { type: 'F', value: table };
}

/** Undefined if it is not JSON. */
export function parseJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch {
    return undefined;
  }
}

/** Without fitting types, UTF-8 becomes a string and anything else a byte array. */
export function fieldOfHeader(value: Buffer | null, types: unknown): Field {
  if (value === null) return VOID;
  if (types === 'x' || types === BINARY_STRING) return { type: types === 'x' ? 'x' : 'S', value };
  const restored =
    types === undefined ? null : typed(typeof types === 'string' ? value.toString() : parseJson(value), types, 1);
  return restored ?? { type: isUtf8(value) ? 'S' : 'x', value };
}
