/** AMQP 1.0 connections on simulated nodes: logins, permissions, limits, and the failures of nodes. */
import { queryObjects } from 'node:v8';
import { expect, it } from 'vitest';
import { AMQP_HEADER, SASL_HEADER } from '../../../../src/protocols/amqp/v1/codec/frames.ts';
import { Link } from '../../../../src/protocols/amqp/v1/link.ts';
import { ACCEPTED, bodiesOf, errorOf, JMS, management, map, scene, story, text } from './rig.ts';

const onNode = (node) => ({ partitions: null, replicationFactor: null, assignments: [[node]] });
const connectionsOf = ({ rig }, node = 1) => rig.node(node).clients.connections.list();

async function refused(dial, login) {
  const client = await dial();
  await expect(client.login(login)).rejects.toThrow();
  return client;
}

it('treats a login without a name as guest, with or without SASL', async () => {
  await scene({}, async ({ connect, dial }) => {
    for (const mechanism of ['PLAIN', 'ANONYMOUS', null])
      expect((await connect({ mechanism })).opened.properties.get('version')).toBe('4.3.0');
    for (const login of [{ password: 'wrong' }, { mechanism: 'EXTERNAL' }])
      expect((await refused(dial, login)).saslCode).toBe(1);
    expect(errorOf(await refused(dial, { open: { hostname: 'vhost:none' } }))).toMatch(/^amqp:not-allowed/);
    expect(errorOf(await refused(dial, { open: { idleTimeOut: 1 } }))).toMatch(/^amqp:not-allowed: idle-time-out/);
  });
  await scene({ settings: ['amqp.guest.loopback.only=true'] }, async ({ dial }) => {
    for (const mechanism of ['PLAIN', 'ANONYMOUS']) expect((await refused(dial, { mechanism })).saslCode).toBe(1);
    expect(errorOf(await refused(dial, { mechanism: null }))).toMatch(/^amqp:unauthorized-access: .* via localhost/);
  });
});

it("gives RabbitMQ's name only to a client that names no product", () =>
  scene({}, async ({ connect }) => {
    const [unnamed, named] = [(await connect()).opened.properties, (await connect(JMS)).opened.properties];
    expect([unnamed.get('product'), named.get('product')]).toEqual(['RabbitMQ', 'Flotilla']);
    expect(unnamed.has('flotilla_version')).toBe(true);
  }));

it('keeps virtual hosts apart, and shows the connection to operators', () =>
  story({}, async (stage) => {
    const { connect, declare, run, routing, ok } = stage;
    await ok(routing().createVhost('shop'));
    await run(async () => {
      const client = await connect({ open: { hostname: 'vhost:shop', containerId: 'till' } });
      await declare(client, 'q');
      const session = client.begin();
      await (await session.sender('/queues/q')).send(text('one'));
      await (await session.receiver('/queues/q', { name: 'reader' })).flow(5, { drain: true });
      expect(errorOf(await (await connect()).begin().receiver('/queues/q'))).toMatch(/^amqp:not-found/);
    });
    const shown = connectionsOf(stage).find(({ clientName }) => clientName === 'till');
    expect(shown).toMatchObject({ protocol: 'amqp', published: 1, delivered: 1 });
    expect(shown.consumers()).toEqual([
      { queue: 'q', topic: 'q--shop--q', tag: 'reader', prefetch: null, unacknowledged: 1 },
    ]);
    expect(shown.details()).toMatchObject({
      protocol: 'AMQP 1.0',
      vhost: 'shop',
      user: 'guest',
      channels: [{ number: 0 }, { number: 1, unacknowledged: 1, consumers: [{ tag: 'reader' }] }],
    });
  }));

