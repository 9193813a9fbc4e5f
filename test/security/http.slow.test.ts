/** Authentication, ACLs, and the Host and Origin checks of the admin port. */
import { describe, expect, it, vi } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { adminRoutes, Inspection, NodeView, serveRoutes } from '../../src/protocols/http/index.ts';
import { Authorizer } from '../../src/security/index.ts';
import { cannedView } from '../protocols/http/canned-view.ts';
import { modelAllows, OPERATIONS } from './acl-model.ts';

const LOSS = '/v1/partitions/orders/0/accept-loss';
const USER = ['bootstrap.user=alice', 'bootstrap.password=se:cr\u00E9t'];
const basic = (text) => ({ authorization: `Basic ${Buffer.from(text).toString('base64')}` });
const ALICE = basic('alice:se:cr\u00E9t');
const NAMES = { cluster: 'kafka-cluster', topic: 'orders', group: 'billing', 'transactional-id': 'orders' };

/** Written independently of the route table. */
const REQUIRED = {
  '/healthz': null,
  '/readyz': null,
  '/v1/topics': null,
  '/v1/hosted': null,
  '/metrics': 'describe cluster',
  '/v1/status': 'describe cluster',
  '/v1/quorum': 'describe cluster',
  '/v1/brokers': 'describe cluster',
  '/v1/verifications': 'alter cluster',
  '/v1/verifications/:id': 'alter cluster',
  '/v1/verifications/:id/cancel': 'alter cluster',
  '/v1/clock': 'describe cluster',
  '/v1/activity': 'describe cluster',
  '/v1/history/cluster': 'describe cluster',
  '/v1/doctor': 'describe cluster',
  '/v1/history/status': 'describe cluster',
  '/v1/config': 'describe-configs cluster',
  '/v1/hosted/:topic': 'describe topic',
  '/v1/partitions/:topic/:index': 'describe topic',
  '/v1/history/partitions/:topic/:index': 'describe topic',
  '/v1/history/rebalances': 'describe group',
  '/v1/partitions/:topic/:index/accept-loss': 'alter cluster',
  '/v1/partitions/:topic/:index/assess-loss': 'alter cluster',
};

async function start(settings, host = 'node1') {
  const cluster = new SimCluster({ seed: 1, nodes: 1, settings });
  await cluster.startAll();
  await cluster.run(100);
  const { node } = cluster.node(1);
  const acceptLoss = vi.fn(async () => ({ kind: 'accepted', accepted: {} }));
  const view = cannedView({
    topics: () => [{ topic: 'orders', configs: { a: '1' } }],
    hosted: () => [{ topic: 'orders' }],
  });
  const routes = adminRoutes(view, {
    acceptLoss,
    inspection: new Inspection(node, new NodeView(node, () => true), () => 1024),
  });
  const { config } = node.options;
  const answer = serveRoutes(routes, {
    security: node.security,
    serving: node.serving,
    options: { ...node.options, config: { ...config, admin: { ...config.admin, host } } },
  });
  const audit = [];
  cluster.machine(1).log.listener = (_, fields) => fields?.audit && audit.push(fields);
  const ask = (target, headers = {}, more = {}) =>
    cluster.wait(Promise.resolve(answer({ ...requestOf(target, headers), ...more })));
  const submit = (command) => cluster.wait(node.commands().submit(command, 1000)).then(() => cluster.run(100));
  return { node, routes, acceptLoss, audit, ask, submit, status: async (...args) => (await ask(...args)).status };
}

function requestOf(target, headers) {
  return {
    method: target.startsWith(LOSS) ? 'POST' : 'GET',
    target,
    remote: '10.0.0.1:5',
    headers: { 'flotilla-confirm': 'accept-loss', ...headers },
  };
}

function aclOf(operation, resourceType, more = {}) {
  return {
    operation,
    resourceType,
    name: NAMES[resourceType],
    pattern: 'literal',
    principal: 'User:alice',
    host: '*',
    permission: 'allow',
    ...more,
  };
}

