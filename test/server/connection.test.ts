/** What every protocol gets from the server layer, shown with a protocol of lines. */
import { expect, it, vi } from 'vitest';
import { Admission } from '../../src/server/index.ts';
import { Scheduler } from '../../storage/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';
import { FakeConnection } from '../protocols/kafka/server/fake-connection.ts';
import { keepingSink } from '../replication/replica/fake-transport.ts';
import { testClients } from './test-clients.ts';

const KIB = 1 << 10;

function node(options = {}) {
  const clock = new TestClock();
  const { sink, lines } = keepingSink();
  const clients = testClients({ clock, log: sink }, options);
  const listen = (protocol) => {
    const listener = clients.listener({
      protocol,
      ports: [],
      errorMessage: 'closed',
      open: (connection, open) => open(connection),
    });
    const connect = (user = 'User:a', remote = '10.0.0.1:1') => {
      const client = { socket: new FakeConnection(remote), started: [], events: [], mayStart: true };
      client.handler = listener.accept(client.socket, (connection) => {
        const { input } = (client.connection = connection);
        if (user !== null) connection.login.assume(user);
        return {
          read: () =>
            input.indexOf(10) < 0
              ? null
              : input
                  .take(input.indexOf(10) + 1)
                  .toString()
                  .trim(),
          start: (line) => client.mayStart && client.started.push(client.onStart?.(line) ?? line) > 0,
          sizeOf: (line) => line.length,
          isBusy: () => client.isBusy?.() === true,
          waitsForBudget: () => client.waitsForBudget === true,
          onHangUp: () => undefined,
          onBlocked: (isBlocked) => client.events.push(`blocked ${isBlocked}`),
          onCongestion: (isCongested) => client.events.push(`congested ${isCongested}`),
          finish: () => connection.close(),
          onClose: ({ kind }) => {
            client.events.push(kind);
            if (client.lastWords) connection.write([Buffer.from(kind)]);
          },
        };
      });
      client.send = (text) => client.handler.onData(Buffer.from(text));
      return client;
    };
    return { listener, connect };
  };
  return { clock, clients, lines, listen, ...listen('lines') };
}

it('counts the connections of each protocol, and keeps one until its received requests have started', () => {
  const { clients, connect, listen } = node({ limits: { 'max.connections': 1 } });
  const other = listen('other');
  const [first] = [connect(), other.connect()];
  expect([connect().socket.closed, other.connect().socket.closed]).toEqual(['destroyed', 'destroyed']);
  first.mayStart = false;
  first.send('a\nb\n');
  first.handler.onClose('reset');
  expect(clients.connections.list().map(({ protocol }) => protocol)).toEqual(['lines', 'other']);
  first.mayStart = true;
  first.connection.advance();
  expect([first.started, clients.connections.list().length, clients.requests.bytes]).toEqual([['a', 'b'], 1, 0]);
});

it('limits the time and the bytes before a login, and lets the session say why', async () => {
  const { clock, connect, lines } = node();
  const [slow, large, known] = [connect(null), connect(null), connect()];
  slow.lastWords = true;
  for (const client of [large, known]) client.send('x'.repeat(128 * KIB + 1));
  expect([large.socket.closed, known.socket.closed]).toEqual(['destroyed', 'no']);
  known.send('\n');
  await clock.advance(35_000);
  expect([slow.socket.closed, String(slow.socket.written), known.socket.closed]).toEqual([
    'ended',
    'login-timeout',
    'no',
  ]);
  expect(lines.join()).toMatch(/before the login exceeds 131072 bytes.*no login within 30000 ms/);
});

it('waits for a request on a slow link as long as it advances', async () => {
  const { clock, connect } = node();
  const client = connect();
  for (let second = 0; second < 200; second += 1) {
    client.send('x'.repeat(2 * KIB));
    await clock.advance(1000);
  }
  expect(client.socket.closed).toBe('no');
  await clock.advance(35_000);
  expect(client.socket.closed).toBe('destroyed');
});

it('closes a client that does not read while response memory is short, but not one on a slow link', async () => {
  const { clock, connect } = node({ memory: { responses: 6000 * KIB } });
  const clients = [0, 1, 100].map((rate) => ({ ...connect(), rate }));
  for (const { socket, connection } of clients) {
    Object.assign(socket, { stalled: true, sentBytes: 0 });
    connection.write([Buffer.alloc(connection === clients[2].connection ? 7000 * KIB : 1000 * KIB)]);
  }
  for (let second = 0; second < 30; second += 1) {
    for (const { socket, rate } of clients) socket.sentBytes += rate * KIB;
    await clock.advance(1000);
  }
  expect(clients.map(({ socket }) => socket.closed)).toEqual(['destroyed', 'destroyed', 'no']);
});

