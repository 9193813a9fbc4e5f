/**
 * One OpenWire connection: negotiates, logs the client in, starts its commands, and reports how each has ended.
 *
 * Responses carry the id of their command, so they need no order. Where another node may do better, a client with the `failover:`
 * transport gets no response: the connection closes, and the client repeats the command elsewhere.
 */
import { DEFAULT_VHOST } from '../../cluster/metadata/routing/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { Timer } from '../../platform/ports/index.ts';
import { isGenerated } from '../../queue/activemq/index.ts';
import type { Holder } from '../../queue/activemq/index.ts';
import type { HeldOutcome, Unconfirmed } from '../../queue/service/index.ts';
import {
  Admission,
  checkCredentials,
  hasFailed,
  requiresLogin,
  startHeartbeat,
  UnconfirmedSends,
} from '../../server/index.ts';
import type { ClientConnection, CloseCause, ConsumerInfo, ExclusiveQueue, Session } from '../../server/index.ts';
import { encodeFrame, FRAME_BYTES_MAX, frameTooLarge, nextFrameBytes, readFrame } from './codec/index.ts';
import type { Command, CommandOf, Draft, Frame } from './codec/index.ts';
import type { ServerState } from './context.ts';
import { negotiate } from './negotiation.ts';
import { DONE, exceptionOf, refusal, unsupported } from './outcome.ts';
import type { Outcome, Refusal, Step } from './outcome.ts';
import { isUnconfirmed } from './sender.ts';
import { OpenWireSession } from './session.ts';
import type { Ending } from './session.ts';

/** Commands that are started and not complete. */
const PIPELINE_MAX = 8192;
/** Commands stop at twice the unsent bytes at which deliveries do. */
const UNSENT_BYTES_MAX = 8 << 20;
const COMMAND_BYTES = 512;
const CLIENT_ID_LENGTH_MAX = 255;
/** The `failover:` transport reconnects at once, so one that cannot be restored would spin. */
const RESTORE_RETRY_MS = 500;

type Request = Exclude<Command, CommandOf<'WireFormatInfo'>>;

const fatal = (failure: Refusal): Refusal => ({ ...failure, isFatal: true });
const isGoodbye = (
  command: Command,
): command is CommandOf<'RemoveInfo'> & { readonly id: { readonly kind: 'ConnectionId' } } =>
  command.kind === 'RemoveInfo' && command.id.kind === 'ConnectionId';

export class OpenWireConnection implements Session<Frame> {
  readonly #server: ServerState;
  readonly #connection: ClientConnection;
  readonly #output: Buffer[] = [];
  readonly #unconfirmed: UnconfirmedSends;
  #session: OpenWireSession | null = null;
  #holder: Holder | null = null;
  #admission: Admission | null = null;
  /** Set once the wire format is negotiated. */
  #keepAlive: Timer | null = null;
  #loggedOut: Promise<void> = Promise.resolve();
  #isFaultTolerant = false;
  #running = 0;
  /** What is still to come of a frame beyond the limit. */
  #excessBytes = 0;
  /** A command is running that later ones must wait for. */
  #isBusy = false;
  /** `ending`: no more bytes will come, but what was received is executed. `finishing`: no more commands start. */
  #state: 'open' | 'ending' | 'finishing' = 'open';

  constructor(server: ServerState, connection: ClientConnection) {
    this.#server = server;
    this.#connection = connection;
    this.#unconfirmed = new UnconfirmedSends(server, connection);
  }

  read(): Frame | null {
    const { input } = this.#connection;
    this.#excessBytes -= input.skip(this.#excessBytes);
    const frame = readFrame(input);
    if (typeof frame === 'string') {
      this.#connection.fail(frame);
      return null;
    }
    this.#excessBytes += frame?.excessBytes ?? 0;
    return frame;
  }

