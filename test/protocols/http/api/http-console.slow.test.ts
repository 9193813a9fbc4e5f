/** What the console needs of the HTTP API: instances, search order, the consumers of a topic, totals, and the view of one node. */
import { beforeAll, expect, it } from 'vitest';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';

const as = (user, more = {}) => ({
  headers: { authorization: `Basic ${Buffer.from(`${user}:${passwordOf(user)}`).toString('base64')}`, ...more },
});
const only = (...instances) => as('admin', { 'flotilla-instances': instances.join(',') });
const values = (count, more = {}) => ({ records: Array.from({ length: count }, () => ({ value: 'v', ...more })) });

let cluster;
let ok;
let send;

beforeAll(async () => {
  cluster = await SaslCluster.start([], 3);
  ({ ok, send } = serveApi(cluster, as('admin')));
});

it('refuses a change to a queue, subscription or group that was created again', async () => {
  const onNode2 = { node: 2 };
  const subscribe = () => ok('POST /queues/sales/subscriptions', { group: 'trial', from: 'earliest' }, onNode2);
  const create = () => ok('POST /queues', { name: 'sales', configs: { 'queue.mode': 'subscriptions' } }, onNode2);
  const commit = () => ok('POST /groups/g/offsets', { topic: 'sales', to: 'end' }, onNode2);
  await create();
  await subscribe();
  await ok('POST /queues/sales/messages', values(2));
  const queue = await ok('GET /queues/sales');
  const instances = [queue.instance, queue.subscriptions[0].instance];
  await ok('POST /queues/sales/pause?group=trial', undefined, only(...instances));
  await ok('POST /queues/sales/resume?group=trial', undefined, only(...instances));
  await ok('DELETE /queues/sales/subscriptions?group=trial', undefined, onNode2);
  await subscribe();
  expect((await send('POST /queues/sales/purge?group=trial', undefined, only(...instances))).status).toBe(412);
  expect((await ok('GET /queues/sales')).subscriptions).toMatchObject([{ ready: 2 }]);

  await commit();
  const group = await ok('GET /groups/g');
  await ok('POST /groups/g/offsets', { to: 'beginning' }, only(group.instance));
  await ok('DELETE /groups/g', undefined, only(group.instance));
  await commit();
  expect((await send('DELETE /groups/g', undefined, only(group.instance))).status).toBe(412);
  await ok('DELETE /groups/g');

  await ok('DELETE /topics/sales', undefined, onNode2);
  await create();
  expect((await send('DELETE /topics/sales', undefined, only(queue.instance))).status).toBe(412);
  for (const bad of ['', 'sales', group.instance, Array(9).fill(queue.instance).join()])
    expect((await send('DELETE /topics/sales', undefined, only(bad))).status, bad).toBe(400);
  await ok('DELETE /topics/sales', undefined, only((await ok('GET /topics/sales')).instance));
});

it('ranks matches before the limit, hides queues, sums them, and joins their creations', async () => {
  for (const name of ['a-mail', 'b-mail', 'mail-out', 'mail']) {
    await ok('POST /queues', { name });
    await ok(`POST /queues/${name}/messages`, values(2));
  }
  const { topics } = await ok('GET /topics?search=mail&sort=match&limit=3');
  expect(topics.map(({ topic }) => topic)).toEqual(['mail', 'mail-out', 'a-mail']);
  expect(await ok('GET /topics?queues=false')).toMatchObject({ total: 0, hiddenQueues: 4 });
  expect((await ok('GET /cluster/events?merge&limit=1')).events).toMatchObject([{ reason: 'created', topicCount: 4 }]);
  expect((await ok('GET /cluster/events?limit=1')).events).toMatchObject([{ reason: 'created', topicCount: 1 }]);
  const [{ receipt }] = (await ok('POST /queues/mail/receive?wait=5s')).messages;
  await ok('POST /queues/mail/settle', { receipts: [receipt], action: 'reject' });
  await cluster.run(3000);
  expect(await ok('GET /queue-totals')).toMatchObject({
    ready: { messages: 7, queues: 4 },
    deadLetters: { messages: 1, queues: 1 },
    uncounted: 0,
  });
});

it('lists the groups of a topic and the replicas of a node, as far as the caller may see them', async () => {
  for (const [name, count] of [
    ['orders', 3],
    ['other', 5],
  ]) {
    await ok('POST /topics', { name, partitions: 1 });
    await ok(`POST /topics/${name}/records`, values(count));
  }
  for (const [group, topic] of [
    ['billing', 'orders'],
    ['billing', 'other'],
    ['audit-billing', 'orders'],
    ['z', 'other'],
  ])
    await ok(`POST /groups/${group}/offsets`, { topic, to: 'beginning' });
  expect((await ok('GET /groups?topic=orders')).groups).toMatchObject([
    { group: 'audit-billing', lag: 3 },
    { group: 'billing', lag: 3 },
  ]);
  expect((await ok('GET /groups?search=billing&sort=match&lag=false&limit=1')).groups).toMatchObject([
    { group: 'billing', lag: null },
  ]);
  await cluster.setAcls([acl('describe', 'topic', 'orders'), acl('describe', 'group', 'billing')]);
  await cluster.run(200);
  expect((await ok('GET /groups?topic=orders', undefined, as('alice'))).groups).toMatchObject([{ group: 'billing' }]);
  expect((await send('GET /groups?topic=other', undefined, as('alice'))).status).toBe(403);
  expect((await send('GET /cluster/replicas?node=2', undefined, as('alice'))).status).toBe(403);
  await ok('POST /acls', acl('describe', 'cluster', 'kafka-cluster'));
  expect((await ok('GET /cluster/replicas?node=2', undefined, as('alice'))).replicas).toMatchObject([
    { topic: 'orders' },
  ]);
  expect((await send('GET /cluster/replicas?node=9')).status).toBe(404);
  const { events } = await ok('GET /cluster/events?node=2');
  expect(new Set(events.flatMap(({ nodes }) => nodes))).toEqual(new Set([2]));
});

