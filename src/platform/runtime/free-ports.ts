/**
 * Ports on the loopback that nobody listens on, below those that the system gives to connections: a port of a node that is
 * down for a while must still be free when it comes back.
 */
import { createServer } from 'node:net';
import type { Server } from 'node:net';

export const LOWEST = 12_000;
export const HIGHEST = 24_000;

/** Null: the port cannot be used. */
export function tryListen(port: number, host: string): Promise<Server | null> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.on('error', () => resolve(null));
    server.listen({ port, host, exclusive: true }, () => resolve(server));
  });
}

export async function isFree(port: number, host: string): Promise<boolean> {
  const server = await tryListen(port, host);
  return server !== null && new Promise((resolve) => server.close(() => resolve(true)));
}
