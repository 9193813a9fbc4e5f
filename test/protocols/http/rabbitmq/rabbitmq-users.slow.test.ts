/** RabbitMQ's users and permissions: their import, their management routes, and what they allow on a cluster. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { SimCluster } from '../../../../chaos/cluster/index.ts';
import { toFact } from '../../../../src/cli/log-dump/fact.ts';
import { readSecurity, writeSecurity } from '../../../../src/cluster/metadata/security-codec.ts';
import { callerOf } from '../../../security/queue-rig.ts';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';
import { basic, serveManagement } from './management-rig.ts';

const ALL = { configure: '.*', write: '.*', read: '.*' };

function hashed(name: string, password: string, algorithm = 'sha256') {
  const salt = Buffer.from('salt');
  const hash = createHash(algorithm).update(salt).update(password).digest();
  const fields = { hashing_algorithm: `rabbit_password_hashing_${algorithm}`, tags: [] as string[] };
  return { name, password_hash: Buffer.concat([salt, hash]).toString('base64'), ...fields };
}

async function start(settings: string[] = [], nodes = 1) {
  const cluster = await SaslCluster.start(settings, nodes);
  const asAdmin = { ...basic('admin', passwordOf('admin')), node: nodes };
  const { node } = cluster.node(nodes);
  const logsIn = async (user: string, password: string) =>
    (await cluster.wait(node.security.checkPassword(user, password))).kind === 'authenticated';
  /** Resolves to `ok` or the code of the error. */
  const sessionOf = (user: string, vhost: string) => {
    const session = node.routing.as(callerOf(user), 'test').connect(vhost).value.session();
    return async (method: string, ...given: unknown[]) => (await cluster.wait(session[method](...given))).code ?? 'ok';
  };
  return { cluster, node, logsIn, sessionOf, api: serveApi(cluster, asAdmin), ...serveManagement(cluster, asAdmin) };
}

const outcomes = ({ results }, kind: string) =>
  Object.fromEntries(
    results.filter((each) => each.kind === kind).map(({ name, action, error }) => [name, error ?? action]),
  );

it('imports users with their hashes, but not guest, an existing user or an administrator', async () => {
  const { cluster, node, api, ok, logsIn } = await start(['super.users=User:admin;User:root'], 3);
  await api.ok('POST /acls', acl('alter', 'cluster', 'kafka-cluster', { principal: 'User:ops' }));
  const users = [
    { ...hashed('app', 'sécret'), tags: ['administrator'] },
    hashed('long', 'secret', 'sha512'),
    hashed('blank', ''),
    { name: 'plain', password: 'secret', tags: '' },
    { name: 'certificate', password_hash: '', tags: [] },
    ...['guest', 'alice', 'admin', 'root', 'ops'].map((name) => hashed(name, 'secret')),
  ];
  const file = { users, permissions: users.map(({ name }) => ({ user: name, vhost: '/', ...ALL })) };
  const skipped = { guest: 'skip', alice: 'skip', admin: 'skip', root: 'skip', ops: 'skip' };
  const expected = (action: string) => ({
    app: action,
    long: action,
    blank: action,
    plain: action,
    certificate: action,
    ...skipped,
  });
  expect(outcomes(await api.ok('POST /definitions', file), 'user')).toEqual(expected('skip'));
  expect(outcomes(await api.ok('POST /definitions?users&dryRun', file), 'user')).toEqual(expected('create'));
  expect(await logsIn('app', 'sécret')).toBe(false);
  const [first, second] = [
    await api.ok('POST /definitions?users', file),
    await api.ok('POST /definitions?users', file),
  ];
  for (const kind of ['user', 'permission'])
    expect([outcomes(first, kind), outcomes(second, kind)]).toEqual([expected('create'), expected('unchanged')]);

  const logins = { app: 'sécret', long: 'secret', plain: 'secret', alice: passwordOf('alice') };
  for (const [user, password] of Object.entries(logins)) expect(await logsIn(user, password), user).toBe(true);
  const refused = {
    app: users[0].password_hash,
    blank: '',
    certificate: '',
    alice: 'secret',
    root: 'secret',
    ops: 'secret',
  };
  for (const [user, password] of Object.entries(refused)) expect(await logsIn(user, password), user).toBe(false);
  expect(await (await cluster.connect(2)).plain('long', 'secret')).toMatchObject({ errorCode: 0 });
  expect((await api.send('GET /users', undefined, basic('app', 'sécret'))).status).toBe(403);
  expect((await api.send('POST /definitions?users&dryRun', file, basic('app', 'sécret'))).status).toBe(403);

  const { security } = node.image();
  expect(readSecurity(writeSecurity(security))).toEqual(security);
  const shown = [
    first,
    await ok('GET /users'),
    await ok('GET /definitions'),
    await api.ok('GET /users'),
    cluster.log,
    toFact(writeSecurity(security)),
  ];
  expect(JSON.stringify(shown)).not.toContain(users[0].password_hash);

  const login = await cluster.wait(node.security.checkPassword('app', 'sécret'));
  await api.ok('PATCH /users/app', { password: 'new' });
  expect([login.login.isRevoked(), await logsIn('app', 'sécret'), await logsIn('app', 'new')]).toEqual([
    true,
    false,
    true,
  ]);
  for (const user of ['app', 'long']) await api.ok(`DELETE /users/${user}`);
  expect([await logsIn('app', 'sécret'), await logsIn('long', 'secret')]).toEqual([false, false]);
  expect((await ok('GET /users')).map(({ name }) => name)).toEqual(['admin', 'alice', 'blank', 'certificate', 'plain']);
});

