/** `produce`, `consume` and the HTTP API encode and decode with the registry, on a simulated cluster. */
import { beforeAll, describe, expect, it } from 'vitest';
import { consume } from '../../src/cli/commands/consume.ts';
import { produce } from '../../src/cli/commands/produce.ts';
import { loadFormats, RecordDecoder, recordEncoder } from '../../src/schema/records/index.ts';
import { cannedContext } from '../cli/canned-context.ts';
import { serveApi } from '../rigs/http-api-rig.ts';
import { valueOf } from './formats/parsed.ts';
import { record, referring, startRegistry } from './registry/rig.ts';

// A simulated command cannot wait for an import.
await Promise.all([loadFormats(), import('../../src/cli/commands/record-schemas.ts')]);

const PROTO = 'syntax = "proto3"; message First { int32 a = 1; } message Second { string b = 1; }';

let registry;
let api;
let runs = 0;

async function run(work, format = 'table') {
  const { cluster } = registry;
  const ports = cluster.clientPorts(`cli${(runs += 1)}`);
  const { context, output } = cannedContext({ format, views: {}, ports, bootstrap: cluster.bootstrap() });
  const notes: string[] = [];
  await cluster.wait(work({ ...context, note: (text) => notes.push(text) }).finally(() => context.access.close()));
  return { output: output(), notes };
}

async function newTopic() {
  const name = `t${(runs += 1)}`;
  await api.ok('POST /topics', { name, partitions: 1 });
  return name;
}

async function* linesOf(lines) {
  for (const line of lines) yield Buffer.from(line);
}

const send = (topic, options, ...lines) => run((context) => produce(context, topic, options, linesOf(lines)));
const decode = (topic, format?) => run((context) => consume(context, topic, { decode: true }), format);
const stored = async (topic, query = '') => (await api.ok(`GET /topics/${topic}/records?order=oldest${query}`)).records;
const hexOf = (bytes) =>
  (typeof bytes === 'string' ? Buffer.from(bytes) : Buffer.from(bytes.base64, 'base64')).toString('hex');

beforeAll(async () => {
  registry = await startRegistry();
  api = serveApi(registry.cluster);
  await registry.register('inner', record('Inner', 'x'));
  await registry.register('avro', referring('Outer', 'Inner', 'inner'));
  await registry.register('proto', { schemaType: 'PROTOBUF', schema: PROTO });
  await registry.register('json', { schemaType: 'JSON', schema: '{"type":"string"}' });
  await registry.register('inner', record('Inner', 'x', 'y?'));
});

describe('produce and consume', () => {
  it.each([
    ['avro', '{"inner":{"x":3}}', '000000000206'],
    ['inner@1', '{"x":3}', '000000000106'],
    ['inner', '{"x":3,"y":0}', '00000000050600'],
    ['3', '{"a":1}', '0000000003000801'],
    ['proto@latest#Second', '{"b":"x"}', '000000000302020a0178'],
    ['json', '"x"', '0000000004227822'],
  ])('with the schema %s, %s is stored as %s', async (valueSchema, json, hex) => {
    const topic = await newTopic();
    await send(topic, { valueSchema }, json);
    expect(hexOf((await stored(topic))[0].value)).toBe(hex);
    expect(await decode(topic)).toEqual({ output: `${json}\n`, notes: [] });
  });

  it('name schemas in headers, keep tombstones, and copy decoded output unchanged', async () => {
    const [topic, copy] = [await newTopic(), await newTopic()];
    const options = { input: 'jsonl', keySchema: 'json', valueSchema: 'proto#Second', schemaHeader: true };
    await send(
      topic,
      options,
      JSON.stringify({ key: '"k"', value: '{"b":"x"}' }),
      JSON.stringify({ key: '"k"', value: null }),
    );
    const { output, notes } = await decode(topic, 'jsonl');
    const lines = output.trim().split('\n');
    const [first, tombstone] = lines.map((line) => JSON.parse(line));
    const { guid } = await registry.ok('GET /subjects/proto/versions/1');
    expect(first.headers.map(({ key }) => key)).toEqual(['__key_schema_id', '__value_schema_id']);
    expect([hexOf(first.headers[1].value), hexOf(first.value)]).toEqual([
      `01${guid.replaceAll('-', '')}0202`,
      '0a0178',
    ]);
    const key = { schemaId: 4, type: 'JSON', json: '"k"' };
    expect(first.decoded).toEqual({ key, value: { schemaId: 3, type: 'PROTOBUF', json: '{"b":"x"}' } });
    expect([tombstone.value, tombstone.decoded, notes]).toEqual([null, { key }, []]);
    await send(copy, { input: 'jsonl' }, ...lines);
    expect((await decode(copy)).output).toBe('{"b":"x"}\n\n');
  });

  it('stop at the line that does not fit, and at a missing schema', async () => {
    const topic = await newTopic();
    await expect(send(topic, { valueSchema: 'inner' }, '{"x":1}', '{"x":"one"}', '{"x":3}')).rejects.toMatchObject({
      exitCode: 65,
      message: 'stopped at line 2: the value does not match schema 5: Inner.x: expected int, found "one"',
    });
    await expect(send(topic, { keySchema: 'none' }, 'x')).rejects.toThrow('cannot get the key schema none');
    await expect(send(topic, { schemaHeader: true }, 'x')).rejects.toThrow('needs a key schema or a value schema');
    expect(await stored(topic)).toHaveLength(1);
  });

  it('print what does not decode as it is, with a note', async () => {
    const topic = await newTopic();
    await send(topic, {}, '\0\0\0\0\x63a', '\0\0\0\0\x01', ...Array(10).fill('plain'));
    const { output, notes } = await decode(topic);
    expect(output).toBe(`\0\0\0\0\x63a\n\0\0\0\0\x01\n${'plain\n'.repeat(10)}`);
    expect(notes[0]).toContain('the value at partition 0, offset 0 is not decoded: cannot get schema 99');
    expect(notes[1]).toContain('does not match schema 1: the record ends too early');
    expect(notes.slice(9)).toEqual([
      expect.stringContaining('it names no schema; further'),
      'flotilla: in all, 12 values could not be decoded',
    ]);
  });
});

