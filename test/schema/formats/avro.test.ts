/** Avro schemas. `npm run task -- interop avro` compares many more with Apache Avro. */
import avsc from 'avsc';
import { describe, expect, it } from 'vitest';
import { attempt, bytesOf, parsed, reasonOf, valueOf } from './parsed.ts';

const record = (fields: readonly object[], more: object = {}): object => ({
  type: 'record',
  name: 'R',
  fields,
  ...more,
});
const field = (type: unknown, more: object = {}): object => record([{ name: 'a', type, ...more }]);
const symbols = (list: string, more: object = {}): object => ({
  type: 'enum',
  name: 'E',
  symbols: list.split(''),
  ...more,
});

describe('Avro text', () => {
  it('has one spelling, which keeps documentation, properties and exact defaults', () => {
    const text = `{ "z": 1, "fields": [{"default": 9223372036854775807, "type": {"type": "long"}, "name": "a", "doc": "d"},
      {"name": "b", "type": ["null", "n.R"]}], "name": "n.R", "y": 2, "type": "record" }`;
    const fields =
      '"fields":[{"name":"a","type":"long","doc":"d","default":9223372036854775807},{"name":"b","type":["null","R"]}]';
    expect(parsed('AVRO', text).canonical).toBe(`{"type":"record","name":"R","namespace":"n",${fields},"z":1,"y":2}`);
    expect(parsed('AVRO', text).normalized()).toBe(
      `{"type":"record","name":"R","namespace":"n",${fields},"y":2,"z":1}`,
    );
  });

  it('reports what old libraries let pass as a flaw, and does not count an invalid default', () => {
    const flawed = parsed('AVRO', field('int', { default: 'x' }));
    expect(flawed.flaw).toBe('invalid default of R.a: expected int, found "x"');
    expect(flawed.incompatibilities(parsed('AVRO', record([])))).toHaveLength(1);
    expect(parsed('AVRO', ['R'], [{ name: 'R', schema: flawed.canonical }]).flaw).toBeNull();
    expect(parsed('AVRO', { ...field(['null', 'my-app.R']), namespace: 'my-app' }).flaw).toContain('hyphen');
    for (const namespace of ['db.2024', 'größe'])
      expect(parsed('AVRO', { ...field(['null', `${namespace}.R`]), namespace }).flaw).toContain(namespace);
    for (const code of [field('int', { name: 'a; throw 1' }), record([], { name: 'a(){}' })])
      expect(parsed('AVRO', code).flaw).toContain('invalid name');
    expect(parsed('AVRO', field('R', { default: {} })).flaw).toContain('the default contains itself');
    expect(parsed('AVRO', field(['R', { type: 'map', values: 'int' }], { default: {} })).flaw).toBeNull();
    expect(parsed('AVRO', { type: 'enum', name: 'E', symbols: ['constructor'] }).flaw).toBeNull();
  });

  it('takes named types from references', () => {
    const schema = parsed(
      'AVRO',
      ['null', 'n.E'],
      [{ name: 'any', schema: JSON.stringify(symbols('XY', { namespace: 'n' })) }],
    );
    expect(schema.canonical).toBe('["null","n.E"]');
    expect(valueOf(schema.decode(bytesOf(schema.encode('"Y"'))))).toBe('{"n.E":"Y"}');
  });

  it.each([
    ['{', 'JSON'],
    [field('Missing'), 'undefined type name: Missing'],
    [field('constructor'), 'undefined type name'],
    [field(undefined), 'has no type'],
    [field(['int', 'int']), 'duplicate union branch'],
    [field('int', { name: 'a.b' }), 'invalid field name'],
    ['['.repeat(101) + ']'.repeat(101), 'levels deep'],
    [record([], { doc: 'x'.repeat(2 ** 20) }), 'the limit is 1048576'],
  ])('refuses bad schema %#', (schema, reason) => {
    expect(reasonOf(attempt('AVRO', schema))).toContain(reason);
  });
});

