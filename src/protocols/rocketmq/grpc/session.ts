/**
 * gRPC on one connection: authenticates each call and passes its messages to its method. All of its calls act as one principal.
 *
 * HTTP/2 delivers the bytes of many calls at once. They are read as they come, so that they count against the request memory, and
 * each call then takes its steps through the connection's read loop.
 */
import { millis, present } from '../../../../raft/index.ts';
import { Scheduler } from '../../../../storage/index.ts';
import type { ConnectionHandler, Http2Stream, Timer } from '../../../platform/ports/index.ts';
import { CLOSED_BY_BROKER } from '../../../queue/service/index.ts';
import type { AccessKeys, AuthResult } from '../../../security/index.ts';
import { isForced } from '../../../server/index.ts';
import type { ClientConnection, CloseCause, ConsumerInfo, Session } from '../../../server/index.ts';
import { RequestLogin } from '../request-login.ts';
import { IDLE_MS } from '../server.ts';
import type { RocketServer } from '../server.ts';
import { Code, refusal } from './api.ts';
import { Call } from './call.ts';
import { Client } from './client.ts';
import { Consuming } from './consuming.ts';
import { fault, GRPC_STATUS, readFrame } from './framing.ts';
import type { GroupFilters } from './group-filters.ts';
import { endWithStatus, METHODS } from './methods.ts';
import type { Method, Services } from './methods.ts';
import { Telemetry } from './telemetry.ts';

const STREAMS_MAX = 1000;
/** Of a request, besides the bodies of its messages. */
const REQUEST_BYTES_MAX = 256 << 10;
/** A request of short fields takes this many times its size once it is decoded. A send charges itself. */
const DECODED_FACTOR = 8;
/** The bytes of a connection's incomplete requests and unsent responses. */
const BUFFERED_BYTES_MAX = 64 << 20;
/** Calls that wait for the first login. */
const LOGIN_CALLS_MAX = 64;
/** While the request memory is full, a connection with so many bytes that wait for their turn gets no further poll. */
const WAITING_BYTES_MAX = 64 << 10;
const SWEEP = millis(20_000);
/** node:http2 passes its input on over several turns of the event loop. After so many without any, it has none left. */
const QUIET_TURNS = 8;
const MECHANISM = 'MQv2-HMAC-SHA1';
/** A region and a service may follow the access key. */
const AUTHORIZATION =
  /^MQv2-HMAC-SHA1 Credential=([^/, ]+)[^, ]*, ?SignedHeaders=x-mq-date-time, ?Signature=([\dA-Fa-f]{40})$/;
const LOGIN_REFUSALS = {
  unavailable: refusal(Code.INTERNAL_SERVER_ERROR, 'the node cannot check credentials now; retry'),
  failed: refusal(
    Code.UNAUTHORIZED,
    'authentication failed: each connection needs one valid access key of rocketmq.credentials.file, or a client certificate',
  ),
};
const UNKNOWN = fault(GRPC_STATUS.unimplemented, 'this port serves only apache.rocketmq.v2.MessagingService');
const NOT_ONE = fault(GRPC_STATUS.internal, 'the call must have exactly one request');
const TRUNCATED = fault(GRPC_STATUS.internal, 'the request ends inside a message');
const OVERLOADED = fault(
  GRPC_STATUS.resourceExhausted,
  'the connection has too many requests and responses in progress; retry later',
);

interface Incoming {
  readonly call: Call;
  readonly method: Method;
  /** The budget's `waitedMs` when the call arrived. */
  readonly waitedMsBefore: number;
  isAuthenticated: boolean;
  messages: number;
  hasEnded: boolean;
}

interface Step {
  readonly of: Incoming;
  readonly what: 'headers' | Buffer | 'end';
}

/** Polls and telemetry streams bring messages and check-backs to the client. */
const delivers = ({ traffic, isStream }: Method): boolean => traffic === 'consume' || isStream;

/** A call signs its `x-mq-date-time` header. */
function verifySignature(keys: AccessKeys, call: Call): AuthResult | null {
  const [authorization, signed] = [call.header('authorization'), call.header('x-mq-date-time')];
  if (authorization === null) return null;
  const [, accessKey, signature = ''] = AUTHORIZATION.exec(authorization) ?? [];
  if (accessKey === undefined || signed === null) return { kind: 'failed', reason: 'malformed authorization header' };
  return keys.verify(accessKey, signed, Buffer.from(signature, 'hex'));
}

export class GrpcSession implements Session<Step> {
  readonly #server: RocketServer;
  readonly #filters: GroupFilters;
  readonly #connection: ClientConnection;
  readonly #http2: ConnectionHandler;
  readonly #login: RequestLogin;
  readonly #calls = new Map<Call, Method>();
  /** The calls that may have a step to take, in order of arrival. */
  readonly #ready = new Set<Incoming>();
  /** Input that waits for the work budget. */
  readonly #unparsed: { readonly chunk: Buffer; readonly waitedMsBefore: number }[] = [];
  /** Of the input that was parsed last. */
  #waitedMsBefore = 0;
  #services: Services | null = null;
  /** Undecoded input, and the calls that are not authenticated yet. */
  #partialBytes = 0;
  #lastCallAt = 0;
  #sweep: Timer | null = null;
  /** Since the last input, once the client has hung up. */
  #quietTurns = 0;
  #nextTurn: Timer | null = null;