it('applies ACLs and quotas', () =>
  scene({ settings: ['authorizer=true'] }, async ({ connect, rig, pause, clock }) => {
    const submit = (command) =>
      rig
        .node(1)
        .commands()
        .submit(command, 5000)
        .then(() => pause(50));
    const acl = { resourceType: 'topic', name: 'q', pattern: 'literal', principal: 'User:ANONYMOUS', host: '*' };
    const allow = (operation) => submit({ kind: 'create-acls', acls: [{ ...acl, operation, permission: 'allow' }] });
    const client = await connect();
    const denied = client.begin();
    expect(await (await management(denied))('PUT', '/queues/q', map({}))).toBeNull();
    expect(errorOf(denied)).toMatch(/^amqp:unauthorized-access/);
    await allow('create');
    expect((await (await management(client.begin()))('PUT', '/queues/q', map({}))).status).toBe(201);
    const session = client.begin();
    const browser = { address: 'q', distributionMode: 'copy' };
    for (const link of [session.sender('/queues/q'), session.receiver('/queues/q'), session.receiver(browser)])
      expect(errorOf(await link)).toMatch(/^amqp:unauthorized-access/);
    const anonymous = await session.sender(null);
    expect(errorOf(await anonymous.send(text('no', { properties: { to: 'q' } })))).toMatch(/^amqp:unauthorized-access/);
    await allow('write');
    const changes = [{ key: 'producer_byte_rate', value: 1000 }];
    await submit({
      kind: 'alter-quotas',
      entries: [{ entity: [{ type: 'client-id', name: 'amqp' }], changes }],
      validateOnly: false,
    });
    const [sender, start] = [await session.sender('/queues/q'), clock.now()];
    const outcomes = await Promise.all(Array.from({ length: 8 }, () => sender.send({ data: Buffer.alloc(1000) })));
    expect(outcomes).toEqual(Array(8).fill(ACCEPTED));
    expect(clock.now() - start).toBeGreaterThan(4000);
  }));

it('closes a connection that sends a malformed frame or falls silent, and returns its deliveries', () =>
  scene({ settings: ['amqp.heartbeat.seconds=1'] }, async ({ connect, dial, declare, drain, pause }) => {
    const huge = Buffer.from([0x7f, 0, 0, 0, 2, 0, 0, 0]);
    const nulls = Buffer.from([0, 0, 0, 21, 2, 0, 0, 0, 0, 0xf0, 0, 0, 0, 5, 0xff, 0xff, 0xff, 0xff, 0x40, 0x45, 0]);
    for (const [bytes, expected] of [
      [huge, /^amqp:connection:framing-error/],
      [nulls, /^amqp:decode-error: more than/],
    ]) {
      const client = await connect();
      client.write(bytes);
      await pause();
      expect(errorOf(client)).toMatch(expected);
    }
    const early = await dial();
    early.write(SASL_HEADER, AMQP_HEADER);
    await pause();
    expect(early.closed).toBe(true);
    const silent = await connect();
    await declare(silent, 'q');
    const session = silent.begin();
    await (await session.sender('/queues/q')).send(text('one'));
    await drain(session, '/queues/q');
    silent.cork();
    await pause(4000);
    expect(errorOf(silent)).toMatch(/no frame from the client/);
    const { deliveries } = await drain((await connect()).begin(), '/queues/q');
    expect(deliveries.map(({ header }) => header.deliveryCount)).toEqual([1]);
  }));

it('has room in 512 MiB for the 10,000 senders of a session', () =>
  scene({ settings: [`memory.budget.bytes=${512 << 20}`] }, async (stage) => {
    const client = await stage.connect();
    await stage.declare(client, 'q');
    const session = client.begin();
    const links = [];
    while (links.length < 10_000)
      links.push(...(await Promise.all(Array.from({ length: 500 }, () => session.sender('/queues/q')))));
    expect(errorOf(session)).toBeUndefined();
    for (const link of [links[0], links[0], links.at(-1), links.at(-1)])
      expect(await link.send(text('same'))).toMatchObject(ACCEPTED);
    expect(bodiesOf(await stage.drain(client.begin(), '/queues/q'))).toEqual(Array(4).fill('same'));
  }));

