/** The property filters of "AMQP Filter Expressions", which RabbitMQ offers on streams. All fields of a filter must match. */
import type { Sections } from './codec/sections.ts';
import { COMPOSITES } from './codec/spec.ts';
import { Fault, fieldsOf, numberOf, textOf, typedOf } from './codec/values.ts';
import type { Value } from './codec/values.ts';
import { quoted } from './faults.ts';

export type PropertyFilter = (sections: Sections) => boolean;

const FIELDS_MAX = 16;

/** What a value is compared by. Numbers of different types may be equal. */
function comparable(value: unknown): unknown {
  const typed = Buffer.isBuffer(value) || typeof value !== 'object' ? null : typedOf(value as Value);
  const inner = typed === null ? value : typed.value;
  if (typeof inner === 'bigint') return Number.isSafeInteger(Number(inner)) ? numberOf(typed) : inner;
  return inner;
}

/** Null if the value cannot be compared. `&p:` asks for a prefix, `&s:` for a suffix, and `&&` for a text that starts with `&`. */
function matcherOf(wanted: Value): ((actual: unknown) => boolean) | null {
  const text = textOf(wanted);
  if (text?.startsWith('&p:') === true)
    return (actual) => typeof actual === 'string' && actual.startsWith(text.slice(3));
  if (text?.startsWith('&s:') === true) return (actual) => typeof actual === 'string' && actual.endsWith(text.slice(3));
  if (text?.startsWith('&') === true) return text.startsWith('&&') ? (actual) => actual === text.slice(1) : null;
  const expected = comparable(wanted);
  if (expected === null) return (actual) => actual !== undefined;
  if (Buffer.isBuffer(expected)) return (actual) => Buffer.isBuffer(actual) && actual.equals(expected);
  return typeof expected === 'object' ? null : (actual) => actual === expected;
}

export function compilePropertyFilter(
  given: Value,
  section: 'properties' | 'applicationProperties',
): PropertyFilter | Fault {
  const fields = fieldsOf(given);
  if (fields === null || fields.size > FIELDS_MAX)
    return new Fault('invalid-field', `a property filter must be a map of at most ${FIELDS_MAX} fields`);
  const tests: PropertyFilter[] = [];
  for (const [name, wanted] of fields) {
    const matches = matcherOf(wanted);
    const field = name.replaceAll(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
    if (matches === null || (section === 'properties' && !Object.hasOwn(COMPOSITES.properties[1], field)))
      return new Fault('invalid-field', `a property filter cannot compare ${quoted(name)} with that value`);
    const read = ({ properties, applicationProperties }: Sections): unknown =>
      section === 'properties'
        ? ((properties as Readonly<Record<string, unknown>> | null)?.[field] ?? undefined)
        : applicationProperties?.get(name);
    tests.push((sections) => matches(comparable(read(sections))));
  }
  return (sections) => tests.every((test) => test(sections));
}
