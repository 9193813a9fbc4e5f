/** An import follows a source that is in use: it changes between imports and during one, and limits its request rate. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { retrying } from '../../../src/cli/commands/schema-source.ts';
import { importSchemas } from '../../../src/cli/commands/schema.ts';
import { callRegistry, importRegistry, overKafka } from '../../../src/schema/client/index.ts';
import type { ImportOptions, RegistryTransport } from '../../../src/schema/client/index.ts';
import { cannedContext } from '../../cli/canned-context.ts';
import { record, referring, serveRegistry, startRegistry } from './rig.ts';

async function pair(...subjects: string[]) {
  const source = await startRegistry();
  for (const [at, subject] of subjects.entries()) await source.register(subject, record(`R${at}`));
  const cluster = source.cluster.neighbor('copy', { nodes: 1 });
  await cluster.startAll();
  const [from, to] = [overKafka(source.cluster.client('from')), overKafka(cluster.client('to'))];
  const copy = async (options: Partial<ImportOptions> = {}, via = from): Promise<string[]> => {
    const warnings: string[] = [];
    await cluster.wait(importRegistry(via, to, { config: true, onWarning: (text) => warnings.push(text), ...options }));
    return warnings;
  };
  return { source, target: serveRegistry(cluster), from, copy };
}

it('lifts the modes that the source is known to have lifted, only with --modes', async () => {
  const { source, target, from, copy } = await pair('a', ':.eu:b');
  const paths = ['/mode/a', '/mode/:.eu:', '/mode/own'];
  const modes = async (): Promise<string[]> => {
    const found: string[] = [];
    for (const path of paths) found.push((await target.ok(`GET ${path}?defaultToGlobal=true`)).mode);
    return found;
  };
  for (const path of paths) await (path === '/mode/own' ? target : source).ok(`PUT ${path}`, { mode: 'READONLY' });
  await copy({ modes: true });
  for (const path of paths.slice(0, 2)) await source.ok(`DELETE ${path}`);
  await copy({ modes: true, merge: true });
  await copy({ modes: true }, async (request) =>
    request.target === '/mode' ? { status: 403, body: '' } : from(request),
  );
  await expect(copy()).rejects.toThrow(/read-only mode.*--modes/);
  expect(await modes()).toEqual(['READONLY', 'READONLY', 'READONLY']);
  await copy({ modes: true });
  expect(await modes()).toEqual(['READWRITE', 'READWRITE', 'READONLY']);
});

it("removes an alias that hides the source's versions, and names other configs that the source lacks", async () => {
  const { source, target, copy } = await pair('old', 'new', 'lax');
  const configs = { old: { alias: 'new' }, nickname: { alias: 'new' }, lax: { compatibility: 'NONE' } };
  for (const [subject, config] of Object.entries(configs)) await source.ok(`PUT /config/${subject}`, config);
  await copy();
  for (const subject of Object.keys(configs)) await source.ok(`DELETE /config/${subject}`);
  for (const options of [{ merge: true }, { config: false }]) expect(await copy(options)).toEqual([]);
  expect(await copy({ exclude: ['old', 'lax'] })).toHaveLength(1);
  expect(await copy()).toEqual([
    expect.stringMatching(/"NONE" of lax was kept/),
    expect.stringMatching(/alias="new" of nickname was kept/),
    expect.stringMatching(/alias="new" of old was removed/),
  ]);
  expect(await target.ok('GET /subjects/old/versions/1')).toMatchObject({ subject: 'old' });
  expect(await target.ok('GET /config/lax')).toEqual({ compatibilityLevel: 'NONE' });
});

it('names a global config that the source has dropped', async () => {
  const { source, target, copy } = await pair('a');
  await source.ok('PUT /config', { normalize: true });
  expect(await copy()).toEqual([]);
  await source.ok('DELETE /config');
  expect(await copy()).toEqual([expect.stringMatching(/normalize=true of the registry was kept.*DELETE \/config and/)]);
  await target.ok('DELETE /config');
  expect(await copy()).toEqual([]);
});

it.each(['merge', 'delete'])('leaves out only a recreated subject and its referrers, until a %s', async (remedy) => {
  const { source, target, copy } = await pair('a');
  await copy();
  for (const query of ['', '?permanent=true']) await source.ok(`DELETE /subjects/a${query}`);
  await source.register('a', record('R0', 'x'));
  await source.register('b', referring('B', 'R0', 'a'));
  await source.register('c', referring('C', 'B', 'b'));
  await source.register('z', record('Z'));
  await expect(copy()).rejects.toThrow(/subject "a".*--merge.*3 refused/);
  expect(await target.ok('GET /subjects')).toEqual(['a', 'z']);
  if (remedy === 'delete') for (const query of ['', '?permanent=true']) await target.ok(`DELETE /subjects/a${query}`);
  await copy({ merge: remedy === 'merge' });
  expect(await target.ok('GET /subjects')).toEqual(['a', 'b', 'c', 'z']);
});

it.each(['versions', 'versions/1'])('skips a subject whose %s is not found only if it was deleted', async (path) => {
  const { target, from, copy } = await pair('a', 'b');
  const trigger = `/subjects/a/${path}?deleted=true`;
  const hiding: RegistryTransport = async (request) =>
    request.target === trigger || request.target.startsWith('/schemas?') ? { status: 404, body: '' } : from(request);
  await expect(copy({}, hiding)).rejects.toThrow('cannot read the source');
  await copy({}, async (request) => {
    if (request.target === trigger)
      for (const query of ['', '?permanent=true']) await callRegistry(from, 'DELETE', `/subjects/a${query}`);
    return from(request);
  });
  expect(await target.ok('GET /subjects')).toEqual(['b']);
});

it.each([
  { status: 429, retryAfter: '7', failures: 1, waits: [7000], result: 200 },
  { status: 503, retryAfter: 'Thu, 01 Jan 2015 00:00:00 GMT', failures: 1, waits: [1000], result: 200 },
  { status: 503, retryAfter: 'soon', failures: 9, waits: [1000, 2000, 4000, 8000, 16_000], result: 503 },
  { status: 429, retryAfter: 'Fri, 01 Jan 2500 00:00:00 GMT', failures: 1, waits: [], result: 429 },
  { status: 403, retryAfter: '1', failures: 1, waits: [], result: 403 },
])(
  'waits $waits ms after status $status with Retry-After $retryAfter',
  async ({ failures, waits, result, ...refusal }) => {
    const waited: number[] = [];
    const send = retrying(
      async () => ({ ...refusal, body: '', ...(waited.length >= failures && { status: 200 }) }),
      async (ms) => void waited.push(ms),
    );
    expect((await send({ method: 'GET', target: '/subjects', body: Buffer.alloc(0) })).status).toBe(result);
    expect(waited).toEqual(waits);
  },
);

it('lists the warnings in the JSON output', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'flotilla-import-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [from, configs] = [join(directory, 'schemas.json'), [{ subject: null, config: { validateFields: true } }]];
  await writeFile(from, JSON.stringify({ format: 1, maxId: 0, versions: [], configs }));
  const { cluster } = await startRegistry();
  const access = { ports: cluster.clientPorts('cli'), bootstrap: cluster.bootstrap(), timeoutMs: 30_000 };
  const { context, output, notes } = cannedContext({ format: 'json', views: {}, ...access });
  const done = importSchemas(context, { from, config: true });
  // The simulation starts once the command has read the file and turns to the cluster.
  const { kafka } = context.access;
  await new Promise<void>((resolve) => {
    vi.spyOn(context.access, 'kafka', 'get').mockImplementation(() => {
      resolve();
      return kafka;
    });
  });
  await cluster.wait(done);
  const { warnings } = JSON.parse(output());
  expect(warnings).toEqual([expect.stringContaining('validateFields=true')]);
  expect(notes).toEqual([`flotilla: ${warnings[0]}`]);
});
