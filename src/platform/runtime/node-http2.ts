/**
 * The real `Http2` port: node:http2 on top of a `Connection`, so that listeners, connection limits and TLS work as for every other
 * protocol. Loaded only by nodes that serve gRPC.
 */
import { performServerHandshake } from 'node:http2';
import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import { Duplex } from 'node:stream';
import { createServer } from 'node:tls';
import { isTlsHandshake } from '../ports/index.ts';
import type { Connection, ConnectionHandler, Http2, Http2Options, Http2Stream } from '../ports/index.ts';
import type { KeyedCertificate } from './issue.ts';
import { describeTlsError } from './socket-security.ts';

const TLS_HEADER_BYTES = 3;
const HEADER_BYTES_MAX = 16 << 10;
const CONNECTION_WINDOW_BYTES = 4 << 20;
/** Includes unsent responses, which the protocol limits with an error that its clients understand. */
const SESSION_MEGABYTES_MAX = 512;

function streamOf(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): Http2Stream {
  const isOpen = (): boolean => !stream.destroyed && !stream.closed && !stream.writableEnded;
  // A reset by the client. `close` follows.
  stream.on('error', () => stream.destroy());
  return {
    headers,
    read: (onData, onEnd) => {
      // A reset ends the body too.
      const ended = (): void => (isOpen() ? onEnd() : undefined);
      if (stream.readableEnded) ended();
      else stream.on('data', onData).on('end', ended);
    },
    respond: (fields) => {
      if (isOpen()) stream.respond(fields, { waitForTrailers: true });
    },
    write: (chunk, written) => void (isOpen() ? stream.write(chunk, () => written()) : written()),
    end: (trailers) => {
      if (!isOpen()) return;
      stream.once('wantTrailers', () => stream.sendTrailers(trailers));
      stream.removeAllListeners('data').resume().end();
    },
    onClose: (listener) => void stream.once('close', listener),
  };
}

class Http2Connection implements ConnectionHandler {
  readonly #connection: Connection;
  readonly #options: Http2Options;
  readonly #selfSigned: () => Promise<KeyedCertificate>;
  readonly #socket: Duplex;
  /** Null once it is known whether the client speaks TLS. */
  #first: Buffer | null = Buffer.alloc(0);
  #session: ServerHttp2Session | null = null;
  #drained: (() => void) | null = null;

  constructor(connection: Connection, options: Http2Options, selfSigned: () => Promise<KeyedCertificate>) {
    this.#connection = connection;
    this.#options = options;
    this.#selfSigned = selfSigned;
    this.#socket = new Duplex({
      readableHighWaterMark: 64 << 10,
      writableHighWaterMark: 1 << 20,
      read: () => connection.resume(),
      writev: (chunks, done) => {
        if (connection.write(chunks.map(({ chunk }) => chunk as Buffer))) done();
        else this.#drained = done;
      },
      final: (done) => {
        connection.end();
        done();
      },
      destroy: (_error, done) => {
        connection.end();
        done(null);
      },
    });
  }

  onData(chunk: Buffer): void {
    if (this.#socket.destroyed) return;
    if (!this.#socket.push(chunk)) this.#connection.pause();
    if (this.#first === null) return;
    this.#first = Buffer.concat([this.#first, chunk.subarray(0, TLS_HEADER_BYTES)]);
    if (this.#first.length < TLS_HEADER_BYTES) return;
    const isTls = this.#options.selfSignedTls && isTlsHandshake(this.#first);
    this.#first = null;
    if (isTls)
      this.#selfSigned().then(
        (certificate) => this.#startTls(certificate),
        (error: unknown) => this.#fail(`cannot create a self-signed certificate: ${String(error)}`),
      );
    else this.#start(this.#socket);
  }

  onDrain(): void {
    const drained = this.#drained;
    this.#drained = null;
    drained?.();
  }

  onClose(): void {
    this.onDrain();
    this.#session?.destroy();
    this.#socket.destroy();
  }

  #startTls(certificate: KeyedCertificate): void {
    if (this.#socket.destroyed) return;
    // It never listens. A TLSSocket that no server has created stays "connecting" for node:http2.
    createServer({ ...certificate, minVersion: 'TLSv1.2', ALPNProtocols: ['h2'] }, (secure) => this.#start(secure))
      .on('tlsClientError', (error) => this.#fail(describeTlsError(error)))
      .emit('connection', this.#socket);
  }

  #start(socket: Duplex): void {
    const session = performServerHandshake(socket, {
      maxSessionMemory: SESSION_MEGABYTES_MAX,
      settings: { maxConcurrentStreams: this.#options.streamsMax, maxHeaderListSize: HEADER_BYTES_MAX },
    });
    this.#session = session;
    session.once('connect', () =>
      session.destroyed ? undefined : session.setLocalWindowSize(CONNECTION_WINDOW_BYTES),
    );
    session.on('stream', (stream, headers) => this.#options.onStream(streamOf(stream, headers)));
    session.on('error', (error: Error) => this.#options.onError(error.message));
    session.on('close', () => this.#connection.end());
  }

  #fail(reason: string): void {
    if (!this.#socket.destroyed) this.#options.onError(reason);
    this.#connection.end();
  }
}

async function selfSignedCertificate(): Promise<KeyedCertificate> {
  const { createAuthority, issueCertificate } = await import('./issue.ts');
  const request = { commonName: 'flotilla', hosts: ['localhost'], days: 3650 };
  return issueCertificate(await createAuthority(), request);
}

export class NodeHttp2 implements Http2 {
  /** Created for the first client that needs it, and never stored. */
  #selfSigned: Promise<KeyedCertificate> | null = null;

  serve(connection: Connection, options: Http2Options): ConnectionHandler {
    return new Http2Connection(connection, options, () => (this.#selfSigned ??= selfSignedCertificate()));
  }
}
