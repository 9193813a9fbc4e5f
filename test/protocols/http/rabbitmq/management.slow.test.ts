/** RabbitMQ's management API on simulated clusters: topology, lists, messages, counts and rates. Statuses are RabbitMQ 4.3's. */
import { beforeAll, describe, expect, it } from 'vitest';
import { SimCluster } from '../../../../chaos/cluster/index.ts';
import { optionHeaders } from '../../../../src/message/index.ts';
import { ANONYMOUS, callerOf } from '../../../../src/security/index.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';
import { serveManagement } from './management-rig.ts';

async function start(nodes, ...settings) {
  const cluster = new SimCluster({ seed: 1, nodes, settings: ['protocols=rabbitmq-management', ...settings] });
  await cluster.startAll();
  const api = serveManagement(cluster);
  const publish = (queue, payload = 'm', more = {}) =>
    api.ok('POST /exchanges/%2F/amq.default/publish', {
      ...{ routing_key: queue, properties: {}, payload, payload_encoding: 'string', ...more },
    });
  const get = (queue, ackmode, more = {}) =>
    api.ok(`POST /queues/%2F/${queue}/get`, { count: 10, ackmode, encoding: 'auto', ...more });
  const session = (number) =>
    cluster.node(number).node.routing.as(callerOf(ANONYMOUS, '127.0.0.1:1'), 'test').connect('/').value.session();
  return { cluster, ...api, publish, get, session };
}