it('names the configs that are like an unknown one', async () => {
  const errorOf = async (...request) => (await send(...request)).error;
  expect(await errorOf('POST /topics', { name: 't', configs: { retention: '2d' } })).toMatch(
    /retention; did you mean retention\.\w+ or retention\.\w+\?/,
  );
  expect(await errorOf('PATCH /topics/orders/configs', { 'segmnt.ms': '1' })).toContain('did you mean segment.ms?');
  expect(await errorOf('PATCH /topics/orders/configs', { colour: 'red' })).toContain('valid configs');
});

it('refuses to delete or overwrite a virtual host, exchange, policy, user or schedule that differs from what was read', async () => {
  const policy = (pattern) => ({ name: 'x', pattern, definition: { 'max-length': 5 } });
  const schedule = (value) => ({ name: 'x', every: '1h', value });
  const again = (path, body) => [[`DELETE ${path}/x`], [`POST ${path}`, body]];
  const [user, exchange] = [
    { name: 'x', password: 'a secret' },
    { name: 'x', type: 'fanout' },
  ];
  const inVhost = { vhost: 'x', name: 'q', durable: true, auto_delete: false, arguments: {} };
  const cases = [
    ['/vhosts', { name: 'x' }, again('/vhosts', { name: 'x' })],
    ['/vhosts', { name: 'x' }, [['POST /definitions', { queues: [inVhost] }]]],
    ['/exchanges', exchange, again('/exchanges', { ...exchange, type: 'topic' })],
    ['/exchanges', exchange, [['POST /bindings', { source: 'x', destination: 'mail' }]]],
    ['/policies', policy('^a$'), [['POST /policies', policy('^b$')]], 'policy:none'],
    ['/users', user, again('/users', user)],
    [
      '/queues/mail/schedules',
      schedule('a'),
      [['POST /queues/mail/schedules', schedule('b')]],
      'schedule:none',
      '?name=x',
    ],
  ];
  for (const [path, body, changes, none, suffix = '/x'] of cases) {
    const read = async () =>
      (await ok(`GET ${path}`))[path.split('/').at(-1)].find(({ name }) => name === 'x').instance;
    await ok(`POST ${path}`, body, none && only(none));
    const seen = await read();
    // The other nodes apply each change a little later.
    await cluster.run(50);
    for (const [line, given] of changes) await ok(line, given, { node: 2 });
    await cluster.run(50);
    expect((await send(`DELETE ${path}${suffix}`, undefined, only(seen))).status, path).toBe(412);
    for (const instance of none ? [none, seen] : [])
      expect((await send(`POST ${path}`, body, only(instance))).status, instance).toBe(412);
    expect((await send('DELETE /topics/orders', undefined, only(seen))).status, path).toBe(400);
    await ok(`DELETE ${path}${suffix}`, undefined, { ...only(await read()), node: 3 });
  }
});

it('derives the past write rate of a topic or queue from its log', async () => {
  for (const kind of ['topics', 'queues']) await ok(`POST /${kind}`, { name: `past-${kind}`, partitions: 2 });
  await cluster.run(100);
  expect((await ok('GET /topics/past-topics/write-rates')).rates).toEqual(Array(20).fill(0));
  await ok('POST /topics/past-topics/records', values(60, { partition: 0 }));
  await ok('POST /queues/past-queues/messages', values(60));
  await cluster.run(40_000);
  await ok('POST /topics/past-topics/records', values(30, { partition: 1 }));
  await cluster.run(100);
  expect((await ok('GET /topics/past-topics/write-rates')).rates).toEqual([...Array(18).fill(0), 2, 1]);
  expect((await ok('GET /topics/past-queues/write-rates')).rates[18]).toBeCloseTo(2, 0);
  const deletion = {
    topics: [{ name: 'past-topics', partitions: [{ partitionIndex: 0, offset: 10 }] }],
    timeoutMs: 5000,
  };
  for (const node of [1, 2, 3]) await (await cluster.login('admin', node)).ask('deleteRecords', deletion);
  expect((await ok('GET /topics/past-topics/write-rates')).rates).toEqual([...Array(19).fill(null), 1]);
  expect((await send('GET /topics/past-topics/write-rates', undefined, as('alice'))).status).toBe(403);
});

it('a node without a majority says so, names the other nodes, and checks no instance', async () => {
  const { instance } = await ok('GET /topics/orders');
  expect((await ok('GET /cluster/changes')).staleness).toBeNull();
  cluster.kill(2);
  cluster.kill(3);
  await cluster.run(10_000);
  expect(await ok('GET /cluster/changes')).toMatchObject({
    staleness: expect.any(String),
    nodes: [{ node: 1 }, { node: 2 }, { node: 3 }],
  });
  expect(await send('DELETE /topics/orders', undefined, only(instance))).toMatchObject({
    status: 503,
    error: expect.stringContaining('cannot tell'),
  });
});
