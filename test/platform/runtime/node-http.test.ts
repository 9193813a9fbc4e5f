/** The server of the admin port: on loopback, asked with node:http. */
import { once } from 'node:events';
import { get } from 'node:http';
import { connect, Server } from 'node:net';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { HttpRequest, Listener } from '../../../src/platform/ports/index.ts';
import { ListenError } from '../../../src/platform/ports/index.ts';
import { NodeHttp } from '../../../src/platform/runtime/index.ts';

let listener: Listener | null = null;
afterEach(async () => {
  await listener?.close();
  listener = null;
});

function ask(port: number, path: string): Promise<{ readonly status: number | undefined; readonly body: string }> {
  return new Promise((resolve, reject) => {
    get({ port, path, host: '127.0.0.1', agent: false }, (response) => {
      let body = '';
      response.on('data', (chunk: Buffer) => (body += chunk.toString()));
      response.on('end', () => resolve({ status: response.statusCode, body }));
    }).on('error', reject);
  });
}

describe('NodeHttp', () => {
  it('gives an IPv4 client of a listener on :: its plain address', async () => {
    listener = await new NodeHttp().listen('::', 0, ({ remote }) => ({
      status: 200,
      contentType: 'text/plain',
      body: remote,
    }));
    expect((await ask(listener.port, '/')).body).toMatch(/^127\.0\.0\.1:\d+$/);
  });

  it('loads node:http at the first connection and answers it and the next one', async () => {
    const asked: HttpRequest[] = [];
    listener = await new NodeHttp().listen('127.0.0.1', 0, (request) => {
      asked.push(request);
      return { status: 404, contentType: 'text/plain', body: 'nö\n' };
    });
    expect(await ask(listener.port, '/a?b')).toEqual({ status: 404, body: 'nö\n' });
    expect(await ask(listener.port, '/c')).toEqual({ status: 404, body: 'nö\n' });
    expect(asked).toMatchObject([
      {
        method: 'GET',
        target: '/a?b',
        headers: { host: `127.0.0.1:${listener.port}` },
        remote: expect.stringMatching(/^127.0.0.1:/),
      },
      {
        method: 'GET',
        target: '/c',
        headers: { host: `127.0.0.1:${listener.port}` },
        remote: expect.stringMatching(/^127.0.0.1:/),
      },
    ]);
  });

  it('a port in use is refused with its address', async () => {
    listener = await new NodeHttp().listen('127.0.0.1', 0, () => ({
      status: 200,
      contentType: 'text/plain',
      body: '',
    }));
    const again = new NodeHttp().listen('127.0.0.1', listener.port, () => ({
      status: 200,
      contentType: 'a/b',
      body: '',
    }));
    await expect(again).rejects.toMatchObject({ kind: 'in-use', address: `127.0.0.1:${listener.port}` });
    await expect(again).rejects.toBeInstanceOf(ListenError);
  });

  it('a connection that asks nothing is ended, and does not keep others out for ever', async () => {
    listener = await new NodeHttp(50).listen('127.0.0.1', 0, () => ({ status: 200, contentType: 'a/b', body: '' }));
    const silent = connect(listener.port, '127.0.0.1');
    silent.resume();
    await new Promise((resolve) => silent.on('close', resolve));
  });

  it('limits the time for a body, without the time in which the node does not read it', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    // Time passes only here.
    const sleep = async () => {
      await new Promise(setImmediate);
      vi.advanceTimersByTime(30_000);
    };
    listener = await new NodeHttp().listen('127.0.0.1', 0, async ({ target, readBody }) => {
      if (target === '/late') await sleep();
      if (target === '/stalled') void sleep();
      const body = await readBody(1 << 20, (bytes) => (target === '/paused' && bytes < 70_000 ? sleep() : null));
      return { status: 200, contentType: 'a/b', body: `read ${body?.length}` };
    });
    const post = async (path: string, sent: number): Promise<string | undefined> => {
      const socket = connect(listener.port, '127.0.0.1');
      socket.write(
        `POST ${path} HTTP/1.1\r\nhost: a\r\nconnection: close\r\ncontent-length: 500000\r\n\r\n${'x'.repeat(sent)}`,
      );
      return /read \d+/.exec((await socket.toArray()).join(''))?.[0];
    };
    const results = [await post('/late', 500_000), await post('/paused', 500_000), await post('/stalled', 10)];
    expect(results).toEqual(['read 500000', 'read 500000', undefined]);
  });

  it('goes on after connections that the process had no file handle for', async () => {
    const listening = vi.spyOn(Server.prototype, 'listen');
    listener = await new NodeHttp().listen('127.0.0.1', 0, () => ({ status: 200, contentType: 'a/b', body: 'x' }));
    const [server] = listening.mock.contexts;
    listening.mockRestore();
    if (!(server instanceof Server)) throw new Error('nobody listens');
    for (let time = 0; time < 2; time += 1) server.emit('error', new Error('accept EMFILE'));
    expect((await ask(listener.port, '/')).body).toBe('x');
  });

  it('close ends idle connections and frees the port', async () => {
    const { port, close } = await new NodeHttp().listen('127.0.0.1', 0, () => ({
      status: 200,
      contentType: 'a/b',
      body: '',
    }));
    await ask(port, '/');
    const idle = connect(port, '127.0.0.1');
    await once(idle, 'connect');
    const ended = once(idle.resume(), 'close');
    await close();
    await ended;
    // Not by listening there again: the port is anybody's at once.
    await expect(ask(port, '/')).rejects.toThrow('ECONNREFUSED');
  });
});
