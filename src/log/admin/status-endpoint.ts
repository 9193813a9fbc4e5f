/**
 * Answers `GET /status` and `GET /metrics` on the peer port, so that the CLI and Prometheus need no second port. It lies above
 * TLS, so the same certificates are required. No peer frame begins with `GET `: as a length, that exceeds the handshake limit.
 * The same holds for the prefaces of a heartbeat thread and of a remote client. The latter is all that a client's certificate may send.
 */
import { millis } from '../../../raft/index.ts';
import { PROMETHEUS_TYPE } from '../../platform/metrics/index.ts';
import type { Clock, Connection, ConnectionHandler, Network } from '../../platform/ports/index.ts';

export const CLIENT_PREFACE = 'FLOG';
export const HEARTBEAT_PREFACE = 'BEAT';
const GET = 'GET ';
const REQUEST_BYTES_MAX = 8192;
const CONNECTIONS_MAX = 64;
/** From accepting a connection until it is known to be a peer's, or closed. */
const DEADLINE = millis(5000);

export interface StatusPages {
  status(): unknown;
  metrics(): string;
}

/** Until `onAdmitted`, the connection has this endpoint's deadline and limit. */
export type AcceptClient = (connection: Connection, onAdmitted: () => void) => ConnectionHandler;

function response(status: string, type: string, body: string): Buffer {
  const headers = `content-type: ${type}\r\ncontent-length: ${Buffer.byteLength(body)}\r\nconnection: close`;
  return Buffer.from(`HTTP/1.1 ${status}\r\n${headers}\r\n\r\n${body}`);
}

function respond(request: string, pages: StatusPages): Buffer {
  if (request.length > REQUEST_BYTES_MAX)
    return response(
      '431 Request Header Fields Too Large',
      'text/plain',
      `the request exceeds ${REQUEST_BYTES_MAX} bytes\n`,
    );
  const [, path] = request.split(/[ ?]/, 2);
  if (path === '/status') return response('200 OK', 'application/json', `${JSON.stringify(pages.status())}\n`);
  if (path === '/metrics') return response('200 OK', PROMETHEUS_TYPE, pages.metrics());
  return response(
    '404 Not Found',
    'text/plain',
    'this is the port of an embedded log: it serves /status and /metrics\n',
  );
}

export function withStatusEndpoint(
  network: Network,
  clock: Clock,
  pages: StatusPages,
  acceptClient: AcceptClient,
  acceptHeartbeats: AcceptClient,
): Network {
  return {
    connect: (...args) => network.connect(...args),
    async listen(host, port, acceptPeer) {
      /** Those that are not a peer's, oldest first. */
      const open = new Set<Connection>();
      const accept = (connection: Connection): ConnectionHandler => {
        // Dropping the oldest keeps idle connections from locking peers out.
        const [oldest] = open;
        if (oldest !== undefined && open.size >= CONNECTIONS_MAX) {
          open.delete(oldest);
          oldest.destroy();
        }
        open.add(connection);
        const deadline = clock.setTimer(DEADLINE, () => connection.destroy());
        const release = (): void => {
          deadline.cancel();
          open.delete(connection);
        };
        const toPeer = (): ConnectionHandler => {
          release();
          return acceptPeer(connection);
        };
        return dispatch(
          connection,
          pages,
          toPeer,
          () => acceptClient(connection, release),
          () => acceptHeartbeats(connection, release),
          release,
        );
      };
      const listener = await network.listen(host, port, accept);
      return {
        port: listener.port,
        close() {
          for (const connection of open) connection.destroy();
          return listener.close();
        },
      };
    },
  };
}

/** Reads until the first bytes show who is calling. */
function dispatch(
  connection: Connection,
  pages: StatusPages,
  toPeer: () => ConnectionHandler,
  toClient: () => ConnectionHandler,
  toHeartbeats: () => ConnectionHandler,
  onClose: () => void,
): ConnectionHandler {
  let peer: ConnectionHandler | null = null;
  /** Null once the response is written. */
  let received: Buffer | null = Buffer.alloc(0);
  return {
    onData(chunk) {
      if (peer !== null) return peer.onData(chunk);
      if (received === null) return;
      const bytes = Buffer.concat([received, chunk]);
      const text = bytes.toString('latin1', 0, REQUEST_BYTES_MAX + 1);
      received = null;
      if (text.startsWith(CLIENT_PREFACE)) {
        peer = toClient();
        peer.onData(bytes.subarray(CLIENT_PREFACE.length));
      } else if (CLIENT_PREFACE.startsWith(text)) received = bytes;
      else if (connection.isClientOnly === true) connection.destroy();
      else if (text.startsWith(HEARTBEAT_PREFACE)) {
        peer = toHeartbeats();
        peer.onData(bytes.subarray(HEARTBEAT_PREFACE.length));
      } else if (HEARTBEAT_PREFACE.startsWith(text)) received = bytes;
      else if (!GET.startsWith(text.slice(0, GET.length))) {
        peer = toPeer();
        peer.onData(bytes);
      } else if (text.length > REQUEST_BYTES_MAX || text.includes('\r\n\r\n')) {
        connection.write([respond(text, pages)]);
        connection.end();
      } else received = bytes;
    },
    onDrain: () => peer?.onDrain(),
    onClose(reason, tlsFailure) {
      onClose();
      peer?.onClose(reason, tlsFailure);
    },
  };
}