it('refuses by name what it cannot keep as narrow as it was, and then changes nothing', async () => {
  const { api, send, node } = await start();
  const permission = { user: 'app', vhost: '/', ...ALL };
  const faults = [
    [{ permissions: [{ ...permission, read: 'orders' }] }, "the read pattern 'orders'"],
    [{ permissions: [{ ...permission, write: undefined }] }, 'write must be a string'],
    [{ permissions: [{ ...permission, vhost: 'typo' }] }, 'vhost typo not found'],
    [{ permissions: [{ ...permission, user: 'nobody' }] }, 'user "nobody" does not exist'],
    [{ permissions: [permission, { ...permission, read: '' }] }, 'twice'],
    [{ topic_permissions: [{ ...permission, exchange: 'amq.topic', write: '^a' }] }, 'topic permissions'],
    [{ users: [hashed('app', 'x', 'md5')] }, 'for MD5, set a new password'],
    [{ users: [{ ...hashed('app', 'x'), password_hash: '!' }] }, 'base64 of 36 bytes'],
    [{ users: [hashed('app', 'x'), hashed('*', 'x')] }, 'reserved'],
    [{ users: [hashed('app', 'x'), hashed('ANONYMOUS', 'x')] }, 'reserved'],
  ] as const;
  const before = node.image().security;
  for (const [fault, text] of faults) {
    const file = { users: [hashed('app', 'x')], permissions: [permission], ...fault };
    expect(JSON.stringify(await api.send('POST /definitions?users', file)), text).toContain(
      JSON.stringify(text).slice(1, -1),
    );
    expect(await send('POST /definitions', file)).toMatchObject({
      status: 400,
      body: { reason: expect.stringContaining(text) },
    });
  }
  expect(node.image().security).toBe(before);
});

it.each([
  ['authorizer=false', 'without authorizer=true'],
  ['allow.everyone.if.no.acl.found=true', 'would reach more'],
])('refuses a permission with %s', async (setting, text) => {
  const { api, send } = await start([setting]);
  const refused = await api.send('POST /definitions?users', { permissions: [{ user: 'alice', vhost: '/', ...ALL }] });
  expect(outcomes(refused, 'permission')['alice']).toContain(text);
  expect((await send('PUT /permissions/%2F/alice', ALL)).body.reason).toContain(text);
});