function aclSets(operation, type) {
  const variants = [
    {},
    { name: '*' },
    { name: 'other' },
    { name: NAMES[type].slice(0, 3), pattern: 'prefixed' },
    { principal: 'User:bob' },
    { host: '10.0.0.1' },
    { host: '10.0.0.2' },
  ];
  const everything = Object.keys(NAMES).map((each) => aclOf('all', each));
  return variants.flatMap((more) => [
    [aclOf(operation, type, more)],
    [...everything, aclOf(operation, type, { ...more, permission: 'deny' })],
  ]);
}

it.each([false, true])(
  'every route, operation and resource matches the model (allow.everyone.if.no.acl.found=%s)',
  async (allowIfNoAcl) => {
    const { node, routes } = await start(['authorizer=true']);
    // The simulated clock stands still below.
    node.serving.lookFor = () => Promise.resolve();
    expect(routes.map(({ path }) => path).sort()).toEqual(Object.keys(REQUIRED).sort());
    const answer = serveRoutes(
      routes.map((route) => (REQUIRED[route.path] === null ? route : { ...route, respond: () => ({ status: 200 }) })),
      node,
    );
    const routeOf = (path) => {
      const { method, confirm } = routes.find((route) => route.path === path);
      return { method, headers: { 'flotilla-confirm': confirm } };
    };
    const ask = (path) =>
      answer({
        ...requestOf(`${path.replace(':topic', 'orders').replace(':index', '0')}?group=billing`),
        ...routeOf(path),
        certificateSubject: 'alice',
      });
    const wrong = [];
    for (const acls of OPERATIONS.flatMap((operation) =>
      Object.keys(NAMES).flatMap((type) => aclSets(operation, type)),
    )) {
      const stored = new Map(acls.entries());
      node.security.authorizer = new Authorizer({ authorizer: true, superUsers: [], allowIfNoAcl }, () => stored, null);
      const allows = (operation, type) =>
        modelAllows(acls, { principal: 'User:alice', host: '10.0.0.1' }, operation, type, NAMES[type], allowIfNoAcl);
      for (const [path, required] of Object.entries(REQUIRED)) {
        const { status } = await ask(path);
        if (status !== (required === null || allows(...required.split(' ')) ? 200 : 403))
          wrong.push({ path, status, acls });
      }
      const listed = allows('describe', 'topic')
        ? [{ topic: 'orders', configs: allows('describe-configs', 'topic') ? { a: '1' } : {} }]
        : [];
      expect(JSON.parse((await ask('/v1/topics')).body)).toEqual(listed);
      expect(JSON.parse((await ask('/v1/hosted')).body)).toHaveLength(listed.length);
    }
    expect(wrong.slice(0, 3)).toEqual([]);
  },
);

it('follows changes of ACLs and users, and audits without secrets', async () => {
  const { ask, status, submit, audit, acceptLoss } = await start([...USER, 'authorizer=true']);
  expect(await ask(LOSS)).toMatchObject({
    status: 401,
    headers: { 'www-authenticate': expect.stringContaining('Basic') },
  });
  expect(await status(LOSS, ALICE)).toBe(403);
  await submit({ kind: 'create-acls', acls: [aclOf('alter', 'cluster')] });
  expect(await status(LOSS, ALICE)).toBe(200);
  expect(await ask(LOSS, basic('alice:guess'))).toEqual(await ask(LOSS, basic('nobody:guess')));
  await submit({
    kind: 'alter-users',
    users: [{ name: 'alice', set: [], remove: ['SCRAM-SHA-256', 'SCRAM-SHA-512'] }],
    bootstrap: false,
  });
  expect(await status(LOSS, ALICE)).toBe(401);
  expect(acceptLoss).toHaveBeenCalledTimes(1);
  expect(audit.map((entry) => entry.audit)).toEqual([
    'denied',
    'denied',
    'change',
    'authentication',
    'authentication',
    'authentication',
  ]);
  expect(audit[2]).toMatchObject({ principal: 'User:alice', host: '10.0.0.1', path: LOSS });
  expect(JSON.stringify(audit)).not.toMatch(/guess|se:cr|Basic/);
});