  /** Discarded bytes take no memory, but the deadline of a request applies to them. */
  partialBytes(): number {
    return Math.min(this.#excessBytes, 1);
  }

  start(frame: Frame): boolean {
    const { command } = frame;
    if (command.kind === 'WireFormatInfo' || this.#keepAlive === null) this.#negotiate(command);
    else if (this.#admits(frame)) this.#run(command, frame);
    else return false;
    return true;
  }

  sizeOf({ bytes }: Frame): number {
    return COMMAND_BYTES + bytes;
  }

  isBusy(): boolean {
    return this.#isBusy || this.#state === 'finishing' || this.#admission?.prepay(this.expectedBytes()) === false;
  }

  expectedBytes(): number {
    const { input } = this.#connection;
    const bytes = this.#excessBytes > 0 ? 0 : nextFrameBytes(input);
    return bytes > input.length && bytes - 4 <= FRAME_BYTES_MAX ? bytes : 0;
  }

  flush(): void {
    if (this.#output.length > 0) this.#connection.write(this.#output.splice(0));
    if (this.#state === 'finishing' && this.#running === 0) this.#connection.close();
  }

  onCongestion(): void {
    this.#session?.subscribers.onFlow();
  }

  blocksOthers(): boolean {
    return this.#session?.holdsAnything === true;
  }

  onHangUp(): void {
    this.#unconfirmed.onHangUp();
    if (this.#state === 'open') this.#state = 'ending';
    this.#keepAlive?.cancel();
    this.onCongestion();
  }

  finish(): void {
    this.#state = 'finishing';
    this.onCongestion();
    this.#connection.flushSoon();
  }

  onClose({ kind, message }: CloseCause): void {
    // A client that reconnects by itself would pass this on to its application as a failure.
    if (kind !== 'done' && kind !== 'shutdown' && !this.#isFaultTolerant)
      this.#connection.write([
        encodeFrame({ kind: 'ConnectionError', exception: exceptionOf(refusal('invalid', message)) }),
      ]);
    this.#state = 'finishing';
    this.#keepAlive?.cancel();
    this.#admission?.close();
    void this.#logOut(kind === 'done' || kind === 'stuck' ? 'lost' : 'forced');
  }

  exclusiveQueues(): readonly ExclusiveQueue[] {
    return this.#session?.owner.exclusiveQueues() ?? [];
  }

  consumers(): ConsumerInfo[] {
    return this.#session?.subscribers.list().flatMap((each) => each.list?.() ?? []) ?? [];
  }

  #admits({ command, bytes, excessBytes = 0 }: Frame): boolean {
    const connection = this.#connection;
    if (this.#running >= (isGoodbye(command) ? 1 : PIPELINE_MAX)) return false;
    const mustDrain = connection.unsentBytes >= UNSENT_BYTES_MAX || this.#server.node.clients.responses.over;
    const isSilent = command.kind === 'MessageAck' && !command.responseRequired;
    if (mustDrain && !isSilent && connection.isBacklogged) return false;
    if (!('content' in command)) return this.#admission?.admit(null) ?? true;
    const mayBeHeld = this.#unconfirmed.heldBytes > 0 && isUnconfirmed(command);
    return this.#admission?.admit(bytes + excessBytes, mayBeHeld ? this.#unconfirmed : null) ?? true;
  }

  #run(command: Request, frame: Frame): void {
    const discardedBytes = frame.excessBytes === undefined ? 0 : frame.bytes + frame.excessBytes;
    const step = this.#execute(
      command,
      discardedBytes > 0 ? refusal('too-large', frameTooLarge(discardedBytes)) : null,
    );
    const runsAlone = step instanceof Promise;
    if (!runsAlone && step.kind !== 'overlapping') return this.#complete(command, step, discardedBytes);
    // The publish buffer counts the messages that it has taken.
    const bytes = 'content' in command && !runsAlone ? COMMAND_BYTES : this.sizeOf(frame);
    this.#connection.hold(bytes);
    this.#running += 1;
    this.#isBusy = runsAlone;
    void (runsAlone ? step : step.outcome).then((outcome) => {
      this.#running -= 1;
      if (runsAlone) this.#isBusy = false;
      this.#complete(command, outcome);
      this.#connection.release(bytes);
      this.#connection.flushSoon();
    });
  }

  #execute(command: Request, tooLarge: Refusal | null): Step {
    if (command.kind === 'BrokerInfo') return fatal(unsupported('a network of brokers'));
    if (command.kind === 'ConnectionInfo') return this.#logIn(command);
    if (isGoodbye(command)) return this.#logOut(command.lastDelivered).then(() => DONE);
    if (command.kind === 'ShutdownInfo') this.finish();
    else if (this.#session !== null) return this.#session.execute(command, tooLarge);
    else if (command.kind !== 'KeepAliveInfo' && command.kind !== 'ConnectionControl')
      return fatal(refusal('invalid', `expected ConnectionInfo, but got ${command.kind}`));
    return DONE;
  }

  #complete(command: Request, outcome: Outcome, discardedBytes = 0): void {
    if (outcome.kind === 'error') this.#refuse(command, outcome);
    else if (command.responseRequired)
      this.#write(
        command.kind === 'KeepAliveInfo'
          ? { kind: 'KeepAliveInfo' }
          : { kind: 'Response', correlationId: command.commandId },
      );
    if ('content' in command) this.#session?.sender.freeWindow(command, discardedBytes);
  }

  #refuse(command: Request, failure: Refusal): void {
    const connection = this.#connection;
    const { code, message, isFatal = false } = failure;
    const { kind, responseRequired, commandId: correlationId } = command;
    if ('content' in command && !responseRequired) this.#unconfirmed.countFailure(failure);
    const isRestore = kind === 'ConnectionInfo' ? command.failoverReconnect : this.#session?.isRestoring === true;
    // The client's earlier connection may hold a temporary destination or a durable subscription for a little longer.
    const isRetriable = code === 'unavailable' || (isRestore && (code === 'locked' || code === 'exclusive'));
    if (this.#isFaultTolerant && kind === 'TransactionInfo' && isFatal) return connection.fail(message);
    if (this.#isFaultTolerant && responseRequired && isRetriable) return this.#failSoon(message);
    const exception = exceptionOf(failure);
    if (responseRequired) this.#write({ kind: 'ExceptionResponse', correlationId, exception });
    // A late acknowledgement is common after a failover, and its message is delivered again.
    if (kind === 'MessageAck' && code === 'stale')
      return this.#server.log.log('warn', 'OpenWire acknowledgement had no effect', {
        ...connection.login.caller,
        reason: message,
      });
    if (isRestore || (!responseRequired && !isFatal)) this.#write({ kind: 'ConnectionError', exception });
    if (isRestore && kind === 'ConnectionInfo') this.#failSoon(message);
    else if (isFatal) connection.fail(message);
    else connection.countError();
  }

