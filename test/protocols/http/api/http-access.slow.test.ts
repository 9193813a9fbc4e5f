/** Users, ACLs and quotas in the HTTP API. */
import { expect, it } from 'vitest';
import { AdminClient, passwordLogin } from '../../../../src/client/index.ts';
import { NodeCrypto } from '../../../../src/platform/runtime/index.ts';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';

const as = (user, password = passwordOf(user)) => ({
  headers: { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` },
});

async function start(nodes) {
  const cluster = await SaslCluster.start([], nodes);
  return { cluster, ...serveApi(cluster, { ...as('admin'), node: nodes }) };
}

it('creates a user, grants it a permission, changes its password and deletes it', async () => {
  const { cluster, ok, send } = await start(3);
  const [name, path] = ['zoë/ops', `/users/${encodeURIComponent('zoë/ops')}`];
  const statusAs = async (password) => (await send('GET /cluster', undefined, as(name, password))).status;
  cluster.takeAudit('change');
  await ok('POST /users', { name, password: 'first secret' });
  const audit = cluster.takeAudit('change');
  expect(audit).toMatchObject([{ principal: 'User:admin', request: 'AlterUserScramCredentials' }]);
  expect(JSON.stringify(audit)).not.toContain('first secret');
  expect((await send('POST /users', { name, password: 'other' })).status).toBe(409);
  expect(await statusAs('first secret')).toBe(403);

  const grant = acl('describe', 'cluster', 'kafka-cluster', { principal: `User:${name}` });
  await ok('POST /acls', grant);
  await ok('POST /acls', acl('read', 'topic', 'news', { principal: 'User:*' }));
  await ok('POST /acls', acl('read', 'topic', 'other'));
  expect(await statusAs('first secret')).toBe(200);
  expect(await ok('GET /users?search=ZO')).toMatchObject({
    total: 1,
    users: [{ name, acls: 1, superUser: false, credentials: [{ iterations: 4096 }, { mechanism: 'SCRAM-SHA-512' }] }],
  });
  expect((await ok('GET /users?limit=1')).users).toMatchObject([{ name: 'admin', superUser: true }]);
  expect((await ok('GET /users?limit=1', undefined, as(name, 'first secret'))).users[0].superUser).toBeNull();
  expect((await send(`DELETE ${path}`, undefined, as(name, 'first secret'))).status).toBe(403);
  expect((await ok('GET /acls')).acls).toHaveLength(3);
  expect(await ok(`GET /acls?principal=User:${encodeURIComponent(name)}&limit=1`)).toMatchObject({
    total: 2,
    acls: [{}],
  });
  expect((await ok('GET /acls?search=NEWS')).acls).toMatchObject([{ name: 'news' }]);

  await ok(`PATCH ${path}`, { password: 'second secret' });
  expect([await statusAs('first secret'), await statusAs('second secret')]).toEqual([401, 200]);
  await ok('POST /acls/delete', grant);
  expect((await ok('GET /acls')).total).toBe(2);
  expect(await statusAs('second secret')).toBe(403);
  await ok(`DELETE ${path}`);
  expect(await statusAs('second secret')).toBe(401);
  expect((await send(`DELETE ${path}`)).status).toBe(404);
  expect((await send(`PATCH ${path}`, { password: 'x' })).status).toBe(404);
});

it('lists the moves that Autopilot plans only for topics that the caller may describe', async () => {
  const { cluster, ok } = await start(3);
  await ok('POST /users', { name: 'viewer', password: 'a secret' });
  const principal = 'User:viewer';
  await ok('POST /acls', acl('describe', 'cluster', 'kafka-cluster', { principal }));
  await ok('POST /acls', acl('describe', 'topic', 'shown', { principal }));
  for (const name of ['shown', 'hidden']) await ok('POST /topics', { name, partitions: 3, replicationFactor: 1 });
  const sasl = passwordLogin(new NodeCrypto(), 'PLAIN', 'admin', passwordOf('admin'));
  const admin = new AdminClient(cluster.client('operator', { sasl }));
  await cluster.wait(admin.alterConfigs({ kind: 'broker', node: null }, [{ key: 'autopilot', value: 'off' }]));
  await cluster.wait(admin.alterConfigs({ kind: 'broker', node: 2 }, [{ key: 'cordoned.log.dirs', value: '*' }]));
  await cluster.run(31_000);
  const planned = async (options) =>
    (await ok('GET /cluster/autopilot?mode=repair', undefined, options)).plan.moves.map(({ topic }) => topic).sort();
  expect([await planned(), await planned(as('viewer', 'a secret'))]).toEqual([['hidden', 'shown'], ['shown']]);
});

it('sets, lists and removes quotas, and names bad input', async () => {
  const { ok, send } = await start(1);
  const entity = { user: 'alice', 'client-id': null };
  await ok('POST /quotas', { entity, values: { producer_byte_rate: '2KiB', request_rate: 100 } });
  await ok('POST /quotas', { entity: { ip: '10.0.0.7' }, values: { connection_creation_rate: '20' } });
  await ok('POST /quotas', { entity, values: { request_rate: null } });
  expect(await ok('GET /quotas?search=ALI')).toEqual({
    total: 1,
    quotas: [{ entity, values: { producer_byte_rate: 2048 } }],
  });
  await ok('POST /quotas', { entity, values: { producer_byte_rate: null } });
  expect((await ok('GET /quotas')).quotas).toMatchObject([{ entity: { ip: '10.0.0.7' } }]);

  for (const [line, body, error] of [
    ['POST /quotas', { entity: {}, values: { request_rate: 1 } }, 'a quota applies to a user'],
    ['POST /quotas', { entity, values: {} }, 'no quota given'],
    ['POST /quotas', { entity, values: { rate: 1 } }, 'values.rate is unknown'],
    ['POST /quotas', { entity, values: { request_rate: '1MB' } }, 'request_rate: "1MB" is not a positive number'],
    ['POST /quotas', { entity, values: { request_rate: 0 } }, 'expected a positive number'],
    ['POST /users', { name: 'bob', password: '' }, 'password'],
    ['POST /users', { name: 'new', password: 'two\nlines' }, 'password: expected one line'],
    ['POST /users', { name: 'new', password: 'ä'.repeat(2049) }, 'at most 4096 bytes'],
    ['POST /acls', acl('read', 'topic', 'orders*'), 'would not act as a wildcard'],
    ['POST /acls', acl('read', 'topic', 'orders', { host: '10.0.0.0/8' }), 'host: expected one IP address or *'],
    ['POST /acls', acl('read', 'topic', 'orders', { host: 'db.example' }), 'host: expected one IP address or *'],
    ['POST /acls', acl('read', 'topic', 'orders', { principal: 'alice' }), 'User:'],
  ])
    expect(await send(line, body), error).toMatchObject({ status: 400, error: expect.stringContaining(error) });
});
