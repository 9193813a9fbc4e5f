/** The admin port of a simulated node, with the HTTP API. Requests arrive on the streams of `framed-streams.ts`. */
import { adminPort } from '../../src/node/admin-port.ts';
import type { ClusterNode } from '../../src/node/cluster-node.ts';
import type { Http2Stream, HttpAnswerer } from '../../src/platform/ports/index.ts';
import * as api from '../../src/protocols/http/api/index.ts';
import { framedHttp2 } from './framed-streams.ts';
import { HTTP_PORT } from './http-client.ts';

export function adminAnswerer(node: ClusterNode): HttpAnswerer {
  return adminPort(node, {
    isReady: () => true,
    openFileLimit: () => 65_536,
    faultController: null,
    loadApi: () => Promise.resolve(api),
    readConsoleFile: (name) => Promise.resolve(Buffer.from(name)),
  });
}

export async function serveHttp(node: ClusterNode): Promise<void> {
  const answerer = adminAnswerer(node);
  await node.options.ports.network.listen('0.0.0.0', HTTP_PORT, (connection) =>
    framedHttp2.serve(connection, {
      streamsMax: Infinity,
      selfSignedTls: false,
      onStream: (stream) => void answer(answerer, stream, connection.remote),
      onError: () => connection.destroy(),
    }),
  );
}

async function answer(answerer: HttpAnswerer, stream: Http2Stream, remote: string): Promise<void> {
  const { ':method': method = '', ':path': target = '', ...headers } = stream.headers as Record<string, string>;
  let isGone = false;
  const received = new Promise<Buffer | null>((resolve) => {
    const chunks: Buffer[] = [];
    stream.onClose(() => {
      isGone = true;
      resolve(null);
    });
    stream.read(
      (chunk) => chunks.push(chunk),
      () => resolve(Buffer.concat(chunks)),
    );
  });
  const readBody = (bytesMax: number): Promise<Buffer | null> =>
    received.then((bytes) => (bytes !== null && bytes.length <= bytesMax ? bytes : null));
  const { status, body } = await answerer({ method, target, remote, headers, readBody, isGone: () => isGone });
  const write = (chunk: string | Uint8Array): Promise<boolean> =>
    new Promise((resolve) => stream.write(Buffer.from(chunk), () => resolve(!isGone)));
  stream.respond({ ':status': String(status) });
  if (typeof body === 'function') await body(write);
  else void write(body);
  stream.end({});
}
