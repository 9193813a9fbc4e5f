/** Exchanges, bindings and policies in the HTTP API, and the import of RabbitMQ's definitions. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SimCluster } from '../../../../chaos/cluster/index.ts';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';

const FILE = JSON.parse(readFileSync(new URL('../../../fixtures/rabbitmq-definitions.json', import.meta.url), 'utf8'));
const EMPTY = { version: 1, clusterConfigs: {}, topics: [], groups: [], acls: [] };

async function start() {
  const cluster = new SimCluster({ seed: 1, nodes: 1 });
  await cluster.startAll();
  return { cluster, ...serveApi(cluster) };
}

it("imports RabbitMQ's definitions once, names what it skips, and exports them for another cluster", async () => {
  const [{ cluster, ok }, other] = [await start(), await start()];
  const preview = await ok('POST /definitions?dryRun&parameters', FILE);
  expect(await ok('GET /definitions')).toEqual(EMPTY);
  const { results } = await ok('POST /definitions?parameters', FILE);
  expect(results).toEqual(preview.results);
  expect(results.filter(({ action }) => action === 'create')).toHaveLength(11);
  expect(results.filter(({ action }) => action === 'skip')).toMatchObject([
    { kind: 'parameter', name: 'shovel to-archive in shop' },
    { kind: 'policy', name: 'expiry in shop', changes: ['no effect: ha-mode'] },
    { kind: 'user', name: 'shop' },
    { kind: 'permission', name: 'shop in shop' },
  ]);
  expect(JSON.stringify(results)).not.toMatch(/not-a-password|bm90/);
  expect(cluster.image().topicsByName.get('q--shop--orders-2feu').configs.get('queue.ttl.ms')).toBe('60000');
  const again = await ok('POST /definitions', FILE);
  expect(new Set(again.results.map(({ action }) => action))).toEqual(new Set(['unchanged', 'skip']));

  await ok('POST /topics', { name: 'log', partitions: 1 });
  await ok('PATCH /topics/q--shop--orders-2feu/configs', { 'queue.trace': 'true' });
  await ok('POST /bindings', { source: 'amq.fanout', destination: 'log' });
  const exported = await ok('GET /definitions');
  expect(exported).toMatchObject({ topics: [{ name: 'log' }], queues: [{}, { configs: { 'queue.trace': 'true' } }] });
  await other.ok('POST /definitions', exported);
  expect(await other.ok('GET /definitions')).toEqual(exported);
});

it('names hash-header as skipped only on an exchange that does not use it', async () => {
  const { ok } = await start();
  const exchanges = ['x-consistent-hash', 'direct'].map((type) => ({
    name: type,
    type,
    arguments: { 'hash-header': 'h' },
  }));
  const { results } = await ok('POST /definitions', { exchanges });
  expect(results.filter(({ action }) => action === 'skip')).toMatchObject([
    { name: 'direct', changes: ['no effect: hash-header'] },
  ]);
});

it('names the arguments of quorum queues as skipped only on other queues', async () => {
  const { ok } = await start();
  const definition = {
    'delayed-retry-type': 'all',
    'delayed-retry-min': 100,
    'delayed-retry-max': 200,
    'consumer-disconnected-timeout': 1000,
    'dead-letter-strategy': 'at-least-once',
  };
  const given = Object.fromEntries(Object.entries(definition).map(([key, value]) => [`x-${key}`, value]));
  const { results } = await ok('POST /definitions', {
    queues: ['quorum', 'classic'].map((type) => ({ name: type, type, arguments: given })),
    policies: [{ name: 'p', pattern: '^quorum', definition }],
  });
  expect(results.filter(({ action }) => action === 'skip')).toMatchObject([
    { name: 'classic', changes: [`no effect: ${Object.keys(given).join(', ')}`] },
  ]);
});

it("refuses a config without effect before it applies the file's own cluster configs", async () => {
  const { ok, send } = await start();
  await ok('POST /definitions', { version: 1, clusterConfigs: { 'log.retention.ms': '5000' } });
  const before = await ok('GET /definitions');
  const { status } = await send('POST /definitions', {
    version: 1,
    clusterConfigs: { 'log.retention.ms': '6000' },
    topics: [{ name: 'jobs', configs: { 'queue.mode': 'queue', 'retention.ms': '5000' } }],
    exchanges: [{ name: 'events', type: 'topic' }],
  });
  expect(status).toBe(409);
  expect(await ok('GET /definitions')).toEqual(before);
});

it('changes nothing if one item of the file is bad', async () => {
  const { ok, send } = await start();
  const faults = [
    ['exchanges', [{ name: 'h', type: 'x-random' }], 'x-random'],
    ['exchanges', [{ name: 'events', vhost: 'shop', type: 'direct' }], "inequivalent arg 'type'"],
    ['queues', [{ name: 's', type: 'other' }], 'other'],
    ['queues', [{ name: 'q', vhost: 'typo' }], 'vhost typo not found'],
    ['queues', [{ name: 'q', arguments: { 'x-message-ttl': '5s' } }], 'x-message-ttl'],
    ['queues', [{ name: 'q', configs: { 'queue.lock.ms': 'long' } }], 'queue.lock.ms'],
    ['queues', [{ name: 'q', configs: { 'retention.ms': '5' } }], 'no effect on a queue'],
    ['queues', [{ name: 's', type: 'stream', configs: { 'queue.ttl.ms': '5' } }], 'needs a topic that was created'],
    ['bindings', [{ source: 'events', vhost: 'shop', destination: 'none' }], "no queue 'none'"],
    ['policies', [{ name: 'f', pattern: '', definition: { 'federation-upstream-set': 'all' } }], 'federation'],
    ['policies', [{ ...FILE.policies[0], priority: 2 }], 'twice'],
    ['topics', [{ name: 'wide', replicationFactor: 5 }], 'too few brokers'],
  ];
  for (const [section, items, text] of faults) {
    const { status, results } = await send('POST /definitions', {
      ...FILE,
      [section]: [...(FILE[section] ?? []), ...items],
    });
    expect([status, results.flatMap(({ error }) => error ?? [])]).toEqual([409, [expect.stringContaining(text)]]);
  }
  for (const [body, error] of [
    [{ ...FILE, exchange: [] }, 'exchange is unknown'],
    [{ queues: [{ name: 'q', durable: 'yes' }] }, 'queues.0.durable'],
    [{}, 'version is required'],
  ])
    expect(await send('POST /definitions', body)).toMatchObject({ status: 400, error: expect.stringContaining(error) });
  expect(await ok('GET /definitions')).toEqual(EMPTY);
});

it('creates, lists and deletes in a virtual host', async () => {
  const { ok, send } = await start();
  const binding = { source: 'e', destination: 'amq.direct', destinationType: 'exchange', routingKey: 'k' };
  await ok('POST /vhosts', { name: 'a/b' });
  await ok('POST /exchanges?vhost=a/b', { name: 'e', type: 'topic' });
  await ok('POST /bindings?vhost=a/b', binding);
  await ok('POST /policies?vhost=a/b', { name: 'p', pattern: '^e$', definition: { 'alternate-exchange': 'x' } });
  expect((await ok('GET /exchanges?vhost=a/b')).exchanges.at(-1)).toMatchObject({
    name: 'e',
    bindings: 1,
    policy: 'p',
  });
  expect(await ok('GET /bindings?source=e')).toMatchObject({ total: 1, bindings: [binding] });
  expect((await send('DELETE /exchanges/e?vhost=a/b&ifUnused')).status).toBe(409);
  expect((await send('GET /exchanges?vhost=typo')).status).toBe(404);
  await ok('POST /bindings/delete?vhost=a/b', binding);
  await ok('DELETE /exchanges/e?vhost=a/b&ifUnused');
  await ok('DELETE /policies/p?vhost=a/b');
  expect((await ok('GET /vhosts')).vhosts[1]).toMatchObject({ name: 'a/b', exchanges: 6, bindings: 0, policies: 0 });
  await ok('DELETE /vhosts/a%2Fb');
  expect(await ok('GET /definitions')).toEqual(EMPTY);
});

it('does not start an import that a missing permission would stop', async () => {
  const cluster = await SaslCluster.start();
  const { send } = serveApi(cluster, { headers: { authorization: `Basic ${btoa(`alice:${passwordOf('alice')}`)}` } });
  await cluster.setAcls([acl('describe', 'cluster'), acl('create', 'topic', 'mine')]);
  await cluster.run(200);
  const response = await send('POST /definitions', { queues: [{ name: 'mine' }, { name: 'theirs' }] });
  expect(response.results.at(-1).error).toContain('create on topic theirs');
  expect(cluster.image().topicsByName.has('mine')).toBe(false);
  expect((await send('POST /exchanges', { name: 'e', type: 'direct' })).status).toBe(403);
});