it("applies a permission by RabbitMQ's rules, to queues and exchanges only", async () => {
  const { cluster, api, ok, sessionOf } = await start();
  await ok('POST /definitions', {
    vhosts: [{ name: 'shop' }],
    queues: [{ name: 'q', vhost: 'shop' }, { name: 'other' }],
  });
  await cluster.topic('payments');
  const [alice, inShop] = [sessionOf('alice', '/'), sessionOf('alice', 'shop')];
  const send = (routingKey: string) => alice('publish', { exchange: '', routingKey, value: Buffer.from('x') });
  const bind = (destination: string) =>
    alice('bind', { source: 'amq.direct', destination, destinationType: 'queue', routingKey: 'k' });
  const abilities = async () => [await send('q/1'), await bind('q/1'), await alice('purge', 'q/1')];
  await ok('PUT /permissions/%2F/alice', { configure: '^q', write: '^q', read: '^amq\\.direct$' });
  expect([await alice('declareQueue', { name: 'q/1' }), await alice('declareQueue', { name: 'r' })]).toEqual([
    'ok',
    'denied',
  ]);
  expect(await abilities()).toEqual(['denied', 'ok', 'denied']);
  await ok('PUT /permissions/%2F/alice', { configure: '', write: '^amq\\.default$', read: '.*' });
  expect(await abilities()).toEqual(['ok', 'denied', 'ok']);
  await ok('PUT /permissions/%2F/alice', ALL);
  expect([await send('other'), await send('payments'), await bind('payments'), await inShop('purge', 'q')]).toEqual([
    'ok',
    'denied',
    'denied',
    'denied',
  ]);
  expect(await alice('declareQueue', { name: 'log', arguments: { 'x-queue-type': 'stream' } })).toBe('ok');
  expect(await send('log')).toBe('ok');
  await api.ok('POST /acls', acl('write', 'topic', 'other', { permission: 'deny' }));
  expect([await send('other'), await bind('other')]).toEqual(['denied', 'denied']);
  await api.ok('POST /acls', acl('read', 'topic', '*'));
  await api.ok('POST /acls', acl('read', 'topic', 'vhost:/:amq.direct', { permission: 'deny' }));
  expect([await bind('q/1'), await alice('purge', 'q/1')]).toEqual(['denied', 'ok']);
});

it('needs configure to redeclare, and all three on a server-named queue to bind it', async () => {
  const { cluster, node, ok, sessionOf } = await start();
  await ok('POST /definitions', { queues: [{ name: 'q' }], exchanges: [{ name: 'x', type: 'fanout' }] });
  const session = node.routing.as(callerOf('alice'), 'test').connect('/').value.session();
  const { name } = (await cluster.wait(session.declareQueue({ name: '', exclusive: true }))).value;
  const alice = sessionOf('alice', '/');
  const outcomesWith = async (patterns: object) => {
    await ok('PUT /permissions/%2F/alice', { ...ALL, ...patterns });
    const bound = await cluster.wait(
      session.bind({ source: 'x', destination: name, destinationType: 'queue', routingKey: '' }),
    );
    return [
      await alice('declareQueue', { name: 'q' }),
      await alice('declareExchange', { name: 'x', type: 'fanout' }),
      bound.code ?? 'ok',
    ];
  };
  expect(await outcomesWith({ configure: '' })).toEqual(['denied', 'denied', 'denied']);
  expect(await alice('declareQueue', { name: 'q', ifMissing: true })).toBe('ok');
  for (const patterns of [{ write: '' }, { read: '^x$' }])
    expect(await outcomesWith(patterns)).toEqual(['ok', 'ok', 'denied']);
  expect(await outcomesWith({ configure: '^amq\\.gen-' })).toEqual(['denied', 'denied', 'ok']);
});

