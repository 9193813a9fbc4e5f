/** An import takes contexts, rule sets and missing references, and the registry then serves them as the source did. */
import { beforeAll, expect, it } from 'vitest';
import { decodeImage, encodeImage } from '../../../src/cluster/metadata/index.ts';
import { schemaEntries } from '../../../src/backup/restore/definitions.ts';
import { sendMetadata } from '../../../src/backup/restore/requests.ts';
import { importRegistry, overKafka, schemaLookup } from '../../../src/schema/client/index.ts';
import type { ImportOptions, RegistryTransport } from '../../../src/schema/client/index.ts';
import { loadFormats, RecordDecoder, recordEncoder } from '../../../src/schema/records/index.ts';
import { record, referring, serveRegistry, startRegistry } from './rig.ts';

type Registry = Awaited<ReturnType<typeof startRegistry>>;

const ruleSet = { domainRules: [{ name: 'pii', kind: 'TRANSFORM', type: 'ENCRYPT', tags: ['PII'] }] };
const tags = { 'Secret.a': ['PII'] };
const dangling = referring('Dangling', 'Gone', 'gone');
const HELD = {
  ':.eu:orders-value': { id: 2, ...referring('Order', 'Base', 'base') },
  ':.eu:base': { id: 1, ...record('Base', 'eu') },
  base: { id: 1, ...record('Base', 'us') },
  secret: { id: 2, ...record('Secret', 'a'), ruleSet, metadata: { tags, properties: { 'confluent:version': '1' } } },
  dangling: { id: 3, ...dangling, schema: ` ${dangling.schema}` },
};
const CONFIG = {
  compatibilityLevel: 'FULL',
  defaultMetadata: { properties: { owner: 'eu' } },
  overrideRuleSet: { domainRules: [{ name: 'check', type: 'CEL' }] },
};
const PAGES = new Map<string, unknown>([
  ['/subjects', Object.keys(HELD)],
  ['/config/:.eu:', CONFIG],
  ['/schemas', [{ subject: 'base', version: 1, ...HELD.base, aliases: ['nickname'] }]],
  ['/config/nickname', { alias: 'base' }],
  ['/config/unlisted', { compatibilityLevel: 'NONE' }],
  ...Object.entries(HELD).flatMap(([subject, entity]): [string, unknown][] => [
    [`/subjects/${subject}/versions`, [1]],
    [`/subjects/${subject}/versions/1`, entity],
  ]),
]);

const source: RegistryTransport = async ({ target }) => {
  const page = PAGES.get(decodeURIComponent(target.replace(/\?.*/, '')));
  return { status: page ? 200 : 404, body: JSON.stringify(page ?? { error_code: 40_401, message: 'not found' }) };
};

let clients = 0;
const clientOf = ({ cluster }: Registry) => cluster.client(`client${(clients += 1)}`);

async function importInto(
  target: Registry,
  options: Partial<ImportOptions> = {},
  from = source,
): Promise<readonly string[]> {
  const warnings: string[] = [];
  const onWarning = (text: string): void => void warnings.push(text);
  await target.cluster.wait(importRegistry(from, overKafka(clientOf(target)), { config: true, onWarning, ...options }));
  return warnings;
}

let registry: Registry;
let warned: readonly string[];

beforeAll(async () => {
  await loadFormats();
  registry = await startRegistry();
  warned = await importInto(registry);
});

it('serves every version as the source did, and warns of what needs attention', async () => {
  for (const [subject, entity] of Object.entries(HELD))
    expect(await registry.ok(`GET /subjects/${subject}/versions/1`)).toMatchObject(entity);
  expect(warned).toEqual([expect.stringMatching(/"secret".*keys/), expect.stringMatching(/"dangling".*'gone'/)]);
  expect(await importInto(registry)).toEqual(warned);
});

it("finds aliases in Confluent's list of schemas, and other settings without versions by name", async () => {
  expect(await registry.ok('GET /subjects/nickname/versions/1')).toMatchObject({ subject: 'base', id: 1 });
  await expect(importInto(registry, { include: ['typo'] })).rejects.toThrow('no settings of "typo"');
  await importInto(registry, { include: ['unlisted'] });
  expect(await registry.ok('GET /config/unlisted')).toEqual({ compatibilityLevel: 'NONE' });
});

const answering =
  (path: string, body: unknown, status = 200): RegistryTransport =>
  async (request) =>
    request.target.split('?')[0] === path ? { status, body: JSON.stringify(body) } : source(request);

