/** AMQP on the server layer: the registry, memory limits, `connection.blocked` and `connection.update-secret`. */
import { expect, it } from 'vitest';
import { CONSUME, DECLARE, encode, publish, REMOTE_GUEST, story } from './amqp-rig.ts';

const SMALL = [REMOTE_GUEST, `memory.budget.bytes=${256 << 20}`];
const NO_MEMORY = /close: \w+ - no memory for/;
const times = (count, command) => Array.from({ length: count }, () => command);
const deliveries = (events) => events.filter((name) => name === 'basic.deliver').length;
/** Leaves each connection only what it may always hold. */
const fillSessionMemory = ({ clients }) =>
  ['a', 'b'].map((name) => clients.sessions.resize(`User:${name}`, 0, (16 << 20) + (32 << 10)));

it("lists a connection's consumers, and requeues its messages when an operator closes it", () =>
  story([REMOTE_GUEST], async ({ node, open }) => {
    const client = await open({ name: 'mailer' });
    const consume = ['basic.consume', { queue: 'q', consumerTag: 'one' }];
    await client.send([DECLARE, ...times(3, publish()), ['basic.qos', { prefetchCount: 2 }], consume]);
    const listed = node.clients.connections.list().find(({ protocol }) => protocol === 'amqp');
    expect(listed).toMatchObject({ clientName: 'mailer', principal: 'User:ANONYMOUS', published: 3, delivered: 2 });
    expect(listed.consumers()).toEqual([{ queue: 'q', topic: 'q', tag: 'one', prefetch: 2, unacknowledged: 2 }]);
    listed.close({ kind: 'operator', message: 'maintenance' });
    expect(await client.send([])).toEqual(['connection.close: CONNECTION_FORCED - maintenance', 'closed']);
    expect(deliveries(await (await open()).send([CONSUME]))).toBe(3);
  }));

it('keeps only the start of a long connection name', () =>
  story([REMOTE_GUEST], async ({ node, open }) => {
    await open({ name: 'x'.repeat(60_000) });
    expect(node.clients.connections.list().find(({ protocol }) => protocol === 'amqp').clientName.length).toBe(255);
  }));

it('counts a transaction as decoded, and frees it however it ends', () =>
  story(SMALL, async ({ node, open }) => {
    const { sessions } = node.clients;
    const headers = new Map(Array.from({ length: 5000 }, (_, index) => [String(index), { type: 'V', value: null }]));
    const client = await open();
    await client.send([DECLARE, ['tx.select']]);
    for (const end of ['tx.rollback', 'tx.commit', 'channel.close']) {
      await client.send([publish(0, { headers })]);
      expect(sessions.bytes).toBeGreaterThan(500_000);
      await client.send([[end]]);
      expect(sessions.bytes).toBe(0);
    }
    await client.send([['channel.open'], ['tx.select']]);
    // They are 1.2 MB on the wire.
    expect(await client.send(times(40, publish(0, { headers })))).toEqual([expect.stringMatching(NO_MEMORY)]);
    expect(sessions.bytes).toBe(0);
  }));

it('counts unconfirmed messages as decoded, and commits a transaction that exceeds the publish buffer', () =>
  story([REMOTE_GUEST], async ({ node, open }) => {
    const { buffer } = node.queues.publisher;
    const take = buffer.take.bind(buffer);
    const taken = [];
    // Ten messages fill the buffer.
    buffer.take = (share, user, bytes) => (taken.push(bytes), take(share, user, 12 << 20));
    const free = buffer.free.bind(buffer);
    buffer.free = (share, user) => free(share, user, 12 << 20);
    const headers = new Map(Array.from({ length: 100 }, (_, index) => [String(index), { type: 'V', value: null }]));
    const commands = [DECLARE, ['tx.select'], ...times(20, publish(0, { headers })), ['tx.commit']];
    expect((await (await open()).send(commands)).at(-1)).toBe('tx.commit-ok');
    await (await open()).send(times(20, publish(0, { headers })));
    expect([taken.length, taken[0] > 16_000]).toEqual([20, true]);
  }));

it('serves an ordinary client when session memory is full, and refuses or slows one that wants more', () =>
  story(SMALL, async ({ node, open }) => {
    expect(fillSessionMemory(node)).toEqual([true, true]);
    const client = await open();
    expect(deliveries(await client.send([DECLARE, ...times(200, publish()), CONSUME]))).toBe(200);
    expect(await client.send([publish()])).toEqual([]);
    expect(await client.send([['basic.ack', { deliveryTag: 200, multiple: true }]])).toEqual(['basic.deliver']);
    expect((await client.send(times(10, CONSUME))).at(-1)).toMatch(NO_MEMORY);
    for (let channel = 2; channel < 20; channel += 1) client.socket.write(encode([['channel.open']], channel));
    expect((await client.send([])).at(-1)).toMatch(/^connection.close: RESOURCE_ERROR - no memory for another channel/);
  }));

