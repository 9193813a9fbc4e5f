/** JSON Schemas: drafts, references, the usual changes, and limits. `json.property.slow.test.ts` checks soundness. */
import { describe, expect, it } from 'vitest';
import { attempt, bytesOf, parsed, reasonOf, valueOf } from './parsed.ts';

const [STRING, INTEGER] = [{ type: 'string' }, { type: 'integer' }];
const MODERN = { $schema: 'https://json-schema.org/draft/2020-12/schema' };
const open = (properties: object, more: object = {}): object => ({ type: 'object', properties, ...more });
const closed = (properties: object, more: object = {}): object =>
  open(properties, { additionalProperties: false, ...more });
const event = (kind: string, more: object = {}): object =>
  open({ kind: { const: kind }, ...more }, { required: ['kind'] });
const tree = (value: object): object => closed({ value, children: { type: 'array', items: { $ref: '#' } } });
const reasons = (writer: object, reader: object): string =>
  parsed('JSON', reader).incompatibilities(parsed('JSON', writer)).join('\n');

describe('JSON Schema text', () => {
  it('loses its layout, and when normalized its order', () => {
    const schema = parsed('JSON', '{ "type": "integer",\n "maximum": 9223372036854775807 }');
    expect(schema.canonical).toBe('{"type":"integer","maximum":9223372036854775807}');
    expect(schema.normalized()).toBe('{"maximum":9223372036854775807,"type":"integer"}');
  });

  it.each([
    [open({ a: { type: 'text' } }), '#/properties/a/type must be equal to one of the allowed values: array, boolean'],
    [{ items: 1 }, '#/items must be an object or a boolean'],
    [{ required: true }, '#/required must be array'],
    [{ anyOf: [] }, '#/anyOf must NOT have fewer than 1 items'],
    [{ $ref: 'other.json' }, 'neither in the schema nor among its references'],
    [{ $ref: '#/constructor' }, 'neither in the schema'],
    [{ anyOf: [{ $ref: '#' }] }, 'leads back to itself'],
    [{ $schema: 'http://json-schema.org/draft-03/schema#' }, 'draft 3 is not supported'],
    [{ ...MODERN, $dynamicRef: '#a' }, '$dynamicRef is not supported'],
  ])('refuses %j', (schema, reason) => {
    expect(reasonOf(attempt('JSON', schema))).toContain(reason);
  });
});

describe('JSON Schema records', () => {
  const references = [
    { name: 'count.json', schema: JSON.stringify({ definitions: { 'a/b': INTEGER } }) },
    { name: 'id', schema: JSON.stringify({ $id: 'https://example.com/id.json', ...INTEGER }) },
  ];

  it.each([
    [{ $ref: 'count.json#/definitions/a~1b' }, '1', '"a"', '# must be integer'],
    [{ $id: 'https://example.com/root.json', items: { $ref: 'id.json' } }, '[1]', '["a"]', '#/0 must be integer'],
    [{ ...MODERN, $ref: '#n', $defs: { n: { $anchor: 'n', ...INTEGER } }, minimum: 1 }, '1', '0', '>= 1'],
    [{ $ref: '#/x/n', x: { n: INTEGER }, minimum: 1 }, '0', '0.5', 'integer'],
    [{ $schema: 'http://json-schema.org/draft-04/schema#', minimum: 1, exclusiveMinimum: true }, '2', '1', '> 1'],
    [{ items: [STRING], additionalItems: false }, '["a"]', '["a",1]', 'more than 1 items'],
    [{ dependencies: { a: ['b'] } }, '{"a":1,"b":1}', '{"a":1}', 'must have property b'],
    [{ uniqueItems: true }, '[1,"1"]', '[{"a":1,"b":2},{"b":2,"a":1}]', 'unique items'],
    [{ pattern: '\\u00e9$' }, '"café"', '"cafe"', 'must match pattern'],
    [{ multipleOf: 0.01 }, '0.07', '0.075', 'multiple of 0.01'],
    [tree({ enum: [1] }), '{"children":[{"value":1}]}', '{"children":[{"other":1}]}', 'additional properties: other'],
  ])('%j accepts %s and refuses %s', (json, valid, invalid, reason) => {
    const schema = parsed('JSON', json, references);
    expect(valueOf(schema.decode(bytesOf(schema.encode(` ${valid}`))))).toBe(valid);
    expect(reasonOf(schema.encode(invalid))).toContain(reason);
  });

  it('validates wide objects', () => {
    const schema = parsed(
      'JSON',
      closed(Object.fromEntries(Array.from({ length: 2000 }, (_, at) => [`p${at}`, STRING]))),
    );
    expect(schema.encode('{"p1999":"a"}').ok).toBe(true);
    expect(reasonOf(schema.encode('{"p1999":1}'))).toBe('#/p1999 must be string');
    expect(reasonOf(schema.encode('{"other":1}'))).toContain('additional properties');
  });

  it('bounds the code that is generated for validation', () => {
    const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `p${at}`);
    const wide = open(Object.fromEntries(names(500).map((name) => [name, STRING])));
    const long = 'x'.repeat(100_000);
    for (const schema of [
      open({ [long]: wide }),
      { dependencies: { a: names(9000) } },
      {
        ...MODERN,
        $defs: { wide },
        anyOf: names(600).map(() => ({ $ref: '#/$defs/wide' })),
        unevaluatedProperties: false,
      },
    ])
      expect(reasonOf(parsed('JSON', schema).encode('{}'))).toContain('compiling the schema takes too many steps');
    expect(parsed('JSON', open({ [long]: STRING })).encode('{}').ok).toBe(true);
  });

  it('bounds the work of patterns and of shared subschemas', () => {
    expect(reasonOf(parsed('JSON', { pattern: '^(a+)+$' }).encode(`"${'a'.repeat(100)}!"`))).toContain(
      'must match pattern',
    );
    expect(reasonOf(parsed('JSON', { pattern: '(?=a)' }).encode('"a"'))).toContain('is not RE2');
    const doubling = (last: object): object => {
      const levels = Array.from({ length: 40 }, (_, at) => ({
        allOf: [{ $ref: `#/levels/${at + 1}` }, { $ref: `#/levels/${at + 1}` }],
      }));
      return { $ref: '#/levels/0', levels: [...levels, last] };
    };
    expect(reasonOf(parsed('JSON', doubling(INTEGER)).encode('1'))).toContain('too many steps');
    expect(reasons(INTEGER, doubling({ type: 'number' }))).toContain('cannot be judged');
  });

  it.each([
    ['too many steps', `[${'1,'.repeat(1_000_000)}`],
    ['nested more than 100 levels', '['.repeat(101)],
    ['too many characters', ' '.repeat(2 ** 24 + 1)],
  ])('refuses a record for "%s" before it is parsed', (reason, text) => {
    expect(reasonOf(parsed('JSON', {}).decode(Buffer.from(text)))).toContain(reason);
  });

  it('does not count or change what is inside a string', () => {
    const text = JSON.stringify(['\\', `" ${'[ '.repeat(101)}`]);
    expect(parsed('JSON', {}).decode(Buffer.from(` ${text.replace(',', ' ,\n')}`))).toEqual({ ok: true, value: text });
  });
});