it('reads ahead while a request waits, and charges only the request', () => {
  const { clients, connect } = node();
  const client = connect();
  client.mayStart = false;
  client.send('12345\n');
  client.send('x'.repeat(64 * KIB - 1));
  expect([client.socket.paused, clients.requests.bytes]).toEqual([false, 5]);
  client.send('x');
  expect(client.socket.paused).toBe(true);
  client.connection.close({ kind: 'operator', message: 'maintenance' });
  expect([client.socket.closed, client.events, clients.requests.bytes]).toEqual(['ended', ['operator'], 0]);
});

it('takes no second read ahead from a client that filled the first', () => {
  const client = node().connect();
  client.mayStart = false;
  client.send(`12345\n${'x'.repeat(64 * KIB - 6)}`);
  expect(client.socket.paused).toBe(true);
});

it.each([100 * KIB, 3000 * KIB])(
  'stops decoding small requests that grow to %i bytes, and still serves others',
  async (bytes) => {
    const { clock, clients, connect } = node({ memory: { requests: 200 * KIB } });
    const [greedy, other] = [connect(), connect()];
    greedy.onStart = () => greedy.connection.hold(bytes);
    greedy.send('a\nb\nc\n');
    other.send('d\n');
    expect([greedy.started, other.started]).toEqual([['a'], ['d']]);
    greedy.connection.release(bytes);
    await clock.advance(1);
    expect(greedy.started).toEqual(['a', 'b']);
    greedy.connection.close();
    expect(clients.requests.bytes).toBe(0);
  },
);

it.each([
  ['user', ({ connect }) => connect('User:b')],
  ['address', ({ connect }) => connect('User:a', '10.0.0.2:1')],
  ['protocol', ({ listen }) => listen('other').connect()],
])('does not keep a request of another %s behind all connections of one client', async (_, connectOther) => {
  const rig = node({ memory: { requests: 200 * KIB } });
  const senders = [...Array.from({ length: 20 }, () => rig.connect()), connectOther(rig)];
  for (const { send } of senders) send('x'.repeat(110 * KIB));
  const order = [];
  while (order.length < senders.length) {
    await rig.clock.advance(1);
    const next = senders.findIndex(({ socket, started }) => !socket.paused && started.length === 0);
    senders[next].send('\n');
    order.push(next);
  }
  expect(order.slice(0, 3)).toEqual([0, 20, 1]);
});

/** Starts a request of another user that does not fit, and returns whether it may be finished at once. */
async function othersMayOverdraw({ clock, connect }) {
  const other = connect('User:b');
  other.send('x'.repeat(110 * KIB));
  await clock.advance(1);
  return !other.socket.paused;
}

it('takes the overdraft from a connection that starts to wait, and holds only its read-ahead', async () => {
  const rig = node({ memory: { requests: 200 * KIB } });
  const holder = rig.connect();
  holder.send('x'.repeat(110 * KIB));
  await rig.clock.advance(1);
  expect(holder.events).toEqual(['blocked true', 'blocked false']);
  holder.isBusy = () => true;
  holder.send('x');
  expect(await othersMayOverdraw(rig)).toBe(true);
});

it('gives no overdraft to a throttled connection', async () => {
  const rig = node({ memory: { requests: 200 * KIB } });
  const throttled = rig.connect();
  [throttled.isBusy, throttled.connection.meter] = [() => true, { isWaiting: true }];
  throttled.send('x'.repeat(240 * KIB));
  await rig.clock.advance(1);
  expect(await othersMayOverdraw(rig)).toBe(true);
});

it('pauses as soon as the bytes that it has decoded make the session busy', () => {
  const { clients, connect } = node();
  const client = connect();
  client.isBusy = vi.fn().mockReturnValueOnce(false).mockReturnValue(true);
  client.send('x'.repeat(64 * KIB));
  expect([client.socket.paused, clients.requests.bytes]).toEqual([true, 0]);
});

it('bounds requests that do not announce their size', async () => {
  const { clock, clients, connect } = node({ memory: { requests: 2048 * KIB } });
  const senders = Array.from({ length: 10 }, () => connect());
  const chunk = Buffer.alloc(64 * KIB, 'x');
  for (let round = 0; round < 400; round += 1) {
    for (const { socket, connection, handler } of senders)
      if (!socket.paused && connection.bytesIn < 3000 * KIB) handler.onData(chunk);
    await clock.advance(1);
  }
  expect(clients.requests.bytes).toBeLessThan(5000 * KIB);
});

