/**
 * JSON values to Avro's binary encoding. A union's value is either wrapped as in Avro's JSON encoding (`{"string":"a"}`) or plain,
 * and then takes the first branch that fits. Bytes are strings of the code points 0 to 255.
 */
import { Buffer } from 'node:buffer';
import { isObject, member, stringifyJson } from '../json-text.ts';
import { checkDepth, stepBudget } from '../limits.ts';
import { zigzagVarint } from '../varints.ts';
import { typeName } from './types.ts';
import type { AvroField, AvroRecord, AvroType, AvroUnion } from './types.ts';

const NOT_FINITE: readonly unknown[] = ['NaN', 'Infinity', '-Infinity'];

const withLength = (bytes: Buffer): Buffer => Buffer.concat([zigzagVarint(bytes.length), bytes]);

function integer(value: unknown, bits: number): Buffer | null {
  if (typeof value !== 'bigint' && !Number.isSafeInteger(value)) return null;
  const exact = BigInt(value as number | bigint);
  return BigInt.asIntN(bits, exact) === exact ? zigzagVarint(exact) : null;
}

function float(value: unknown, size: 4 | 8): Buffer | null {
  if (typeof value !== 'number' && typeof value !== 'bigint' && !NOT_FINITE.includes(value)) return null;
  const [bytes, number] = [Buffer.alloc(size), Number(value)];
  if (typeof value !== 'string' && !Number.isFinite(size === 4 ? Math.fround(number) : number)) return null;
  if (size === 4) bytes.writeFloatLE(number);
  else bytes.writeDoubleLE(number);
  return bytes;
}

function scalar(type: AvroType, value: unknown): Buffer | null {
  const { kind } = type;
  if (kind === 'null') return value === null ? Buffer.alloc(0) : null;
  if (kind === 'boolean') return typeof value === 'boolean' ? Buffer.of(Number(value)) : null;
  if (kind === 'int' || kind === 'long') return integer(value, kind === 'int' ? 32 : 64);
  if (kind === 'float' || kind === 'double') return float(value, kind === 'float' ? 4 : 8);
  if (typeof value !== 'string') return null;
  if (kind === 'string') return /\p{Surrogate}/u.test(value) ? null : withLength(Buffer.from(value));
  if (kind === 'enum') return type.symbols.includes(value) ? zigzagVarint(type.symbols.indexOf(value)) : null;
  if (/[\u0100-\uffff]/.test(value)) return null;
  if (kind === 'fixed') return value.length === type.size ? Buffer.from(value, 'latin1') : null;
  return kind === 'bytes' ? withLength(Buffer.from(value, 'latin1')) : null;
}

function mismatch(type: AvroType, value: unknown, path: string): string {
  const expected = type.kind === 'union' ? type.branches.map(typeName).join(' or ') : typeName(type);
  const found = isObject(value)
    ? 'an object'
    : Array.isArray(value)
      ? 'an array'
      : typeof value === 'number'
        ? value
        : stringifyJson(value);
  return `${path}: expected ${expected}, found ${String(found).slice(0, 60)}`;
}

export class AvroEncoder {
  readonly #budget = stepBudget('encoding the value');
  readonly #openDefaults = new Set<AvroField>();

  /** Returns the bytes, or why the value does not fit. */
  encode(type: AvroType, value: unknown, path: string, depth = 0): Buffer | string {
    const symbols = type.kind === 'enum' ? type.symbols.length : 0;
    this.#budget.spend(1 + (((typeof value === 'string' ? value.length : 0) + symbols) >> 6));
    checkDepth(depth);
    if (type.kind === 'union') return this.#union(type, value, path, depth);
    if (type.kind === 'record' && isObject(value)) return this.#record(type, value, path, depth);
    const isArray = type.kind === 'array' && Array.isArray(value);
    if (!isArray && !(type.kind === 'map' && isObject(value)))
      return scalar(type, value) ?? mismatch(type, value, path);
    const entries = Object.entries(value as object);
    const parts = entries.length === 0 ? [] : [zigzagVarint(entries.length)];
    for (const [key, item] of entries) {
      const bytes = this.encode(type.element, item, `${path}[${key}]`, depth + 1);
      if (typeof bytes === 'string') return bytes;
      if (!isArray) parts.push(withLength(Buffer.from(key)));
      parts.push(bytes);
    }
    return Buffer.concat([...parts, Buffer.of(0)]);
  }

  encodeDefault(field: AvroField, path: string, depth = 0): Buffer | string {
    if (field.default === undefined) return `${path}: the field is missing and has no default`;
    if (this.#openDefaults.has(field)) return `${path}: the default contains itself`;
    this.#openDefaults.add(field);
    const bytes = this.encode(field.type, field.default, path, depth);
    this.#openDefaults.delete(field);
    return bytes;
  }

  #record(
    { name, fields }: AvroRecord,
    value: Readonly<Record<string, unknown>>,
    path: string,
    depth: number,
  ): Buffer | string {
    const [names, keys] = [new Set(fields.map((field) => field.name)), Object.keys(value)];
    this.#budget.spend(names.size + keys.length);
    const unknown = keys.find((key) => !names.has(key));
    if (unknown !== undefined) return `${path}: ${name} has no field ${unknown}`;
    const parts: Buffer[] = [];
    for (const field of fields) {
      const bytes = Object.hasOwn(value, field.name)
        ? this.encode(field.type, value[field.name], `${path}.${field.name}`, depth + 1)
        : this.encodeDefault(field, `${path}.${field.name}`, depth + 1);
      if (typeof bytes === 'string') return bytes;
      parts.push(bytes);
    }
    return Buffer.concat(parts);
  }

  #union(type: AvroUnion, value: unknown, path: string, depth: number): Buffer | string {
    const branches = [...type.branches.entries()];
    this.#budget.spend(branches.length);
    const wrapper = isObject(value) && Object.keys(value).length === 1 ? value : {};
    const attempts = [
      ...branches.map(([index, branch]) => ({ index, branch, item: member(wrapper, typeName(branch)) })),
      ...branches.map(([index, branch]) => ({ index, branch, item: value })),
    ];
    let reason: string | null = null;
    for (const { index, branch, item } of attempts) {
      if (item === undefined) continue;
      const bytes = this.encode(branch, item, path, depth);
      if (typeof bytes !== 'string') return Buffer.concat([zigzagVarint(index), bytes]);
      if (item !== value || !bytes.startsWith(`${path}: expected`)) reason ??= bytes;
    }
    return reason ?? mismatch(type, value, path);
  }
}
