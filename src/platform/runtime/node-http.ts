/**
 * The real `HttpPort`: node:http behind a plain listener.
 *
 *   node:net listens at once ── first connection ──▶ node:http is loaded and given this connection and all later ones
 *
 * node:http costs 9 ms and 2 MiB, which nobody who never asks has to pay, least of all the start of a node.
 */
import { createServer as createListener } from 'node:net';
import type { Socket } from 'node:net';
import type { Server } from 'node:http';
import type {
  BodyProgress,
  CertificateSubject,
  HttpAnswerer,
  HttpListener,
  HttpPort,
  HttpRequest,
} from '../ports/index.ts';
import { listenError } from './node-network.ts';
import { acceptorOf } from './socket-security.ts';
import type { SocketSecurity } from './socket-security.ts';
import { readBody, sendAnswer } from './http-bodies.ts';
import { HttpConnections } from './http-connections.ts';
import { formatAddress } from '../ports/index.ts';

const REQUEST_TIMEOUT_MS = 10_000;

type Client = Pick<HttpRequest, 'socket' | 'certificateSubject' | 'remote'>;

function clientOf(socket: Socket, subject: CertificateSubject | null): Client {
  return {
    certificateSubject: subject ?? undefined,
    remote: formatAddress({ host: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 }),
    socket: {
      get bytesIn() {
        return socket.bytesRead;
      },
      get bytesOut() {
        return socket.bytesWritten;
      },
      destroy: () => void socket.destroy(),
      onClose: (listener) => void (socket.destroyed ? setImmediate(listener) : socket.once('close', listener)),
    },
  };
}

async function makeServer(
  answer: HttpAnswerer,
  requestMs: number,
  clients: WeakMap<Socket, Client>,
  connections: HttpConnections,
): Promise<Server> {
  const { createServer } = await import('node:http');
  const options = {
    requestTimeout: requestMs,
    headersTimeout: requestMs,
    connectionsCheckingInterval: Math.ceil(requestMs / 4),
    maxHeaderSize: 8192,
  };
  const server = createServer(options, (request, response) => {
    const finished = connections.beginRequest(request.socket);
    const client = clients.get(request.socket);
    if (finished === null || client === undefined) return;
    const asked = {
      method: request.method ?? '',
      target: request.url ?? '',
      ...client,
      headers: Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, String(value)])),
      readBody: (bytesMax: number, onProgress?: BodyProgress) => readBody(request, bytesMax, onProgress),
      isGone: () => request.socket.destroyed,
    };
    void Promise.resolve(answer(asked))
      .then((answered) => sendAnswer(request, response, answered))
      .then(finished);
  });
  // It listens to nothing itself, and looks for requests that take too long from this event on.
  server.emit('listening');
  return server;
}

export class NodeHttp implements HttpPort {
  readonly #requestMs: number;
  readonly #security: SocketSecurity;

  /** @param requestMs a connection has to bring a whole request within so many milliseconds */
  constructor(requestMs = REQUEST_TIMEOUT_MS, security: SocketSecurity = {}) {
    this.#security = security;
    this.#requestMs = requestMs;
  }

  listen(host: string, port: number, answer: HttpAnswerer): Promise<HttpListener> {
    let loading: Promise<Server> | null = null;
    const connections = new HttpConnections();
    const clients = new WeakMap<Socket, Client>();
    const take = (socket: Socket, subject: CertificateSubject | null): void => {
      clients.set(socket, clientOf(socket, subject));
      connections.add(socket);
      socket.on('error', () => socket.destroy());
      loading ??= makeServer(answer, this.#requestMs, clients, connections);
      loading.then(
        (server) => socket.destroyed || server.emit('connection', socket),
        // No file handle is left to load it with: the next connection tries again.
        () => {
          loading = null;
          socket.destroy();
        },
      );
    };
    return new Promise((resolve, reject) => {
      const acceptor = acceptorOf(this.#security, take);
      const listener = createListener((socket) => acceptor.take(socket));
      listener.once('error', (error) => reject(listenError(error, `${host}:${port}`)));
      listener.listen({ host, port }, () => {
        // Connections that there was no file handle for are lost, the listener lives on.
        listener.on('error', () => undefined);
        const address = listener.address();
        const close = (): Promise<void> => {
          connections.closeAll();
          listener.close();
          acceptor.close();
          loading?.then(
            (server) => server.close(),
            () => undefined,
          );
          return Promise.resolve();
        };
        resolve({ port: address !== null && typeof address === 'object' ? address.port : port, close });
      });
    });
  }
}
