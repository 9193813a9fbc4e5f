/** The schema registry on several simulated nodes: concurrent writers, failovers, snapshots and its size limit. */
import { expect, it } from 'vitest';
import { decideSchemas } from '../../../src/cluster/controller/topics/decide-schemas.ts';
import {
  applySchemaChange,
  emptySchemas,
  REGISTRY_BYTES_MAX,
  verdictBasis,
} from '../../../src/cluster/metadata/schemas/index.ts';
import { record, startRegistry } from './rig.ts';

const NODES = [1, 2, 3];

it('admits only one of several schemas that conflict with each other, and shows it on every node at once', async () => {
  const { cluster, begin, ok, register } = await startRegistry(3);
  await register('s', record('R'));
  const withField = (type, value) => ({
    schema: JSON.stringify({ type: 'record', name: 'R', fields: [{ name: 'x', type, default: value }] }),
  });
  const rivals = [withField('int', 0), withField('string', ''), withField('boolean', true)];
  const responses = await cluster.wait(
    Promise.all(NODES.map((node) => begin('POST /subjects/s/versions', rivals[node - 1], { node }))),
  );
  expect(responses.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([200, 409, 409]);
  const same = await cluster.wait(
    Promise.all(NODES.map((node) => begin(`POST /subjects/t${node % 2}/versions`, record('T'), { node }))),
  );
  expect(same.map(({ body }) => [body.id, body.version])).toEqual(Array(3).fill([3, 1]));

  const [controller, late] = [cluster.controller(), (cluster.controller() % 3) + 1];
  cluster.world.network.isolate(cluster.host(late));
  const { id } = await register('fresh', record('Fresh'), { node: controller });
  const reads = [`GET /schemas/ids/${id}`, 'GET /subjects/fresh/versions/1'].map((line) =>
    begin(line, undefined, { node: late }),
  );
  expect(await ok('GET /schemas/ids/1', undefined, { node: late })).toMatchObject(record('R'));
  cluster.world.network.heal();
  for (const { body } of await cluster.wait(Promise.all(reads))) expect(body).toMatchObject(record('Fresh'));
});

it('keeps every acknowledged id through power losses and snapshots', async () => {
  const { cluster, begin, ok } = await startRegistry(3, 'metadata.snapshot.bytes=4096');
  const acknowledged = new Map();
  for (let round = 0; round < 4; round += 1) {
    const victim = cluster.controller();
    const writes = Array.from({ length: 12 }, async (_, at) => {
      const [name, node] = [`R${round}_${at}`, NODES.filter((each) => each !== victim)[at % 2]];
      const { status, body } = await begin(`POST /subjects/${name}/versions`, record(name), { node });
      expect([200, 503]).toContain(status);
      if (status === 200) acknowledged.set(name, body.id);
    });
    const before = cluster.node(victim).node.image().schemas.revision;
    await cluster.until(() => cluster.node(victim).node.image().schemas.revision > before, 5000, 'a registration');
    cluster.powerLoss(victim);
    await cluster.wait(Promise.all(writes));
    await cluster.startAll();
  }
  for (const node of NODES) cluster.powerLoss(node);
  await cluster.startAll();
  expect(acknowledged.size).toBeGreaterThan(24);
  expect(new Set(acknowledged.values()).size).toBe(acknowledged.size);
  for (const node of NODES) {
    const stored = new Map((await ok('GET /schemas', undefined, { node })).map(({ subject, id }) => [subject, id]));
    expect([...acknowledged].filter(([name, id]) => stored.get(name) !== id)).toEqual([]);
  }
});

it('refuses what would exceed its size', () => {
  const operation = { kind: 'configure', subject: 's', settings: { compatibility: 'NONE' }, force: false };
  const decideAt = (bytes) =>
    decideSchemas({ brokers: new Map(), schemas: { ...emptySchemas(), bytes } }, { operation });
  expect(decideAt(REGISTRY_BYTES_MAX - 257).records).toHaveLength(1);
  expect(decideAt(REGISTRY_BYTES_MAX - 256)).toMatchObject({
    records: [],
    answer: { refusal: { message: expect.stringContaining('full') } },
  });
});

it('lets no subject take more than a quarter of it', () => {
  let schemas = emptySchemas();
  const refusals = Array.from({ length: 9 }, (_, at) => {
    const schema = { text: 'x'.repeat(1_000_000), metadata: '', references: [], fingerprint: `f${at}`, guid: `g${at}` };
    const basis = verdictBasis(schemas, 's', []);
    const operation = { kind: 'register', subject: 's', schema, basis, id: null, version: null, deleted: false };
    const { records, answer } = decideSchemas({ brokers: new Map(), schemas }, { operation });
    schemas = records.reduce((state, { change }) => applySchemaChange(state, change), schemas);
    return answer.refusal?.reason;
  });
  expect(refusals).toEqual([...Array(8), 'not-permitted']);
});
