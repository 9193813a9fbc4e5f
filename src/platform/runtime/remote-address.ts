/**
 * The address of a socket's other end. A listener on `::` sees IPv4 clients as `::ffff:10.0.0.1`, and they get their
 * plain address here.
 */
import type { Socket } from 'node:net';
import { formatAddress } from '../ports/index.ts';

/** Empty if the socket has closed. */
export function remoteHost({ remoteAddress = '' }: Socket): string {
  return remoteAddress.replace(/^::ffff:(?=\d+\.)/, '');
}

/** `host:port` */
export function remoteOf(socket: Socket): string {
  return formatAddress({ host: remoteHost(socket), port: socket.remotePort ?? 0 });
}