  /** @param selfSignedTls the listener does not encrypt */
  constructor(server: RocketServer, filters: GroupFilters, connection: ClientConnection, selfSignedTls: boolean) {
    this.#server = server;
    this.#filters = filters;
    this.#connection = connection;
    this.#login = new RequestLogin(server, connection, MECHANISM);
    this.#http2 = present(server.node.options.ports.http2, 'the HTTP/2 port').serve(connection.asStream(), {
      streamsMax: STREAMS_MAX,
      selfSignedTls,
      onStream: (stream) => this.#onStream(stream),
      onError: (reason) => connection.fail(reason),
    });
  }

  onData(chunk: Buffer): void {
    this.#partialBytes += chunk.length;
    if (this.#unparsed.push({ chunk, waitedMsBefore: this.#connection.budget.waitedMs }) === 1) this.#parse();
  }

  onDrain(): void {
    this.#http2.onDrain();
  }

  partialBytes(): number {
    return this.#partialBytes;
  }

  waitsForBudget(): boolean {
    return this.#unparsed.length > 0;
  }

  isBusy(): boolean {
    if (this.#ready.values().next().value?.method.traffic !== 'publish') return false;
    return this.#services?.client.admission.prepay(this.#partialBytes, this.#server.messageBytesMax) === false;
  }

  read(): Step | null {
    for (const incoming of this.#ready) {
      const { call, method } = incoming;
      if (!incoming.isAuthenticated) return { of: incoming, what: 'headers' };
      const before = call.input.length;
      const next = readFrame(
        call.input,
        REQUEST_BYTES_MAX + (method.traffic === 'publish' ? this.#server.messageBytesMax : 0),
      );
      this.#partialBytes -= before - call.input.length;
      if (Buffer.isBuffer(next)) return { of: incoming, what: next };
      this.#ready.delete(incoming);
      if (next !== null) call.fail(next);
      else if (incoming.hasEnded) return { of: incoming, what: 'end' };
    }
    return null;
  }

  sizeOf({ what }: Step): number {
    return typeof what === 'string' ? 0 : what.length;
  }

  start({ of: incoming, what }: Step): boolean {
    const { call, method } = incoming;
    if (what === 'headers') return this.#authenticate(incoming);
    if (what !== 'end') return this.#serve(incoming, what);
    if (call.input.length > 0) call.fail(TRUNCATED);
    else if (method.isStream) call.end();
    else if (incoming.messages === 0) call.fail(NOT_ONE);
    return true;
  }

  onCongestion(): void {
    this.#services?.consuming.updateCredit();
  }

  onHangUp(): void {
    for (const [call, method] of this.#calls) if (delivers(method)) call.abandon();
  }

  hasQueued(): boolean {
    return this.#unparsed.length > 0;
  }

  finish(): void {
    if (this.hasQueued() || this.#nextTurn !== null) return;
    if (this.#quietTurns >= QUIET_TURNS) return this.#connection.close();
    this.#nextTurn = this.#server.clock.setTimer(millis(1), () => {
      this.#nextTurn = null;
      this.#quietTurns += 1;
      this.#connection.advance();
    });
  }

  onClose(cause: CloseCause): void {
    this.#sweep?.cancel();
    this.#nextTurn?.cancel();
    for (const call of this.#calls.keys()) call.abandon();
    const report = isForced(cause) ? CLOSED_BY_BROKER : undefined;
    this.#services?.consuming.close(() => true, { releasesAll: cause.kind === 'operator', report });
    this.#services?.client.admission.close();
    // The library may be the caller.
    this.#server.clock.defer(() => this.#http2.onClose('local'));
  }

  consumers(): Iterable<ConsumerInfo> {
    return this.#services?.consuming.consumers() ?? [];
  }

  /** A refused stream is freed only in a later turn, so one turn must not open the streams of all connections. */
  #parse(): void {
    const { budget } = this.#connection;
    const resume = (): void => (this.#parse(), this.#connection.advance());
    const settling = this.#server.clock.settling?.() ?? null;
    if (settling !== null) return void settling.then(resume);
    while (this.#unparsed.length > 0 && !this.#connection.isClosed) {
      if (budget.exhausted()) return budget.later(resume);
      const { chunk, waitedMsBefore } = present(this.#unparsed.shift(), 'a waiting chunk');
      this.#waitedMsBefore = waitedMsBefore;
      this.#partialBytes -= chunk.length;
      this.#quietTurns = 0;
      this.#http2.onData(chunk);
    }
  }

  #onStream(stream: Http2Stream): void {
    const connection = this.#connection;
    const call = new Call(stream, connection);
    const method = METHODS.get(call.header(':path') ?? '');
    this.#quietTurns = 0;
    if (connection.isClosed) return call.abandon();
    if (method === undefined || call.header('content-type')?.startsWith('application/grpc') !== true)
      return call.fail(UNKNOWN);
    if (connection.hasHungUp && delivers(method)) return call.abandon();
    if (this.#services === null && this.#calls.size >= LOGIN_CALLS_MAX) return call.fail(OVERLOADED);
    // One read can open hundreds of calls, so pausing the socket comes too late.
    const isCrowded = this.#partialBytes >= WAITING_BYTES_MAX && this.#server.node.clients.requests.isFull;
    if (isCrowded && method.traffic === 'consume') return call.fail(OVERLOADED);
    const waitedMsBefore = this.#waitedMsBefore;
    const incoming: Incoming = { call, method, waitedMsBefore, isAuthenticated: false, messages: 0, hasEnded: false };
    const onInput = (chunk: Buffer | null): void => {
      this.#quietTurns = 0;
      if (call.isOver) return;
      if (chunk === null) incoming.hasEnded = true;
      else call.input.push(chunk);
      this.#partialBytes += chunk?.length ?? 0;
      if (chunk !== null && this.#partialBytes + connection.unsentBytes > BUFFERED_BYTES_MAX)
        return call.fail(OVERLOADED);
      this.#ready.add(incoming);
      connection.advance();
    };
    this.#calls.set(call, method);
    this.#ready.add(incoming);
    this.#partialBytes += call.bytes;
    call.onOver(() => {
      const dropped = call.input.skip(call.input.length) + (incoming.isAuthenticated ? 0 : call.bytes);
      this.#calls.delete(call);
      this.#ready.delete(incoming);
      this.#partialBytes -= dropped;
      if (incoming.isAuthenticated) connection.unretain(call.bytes);
      if (dropped > 0) connection.flushSoon();
    });
    connection.advance();
    stream.read(onInput, () => onInput(null));
  }

  #authenticate(incoming: Incoming): boolean {
    const { call } = incoming;
    const outcome = this.#login.check((keys) => verifySignature(keys, call));
    if (outcome === null) return false;
    if (call.isOver) return true;
    if (outcome.kind !== 'authenticated') endWithStatus(call, LOGIN_REFUSALS[outcome.kind]);
    else if (!this.#connection.retain(call.bytes)) call.fail(OVERLOADED);
    else {
      incoming.isAuthenticated = true;
      this.#partialBytes -= call.bytes;
      this.#lastCallAt = this.#server.clock.now();
      this.#services ??= this.#open(call);
    }
    return true;
  }

  #open(call: Call): Services {
    const client = new Client(this.#server, this.#connection, call.header('x-mq-client-id') ?? '');
    this.#onSweep();
    return { client, consuming: new Consuming(client, this.#filters), telemetry: new Telemetry(client) };
  }

  #serve(incoming: Incoming, message: Buffer): boolean {
    const { call, method } = incoming;
    const [connection, services] = [this.#connection, present(this.#services, 'the services of an authenticated call')];
    if (!services.client.admission.admit(method.traffic === 'publish' ? 0 : method.traffic)) return false;
    const bytes = method.traffic === 'publish' ? 0 : message.length * DECODED_FACTOR;
    // A long poll in the request memory would keep other clients from being read.
    const isPoll = method.traffic === 'consume';
    // Waiting would stop the reading of the window updates that let the responses out.
    const isStuck = connection.unsentBytes > 0 && this.#server.node.clients.responses.full;
    if ((incoming.messages += 1) > 1 && !method.isStream) call.fail(NOT_ONE);
    if (method.traffic === 'publish') this.#refuseIfOverdue(incoming);
    if (call.isOver) return true;
    if (isStuck || (isPoll && !connection.retain(bytes))) call.fail(OVERLOADED);
    else {
      if (!isPoll) connection.hold(bytes);
      void method
        .serve(services, call, message)
        .then(() => (isPoll ? connection.unretain(bytes) : connection.release(bytes)));
    }
    return true;
  }

  /**
   * Only a send whose client has already timed out, so the refusal cannot change what the client does next. One that has hung up
   * without cancelling the call has left before its deadline, and does not send again.
   */
  #refuseIfOverdue({ call, waitedMsBefore }: Incoming): void {
    const waitedMs = this.#connection.budget.waitedMs - waitedMsBefore;
    if (call.isOver || this.#connection.hasHungUp || waitedMs <= call.timeoutMs) return;
    Scheduler.of(this.#server.clock).stats.refused += 1;
    const reason = `the node is overloaded: the send waited ${Math.round(waitedMs)} ms; retry`;
    endWithStatus(call, refusal(Code.TOO_MANY_REQUESTS, reason));
  }

  /** A client whose process hangs may still answer HTTP/2's pings, so only calls count as activity. */
  #onSweep(): void {
    const { clock } = this.#server;
    if (clock.now() - this.#lastCallAt >= IDLE_MS)
      return this.#connection.close({ kind: 'idle', message: `no call for ${IDLE_MS} ms` });
    this.#services?.consuming.closeIdle();
    this.#sweep = clock.setTimer(SWEEP, () => this.#onSweep());
  }
}
