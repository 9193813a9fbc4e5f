/**
 * One remoting connection: authenticates requests, starts them in order, and writes each response when it is ready.
 * It stops reading while it waits for a quota, the publish buffer or the client.
 */
import { millis } from '../../../../raft/index.ts';
import type { Connection } from '../../../platform/ports/index.ts';
import { ANONYMOUS, callerOf } from '../../../security/index.ts';
import type { AuthFailure, Login } from '../../../security/index.ts';
import { Admission } from '../../index.ts';
import type { ProtocolConnection, ProtocolStats } from '../../index.ts';
import { reportIgnored, SHARED_NAMESPACE } from '../ignored.ts';
import { authenticate } from './authentication.ts';
import type { Broker } from './broker.ts';
import { AUDITED_AS, Client } from './client.ts';
import { notSupported, RESPONSE } from './codes.ts';
import type { Response } from './codes.ts';
import { encodeHead, FLAG, FrameReader } from './frame.ts';
import type { Frame, Header } from './frame.ts';
import { HANDLERS } from './handlers/index.ts';
import { Request } from './request.ts';
import { checkRequest } from './transactions.ts';

/** Requests without a response. Each consumed message queue has one. */
const RUNNING_MAX = 16_384;
/** Reading continues below this while requests wait, so that a client that hangs up is noticed. */
const READ_AHEAD_BYTES = 64 << 10;
/** Responses to running pulls cannot be held back, so a client that does not read them is disconnected. */
const UNSENT_BYTES_MAX = 128 << 20;
/** Heartbeats need room even if messages are limited to less. */
const BODY_BYTES_MIN = 1 << 20;

interface Session {
  readonly login: Login;
  readonly client: Client;
  readonly admission: Admission;
}

export class RemotingConnection implements ProtocolConnection {
  readonly #broker: Broker;
  readonly #socket: Connection;
  readonly #stats: ProtocolStats;
  readonly #reader: FrameReader;
  #session: Session | null = null;
  /** Read, but not started. */
  #next: Frame | null = null;
  #isNextAuthenticated = false;
  #output: Uint8Array[] = [];
  #running = 0;
  #opaque = 0;
  /** The format of the client's last request. */
  #isBinary = false;
  /** Waits for the node's start, or after a failed authentication. */
  #isHeld = false;
  #isSocketFull = false;
  #isPaused = false;
  #isFlushDue = false;
  /** `ending`: no more bytes will come, but what was received is still started. */
  #state: 'open' | 'ending' | 'closed' = 'open';

  constructor(broker: Broker, socket: Connection, stats: ProtocolStats) {
    this.#broker = broker;
    this.#socket = socket;
    this.#stats = stats;
    this.#reader = new FrameReader(Math.max(broker.messageBytesMax, BODY_BYTES_MIN));
    const { security } = broker.node;
    // A node with old metadata would report topics as missing. Clients try another name server if it closes.
    if (!security.isReady()) this.#hold(security.untilReady(), () => (security.isReady() ? null : this.shutDown()));
  }