it('reads users and permissions back as they were written, and removes permissions with their user or virtual host', async () => {
  const { cluster, node, api, ok, send, logsIn } = await start();
  const statusOf = async (line: string, body?: object) => (await send(line, body)).status;
  const user = { password: 'secret', tags: 'management, policymaker' };
  const patterns = { configure: '', write: '^(amq\\.default|orders\\..*)$', read: '.*' };
  await ok('POST /definitions', { vhosts: [{ name: 'a:b' }], queues: [{ name: 'q', vhost: 'a:b' }] });
  expect([await statusOf('GET /users/app'), await statusOf('PUT /permissions/a:b/app', patterns)]).toEqual([404, 400]);
  expect(await statusOf('PUT /users/app', user)).toBe(201);
  const { login } = await cluster.wait(node.security.checkPassword('app', 'secret'));
  expect([await statusOf('PUT /users/app', user), login.isRevoked()]).toEqual([204, false]);
  expect(await ok('GET /users/app')).toMatchObject({
    name: 'app',
    tags: ['management', 'policymaker'],
    password_hash: '',
  });
  expect([
    await statusOf('PUT /permissions/a:b/app', ALL),
    await statusOf('PUT /permissions/a:b/app', patterns),
  ]).toEqual([201, 204]);
  for (const path of ['/permissions', '/users/app/permissions', '/vhosts/a:b/permissions'])
    expect(await ok(`GET ${path}`)).toEqual([{ user: 'app', vhost: 'a:b', ...patterns }]);
  expect(await statusOf('PUT /topic-permissions/a:b/app', { exchange: 'amq.topic', ...ALL })).toBe(501);

  await api.ok('POST /acls/delete', acl('write', 'topic', 'vhost:a%3Ab:amq.default', { principal: 'User:app' }));
  expect(await ok('GET /permissions/a:b/app')).toMatchObject({ configure: '', write: '^orders\\..*', read: '^.*' });
  const single = await ok('GET /definitions/a:b');
  await ok('POST /definitions/%2F', { ...single, users: [hashed('unread', 'x')], bindings: null, server_version: '4' });
  expect(await ok('GET /definitions')).toMatchObject({
    users: [{}, {}, {}],
    queues: [{ vhost: '/' }, { vhost: 'a:b' }],
  });
  await ok('POST /definitions', await ok('GET /definitions'));

  await ok('PUT /permissions/%2F/app', ALL);
  await cluster.wait(node.routing.as(callerOf('admin'), 'test').deleteVhost('a:b'));
  expect([node.image().security.acls.size, node.image().security.permissions.size]).toEqual([4, 1]);
  await ok('PUT /users/app', hashed('app', 'other'));
  expect([login.isRevoked(), await logsIn('app', 'other')]).toEqual([true, true]);
  expect([
    await statusOf('DELETE /users/app'),
    await statusOf('DELETE /users/app'),
    await logsIn('app', 'other'),
  ]).toEqual([204, 404, false]);
  expect([node.image().security.acls.size, node.image().security.permissions.size]).toEqual([0, 0]);
});

it('lists guest where it may log in, and refuses changes that would not affect it', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 1 });
  await cluster.startAll();
  const { ok, send } = serveManagement(cluster);
  expect(await ok('GET /users')).toMatchObject([{ name: 'guest', tags: ['administrator'] }]);
  await ok('PUT /permissions/%2F/guest', ALL);
  expect(await ok('GET /permissions')).toEqual([{ user: 'guest', vhost: '/', ...ALL }]);
  for (const line of [
    'PUT /permissions/%2F/guest',
    'DELETE /permissions/%2F/guest',
    'PUT /users/guest',
    'DELETE /users/guest',
  ])
    expect((await send(line, { ...ALL, read: '', tags: '' })).body.reason, line).toContain('guest is User:ANONYMOUS');
  await ok('POST /definitions', await ok('GET /definitions'));
  expect(cluster.image().security.accounts.size).toBe(0);
});

it("removes a user's permissions when Kafka's API deletes its last credential", async () => {
  const { node, api, ok } = await start();
  await ok('PUT /users/app', hashed('app', 'x'));
  for (const user of ['app', 'alice', 'admin']) await ok(`PUT /permissions/%2F/${user}`, ALL);
  await api.ok('POST /acls', acl('read', 'topic', 'payments'));
  await api.ok('PATCH /users/app', { password: 'new' });
  expect(await ok('GET /permissions')).toHaveLength(3);
  for (const user of ['app', 'alice']) {
    await api.ok(`DELETE /users/${user}`);
    await ok(`PUT /users/${user}`, hashed(user, 'other'));
  }
  expect(await ok('GET /permissions')).toMatchObject([{ user: 'admin' }]);
  expect([...node.image().security.acls.values()].filter(({ principal }) => principal !== 'User:admin')).toMatchObject([
    { name: 'payments' },
  ]);
});

