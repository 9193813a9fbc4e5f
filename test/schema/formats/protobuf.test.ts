/** Protobuf schemas. Each fixture `NAME.protoc.base64` is the FileDescriptorProto that protoc wrote for `NAME.proto`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import descriptor from 'protobufjs/ext/descriptor.js';
import { describe, expect, it } from 'vitest';
import { attempt, bytesOf, parsed, reasonOf, valueOf } from './parsed.ts';

const fixture = (name: string): string => readFileSync(join(import.meta.dirname, 'fixtures', name), 'utf8');
const proto3 = (body: string): string => `syntax = "proto3"; ${body}`;
const fields = (body: string): string => proto3(`enum E { A = 0; } message N {} message O {} message M { ${body} }`);
const described = (base64: string): unknown =>
  descriptor.FileDescriptorProto.decode(Buffer.from(base64, 'base64')).toJSON();

describe('Protobuf text and descriptors', () => {
  it('keeps the values of a Struct that is the registered file itself', () => {
    const schema = parsed(
      'PROTOBUF',
      proto3(`package google.protobuf; message Struct { map<string, Value> fields = 1; }
        message Value { oneof kind { double number_value = 2; ListValue list_value = 6; } }
        message ListValue { repeated Value values = 1; }`),
    );
    const bytes = bytesOf(schema.encode('{"a":[1]}'));
    expect(bytes.toString('hex')).toBe('000a120a0161120d320b0a0911000000000000f03f');
    expect(valueOf(schema.decode(bytes))).toBe('{"a":[1]}');
  });

  it("keeps an option whose import is missing, as in Kafka Connect's schemas, in the text only", () => {
    const annotated = (type: string) =>
      parsed(
        'PROTOBUF',
        fields(`int32 a = 1 [(confluent.field_meta) = { params: [{ key: "t", value: "${type}" }] }];`),
      );
    const schema = annotated('int16');
    for (const text of [schema.canonical, schema.normalized()]) expect(text).toContain('int16');
    expect(parsed('PROTOBUF', schema.normalized()).normalized()).toBe(schema.normalized());
    expect(schema.serialized()).toBe(parsed('PROTOBUF', fields('int32 a = 1;')).serialized());
    expect(annotated('int8').incompatibilities(schema)).toEqual([]);
    expect(valueOf(schema.decode(bytesOf(schema.encode('{"a":1}', 'M'))))).toBe('{"a":1}');
  });

  it.each(['order', 'legacy', 'edition'])(
    '%s means the same in both forms, and is described as protoc does',
    (name) => {
      const [text, binary] = [
        parsed('PROTOBUF', fixture(`${name}.proto`)),
        parsed('PROTOBUF', fixture(`${name}.protoc.base64`)),
      ];
      expect(described(text.serialized(`${name}.proto`))).toEqual(described(fixture(`${name}.protoc.base64`)));
      expect(text.normalized()).toBe(binary.normalized());
      for (const schema of [text, binary]) {
        expect(parsed('PROTOBUF', schema.canonical).canonical).toBe(schema.canonical);
        expect(parsed('PROTOBUF', schema.normalized()).normalized()).toBe(schema.normalized());
        expect(parsed('PROTOBUF', schema.serialized()).normalized()).toBe(schema.normalized());
      }
      expect(text.incompatibilities(binary)).toEqual([]);
    },
  );

  it('keeps custom options, with exact integers', () => {
    const { canonical } = parsed('PROTOBUF', fixture('order.protoc.base64'));
    expect(canonical).toContain('(shop.v1.weights) = 18446744073709551615');
    expect(canonical).toContain('(confluent.field_meta) = { params { key: "a" value: "b" } tags: "PII" tags: "x" }');
  });

  it('ignores layout and comments, and normalizes the order of fields', () => {
    const schema = parsed('PROTOBUF', proto3('message M{/* b */int32 b=2;M a=1;}'));
    expect(schema.canonical).toBe('syntax = "proto3";\n\nmessage M {\n  int32 b = 2;\n  M a = 1;\n}\n');
    expect(schema.normalized()).toBe('syntax = "proto3";\n\nmessage M {\n  .M a = 1;\n  int32 b = 2;\n}\n');
  });

  it('has the well-known imports', () => {
    const paths = [
      ...'any api descriptor duration empty field_mask source_context struct timestamp type wrappers'
        .split(' ')
        .map((name) => `google/protobuf/${name}`),
      ...(
        'calendar_period color date datetime dayofweek decimal expr fraction interval latlng localized_text money month ' +
        'phone_number postal_address quaternion timeofday'
      )
        .split(' ')
        .map((name) => `google/type/${name}`),
      ...['meta', 'type/decimal', 'types/decimal', 'type/variant'].map((name) => `confluent/${name}`),
    ];
    const imports = paths.map((path) => `import "${path}.proto";`).join('');
    const schema = parsed(
      'PROTOBUF',
      proto3(`${imports} message M { google.type.DateTime a = 1; google.protobuf.Struct b = 2; }`),
    );
    const json = '{"a":{"year":2026,"utcOffset":"3600s"},"b":{"x":[1,null]}}';
    expect(valueOf(schema.decode(bytesOf(schema.encode(json))))).toBe(json);
  });

  it.each([
    ['', 'empty'],
    ['nonsense', /./],
    ['{"type":"string"}', 'line 1: expected message'],
    [proto3('message M {\n int32 a = 1'), 'line 2: expected ;, found the end'],
    [proto3('/* open'), 'cannot read'],
    [proto3('import "other.proto";'), '"other.proto" is not among the references'],
    [fields('Missing a = 1;'), 'Missing, used in M, is not defined'],
    [proto3('message A { message B {} } message M { B b = 1; }'), 'B, used in M, is not defined'],
    [fields('int32 a = 1; int32 b = 1;'), 'duplicate id 1'],
    [fields('int32 a = 1; reserved 1;'), 'reserved'],
    [fields('required int32 a = 1;'), 'cannot be required'],
    [fields('int32 a = 0;'), 'an integer from 1'],
    [fields('map<float, int32> a = 1;'), 'float'],
    [fields('int32 a = 1 [deprecated = 7];'), /bool/],
    [fields('int32 __proto__ = 1;'), '__proto__'],
    [proto3('message M {} enum M { A = 0; }'), 'M is defined twice'],
    [proto3('message M {'.repeat(5000)), 'levels deep'],
    [proto3(Array.from({ length: 10_001 }, (_, at) => `message M${at} {}`).join('')), 'too many elements'],
  ])('refuses bad schema %#', (schema, reason) => {
    expect(reasonOf(attempt('PROTOBUF', schema))).toMatch(reason);
  });

  it('refuses a schema that would be too large to parse again once it is stored', () => {
    const name = 'N'.repeat(990);
    const uses = Array.from({ length: 600 }, (_, at) => `M f${at} = ${at + 1};`).join('');
    expect(
      reasonOf(attempt('PROTOBUF', proto3(`package ${name}; message M { ${uses} } message O { ${uses} }`))),
    ).toContain('the normalized schema has');
  });

  it('refuses a cycle of imports', () => {
    const references = [{ name: 'a', schema: proto3('import "a";') }];
    expect(reasonOf(attempt('PROTOBUF', proto3('import "a";'), references))).toBe('a imports itself');
  });
});

