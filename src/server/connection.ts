/**
 * One client connection of any protocol: the read loop, back-pressure, deadlines, memory charges and counters.
 *
 * ```
 *  socket ─▶ input ─▶ session.read() ─▶ session.start() … flushSoon() ─▶ session.flush() ─▶ write() ─▶ socket
 * ```
 * The socket is not read while request memory is full, or while a request waits and the read-ahead is buffered.
 */
import { eventTime, Scheduler } from '../../storage/index.ts';
import type { Sendable, WorkBudget } from '../../storage/index.ts';
import { ChunkBuffer } from '../platform/bytes/index.ts';
import type { Clock, CloseReason, Connection, ConnectionHandler, LogSink } from '../platform/ports/index.ts';
import type { Principal, Security } from '../security/index.ts';
import { BlockedReads } from './blocked-reads.ts';
import type { ConnectionInfo, ListenerPort } from './connections.ts';
import { ClientWork } from './client-work.ts';
import { GONE_MS, GoneDeadline } from './gone-deadline.ts';
import type { GoneClient } from './gone-deadline.ts';
import { ClientLogin } from './login.ts';
import { Output } from './output.ts';
import { READ_BYTES, UNPAUSED_BYTES } from './request-memory.ts';
import type { RequestAccount, RequestMemory } from './request-memory.ts';
import type { ReadTurns } from './read-turns.ts';
import type { ResponseMemory } from './response-memory.ts';
import type { SessionDetails } from './session-details.ts';
import type { SessionMemory } from './session-memory.ts';
import { isForced } from './session.ts';
import type { CloseCause, ConsumerInfo, ExclusiveQueue, Session } from './session.ts';

export interface ConnectionLimits {
  /** Includes the time for which a starting node holds logins back. */
  loginMs: number;
  /** The largest incomplete request before the login. */
  loginBytesMax: number;
  /** A request must be complete this long after its first byte, plus a second for each 32 KB of it, or else gain 32 KB in this time. */
  requestMs: number;
  /** Without traffic and without work. */
  idleMs: number;
  /** Reading continues below this while a request waits, so that heartbeats and a hang-up are noticed. */
  readAheadBytes: number;
  /** Above this the connection is congested. */
  unsentBytesMax: number;
}

/** For the metrics, by protocol. */
export interface ProtocolStats {
  connections: number;
  refused: number;
  published: number;
  delivered: number;
  /** Messages that could not be stored, from clients that asked for no confirmation. */
  dropped: number;
  /** Errors that closed a connection or a channel. */
  errors: number;
}

/** What the connections of a node share. */
export interface SharedResources {
  readonly clock: Clock;
  readonly security: Security;
  readonly requests: RequestMemory;
  readonly responses: ResponseMemory;
  readonly turns: ReadTurns;
  readonly sessions: SessionMemory;
  nextId(): number;
  /** False for a connection in the reserve that is not an operator's. The refusal is logged. */
  serves(connection: ClientConnection): boolean;
  /** Counts and logs that requests of a disconnected client will not be executed. */
  reportDrop(client: Pick<ConnectionInfo, 'protocol' | 'remote'>, reason: string): void;
  /** Counts that a connection has ended with requests that had not started. */
  countUnstarted(protocol: string): void;
}

export interface ConnectionOptions {
  readonly shared: SharedResources;
  readonly protocol: string;
  readonly limits: ConnectionLimits;
  readonly stats: ProtocolStats;
  readonly log: Pick<LogSink, 'log'>;
  /** The log message for a connection that an error has closed. */
  readonly errorMessage: string;
  /** The socket and the session have both ended. */
  readonly onEnded: (connection: ClientConnection) => void;
}

/** What extends the deadline of a request: see `requestMs`. */
const BYTES_PER_MS = 32;
const PROGRESS_BYTES = 32_000;
export const DONE: CloseCause = { kind: 'done', message: 'the client has closed the connection' };
export const SHUTDOWN: CloseCause = { kind: 'shutdown', message: 'the node is shutting down or fenced' };
const OPENING: Session = { read: () => null, start: () => false, sizeOf: () => 0, finish() {}, onClose() {} };

