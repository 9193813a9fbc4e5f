/**
 * The Kafka protocol on one connection: frames in, handlers called in order, responses out in the order of the requests.
 *
 * ```
 *  input ─▶ FrameReader ─▶ header, version, decode ─▶ turns (one at a time; produces side by side) ─▶ handler
 *                                                          └── responses leave in the order of the requests ─▶ write
 * ```
 *
 * Whatever cannot be understood closes the connection with one log line (an unknown version of ApiVersions alone is
 * answered, so that clients can fall back). Requests that were read wait while the connection is congested or the work budget
 * is used up.
 */
import { Buffer } from 'node:buffer';
import { present } from '../../../../raft/index.ts';
import { hold, inSlicesIfFew, LatencyHistogram, ReceiveBuffers } from '../../../../storage/index.ts';
import type { SharedBuffer, FileRegion, Sendable, Steps, WorkBudget } from '../../../../storage/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import {
  accepts,
  FrameReader,
  readRequestHeader,
  readRequestStart,
  responseFrame,
  responseFrameSteps,
  WireError,
} from '../../../kafka-wire/index.ts';
import type { ApiSchema, Encodable, SaslAuthenticateResponse, WireCodec } from '../../../kafka-wire/index.ts';
import type { ApiHandler, HandlerResult, ListenerIdentity, RequestContext } from './api-handler.ts';
import { keptName } from '../../../platform/bytes/index.ts';
import type { ClientConnection, CloseCause, ConsumerInfo, Session } from '../../../server/index.ts';
import { ClientSession } from './client-session.ts';
import { ConnectionThrottle } from './connection-throttle.ts';
import type { RequestMeter } from './connection-throttle.ts';
import { failureOf, LeftRequests, runsAfterDisconnect, settlesMessages } from './left-requests.ts';
import type { LeftRequestsByClient } from './left-requests.ts';
import { deliveredRecords, publishedRecords } from './record-counts.ts';
import { isLedElsewhere, isRetriedInPlace } from './retried-in-place.ts';
import { ConnectionSends, waitedMsOf } from './send-backlog.ts';
import type { SendBacklog } from './send-backlog.ts';
import type { TimedOutClients } from './timed-out-clients.ts';

export interface RequestLimits {
  /** Largest request, without its size field (Kafka: socket.request.max.bytes). */
  readonly requestBytesMax: number;
  /** Requests of one connection that may be waiting for their answer before reading stops. */
  readonly pendingRequestsMax: number;
  /** Bytes of such requests before reading stops; one request may be larger. */
  readonly pendingBytesMax: number;
}

export interface ConnectionOptions {
  readonly codec: WireCodec;
  readonly handlers: ReadonlyMap<number, ApiHandler>;
  readonly limits: RequestLimits;
  readonly clock: Clock;
  readonly latency: Map<string, LatencyHistogram>;
  readonly leftRequests: LeftRequestsByClient;
  readonly timedOut: TimedOutClients;
}

/** A request from its arrival until its response is written. */
interface Turn {
  readonly handler: ApiHandler;
  /** Null: a SASL message without Kafka headers. */
  readonly correlationId: number | null;
  readonly context: RequestContext;
  /** Read when its turn comes: a request may take thirty times the memory of its frame. Throws {@link WireError}. */
  read: () => unknown;
  /** Size of the frame. */
  readonly bytes: number;
  readonly receivedAt: number;
  /** Null if no quota applies. */
  readonly meter: RequestMeter | null;
  started: boolean;
  /** Set when the handler has answered. */
  result: HandlerResult<unknown> | null;
  /** Set for a large response, which is encoded in slices before it counts as answered. */
  frame?: readonly Sendable[];
}

/** Replaces `read` once it was called, so that a parked request does not keep its frame alive. */
const ALREADY_READ = (): null => null;

/** Topics, groups or resources in one request. Each costs several times as much as a partition. */
const ENTRIES_MAX = 100_000;
/** A request of this size may hold enough items to use up the work budget. */
const LARGE_REQUEST_BYTES = 256 << 10;
/** A response with this many topics, partitions or configs takes about a millisecond to encode. */
const LARGE_RESPONSE_ITEMS = 1000;

