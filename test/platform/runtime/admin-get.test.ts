/** Questions to admin servers over real sockets. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { adminClient } from '../../../src/cli/admin-get.ts';
import { EXIT } from '../../../src/cli/exit-code.ts';

it('closing ends a request that a silent node has not answered', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const ask = adminClient(3_600_000);
  const response = ask(`127.0.0.1:${(server.address() as AddressInfo).port}`, '/v1/status');
  const [socket] = await once(server, 'connection');
  ask.close();
  await expect(response).rejects.toThrow('the request was cancelled');
  socket.destroy();
  server.close();
});

it('a node that dies while it answers cannot be reached', async () => {
  const server = createServer((socket) => {
    socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\n{"half":'));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await expect(adminClient(2000)(`127.0.0.1:${port}`, '/v1/status')).rejects.toMatchObject({
    exitCode: EXIT.unreachable,
    message: `cannot reach the admin server at 127.0.0.1:${port}: aborted`,
  });
  server.close();
});