export class ClientConnection implements ConnectionInfo {
  readonly id: number;
  readonly protocol: string;
  readonly remote: string;
  readonly connectedAt: number;
  readonly socket: Pick<Connection, 'remote' | 'certificateSubject' | 'relayedFor' | 'sink'>;
  readonly port: ListenerPort;
  readonly login: ClientLogin;
  readonly input = new ChunkBuffer();
  /** {@link hold} counts here. The session adds the requests that it does not hold. */
  readonly work = new ClientWork();
  /** A copy of the listener's, which the session may change. */
  readonly limits: ConnectionLimits;
  /** For a session that needs more than {@link hold}. */
  readonly account: RequestAccount;
  /** Its claim on the event loop. */
  readonly budget: WorkBudget;
  readonly blockedReads: BlockedReads;
  clientName = '';
  /** The connection's quotas, once it has any. The time of the read loop is charged to them. */
  meter: { readonly isWaiting: boolean; readonly waitsForBuffer?: boolean; timed?(work: () => void): void } | null =
    null;
  bytesIn = 0;
  published = 0;
  delivered = 0;
  /** When bytes last came in or went out. */
  activeAt: number;
  /** When the last bytes arrived. */
  receivedAt = 0;
  /** The client will send no more. Start no delivery: one that has closed its socket looks the same until a write fails. */
  hasHungUp = false;
  /** The socket has closed. */
  isGone = false;
  readonly #socket: Connection;
  readonly #options: ConnectionOptions;
  readonly #output: Output;
  readonly #openedAt: number;
  #session = OPENING;
  #cause: CloseCause | null = null;
  /** Decoded, but not started, and the bytes that are charged for it. */
  #next: unknown = null;
  #nextBytes = 0;
  /** When the first byte of the incomplete request arrived. */
  #requestAt: number | null = null;
  #progress = { bytesIn: 0, at: -Infinity };
  #startedRequests = 0;
  #heldRequests = 0;
  #retainedBytes = 0;
  /** The read loop has stopped for another reason than a lack of input. */
  #isWaiting = false;
  #isYielding = false;
  #isSettling = false;
  #isStreamPaused = false;
  #isPaused = false;
  #wasReadFull = false;
  #resumedAt = -Infinity;
  #isAdvancing = false;
  #mustRepeat = false;
  #isFlushDue = false;
  #isWritable = true;
  #hasDropped = false;
  #goneDeadline: GoneDeadline | null = null;