it('refuses unfinished messages on several channels that do not fit', () =>
  story([...SMALL, 'amqp.max.message.bytes=1048576'], async ({ node, open }) => {
    fillSessionMemory(node);
    const client = await open();
    const beginning = (channel) => Buffer.concat(encode([publish(1 << 20)], channel)).subarray(0, 700_000);
    const wholeFrames = (bytes) => bytes.subarray(0, bytes.lastIndexOf(0xce) + 1);
    client.socket.write([wholeFrames(beginning(1))]);
    expect(await client.send([])).toEqual([]);
    client.socket.write([...encode([['channel.open']], 2), wholeFrames(beginning(2))]);
    expect(await client.send([])).toEqual(['channel.open-ok', expect.stringMatching(NO_MEMORY), 'closed']);
  }));

it('closes the connection for malformed properties', () =>
  story([REMOTE_GUEST], async ({ open }) => {
    expect(await (await open()).send([DECLARE, publish(1, Buffer.from([0x80, 0, 9]))])).toEqual([
      'queue.declare-ok',
      expect.stringContaining('connection.close: FRAME_ERROR'),
    ]);
  }));

it('stops delivering to a client that does not read, and goes on when it does', () =>
  story([REMOTE_GUEST], async ({ node, open }) => {
    const [producer, consumer] = [await open(), await open()];
    await consumer.send([DECLARE, ['basic.consume', { queue: 'q', noAck: true }]]);
    consumer.socket.pause();
    await producer.send(times(15, publish(500_000)), 2000);
    expect(node.clients.responses.queued).toBeGreaterThan(4 << 20);
    expect(node.clients.responses.queued).toBeLessThan(7 << 20);
    consumer.socket.resume();
    expect(deliveries(await consumer.send([], 2000))).toBe(15);
  }));

it('tells publishers that ask for it when the publish buffer stays full', () =>
  story([REMOTE_GUEST], async ({ node, open }) => {
    const can = ['connection.blocked'];
    const [told, untold, consumer] = [await open({ can }), await open(), await open({ can })];
    for (const client of [told, untold]) await client.send([DECLARE, ['confirm.select']]);
    const fill = () => {
      let resolve;
      let room = new Promise((done) => (resolve = done));
      node.queues.publisher.buffer.backpressure = () => room;
      return () => resolve((room = null));
    };
    let drain = fill();
    expect(await told.send([publish()], 500)).toEqual([]);
    drain();
    expect(await told.send([], 2000)).toEqual(['basic.ack']);

    drain = fill();
    expect(await told.send([publish()], 1500)).toEqual(['connection.blocked: the publish buffer is full']);
    expect(await untold.send([publish()], 1500)).toEqual([]);
    expect(await consumer.send([CONSUME], 1500)).toEqual(['basic.consume-ok', 'basic.deliver']);
    drain();
    expect([await told.send([]), await untold.send([])]).toEqual([
      ['connection.unblocked', 'basic.ack'],
      ['basic.ack'],
    ]);
  }));

it('blocks a publisher while request memory is full', () =>
  story(SMALL, async ({ node, open }) => {
    const client = await open({ can: ['connection.blocked'] });
    await client.send([DECLARE, ['confirm.select']]);
    const other = node.clients.requests.open({ resume() {}, evict() {}, waitsForNode: () => true });
    for (let count = 0; count < 8; count += 1) other.hold(1 << 20);
    expect(await client.send([publish(900_000)], 2000)).toEqual(['connection.blocked: low on memory']);
    for (let count = 0; count < 8; count += 1) other.release(1 << 20);
    expect(await client.send([])).toEqual(['connection.unblocked', 'basic.ack']);
  }));

it('renews a token of the same user, and closes the connection for any other secret', () =>
  story([], async ({ node, open }) => {
    const { clock } = node.options.ports;
    node.security.checkToken = async (token) => {
      const [name, lifetime] = token.split(' ');
      if (lifetime === undefined) return { kind: 'failed', reason: 'malformed token' };
      const login = {
        principal: `User:${name}`,
        expiresAt: clock.wallNow() + Number(lifetime),
        isRevoked: () => false,
      };
      return { kind: 'authenticated', login };
    };
    const update = (token) => ['connection.update-secret', { newSecret: Buffer.from(token), reason: 'refresh' }];
    const login = { user: '', password: 'alice 3000' };
    const client = await open(login);
    expect(await client.send([update('alice 6000'), DECLARE], 5000)).toEqual([
      'connection.update-secret-ok',
      'queue.declare-ok',
    ]);
    expect(await client.send([], 2000)).toEqual([
      'connection.close: CONNECTION_FORCED - the token of User:alice has expired',
    ]);
    for (const token of ['bob 6000', 's3cret'])
      expect(await (await open(login)).send([update(token), DECLARE], 1000)).toEqual([
        'connection.close: NOT_ALLOWED - New secret was refused: authentication failed: invalid user name or password',
      ]);
  }));