it('a worker gets and returns only plain data', async () => {
  const jobs = (await loadFormats()).createJobs();
  const found = async () => ({ ok: true, value: { id: 1, type: 'PROTOBUF', schema: PROTO } }) as const;
  const worker = {
    run: async (job) => ({ kind: 'done', value: structuredClone(jobs(structuredClone(job))) }) as const,
  };
  const encode = valueOf(await recordEncoder({ lookUp: found, worker }, { valueSchema: '1#Second' }));
  const encoded = valueOf(await encode({ key: null, value: Buffer.from('{"b":"x"}') }));
  expect(await new RecordDecoder({ lookUp: found, worker }).decode(encoded)).toMatchObject({
    value: { json: '{"b":"x"}' },
  });
  const slow = { run: async () => ({ kind: 'timeout' }) as const };
  expect(await new RecordDecoder({ lookUp: found, worker: slow }).decode(encoded)).toEqual({
    value: { error: expect.stringContaining('too long') },
  });
});

it('an Avro schema with an invalid default can only be imported, and is then found and used', async () => {
  const schema = JSON.stringify({
    type: 'record',
    name: 'Old',
    fields: [{ name: 'a', type: 'string', default: null }],
  });
  expect(await registry.code('POST /subjects/old/versions', { schema })).toBe(42_201);
  expect(await registry.code('POST /compatibility/subjects/old/versions', { schema })).toBe(42_201);
  await registry.ok('PUT /mode/old', { mode: 'IMPORT' });
  await registry.register('old', { schema, id: 50 });
  await registry.ok('PUT /mode/old', { mode: 'READWRITE' });
  expect(await registry.register('old', { schema })).toMatchObject({ id: 50 });
  const topic = await newTopic();
  await send(topic, { valueSchema: 'old' }, '{"a":"x"}');
  expect((await decode(topic)).output).toBe('{"a":"x"}\n');
});

describe('the HTTP API', () => {
  it('refuses records that their defaults make too large together', async () => {
    const fields = [{ name: 'a', type: 'string', default: 'x'.repeat(500_000) }];
    await registry.register('padded', { schema: JSON.stringify({ type: 'record', name: 'Padded', fields }) });
    const topic = await newTopic();
    const records = Array.from({ length: 40 }, () => ({ value: '{}' }));
    expect(await api.send(`POST /topics/${topic}/records?valueSchema=padded`, { records })).toMatchObject({
      status: 413,
    });
    expect(await stored(topic)).toEqual([]);
  });

  it('encodes all records or none, and decodes on request', async () => {
    const topic = await newTopic();
    const post = (query, ...values) =>
      api.send(`POST /topics/${topic}/records?${query}`, { records: values.map((value) => ({ value })) });
    expect(await post('valueSchema=inner', '{"x":1}', '{}')).toMatchObject({
      status: 400,
      error: expect.stringContaining('records.1: the value'),
    });
    expect(await post('valueSchema=none', '{}')).toMatchObject({ status: 400 });
    await post('valueSchema=inner@1', '{"x":1}');
    await post('', 'plain', '\0\0\0\0\x63');
    const records = await stored(topic, '&decode=true');
    expect(records.map(({ decoded }) => decoded)).toEqual([
      { value: { schemaId: 1, type: 'AVRO', json: '{"x":1}' } },
      undefined,
      { value: { error: expect.stringContaining('cannot get schema 99') } },
    ]);
    expect((await stored(topic))[0]).not.toHaveProperty('decoded');
    await api.ok(`POST /topics/${topic}/records`, { records });
  });
});