it('lets a permission create queues, but no other topic', async () => {
  const { cluster, ok } = await start(['auto.create.topics.enable=true']);
  await ok('PUT /permissions/%2F/alice', ALL);
  const alice = await cluster.login('alice');
  const topics = [null, 'subscriptions', 'queue'].map((mode) => ({
    name: mode ?? 'plain',
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs: mode === null ? [] : [{ name: 'queue.mode', value: mode }],
  }));
  const created = await alice.ask('createTopics', { topics, timeoutMs: 5000 });
  const asked = await alice.ask('metadata', { topics: [{ name: 'automatic' }], allowAutoTopicCreation: true });
  expect(
    Object.fromEntries([...created.topics, ...asked.topics].map(({ name, errorCode }) => [name, errorCode])),
  ).toEqual({ plain: 29, subscriptions: 29, queue: 0, automatic: 29 });
});

it("sets the parameters of RabbitMQ's file only if asked, because they can drop messages", async () => {
  const { node, api } = await start();
  const value = { pattern: '', definition: { 'max-length': 1 } };
  const file = {
    vhosts: [{ name: '/', metadata: { default_queue_type: 'quorum' } }],
    parameters: [
      { vhost: '/', component: 'operator_policy', name: 'cap', value },
      { vhost: '/', component: 'vhost-limits', name: 'limits', value: { 'max-connections': 0 } },
    ],
    global_parameters: [{ name: 'cluster_name', value: 'old' }],
  };
  const actions = async (line: string, body: object) => Object.values(outcomes(await api.ok(line, body), 'parameter'));
  const before = node.image().routing;
  expect(await actions('POST /definitions', file)).toEqual(Array(4).fill('skip'));
  const unreadable = {
    vhosts: [],
    global_parameters: [{ name: 'deep', value: JSON.parse(`${'['.repeat(40)}${']'.repeat(40)}`) }],
  };
  expect(await actions('POST /definitions', unreadable)).toEqual(['skip']);
  expect(node.image().routing).toBe(before);
  expect(await actions('POST /definitions?parameters', file)).toEqual(Array(4).fill('create'));
  expect(await actions('POST /definitions', await api.ok('GET /definitions'))).toEqual(Array(3).fill('unchanged'));
});

it('imports many users in few commits, and splits a batch of large permissions', async () => {
  const { node, api } = await start();
  const users = Array.from({ length: 120 }, (_unused, at) => hashed(`u${at}`, 'x'));
  const permissions = users.map(({ name }, at) => ({
    user: name,
    vhost: '/',
    ...ALL,
    ...(at < 5 && { configure: `^${'n'.repeat(900)}\\d\\d$` }),
  }));
  const [commands, sizes] = [node.commands(), [] as number[]];
  node.commands = () => ({
    submit(command, timeout) {
      if (command.kind === 'change-accounts') sizes.push(command.changes.length);
      return commands.submit(command, timeout);
    },
  });
  const imported = await api.ok('POST /definitions?users', { users, permissions });
  expect(sizes).toEqual([100, 20, 100, 100, 17]);
  expect(imported.results.map(({ action }) => action)).toEqual(Array(240).fill('create'));
  const { accounts, acls } = node.image().security;
  expect([accounts.size, acls.size]).toEqual([120, 120 * 4 + 5 * 198]);
});

