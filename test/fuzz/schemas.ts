/** The schema parsers. A text is refused, or what the registry would store of it parses again, reads its own data and decodes safely. */
import type { Random } from '../../raft/index.ts';
import { parseSchema } from '../../src/schema/formats/index.ts';
import type { Outcome, SchemaType } from '../../src/schema/formats/index.ts';
import { once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Case, Target } from './target.ts';

const AVRO = `/* c */ {"type":"record","name":"R","namespace":"n","aliases":["Q"],"fields":[{"name":"a","type":"long","default":1},
  {"name":"b","type":["null","R",{"type":"enum","name":"m.E","symbols":["X","Y"],"default":"X"}],"default":null}, // c
  {"name":"c","type":{"type":"map","values":{"type":"array","items":{"type":"fixed","name":"F","size":2}}}}]}`;
const JSON_SCHEMA = `{"$id":"urn:r","type":"object","required":["a"],"additionalProperties":false,"properties":{
  "a":{"type":"integer","minimum":0},"b":{"oneOf":[{"$ref":"#"},{"enum":["X",null]}]},"c":{"$ref":"#/definitions/c"}},
  "definitions":{"c":{"patternProperties":{"^k":{"items":[{"maxLength":2}],"not":{"const":1}}}}}}`;
const PROTO3 = `syntax = "proto3"; package n; import "google/protobuf/struct.proto"; option java_package = "p";
  message R { optional sint64 a = 1 [json_name = "a"]; oneof o { E b = 2; R r = 4; } map<string, google.protobuf.ListValue> c = 3;
  reserved 7 to 9; reserved "z"; enum E { Y = 0; X = 1 [deprecated = true]; } } service S { rpc M (stream R) returns (R); }`;
const PROTO2 = `syntax = "proto2"; message R { required bytes a = 1 [default = "\\001"]; repeated group G = 2 { optional double d = 1
  [default = -1.5]; } extensions 10 to max; } extend R { repeated int32 e = 10 [packed = true]; }`;
const VALUE = '{"a":300,"b":"X","c":{"k":["ab"]}}';

const TOKEN = /"[^"]*"|[\w.-]+|\s+|./g;
const ODD_TOKENS =
  `"" "." ".R" "a b" "é" "__proto__" "constructor" "#/x" "string" "/*" {} [] null true -1 0 1e999 9223372036854775808
  0x7f .n.R toString map group option inf /* // \\ [ {`.split(/\s+/);
/** The parsers turn every exception into a refusal, so a bug shows only in its wording. */
const CRASH =
  /Cannot (read|set|convert|destructure)|is not (a function|iterable)|call stack|Invalid (array|string) length/;

/** Mostly swaps a token for one of its kind, so that many texts get past the grammar. */
function changed(random: Random, sample: string): Buffer {
  const tokens: string[] = sample.match(TOKEN) ?? [];
  const words = [...tokens.keys()].filter((at) => /^["\w]/.test(tokens[at] ?? ''));
  do {
    const at = once(random, 8) ? random.below(tokens.length) : pick(random, words);
    const token = once(random, 2) ? pick(random, ODD_TOKENS) : (tokens[pick(random, words)] ?? '');
    tokens[at] = token.repeat(once(random, 30) ? 300 : 1);
  } while (once(random, 3));
  const bytes = Buffer.from(tokens.join(''));
  return once(random, 10) ? spoilAnywhere(random, bytes) : bytes;
}

function valueOf<Value>(outcome: Outcome<Value>, what: string): Value {
  if (!outcome.ok) throw new Wrong(`${what} is refused: ${outcome.reason}`);
  return outcome.value;
}

function refused(reason: string): string {
  if (CRASH.test(reason)) throw new Wrong(`a parser crashed: ${reason}`);
  return 'refused';
}

function check(type: SchemaType, schema: string): string {
  const first = parseSchema({ type, schema });
  if (!first.ok) return refused(first.reason);
  const stored = valueOf(parseSchema({ type, schema: first.value.canonical }), 'the stored text');
  if (stored.canonical !== first.value.canonical)
    throw new Wrong('the stored text changes when it is registered again');
  valueOf(parseSchema({ type, schema: stored.normalized() }), 'the normalized text');
  const [reason] = stored.incompatibilities(first.value);
  if (reason !== undefined) throw new Wrong(`it cannot read its own data: ${reason}`);
  return 'value';
}

function textCase(name: string, type: SchemaType, sample: string): Case {
  return { name, make: (random) => changed(random, sample), run: (bytes) => check(type, bytes.toString()) };
}

function descriptorCase(name: string, schema: string): Case {
  const descriptor = valueOf(parseSchema({ type: 'PROTOBUF', schema }), 'the sample').serialized();
  return {
    name,
    make: (random) => spoilAnywhere(random, Buffer.from(descriptor, 'base64')),
    run: (bytes) => check('PROTOBUF', bytes.toString('base64')),
  };
}

function recordCase(type: SchemaType, text: string): Case {
  const schema = valueOf(parseSchema({ type, schema: text }), 'the sample');
  const { indexes, payload } = valueOf(schema.encode(VALUE), 'the sample value');
  return {
    name: `${type} record`,
    make: (random) => spoilAnywhere(random, Buffer.concat([indexes, payload])),
    run: (bytes) => {
      const decoded = schema.decode(bytes);
      return decoded.ok ? typeof JSON.parse(decoded.value) : refused(decoded.reason);
    },
  };
}

export const schemas: Target = {
  name: 'schemas',
  about: 'Avro, Protobuf and JSON schemas, and their records',
  share: 1,
  weight: 1,
  hangSeconds: 15,
  cases: [
    textCase('Avro', 'AVRO', AVRO),
    textCase('JSON Schema', 'JSON', JSON_SCHEMA),
    textCase('proto3', 'PROTOBUF', PROTO3),
    textCase('proto2', 'PROTOBUF', PROTO2),
    descriptorCase('proto3 descriptor', PROTO3),
    descriptorCase('proto2 descriptor', PROTO2),
    recordCase('AVRO', AVRO),
    recordCase('JSON', JSON_SCHEMA),
    recordCase('PROTOBUF', PROTO3),
  ],
};