describe('JSON Schema compatibility', () => {
  it('follows a long chain of references', () => {
    const links = Array.from({ length: 140 }, (_, at) => open({ next: { $ref: `#/chain/${at + 1}` } }));
    const chain = (last: object): object => ({ $ref: '#/chain/0', chain: [...links, last] });
    expect(reasons(chain(INTEGER), chain({ type: 'number' }))).toBe('');
  });

  it.each([
    [closed({ a: STRING }), closed({ a: STRING, b: INTEGER })],
    [open({ a: STRING, b: INTEGER }), open({ a: { ...STRING, description: 'text' } })],
    [open({}, { additionalProperties: STRING }), open({ a: STRING }, { additionalProperties: STRING })],
    [open({ a: STRING }, { required: ['a'] }), open({ a: { type: ['string', 'null'] } })],
    [
      { ...INTEGER, exclusiveMinimum: 0, multipleOf: 4 },
      { type: 'number', minimum: 1, multipleOf: 2 },
    ],
    [{ enum: ['a'] }, { ...STRING, enum: ['a', 'b'], pattern: '^[ab]$' }],
    [tree(INTEGER), tree({ type: 'number' })],
    [closed({ a: STRING }), { oneOf: [{ type: 'null' }, closed({ a: STRING, b: STRING })] }],
    [
      { oneOf: [event('a'), event('b', { x: INTEGER })] },
      { oneOf: [event('c'), event('a'), event('b', { x: { type: 'number' } })] },
    ],
    [
      { oneOf: [open({ a: STRING }), open({ b: STRING })] },
      { oneOf: [open({ a: STRING }), open({ b: STRING }), STRING] },
    ],
    [{ ...MODERN, ...open({}, { unevaluatedProperties: false }) }, closed({ a: STRING })],
    [open({}, { patternProperties: { '^x': STRING } }), open({ x1: STRING })],
  ])('%j is read by %j', (writer, reader) => {
    expect(reasons(writer, reader)).toBe('');
  });

  it.each([
    [open({}), open({ a: STRING }), '#/a: the reader adds this property, but the writer allows any value in it'],
    [closed({ a: STRING }), closed({}), '#/a: the reader allows no value here'],
    [open({}), closed({}), "#/*: the reader's additionalProperties excludes"],
    [closed({ a: STRING }), closed({ a: STRING }, { required: ['a'] }), 'requires the property a'],
    [tree({ type: 'number' }), tree(INTEGER), "#/value: the reader's type integer excludes the writer's number"],
    [{ enum: ['a', 'b'] }, { enum: ['a'] }, 'lacks "b"'],
    [{ pattern: 'a' }, { pattern: 'a|b' }, 'patterns cannot be compared'],
    [open({ a: STRING }), { oneOf: [open({ a: STRING }), open({ b: STRING })] }, 'may match several branches'],
    [{ contains: STRING }, { contains: {} }, 'cannot be judged'],
  ])('%j is not read by %j', (writer, reader, reason) => {
    expect(reasons(writer, reader)).toContain(reason);
  });
});
