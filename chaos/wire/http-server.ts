/** The admin port of a simulated node, with the HTTP API. Requests arrive on the streams of `framed-streams.ts`. */
import { httpPorts } from '../../src/node/admin-port.ts';
import type { ClusterNode } from '../../src/node/cluster-node.ts';
import type {
  BodyProgress,
  Connection,
  Http2Stream,
  HttpAnswerer,
  HttpSocket,
} from '../../src/platform/ports/index.ts';
import * as api from '../../src/protocols/http/api/index.ts';
import type { HttpPorts } from '../../src/protocols/http/index.ts';
import { framedHttp2 } from './framed-streams.ts';
import { HTTP_PORT } from './http-client.ts';

export function adminAnswerer(node: ClusterNode): HttpAnswerer {
  return httpAnswerers(node).admin;
}

export function httpAnswerers(node: ClusterNode): HttpPorts {
  return httpPorts(node, {
    isReady: () => true,
    openFileLimit: () => 65_536,
    faultController: null,
    loadApi: () => Promise.resolve(api),
    readConsoleFile: (name) => Promise.resolve(Buffer.from(name)),
  });
}

/** The pseudo-header `:port` selects the management API or the schema registry. */
export async function serveHttp(node: ClusterNode): Promise<void> {
  const answerers = httpAnswerers(node);
  await node.options.ports.network.listen('0.0.0.0', HTTP_PORT, (connection) => {
    const closeListeners: (() => void)[] = [];
    const socket = {
      bytesIn: 0,
      bytesOut: 0,
      destroy: () => connection.destroy(),
      onClose: (listener: () => void) => void closeListeners.push(listener),
    };
    const streams = framedHttp2.serve(connection, {
      streamsMax: Infinity,
      selfSignedTls: false,
      onStream: (stream) => void answer(answerers, stream, connection, socket),
      onError: () => connection.destroy(),
    });
    return {
      onData(chunk) {
        socket.bytesIn += chunk.length;
        streams.onData(chunk);
      },
      onDrain: () => undefined,
      onClose(reason) {
        streams.onClose(reason);
        for (const listener of closeListeners) listener();
      },
    };
  });
}

/** The streams have no flow control, so a body that must wait pauses the whole connection. */
async function answer(
  answerers: HttpPorts,
  stream: Http2Stream,
  connection: Connection,
  socket: HttpSocket & { bytesOut: number },
): Promise<void> {
  const {
    ':method': method = '',
    ':path': target = '',
    ':port': port = 'admin',
    ...headers
  } = stream.headers as Record<string, string>;
  let isGone = false;
  stream.onClose(() => (isGone = true));
  const readBody = (bytesMax: number, onProgress?: BodyProgress): Promise<Buffer | null> =>
    new Promise((resolve) => {
      const chunks: Buffer[] = [];
      let size = 0;
      stream.onClose(() => resolve(null));
      const onData = (chunk: Buffer): void => {
        size += chunk.length;
        if (size > bytesMax) return resolve(null);
        chunks.push(chunk);
        const room = onProgress?.(size);
        if (room == null) return;
        connection.pause();
        void room.then(() => connection.resume());
      };
      stream.read(onData, () => {
        connection.resume();
        resolve(Buffer.concat(chunks));
      });
    });
  const request = { method, target, remote: connection.remote, socket, headers, readBody, isGone: () => isGone };
  const { status, body, onSent } = await answerers[port as keyof HttpPorts](request);
  const write = (chunk: string | Uint8Array): Promise<boolean> => {
    socket.bytesOut += chunk.length;
    return new Promise((resolve) => stream.write(Buffer.from(chunk), () => resolve(!isGone)));
  };
  stream.respond({ ':status': String(status) });
  if (typeof body === 'function') await body(write);
  else void write(body).then(onSent);
  stream.end({});
}