it('warns of encryption keys that no imported rule names, and if it cannot look for them', async () => {
  const [path, options] = ['/dek-registry/v1/keks', { config: false, exclude: ['secret', 'dangling'] }];
  expect(await importInto(registry, options)).toEqual([]);
  for (const from of [answering(path, ['payments']), answering(path, { error_code: 40_301, message: 'denied' }, 403)])
    expect(await importInto(registry, options, from)).toEqual([
      expect.stringMatching(/encryption keys.*keep the source/),
    ]);
});

it('names each setting that is left out, unless it has its default value', async () => {
  const warningsOf = (path: string, body: object) =>
    importInto(registry, { exclude: ['secret', 'dangling'] }, answering(path, body));
  const defaults = { validateFields: false, validateNewSchemas: true, compatibilityPolicy: 'STRICT' };
  expect(await warningsOf('/config', defaults)).toEqual([]);
  const changed = { validateFields: true, validateNewSchemas: false, compatibilityPolicy: 'LENIENT', future: false };
  expect(await warningsOf('/config', changed)).toEqual(
    Object.entries(changed).map(([key, value]) => expect.stringContaining(`${key}=${JSON.stringify(value)}`)),
  );
  expect(await warningsOf('/mode/base', { mode: 'FORWARD' })).toEqual([expect.stringContaining('FORWARD of base')]);
});

it('reads every subject and version of a source that limits its lists', async () => {
  const origin = await startRegistry();
  for (const subject of ['a', 'b', 'c'])
    for (const fields of [[], ['x?'], ['x?', 'y?']]) await origin.register(subject, record(subject, ...fields));
  const cluster = origin.cluster.neighbor('copy', { nodes: 1 });
  await cluster.startAll();
  const [copy, from] = [{ cluster, ...serveRegistry(cluster) }, overKafka(clientOf(origin))];
  await importInto(copy, {}, ({ target, ...rest }) =>
    from({ ...rest, target: `${target}${target.includes('?') ? '&' : '?'}limit=2` }),
  );
  expect(await copy.ok('GET /schemas')).toEqual(await origin.ok('GET /schemas'));
});

it('gives each context its own ids, subjects and config', async () => {
  const { ok, code } = registry;
  expect(await ok('GET /contexts')).toEqual(['.', '.eu']);
  expect(await ok('GET /contexts/.eu/subjects')).toEqual([':.eu:base', ':.eu:orders-value']);
  expect(await ok('GET /subjects?subjectPrefix=:*:ba')).toEqual([':.eu:base', 'base']);
  expect(await ok('GET /contexts/.eu/config')).toEqual(CONFIG);
  for (const query of ['', '?subject=base']) expect(await ok(`GET /schemas/ids/1${query}`)).toMatchObject(HELD.base);
  for (const path of [
    '/schemas/ids/1?subject=:.eu:',
    '/contexts/.eu/schemas/ids/1',
    '/contexts/eu/subjects/base/versions/1',
  ])
    expect(await ok(`GET ${path}`)).toMatchObject(HELD[':.eu:base']);
  expect((await ok('GET /subjects/orders-value/versions/1')).subject).toBe(':.eu:orders-value');
  expect(await code('GET /contexts/.eu/schemas/ids/3')).toBe(40_403);
  expect(await code('DELETE /subjects/:.eu:base')).toBe(42_206);
  for (const query of ['', '?permanent=true']) await ok(`DELETE /subjects/base${query}`);
  expect(await code('GET /schemas/ids/1')).toBe(40_403);
  expect(await ok('GET /contexts/.eu/schemas/ids/1/subjects')).toEqual([':.eu:base']);
});

it("decodes a topic's records with the schemas of its context, and encodes none past its rules", async () => {
  const access = { lookUp: schemaLookup(overKafka(clientOf(registry))) };
  const decoding = new RecordDecoder(access, 'orders').decode({ key: null, value: Buffer.of(0, 0, 0, 0, 2, 6) });
  expect(await registry.cluster.wait(decoding)).toMatchObject({ value: { json: '{"inner":{"eu":3}}' } });
  expect(await registry.cluster.wait(recordEncoder(access, { valueSchema: 'secret' }))).toEqual({
    ok: false,
    reason: expect.stringContaining('has rules'),
  });
});