describe('Protobuf compatibility', () => {
  const reasons = (writer: string, reader: string): string =>
    parsed('PROTOBUF', reader).incompatibilities(parsed('PROTOBUF', writer)).join('\n');

  it.each([
    ['int32 a = 1;', 'int64 renamed = 1; string b = 2;'],
    ['int32 a = 1; string b = 2;', 'E a = 1;'],
    ['string a = 1; N n = 2;', 'repeated bytes a = 1; repeated N n = 2;'],
    ['map<string, int32> a = 1;', 'map<string, int64> b = 1;'],
    ['map<string, int32> a = 1;', ''],
    ['int32 a = 1;', 'oneof o { int32 a = 1; int32 b = 2; }'],
    ['oneof o { int32 a = 1; int32 b = 2; }', 'optional int32 a = 1; int32 b = 2;'],
  ])('%s is read by %s', (writer, reader) => {
    expect(reasons(fields(writer), fields(reader))).toBe('');
  });

  it.each([
    ['int32 a = 1;', 'sint32 a = 1;', "M.a = 1: the reader's type sint32 cannot read the writer's type int32"],
    ['N a = 1;', 'O a = 1;', 'type O cannot read'],
    ['N a = 1;', 'bytes a = 1;', 'type bytes cannot read'],
    ['repeated int32 a = 1;', 'int32 a = 1;', 'between repeated and singular'],
    ['map<string, int32> a = 1;', 'map<string, string> a = 1;', 'M.AEntry.value = 2'],
    ['message Inner {}', '', 'M.Inner: the reader lacks this message'],
    ['int32 a = 1; int32 b = 2;', 'oneof o { int32 a = 1; int32 b = 2; }', 'joins a and b'],
    ['oneof o { int32 a = 1; } int32 b = 2;', 'oneof o { int32 a = 1; int32 b = 2; }', 'joins a and b'],
    ['oneof o { int32 a = 1; int32 b = 2; }', 'oneof o { int32 a = 1; }', "lacks the writer's field b"],
  ])('%s is not read by %s', (writer, reader, reason) => {
    expect(reasons(fields(writer), fields(reader))).toContain(reason);
  });

  it('compares packages, required fields and imported messages', () => {
    expect(reasons(proto3('package a;'), proto3('package b;'))).toContain('package');
    expect(reasons('message M {}', 'message M { required int32 a = 1; }')).toContain('the reader requires it');
    expect(reasons('message M { required int32 a = 1; }', 'message M {}')).toContain('the writer requires it');
    const using = (type: string) =>
      parsed('PROTOBUF', proto3('import "n"; message M { N n = 1; }'), [
        { name: 'n', schema: proto3(`message N { ${type} a = 1; }`) },
      ]);
    expect(using('string').incompatibilities(using('int32'))).toEqual([expect.stringContaining('N.a = 1')]);
  });
});