  onData(chunk: Buffer): void {
    if (this.#state === 'closed') return;
    this.#reader.push(chunk);
    this.#advance();
  }

  onDrain(): void {
    this.#isSocketFull = false;
    this.#advance();
  }

  onHalfClose(): void {
    if (this.#state !== 'open') return;
    this.#state = 'ending';
    this.#advance();
  }

  onClose(): void {
    this.shutDown();
  }

  shutDown(): void {
    if (this.#state === 'closed') return;
    this.#flush();
    this.#state = 'closed';
    this.#session?.admission.close();
    if (this.#session !== null) this.#broker.onDisconnected(this.#session.client);
    this.#socket.end();
  }

  #hold(event: Promise<unknown>, then: () => unknown): void {
    this.#isHeld = true;
    void event.then(() => {
      this.#isHeld = false;
      then();
      this.#advance();
    });
  }

  #advance(): void {
    if (this.#state === 'closed') return;
    if (this.#session === null) this.#startRequests();
    else this.#session.admission.timed(() => this.#startRequests());
    if (this.#state === 'ending' && this.#next === null) return this.shutDown();
    const shouldPause = this.#next !== null && this.#reader.bufferedBytes >= READ_AHEAD_BYTES;
    if (shouldPause === this.#isPaused) return;
    this.#isPaused = shouldPause;
    if (shouldPause) this.#socket.pause();
    else this.#socket.resume();
  }

  #startRequests(): void {
    while (this.#state !== 'closed') {
      const frame = (this.#next ??= this.#reader.next());
      if (frame === null || this.#isHeld || this.#isSocketFull || this.#running >= RUNNING_MAX) return;
      if (frame.kind === 'malformed') return this.#fail(`malformed frame: ${frame.reason}`);
      // The broker's own requests are one-way, but some clients respond anyway.
      const isRequest = (frame.header.flag & FLAG.response) === 0;
      if (isRequest && frame.kind === 'oversized') this.#refuseOversized(frame.header, frame.bodyBytes);
      else if (isRequest && frame.kind === 'frame' && !this.#start(frame.header, frame.body)) return;
      this.#next = null;
      this.#isNextAuthenticated = false;
    }
  }

  #refuseOversized(header: Header, bodyBytes: number): void {
    const remark = `a body of ${bodyBytes} bytes exceeds rocketmq.max.message.bytes (${this.#broker.messageBytesMax})`;
    this.#respond(header, { code: RESPONSE.messageIllegal, remark });
  }

  /** False: the request has to wait. */
  #start(header: Header, body: Buffer): boolean {
    const session = this.#isNextAuthenticated ? this.#session : this.#authenticate(header, body);
    if (session === null) return true;
    this.#isNextAuthenticated = true;
    this.#isBinary = header.isBinary;
    const [handler, traffic] = HANDLERS.get(header.code) ?? [];
    if (!session.admission.admit(traffic === 'produce' ? body.length : (traffic ?? null))) return false;
    if (header.fields['ns']) reportIgnored(this.#broker.node, 'ns', 'a remoting request', SHARED_NAMESPACE);
    const outcome = handler?.(this.#broker, session.client, new Request(header, body)) ?? notSupported(header.code);
    if (!(outcome instanceof Promise)) this.#respond(header, outcome);
    else {
      this.#running += 1;
      void outcome.then((response) => {
        this.#running -= 1;
        if (traffic === 'consume') session.admission.chargeDelivery(response.body?.length ?? 0);
        this.#respond(header, response);
      });
    }
    return true;
  }

  /** Null: the request is refused. */
  #authenticate(header: Header, body: Buffer): Session | null {
    if (this.#session !== null && this.#broker.accessKeys === null) return this.#session;
    const result = authenticate(this.#broker, this.#socket, header, body);
    if (result.kind !== 'authenticated') return this.#refuseLogin(header, result);
    const { login } = result;
    if (this.#session !== null && this.#session.login.principal !== login.principal)
      return this.#refuseLogin(header, { kind: 'failed', reason: 'the connection belongs to another access key' });
    this.#session = this.#session === null ? this.#open(login) : { ...this.#session, login };
    return this.#session;
  }

  #open(login: Login): Session {
    const { node } = this.#broker;
    const caller = callerOf(login.principal, this.#socket.remote);
    const client = new Client(node, caller, {
      remote: this.#socket.remote,
      stats: this.#stats,
      notify: (request) => this.#notify(request),
      checkRequest: (group, check) => checkRequest(this.#broker.encoder, this.#broker.storeHost, group, check),
      disconnect: () => this.shutDown(),
    });
    return { login, client, admission: new Admission(node, caller, AUDITED_AS, () => this.#advance()) };
  }

  #refuseLogin(header: Header, failure: AuthFailure): null {
    const { node, clock } = this.#broker;
    const { audit, settings } = node.security;
    audit.authenticationFailed(callerOf(ANONYMOUS, this.#socket.remote).host, 'RocketMQ signature', failure);
    const response =
      failure.kind === 'unavailable'
        ? { code: RESPONSE.serviceNotAvailable, remark: 'the node cannot check signatures now; see its log' }
        : { code: RESPONSE.noPermission, remark: 'authentication failed: sign requests with a valid access key' };
    const delay = new Promise<void>((done) => void clock.setTimer(millis(settings.failureDelayMs), done));
    this.#hold(delay, () => this.#respond(header, response));
    return null;
  }

  /** Without a header there is no request to respond to, but the remark may still reach the client's log. */
  #fail(reason: string): void {
    this.#stats.errors += 1;
    this.#broker.log.log('warn', 'RocketMQ connection closed', { remote: this.#socket.remote, reason });
    this.#write({ code: RESPONSE.systemError, remark: reason }, this.#isBinary, -1, FLAG.response);
    this.shutDown();
  }

  #respond({ code, flag, isBinary, opaque }: Header, response: Response): void {
    if ((flag & FLAG.oneWay) === 0) return this.#write(response, isBinary, opaque, FLAG.response);
    if (response.code !== RESPONSE.success) {
      const fields = { code, remote: this.#socket.remote, reason: response.remark ?? '' };
      this.#broker.log.log('warn', 'one-way RocketMQ request failed', fields);
    }
    this.#flushLater();
  }

  #notify(request: Response): void {
    if (this.#session?.login.isRevoked() === true) return this.shutDown();
    this.#opaque = (this.#opaque + 1) | 0;
    this.#write(request, this.#isBinary, this.#opaque, FLAG.oneWay);
  }

  #write(content: Response, isBinary: boolean, opaque: number, flag: number): void {
    if (this.#state === 'closed') return;
    this.#output.push(encodeHead(content, isBinary, opaque, flag));
    if (content.body !== undefined) this.#output.push(content.body);
    this.#flushLater();
  }

  #flushLater(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#broker.clock.defer(() => {
      this.#isFlushDue = false;
      this.#flush();
      this.#advance();
    });
  }

  #flush(): void {
    const output = this.#output;
    if (output.length === 0) return;
    this.#output = [];
    if (!this.#socket.write(output)) this.#isSocketFull = true;
    if (this.#socket.queuedBytes <= UNSENT_BYTES_MAX) return;
    this.#stats.errors += 1;
    const fields = { remote: this.#socket.remote, reason: 'the client does not read its responses' };
    this.#broker.log.log('warn', 'RocketMQ connection closed', fields);
    this.#socket.destroy();
  }
}