describe('one node', () => {
  let api;
  beforeAll(async () => {
    api = await start(1);
  });

  it('creates, compares and deletes, with the statuses of RabbitMQ', async () => {
    const policy = { pattern: '^q', definition: { 'delivery-limit': 5 } };
    for (const [line, status, body] of [
      ['PUT /queues/a%2Fb/q', 404],
      ['PUT /vhosts/a%2Fb', 201],
      ['PUT /vhosts/a%2Fb/', 204],
      ['PUT /queues/a%2Fb/q', 201, { durable: 'true', arguments: { 'x-queue-type': 'quorum' } }],
      ['PUT /queues/a%2Fb/q', 204, { durable: true, arguments: { 'x-queue-type': 'quorum' } }],
      ['PUT /queues/a%2Fb/q', 400, { durable: false }],
      ['PUT /queues/a%2Fb/amq.q', 401],
      ['PUT /queues/a%2Fb/other', 400, { exclusive: true }],
      ['PUT /exchanges/a%2Fb/x', 201, { type: 'topic', arguments: [] }],
      ['PUT /exchanges/a%2Fb/x', 400, { type: 'direct' }],
      ['POST /bindings/a%2Fb/e/x/q/q', 201],
      ['POST /bindings/a%2Fb/e/x/q/missing', 404],
      ['DELETE /exchanges/a%2Fb/x?if-unused=true', 400],
      ['DELETE /exchanges/a%2Fb/x', 204],
      ['DELETE /exchanges/a%2Fb/x', 404],
      ['PUT /policies/a%2Fb/p', 400, { ...policy, definition: {} }],
      ['PUT /policies/a%2Fb/p', 201, policy],
      ['PUT /policies/a%2Fb/p', 204, policy],
      ['POST /whoami', 405],
      ['GET /queues/%ff', 400],
      ['GET /nothing', 404],
    ])
      expect((await api.send(line, body)).status, line).toBe(status);
    expect(await api.ok('GET /queues/a%2Fb/q')).toMatchObject({
      ...{ type: 'quorum', durable: true, auto_delete: false, arguments: { 'x-queue-type': 'quorum' } },
      ...{ policy: 'p', effective_policy_definition: policy.definition, delivery_limit: 5, messages: 0 },
    });
    await api.ok('DELETE /vhosts/a%2Fb');
    expect((await api.send('GET /queues/a%2Fb/q')).body).toEqual({ error: 'Object Not Found', reason: 'Not Found' });
    expect(await api.send('GET /shovels')).toMatchObject({
      status: 501,
      body: { reason: expect.stringContaining('shovels') },
    });
  });

  it('refuses a deeply nested body, but not brackets in a string', async () => {
    const deep = Buffer.from(`{"tags":${'['.repeat(20_000)}${']'.repeat(20_000)}}`);
    for (const line of ['PUT /vhosts/deep', 'POST /definitions'])
      expect((await api.send(line, deep)).body.reason, line).toContain('levels of nesting');
    expect(await api.publish('nowhere', `\\"${'['.repeat(100)}`)).toEqual({ routed: false });
  });

  it('finds a binding by the location that its creation returned', async () => {
    await api.ok('PUT /queues/%2F/bound');
    const path = '/bindings/%2F/e/amq.headers/q/bound';
    const keys = [];
    for (const body of [
      {},
      { routing_key: 'a b/~*' },
      { routing_key: 'a+b' },
      { arguments: { a: 1 } },
      { arguments: { a: 2 } },
    ])
      keys.push((await api.send(`POST ${path}`, body)).headers.location.replace('bound/', ''));
    expect(keys.slice(0, 2)).toEqual(['~', 'a%2Bb%252F%257E%252A']);
    const [implicit, ...listed] = await api.ok('GET /queues/%2F/bound/bindings');
    expect(implicit).toMatchObject({ source: '', routing_key: 'bound' });
    expect(listed.map((each) => each.properties_key).sort()).toEqual(keys.map(decodeURIComponent).sort());
    for (const [index, key] of keys.entries()) {
      await api.ok(`DELETE ${path}/${key}`);
      expect(await api.ok(`GET ${path}`)).toHaveLength(keys.length - index - 1);
    }
  });

  it('pages, filters, sorts and selects columns', async () => {
    for (const name of ['list-a', 'list-b', 'list-c']) await api.ok(`PUT /queues/%2F/${name}`);
    await api.publish('list-b');
    const page = (query) => api.ok(`GET /queues/%2F/?columns=name&${query}`);
    expect(await page('page=2&page_size=2&name=LIST-')).toMatchObject({
      items: [{ name: 'list-c' }],
      filtered_count: 3,
      item_count: 1,
      page_count: 2,
    });
    expect((await page('page=1&use_regex=true&name=^list-a|T-c$')).items).toEqual([
      { name: 'list-a' },
      { name: 'list-c' },
    ]);
    expect((await page('page=1&page_size=1&name=list&sort=messages&sort_reverse=true')).items).toEqual([
      { name: 'list-b' },
    ]);
    expect(await api.ok('GET /queues/%2F/list-b?columns=message_stats.publish')).toEqual({
      message_stats: { publish: 1 },
    });
    for (const query of ['page=0', 'page=x', 'page=9', 'page=1&page_size=501', 'page=1&use_regex=true&name=(?!a)'])
      expect((await api.send(`GET /queues?${query}`)).status, query).toBe(400);
  });

  it.each([
    ['limited', { 'queue.rate.limit': '3', 'queue.rate.period.ms': '3600000' }, 3],
    ['narrow', { 'queue.concurrency': '1' }, 1],
    ['paused', { 'queue.paused': 'true' }, 0],
  ])('a look at a %s queue shows all messages and uses up no limit', async (name, configs, deliverable) => {
    const { ok } = serveApi(api.cluster);
    await ok('POST /queues', { name, configs });
    for (const payload of 'abcd') await api.publish(name, payload);
    expect(await api.get(name, 'ack_requeue_true', { count: 0 })).toEqual([]);
    expect(await api.get(name, 'ack_requeue_true')).toMatchObject(
      ['a', 'b', 'c', 'd'].map((payload, at) => ({
        payload,
        routing_key: name,
        redelivered: false,
        message_count: 3 - at,
      })),
    );
    expect((await ok(`POST /queues/${name}/receive?max=9&wait=1s`)).messages).toHaveLength(deliverable);
    await ok(`DELETE /topics/${name}`);
  });

  it('returns properties as they were published, and settles as the ackmode says', async () => {
    const { ok, publish, get } = api;
    const dead = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' };
    await ok('PUT /queues/%2F/dead');
    await ok('PUT /queues/%2F/jobs', {
      arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': 1, ...dead },
      durable: true,
    });
    const headers = { number: 1, list: [1.5, 'a'], table: { flag: true } };
    const properties = { delivery_mode: 2, timestamp: 5, content_type: 'a/b', user_id: 'guest', headers };
    expect(await publish('nowhere')).toEqual({ routed: false });
    expect(await publish('jobs', 'first', { properties })).toEqual({ routed: true });
    await publish('jobs', '/w==', { payload_encoding: 'base64' });
    expect(await get('jobs', 'ack_requeue_true', { truncate: 2 })).toMatchObject([
      { payload: 'fi', payload_bytes: 5, payload_encoding: 'string', properties, redelivered: false, message_count: 1 },
      { payload: '/w==', payload_encoding: 'base64' },
    ]);
    for (let look = 0; look < 3; look += 1) expect(await get('jobs', 'ack_requeue_true')).toHaveLength(2);
    expect(await get('jobs', 'ack_requeue_false', { count: 1 })).toMatchObject([
      { payload: 'first', redelivered: true },
    ]);
    expect(await get('jobs', 'reject_requeue_false')).toHaveLength(1);
    await api.cluster.run(1000);
    expect(await get('dead', 'reject_requeue_true')).toMatchObject([
      { properties: { headers: { 'x-first-death-reason': 'rejected' } } },
    ]);
    expect((await api.send('DELETE /queues/%2F/dead?if-empty=true')).status).toBe(400);
    await ok('DELETE /queues/%2F/dead/contents');
    for (const name of ['jobs', 'dead']) expect((await ok(`GET /queues/%2F/${name}`)).messages).toBe(0);
  });

  it('knows the rates at the first request, and forgets them with the queue', async () => {
    const { cluster, ok, begin, session } = api;
    await ok('PUT /queues/%2F/rated');
    const publisher = session(1);
    const publishFor = async (durationMs) => {
      for (let time = 0; time < durationMs; time += 50) {
        void publisher.publish({ exchange: '', routingKey: 'rated', value: Buffer.from('m') });
        await cluster.run(50);
      }
    };
    const rateOf = ({ message_stats }) => message_stats.publish_details.rate;
    await publishFor(200);
    const first = begin('GET /queues/%2F/rated');
    await publishFor(1000);
    expect(rateOf((await first).body)).toBeCloseTo(20, -1);
    await cluster.run(1000);
    await ok('GET /queues/%2F/rated');
    await cluster.run(1000);
    expect(rateOf(await ok('GET /queues/%2F/rated'))).toBe(0);
    await ok('DELETE /queues/%2F/rated');
    await ok('PUT /queues/%2F/rated');
    await api.publish('rated');
    expect(await ok('GET /queues/%2F/rated')).toMatchObject({ messages: 1, messages_details: { rate: 0 } });
  });
});

