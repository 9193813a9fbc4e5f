/** Idle and pipelining clients cannot exhaust the real HTTP port. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { NodeHttp } from '../../../src/platform/runtime/index.ts';

const OK = { status: 200, contentType: 'text/plain', body: 'ok' };

async function listen(answer) {
  const { port, close } = await new NodeHttp(600_000).listen('127.0.0.1', 0, answer);
  onTestFinished(close);
  return port;
}

it.each(['', 'GET /healthz HTTP/1.1\r\nhost'])(
  'answers HTTP beside 150 connections that stall after %j',
  async (sent) => {
    let finish = null;
    const port = await listen(({ target }) => (target === '/slow' ? new Promise((resolve) => (finish = resolve)) : OK));
    const slow = fetch(`http://127.0.0.1:${port}/slow`);
    await expect.poll(() => finish, { timeout: 20_000 }).not.toBeNull();
    const sockets = Array.from({ length: 150 }, () => connect(port, '127.0.0.1').resume());
    await Promise.all(
      sockets.map((socket) =>
        once(socket, 'connect').then(() => socket.on('error', () => socket.destroy()).write(sent)),
      ),
    );
    expect((await fetch(`http://127.0.0.1:${port}/healthz`)).status).toBe(200);
    finish(OK);
    expect((await slow).status).toBe(200);
    await expect.poll(() => sockets.filter(({ closed }) => !closed).length, { timeout: 20_000 }).toBeLessThan(100);
  },
);

it('closes an HTTP connection that pipelines without limit', async () => {
  const started = [];
  const socket = connect(await listen(() => new Promise((resolve) => started.push(resolve))), '127.0.0.1').resume();
  socket.on('error', () => socket.destroy()).write('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n'.repeat(500));
  await new Promise((resolve) => socket.on('close', resolve));
  expect(started).toHaveLength(32);
});

it('pauses a body on request, and reports the traffic and the end of the connection', async () => {
  const BYTES = 8 << 20;
  const seen = { progress: [], resume: null, socket: null, events: [] };
  const port = await listen(async ({ socket, readBody }) => {
    seen.socket = socket;
    socket.onClose(() => seen.events.push('closed'));
    const pauseOnce = (bytes) =>
      seen.progress.push(bytes) > 1 ? null : new Promise((resolve) => (seen.resume = resolve));
    const { length } = await readBody(BYTES, pauseOnce);
    return { ...OK, body: String(length), onSent: () => seen.events.push('sent') };
  });
  const response = fetch(`http://127.0.0.1:${port}/`, { method: 'POST', body: Buffer.alloc(BYTES) });
  await expect.poll(() => seen.resume, { timeout: 20_000 }).not.toBeNull();
  expect([seen.progress.length, seen.socket.bytesIn < BYTES / 8]).toEqual([1, true]);
  seen.resume();
  expect(await (await response).text()).toBe(String(BYTES));
  expect([seen.socket.bytesIn > BYTES, seen.socket.bytesOut > 0]).toEqual([true, true]);
  seen.socket.destroy();
  await expect.poll(() => seen.events, { timeout: 20_000 }).toEqual(['sent', 'closed']);
});
