/** Reads and writes the composite types of spec.ts as plain objects. A field that is absent is null. */
import { malformed } from './decoder.ts';
import type { Decoder } from './decoder.ts';
import type { Encoder } from './encoder.ts';
import { COMPOSITES, DESCRIPTOR_CODES } from './spec.ts';
import { Code, fieldsOf, mapOf, numberOf, symbol, textOf, timestamp, typedOf, ulong } from './values.ts';
import type { Fault, Fields, Value } from './values.ts';

interface FieldTypes<Nested> {
  readonly any: Value;
  readonly binary: Buffer;
  readonly boolean: boolean;
  readonly composite: Nested;
  readonly fields: Fields;
  readonly string: string;
  readonly symbol: string;
  readonly symbols: readonly string[];
  readonly timestamp: number;
  readonly ubyte: number;
  readonly uint: number;
  readonly ulong: number;
  /** It is written as a binary, and always read as null. */
  readonly unread: Buffer;
  readonly ushort: number;
}

interface ReadTypes extends FieldTypes<AnyComposite> {}
interface WrittenTypes extends FieldTypes<Draft> {}

type FieldType = keyof ReadTypes;
export type Kind = keyof typeof COMPOSITES;
type Declared<K extends Kind> = (typeof COMPOSITES)[K][1];
type TypeOf<Text, Types extends FieldTypes<unknown>> = Text extends `${infer Type extends FieldType}!`
  ? Types[Type]
  : Types[Text & FieldType] | null;

export type Composite<K extends Kind> = { readonly kind: K } & {
  readonly [Name in keyof Declared<K>]: TypeOf<Declared<K>[Name], ReadTypes>;
};
export type DraftOf<K extends Kind> = { readonly kind: K } & {
  readonly [Name in keyof Declared<K>]?: TypeOf<Declared<K>[Name], WrittenTypes> | undefined;
};
export type AnyComposite = { [K in Kind]: Composite<K> }[Kind];
export type Draft = { [K in Kind]: DraftOf<K> }[Kind];

interface Layout {
  readonly kind: string;
  readonly code: number;
  readonly fields: readonly { readonly name: string; readonly type: FieldType }[];
  readonly mandatory: readonly string[];
  /** Copying it gives all objects of a kind one shape. */
  readonly blank: Readonly<Record<string, unknown>>;
}

const LAYOUTS = Object.entries(COMPOSITES).map(([kind, [code, declared]]): Layout => {
  const entries = Object.entries<string>(declared);
  return {
    kind,
    code,
    fields: entries.map(([name, type]) => ({ name, type: type.replace('!', '') as FieldType })),
    mandatory: entries.flatMap(([name, type]) => (type.endsWith('!') ? name : [])),
    blank: Object.fromEntries([['kind', kind], ...entries.map(([name]) => [name, null])]) as Layout['blank'],
  };
});
const BY_CODE = new Map(LAYOUTS.map((layout) => [layout.code, layout]));
const BY_KIND = Object.fromEntries(LAYOUTS.map((layout) => [layout.kind, layout])) as Record<Kind, Layout>;
const UNSIGNED_MAX = { ubyte: 0xff, ushort: 0xffff, uint: 0xffff_ffff, ulong: Infinity };

/** Reads what starts a described value, and returns its code. */
export function readDescriptor(decoder: Decoder): number {
  if (decoder.octet() !== Code.described) throw malformed('expected a described value');
  const format = decoder.octet();
  if (format === Code.smallUlong) return decoder.octet();
  const descriptor = decoder.valueOf(format, 0);
  return numberOf(descriptor) ?? DESCRIPTOR_CODES.get(textOf(descriptor) ?? '') ?? -1;
}

function symbolsOf(value: Value): readonly string[] | null {
  const typed = typedOf(value);
  const items = (typed?.type === 'array' || typed?.type === 'list' ? typed.value : [value]).map(textOf);
  return items.every((item) => item !== null) ? items : null;
}