it('tells a session that it is blocked, and does not close it while the node takes no publishes', async () => {
  const { clock, connect } = node({ memory: { requests: 200 * KIB } });
  const client = connect();
  let makeRoom;
  const room = new Promise((resolve) => (makeRoom = resolve));
  client.connection.meter = new Admission(client.connection.login, null, () => undefined, { backpressure: () => room });
  client.connection.meter.admit(100 * KIB);
  client.mayStart = false;
  client.send(`${'x'.repeat(100 * KIB)}\n`);
  await clock.advance(20_000);
  expect(client.events).toEqual(['blocked true']);
  makeRoom();
  await clock.advance(2000);
  expect(client.events).toEqual(['blocked true']);
  await clock.advance(3000);
  expect(client.events).toEqual(['blocked true', 'error']);
});

it('leaves session memory for other users, and a little for every connection', () => {
  const { clients, connect } = node({ memory: { sessions: 1000 * KIB } });
  const [first, second, other] = [connect(), connect(), connect('User:b')].map(({ connection }) => connection);
  expect([first.retain(782 * KIB), first.retain(1), second.retain(32 * KIB), second.retain(1)]).toEqual([
    true,
    false,
    true,
    false,
  ]);
  expect([other.retain(282 * KIB), other.retain(1)]).toEqual([true, false]);
  first.close();
  other.unretain(282 * KIB);
  expect([clients.sessions.bytes, second.retain(KIB)]).toEqual([0, true]);
});

/** It takes two clients beyond their share to fill the response memory. */
function stallAnother(connect): void {
  const { socket, connection } = connect();
  socket.stalled = true;
  connection.write([Buffer.alloc(26)]);
}

it('tells all sessions when the response memory is full, and when it has room', async () => {
  const { clock, connect } = node({ memory: { responses: 100 } });
  const [slow, other] = [connect(), connect()];
  slow.socket.stalled = true;
  stallAnother(connect);
  slow.connection.write([Buffer.alloc(201)]);
  await clock.advance(1);
  slow.socket.take();
  await clock.advance(1);
  for (const { events } of [slow, other]) expect(events).toEqual(['congested true', 'congested false']);
});

it('lets a client with a small backlog of its own go on while others keep the response memory full', async () => {
  const { clock, connect } = node({ memory: { responses: 100 } });
  const [slow, other] = [connect(), connect()];
  slow.socket.stalled = other.socket.stalled = true;
  stallAnother(connect);
  slow.connection.write([Buffer.alloc(300)]);
  other.connection.write([Buffer.alloc(1)]);
  other.mayStart = false;
  other.send('a\n');
  await clock.advance(1);
  other.mayStart = true;
  other.socket.take();
  expect([other.connection.isCongested, other.connection.isBacklogged, other.started]).toEqual([true, false, ['a']]);
});

it('spreads a long pipeline over turns, and serves another client in between', async () => {
  const { clock, connect } = node();
  const [busy, other] = [connect(), connect()];
  clock.creep = 0.15;
  busy.send('a\n'.repeat(1000));
  other.send('b\n');
  expect([busy.started.length < 200, other.started]).toEqual([true, ['b']]);
  await clock.advance(10_000);
  expect(busy.started).toHaveLength(1000);
});

it('also yields when each chunk holds only a few requests', async () => {
  const { clock, connect } = node();
  const client = connect();
  Scheduler.of(clock).checksPerSlice = 20;
  for (let chunk = 0; chunk < 30; chunk += 1) client.send('a\n'.repeat(10));
  expect(client.started.length).toBeLessThanOrEqual(32);
  await clock.advance(10);
  expect(client.started).toHaveLength(300);
});

it('gives each of many long pipelines a short turn, so that other work does not wait a slice for each', async () => {
  const { clock, connect } = node();
  const busy = Array.from({ length: 20 }, () => connect());
  const started = () => busy.reduce((sum, client) => sum + client.started.length, 0);
  const budget = Scheduler.of(clock).background;
  clock.creep = 0.03;
  for (const client of busy) client.send('a\n'.repeat(2000));
  const before = started();
  let waitedFor = Infinity;
  budget.later(() => (waitedFor = started() - before));
  await clock.advance(100_000);
  expect([waitedFor <= 20 * 32, started()]).toEqual([true, 40_000]);
});