it('passes rules and tags on to a producer that registers without them', async () => {
  const { register, ok } = registry;
  expect(await register('secret', record('Secret', 'a'))).toMatchObject({ id: 2, ruleSet });
  expect(await ok('POST /subjects/secret', record('Secret', 'a'))).toMatchObject({ id: 2 });
  expect(await register('secret', record('Secret', 'a', 'b?'))).toMatchObject({
    version: 2,
    ruleSet,
    metadata: { tags },
  });
  expect(await register('secret', { ...record('Secret', 'a', 'b?'), ruleSet: {} })).not.toHaveProperty('ruleSet');
  const added = await register(':.eu:new', { ...record('New'), ruleSet });
  expect(added.ruleSet.domainRules.map(({ name }) => name)).toEqual(['pii', 'check']);
  expect(added.metadata).toEqual(CONFIG.defaultMetadata);
  expect(await register(':.eu:new', record('New'))).toEqual(added);
});

it('accepts a missing reference only in an import, and finds that schema before and after the reference appears', async () => {
  const { id, ...body } = HELD.dangling;
  expect(await registry.code('POST /subjects/other/versions?verbatim=true', body)).toBe(42_201);
  expect(await registry.ok('POST /subjects/dangling', body)).toMatchObject({ id });
  await registry.register('gone', record('Gone'));
  expect(await registry.ok('POST /subjects/dangling', body)).toMatchObject({ id });
  expect(await importInto(registry)).toHaveLength(1);
});

it('keeps all of it in a snapshot and a restore', async () => {
  const image = registry.cluster.image();
  expect(decodeImage(encodeImage(image)).image.schemas).toEqual(image.schemas);
  const other = await startRegistry();
  await other.cluster.wait(sendMetadata(clientOf(other), schemaEntries(image)));
  for (const line of ['GET /schemas', 'GET /config/:.eu:'])
    expect(await other.ok(line)).toEqual(await registry.ok(line));
});

it('copies and honours aliases, compatibility groups, modes and settings without versions', async () => {
  const origin = await startRegistry();
  const major = (value: string, ...fields: string[]) => ({
    ...record('R', ...fields),
    metadata: { properties: { major: value } },
  });
  await origin.ok('PUT /config/new', { compatibilityGroup: 'major' });
  for (const subject of ['old', 'frozen', 'astray']) await origin.register(subject, record(subject));
  for (const body of [major('1', 'a'), major('2', 'b')]) await origin.register('new', body);
  const configs = {
    old: { alias: 'new' },
    astray: { alias: 'gone' },
    planned: { compatibility: 'FULL' },
    ':.empty:': { compatibility: 'NONE' },
  };
  for (const [scope, config] of Object.entries(configs)) await origin.ok(`PUT /config/${scope}`, config);
  const frozen = [':.empty:', 'frozen', 'reserved'];
  for (const scope of frozen) await origin.ok(`PUT /mode/${scope}`, { mode: 'READONLY' });

  const cluster = origin.cluster.neighbor('copy', { nodes: 1 });
  await cluster.startAll();
  const [copy, from] = [{ cluster, ...serveRegistry(cluster) }, overKafka(clientOf(origin))];
  expect(await importInto(copy, {}, from)).toEqual(
    frozen.map((scope) => expect.stringContaining(`READONLY of ${scope} `)),
  );
  for (const _ of ['first', 'again']) expect(await importInto(copy, { modes: true }, from)).toEqual([]);
  for (const path of [
    'schemas',
    'mode',
    ...Object.keys(configs).map((each) => `config/${each}`),
    ...frozen.map((each) => `mode/${each}`),
  ])
    expect(await copy.ok(`GET /${path}`)).toEqual(await origin.ok(`GET /${path}`));

  expect(await copy.register('old', major('1', 'a', 'c?'))).toMatchObject({ subject: 'new', version: 3 });
  for (const body of [major('2', 'a'), record('R', 'b')]) {
    expect(await copy.ok('POST /compatibility/subjects/old/versions', body)).toEqual({ is_compatible: false });
    expect(await copy.code('POST /subjects/old/versions', body)).toBe(40_901);
  }
  await copy.ok('PUT /config/old', { alias: '' });
  expect(await copy.ok('GET /subjects/old/versions')).toEqual([1]);
  await copy.ok('PUT /config/planned', { compatibility: 'NONE' });
  await importInto(copy, { merge: true, exclude: ['frozen'] }, from);
  expect(await copy.ok('GET /config/planned')).toEqual({ compatibilityLevel: 'NONE' });
});
