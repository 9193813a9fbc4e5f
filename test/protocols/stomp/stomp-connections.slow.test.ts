/** STOMP on the server layer: WebSocket, the registry, heart-beats and memory limits. */
import { expect, it } from 'vitest';
import { STOMP_PORT } from '../../../chaos/wire/index.ts';
import { bodies, frameOf, send, start, subscribe } from './stomp-rig.ts';

const SMALL = [`memory.budget.bytes=${256 << 20}`];
const NO_MEMORY = { command: 'ERROR', message: expect.stringContaining('no memory for') };
const UPGRADE =
  'GET / HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n';

/** With a mask of zeros. `length` may exceed the payload. */
function webSocketFrame(first, payload, length = Buffer.byteLength(payload)) {
  const head = Buffer.from([first, 0xff, ...Buffer.alloc(12)]);
  head.writeUInt32BE(length, 6);
  return Buffer.concat([length < 126 ? Buffer.from([first, 0x80 + length, 0, 0, 0, 0]) : head, Buffer.from(payload)]);
}

/** Returns a function that sends bytes and resolves to what arrives, as text. */
async function rawClient(cluster, network) {
  let [socket, received] = [null, ''];
  const handler = {
    onData: (chunk) => (received += chunk.toString('latin1')),
    onDrain() {},
    onClose: () => (received += '<closed>'),
  };
  network.connect('node1', STOMP_PORT, (opened) => ((socket = opened), handler), handler.onClose);
  await cluster.run(50);
  return async (...parts) => {
    received = '';
    socket.write(parts.map((part) => Buffer.from(part)));
    await cluster.run(500);
    return received;
  };
}

it('serves WebSocket clients, counts their unfinished messages, and refuses invalid text', async () => {
  const { cluster, connect } = await start(1);
  const { requests } = cluster.node(1).node.clients;
  const { network } = cluster.clientPorts();
  const login = [UPGRADE, webSocketFrame(0x81, frameOf('CONNECT'))];
  const [polite, faulty, stranger] = [
    await rawClient(cluster, network),
    await rawClient(cluster, network),
    await rawClient(cluster, network),
  ];
  for (const client of [polite, faulty]) expect(await client(...login)).toMatch(/^HTTP\/1.1 101 .*\x81.CONNECTED/s);
  expect(await polite(webSocketFrame(0x89, 'hi'))).toBe('\x8a\x02hi');
  const last = webSocketFrame(0x81, send('/queue/q', 'a', { receipt: 1 }));
  expect(await polite(last, webSocketFrame(0x88, ''))).toMatch(/RECEIPT.*\x88\x02\x03\xe8<closed>$/s);
  expect(bodies(await (await connect()).send([subscribe('/queue/q')]))).toEqual(['a']);

  expect(await faulty(webSocketFrame(0x81, Buffer.alloc(300_000, 0xff), 300_001))).toBe('');
  expect(requests.bytes).toBeGreaterThanOrEqual(300_000);
  expect(await faulty([0xff])).toMatch(/^\x88.\x03\xef.*UTF-8.*<closed>$/s);
  expect(await stranger(UPGRADE, webSocketFrame(0x82, Buffer.alloc(300_000), 300_001))).toMatch(
    /before the login.*<closed>$/s,
  );
  expect(requests.bytes).toBe(0);
});

it("lists a connection's subscriptions, and requeues its messages when an operator closes it", async () => {
  const { cluster, connect } = await start(1);
  const client = await connect(1, { 'client-id': 'mailer' });
  await client.send([send('/queue/q', 'a'), subscribe('/queue/q', { id: 's', ack: 'client', 'prefetch-count': 5 })]);
  const listed = cluster
    .node(1)
    .node.clients.connections.list()
    .find(({ protocol }) => protocol === 'stomp');
  expect(listed).toMatchObject({ clientName: 'mailer', published: 1, delivered: 1 });
  expect(listed.consumers()).toEqual([{ queue: 'q', topic: 'q', tag: 's', prefetch: 5, unacknowledged: 1 }]);
  listed.close({ kind: 'operator', message: 'maintenance' });
  expect([await client.send([]), client.closed]).toMatchObject([[{ command: 'ERROR', message: 'maintenance' }], true]);
  expect(bodies(await (await connect()).send([subscribe('/queue/q')]))).toEqual(['a']);
});

it('keeps a client that sends heart-beats, and closes it after two silent intervals', async () => {
  const { connect } = await start(1);
  const client = await connect(1, { 'heart-beat': '1000,0' });
  for (let count = 0; count < 3; count += 1) expect(await client.send(['\n'], 1900)).toEqual([]);
  expect(await client.send([], 1200)).toMatchObject([{ message: 'no frame or heart-beat for 2000 ms' }]);
});

it('counts transactions as decoded, and frees them however they end', async () => {
  const { cluster, connect } = await start(1, SMALL);
  const { sessions } = cluster.node(1).node.clients;
  const transaction = { transaction: 't' };
  const heavy = send('/queue/q', '', {
    ...transaction,
    ...Object.fromEntries(Array.from({ length: 900 }, (_, at) => [`h${at}`, ''])),
  });
  const client = await connect();
  for (const end of ['ABORT', 'COMMIT']) {
    await client.send([frameOf('BEGIN', transaction), heavy]);
    expect(sessions.bytes).toBeGreaterThan(100_000);
    await client.send([frameOf(end, transaction)]);
    expect(sessions.bytes).toBe(0);
  }
  // They are 0.8 MB on the wire.
  expect(await client.send([frameOf('BEGIN', transaction), heavy.repeat(150)])).toMatchObject([NO_MEMORY]);
  expect(sessions.bytes).toBe(0);
});

it('charges a long client-id, and shows only its start', async () => {
  const { cluster, connect } = await start(1, SMALL);
  const { sessions, connections } = cluster.node(1).node.clients;
  const long = { 'client-id': 'x'.repeat(60_000) };
  const client = await connect(1, long);
  expect(sessions.bytes).toBeGreaterThan(120_000);
  expect(connections.list().find(({ protocol }) => protocol === 'stomp').clientName).toBe('x'.repeat(255));
  await client.send([frameOf('DISCONNECT')]);
  expect(sessions.bytes).toBe(0);
  for (const name of ['a', 'b']) sessions.resize(`User:${name}`, 0, (16 << 20) + (32 << 10));
  expect((await connect(1, long)).greeting).toMatchObject(NO_MEMORY);
  expect((await connect(1, { 'client-id': 'x'.repeat(255) })).greeting.command).toBe('CONNECTED');
});

it('serves an ordinary client when session memory is full, and refuses or slows one that wants more', async () => {
  const { cluster, connect } = await start(1, SMALL);
  for (const name of ['a', 'b'])
    cluster.node(1).node.clients.sessions.resize(`User:${name}`, 0, (16 << 20) + (32 << 10));
  const client = await connect();
  const held = await client.send([send('/queue/q', 'a').repeat(100), subscribe('/queue/q', { ack: 'client' })]);
  expect([held.length, await client.send([send('/queue/q', 'b')])]).toEqual([100, []]);
  expect(bodies(await client.send([frameOf('ACK', { id: held.at(-1).ack })]))).toEqual(['b']);
  expect(await client.send([1, 2, 3, 4].map((id) => subscribe('/queue/q', { id })))).toMatchObject([NO_MEMORY]);
});
