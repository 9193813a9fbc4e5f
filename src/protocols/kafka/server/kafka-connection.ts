/**
 * One client connection: frames in, handlers called in order, responses out in the order of the requests.
 *
 * ```
 *  bytes ─▶ FrameReader ─▶ header, version, decode ─▶ turns (one at a time; produces side by side) ─▶ handler
 *                                                          └── responses leave in the order of the requests ─▶ write
 * ```
 *
 * Whatever cannot be understood closes the connection with one log line (an unknown version of ApiVersions alone is
 * answered, so that clients can fall back). Reading stops while too much is unanswered or unread by the client, and requests
 * that were read wait while there is no memory for answers or the work budget is used up. A request
 * that comes in drop by drop, and a connection on which nothing happens, are ended when the server looks (`overdue`).
 */
import { Buffer } from 'node:buffer';
import { present } from '../../../../raft/index.ts';
import { LatencyHistogram, WorkBudget } from '../../../../storage/index.ts';
import type { Steps } from '../../../../storage/index.ts';
import type { Clock, Connection, ConnectionHandler, CloseReason, LogSink } from '../../../platform/ports/index.ts';
import {
  accepts,
  FrameReader,
  readRequestHeader,
  readRequestStart,
  responseFrame,
  WireError,
} from '../../../kafka-wire/index.ts';
import type { ApiSchema, Encodable, SaslAuthenticateResponse, WireCodec } from '../../../kafka-wire/index.ts';
import type { ApiHandler, HandlerResult, ListenerIdentity, RequestContext } from './api-handler.ts';
import type { RequestAccount, RequestMemory } from './request-memory.ts';
import type { ResponseMemory } from './response-memory.ts';
import type { Security } from '../../../security/index.ts';
import { ClientLogin } from '../../../server/index.ts';
import { ClientSession } from './client-session.ts';
import { ConnectionThrottle } from './connection-throttle.ts';
import type { RequestMeter } from './connection-throttle.ts';

export interface ConnectionLimits {
  /** Largest request, without its size field (Kafka: socket.request.max.bytes). */
  readonly requestBytesMax: number;
  /** Requests of one connection that may be waiting for their answer before reading stops. */
  readonly pendingRequestsMax: number;
  /** Bytes of such requests before reading stops; one request may be larger. */
  readonly pendingBytesMax: number;
  /** Unsent response bytes of one connection before reading stops. */
  readonly unsentBytesMax: number;
  /** A request has to be complete this many milliseconds after its first byte; each 32 KiB of it buy a second more. */
  readonly requestMs: number;
  /** Kafka: connections.max.idle.ms. Nothing received, nothing under way: the connection ends. */
  readonly idleMs: number;
}

export interface ConnectionOptions {
  readonly listener: ListenerIdentity;
  readonly codec: WireCodec;
  readonly handlers: ReadonlyMap<number, ApiHandler>;
  readonly limits: ConnectionLimits;
  readonly clock: Clock;
  readonly sink: Pick<LogSink, 'log'>;
  readonly security: Security;
  /** Shared by all connections of the listener. */
  readonly memory: ResponseMemory;
  readonly requests: RequestMemory;
  readonly latency: Map<string, LatencyHistogram>;
  readonly onClosed: (connection: KafkaConnection) => void;
}

/** A request from its arrival until its response is written. */
interface Turn {
  readonly handler: ApiHandler;
  readonly correlationId: number;
  readonly context: RequestContext;
  /** Read when its turn comes: a request may take thirty times the memory of its frame. Throws {@link WireError}. */
  read: () => unknown;
  /** Size of the frame. */
  readonly bytes: number;
  readonly receivedAt: number;
  /** A SASL message without Kafka headers. */
  readonly raw?: true;
  /** Set if a quota applies. */
  meter?: RequestMeter;
  started: boolean;
  /** Set when the handler has answered. */
  result: HandlerResult<unknown> | null;
}

/** Replaces `read` once it was called, so that a parked request does not keep its frame alive. */
const ALREADY_READ = (): null => null;

