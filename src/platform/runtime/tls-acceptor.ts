/**
 * The server side of TLS on one port. It takes TCP sockets and passes on those that complete a valid handshake.
 *
 * The first bytes tell TLS from plaintext, so that a port can serve both during a migration, and name the mistake otherwise.
 */
import { constants } from 'node:crypto';
import type { Socket } from 'node:net';
import { createServer, DEFAULT_CIPHERS } from 'node:tls';
import type { SecureContextOptions, Server, TLSSocket } from 'node:tls';
import { isTlsHandshake } from '../ports/index.ts';
import type { LogSink, TlsPolicy } from '../ports/index.ts';
import { remoteHost, remoteOf } from './remote-address.ts';
import type { AcceptSocket, SocketAcceptor } from './socket-security.ts';
import { describeTlsError } from './socket-security.ts';
import type { Credentials, ReloadingCredentials } from './tls-credentials.ts';
import { hasCommonName, peerNameMismatch, subjectOf } from './tls-names.ts';

const HANDSHAKES_MAX = 1024;
const LOG_WINDOW_MS = 10_000;
const LOG_LINES_MAX = 100;
const HTTP_METHOD = /^(GET|HEA|POS|PUT|DEL)/;
const USE_HTTPS = 'HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\nThis port requires TLS.\n';

