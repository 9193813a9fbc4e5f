/** Who may call each route of the schema registry, over HTTP and over the Kafka port. The requests come from the route table. */
import { beforeAll, expect, it } from 'vitest';
import { REGISTRY_ROUTES } from '../../../src/schema/registry/index.ts';
import { acl, passwordOf, SaslCluster } from '../../security/sasl-cluster.ts';
import { record, referring, serveRegistry } from './rig.ts';

const as = (user, password = passwordOf(user)) => ({
  headers: { authorization: `Basic ${btoa(`${user}:${password}`)}` },
});
const bodyOf = (line) =>
  line.includes('/config') ? { compatibility: 'NONE' } : { ...record('Secret', 'x?'), mode: 'READONLY' };

let cluster, admin, alice, secret;
const linesOf = (subject = 'secret-value') =>
  REGISTRY_ROUTES.map(({ method, path }) => {
    const values = { subject, version: 1, id: secret.id, guid: secret.guid };
    return `${method} ${path.replaceAll(/:(\w+)/g, (_, name) => values[name])}`;
  });

beforeAll(async () => {
  cluster = await SaslCluster.start(['protocols=schema-registry']);
  [admin, alice] = [serveRegistry(cluster, as('admin')), serveRegistry(cluster, as('alice'))];
  secret = await admin.register('secret-value', record('Secret'));
});

it('needs a login, and refuses another site', async () => {
  const foreign = { headers: { ...as('admin').headers, host: 'node1', origin: 'https://other.example' } };
  for (const line of linesOf()) {
    expect(await admin.send(line, bodyOf(line), { headers: {} }), line).toMatchObject({
      status: 401,
      headers: { 'www-authenticate': expect.any(String) },
    });
    expect((await admin.send(line, bodyOf(line), foreign)).status, line).toBe(403);
  }
  expect((await admin.send('GET /subjects', undefined, as('admin', 'wrong'))).status).toBe(401);
});

it('shows a user without ACLs nothing, on either port', async () => {
  const missing = linesOf('absent-value');
  for (const [at, line] of linesOf().entries()) {
    const { status, body } = await alice.send(line, bodyOf(line));
    if (status === 200) expect(JSON.stringify(body), line).not.toMatch(/secret/i);
    else expect(body.error_code, line).toBe(40_301);
    expect((await alice.send(missing[at], bodyOf(line))).status, line).toBe(status);
    const [method, target] = line.split(' ');
    const tunnelled = await cluster.alice.ask('schemaRegistry', {
      method,
      target,
      body: Buffer.from(JSON.stringify(bodyOf(line))),
    });
    expect([tunnelled.status, JSON.parse(Buffer.from(tunnelled.body).toString())], line).toEqual([status, body]);
  }
});

it('lets a consumer read the schemas of its topic, and change nothing', async () => {
  await cluster.setAcls([acl('read', 'topic', 'secret'), acl('describe', 'cluster')]);
  const before = cluster.image().schemas;
  for (const line of linesOf()) {
    const isChange = /^(PUT|DELETE)|^POST \/subjects.*versions$/.test(line);
    expect((await alice.send(line, bodyOf(line))).status === 403, line).toBe(isChange);
  }
  expect(cluster.image().schemas).toBe(before);
});

it('writes out only references that the caller may describe', async () => {
  const { id } = await admin.register('outer-value', referring('Outer', 'Secret', 'secret-value'));
  await cluster.setAcls([acl('read', 'topic', 'outer')]);
  await alice.ok(`GET /schemas/ids/${id}`);
  expect(await alice.code(`GET /schemas/ids/${id}?format=resolved`)).toBe(40_301);
});

it('gives a RabbitMQ permission nothing', async () => {
  await cluster.setAcls([acl('all', 'topic', 'vhost:/:', { pattern: 'prefixed' })]);
  for (const line of linesOf().filter((each) => each.includes('secret-value')))
    expect((await alice.send(line, bodyOf(line))).status, line).toBe(403);
});

it('lets a producer register for its topic, and audits that', async () => {
  await cluster.setAcls([
    acl('write', 'topic', 'own'),
    acl('write', 'topic', 'subject:com.acme.', { pattern: 'prefixed' }),
  ]);
  cluster.takeAudit('change');
  await alice.register('com.acme.Base', record('Base'));
  for (let round = 0; round < 2; round += 1) await alice.register('own-key', referring('Own', 'Base', 'com.acme.Base'));
  expect(cluster.takeAudit('change').map(({ principal, path }) => `${principal} ${path}`)).toEqual([
    'User:alice /subjects/com.acme.Base/versions',
    'User:alice /subjects/own-key/versions',
  ]);
  expect(await alice.ok('GET /subjects')).toEqual(['com.acme.Base', 'own-key']);
  expect(await alice.code('POST /subjects/own/versions', record('Own'))).toBe(40_301);
  expect(await alice.code('POST /subjects/own-value/versions', referring('Own', 'Secret', 'secret-value'))).toBe(
    40_301,
  );
  await admin.ok('PUT /mode/own-value', { mode: 'IMPORT' });
  expect(await alice.code('POST /subjects/own-value/versions', { ...record('Own'), id: 99 })).toBe(40_301);
});

it('needs the permission on both subjects to set or use an alias', async () => {
  await cluster.setAcls([acl('all', 'topic', 'mine')]);
  expect(await alice.code('PUT /config/mine-value', { alias: 'secret-value' })).toBe(40_301);
  await admin.ok('PUT /config/mine-value', { alias: 'secret-value' });
  for (const line of linesOf('mine-value').filter((each) => each.includes('/subjects/mine-value')))
    expect(await alice.code(line, bodyOf(line)), line).toBe(40_301);
});