it('counts queues on every node, through a failover, and never reports an unknown count as zero', async () => {
  const { cluster, ok, send, publish, session } = await start(3);
  await serveApi(cluster).ok('POST /queues', { name: 'wide', partitions: 3 });
  await serveApi(cluster).ok('POST /queues', { name: 'single', partitions: 1, replicationFactor: 1 });
  const lost = cluster.leader('single', 0);
  const [node, other] = [1, 2, 3].filter((each) => each !== lost);
  const owner = session(other);
  await cluster.wait(owner.declareQueue({ name: 'temporary', exclusive: true }));
  for (const queue of ['single', 'temporary', 'temporary', ...Array(6).fill('wide')]) await publish(queue);
  await cluster.wait(owner.consume('wide', { prefetch: 1, onDeliveries: () => undefined, onEnd: () => undefined }));
  await cluster.run(100);
  const columns = 'columns=name,messages,messages_unacknowledged,consumers,message_stats.publish';
  const row = (name, messages, held) => ({
    name,
    messages,
    messages_unacknowledged: held,
    consumers: held,
    message_stats: { publish: messages },
  });
  expect(await ok(`GET /queues?${columns}`, undefined, { node })).toEqual([
    row('single', 1, 0),
    row('temporary', 2, 0),
    row('wide', 6, 1),
  ]);
  cluster.kill(lost);
  expect(await ok('GET /queues/%2F/wide?columns=messages', undefined, { node })).toMatchObject({ messages: 6 });
  for (const line of ['GET /queues', 'GET /queues/%2F/single', 'GET /vhosts'])
    expect(await send(line, undefined, { node }), line).toMatchObject({
      status: 503,
      body: { reason: expect.stringContaining("'single'") },
    });
  expect(await ok('GET /queues?disable_stats=true', undefined, { node })).toMatchObject([
    { state: 'down' },
    {},
    { state: 'running' },
  ]);
});

it.each([
  ['the queue', { 'queue.lock.ms': '50' }, {}],
  ['each message', {}, { headers: optionHeaders({ lock: 50 }) }],
])('holds the messages of a get for longer than the lock of %s', async (_, configs, own) => {
  const { cluster, get } = await start(3);
  await serveApi(cluster).ok('POST /queues', { name: 'q', configs: { ...configs, 'queue.delivery.limit': '1' } });
  const payloads = Array.from({ length: 60 }, (_unused, index) => String(index));
  const { internal } = cluster.node(1).node.queues;
  await cluster.wait(Promise.all(payloads.map((text) => internal.publish('q', { value: Buffer.from(text), ...own }))));
  for (const mode of ['ack_requeue_true', 'ack_requeue_false'])
    expect((await get('q', mode, { count: 100 })).map(({ payload }) => payload).sort()).toEqual(payloads.toSorted());
  expect(await get('q', 'ack_requeue_true')).toEqual([]);
});

it('gives no count from a leader that was replaced while it was paused', async () => {
  const { cluster, ok, send } = await start(3);
  await ok('PUT /queues/%2F/q');
  await cluster.run(500);
  const old = cluster.leader('q', 0);
  cluster.machine(old).pause();
  await cluster.run(8000);
  const message = { routing_key: 'q', properties: {}, payload: 'm', payload_encoding: 'string' };
  await ok('POST /exchanges/%2F/amq.default/publish', message, { node: (old % 3) + 1 });
  cluster.machine(old).resume();
  expect((await send('GET /queues/%2F/q?columns=messages', undefined, { node: old })).body).toEqual({ messages: 1 });
});
