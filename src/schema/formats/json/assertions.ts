/** Checks a case of the writer against those keywords of the reader that hold no subschema. For one scalar value, it is exact. */
import { allowsKind } from './cases.ts';
import type { Case } from './cases.ts';
import type { Assertions, SchemaNode } from './node.ts';

export type PatternTest = (pattern: string, text: string) => boolean;

type Size = 'Length' | 'Items' | 'Properties';

const SIZES: Readonly<Record<string, Size>> = { string: 'Length', array: 'Items', object: 'Properties' };

const stated = <Keyword extends keyof Assertions>(
  { nodes }: Case,
  keyword: Keyword,
): NonNullable<Assertions[Keyword]>[] =>
  nodes.flatMap(({ assertions }) => (assertions[keyword] === undefined ? [] : [assertions[keyword]])) as NonNullable<
    Assertions[Keyword]
  >[];

export const requiredBy = (writer: Case): ReadonlySet<string> => new Set(stated(writer, 'required').flat());

export function sizeRange(writer: Case, size: Size): readonly [least: number, most: number] {
  const value = writer.only?.value;
  if (value !== undefined) {
    const { length } = typeof value === 'string' ? Array.from(value) : Object.keys(value as object);
    return [length, length];
  }
  const least = Math.max(size === 'Properties' ? requiredBy(writer).size : 0, ...stated(writer, `min${size}`));
  return [least, Math.min(...stated(writer, `max${size}`))];
}

/** Whether the case lies above `limit`, or with the sign -1 below it. */
function isBeyond(writer: Case, sign: 1 | -1, limit: number, strictly: boolean): boolean {
  const passes = (bound: number): boolean => (strictly ? sign * bound > sign * limit : sign * bound >= sign * limit);
  if (writer.only !== undefined) return passes(writer.only.value as number);
  const isInteger = writer.kind === 'integer';
  return (
    stated(writer, sign === 1 ? 'minimum' : 'maximum').some((bound) =>
      passes(isInteger ? sign * Math.ceil(sign * bound) : bound),
    ) ||
    stated(writer, sign === 1 ? 'exclusiveMinimum' : 'exclusiveMaximum').some(
      (bound) => sign * bound >= sign * limit || (isInteger && passes(sign * (Math.floor(sign * bound) + 1))),
    )
  );
}

/** Decimal fractions are not exact as doubles, so the remainder does not show that an integer is a multiple of 0.01. */
function isMultiple(writer: Case, factor: number): boolean {
  if (writer.only !== undefined) return Number.isInteger((writer.only.value as number) / factor);
  const factors = [...stated(writer, 'multipleOf'), ...(writer.kind === 'integer' ? [1] : [])];
  return factors.some((each) => each % factor === 0 || (Number.isInteger(each) && /^0\.0*1$/.test(String(factor))));
}

function* numberReasons(reader: Assertions, writer: Case): Iterable<string> {
  const bounds = [
    ['minimum', 1, false],
    ['exclusiveMinimum', 1, true],
    ['maximum', -1, false],
    ['exclusiveMaximum', -1, true],
  ] as const;
  for (const [keyword, sign, strictly] of bounds)
    if (reader[keyword] !== undefined && !isBeyond(writer, sign, reader[keyword], strictly))
      yield `the reader's ${keyword} ${reader[keyword]} excludes numbers that the writer allows`;
  if (reader.multipleOf !== undefined && !isMultiple(writer, reader.multipleOf))
    yield `the reader's multipleOf ${reader.multipleOf} excludes numbers that the writer allows`;
}

function* ownReasons({ assertions: reader }: SchemaNode, writer: Case, test: PatternTest): Iterable<string> {
  const { kind, only } = writer;
  if (kind === 'integer' || kind === 'number') yield* numberReasons(reader, writer);
  const size = SIZES[kind];
  if (size === undefined) return;
  const [least, most] = sizeRange(writer, size);
  if (least < (reader[`min${size}`] ?? 0))
    yield `the reader's min${size} ${reader[`min${size}`]} is above the writer's`;
  if (most > (reader[`max${size}`] ?? Infinity))
    yield `the reader's max${size} ${reader[`max${size}`]} is below the writer's`;
  if (kind === 'string' && reader.pattern !== undefined) {
    if (only !== undefined && !test(reader.pattern, only.value as string))
      yield `the reader's pattern excludes the writer's ${only.key}`;
    if (only === undefined && !stated(writer, 'pattern').includes(reader.pattern))
      yield `the reader's pattern ${reader.pattern} is not the writer's, and patterns cannot be compared`;
  }
  if (kind === 'array' && reader.uniqueItems === true && most > 1 && !stated(writer, 'uniqueItems').includes(true))
    yield 'the reader requires unique items, and the writer does not';
  if (kind !== 'object') return;
  const required = requiredBy(writer);
  for (const name of reader.required ?? [])
    if (!required.has(name)) yield `the reader requires the property ${name}, and the writer does not`;
}

export function assertionReasons(reader: SchemaNode, writer: Case, test: PatternTest): readonly string[] {
  const { kind, only } = writer;
  if (reader.values?.size === 0) return ['the reader allows no value here, and the writer does'];
  if (!allowsKind(reader, kind))
    return [`the reader's type ${[reader.assertions.type].flat().join(' or ')} excludes the writer's ${kind}`];
  if (reader.values !== null && !reader.values.has(only?.key ?? ''))
    return [`the reader's enum or const lacks ${only?.key ?? `values of type ${kind}`}, which the writer allows`];
  return [...ownReasons(reader, writer, test)];
}