  constructor(socket: Connection, port: ListenerPort, options: ConnectionOptions) {
    const { clock, security, requests, responses } = options.shared;
    this.socket = this.#socket = socket;
    this.port = port;
    this.#options = options;
    this.id = options.shared.nextId();
    this.protocol = options.protocol;
    this.remote = socket.remote;
    this.limits = { ...options.limits };
    this.budget = Scheduler.of(clock).client();
    this.blockedReads = new BlockedReads(clock);
    this.connectedAt = clock.wallNow();
    this.activeAt = this.#openedAt = clock.now();
    this.login = new ClientLogin(security, socket, (message) => this.#onLoginEnded(message));
    this.#output = new Output(socket, {
      clock,
      responses,
      unsentBytesMax: options.limits.unsentBytesMax,
      onCongestion: (isCongested, mayAdvance) => this.#onCongestion(isCongested, mayAdvance),
      onBroken: (kind) => this.abort({ kind, message: 'a partly sent response cannot be completed' }),
    });
    this.account = requests.open({
      resume: () => this.advance(),
      evict: (bytes) =>
        this.abort(error(`stalled with ${bytes} request bytes buffered while queued.max.request.bytes was exhausted`)),
      client: () => `${this.protocol} ${this.login.caller.host} ${this.principal}`,
      waitsForNode: () =>
        this.#isSettling ||
        this.budget.isWaiting ||
        this.#session.waitsForBudget?.() === true ||
        (!this.isGone && this.meter?.waitsForBuffer === true),
      isThrottled: () => !this.isGone && this.meter?.isWaiting === true,
    });
  }

  get principal(): Principal | null {
    return this.login.isAuthenticated ? this.login.caller.principal : null;
  }

  get bytesOut(): number {
    return this.#output.bytes;
  }

  get turns(): ReadTurns {
    return this.#options.shared.turns;
  }

  get isClosed(): boolean {
    return this.#cause !== null;
  }

  /** The node does not read the socket now, or still has all that the client sent, so its silence means nothing. */
  get isPaused(): boolean {
    return this.#isPaused || (this.hasHungUp && this.#isWaiting);
  }

  /** True: this client or the node has too many unsent bytes. Deliver nothing, and start nothing that has a large reply. */
  get isCongested(): boolean {
    return this.#output.isCongested;
  }

  /** The part of `isCongested` that is this client's own doing. Start nothing that has a reply. */
  get isBacklogged(): boolean {
    return this.#output.isBacklogged;
  }

  /** Who causes `isCongested`. */
  get congestion(): 'none' | 'own' | 'others' {
    if (!this.isCongested) return 'none';
    return this.isBacklogged ? 'own' : 'others';
  }

  get unsentBytes(): number {
    return this.#output.unsent;
  }

  get retainedBytes(): number {
    return this.#retainedBytes;
  }

  /** False: the node has no memory for this client. Ask once `clientName` is known. */
  get isServed(): boolean {
    return this.#options.shared.serves(this);
  }

  get stuckMs(): number {
    return this.#output.stuckMs;
  }

  /**
   * How long after `time` the client was certainly still connected. Call it when the socket has closed. The node sees a close some
   * turns late, and not at all while it does not read the socket.
   */
  openMsSince(time: number): number {
    if (this.#isPaused) return 0;
    return Math.max(0, Scheduler.of(this.#options.shared.clock).polledAt - Math.max(time, this.#resumedAt));
  }

  /** The client has settled a delivery. That shows that it reads, long before the socket's buffers do. */
  noteConsuming(): void {
    this.#output.noteConsuming();
  }

  get isConsuming(): boolean {
    return this.#output.isConsuming;
  }

  consumers(): readonly ConsumerInfo[] {
    return [...(this.#session.consumers?.() ?? [])];
  }

  exclusiveQueues(): readonly ExclusiveQueue[] {
    return this.#session.exclusiveQueues?.() ?? [];
  }

  details(): SessionDetails | null {
    return this.#session.details?.() ?? null;
  }

  /** Starts `session`, and returns the handler of the socket's events. */
  attach(session: Session): ConnectionHandler {
    this.#session = session;
    if (this.#cause !== null) session.onClose(this.#cause);
    return {
      onData: (chunk) => this.#onData(chunk),
      readTarget: () => this.#readTarget(),
      onLeftover: (chunk) => {
        this.account.isWatched = true;
        this.#onData(chunk);
        if (this.blockedReads.isBlocked) this.reportDrop('the request buffer is full');
        return !this.blockedReads.isBlocked;
      },
      onDrain: () => this.#onDrain(),
      onClose: (reason) => this.#onSocketClosed(reason),
      ...(session.onHangUp !== undefined && { onHalfClose: () => this.#onHangUp() }),
    };
  }

  /** For a port that serves two protocols. The session until now must be busy, and hold nothing. It is not closed. */
  replace(session: Session): void {
    this.#session = session;
    this.advance();
  }

  /** Starts the requests that can start. Call it when something that a request waited for has happened. */
  advance(): void {
    this.#mustRepeat = true;
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    while (this.#mustRepeat && this.#cause === null) {
      this.#mustRepeat = false;
      if (this.meter?.timed === undefined) this.#startRequests();
      else this.meter.timed(this.#startRequests);
      if (this.hasHungUp && !this.#isWaiting && this.#cause === null) this.#session.finish();
      if (this.#cause === null) this.#regulateInput();
    }
    this.#isAdvancing = false;
    this.budget.leave();
  }

  /**
   * Ask before a request starts. True: it is another's turn, and the connection advances when it is this one's again.
   * @param waitingBytes of the requests that have not started
   */
  yields(waitingBytes: number): boolean {
    if (!this.#isYielding && !this.budget.exhausted()) return false;
    this.budget.waitsWith(waitingBytes);
    if (!this.#isYielding) this.budget.resumeLater(this.#endYield);
    this.#isYielding = true;
    return true;
  }

  /** One write. `written` is called when the operating system has the bytes, or with `isGone` when it never will. */
  write(buffers: readonly Sendable[], written?: (isGone: boolean) => void): boolean {
    if (!this.#isWritable || this.isGone) {
      if (written !== undefined) this.#options.shared.clock.defer(() => written(true));
      return true;
    }
    if (this.limits.idleMs !== Infinity) this.activeAt = this.#options.shared.clock.now();
    return this.#output.write(buffers, written);
  }

  /** Calls the session's `flush` at the end of this turn, so that its replies leave in one write, and then advances. */
  flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#options.shared.clock.defer(this.#flush);
  }

  /** Counts response bytes that wait outside the socket's queue, such as behind HTTP/2's flow control. */
  noteUnsent(change: number): void {
    this.#output.noteUnsent(change);
  }

  /**
   * Charges a request that the node will finish without the client's help. While memory is full, reading pauses.
   * Not for a publish, which the publish buffer counts: a queue without a leader must not fill this memory.
   */
  hold(bytes: number): void {
    if (this.#cause !== null) return;
    this.#heldRequests += 1;
    this.work.started += 1;
    this.account.running += 1;
    this.account.hold(bytes);
  }

  /** Ends one `hold` of the same size. Closing ends all. */
  release(bytes: number): void {
    if (this.#cause !== null) return;
    this.#heldRequests -= 1;
    this.work.finished += 1;
    this.account.running -= 1;
    this.account.release(bytes);
    if (this.#isWaiting && this.#next === null) this.flushSoon();
  }

  /** Charges state that only the client can end, after the login. False: it does not fit, so refuse the request. */
  retain(bytes: number): boolean {
    const { sessions } = this.#options.shared;
    const before = this.#retainedBytes;
    if (this.#cause !== null || !sessions.resize(this.login.caller.principal, before, before + bytes)) return false;
    this.#retainedBytes += bytes;
    return true;
  }

  /** Any part of what was retained. Closing frees all. */
  unretain(bytes: number): void {
    this.retain(-bytes);
  }

  countPublished(count = 1): void {
    this.published += count;
    this.#options.stats.published += count;
  }

  countDelivered(count = 1): void {
    this.#output.hasDeliveries ||= count > 0;
    this.delivered += count;
    this.#options.stats.delivered += count;
  }

  countDropped(count = 1): void {
    this.#options.stats.dropped += count;
  }

  /** For an error that leaves the connection open. */
  countError(): void {
    this.#options.stats.errors += 1;
  }

  /** Logs and counts an error that ends the connection. `fail` calls it. */
  report(reason: string): void {
    this.countError();
    this.#options.log.log('warn', this.#options.errorMessage, { remote: this.remote, reason });
  }

  /** Logs and counts, once, that the node will not execute all that it has received from this disconnected client. */
  reportDrop(reason: string): void {
    if (!this.#hasDropped) this.#options.shared.reportDrop(this, reason);
    this.#hasDropped = true;
  }

  /** Ends the session now, and the socket once what is queued has been sent. */
  close(cause: CloseCause = DONE): void {
    if (this.#endSession(cause)) this.#output.end();
  }

  fail(message: string): void {
    this.close(error(message));
  }

  /** Like `close`, but drops what is queued unless the session has last words for a client that reads. */
  abort(cause: CloseCause): void {
    const [before, wasReading] = [this.bytesOut, this.unsentBytes === 0];
    const wasOpen = this.#endSession(cause);
    if (wasOpen && wasReading && this.bytesOut > before) return this.#output.end();
    this.#socket.destroy();
    this.#output.discard();
  }

  /** This connection for a library that expects a socket. Pass it the chunks of the session's `onData`. */
  asStream(): Connection {
    const socket = this.#socket;
    const setPaused = (isPaused: boolean): void => {
      this.#isStreamPaused = isPaused;
      this.advance();
    };
    return {
      remote: this.remote,
      certificateSubject: socket.certificateSubject ?? null,
      get queuedBytes() {
        return socket.queuedBytes;
      },
      write: (buffers) => this.write(buffers),
      writeThen: (buffers, written) => this.write(buffers, written),
      pause: () => setPaused(true),
      resume: () => setPaused(false),
      end: () => this.close(),
      destroy: () => this.abort(DONE),
    };
  }

  /** The node's response memory has become short, or has room again. */
  onResponseMemory(): void {
    this.#output.update();
  }

  /** Closes the connection if its client is too slow or too quiet. */
  checkDeadlines(now: number): void {
    if (this.#cause !== null) return;
    const { loginMs, requestMs, idleMs } = this.limits;
    if (this.isGone && this.#session.blocksOthers?.() === true)
      this.#goneDeadline ??= new GoneDeadline(this.#options.shared.clock, this.#observeGone, this.#onGoneDeadline);
    if (!this.login.isAuthenticated && now - this.#openedAt > loginMs)
      return this.abort({ kind: 'login-timeout', message: `no login within ${loginMs} ms` });
    const elapsed = now - (this.#requestAt ?? now);
    const bytes = this.#bufferedBytes;
    if (this.bytesIn >= this.#progress.bytesIn + PROGRESS_BYTES) this.#progress = { bytesIn: this.bytesIn, at: now };
    if (elapsed > requestMs + bytes / BYTES_PER_MS && now - this.#progress.at >= requestMs)
      return this.abort(error(`request incomplete after ${Math.round(elapsed)} ms, ${bytes} bytes received`));
    const isWorking =
      this.meter?.isWaiting === true || (this.#session.isWorking?.() === true && !this.#output.isClogged);
    if (!isWorking && now - this.activeAt > idleMs) this.abort({ kind: 'idle', message: `idle for ${idleMs} ms` });
  }

  get #bufferedBytes(): number {
    return this.input.length + (this.#session.partialBytes?.() ?? 0);
  }

  get #waitsForQuota(): boolean {
    return this.meter?.isWaiting === true && this.meter.waitsForBuffer !== true;
  }

  get #hasUnstartedRequests(): boolean {
    const hasInput = this.#next !== null || (this.#isWaiting && this.#bufferedBytes > 0);
    return hasInput || this.#session.hasQueued?.() === true;
  }

  readonly #observeGone = (): GoneClient => ({
    progress: this.#startedRequests + this.work.finished,
    waitedMs: this.budget.waitedMs + Scheduler.of(this.#options.shared.clock).replication.waitedMs,
    isThrottled: this.#waitsForQuota,
  });

  readonly #onGoneDeadline = (): void => {
    this.#goneDeadline = null;
    if (this.#session.blocksOthers?.() !== true) return;
    if (this.#hasUnstartedRequests)
      this.reportDrop(
        `its requests were stuck or throttled for ${GONE_MS} ms, and other clients may need what it holds`,
      );
    this.close();
  };

  #onData(chunk: Buffer): void {
    if (this.#cause !== null) return;
    this.bytesIn += chunk.length;
    this.#wasReadFull = chunk.length >= READ_BYTES;
    this.activeAt = this.receivedAt = eventTime(this.#options.shared.clock).now();
    if (this.#session.onData === undefined) this.input.push(chunk);
    else this.#session.onData(chunk);
    this.advance();
  }

  #readTarget(): Buffer | null {
    const { input } = this;
    if (this.#cause !== null || this.#isPaused || !this.login.isAuthenticated || input.missingBytes === 0) return null;
    return input.isAllocatedAhead || this.account.allocateAhead(input.missingBytes)
      ? input.allocateAhead(this.#session.buffers)
      : null;
  }

  #onDrain(): void {
    this.activeAt = this.#options.shared.clock.now();
    this.#output.onDrain();
    if (this.#cause === null) this.#session.onDrain?.();
    this.advance();
  }

  #onCongestion(isCongested: boolean, mayAdvance: boolean): void {
    if (this.#cause !== null) return;
    this.#session.onCongestion?.(isCongested);
    if (!isCongested) this.turns.advance();
    if (mayAdvance) this.advance();
  }

  #onLoginEnded(message: string): void {
    if (this.#session.onLoginEnded === undefined) this.fail(message);
    else this.#session.onLoginEnded(message);
  }

  #onHangUp(): void {
    if (this.#cause !== null) return;
    this.hasHungUp = true;
    this.#session.onHangUp?.();
    this.turns.advance();
    this.advance();
  }

  #onSocketClosed(reason: CloseReason): void {
    const wasClosed = this.#cause !== null;
    this.isGone = true;
    if (reason === 'local') this.#endSession(SHUTDOWN);
    else if (!wasClosed && reason !== 'ended' && reason !== 'reset')
      this.#options.log.log('debug', 'connection lost', { remote: this.remote, reason });
    this.#onHangUp();
    this.#output.discard();
    if (wasClosed) this.#options.onEnded(this);
  }

  readonly #flush = (): void => {
    this.#isFlushDue = false;
    if (this.#cause === null) this.#session.flush?.();
    this.advance();
  };

  readonly #startRequests = (): void => {
    const session = this.#session;
    const { account } = this;
    const isScheduled = session.startQueued === undefined;
    if (!this.#isSettling) this.#yieldToClock();
    while (this.#cause === null) {
      this.#isWaiting = true;
      if (this.#isSettling || (isScheduled && this.#isYielding && this.yields(this.#bufferedBytes))) return;
      if (this.#next === null) {
        if (session.isBusy?.() === true || !(account.mayDecode || this.isGone)) return;
        if (isScheduled && this.#bufferedBytes > 0 && this.yields(this.#bufferedBytes)) return;
        this.#next = session.read();
        if (this.#cause !== null) return;
        // The start of a large publish makes the session wait for its quota, so that no more of it is received.
        this.#isWaiting = this.#next !== null || session.isBusy?.() === true;
        if (this.#next === null) return;
        this.#requestAt = null;
        account.received(this.#bufferedBytes);
      }
      if (!session.start(this.#next)) return this.#chargeNext();
      this.#startedRequests += 1;
      this.#dropNext();
    }
  };

  /** A request that arrives after a sleep must not get the time from before it. */
  #yieldToClock(): void {
    const { clock } = this.#options.shared;
    const settling = clock.settling?.() ?? null;
    this.#isSettling = settling !== null;
    void settling?.then(() =>
      this.budget.later(() => {
        this.#isSettling = false;
        this.advance();
      }),
    );
  }

  readonly #endYield = (): void => {
    this.#isYielding = false;
    this.#session.startQueued?.();
    this.advance();
  };

  #chargeNext(): void {
    if (this.#nextBytes > 0 || this.#cause !== null) return;
    // Like the read-ahead, the small requests of many throttled connections must not keep the memory full.
    const free = this.#waitsForQuota ? UNPAUSED_BYTES : 0;
    this.#nextBytes = Math.max(0, this.#session.sizeOf(this.#next) - free);
    this.account.hold(this.#nextBytes);
  }

  #dropNext(): void {
    if (this.#nextBytes > 0) this.account.release(this.#nextBytes);
    this.#next = null;
    this.#nextBytes = 0;
  }

  /** Charges the buffered input, and stops or resumes reading. */
  #regulateInput(): void {
    const { loginBytesMax, readAheadBytes } = this.limits;
    const bytes = this.#bufferedBytes;
    const isWaiting = this.#isWaiting || this.#session.waitsForBudget?.() === true;
    if (!isWaiting && bytes > loginBytesMax && !this.login.isAuthenticated)
      return this.abort(error(`a request before the login exceeds ${loginBytesMax} bytes`));
    // Pausing cannot free the read-ahead. If it counted, many waiting connections would keep the memory full for all.
    const charged = isWaiting ? Math.max(0, bytes - UNPAUSED_BYTES) : bytes;
    const isOutOfMemory = !this.account.receiving(Math.max(this.#session.expectedBytes?.() ?? 0, charged), charged);
    // Behind a full read there is more, so another would only double what the connection holds.
    const aheadBytes = this.#wasReadFull ? readAheadBytes / 2 : readAheadBytes;
    const isPaused = isOutOfMemory || this.#isStreamPaused || (isWaiting && bytes >= aheadBytes);
    // While the node does not read, the client is not to blame.
    if (isPaused || isWaiting || bytes === 0) this.#requestAt = null;
    else this.#requestAt ??= this.#options.shared.clock.now();
    if (isPaused !== this.#isPaused) {
      this.#isPaused = isPaused;
      if (isPaused) this.#socket.pause();
      else this.#resumeReading();
    }
    if (isOutOfMemory === this.blockedReads.isBlocked) return;
    this.blockedReads.set(isOutOfMemory);
    this.#session.onBlocked?.(isOutOfMemory);
  }

  #resumeReading(): void {
    this.#resumedAt = this.#options.shared.clock.now();
    this.#socket.resume();
  }

  /** False if it had ended before. */
  #endSession(cause: CloseCause): boolean {
    if (this.#cause !== null) return false;
    if (cause.kind === 'shutdown' && this.#next === null) this.#session.beforeShutdown?.();
    this.unretain(this.#retainedBytes);
    this.#cause = cause;
    this.#log(cause);
    this.#goneDeadline?.cancel();
    if (this.hasHungUp && cause.kind !== 'done' && this.#hasUnstartedRequests) this.reportDrop(cause.message);
    else if (isForced(cause) && this.#hasUnstartedRequests) this.#options.shared.countUnstarted(this.protocol);
    this.#session.flush?.();
    this.#session.onClose(cause);
    this.turns.advance();
    this.#isWritable = false;
    this.login.close();
    this.#dropNext();
    this.input.skip(this.input.length);
    if (this.#heldRequests > 0) this.account.releaseAll();
    this.account.close();
    if (this.isGone) this.#options.onEnded(this);
    return true;
  }

  #log({ kind, message }: CloseCause): void {
    const { log } = this.#options;
    const { protocol, remote } = this;
    if (kind === 'error') this.report(message);
    else if (kind === 'login-timeout') this.#onLoginTimeout(message);
    else if (kind === 'idle') log.log('debug', 'connection closed: idle', { protocol, remote });
    else if (kind === 'operator')
      log.log('info', 'connection closed by an operator', { protocol, remote, reason: message });
    else if (kind === 'log-changed')
      log.log('info', 'connection closed: retention, truncation or deletion changed the log during a fetch', {
        protocol,
        remote,
      });
    else if (kind === 'log-failed')
      log.log('warn', 'connection closed: the fetched log is damaged or unreadable', { protocol, remote });
    else if (kind === 'stuck')
      log.log('warn', 'connection closed: client is not reading responses', {
        protocol,
        remote,
        bytes: this.unsentBytes,
      });
  }

  #onLoginTimeout(message: string): void {
    this.countError();
    this.login.fail(this.protocol, message);
  }
}

function error(message: string): CloseCause {
  return { kind: 'error', message };
}
