/** Who may use RabbitMQ's management API. The cases for single routes are generated from its table, so a new route has them too. */
import { beforeAll, describe, expect, it } from 'vitest';
import { SimCluster } from '../../../../chaos/cluster/index.ts';
import { MANAGEMENT_ROUTES } from '../../../../src/protocols/http/rabbitmq/routes/index.ts';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';
import { basic, serveManagement } from './management-rig.ts';

const as = (user) => basic(user, passwordOf(user));
const REMOTE = { remote: '10.0.0.1:5' };
const PARAMETERS = { vhost: 'secret-host', key: '~', protocols: 'amqp', user: 'secret-user', node: 'flotilla@1' };
/** Valid for every route that takes a body, and a change of whatever it names. */
const BODY = {
  ...{ type: 'fanout', routing_key: 'new', properties: {}, payload: 'new', payload_encoding: 'string' },
  ...{ count: 1, ackmode: 'ack_requeue_false', encoding: 'auto', pattern: 'new', definition: { expires: 1 } },
  ...{ password: 'new-password', tags: '', configure: '.*', write: '.*', read: '.*', value: 1, name: 'new' },
  ...{ users: ['secret-user'], queues: [{ name: 'new', vhost: 'secret-host' }] },
};

function requestsOf(routes, name = 'secret') {
  return routes.map(({ method, path }) => `${method} ${path.replace(/:(\w+)/g, (_, key) => PARAMETERS[key] ?? name)}`);
}

const READS = MANAGEMENT_ROUTES.filter(({ method }) => method === 'GET');
const CHANGES = MANAGEMENT_ROUTES.filter(({ method }) => method !== 'GET');

async function populate({ ok }) {
  await ok('PUT /vhosts/secret-host');
  await ok('PUT /exchanges/secret-host/secret', { type: 'fanout' });
  await ok('PUT /queues/secret-host/secret');
  await ok('PUT /policies/secret-host/secret', { pattern: 'secret', definition: { 'max-length': 9 } });
  await ok('POST /bindings/secret-host/e/secret/q/secret');
  await ok('POST /bindings/secret-host/e/secret/e/secret');
  await ok('POST /exchanges/secret-host/secret/publish', { ...BODY, payload: 'secret' });
}

describe('every route of a secured cluster', () => {
  let cluster, api;
  const state = async () => {
    const { routing, security, topicsByName } = cluster.image();
    const counts = await api.ok('GET /queues?columns=name,messages,message_stats.publish,message_stats.deliver_get');
    return { version: routing.version, security, topics: [...topicsByName.keys()], counts };
  };

  beforeAll(async () => {
    cluster = await SaslCluster.start(['protocols=rabbitmq-management']);
    await cluster.addUser('secret-user');
    api = serveManagement(cluster, as('admin'));
    await populate(api);
  });

  it('needs a login, and refuses another site', async () => {
    const foreign = { headers: { ...as('admin').headers, host: 'node1', origin: 'https://other.example' } };
    for (const line of requestsOf(MANAGEMENT_ROUTES)) {
      expect(await api.send(line, BODY, { headers: {} }), line).toMatchObject({
        status: 401,
        headers: { 'www-authenticate': expect.stringContaining('Basic') },
      });
      expect((await api.send(line, BODY, foreign)).status, line).toBe(403);
    }
    for (const wrong of [basic('admin', 'wrong'), basic('guest', 'guest'), { headers: { authorization: 'Other x' } }])
      expect((await api.send('GET /whoami', undefined, wrong)).status).toBe(401);
  });

  it('shows a user without ACLs nothing, not even what exists', async () => {
    const [existing, missing] = [requestsOf(READS), requestsOf(READS, 'absent')];
    for (const [index, line] of existing.entries()) {
      const { status, body } = await api.send(line, undefined, as('alice'));
      // A health check that fails is a 503.
      if (status === 200 || status === 503) expect(JSON.stringify(body), line).not.toContain('secret');
      else expect([400, 401, 404], line).toContain(status);
      expect((await api.send(missing[index], undefined, as('alice'))).status, line).toBe(status);
    }
  });

  it.each([
    ['without ACLs', []],
    ['who may describe everything', [acl('describe', 'cluster'), acl('describe', 'topic', '*')]],
  ])('lets a user %s change nothing', async (_, acls) => {
    await cluster.setAcls(acls);
    const before = await state();
    for (const line of [...requestsOf(CHANGES), ...requestsOf(CHANGES, 'absent')]) {
      const { status } = await api.send(line, BODY, as('alice'));
      // Declaring what exists is no change.
      if (!/^PUT \/(queues|exchanges)\/.*secret$/.test(line)) expect([400, 401, 404], line).toContain(status);
    }
    expect(await state()).toEqual(before);
  });

  it('serves a user with rights on one queue, and audits her changes', async () => {
    await cluster.setAcls([acl('all', 'topic', 'own')]);
    const { ok, send } = serveManagement(cluster, as('alice'));
    await ok('PUT /queues/%2F/own');
    await ok('POST /exchanges/%2F/amq.default/publish', { ...BODY, routing_key: 'own' });
    expect(await ok('GET /queues?columns=name,messages')).toEqual([{ name: 'own', messages: 1 }]);
    expect(await ok('GET /whoami')).toMatchObject({ name: 'alice', tags: ['management'] });
    const forged = { ...BODY, routing_key: 'own', properties: { user_id: 'admin' } };
    expect((await send('POST /exchanges/%2F/amq.default/publish', forged)).status).toBe(400);
    expect(await ok('POST /queues/%2F/own/get', BODY)).toMatchObject([{ payload: 'new' }]);
    expect(cluster.log).toContainEqual(
      expect.objectContaining({ principal: 'User:alice', change: 'create queue own' }),
    );
  });
});

describe('a cluster without logins', () => {
  async function start(...settings) {
    const cluster = new SimCluster({ seed: 1, nodes: 1, settings: ['protocols=rabbitmq-management', ...settings] });
    await cluster.startAll();
    return serveManagement(cluster);
  }

  it('admits guest from loopback only, unless the AMQP port admits it from anywhere', async () => {
    const statusOf = async ({ send }, options) => (await send('GET /whoami', undefined, options)).status;
    const [local, open] = [await start(), await start('amqp.guest.loopback.only=false')];
    for (const login of [basic('guest', 'guest'), {}]) {
      expect(await statusOf(local, login)).toBe(200);
      expect(await statusOf(local, { ...login, ...REMOTE })).toBe(401);
      expect(await statusOf(open, { ...login, ...REMOTE })).toBe(200);
    }
    expect(await statusOf(open, basic('other', 'guest'))).toBe(401);
  });

  it('responds to a field of the wrong type, on every route, without an internal error', async () => {
    const api = await start();
    await populate(api);
    const fields = [...Object.keys(BODY), 'arguments', 'durable', 'priority', 'apply-to', 'truncate'];
    const bodies = [
      null,
      'text',
      [],
      ...[null, -1.5, [[]], { a: {} }].map((value) => Object.fromEntries(fields.map((name) => [name, value]))),
    ];
    for (const line of requestsOf(CHANGES.filter(({ method }) => method !== 'DELETE')))
      for (const body of [...bodies, Buffer.from('{'), Buffer.from([0xff])])
        expect((await api.send(line, body)).status, `${line} ${JSON.stringify(body)}`).not.toBe(500);
    for (const line of requestsOf(READS))
      expect((await api.send(`${line}?page=1&sort=a.b&columns=,__proto__.a,name.x`)).status, line).not.toBe(500);
  });
});