/** Null if the value has another type. */
function fieldOf(type: Exclude<FieldType, 'composite' | 'unread'>, value: Value): unknown {
  switch (type) {
    case 'any':
      return value;
    case 'binary':
      return typedOf(value)?.type === 'binary' ? typedOf(value)?.value : null;
    case 'boolean':
      return typeof value === 'boolean' ? value : null;
    case 'fields':
      return fieldsOf(value);
    case 'string':
    case 'symbol':
      return textOf(value);
    case 'symbols':
      return symbolsOf(value);
    case 'timestamp':
      return typedOf(value)?.type === 'timestamp' ? numberOf(value) : null;
    case 'ubyte':
    case 'ushort':
    case 'uint':
    case 'ulong': {
      const number = numberOf(value) ?? -1;
      return Number.isInteger(number) && number >= 0 && number <= UNSIGNED_MAX[type] ? number : null;
    }
  }
}

function readField(decoder: Decoder, layout: Layout, { name, type }: Layout['fields'][number], depth: number): unknown {
  if (type === 'unread') return (decoder.skip(), null);
  if (type === 'composite' && decoder.buffer[decoder.at] !== Code.null) return readComposite(decoder, depth + 1);
  const code = decoder.octet();
  if (code === Code.null || type === 'composite') return null;
  if (type === 'uint') {
    if (code === Code.uint0) return 0;
    if (code === Code.smallUint) return decoder.octet();
    if (code === Code.uint) return decoder.uint32();
  }
  const field = fieldOf(type, decoder.valueOf(code, depth + 1));
  if (field === null) throw malformed(`the field ${name} of ${layout.kind} is not of the type ${type}`);
  return field;
}

export function readComposite(decoder: Decoder, depth = 0, descriptor = readDescriptor(decoder)): AnyComposite {
  const layout = BY_CODE.get(descriptor);
  if (layout === undefined) throw malformed(`unknown descriptor 0x${descriptor.toString(16)}`);
  decoder.count(depth);
  const composite = { ...layout.blank };
  const code = decoder.octet();
  if (code !== Code.list0) {
    if (code !== Code.list8 && code !== Code.list) throw malformed(`${layout.kind} is not a list`);
    const outer = decoder.enter(code);
    let left = decoder.size(code);
    for (const field of layout.fields) {
      if (left-- === 0) break;
      const value = readField(decoder, layout, field, depth);
      if (value !== null) composite[field.name] = value;
    }
    decoder.leave(outer);
  }
  for (const name of layout.mandatory)
    if (composite[name] === null) throw malformed(`${layout.kind} lacks its field ${name}`);
  return composite as AnyComposite;
}

function valueOfField(type: Exclude<FieldType, 'composite'>, field: unknown): Value {
  switch (type) {
    case 'any':
    case 'boolean':
    case 'string':
      return field as Value;
    case 'binary':
    case 'unread':
      return { type: 'binary', value: field as Buffer };
    case 'fields':
      return mapOf(field as Fields, symbol);
    case 'symbol':
      return symbol(field as string);
    case 'symbols':
      return (field as string[]).length === 0 ? null : { type: 'array', value: (field as string[]).map(symbol) };
    case 'timestamp':
      return timestamp(field as number);
    case 'ulong':
      return ulong(Math.min(field as number, Number.MAX_SAFE_INTEGER));
    case 'ubyte':
    case 'ushort':
    case 'uint':
      return { type, value: field as number };
  }
}

export function writeComposite(encoder: Encoder, draft: Draft): void {
  const { code, fields } = BY_KIND[draft.kind];
  const given = draft as Readonly<Record<string, unknown>>;
  const count = fields.findLastIndex(({ name }) => given[name] != null) + 1;
  encoder.descriptor(code);
  encoder.octet(count === 0 ? Code.list0 : Code.list);
  if (count === 0) return;
  const mark = encoder.begin();
  for (const { name, type } of fields.slice(0, count)) {
    const field = given[name];
    if (field == null) encoder.octet(Code.null);
    else if (type === 'composite') writeComposite(encoder, field as Draft);
    else encoder.value(valueOfField(type, field));
  }
  encoder.end(mark, count);
}

/** So that a frame with an error fits the smallest frame size, 512 bytes, unless the client has allowed more. */
export function errorOf(fault: Fault | null, frameBytesMax: number): DraftOf<'error'> | null {
  if (fault === null) return null;
  const description = fault.message.slice(0, frameBytesMax < 4096 ? 100 : 1000);
  const info = frameBytesMax < 4096 ? null : fault.info;
  return { kind: 'error', condition: `amqp:${fault.condition}`, description, info };
}