/** Topics, groups or resources in one request. Each costs several times as much as a partition. */
const ENTRIES_MAX = 100_000;
/** A request of this size may hold enough items to use up the work budget. */
const LARGE_REQUEST_BYTES = 256 << 10;

/** The first two bytes that a TLS client sends. */
const TLS_HANDSHAKE = 0x1603;
const API_VERSIONS_KEY = 18;
const SASL_AUTHENTICATE_KEY = 36;
const ALTER_CREDENTIALS_KEY = 51;
/** Slowest rate at which a large request may come in. */
const BYTES_PER_MS = 32;

export class KafkaConnection implements ConnectionHandler {
  readonly #connection: Connection;
  readonly #options: ConnectionOptions;
  readonly #frames: FrameReader;
  readonly #turns: Turn[] = [];
  readonly #gone = new Set<() => void>();
  readonly #budget: WorkBudget;
  readonly #login: ClientLogin;
  readonly #session: ClientSession;
  readonly #usesSasl: boolean;
  readonly #account: RequestAccount;
  readonly #throttle: ConnectionThrottle;
  /** The client has gone, but requests of it still wait for their quota. */
  #pendingClose: CloseReason | null = null;
  #paused = false;
  /** The socket is not read because request memory is full. */
  #starved = false;
  /** A request waits for the work budget. */
  #yielded = false;
  #closed = false;
  /** The client does not read: more than the network's high mark waits, until it drains. */
  #clogged = false;
  #pendingBytes = 0;
  /** Of the responses that were written: bytes that the client has not taken, as the shared memory counts them. */
  #unsent = 0;
  /** When it took something last, or when they began to wait. */
  #tookAt: number;
  /** A request waits for memory. */
  #held = false;
  /** When something came in or went out last, and when the first byte of the incomplete request came in. */
  #activeAt: number;
  #requestAt: number | null = null;
  /** Frames are being taken: answers that come at once must not take them again, one call inside the other. */
  #reading = false;