/**
 * With a fair share, a burst of sends waits behind the later sends of every other busy client. After this wait it goes first, because
 * most clients time out after 30 s, and their retries may then change the order.
 */
const OVERDUE_MS = 10_000;

/** The first two bytes that a TLS client sends. */
const TLS_HANDSHAKE = 0x1603;
const PRODUCE_KEY = 0;
const API_VERSIONS_KEY = 18;
const SASL_AUTHENTICATE_KEY = 36;
const ALTER_CREDENTIALS_KEY = 51;
/** Like produces, these wait only for a commit. */
const COORDINATOR_WRITES: ReadonlySet<string> = new Set([
  'OffsetCommit',
  'TxnOffsetCommit',
  'AddPartitionsToTxn',
  'AddOffsetsToTxn',
  'EndTxn',
  'InitProducerId',
  'ShareAcknowledge',
]);
/** The reason is in the audit log. */
const LOGIN_FAILED: CloseCause = { kind: 'done', message: 'the login has failed' };

const NO_MEMORY: CloseCause = { kind: 'done', message: 'no memory for more connections' };

const CLIENT_NAME_LENGTH_MAX = 249;

export class KafkaConnection implements Session<Buffer> {
  readonly buffers: ReceiveBuffers;
  readonly #connection: ClientConnection;
  readonly #listener: ListenerIdentity;
  readonly #options: ConnectionOptions;
  readonly #frames: FrameReader;
  readonly #turns: Turn[] = [];
  readonly #gone = new Map<() => void, (() => readonly ConsumerInfo[]) | undefined>();
  readonly #budget: WorkBudget;
  readonly #session: ClientSession;
  readonly #usesSasl: boolean;
  readonly #account: ClientConnection['account'];
  readonly #throttle: ConnectionThrottle;
  readonly #sends: ConnectionSends;
  #closed = false;
  #isNew = true;
  #isHandshakeHeld = false;
  #left: LeftRequests<Turn> | null = null;
  /** Set while the locks of this client's lost consumers wait for this connection to get as far as `turn`. */
  #awaited: { readonly turn: Turn; readonly resolve: () => void } | null = null;
  #pendingBytes = 0;

  constructor(connection: ClientConnection, listener: ListenerIdentity, options: ConnectionOptions) {
    const throttle = new ConnectionThrottle(connection.login, () => {
      connection.activeAt = options.clock.now();
      this.#resume();
    });
    this.#connection = connection;
    this.#listener = listener;
    this.#options = options;
    this.#frames = new FrameReader(options.limits.requestBytesMax, connection.input);
    this.#usesSasl = listener.protocol.startsWith('SASL_');
    this.#session = new ClientSession(connection.login, connection.socket, this.#usesSasl);
    this.buffers = ReceiveBuffers.of(options.clock);
    this.#budget = connection.budget;
    this.#budget.isOverdue = this.#isOverdue;
    this.#account = connection.account;
    this.#throttle = connection.meter = throttle;
    this.#sends = new ConnectionSends(connection, options.timedOut, options.clock);
  }