it('closes and refuses connections while the node is fenced', () => {
  const { connect, listener } = node();
  const client = connect();
  listener.setAvailable(false);
  expect([client.events, connect().socket.closed, listener.stats.refused]).toEqual([['shutdown'], 'destroyed', 1]);
});

it('takes what a broken connection had received, up to half of its pool beyond the limit', () => {
  const { connect } = node({ memory: { requests: 1024 * KIB } });
  const client = connect();
  client.mayStart = false;
  const chunk = Buffer.from(`${'x'.repeat(200 * KIB)}\n`);
  expect([1, 2, 3, 4, 5].map(() => client.handler.onLeftover(chunk))).toEqual([true, true, true, true, false]);
  client.handler.onClose('reset');
  client.mayStart = true;
  client.connection.advance();
  expect(client.started).toHaveLength(5);
});

it.each([
  ['User:a', 'no'],
  ['User:b', 'destroyed'],
])('when %s waits for the memory that a throttled request of User:a holds, closed is %s', async (user, closed) => {
  const { clock, connect } = node({ memory: { requests: 1024 * KIB } });
  const [throttled, waiting] = [connect(), connect(user)];
  Object.assign(throttled, { mayStart: false }).connection.meter = { isWaiting: true };
  throttled.send(`${'x'.repeat(700 * KIB)}\n`);
  waiting.send('x'.repeat(100 * KIB));
  await clock.advance(20_000);
  expect([throttled.socket.closed, waiting.socket.closed]).toEqual([closed, 'no']);
});

it('does not let a broken connection that waits for the publish buffer keep others from the request memory', async () => {
  const { clock, connect } = node({ memory: { requests: 1024 * KIB } });
  const [broken, other] = [connect(), connect('User:b')];
  Object.assign(broken, { mayStart: false }).connection.meter = { isWaiting: true, waitsForBuffer: true };
  broken.handler.onLeftover(Buffer.from(`x\n${'x'.repeat(700 * KIB)}\n`));
  broken.handler.onClose('reset');
  other.send('x'.repeat(100 * KIB));
  await clock.advance(10_000);
  expect([other.connection.isPaused, other.socket.closed]).toEqual([false, 'no']);
});

it.each(['User:a', null])('does not blame %s for input that waits for the work budget', async (user) => {
  const { clock, connect } = node({ memory: { requests: 200 * KIB } });
  const both = [connect(user), connect(user)];
  for (const client of both) Object.assign(client, { waitsForBudget: true }).send('x'.repeat(300 * KIB));
  await clock.advance(10_000);
  expect(both.map(({ socket }) => socket.closed)).toEqual(['no', 'no']);
  for (const client of both) Object.assign(client, { waitsForBudget: false }).connection.advance();
  await clock.advance(10_000);
  expect(both.map(({ socket }) => socket.closed)).toContain('destroyed');
});

it('allocates the rest of a large request ahead only after the login, and within a limit of its own', () => {
  const { clients, connect } = node({ memory: { requests: 4096 * KIB } });
  const announce = (client) => {
    client.send('a');
    client.connection.input.gather(600 * KIB);
    return client.handler.readTarget();
  };
  const [stranger, first, second, third] = [connect(null), connect(), connect(), connect()];
  const [refused, target, over] = [stranger, first, second].map(announce);
  expect([refused, target.length, over, clients.requests.bytes]).toEqual([null, 600 * KIB - 1, null, 3]);
  first.handler.onData(target.fill('b').fill('\n', target.length - 1));
  expect(first.started).toEqual([`a${'b'.repeat(600 * KIB - 2)}`]);
  expect([first.handler.readTarget(), announce(second)?.length, announce(third)]).toEqual([null, 600 * KIB - 2, null]);
  second.connection.close();
  expect(third.handler.readTarget()).not.toBeNull();
});

it('keeps a consumer that settles its deliveries while response memory is full, and closes a stalled one', async () => {
  const { clock, connect } = node({ memory: { responses: KIB } });
  const [slow, stalled] = [connect(), connect()];
  for (const { socket, connection } of [slow, stalled]) {
    socket.stalled = true;
    connection.write([Buffer.alloc(4 * KIB)]);
  }
  for (let round = 0; round < 5; round += 1) {
    slow.connection.noteConsuming();
    await clock.advance(5000);
  }
  expect([slow.socket.closed, stalled.socket.closed]).toEqual(['no', 'destroyed']);
  await clock.advance(7000);
  expect(slow.socket.closed).toBe('destroyed');
});