it('requires a login when every Kafka listener does, except for health checks', async () => {
  const { status, node } = await start([
    ...USER,
    'security.protocol=SASL_PLAINTEXT',
    'ssl.principal.mapping.rules=RULE:CN=(.*)/$1/',
  ]);
  for (const path of ['/v1/topics', '/metrics', LOSS])
    expect([await status(path), await status(path, ALICE)]).toEqual([401, 200]);
  for (const path of ['/healthz', '/readyz']) expect(await status(path, basic('a:b'))).toBe(200);
  for (const authorization of ['', 'Basic', 'Basic !', 'Basic YQ==', 'Digest a', 'Bearer a.b.c'])
    expect(await status(LOSS, { authorization }, { certificateSubject: 'CN=alice' })).toBe(401);
  expect(await status(LOSS, {}, { certificateSubject: 'CN=alice' })).toBe(200);
  expect(await status(LOSS, {}, { certificateSubject: 'O=unmapped' })).toBe(401);
  node.security.checkToken = async (token) =>
    token === 'a.b.c'
      ? { kind: 'authenticated', login: { principal: 'User:bob', isRevoked: () => false } }
      : { kind: 'unavailable', reason: 'no keys' };
  expect([
    await status(LOSS, { authorization: 'bearer a.b.c' }),
    await status(LOSS, { authorization: 'Bearer x' }),
  ]).toEqual([200, 503]);
});

describe('without security', () => {
  const host = 'other.example:9644';
  const browser = { 'accept-language': 'en' };
  const statuses = async ({ status }, headers) => [
    await status('/healthz', headers),
    await status('/metrics', headers),
    await status('/v1/status', headers),
    await status(LOSS, headers),
  ];

  it('refuses pages of other sites', async () => {
    const rig = await start([]);
    for (const headers of [
      ...['http://other.example', 'null', '', 'http://node1:8080', 'http://10.9.9.9:9644'].map((origin) => ({
        host: 'node1:9644',
        origin,
      })),
      ...[host, 'localhost.other.example', '127.0.0.1.other.example', 'a@localhost', ''].map((name) => ({
        ...browser,
        host: name,
      })),
      { host, origin: `http://${host}` },
      { host, 'accept-language': '*', 'user-agent': 'node' },
      { host, 'sec-fetch-site': 'same-origin', 'sec-fetch-mode': 'cors' },
    ])
      expect(await statuses(rig, headers), JSON.stringify(headers)).toEqual([200, 403, 403, 403]);
    expect(rig.acceptLoss).not.toHaveBeenCalled();
    expect(rig.audit[0]).toMatchObject({ audit: 'denied', reason: expect.stringContaining('admin.allowed.hosts') });
  });

  it('serves programs under any name, and browsers under its own', async () => {
    const rig = await start([]);
    for (const headers of [
      { host, ...basic('for:a proxy') },
      { host, 'accept-language': '*', 'sec-fetch-mode': 'cors', 'user-agent': 'node' },
      ...['NODE1:9644', 'localhost:1', '[::1]:9644', '10.1.2.3'].map((name) => ({
        ...browser,
        host: name,
        origin: `http://${name}`,
      })),
    ])
      expect(await statuses(rig, headers), JSON.stringify(headers)).toEqual([200, 200, 200, 200]);
  });

  it('takes no change under an unknown name on loopback', async () => {
    expect(await statuses(await start([], '127.0.0.1'), { host })).toEqual([200, 200, 200, 403]);
  });

  it('holds programs to admin.allowed.hosts once it is set', async () => {
    const rig = await start(['admin.allowed.hosts=ops.example,*.svc']);
    expect(await statuses(rig, { host })).toEqual([200, 200, 403, 403]);
    expect(await statuses(rig, { ...browser, host: 'a.b.svc:9644', origin: 'https://ops.example' })).toEqual([
      200, 200, 200, 200,
    ]);
    await expect(start(['admin.allowed.hosts=http://ops.example'])).rejects.toThrow('admin.allowed.hosts');
  });
});