  /** As for any asynchronous send, the `ExceptionListener` gets the reason. The end of a hold also closes the connection. */
  readonly #onHeldFinished = (outcome: HeldOutcome): void => {
    if (!hasFailed(outcome)) return;
    this.#unconfirmed.countFailure(outcome);
    const message = `a message was not stored: ${outcome.message}`;
    const isFatal = outcome.isLengthLimit !== true;
    // `onClose` tells the other clients.
    if (!isFatal || this.#isFaultTolerant)
      this.#write({
        kind: 'ConnectionError',
        exception: exceptionOf(refusal(isFatal ? 'unavailable' : 'full', message)),
      });
    if (isFatal) this.#connection.fail(message);
  };

  #failSoon(message: string): void {
    this.#running += 1;
    this.finish();
    void sleep(this.#server.clock, RESTORE_RETRY_MS).then(() => this.#connection.fail(message));
  }

  #negotiate(command: Command): void {
    const [{ clock, node }, connection] = [this.#server, this.#connection];
    if (command.kind !== 'WireFormatInfo' || this.#keepAlive !== null)
      return connection.fail('a connection must start with one WireFormatInfo');
    const negotiated = negotiate(command, node.options.config.node);
    if ('kind' in negotiated) return connection.fail(negotiated.message);
    const { greeting, inactivityMs, initialDelayMs } = negotiated;
    const checksFrom = clock.now() + initialDelayMs;
    // The Java client logs in at its first use, which pools and standby connections put off.
    const { connectionIdleMs } = node.options.config.limits;
    const noticesSilence = inactivityMs > 0 && initialDelayMs + 2 * inactivityMs <= connectionIdleMs;
    if (!requiresLogin(node)) connection.limits.loginMs = noticesSilence ? Infinity : connectionIdleMs;
    greeting.forEach(this.#write);
    this.#keepAlive = startHeartbeat(connection, clock, {
      sendMs: inactivityMs / 3,
      checkMs: inactivityMs / 3,
      silentChecksMax: 4,
      send: () => this.#write({ kind: 'KeepAliveInfo' }),
      isExcused: () => connection.isPaused || clock.now() < checksFrom,
      onSilence: () => {
        void this.#logOut('lost');
        connection.fail(`no command or keep-alive for more than ${inactivityMs} ms`);
      },
    });
  }

  async #logIn(info: CommandOf<'ConnectionInfo'>): Promise<Outcome> {
    const [{ node, clientIds }, connection] = [this.#server, this.#connection];
    const connectionId = info.connectionId.connection;
    const [user, password, clientId] = [info.user ?? '', info.password ?? '', info.clientId || connectionId];
    if (this.#holder !== null)
      return this.#holder.connectionId === connectionId ? DONE : unsupported('a second connection on one socket');
    this.#isFaultTolerant = info.faultTolerant;
    const credentials = user === '' && password === '' ? null : { user, password };
    const login = await connection.login.attempt('OpenWire', () =>
      checkCredentials(node, connection.socket, credentials),
    );
    if (login.kind !== 'authenticated')
      return fatal(refusal(login.kind === 'failed' ? 'login' : 'unavailable', login.message));
    if (clientId.length > CLIENT_ID_LENGTH_MAX)
      return refusal('client-id', `a client id has at most ${CLIENT_ID_LENGTH_MAX} characters`);
    const evict = (): Promise<void> => {
      void this.#logOut('forced');
      connection.abort({ kind: 'done', message: 'the client has reconnected' });
      return this.#loggedOut;
    };
    const holder = (this.#holder = { principal: login.caller.principal, clientId, connectionId, evict });
    const claimed = info.clientId ? await clientIds.claim(holder, info.failoverReconnect) : DONE;
    const outcome = claimed.kind === 'error' || connection.isClosed ? claimed : this.#open(info, holder);
    if (this.#session !== null) return outcome;
    clientIds.release(holder);
    this.#holder = null;
    return outcome;
  }

  #open(
    { faultTolerant, failoverReconnect }: CommandOf<'ConnectionInfo'>,
    { clientId, connectionId }: Holder,
  ): Outcome {
    const connection = this.#connection;
    const routing = this.#server.node.routing.as(connection.login.caller, 'openwire');
    const owner = routing.connect(DEFAULT_VHOST, ({ message }) => connection.fail(message));
    if (owner.kind === 'error') return owner;
    const client = { clientId, connectionId, faultTolerant, failoverReconnect };
    const mayDeliver = (): boolean => this.#state === 'open' && this.#admission?.mayDeliver() === true;
    const unconfirmed: Unconfirmed = {
      sender: this.#unconfirmed,
      onHeld: (outcome) => void outcome.then(this.#onHeldFinished),
    };
    const context = {
      ...this.#server,
      connection,
      client,
      unconfirmed,
      mayDeliver,
      write: this.#write,
      deliver: this.#deliver,
    };
    this.#session = new OpenWireSession(context, routing, owner.value);
    const onReady = (): void => {
      this.onCongestion();
      connection.advance();
    };
    this.#admission?.close();
    connection.clientName = clientId;
    connection.meter = this.#admission = new Admission(
      connection.login,
      isGenerated(clientId) ? 'openwire' : clientId,
      onReady,
      this.#session.context.session,
    );
    return DONE;
  }

  /** The client may log in again. */
  #logOut(ending: Ending): Promise<void> {
    const session = this.#session;
    if (this.#holder !== null) this.#server.clientIds.release(this.#holder);
    this.#session = this.#holder = null;
    return (this.#loggedOut = session?.close(ending) ?? this.#loggedOut);
  }

  readonly #write = (command: Draft): void => {
    if (this.#connection.isClosed) return;
    this.#output.push(encodeFrame(command));
    this.#connection.flushSoon();
  };

  readonly #deliver = (frames: readonly Buffer[]): void => {
    if (frames.length === 0 || this.#connection.isClosed) return;
    this.#connection.countDelivered(frames.length);
    this.#admission?.chargeDelivery(frames.reduce((bytes, { length }) => bytes + length, 0));
    this.#connection.write([...this.#output.splice(0), ...frames]);
    this.onCongestion();
  };
}
