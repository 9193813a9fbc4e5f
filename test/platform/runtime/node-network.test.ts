/** The real network keeps the contract over loopback sockets. */
import { once } from 'node:events';
import { connect, Server, Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { NodeNetwork } from '../../../src/platform/runtime/node-network.ts';
import type { Connection, ConnectionHandler } from '../../../src/platform/ports/index.ts';
import { temporaryRig } from '../../storage/temporary-rig.ts';
import { networkContract } from './network-contract.ts';

const network = new NodeNetwork((message) => {
  throw new Error(message);
});

networkContract('loopback sockets', () => temporaryRig(network));

test('an address that is not ours can not be listened at', async () => {
  const listening = network.listen('192.0.2.1', 0, () => {
    throw new Error('nobody can have connected');
  });
  await expect(listening).rejects.toMatchObject({ name: 'ListenError', kind: 'unavailable' });
});

/** Resolves to the address that a listener on `::` sees of an IPv4 client. */
async function remoteOnAllAddresses(): Promise<string> {
  const quiet = { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined };
  const remotes: string[] = [];
  const listener = await network.listen('::', 0, (connection) => {
    remotes.push(connection.remote);
    connection.end();
    return quiet;
  });
  await once(connect(listener.port, '127.0.0.1').resume(), 'close');
  await listener.close();
  return remotes.join();
}

test('an IPv4 client of a listener on :: has its plain address', async () => {
  expect(await remoteOnAllAddresses()).toMatch(/^127\.0\.0\.1:\d+$/);
});

test(':: means IPv4 where the kernel has no IPv6, and ::1 is refused there', async () => {
  const listen = vi.spyOn(Server.prototype, 'listen');
  onTestFinished(() => listen.mockRestore());
  function refuse(this: Server): Server {
    this.emit('error', Object.assign(new Error('address family not supported'), { code: 'EAFNOSUPPORT' }));
    return this;
  }
  listen.mockImplementationOnce(refuse);
  expect(await remoteOnAllAddresses()).toMatch(/^127\.0\.0\.1:\d+$/);
  listen.mockImplementationOnce(refuse);
  await expect(network.listen('::1', 1, vi.fn())).rejects.toMatchObject({ kind: 'unavailable', address: '[::1]:1' });
});

test('what comes in over all connections is counted once, from the wish on', async () => {
  const own = new NodeNetwork(() => undefined);
  const arrivals: number[] = [];
  let told = 0;
  const open: { destroy(): void }[] = [];
  const quiet = { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined };
  const allCame = new Promise<void>((resolve) => {
    const onData = (chunk: Buffer): void => {
      arrivals.push(chunk.length);
      if (arrivals.reduce((sum, bytes) => sum + bytes, 0) === 300) resolve();
    };
    own.afterReceiving(200, () => (told += 1));
    void own
      .listen('127.0.0.1', 0, () => ({ ...quiet, onData }))
      .then((listener) => {
        for (const bytes of [150, 150]) {
          const opened = (connection: Connection): ConnectionHandler => {
            open.push(connection);
            connection.write([Buffer.alloc(bytes)]);
            return { ...quiet, onData: () => undefined };
          };
          own.connect('127.0.0.1', listener.port, opened, (reason) => expect(reason).toBe('never'));
        }
      });
  });
  await allCame;
  expect(told).toBe(1);
  for (const each of open) each.destroy();
});

test('sentBytes shows the progress of a write that is still queued', async () => {
  const quiet = { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined };
  const BYTES = 64 << 20;
  let [writer, received]: [Connection | null, number] = [null, 0];
  const listener = await network.listen('127.0.0.1', 0, (connection) => {
    (writer = connection).write([Buffer.alloc(BYTES)]);
    return quiet;
  });
  const reader = await new Promise<Connection>((resolve, reject) => {
    const opened = (connection: Connection): ConnectionHandler => ({
      ...quiet,
      onData: (chunk) => void ((received += chunk.length) > 8 << 20 && resolve(connection)),
    });
    network.connect('127.0.0.1', listener.port, opened, reject);
  });
  expect(writer.queuedBytes).toBe(BYTES);
  expect(writer.sentBytes).toSatisfy((bytes) => bytes >= received && bytes < BYTES);
  for (const each of [reader, writer]) each.destroy();
  await listener.close();
});

test.each([
  ['a write', 40_000],
  ['a read', 5000],
])('what has arrived is handed over when %s finds a paused connection broken', async (finder, bytes) => {
  let [received, server]: [number, Connection | null] = [0, null];
  let onClose = (_reason: string): void => undefined;
  const closed = new Promise((resolve) => (onClose = resolve));
  const onData = (chunk: Buffer): boolean => (received += chunk.length) > 0;
  const listener = await network.listen('127.0.0.1', 0, (connection) => {
    (server = connection).pause();
    connection.write([Buffer.from('hello')]);
    return { onData, onLeftover: onData, onDrain: () => undefined, onClose };
  });
  const client = connect({ port: listener.port, host: '127.0.0.1', noDelay: true });
  await once(client, 'data');
  // Node itself reads ahead, up to 64 KiB. The rest stays in the kernel.
  for (const size of [bytes, bytes, 1000]) {
    await new Promise((resolve) => client.write(Buffer.alloc(size), resolve));
    for (let turn = 0; turn < 3; turn += 1) await new Promise(setImmediate);
  }
  await once(client.resetAndDestroy(), 'close');
  if (finder === 'a write') server.write([Buffer.from('blocked')]);
  expect([await closed, received]).toEqual(['reset', 2 * bytes + 1000]);
  await listener.close();
});

test('a connection that pauses during a stream leaves the rest in the kernel, and gets it all later', async () => {
  const pause = vi.spyOn(Socket.prototype, 'pause');
  onTestFinished(() => pause.mockRestore());
  const sent = Buffer.alloc(1 << 20, 'stream');
  const chunks: Buffer[] = [];
  let accepted: Connection | undefined;
  let [onPaused, onClosed] = [(): void => undefined, (): void => undefined];
  const paused = new Promise<void>((resolve) => (onPaused = resolve));
  const closed = new Promise<void>((resolve) => (onClosed = resolve));
  const listener = await network.listen('127.0.0.1', 0, (connection) => ({
    onData(chunk) {
      chunks.push(chunk);
      if (accepted !== undefined || chunk.length < 32 << 10) return;
      (accepted = connection).pause();
      onPaused();
    },
    onDrain: () => undefined,
    onClose: () => onClosed(),
  }));
  onTestFinished(() => listener.close());
  connect(listener.port, '127.0.0.1').resume().end(sent);
  await paused;
  for (let turn = 0; turn < 10; turn += 1) await new Promise(setImmediate);
  expect((pause.mock.contexts.at(-1) as Socket).readableLength).toBe(0);
  accepted?.resume();
  await closed;
  expect(Buffer.concat(chunks).equals(sent)).toBe(true);
});
