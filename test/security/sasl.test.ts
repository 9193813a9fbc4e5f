/** The SASL state of a connection: what is served before a login, re-authentication, revocation and the bootstrap user. */
import { beforeAll, expect, it } from 'vitest';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { sampleRequest } from './sample-request.ts';
import { passwordOf, SaslCluster } from './sasl-cluster.ts';

const sizeField = (size) => Buffer.from(size.toString(16).padStart(8, '0'), 'hex');
const isServed = async (socket) => (await socket.ask('metadata', { topics: [] })) !== null;

let cluster;
beforeAll(async () => {
  cluster = await SaslCluster.start(['connections.max.reauth.ms=2000']);
});

it('closes the connection on every other API before the login', async () => {
  for (const api of Object.keys(API_TABLE).filter((name) => !/^(sasl|apiVersions)/.test(name)))
    expect(await (await cluster.connect()).ask(api, sampleRequest(api)), api).toBeNull();
  expect(await (await cluster.connect()).ask('apiVersions', {}, 0)).toMatchObject({ errorCode: 0 });
});

it('delays a failed login, logs one line with the cause, and closes', async () => {
  const socket = await cluster.connect();
  cluster.takeAudit();
  const start = cluster.world.now();
  expect(await socket.plain('alice', 'wrong')).toMatchObject({ errorCode: 58 });
  expect(cluster.world.now() - start).toBeGreaterThanOrEqual(100);
  expect(await socket.nextFrame()).toBeNull();
  expect(cluster.log).toMatchObject([{ message: 'authentication failed', user: 'alice', reason: 'wrong password' }]);
});

it.each([
  [passwordOf('admin'), true],
  ['wrong', false],
])('handles a request pipelined behind the password %s: %s', async (password, served) => {
  const socket = await cluster.connect();
  const handshake = socket.send('saslHandshake', { mechanism: 'PLAIN' });
  const login = socket.send('saslAuthenticate', { authBytes: Buffer.from(`\0admin\0${password}`) });
  const metadata = socket.send('metadata', { topics: [] });
  await handshake();
  await login();
  expect((await metadata()) !== null).toBe(served);
});

it.each(['', '\0alice\0', `admin\0alice\0${passwordOf('alice')}`, `\0alice\0${passwordOf('alice')}\0`])(
  'refuses the PLAIN message %j',
  async (message) => {
    expect(await (await cluster.connect()).sasl(message, 'PLAIN')).toMatchObject({ errorCode: 58 });
  },
);

it('refuses a disabled mechanism, a missing handshake and a second handshake', async () => {
  expect(await (await cluster.connect()).ask('saslHandshake', { mechanism: 'OAUTHBEARER' })).toEqual({
    errorCode: 33,
    mechanisms: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'],
  });
  expect(await (await cluster.connect()).sasl(`\0alice\0${passwordOf('alice')}`)).toMatchObject({ errorCode: 34 });
  const socket = await cluster.connect();
  await socket.ask('saslHandshake', { mechanism: 'SCRAM-SHA-512' });
  expect(await socket.ask('saslHandshake', { mechanism: 'PLAIN' })).toMatchObject({ errorCode: 34 });
  expect(await socket.nextFrame()).toBeNull();
});

it('exchanges raw tokens after a version 0 handshake', async () => {
  for (const [password, response] of [
    ['wrong', null],
    [passwordOf('alice'), Buffer.alloc(0)],
  ]) {
    const socket = await cluster.connect();
    await socket.ask('saslHandshake', { mechanism: 'PLAIN' }, 0);
    const token = Buffer.from(`\0alice\0${password}`);
    socket.connection.write([sizeField(token.length), token]);
    expect(await socket.nextFrame()).toEqual(response);
    expect(await isServed(socket)).toBe(response !== null);
  }
});

it('limits request size and time before the login only', async () => {
  const [silent, stranger, alice] = [await cluster.connect(), await cluster.connect(), await cluster.login('alice')];
  for (const socket of [stranger, alice]) socket.connection.write([sizeField(524_289)]);
  await cluster.run(100);
  expect([silent.closed, stranger.closed, alice.closed]).toEqual([false, true, false]);
  await cluster.run(35_000);
  expect(silent.closed).toBe(true);
});

it('ends a session that does not re-authenticate in time', async () => {
  const [renewed, expired] = [await cluster.login('alice'), await cluster.login('alice')];
  await cluster.run(1500);
  expect(await renewed.plain('alice')).toMatchObject({ errorCode: 0, sessionLifetimeMs: 2000 });
  await cluster.run(1000);
  expect([await isServed(renewed), await isServed(expired)]).toEqual([true, false]);
});

it('refuses re-authentication as another principal or with another mechanism', async () => {
  const [one, other] = [await cluster.login('alice'), await cluster.login('alice')];
  expect(await one.plain('admin')).toMatchObject({ errorCode: 58 });
  expect(await other.ask('saslHandshake', { mechanism: 'SCRAM-SHA-256' })).toMatchObject({ errorCode: 34 });
  expect([await isServed(one), await isServed(other)]).toEqual([false, false]);
});

it('disconnects a deleted user from every node within a second, and refuses it after a failover', async () => {
  const three = await SaslCluster.start([], 3);
  await three.run(500);
  const sockets = [three.alice, await three.login('alice', 2), await three.login('alice', 3)];
  await three.asAdmin('alterUserScramCredentials', { deletions: [{ name: 'alice', mechanism: 1 }], upsertions: [] });
  await three.until(() => sockets.every(({ closed }) => closed), 1000, 'all connections closed');
  expect(three.admin.closed).toBe(false);
  three.kill(three.controller());
  await three.run(3000);
  await three.startAll();
  for (const node of three.numbers())
    expect(await (await three.connect(node)).plain('alice')).toMatchObject({ errorCode: 58 });
});

it('disconnects a user whose password changed, and does not recreate a deleted bootstrap user', async () => {
  const own = await SaslCluster.start();
  await own.addUser('alice', 'new');
  expect(await isServed(own.alice)).toBe(false);
  expect(await (await own.connect()).plain('alice')).toMatchObject({ errorCode: 58 });
  await own.asAdmin('alterUserScramCredentials', {
    deletions: [1, 2].map((mechanism) => ({ name: 'admin', mechanism })),
    upsertions: [],
  });
  expect(await own.admin.nextFrame()).toBeNull();
  own.kill(1);
  await own.startAll();
  expect(await (await own.connect()).plain('admin')).toMatchObject({ errorCode: 58 });
  expect(await (await own.connect()).plain('alice', 'new')).toMatchObject({ errorCode: 0 });
});