it('keeps the password of a user that is read and put back, and removes it when asked', async () => {
  const { ok, logsIn } = await start();
  await ok('PUT /users/app', hashed('app', passwordOf('app')));
  await ok('PUT /user-limits/app/max-channels', { value: 3 });
  for (const [user, removal] of Object.entries({ alice: {}, app: { password_hash: '' } })) {
    const read = await ok(`GET /users/${user}`);
    await ok(`PUT /users/${user}`, { ...read, tags: ['monitoring'] });
    await ok(`PUT /users/${user}`, { hashing_algorithm: read.hashing_algorithm, tags: 'policymaker' });
    expect([await logsIn(user, passwordOf(user)), (await ok(`GET /users/${user}`)).tags]).toEqual([
      true,
      ['policymaker'],
    ]);
    await ok(`PUT /users/${user}`, { tags: '', ...removal });
    expect(await logsIn(user, passwordOf(user))).toBe(false);
  }
});

it('keeps strangers out of a virtual host', async () => {
  const { node, api, ok, sessionOf } = await start();
  const opens = (user: string) => node.routing.as(callerOf(user), 'amqp').connect('shop').kind === 'ok';
  await ok('PUT /vhosts/shop', {});
  await ok('PUT /users/app', hashed('app', 'x'));
  await ok('PUT /permissions/%2F/app', ALL);
  expect(['app', 'alice'].map(opens)).toEqual([false, true]);
  const early = sessionOf('alice', 'shop');
  await ok('PUT /vhost-limits/shop/max-queues', { value: 5 });
  await ok('PUT /permissions/shop/app', { configure: '', write: '', read: '' });
  expect(['app', 'alice', 'admin'].map(opens)).toEqual([true, false, true]);
  expect(await early('declareQueue', { name: '', exclusive: true })).toBe('denied');
  const prefixes = {
    q: true,
    'q--shop--a': true,
    'exchange:': true,
    'vhost:shop:a': true,
    'q--shops--': false,
    orders: false,
  };
  for (const [at, [name, expected]] of Object.entries(prefixes).entries()) {
    await api.ok('POST /acls', acl('read', 'topic', name, { principal: `User:u${at}`, pattern: 'prefixed' }));
    expect(opens(`u${at}`), name).toBe(expected);
  }
});

it.each([
  ['{}', 0],
  ['{"queue.mode":"queue"}', 5],
])('lets a permission reach a later topic with %s by %i of 5 ways', async (configs, expected) => {
  const { cluster, api, ok, sessionOf } = await start();
  await ok('PUT /permissions/%2F/alice', ALL);
  const [alice, asAlice] = [sessionOf('alice', '/'), basic('alice', passwordOf('alice'))];
  const keyless = { 'x-message-ttl': 0, 'x-dead-letter-exchange': '' };
  const keyed = { ...keyless, 'x-dead-letter-routing-key': 'e.dlq' };
  expect([
    await alice('declareQueue', { name: 'a', arguments: keyed }),
    await alice('declareQueue', { name: 'b', arguments: keyed, exclusive: true }),
    await alice('declareQueue', { name: 'c', arguments: keyless }),
    await alice('bind', { source: 'amq.fanout', destination: 'c', destinationType: 'queue', routingKey: '' }),
  ]).toEqual(Array(4).fill('ok'));
  const forwards = { 'queue.mode': 'queue', 'queue.forward.topic': 'e.dlq', 'queue.restricted.targets': '' };
  await api.ok('POST /topics', { name: 'd', configs: forwards }, asAlice);
  await api.ok('POST /queues', { name: 'e', configs: { 'queue.ttl.ms': '1' } }, asAlice);
  await api.ok('POST /topics', { name: 'e.dlq', configs: JSON.parse(configs) });
  const value = Buffer.from('x');
  for (const routingKey of 'abde') expect(await alice('publish', { exchange: '', routingKey, value })).toBe('ok');
  await alice('publish', { exchange: 'amq.fanout', routingKey: 'e.dlq', value });
  await cluster.run(2000);
  expect((await api.ok('GET /topics/e.dlq/records')).records).toHaveLength(expected);
});