it('frees the memory of links and sessions, and ends a session that has too many', () =>
  scene({ settings: [`memory.budget.bytes=${256 << 20}`] }, async (stage) => {
    const client = await stage.connect();
    await stage.declare(client, 'q');
    const [connection] = connectionsOf(stage).filter(({ protocol }) => protocol === 'amqp');
    const before = connection.retainedBytes;
    const session = client.begin();
    const idle = await session.sender('/queues/q').then(async (link) => {
      await link.send({ data: Buffer.alloc(50_000) });
      await link.detach();
      return connection.retainedBytes;
    });
    await (await stage.drain(session, '/queues/q')).detach();
    await session.receiver('/queues/none');
    await stage.pause();
    expect(connection.retainedBytes).toBe(idle);
    for (let count = 0; count < 2000 && session.ended === null; count += 1)
      await session.sender(null, {
        name: 'n'.repeat(7000),
        properties: new Map([['fill', { type: 'array', value: Array(2000).fill(null) }]]),
      });
    expect(errorOf(session)).toMatch(/^amqp:resource-limit-exceeded: no memory for another link/);
    await stage.pause();
    expect(connection.retainedBytes).toBe(before);
  }));

it('keeps nothing of a session that it has ended, while the client has not', () =>
  story({}, async ({ cluster, connect, run }) => {
    const client = await run(() => connect());
    const session = client.begin();
    await run(() => Promise.all([session.sender(null), session.receiver('q')]));
    const send = client.send.bind(client);
    client.send = (channel, body, payload) => body.kind === 'end' || send(channel, body, payload);
    const links = () => queryObjects(Link, { format: 'count' });
    const before = links();
    session.send({ kind: 'detach', handle: 99 });
    // Longer than the timeouts of calls to a leader, which can still refer to a closed consumer.
    await cluster.run(60_000);
    expect(errorOf(session)).toMatch(/^amqp:session:unattached-handle/);
    expect(links()).toBeLessThanOrEqual(before - 2);
  }));

it('keeps its links when the leader dies, and counts no attempt when its own node stops', () =>
  story({ nodes: 3 }, async ({ cluster, rig, connect, declare, drain, run }) => {
    await run(async () => declare(await connect(), 'q'));
    const { leader } = rig.node(1).image().topicsByName.get('q').partitions[0];
    const [own, other] = [1, 2, 3].filter((node) => node !== leader);
    const client = await run(() => connect({}, own));
    const session = client.begin();
    const sender = await run(() => session.sender('/queues/q'));
    await run(() => sender.send(text('before')));
    const link = await run(() => drain(session, '/queues/q'));
    cluster.kill(leader);
    expect(await run(() => sender.send(text('after')))).toEqual(ACCEPTED);
    session.settle(0, ACCEPTED);
    await run(() => link.flow(5, { drain: true }));
    expect(bodiesOf(link)).toEqual(['before', 'after']);
    await cluster.wait(cluster.start(leader));
    await cluster.run(10_000);
    await cluster.wait(cluster.stop(own));
    await cluster.run(10_000);
    expect(errorOf(client)).toMatch(/^amqp:connection:forced/);
    const { deliveries } = await run(async () => drain((await connect({}, other)).begin(), '/queues/q'));
    expect(deliveries.map(({ body, header }) => [String(body), header.deliveryCount])).toEqual([['after', 0]]);
  }));

it('holds pre-settled messages through an outage, rejects the others, and tells the client when a hold ends', () =>
  story({ nodes: 3 }, async ({ cluster, rig, connect, drain, run }) => {
    await rig.queue('q', {}, onNode(3));
    const session = (await run(() => connect())).begin();
    const [unconfirmed, confirmed] = await run(() =>
      Promise.all([session.sender('/queues/q'), session.sender('/queues/q')]),
    );
    const sendSettled = (body) => run(() => unconfirmed.send(text(body), { settled: true }));
    cluster.kill(3);
    for (const body of ['a', 'b', 'c']) await sendSettled(body).then(() => cluster.run(20_000));
    expect(rig.node(1).queues.held.bytes).toBeGreaterThan(0);
    expect(errorOf(await run(() => confirmed.send(text('rejected'))))).toMatch(/^amqp:/);
    await run(() => session.receiver('/queues/none'));
    await cluster.wait(cluster.start(3));
    await cluster.run(10_000);
    expect(bodiesOf(await run(() => drain(session, '/queues/q')))).toEqual(['a', 'b', 'c']);
    expect(unconfirmed.detached).toBeNull();
    cluster.kill(3);
    await sendSettled('dropped');
    await cluster.run(320_000);
    expect(errorOf(unconfirmed)).toMatch(/a message was not stored: unconfirmed messages were held for 300 s/);
  }));
