/** The `flotilla schema` commands, the import of another registry and the tools' lookup, on simulated clusters. */
import { beforeAll, expect, it } from 'vitest';
import * as schema from '../../../src/cli/commands/schema.ts';
import { importRegistry, overKafka, schemaLookup } from '../../../src/schema/client/index.ts';
import { cannedContext } from '../../cli/canned-context.ts';
import { record, referring, serveRegistry, startRegistry } from './rig.ts';

let source;
let commands = 0;

async function run(work, format = 'table') {
  const { cluster } = source;
  const ports = cluster.clientPorts(`cli${(commands += 1)}`);
  const { context, output } = cannedContext({ format, views: {}, ports, bootstrap: cluster.bootstrap() });
  await cluster.wait(work(context).finally(() => context.access.close()));
  return format === 'json' ? JSON.parse(output()) : output();
}

beforeAll(async () => {
  source = await startRegistry();
  await source.register('z-base', record('Base'));
  await source.register('z-base', record('Base', 'x?'));
  await source.register('middle', referring('Middle', 'Base', 'z-base', 2));
  await source.register('a top', referring('Top', 'Middle', 'middle'));
  await source.register('dropped', record('Dropped'));
});

it('lists, prints, configures and deletes', async () => {
  expect(await run((context) => schema.deleteSchema(context, 'z-base', '1', {}))).toBe(
    'soft-deleted 1 version of z-base: 1\n',
  );
  for (const permanent of [false, true])
    await run((context) => schema.deleteSchema(context, 'dropped', undefined, { permanent }));
  expect(await run((context) => schema.listSchemas(context, undefined, {}), 'json')).toMatchObject([
    { id: 4 },
    { id: 3 },
    { id: 2, version: 2 },
  ]);
  expect(await run((context) => schema.listSchemas(context, 'z-base', { deleted: true }))).toMatch(
    /1 \(deleted\) +1 +AVRO/,
  );
  expect(await run((context) => schema.getSchema(context, undefined, undefined, { id: 1 }))).toBe(
    `${record('Base').schema}\n`,
  );
  const configure = (options) => run((context) => schema.configureSchemas(context, 'middle', options), 'json');
  expect(await configure({ compatibility: 'none', mode: 'readonly' })).toMatchObject({
    compatibility: 'NONE',
    mode: 'READONLY',
  });
  expect(await configure({ compatibility: 'full', mode: 'default' })).toMatchObject({
    compatibility: 'FULL',
    mode: 'READWRITE',
  });
  await expect(run((context) => schema.deleteSchema(context, 'middle', undefined, {}))).rejects.toMatchObject({
    exitCode: 65,
  });
});

it('looks a schema up with its references, those first that others need', async () => {
  const lookUp = schemaLookup(overKafka(source.cluster.client('lookup')));
  const { value } = await source.cluster.wait(lookUp({ subject: 'a top', version: 'latest' }));
  expect([value.id, value.references.map(({ name }) => name)]).toEqual([4, ['Base', 'Middle']]);
  expect(await source.cluster.wait(lookUp({ id: 99 }))).toEqual({
    ok: false,
    reason: expect.stringContaining('not found'),
  });
});

it('imports a registry, repeatably, and stops at an id that is taken', async () => {
  const cluster = source.cluster.neighbor('target', { nodes: 1 });
  await cluster.startAll();
  const target = serveRegistry(cluster);
  const [from, to] = [source.cluster, cluster].map((each) => overKafka(each.client('import')));
  await source.register('spelled', { schemaType: 'JSON', schema: '{"type":"string","minLength":1}' });
  await source.ok('PUT /config', { normalize: true });
  const copy = () => cluster.wait(importRegistry(from, to, { config: true }));
  expect(await copy()).toEqual({ subjects: 4, versions: 5, schemas: 5, mode: 'READWRITE' });
  await source.ok('DELETE /subjects/a%20top');
  await copy();
  for (const line of ['GET /schemas?deleted=true', 'GET /config/middle', 'GET /mode'])
    expect(await target.ok(line)).toEqual(await source.ok(line));
  await source.register('dropped', record('Dropped'));
  for (const query of ['', '?permanent=true']) await source.ok(`DELETE /subjects/dropped${query}`);
  await copy();
  // The source has deleted id 7, but records may still carry it.
  expect((await target.register('here', record('Here'))).id).toBe(8);
  await source.register('there', record('There'));
  await expect(copy()).rejects.toThrow(
    'cannot import version 1 of subject "there": Schema id 8 belongs to a different schema',
  );
  expect(await target.ok('GET /mode')).toEqual({ mode: 'READWRITE' });
});

it('imports without the excluded subjects, and reserves their ids', async () => {
  const cluster = source.cluster.neighbor('partial', { nodes: 1 });
  await cluster.startAll();
  const target = serveRegistry(cluster);
  const [from, to] = [source.cluster, cluster].map((each) => overKafka(each.client('partial')));
  const { id } = await source.register('unwanted', record('Unwanted'));
  await source.ok('PUT /config/unwanted', { compatibility: 'NONE' });
  const copy = (...exclude) => cluster.wait(importRegistry(from, to, { config: true, exclude }));
  await expect(copy('typo')).rejects.toThrow('it has no subject "typo" to exclude');
  await copy('z-base', 'unwanted');
  await copy('unwanted');
  expect(await target.ok('GET /subjects')).toEqual(
    (await source.ok('GET /subjects')).filter((each) => each !== 'unwanted'),
  );
  expect(await target.code('GET /config/unwanted')).toBe(40_408);
  expect((await target.register('here', record('Here'))).id).toBe(id + 1);
});

it('imports a schema that does not parse here and a config that is unknown, and says so', async () => {
  const cluster = source.cluster.neighbor('lenient', { nodes: 1 });
  await cluster.startAll();
  const target = serveRegistry(cluster);
  const held = { schemaType: 'JSON', schema: '{"$ref": "other.json"}' };
  const pages = {
    '/subjects': ['s'],
    '/subjects/s/versions': [1],
    '/subjects/s/versions/1': { id: 7, ...held },
    '/config/s': { compatibilityLevel: 'FULL', validateFields: true },
  };
  const from = async (request) => {
    const page = pages[request.target.split('?')[0]];
    return { status: page ? 200 : 404, body: JSON.stringify(page ?? { error_code: 40_401, message: 'not found' }) };
  };
  for (const round of ['first', 'again']) {
    const warnings: string[] = [];
    await cluster.wait(
      importRegistry(from, overKafka(cluster.client(round)), {
        config: true,
        onWarning: (text) => warnings.push(text),
      }),
    );
    expect(warnings).toEqual([expect.stringContaining('other.json'), expect.stringContaining('validateFields')]);
  }
  expect(await target.ok('GET /schemas/ids/7')).toMatchObject(held);
  expect(await target.ok('GET /config/s')).toEqual({ compatibilityLevel: 'FULL' });
  for (const line of ['POST /subjects/s', 'POST /subjects/s/versions'])
    expect((await target.ok(line, held)).id).toBe(7);
  expect(await target.code('POST /subjects/new/versions?verbatim=true', held)).toBe(42_201);
  expect(await target.code('POST /subjects/s/versions', { ...held, schema: '{}' })).toBe(40_901);
});