  isBusy(): boolean {
    const { pendingRequestsMax, pendingBytesMax } = this.#options.limits;
    // Before the login, each response decides how the next frame is read.
    const turnsMax = this.#session.needsLogin ? 1 : pendingRequestsMax;
    const isFull = this.#turns.length >= turnsMax || this.#pendingBytes >= pendingBytesMax;
    const connection = this.#connection;
    const isHeld = connection.isBacklogged || (this.#turns.at(-1)?.started === false && connection.isCongested);
    if (!connection.isGone && isFull) this.#awaitSettlements();
    if (!connection.isGone && (isFull || isHeld)) return true;
    return !this.#throttle.admits(this.#frames);
  }

  read(): Buffer | null {
    const bytesMax = this.#session.requestBytesMax(this.#options.limits.requestBytesMax);
    const result = this.#frames.next(bytesMax);
    if (result.kind === 'frame') return result.bytes;
    if (result.kind === 'refused' && !this.#connection.isGone)
      this.#refuse(
        result.size >>> 16 === TLS_HANDSHAKE
          ? 'TLS handshake on a plaintext port'
          : `request size ${result.size} is outside 0 to ${bytesMax} bytes`,
      );
    return null;
  }

  start(frame: Buffer): true {
    try {
      this.#understand(frame);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#refuse(error.message);
    }
    if (!this.#connection.isGone) this.startQueued();
    return true;
  }

  sizeOf(frame: Buffer): number {
    return frame.length;
  }

  partialBytes(): number {
    return this.#frames.taken();
  }

  expectedBytes(): number {
    return this.#frames.expected();
  }

  hasQueued(): boolean {
    return this.#turns.at(-1)?.started === false;
  }

  isWorking(): boolean {
    return this.#turns.length > 0;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  mayRead(): boolean {
    return !this.#connection.isCongested;
  }

  readonly #inTurn: NonNullable<RequestContext['inTurn']> = (bytes, read) =>
    this.#connection.turns.run(this, bytes, read);

  onCongestion(): void {
    if (this.#connection.isBacklogged) this.#connection.advance();
    else this.startQueued();
  }

  /** A client that is changing its own password gets the response first. */
  onLoginEnded(message: string): void {
    const [turn] = this.#turns;
    this.#session.failed = true;
    if (turn?.started !== true || turn.handler.api.schema.key !== ALTER_CREDENTIALS_KEY)
      this.#connection.abort({ kind: 'done', message });
  }

  finish(): void {
    this.#connection.close();
  }

  onClose({ kind }: CloseCause): void {
    const hasLeft = kind === 'done' && this.#connection.isGone && !this.#session.failed;
    const left: Turn[] = [];
    this.#closed = true;
    this.#throttle.close();
    const oldest = this.#turns.find(({ context }) => context.backlog !== undefined)?.context.backlog;
    if (oldest !== undefined) this.#sends.onClose(oldest);
    for (const turn of this.#turns.splice(0)) {
      const { name } = turn.handler.api.schema;
      const isWanted = hasLeft && turn.result === null && runsAfterDisconnect(turn.handler);
      if (isWanted && (turn.started || !this.#options.leftRequests.isFull)) left.push(turn);
      else if (!turn.started) {
        this.#account.release(turn.bytes);
        if (isWanted) this.#connection.reportDrop('the request buffer is full');
        else if (hasLeft && COORDINATOR_WRITES.has(name))
          this.#connection.reportDrop(`its ${name} request had not started`);
      }
    }
    if (left.length > 0) this.#runLeftRequests(left);
    if (this.#awaited !== null) void Promise.resolve(this.#left?.settled).then(this.#awaited.resolve);
    for (const callback of [...this.#gone.keys()]) callback();
    this.#gone.clear();
  }

  consumers(): readonly ConsumerInfo[] {
    return [...this.#gone.values()].flatMap((describe) => describe?.() ?? []);
  }

  #refuse(message: string): void {
    this.#connection.abort({ kind: 'error', message });
  }

  /** Runs what a client has sent before it left, as one with acks=0 or a worker that exits does. */
  #runLeftRequests(turns: readonly Turn[]): void {
    const yields = (): boolean => this.#connection.yields(this.#pendingBytes);
    const { leftRequests } = this.#options;
    const drop = (): void => {
      this.#left?.abandon();
      this.#connection.reportDrop('the node is shutting down');
    };
    const bytes = turns.reduce((sum, turn) => sum + (turn.started ? 0 : turn.bytes), 0);
    const onStarted = (): void => {
      if (leftRequests.onStop.delete(drop)) leftRequests.bytes -= bytes;
    };
    leftRequests.bytes += bytes;
    this.#left = new LeftRequests(turns, { yields, start: (turn) => this.#start(turn), onStarted });
    leftRequests.onStop.add(drop);
    leftRequests.add(this.#client, this.#left.settled);
    this.#left.advance();
  }

  /** A full connection is not read, so its end is not seen. Its settlements count as left behind until they are answered. */
  #awaitSettlements(): void {
    const turn = this.#turns.at(-1);
    if (this.#awaited !== null || turn === undefined || !settlesMessages(turn.handler)) return;
    const answered = new Promise<void>((resolve) => (this.#awaited = { turn, resolve }));
    this.#options.leftRequests.add(this.#client, answered);
  }

  get #client(): string {
    const { host, principal } = this.#session.caller;
    return `${host} ${principal}`;
  }

  readonly #isOverdue = (): boolean => {
    const backlog = this.#turns[0]?.context.backlog;
    return backlog !== undefined && waitedMsOf(backlog) > OVERDUE_MS;
  };

  readonly #isGone = (): boolean => this.#closed;

  readonly #afterLeftRequests = (callback: () => void): void =>
    this.#options.leftRequests.after(this.#client, callback);

  /** Queues the request. Throws {@link WireError} for bytes that are none. */
  #understand(frame: Buffer): void {
    const { handlers, codec } = this.#options;
    if (this.#session.expectsRawToken) {
      const handler = present(handlers.get(SASL_AUTHENTICATE_KEY), 'the SaslAuthenticate handler');
      return this.#queue(handler, null, this.#contextOf(0, ''), frame.length, () => ({ authBytes: frame }));
    }
    const { apiKey, apiVersion, correlationId } = readRequestStart(frame);
    const handler = handlers.get(apiKey);
    if (handler === undefined) return this.#refuse(`unknown API key ${apiKey}`);
    const { schema } = handler.api;
    if (!this.#session.admits(schema)) return this.#connection.abort(LOGIN_FAILED);
    if (!accepts(handler.api, apiVersion)) {
      if (apiKey !== API_VERSIONS_KEY) return this.#refuse(`unsupported version ${apiVersion} of ${schema.name}`);
      // The handler answers in version 0 with UNSUPPORTED_VERSION.
      return this.#queue(handler, correlationId, this.#contextOf(0, ''), 0, () => ({ unsupported: true }));
    }
    const { clientId, bodyAt } = readRequestHeader(frame, schema);
    const read = (): unknown => codec.decodeRequest(schema, apiVersion, frame, bodyAt);
    this.#connection.clientName = keptName(clientId, CLIENT_NAME_LENGTH_MAX);
    if (!this.#connection.isServed) {
      if (apiKey !== API_VERSIONS_KEY) return this.#connection.abort(NO_MEMORY);
      const context = { ...this.#contextOf(apiVersion, clientId), lacksMemory: true };
      return this.#queue(handler, correlationId, context, frame.length, read);
    }
    if (this.#isNew && apiKey === API_VERSIONS_KEY) this.#holdHandshake();
    this.#isNew = false;
    const memory = hold(frame);
    // Other requests may be parked for long, and must not keep their frame alive.
    const context =
      apiKey === PRODUCE_KEY
        ? this.#contextOf(apiVersion, clientId, memory, this.#sends.newBacklog())
        : this.#contextOf(apiVersion, clientId);
    this.#queue(handler, correlationId, context, frame.length, read);
  }

  #holdHandshake(): void {
    const wait = this.#sends.handshakeWait();
    this.#isHandshakeHeld = wait !== null;
    void wait?.then(() => {
      this.#isHandshakeHeld = false;
      this.#resume();
    });
  }

  #queue(
    handler: ApiHandler,
    correlationId: number | null,
    context: RequestContext,
    bytes: number,
    read: () => unknown,
  ): void {
    const meter = this.#throttle.takeMeter();
    const receivedAt = this.#connection.activeAt;
    this.#turns.push({ handler, correlationId, context, read, bytes, receivedAt, meter, started: false, result: null });
    this.#pendingBytes += bytes;
    this.#account.hold(bytes);
  }

  #contextOf(
    version: number,
    clientId: string,
    memory: SharedBuffer | null = null,
    backlog?: SendBacklog,
  ): RequestContext {
    return {
      memory,
      backlog,
      version,
      clientId,
      remote: this.#connection.remote,
      connectionId: this.#connection.id,
      receivedAt: this.#connection.receivedAt,
      listener: this.#listener,
      caller: this.#session.caller,
      sasl: this.#usesSasl ? this.#session : null,
      takesRegion: this.#connection.socket.sink !== undefined,
      inTurn: this.#inTurn,
      work: this.#connection.work,
      isGone: this.#isGone,
      afterLeftRequests: this.#afterLeftRequests,
      onGone: (callback, consumers) => {
        if (this.#closed) callback();
        else this.#gone.set(callback, consumers);
        return () => void this.#gone.delete(callback);
      },
    };
  }

  /** Starts what may start: the first waiting turn, and behind it others that may run side by side with all before them. */
  startQueued(): void {
    if (this.#closed) return this.#left?.advance();
    const first = this.#turns[0];
    // Turns start in order: when the last has started, all have.
    if (first === undefined || this.#turns.at(-1)?.started === true || this.#isHandshakeHeld) return;
    for (const turn of [...this.#turns]) {
      const sideBySide = first.handler.pipelined && turn.handler === first.handler;
      if (turn !== first && !sideBySide) return;
      if (!turn.started) {
        // The response to a produce is small, so other clients' unread responses do not hold it back.
        const mustWait = turn.handler.pipelined ? this.#connection.isBacklogged : this.#connection.isCongested;
        if (mustWait || this.#connection.yields(this.#pendingBytes)) return;
        this.#start(turn);
      }
      if (this.#closed) return;
    }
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
    if (result === null) return this.#left?.onFinished(turn);
    if (!(result instanceof Promise)) return this.#settle(turn, result);
    const counted = keepsBytes || COORDINATOR_WRITES.has(turn.handler.api.schema.name) ? 1 : 0;
    this.#connection.work.started += counted;
    void result.then((settled) => {
      this.#connection.work.finished += counted;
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
    if (result === null) this.#left?.onFinished(turn);
    else this.#settle(turn, result);
  }

  /** The result is wrapped so that the queue of long jobs does not wait for a parked request. */
  *#decodeAndHandle(turn: Turn): Steps<{ readonly handling: ReturnType<ApiHandler['handle']> | null }> {
    const isDropped = (): boolean => this.#closed && this.#left?.isRunning(turn) !== true;
    yield;
    const request = isDropped() ? null : this.#readRequest(turn);
    yield;
    return { handling: request === null || isDropped() ? null : handle(turn, request) };
  }

  /** Null when the bytes are no such request: the connection is closed. */
  #readRequest(turn: Turn): unknown {
    try {
      const request = turn.meter === null ? turn.read() : turn.meter.decode(turn.read);
      turn.read = ALREADY_READ;
      if (turn.bytes > ENTRIES_MAX) checkEntries(request as object);
      this.#connection.countPublished(publishedRecords(turn.handler.api.schema, request));
      return request;
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#refuse(error.message);
      return null;
    }
  }

  #settle(turn: Turn, result: HandlerResult<unknown>): void {
    if (this.#closed) return this.#settleLeft(turn, result);
    const { handler, context, correlationId } = turn;
    if (result.kind === 'response' && !handler.pipelined && correlationId !== null && turn.frame === undefined) {
      const { codec } = this.#options;
      if (codec.responseHasItems(handler.api.schema, context.version, result.body, LARGE_RESPONSE_ITEMS))
        return void this.#settleLarge(turn, correlationId, result);
    }
    const { work } = this.#connection;
    if (work.isRefused === false && result.kind === 'response') work.isRefused = isRetriedInPlace(result.body);
    const isSentAway =
      work.isRefused !== null && result.kind === 'response' && isLedElsewhere(turn.handler.api.schema, result.body);
    turn.result = isSentAway ? { kind: 'close', reason: 'this node is not the leader, and has no controller' } : result;
    if (this.#turns[0] !== turn) return;
    this.#writeReady();
    if (this.#closed) return;
    if (this.#session.failed) return this.#connection.close(LOGIN_FAILED);
    this.#resume();
  }

  /** Its client cannot be told of a failure, so the operator is. */
  #settleLeft(turn: Turn, result: HandlerResult<unknown>): void {
    const failure = this.#left?.isRunning(turn) === true ? failureOf(turn.handler, result) : null;
    if (failure !== null) this.#connection.reportDrop(failure);
    this.#left?.onFinished(turn);
  }

  async #settleLarge(
    turn: Turn,
    correlationId: number,
    result: HandlerResult<unknown> & { body: unknown },
  ): Promise<void> {
    const encoding = inSlicesIfFew(this.#budget, this.#encodeLarge(turn, correlationId, result.body));
    if (encoding instanceof Promise) await encoding;
    if (turn.frame !== undefined || this.#closed) this.#settle(turn, result);
  }

  /** Sets the turn's frame, unless the connection closes first. */
  *#encodeLarge(turn: Turn, correlationId: number, plain: unknown): Steps<void> {
    const { handler, context, meter } = turn;
    const body = meter === null ? plain : meter.encode(plain, (throttled) => throttled);
    const steps = responseFrameSteps(this.#options.codec, handler.api.schema, context.version, correlationId, body);
    try {
      while (!this.#closed) {
        const step = meter === null ? steps.next() : meter.account.timed(() => steps.next());
        if (step.done === true) return void (turn.frame = step.value);
        yield;
      }
    } catch (error) {
      this.#refuseResponse(error);
    }
  }

  /** Writes the responses of the finished turns at the front, as one write. */
  #writeReady(): void {
    const buffers: Sendable[] = [];
    const onWritten: (() => void)[] = [];
    const now = this.#options.clock.now();
    for (let turn = this.#turns[0]; turn?.result != null; turn = this.#turns[0]) {
      this.#turns.shift();
      this.#recordLatency(turn, now);
      this.#pendingBytes -= turn.bytes;
      if (this.#awaited?.turn === turn) {
        this.#awaited.resolve();
        this.#awaited = null;
      }
      const { result } = turn;
      if (result.kind === 'close') {
        // What was answered before still leaves.
        if (buffers.length > 0) this.#connection.write(buffers);
        return this.#connection.fail(result.reason);
      }
      if (result.kind === 'none') continue;
      const frame =
        turn.frame ??
        (turn.meter === null
          ? this.#frameOf(turn, result.body)
          : turn.meter.encode(result.body, this.#frameOf.bind(this, turn)));
      if (frame === null) return;
      this.#connection.countDelivered(deliveredRecords(turn.handler.api.schema, result.body));
      for (const buffer of frame) buffers.push(buffer);
      if (result.onWritten !== undefined) onWritten.push(result.onWritten);
    }
    if (buffers.length === 0) return;
    if (onWritten.length === 0) return void this.#connection.write(buffers);
    this.#connection.write(buffers, (isGone) => {
      if (!isGone) for (const callback of onWritten) callback();
    });
  }

  #recordLatency({ handler, receivedAt }: Turn, now: number): void {
    const { latency } = this.#options;
    const { name } = handler.api.schema;
    if (!latency.has(name)) latency.set(name, new LatencyHistogram());
    latency.get(name)?.record(now - receivedAt);
  }

  #resume(): void {
    this.startQueued();
    if (this.#connection.isPaused) this.#connection.advance();
  }

  /** Null when the body does not fit the wire (a text that repeats an overlong name): the connection is closed. */
  #frameOf(turn: Turn, body: unknown): readonly Sendable[] | null {
    const { handler, context, correlationId } = turn;
    if (correlationId === null) return rawFrame((body as SaslAuthenticateResponse).authBytes);
    const { schema } = handler.api;
    try {
      return responseFrame<ApiSchema, FileRegion>(
        this.#options.codec,
        schema,
        context.version,
        correlationId,
        body as Encodable<ApiSchema['response']>,
      );
    } catch (error) {
      this.#refuseResponse(error);
      return null;
    }
  }

  #refuseResponse(error: unknown): void {
    if (!(error instanceof WireError)) throw error;
    this.#refuse(`cannot encode the response: ${error.message}`);
  }
}

function rawFrame(bytes: Uint8Array): readonly Uint8Array[] {
  const size = Buffer.alloc(4);
  size.writeInt32BE(bytes.length);
  return [Buffer.concat([size, bytes])];
}

function handle({ handler, context, meter }: Turn, request: unknown): ReturnType<ApiHandler['handle']> {
  return meter === null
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