it("needs an ACL on the topic for Flotilla's own features", async () => {
  const { cluster, api, ok } = await start();
  await api.ok('POST /queues', { name: 'q', configs: { 'queue.history': '1h', 'queue.trace': 'true' } });
  const [asAlice, alice] = [basic('alice', passwordOf('alice')), await cluster.login('alice')];
  await ok('PUT /permissions/%2F/alice', { configure: '', write: '', read: '.*' });
  await api.ok('POST /queues/q/purge', undefined, asAlice);
  await ok('PUT /permissions/%2F/alice', ALL);
  const denials = async () => {
    const topics = [{ name: 'q', partitions: [{ partitionIndex: 0, offset: 0 }] }];
    const found = [
      (await alice.ask('deleteRecords', { topics, timeoutMs: 1000 })).topics[0].partitions[0].errorCode === 29,
    ];
    for (const line of [
      'GET /queues/q/history',
      'DELETE /queues/q/history',
      'GET /queues/q/schedules',
      'GET /queues/q/find?key=k',
    ])
      found.push((await api.send(line, undefined, asAlice)).status === 403);
    return found;
  };
  expect(await denials()).toEqual(Array(5).fill(true));
  await api.ok('POST /acls', acl('all', 'topic', 'q'));
  expect(await denials()).toEqual(Array(5).fill(false));
});

it('lets a read permission consume a queue and read a stream, but not manage jobs or read finished messages', async () => {
  const { cluster, node, api, ok } = await start();
  await api.ok('POST /queues', { name: 'q' });
  await ok('PUT /queues/%2F/log', { durable: true, arguments: { 'x-queue-type': 'stream' } });
  await api.ok('POST /topics/q/records', {
    records: [{ value: 'ready' }, { value: 'later', headers: [{ key: 'flotilla-delay', value: '1h' }] }],
  });
  await ok('PUT /permissions/%2F/alice', ALL);
  const [asAlice, alice] = [basic('alice', passwordOf('alice')), await cluster.login('alice')];
  const [operations, queues] = [node.operations, node.queues].map((each) => each.as(callerOf('alice'), 'test'));
  const isAllowed = async (call) => (await cluster.wait(call)).code !== 'denied';
  const runs = (name, input) => isAllowed(operations.run(name, { topic: 'q' }, input));
  const reads = async (topic) => {
    const topics = [
      {
        topic,
        topicId: node.image().topicsByName.get(topic).id,
        partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 999 }],
      },
    ];
    const fetched = await alice.ask('fetch', { topics, maxWaitMs: 0, minBytes: 0 });
    return {
      fetch: fetched.responses[0].partitions[0].errorCode !== 29,
      records: (await api.send(`GET /topics/${topic}/records`, undefined, asAlice)).status !== 403,
      stream: (await api.send(`GET /topics/${topic}/stream?from=nowhere`, undefined, asAlice)).status !== 403,
      service: await isAllowed(queues.read(topic, 0, { from: 0, max: 1 })),
    };
  };
  const features = async () => ({
    ...(await reads('q')),
    jobs: await runs('jobs', { partition: 0, offsets: [0], waitMs: null }),
    findJob: await runs('findJob', { jobId: 'j' }),
    kick: await runs('kick', { state: 'buried', max: 1 }),
    cancel: await runs('cancel', { partition: 0, offset: 99 }),
    pause: await runs('pause', { durationMs: 0 }),
    browse: await runs('browse', { max: 0 }),
    peekBuried: await runs('peek', { state: 'buried', max: 1 }),
    peekDelayed: await runs('peek', { partition: 0, offset: 1 }),
  });
  const those = (found, value) => Object.keys(found).filter((name) => found[name] === value);
  expect([those(await features(), true), those(await reads('log'), false)]).toEqual([[], []]);
  expect(await runs('peek', { state: 'ready', max: 1 })).toBe(true);
  expect((await cluster.wait(queues.receive({ topic: 'q' }, { max: 1, waitMs: 100 }))).value).toHaveLength(1);
  expect(await runs('peek', { partition: 0, offset: 0 })).toBe(true);
  await api.ok('POST /acls', acl('read', 'topic', 'q'));
  expect(those(await features(), false)).toEqual([]);
});