export function contextOptions(credentials: Credentials, { minVersion }: TlsPolicy): SecureContextOptions {
  return {
    ...credentials,
    minVersion,
    // AES-128 is the cheapest suite. RSA key exchange has no forward secrecy.
    ciphers: `TLS_AES_128_GCM_SHA256:${DEFAULT_CIPHERS.replace('TLS_AES_128_GCM_SHA256:', '')}:!kRSA`,
    honorCipherOrder: true,
    // A resumed session would skip certificate verification, and a renegotiation could change the certificate.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
}

/** The same for a TCP socket and the TLS socket around it. */
const connectionKey = (socket: Socket): string => `${socket.localAddress} ${socket.remoteAddress} ${socket.remotePort}`;

function certificateFailure({ authorizationError }: TLSSocket): string {
  const code = String(authorizationError);
  return code === 'CERT_HAS_EXPIRED'
    ? 'the client certificate has expired'
    : `the client certificate is not trusted (${code})`;
}

export class TlsAcceptor implements SocketAcceptor {
  readonly #policy: TlsPolicy;
  readonly #credentials: ReloadingCredentials;
  readonly #log: LogSink;
  readonly #accept: AcceptSocket;
  readonly #server: Server;
  /** Oldest first. */
  readonly #handshakes = new Map<string, { readonly socket: Socket; readonly timer: NodeJS.Timeout }>();
  readonly #refused = new WeakSet<Socket>();
  readonly #logged = new Set<string>();
  #loggedSince = 0;
  #inUse: Credentials;

  constructor(policy: TlsPolicy, credentials: ReloadingCredentials, log: LogSink, accept: AcceptSocket) {
    this.#policy = policy;
    this.#credentials = credentials;
    this.#log = log;
    this.#accept = accept;
    this.#inUse = credentials.current;
    this.#server = createServer({
      ...contextOptions(this.#inUse, policy),
      ALPNProtocols: policy.alpn?.slice(),
      requestCert: policy.clientAuth !== 'none',
      rejectUnauthorized: policy.clientAuth === 'required',
      // The timer in `take` comes first: it also covers the wait for the first bytes.
      handshakeTimeout: 2 * policy.handshakeTimeoutMs,
    });
    this.#server.on('secureConnection', (socket) => this.#onSecure(socket));
    this.#server.on('tlsClientError', (error, socket) => this.#onFailure(error, socket));
  }

  take(socket: Socket): void {
    socket.on('error', () => socket.destroy());
    if (socket.remoteAddress === undefined) return void socket.destroy();
    // Dropping the oldest keeps idle connections from locking new clients out.
    const [oldest] = this.#handshakes.values();
    if (oldest !== undefined && this.#handshakes.size >= HANDSHAKES_MAX)
      this.#refuse(oldest.socket, `more than ${HANDSHAKES_MAX} handshakes in progress`);
    const { handshakeTimeoutMs } = this.#policy;
    const timer = setTimeout(
      () => this.#refuse(socket, `handshake timed out after ${handshakeTimeoutMs} ms`),
      handshakeTimeoutMs,
    );
    const key = connectionKey(socket);
    this.#handshakes.set(key, { socket, timer: timer.unref() });
    socket.once('close', () => {
      if (this.#handshakes.get(key)?.socket === socket) this.#settle(key);
    });
    this.#readHeader(socket);
  }

  close(): void {
    for (const { socket } of this.#handshakes.values()) socket.destroy();
  }

  #readHeader(socket: Socket): void {
    const onReadable = (): void => {
      const header = socket.read(3) as Buffer | null;
      if (header === null) return;
      socket.off('readable', onReadable);
      socket.unshift(header);
      if (isTlsHandshake(header)) this.#startHandshake(socket);
      else this.#onPlaintext(socket, header);
    };
    socket.on('readable', onReadable);
  }

  #onPlaintext(socket: Socket, header: Buffer): void {
    if (this.#policy.acceptsPlaintext === true) {
      this.#settle(connectionKey(socket));
      return this.#accept(socket, null);
    }
    if (HTTP_METHOD.test(header.toString('latin1'))) socket.write(USE_HTTPS);
    this.#refuse(socket, 'plaintext on a TLS port');
  }

  #startHandshake(socket: Socket): void {
    if (this.#inUse !== this.#credentials.current) {
      this.#inUse = this.#credentials.current;
      this.#server.setSecureContext(contextOptions(this.#inUse, this.#policy));
    }
    this.#server.emit('connection', socket);
  }

  #onSecure(socket: TLSSocket): void {
    socket.on('error', () => socket.destroy());
    const { peerNames, clientNames = [] } = this.#policy;
    const certificate = socket.getPeerX509Certificate();
    if (certificate !== undefined && !socket.authorized) return this.#refuse(socket, certificateFailure(socket));
    const mismatch = peerNames === undefined ? null : peerNameMismatch(certificate?.subjectAltName, peerNames);
    if (mismatch !== null && (certificate === undefined || !hasCommonName(certificate, clientNames)))
      return this.#refuse(socket, mismatch);
    this.#settle(connectionKey(socket));
    this.#accept(socket, certificate === undefined ? null : subjectOf(certificate), mismatch !== null);
  }

  #onFailure(error: NodeJS.ErrnoException, socket: TLSSocket & { readonly _parent?: Socket }): void {
    // A closed TLS socket has lost its address. The TCP socket below it, which has no public accessor, has it cached.
    const tcp = socket._parent ?? socket;
    if (this.#refused.has(tcp)) return void socket.destroy();
    if (socket.authorizationError != null) this.#logRefusal(tcp, certificateFailure(socket));
    else if (error.code !== 'ECONNRESET') this.#logRefusal(tcp, describeTlsError(error));
    else this.#logRefusal(tcp, 'the client closed during the handshake; it may not trust this certificate');
    socket.destroy();
  }

  #settle(key: string): void {
    clearTimeout(this.#handshakes.get(key)?.timer);
    this.#handshakes.delete(key);
  }

  #refuse(socket: Socket, reason: string): void {
    this.#settle(connectionKey(socket));
    this.#refused.add(socket);
    this.#logRefusal(socket, reason);
    socket.destroy();
  }

  /** One line per address and reason in each window, so that a retrying client cannot fill the log. */
  #logRefusal(socket: Socket, reason: string): void {
    const host = remoteHost(socket);
    if (performance.now() - this.#loggedSince > LOG_WINDOW_MS) this.#logged.clear();
    if (this.#logged.size === 0) this.#loggedSince = performance.now();
    if (this.#logged.has(`${host} ${reason}`) || this.#logged.size >= LOG_LINES_MAX) return;
    this.#logged.add(`${host} ${reason}`);
    this.#log.log('warn', 'TLS connection refused', {
      listener: this.#policy.listener,
      remote: remoteOf(socket),
      reason,
    });
  }
}