describe('Avro compatibility', () => {
  it.each([
    [field('int'), field(['null', 'double']), ''],
    [record([]), field(['null', 'int'], { default: 1 }), ''],
    [field('int'), record([{ name: 'b', aliases: ['a'], type: 'long' }], { name: 'S', aliases: ['R'] }), ''],
    [symbols('XY'), symbols('X', { default: 'X' }), ''],
    [field(['null', 'R']), field(['null', 'R', 'int']), ''],
    [record([]), field('int'), "R.a: the reader's field has no default, and the writer lacks it"],
    [field(['null', 'int']), field('int'), "R.a: the reader's type int cannot read the writer's type null"],
    [symbols('XYZ'), symbols('X'), "E: the reader's enum E has no default and lacks Y, Z"],
    [record([]), record([], { name: 'S' }), "S: the reader's record S has neither the name nor the alias R"],
  ])('pair %#', (writer, reader, reason) => {
    expect(parsed('AVRO', reader).incompatibilities(parsed('AVRO', writer)).join()).toBe(reason);
  });

  it('refuses another format', () => {
    expect(parsed('AVRO', '"int"').incompatibilities(parsed('JSON', {}))).toEqual([
      "the reader's schema type is AVRO and the writer's is JSON",
    ]);
  });
});

describe('Avro records', () => {
  it("are avsc's bytes and JSON", () => {
    const types = [
      'null',
      'boolean',
      'int',
      'long',
      'double',
      'bytes',
      'string',
      symbols('XY'),
      { type: 'fixed', name: 'F', size: 2 },
    ];
    const json = field({ type: 'map', values: { type: 'array', items: [...types, 'R'] } });
    const items =
      '[null,{"boolean":true},{"int":-2147483648},{"long":300},{"double":0.1},{"bytes":"ÿ"},{"string":"é"},{"E":"Y"},{"F":"ab"}';
    const text = `{"a":{"k":${items},{"R":{"a":{}}}]}}`;
    const library = avsc.Type.forSchema(json as avsc.Schema, { wrapUnions: true });
    const bytes = library.toBuffer(library.fromString(text));
    expect(bytesOf(parsed('AVRO', json).encode(text))).toEqual(bytes);
    expect(valueOf(parsed('AVRO', json).decode(bytes))).toBe(text);
  });

  it.each([
    ['"long"', '-9223372036854775808', '-9223372036854775808'],
    ['"float"', '0.1', '0.1'],
    ['"double"', '"NaN"', '"NaN"'],
    ['"bytes"', '"ab"', '"ab"'],
    [field(['null', 'string']), '{"a":"plain"}', '{"a":{"string":"plain"}}'],
    [field('int', { default: 7 }), '{}', '{"a":7}'],
  ])('%j turns %s into %s', (schema, json, back) => {
    expect(valueOf(parsed('AVRO', schema).decode(bytesOf(parsed('AVRO', schema).encode(json))))).toBe(back);
  });

  it.each([
    ['{"a":2147483648}', 'R.a: expected null or int, found 2147483648'],
    ['{"a":1,"b":2}', 'R: R has no field b'],
    ['{}', 'R.a: the field is missing and has no default'],
  ])('refuse %s', (json, reason) => {
    expect(reasonOf(parsed('AVRO', field(['null', 'int'])).encode(json))).toBe(reason);
  });

  it.each([
    [{ type: 'array', items: 'null' }, 'feffffffffffff01', 'too many steps'],
    [field('R'), '', 'levels deep'],
    ['"string"', '0a61', 'ends too early'],
    ['"int"', '0202', '1 bytes follow the value'],
    [['int'], '0202', 'not a valid index'],
  ])('of %j are refused if they are %s', (schema, hex, reason) => {
    expect(reasonOf(parsed('AVRO', schema).decode(Buffer.from(hex, 'hex')))).toContain(reason);
  });
});