describe('Protobuf records', () => {
  const schema = parsed('PROTOBUF', fixture('order.proto'));

  it('begin with the message indexes, which count map entries', () => {
    expect(bytesOf(schema.encode('{"id":1}')).toString('hex')).toBe('000801');
    expect(bytesOf(schema.encode('{}', 'shop.v1.Refund')).toString('hex')).toBe('0202');
    expect(bytesOf(schema.encode('{"text":"a"}', 'Order.Note')).toString('hex')).toBe('0400040a0161');
    expect(valueOf(schema.decode(Buffer.from('0400040a0161', 'hex')))).toBe('{"text":"a"}');
    expect(reasonOf(schema.decode(Buffer.from('0208', 'hex')))).toContain('no message at the indexes 4');
    expect(reasonOf(schema.encode('{}', 'Other'))).toContain('it has Order, Order.Line, Order.Note, Refund');
  });

  it('keep 64-bit integers, and refuse what does not fit', () => {
    const bytes = bytesOf(
      schema.encode('{"order_id":9223372036854775807,"at":"2026-01-31T12:00:00Z","lines":{"x":{"count":-1}}}'),
    );
    expect(JSON.parse(valueOf(schema.decode(bytes)))).toEqual({
      id: '9223372036854775807',
      at: '2026-01-31T12:00:00Z',
      lines: { x: { count: -1 } },
    });
    expect(reasonOf(schema.encode('{"typo":1}'))).toContain('typo');
    expect(reasonOf(schema.decode(bytes.subarray(0, -1)))).toContain('out of range');
    expect(reasonOf(parsed('PROTOBUF', fixture('legacy.proto')).encode('{}'))).toContain('required');
  });

  it('cannot repeat a long name without limit', () => {
    const long = parsed('PROTOBUF', proto3(`enum E { ${'N'.repeat(900)} = 0; } message M { repeated E e = 1; }`));
    expect(reasonOf(long.decode(Buffer.concat([Buffer.from('000a808010', 'hex'), Buffer.alloc(2 ** 18)])))).toContain(
      'too many steps',
    );
  });

  it('cannot make a wide message cost without limit', () => {
    const wide = Array.from({ length: 400 }, (_, at) => `repeated M f${at} = ${at + 1};`).join('');
    const many = parsed('PROTOBUF', proto3(`message M { ${wide} }`));
    expect(reasonOf(many.decode(Buffer.from(`00${'0a00'.repeat(50_000)}`, 'hex')))).toContain('too many steps');
    expect(reasonOf(many.encode(`{"f0":[${'{},'.repeat(50_000)}{}]}`))).toContain('too many steps');
  });
});

it.each([
  ['go', 'api_level = API_OPAQUE'],
  ['java', 'utf8_validation = VERIFY'],
  ['cpp', 'string_type = VIEW'],
])('knows the features of %s without a reference, as text and as a descriptor', (language, feature) => {
  const schema = parsed(
    'PROTOBUF',
    `edition = "2023"; import "google/protobuf/${language}_features.proto";
    option features.(pb.${language}).${feature}; message M { string s = 1; }`,
  );
  const fromDescriptor = parsed('PROTOBUF', schema.serialized());
  expect(fromDescriptor.canonical).toContain(feature.split(' ').at(-1));
  expect(fromDescriptor.normalized()).toBe(schema.normalized());
  expect(valueOf(schema.decode(bytesOf(fromDescriptor.encode('{"s":"x"}'))))).toBe('{"s":"x"}');
});
