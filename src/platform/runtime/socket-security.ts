/** How TLS plugs into the real network and HTTP ports, which do not load node:tls themselves. */
import type { Socket } from 'node:net';
import type { CertificateSubject } from '../ports/index.ts';

export type AcceptSocket = (
  socket: Socket,
  certificateSubject: CertificateSubject | null,
  isClientOnly?: boolean,
) => void;

export interface SocketAcceptor {
  take(socket: Socket): void;
  /** Closes the sockets that were not passed on yet. */
  close(): void;
}

/** What is absent stays plaintext. */
export interface SocketSecurity {
  readonly acceptor?: (accept: AcceptSocket) => SocketAcceptor;
  /** Starts the handshake on a connected socket. The result emits `secureConnect` or `error`. */
  readonly handshake?: (socket: Socket, host: string) => Socket;
}

export function acceptorOf(security: SocketSecurity, accept: AcceptSocket): SocketAcceptor {
  return security.acceptor?.(accept) ?? { take: (socket) => accept(socket, null), close: () => undefined };
}

/** OpenSSL's own message is a line of codes and source paths. */
export function describeTlsError(error: Error): string {
  return 'library' in error && 'reason' in error && typeof error.reason === 'string' ? error.reason : error.message;
}
