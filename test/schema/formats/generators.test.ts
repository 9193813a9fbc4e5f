/** What other tools write, and what other registries hold. */
import { expect, it } from 'vitest';
import { attempt, bytesOf, parsed, valueOf } from './parsed.ts';

it('skips the comments of an Avro file, but not what looks like one in a string', () => {
  const plain = String.raw`{"type":"fixed","name":"F","doc":"\" http://a /* b */","size":1}`;
  expect(parsed('AVRO', `/* "licence\n */${plain.replace(',', ', // a "name\r\n')}// end`).canonical).toBe(plain);
  expect(attempt('AVRO', `${plain} /* open`).ok).toBe(false);
});

it.each(['com.example.Outer$', '3pl.public', 'erp.Order Details', 'a..b', 'a.'])(
  'reads records in the Avro namespace %s',
  (namespace) => {
    const colour = { type: 'enum', name: 'E', symbols: ['GRÜN', '1 st'], default: 'GRÜN' };
    const fields = [
      { name: 'a', type: colour },
      { name: '2 b', type: `${namespace}.E` },
    ];
    const schema = parsed('AVRO', { type: 'record', name: 'R', namespace, fields });
    const value = '{"a":"GRÜN","2 b":"1 st"}';
    expect(schema.flaw).toContain(namespace);
    expect(valueOf(parsed('AVRO', schema.canonical).decode(bytesOf(schema.encode(value))))).toBe(value);
  },
);

it.each(['', 'import "google/protobuf/descriptor.proto";'])(
  'knows the standard options of current Protobuf: %s',
  (head) => {
    const option = 'feature_support = { edition_removed: EDITION_UNSTABLE, removal_error: "gone" }';
    const schema = parsed('PROTOBUF', `${head} message M { optional bool a = 1 [${option}]; }`);
    expect(parsed('PROTOBUF', schema.serialized()).canonical).toMatch(/EDITION_UNSTABLE.*removal_error: "gone"/);
  },
);

it('lets a member of a union with an optional tag gain a property, unless an old value would then match twice', () => {
  const closed = (properties: object): object => ({ type: 'object', additionalProperties: false, properties });
  const pets = (cat: object, home: object = {}) => {
    const member = (kind: string, more: object): object =>
      closed({ kind: { const: kind }, home: { $ref: '#/$defs/home' }, ...more });
    const $defs = { cat: member('cat', cat), dog: member('dog', { barks: true }), home: closed(home) };
    return parsed('JSON', { $defs, oneOf: [{ $ref: '#/$defs/cat' }, { $ref: '#/$defs/dog' }] });
  };
  expect(pets({ age: { type: 'integer' } }).incompatibilities(pets({}))).toEqual([]);
  expect(pets({}, { city: true }).incompatibilities(pets({}))).toEqual([]);
  expect([pets({}), pets({ barks: true })].map((each) => each.encode('{"barks":1}').ok)).toEqual([true, false]);
  expect(pets({ barks: true }).incompatibilities(pets({}))).toEqual([expect.stringContaining('several branches')]);
});