  constructor(connection: Connection, options: ConnectionOptions) {
    this.#connection = connection;
    this.#options = options;
    this.#frames = new FrameReader(options.limits.requestBytesMax);
    this.#usesSasl = options.listener.protocol.startsWith('SASL_');
    this.#login = new ClientLogin(options.security, connection, () => this.#onRevoked());
    this.#session = new ClientSession(this.#login, connection, this.#usesSasl);
    this.#throttle = new ConnectionThrottle(this.#login, () => this.#onQuota());
    this.#budget = WorkBudget.of(options.clock);
    this.#account = options.requests.open({
      resume: () => this.#noteBuffered(),
      evict: (bytes) =>
        this.#refuse(`stalled with ${bytes} request bytes buffered while queued.max.request.bytes was exhausted`),
    });
    this.#activeAt = options.clock.now();
    this.#tookAt = this.#activeAt;
  }

  /** Bytes of responses that the client has not taken. */
  get unsent(): number {
    return this.#unsent;
  }

  /** Milliseconds since the client took something; 0 when nothing waits for it. */
  get stuckMs(): number {
    return this.#unsent === 0 ? 0 : this.#options.clock.now() - this.#tookAt;
  }

  onData(chunk: Buffer): void {
    if (this.#closed) return;
    this.#activeAt = this.#options.clock.now();
    this.#frames.push(chunk);
    this.#readFrames();
  }

  onDrain(): void {
    this.#clogged = false;
    this.#activeAt = this.#options.clock.now();
    this.#onTaken();
  }

  /** There is memory for responses again. */
  onRoom(): void {
    if (this.#held || this.#paused) this.#goOn();
  }

  onClose(reason: CloseReason): void {
    this.#pendingClose = reason === 'local' || this.#takeReceivedFrames() ? null : reason;
    if (this.#pendingClose !== null) return;
    this.#throttle.close();
    if (!this.#closed && reason !== 'ended' && reason !== 'local' && reason !== 'reset') {
      this.#options.sink.log('debug', 'connection lost', { remote: this.#connection.remote, reason });
    }
    const received = this.#closed || reason === 'local' ? [] : this.#takeReceivedProduces();
    this.#close();
    this.#startAfterClose(received);
    for (const callback of [...this.#gone]) callback();
    this.#gone.clear();
    this.#count(0);
    this.#options.onClosed(this);
  }

  /** Closes after what is queued has been sent. */
  end(): void {
    if (this.#pendingClose !== null) this.onClose('local');
    this.#connection.end();
  }

  /** Ends the connection when its client is too slow or too quiet. */
  endOverdue(): void {
    if (this.#session.timesOut()) return this.#drop('at-once');
    if (this.#closed) return;
    const now = this.#options.clock.now();
    const { requestMs, idleMs } = this.#options.limits;
    const pending = this.#frames.pending();
    if (this.#requestAt !== null && now - this.#requestAt > requestMs + pending / BYTES_PER_MS) {
      return this.#refuse(
        `request incomplete after ${Math.round(now - this.#requestAt)} ms, ${pending} bytes received`,
      );
    }
    const waiting = this.#throttle.waiting || (this.#turns.length > 0 && !this.#clogged);
    if (waiting || now - this.#activeAt <= idleMs) return;
    this.#options.sink.log('debug', 'connection closed: idle', { remote: this.#connection.remote });
    this.#drop('at-once');
  }

  /** Ends the connection to free what its client does not take. */
  endStuck(): void {
    if (this.#closed) return;
    const bytes = this.#unsent;
    const { remote } = this.#connection;
    this.#options.sink.log('warn', 'connection closed: client is not reading responses', { remote, bytes });
    this.#drop('at-once');
  }

  /** A client that is changing its own password gets the response first. */
  #onRevoked(): void {
    const [turn] = this.#turns;
    this.#session.failed = true;
    if (turn?.started !== true || turn.handler.api.schema.key !== ALTER_CREDENTIALS_KEY) this.#drop('at-once');
  }

  #refuse(reason: string, how: 'at-once' | 'gently' = 'at-once'): void {
    this.#options.sink.log('warn', 'connection closed: request refused', { remote: this.#connection.remote, reason });
    this.#drop(how);
  }

  #drop(how: 'at-once' | 'gently'): void {
    this.#close();
    if (how === 'gently') return this.#connection.end();
    this.#connection.destroy();
    this.#count(0);
  }

  #close(): void {
    this.#closed = true;
    for (const turn of this.#turns.splice(0)) if (!turn.started) this.#account.release(turn.bytes);
    this.#account.close();
    this.#login.close();
  }

  #onQuota(): void {
    this.#activeAt = this.#options.clock.now();
    if (this.#pendingClose !== null) this.onClose(this.#pendingClose);
    this.#goOn();
  }

  /** False if one of them must wait for its quota. */
  #takeReceivedFrames(): boolean {
    while (!this.#closed) {
      if (!this.#throttle.admits(this.#frames)) return false;
      const next = this.#frames.next();
      if (next.kind !== 'frame') break;
      this.#onFrame(next.bytes);
    }
    return true;
  }

  /** A client with acks=0 may close right after sending. What has arrived of it is still appended. */
  #takeReceivedProduces(): Turn[] {
    const received: Turn[] = [];
    for (const turn of this.#turns.splice(0))
      (turn.handler.pipelined && !turn.started ? received : this.#turns).push(turn);
    return received;
  }

  #startAfterClose(turns: Turn[]): void {
    for (let turn = turns[0]; turn !== undefined; turn = turns[0]) {
      if (this.#budget.exhausted()) return this.#budget.later(() => this.#startAfterClose(turns));
      turns.shift();
      this.#start(turn);
    }
  }

  #readFrames(): void {
    if (this.#reading) return;
    this.#reading = true;
    while (!this.#closed && !this.#paused && this.#throttle.admits(this.#frames)) {
      const bytesMax = this.#session.requestBytesMax(this.#options.limits.requestBytesMax);
      const result = this.#frames.next(bytesMax);
      if (result.kind === 'more') break;
      if (result.kind === 'refused') {
        this.#refuse(
          result.size >>> 16 === TLS_HANDSHAKE
            ? 'TLS handshake on a plaintext port'
            : `request size ${result.size} is outside 0 to ${bytesMax} bytes`,
        );
        break;
      }
      this.#requestAt = null;
      this.#onFrame(result.bytes);
      this.#startTurns();
      this.#adjustReading();
    }
    this.#reading = false;
    if (this.#throttle.waiting) this.#adjustReading();
    this.#noteBuffered();
  }

  /** Accounts for the partial request, and stops or resumes reading as request memory allows. */
  #noteBuffered(): void {
    if (this.#closed) return;
    // A throttled connection holds about one read, and must not be evicted as stalled.
    const buffered = this.#throttle.waiting ? 0 : this.#frames.pending();
    const starved = !this.#account.receiving(this.#frames.expected(), buffered);
    const changed = starved !== this.#starved;
    this.#starved = starved;
    if (changed && starved) this.#connection.pause();
    else if (changed && !this.#paused) this.#connection.resume();
    // What is left while reading goes on is a request's beginning; while it is paused the client is not to blame.
    if (this.#paused || starved || !this.#frames.begun()) this.#requestAt = null;
    else this.#requestAt ??= this.#options.clock.now();
  }

  #onFrame(frame: Buffer): void {
    try {
      const turn = this.#understand(frame);
      if (turn === null) return;
      const meter = this.#throttle.takeMeter();
      if (meter !== null) turn.meter = meter;
      this.#turns.push(turn);
      this.#pendingBytes += turn.bytes;
      this.#account.hold(turn.bytes);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#refuse(error.message);
    }
  }

  /** Null when the frame was refused. Throws {@link WireError} for bytes that are no request. */
  #understand(frame: Buffer): Turn | null {
    if (this.#session.expectsRawToken) return this.#rawToken(frame);
    const start = readRequestStart(frame);
    const handler = this.#options.handlers.get(start.apiKey);
    if (handler === undefined) {
      this.#refuse(`unknown API key ${start.apiKey}`);
      return null;
    }
    const { schema } = handler.api;
    if (!this.#session.admits(schema)) {
      this.#drop('at-once');
      return null;
    }
    if (!accepts(handler.api, start.apiVersion)) {
      if (start.apiKey === API_VERSIONS_KEY) return this.#unsupportedApiVersions(handler, start.correlationId);
      this.#refuse(`unsupported version ${start.apiVersion} of ${schema.name}`);
      return null;
    }
    const header = readRequestHeader(frame, schema);
    const read = (): unknown => this.#options.codec.decodeRequest(schema, start.apiVersion, frame, header.bodyAt);
    const context = this.#contextOf(start.apiVersion, header.clientId);
    const { correlationId } = start;
    return {
      handler,
      correlationId,
      context,
      read,
      bytes: frame.length,
      receivedAt: this.#activeAt,
      started: false,
      result: null,
    };
  }

  /** A version of ApiVersions that we do not know is answered in version 0 with error 35 (see the handler). */
  #unsupportedApiVersions(handler: ApiHandler, correlationId: number): Turn {
    const context = this.#contextOf(0, '');
    const read = (): unknown => ({ unsupported: true });
    return {
      handler,
      correlationId,
      context,
      read,
      bytes: 0,
      receivedAt: this.#activeAt,
      started: false,
      result: null,
    };
  }

  #rawToken(authBytes: Buffer): Turn {
    const handler = present(this.#options.handlers.get(SASL_AUTHENTICATE_KEY), 'the SaslAuthenticate handler');
    const context = this.#contextOf(0, '');
    const read = (): unknown => ({ authBytes });
    return {
      handler,
      correlationId: 0,
      context,
      read,
      bytes: authBytes.length,
      raw: true,
      receivedAt: this.#options.clock.now(),
      started: false,
      result: null,
    };
  }

  #contextOf(version: number, clientId: string): RequestContext {
    return {
      version,
      clientId,
      remote: this.#connection.remote,
      listener: this.#options.listener,
      caller: this.#session.caller,
      sasl: this.#usesSasl ? this.#session : null,
      onGone: (callback) => {
        if (this.#closed) callback();
        else this.#gone.add(callback);
        return () => void this.#gone.delete(callback);
      },
    };
  }

  /** Starts what may start: the first waiting turn, and behind it others that may run side by side with all before them. */
  #startTurns(): void {
    const first = this.#turns[0];
    // Turns start in order: when the last has started, all have.
    if (first === undefined || this.#turns.at(-1)?.started === true) return;
    for (const turn of [...this.#turns]) {
      const sideBySide = first.handler.pipelined && turn.handler === first.handler;
      if (turn !== first && !sideBySide) return;
      if (!turn.started) {
        this.#held = this.#mustWait();
        if (this.#held || this.#yields()) return;
        this.#start(turn);
      }
      if (this.#closed) return;
    }
  }

  /** True when the work budget is used up; the connection then continues in a later slice. */
  #yields(): boolean {
    if (this.#yielded) return true;
    if (!this.#budget.exhausted()) return false;
    this.#yielded = true;
    this.#budget.later(() => {
      this.#yielded = false;
      this.#goOn();
    });
    return true;
  }

  #start(turn: Turn): void {
    turn.started = true;
    if (turn.bytes >= LARGE_REQUEST_BYTES && !turn.handler.pipelined) return void this.#runLarge(turn);
    const request = this.#readRequest(turn);
    const result = request === null ? null : handle(turn, request);
    // A produce keeps its bytes until it is answered. Other requests may be parked for as long as the client likes.
    const keepsBytes = turn.handler.pipelined && result instanceof Promise;
    if (keepsBytes) this.#account.running += 1;
    else this.#account.release(turn.bytes);
    if (result === null) return;
    if (!(result instanceof Promise)) return this.#settle(turn, result);
    void result.then((settled) => {
      if (keepsBytes) {
        this.#account.running -= 1;
        this.#account.release(turn.bytes);
      }
      this.#settle(turn, settled);
    });
  }

  /** Decodes, handles and encodes in separate slices of the work budget. */
  async #runLarge(turn: Turn): Promise<void> {
    this.#account.running += 1;
    const { handling } = await this.#budget.run(this.#decodeAndHandle(turn));
    this.#account.running -= 1;
    this.#account.release(turn.bytes);
    const result = await handling;
    if (this.#budget.exhausted()) await this.#budget.nextSlice();
    if (result !== null) this.#settle(turn, result);
  }

  /** The result is wrapped so that the queue of long jobs does not wait for a parked request. */
  *#decodeAndHandle(turn: Turn): Steps<{ readonly handling: ReturnType<ApiHandler['handle']> | null }> {
    yield;
    const request = this.#closed ? null : this.#readRequest(turn);
    yield;
    return { handling: this.#closed ? null : handle(turn, request) };
  }

  /** Null when the bytes are no such request: the connection is closed. */
  #readRequest(turn: Turn): unknown {
    try {
      const request = turn.meter === undefined ? turn.read() : turn.meter.decode(turn.read);
      turn.read = ALREADY_READ;
      if (turn.bytes > ENTRIES_MAX) checkEntries(request as object);
      return request;
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#refuse(error.message);
      return null;
    }
  }

  #settle(turn: Turn, result: HandlerResult<unknown>): void {
    if (this.#closed) return;
    turn.result = result;
    if (this.#turns[0] !== turn) return;
    this.#writeReady();
    if (this.#closed) return;
    if (this.#session.failed) return this.#drop('gently');
    this.#startTurns();
    this.#adjustReading();
  }

  /** Writes the responses of the finished turns at the front, as one write. */
  #writeReady(): void {
    const buffers: Uint8Array[] = [];
    const onWritten: (() => void)[] = [];
    const now = this.#options.clock.now();
    for (let turn = this.#turns[0]; turn?.result != null; turn = this.#turns[0]) {
      this.#turns.shift();
      this.#recordLatency(turn, now);
      this.#pendingBytes -= turn.bytes;
      const { result } = turn;
      if (result.kind === 'close') {
        // What was answered before still leaves.
        if (buffers.length > 0) this.#write(buffers);
        return this.#refuse(result.reason, 'gently');
      }
      if (result.kind === 'none') continue;
      const frame =
        turn.meter === undefined
          ? this.#frameOf(turn, result.body)
          : turn.meter.encode(result.body, this.#frameOf.bind(this, turn));
      if (frame === null) return;
      for (const buffer of frame) buffers.push(buffer);
      if (result.onWritten !== undefined) onWritten.push(result.onWritten);
    }
    if (buffers.length === 0) return;
    this.#activeAt = now;
    if (onWritten.length === 0) return this.#write(buffers);
    this.#write(buffers, (isGone) => {
      if (!isGone) for (const callback of onWritten) callback();
      this.#onTaken();
    });
  }

  #recordLatency({ handler, receivedAt }: Turn, now: number): void {
    const { latency } = this.#options;
    const { name } = handler.api.schema;
    if (!latency.has(name)) latency.set(name, new LatencyHistogram());
    latency.get(name)?.record(now - receivedAt);
  }

  #write(buffers: readonly Uint8Array[], written: (isGone: boolean) => void = this.#onTaken): void {
    const before = this.#unsent;
    if (!this.#connection.writeThen(buffers, written)) this.#clogged = true;
    if (before === 0) this.#tookAt = this.#activeAt;
    this.#count(this.#connection.queuedBytes);
  }

  /** The client has taken a response. */
  readonly #onTaken = (): void => {
    // Also after the connection was ended gently: what is left is counted until it is gone.
    if (this.#unsent === 0) return;
    const before = this.#unsent;
    this.#count(this.#connection.queuedBytes);
    if (this.#unsent < before) this.#tookAt = this.#options.clock.now();
    if (this.#held || this.#paused) this.#goOn();
  };

  #count(unsent: number): void {
    const change = unsent - this.#unsent;
    this.#unsent = unsent;
    if (change !== 0) this.#options.memory.note(change);
  }

  /** There is no memory for the answer to another request: here, or on the whole node. */
  #mustWait(): boolean {
    const { memory, limits } = this.#options;
    if (memory.full || (memory.over && this.#unsent > 0)) return true;
    // Only a clogged connection will drain; waiting for any other would be waiting for ever.
    return this.#clogged && this.#connection.queuedBytes > limits.unsentBytesMax;
  }

  #goOn(): void {
    if (this.#closed) return;
    this.#startTurns();
    this.#adjustReading();
  }

  /** Null when the body does not fit the wire (a text that repeats an overlong name): the connection is closed. */
  #frameOf(turn: Turn, body: unknown): readonly Uint8Array[] | null {
    if (turn.raw) return rawFrame((body as SaslAuthenticateResponse).authBytes);
    const { handler, context, correlationId } = turn;
    const { schema } = handler.api;
    try {
      return responseFrame(
        this.#options.codec,
        schema,
        context.version,
        correlationId,
        body as Encodable<ApiSchema['response']>,
      );
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#refuse(`cannot encode the response: ${error.message}`);
      return null;
    }
  }

  #adjustReading(): void {
    if (this.#closed) return;
    const { pendingRequestsMax, pendingBytesMax } = this.#options.limits;
    // Before the login, each response decides how the next frame is read.
    const turnsMax = this.#session.needsLogin ? 1 : pendingRequestsMax;
    const busy = this.#turns.length >= turnsMax || this.#pendingBytes >= pendingBytesMax;
    const full = busy || this.#throttle.waiting || this.#mustWait();
    if (full === this.#paused) return;
    this.#paused = full;
    if (full) return this.#connection.pause();
    if (!this.#starved) this.#connection.resume();
    this.#readFrames();
  }
}

function rawFrame(bytes: Uint8Array): readonly Uint8Array[] {
  const size = Buffer.alloc(4);
  size.writeInt32BE(bytes.length);
  return [Buffer.concat([size, bytes])];
}

function handle({ handler, context, meter }: Turn, request: unknown): ReturnType<ApiHandler['handle']> {
  return meter === undefined
    ? handler.handle(request, context)
    : meter.account.timed(() => handler.handle(request, context));
}

function checkEntries(request: object): void {
  for (const [field, value] of Object.entries(request)) {
    if (Array.isArray(value) && value.length > ENTRIES_MAX)
      throw new WireError(
        'length',
        `${field} has ${value.length} entries, more than ${ENTRIES_MAX}; split the request`,
      );
  }
}
