/** Reads request bodies up to a limit, and writes whole or streamed responses, for `node-http.ts`. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { BodyProgress, HttpAnswer } from '../ports/index.ts';

/** A stream is closed when its client has taken nothing for this long. */
const STALL_MS = 30_000;
/** A whole response gets that time, and more for its size at this rate. */
const BYTES_PER_MS = 32;

/** Closes the connection if the body is incomplete after being read for `limitMs`. node:http would also count the pauses. */
export function limitBodyTime(request: IncomingMessage, limitMs: number): void {
  let checks = 0;
  const timer = setInterval(() => {
    if (request.complete || request.socket.destroyed) clearInterval(timer);
    else if (request.readableFlowing === true && (checks += 1) > 4) request.socket.destroy();
  }, limitMs / 4).unref();
  request.once('end', () => clearInterval(timer));
}

export function readBody(
  request: IncomingMessage,
  bytesMax: number,
  onProgress?: BodyProgress,
): Promise<Uint8Array | null> {
  if (request.destroyed || Number(request.headers['content-length'] ?? 0) > bytesMax) return Promise.resolve(null);
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let size = 0;
    request.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size > bytesMax) {
        chunks.length = 0;
        return resolve(null);
      }
      chunks.push(chunk);
      const room = onProgress?.(size);
      if (room == null) return;
      request.pause();
      void room.then(() => request.resume());
    });
    request.on('end', () => resolve(Buffer.concat(chunks.splice(0))));
    request.on('close', () => resolve(null));
  });
}

export async function sendAnswer(
  request: IncomingMessage,
  response: ServerResponse,
  { status, contentType, body, headers, onSent }: HttpAnswer,
): Promise<void> {
  const isHead = request.method === 'HEAD';
  request.resume();
  response.writeHead(status, {
    'content-type': contentType,
    ...(typeof body !== 'function' && { 'content-length': Buffer.byteLength(body) }),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    ...headers,
  });
  if (typeof body === 'function')
    await body((text) => (isHead ? Promise.resolve(false) : write(request, response, text)));
  const rest = typeof body === 'function' || isHead ? '' : body;
  response.end(rest, onSent);
  const watch = (): void => {
    if (request.socket.destroyed) return;
    const timer = setTimeout(() => request.socket.destroy(), STALL_MS + rest.length / BYTES_PER_MS).unref();
    response.once('close', () => clearTimeout(timer));
  };
  // A pipelined response gets the socket when those before it are sent.
  if (response.socket === null) response.once('socket', watch);
  else watch();
}

async function write({ socket }: IncomingMessage, response: ServerResponse, text: string): Promise<boolean> {
  if (socket.destroyed) return false;
  if (response.write(text)) return true;
  await new Promise<void>((resolve) => {
    const timer = setTimeout(() => socket.destroy(), STALL_MS);
    const done = (): void => {
      clearTimeout(timer);
      response.off('drain', done);
      socket.off('close', done);
      resolve();
    };
    response.on('drain', done);
    socket.on('close', done);
  });
  return !socket.destroyed;
}
