/**
 * The building blocks of OpenWire's loose encoding. Each nested field names the types that it may hold, so no input can make the
 * decoder recurse.
 */
import type { DataReader, DataWriter } from './data.ts';

export interface Field<Value> {
  read(reader: DataReader): Value;
  /** `undefined` is written as zero, false or null. */
  write(writer: DataWriter, value: Value | undefined): void;
}

export type ValueOf<Of> = Of extends { read(reader: DataReader): infer Value } ? Value : never;
type Fields = Readonly<Record<string, Field<unknown>>>;
type Values<Of extends Fields> = { readonly [Name in keyof Of]: ValueOf<Of[Name]> };

/** Structures that have the same fields. A type byte precedes them. */
export interface Struct<Value> extends Field<Value> {
  readonly codes: Readonly<Record<string, number>>;
}

const integer = (size: 1 | 4): Field<number> => ({
  read: (reader) => reader.int(size),
  write: (writer, value = 0) => writer.int(size, value),
});

export const byte = integer(1);
export const int = integer(4);
export const long: Field<number> = {
  read: (reader) => reader.long(),
  write: (writer, value = 0) => writer.long(value),
};
export const flag: Field<boolean> = {
  read: (reader) => reader.int(1) !== 0,
  write: (writer, value) => writer.int(1, value === true ? 1 : 0),
};

export function optional<Value>(field: Field<Value>): Field<Value | null> {
  return {
    read: (reader) => (flag.read(reader) ? field.read(reader) : null),
    write(writer, value) {
      flag.write(writer, value != null);
      if (value != null) field.write(writer, value);
    },
  };
}

/** Encoded like an optional field. */
export function required<Value>(field: Field<Value>): Field<Value> {
  return {
    ...optional(field),
    read(reader) {
      if (!flag.read(reader)) reader.fail('a required field is null');
      return field.read(reader);
    },
  };
}

const text: Field<string> = { read: (reader) => reader.string(), write: (writer, value = '') => writer.string(value) };
export const string = optional(text);

/** Ids stay in memory for as long as what they name. */
const ID_LENGTH_MAX = 255;
export const id = required<string>({
  ...text,
  read(reader) {
    const value = reader.string();
    if (value.length > ID_LENGTH_MAX) reader.fail(`an id has more than ${ID_LENGTH_MAX} characters`);
    return value;
  },
});
export const name = required(text);

export const bytes = optional<Buffer>({
  read: (reader) => reader.bytes(reader.int(4)),
  write(writer, value = Buffer.alloc(0)) {
    writer.int(4, value.length);
    writer.bytes(value);
  },
});

export function constant(expected: string): Field<null> {
  return {
    read: (reader) =>
      reader.bytes(expected.length).toString() === expected ? null : reader.fail(`expected ${expected}`),
    write: (writer) => writer.bytes(Buffer.from(expected)),
  };
}

/** An array that only brokers in a network use. Its items are discarded. */
export function path(item: Field<unknown>): Field<null> {
  return optional<null>({
    read(reader) {
      for (let left = reader.int(2); left > 0 && reader.failure === null; left -= 1) item.read(reader);
      return null;
    },
    write: (writer) => writer.int(2, 0),
  });
}

/** Must be null. */
export function unsupported(what: string): Field<null> {
  return {
    read: (reader) => (flag.read(reader) ? reader.fail(`${what} are not supported`) : null),
    write: (writer) => flag.write(writer, false),
  };
}

export function record<Of extends Fields>(fields: Of): Field<Values<Of>> {
  const entries = Object.entries(fields);
  // Copying it gives every value one shape. Adding thirty properties one by one would make a dictionary.
  const blank = Object.fromEntries<unknown>(entries.map(([key]) => [key, null]));
  return {
    read(reader) {
      const value = { ...blank };
      for (const [key, field] of entries) value[key] = field.read(reader);
      return value as Values<Of>;
    },
    write(writer, value) {
      for (const [key, field] of entries) field.write(writer, value?.[key]);
    },
  };
}

export function struct<Kind extends string, Of extends Fields>(
  codes: Readonly<Record<Kind, number>>,
  fields: Of,
): Struct<{ readonly kind: Kind } & Values<Of>> {
  const kinds = new Map(Object.entries<number>(codes).map(([kind, code]) => [code, kind]));
  const kind: Field<string | null> = {
    read(reader) {
      const code = reader.int(1);
      return kinds.get(code) ?? reader.fail(`unexpected type ${code & 0xff}`);
    },
    write: (writer, value) => writer.int(1, codes[value as Kind]),
  };
  return { codes, ...(record({ kind, ...fields }) as Field<never>) };
}

type AnyStruct = Struct<{ readonly kind: string }>;

export function oneOf<Of extends readonly [AnyStruct, ...AnyStruct[]]>(...structs: Of): Field<ValueOf<Of[number]>> {
  const byKindOrCode = new Map<unknown, AnyStruct>(
    structs.flatMap((each) =>
      Object.entries(each.codes)
        .flat()
        .map((key) => [key, each] as const),
    ),
  );
  // The first one reports an unknown type.
  const find = (key: unknown): AnyStruct => byKindOrCode.get(key) ?? structs[0];
  const field: Field<{ readonly kind: string }> = {
    read: (reader) => find(reader.source[reader.at]).read(reader),
    write: (writer, value) => find(value?.kind).write(writer, value),
  };
  return field as Field<never>;
}
