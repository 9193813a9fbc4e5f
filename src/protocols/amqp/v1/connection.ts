/**
 * One AMQP 1.0 connection: the login, `open` and `close`, and the dispatch of frames to sessions.
 *
 * ```
 *  sasl ─▶ header ─▶ opening ─▶ open ─┬─ client closes ─▶ finishing ─┬─▶ closed
 *                                     └─ server closes ─▶ closing ───┘
 * ```
 */
import { millis } from '../../../../raft/index.ts';
import { DEFAULT_VHOST } from '../../../cluster/metadata/routing/index.ts';
import { LOGIN_BYTES_MAX } from '../../../platform/ports/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import { ClientIds, DurableNoLocal, NAME_BYTES_MAX } from '../../../queue/activemq/index.ts';
import type { Holder } from '../../../queue/activemq/index.ts';
import type { Owner, Routing } from '../../../queue/routing/index.ts';
import { CLOSED_BY_BROKER, CLOSED_BY_CLIENT } from '../../../queue/service/index.ts';
import { userName } from '../../../security/index.ts';
import { keptName } from '../../../platform/bytes/index.ts';
import { Admission, isForced, shownFields, startHeartbeat, UnconfirmedSends } from '../../../server/index.ts';
import type {
  ClientConnection,
  CloseCause,
  ConsumerInfo,
  ExclusiveQueue,
  Session,
  SessionDetails,
  ShownFields,
} from '../../../server/index.ts';
import { nodeName } from '../../index.ts';
import type { Server } from '../channel-context.ts';
import { CHANNEL_BYTES } from '../channel.ts';
import { argumentsOf } from '../header-values.ts';
import { logIn, SERVER_IDENTITY } from '../login.ts';
import type { Composite } from './codec/composites.ts';
import { AMQP_HEADER, FRAME_BYTES_MIN, readFrame, SASL_HEADER } from './codec/frames.ts';
import type { Frame } from './codec/frames.ts';
import { SaslCode } from './codec/spec.ts';
import { Fault, symbol, textOf } from './codec/values.ts';
import type { Value } from './codec/values.ts';
import { freeNumber } from './context.ts';
import type { ConnectionContext } from './context.ts';
import { faultOf, noMemory, quoted } from './faults.ts';
import { tableOfFields } from './field-values.ts';
import { Output } from './output.ts';
import { UnfinishedBytes } from './partial-message.ts';
import { credentialsOf, mechanismsOf } from './sasl.ts';
import { AmqpSession } from './session.ts';
import { channelOfTxn, txnIdOf } from './transactions.ts';

const CHANNEL_MAX = 2047;
const FRAME_BYTES_MAX = 131_072;
const IDLE_TIMEOUT_MS_MIN = 100;
const CLOSE_TIMEOUT_MS = millis(3000);
/** Frames are read long after deliveries have stopped, because a client may need to write before it reads again. */
const UNSENT_BYTES_MAX = 64 << 20;
const SOLE_CONNECTION = 'sole-connection-for-container';
/** Qpid JMS makes up such an id if it has none. Its reconnect must not wait for its earlier connection to time out. */
const GENERATED_ID = /^ID:[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}:\d+$/;
const CAPABILITIES = ['ANONYMOUS-RELAY', 'LINK_PAIR_V1_0', 'DELAYED_DELIVERY', 'SHARED-SUBS', SOLE_CONNECTION];

interface Open {
  readonly name: 'open' | 'finishing';
  readonly context: ConnectionContext;
  readonly properties: ShownFields;
}

/** `challenged`: the client has chosen PLAIN without its response. */
type State = { readonly name: 'sasl' | 'challenged' | 'header' | 'opening' | 'closing' | 'closed' } | Open;

/** @param header the first bytes, which have been read */
export function openSession(server: Server, connection: ClientConnection, header: Buffer): Session {
  return new Amqp1Connection(server, connection, header);
}

class Amqp1Connection implements Session<Frame> {
  readonly #server: Server;
  readonly #connection: ClientConnection;
  readonly #output: Output;
  readonly #unconfirmed: UnconfirmedSends;
  readonly #unfinished: UnfinishedBytes;
  /** By the client's channel, until the client ends it. */
  readonly #sessions = new Map<number, AmqpSession>();
  /** By this node's channel, until both sides have ended it. */
  readonly #own = new Map<number, AmqpSession>();
  #state: State = { name: 'sasl' };
  #login = { mechanism: 'ANONYMOUS', name: '' };
  #channelMax = CHANNEL_MAX;
  #clientId: Holder | null = null;
  /** The heartbeat, and later the wait for the client's `close`. */
  #timer: Timer | null = null;
  #pauses = 0;
  /** Of the transfer that is being admitted. */
  #publishing: AmqpSession | null = null;
  #waitsForMemory = false;

  constructor(server: Server, connection: ClientConnection, header: Buffer) {
    this.#server = server;
    this.#connection = connection;
    this.#output = new Output(connection);
    this.#unconfirmed = new UnconfirmedSends(server, connection);
    this.#unfinished = new UnfinishedBytes(connection, server.bodyBytesMax + FRAME_BYTES_MAX);
    this.#pause(Promise.resolve().then(() => this.#onFirstHeader(header)));
  }

  read(): Frame | null {
    const { input, login } = this.#connection;
    if (this.#state.name === 'header' && !this.#readHeader()) return null;
    try {
      return readFrame(input, login.isAuthenticated ? FRAME_BYTES_MAX : LOGIN_BYTES_MAX);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      // The stream cannot be read any further, so the client's close is not awaited.
      this.#fail(error);
      this.#connection.close();
      return null;
    }
  }

  start(frame: Frame): boolean {
    const state = this.#state;
    const { channel, body } = frame;
    if (state.name !== 'open') {
      this.#onHandshake(frame);
      return true;
    }
    const session = this.#sessions.get(channel);
    if (!this.#admits(state.context.admission, frame, session)) return false;
    if (body.kind === 'close') void this.#finish(state, true);
    else if (body.kind === 'begin') this.#onBegin(state.context, channel, body);
    else if (session === undefined)
      this.#fail(new Fault('illegal-state', `${body.kind} on channel ${channel}, which has no session`));
    else if (body.kind === 'end') this.#onEnd(channel, session);
    else this.#dispatch(session, frame);
    return true;
  }

  sizeOf({ memory }: Frame): number {
    return memory;
  }

  isBusy(): boolean {
    return this.#pauses > 0 || this.#state.name === 'finishing';
  }

  partialBytes(): number {
    return this.#unfinished.requestBytes;
  }

  flush(): void {
    this.#output.flush();
  }

  onCongestion(): void {
    for (const session of this.#own.values()) session.pump();
  }

  onBlocked(isBlocked: boolean): void {
    this.#waitsForMemory = isBlocked;
  }

  onHangUp(): void {
    this.#unconfirmed.onHangUp();
    this.onCongestion();
  }

  blocksOthers(): boolean {
    const ownsQueues = 'context' in this.#state && this.#state.context.owner.ownsQueues;
    return ownsQueues || this.#clientId !== null || this.consumers().length > 0;
  }

  onLoginEnded(message: string): void {
    this.#fail(new Fault('unauthorized-access', message));
  }

  finish(): void {
    if (this.#state.name === 'open') void this.#finish(this.#state, false);
    else this.#connection.close();
  }

  onClose(cause: CloseCause): void {
    const state = this.#state;
    if (isForced(cause) && 'context' in state) state.context.owner.reportClose(CLOSED_BY_BROKER);
    this.#release({ name: 'closed' });
    const fault = new Fault(isForced(cause) ? 'connection:forced' : 'resource-limit-exceeded', cause.message);
    if ('context' in state && cause.kind !== 'done') this.#sendClose(fault);
    this.#output.flush();
  }

  exclusiveQueues(): readonly ExclusiveQueue[] {
    return 'context' in this.#state ? this.#state.context.owner.exclusiveQueues() : [];
  }

  consumers(): ConsumerInfo[] {
    return [...this.#own.values()]
      .flatMap((session) => session.consumers())
      .map(({ queue, topic, tag, prefetch, unacknowledged }) => ({ queue, topic, tag, prefetch, unacknowledged }));
  }

  details(): SessionDetails | null {
    if (!('context' in this.#state)) return null;
    const { context, properties } = this.#state;
    return {
      protocol: 'AMQP 1.0',
      vhost: context.owner.vhost,
      user: context.user,
      mechanism: this.#login.mechanism,
      heartbeatSeconds: this.#server.heartbeatSeconds,
      frameBytesMax: this.#output.frameBytesMax,
      channelMax: this.#channelMax,
      clientProperties: properties,
      isBlocked: this.#waitsForMemory || context.admission.waitsForBuffer || this.#unconfirmed.heldBytes > 0,
      channels: [...this.#sessions.values()].map((session) => session.details()),
    };
  }

  get #churn(): Server['node']['clients']['connections']['churn'] {
    return this.#server.node.clients.connections.churn;
  }

  #pause(until: Promise<unknown>): void {
    this.#pauses += 1;
    void until.then(() => {
      this.#pauses -= 1;
      this.#connection.advance();
    });
  }

  #dispatch(session: AmqpSession, frame: Frame): void {
    const { body } = frame;
    const txnId = body.kind === 'transfer' || body.kind === 'disposition' ? txnIdOf(body.state) : null;
    if (txnId !== null) {
      const declarer = this.#own.get(channelOfTxn(txnId));
      if (declarer !== session) declarer?.onForeignUse(txnId);
    }
    session.receive(frame);
  }

  #admits(admission: Admission, { body, payload }: Frame, session: AmqpSession | undefined): boolean {
    const connection = this.#connection;
    const mustDrain = connection.unsentBytes >= UNSENT_BYTES_MAX || this.#server.node.clients.responses.over;
    if (mustDrain && connection.isBacklogged) return false;
    if (body.kind !== 'transfer' || session?.publishesOn(body.handle) !== true) return admission.admit(null);
    this.#publishing = session;
    const mayBeHeld = this.#unconfirmed.heldBytes > 0 && body.settled === true;
    return admission.admit(payload.length, mayBeHeld ? this.#unconfirmed : null);
  }

  #sendOpen(properties: readonly (readonly [string, Value])[] = []): void {
    const node = nodeName(this.#server.node.options.config.node);
    this.#output.send(0, {
      kind: 'open',
      containerId: node,
      maxFrameSize: FRAME_BYTES_MAX,
      channelMax: CHANNEL_MAX,
      // As the specification advises, this is well below the time after which the node gives up.
      idleTimeOut: this.#server.heartbeatSeconds * 500 || null,
      offeredCapabilities: CAPABILITIES,
      properties: new Map([...Object.entries({ ...SERVER_IDENTITY, node }), ...properties]),
    });
  }

  #sendClose(fault: Fault | null): void {
    this.#output.send(0, { kind: 'close', error: this.#output.error(fault) });
  }

  #fail(fault: Fault): void {
    const { name } = this.#state;
    if (name === 'closing' || name === 'closed') return;
    if (name === 'sasl' || name === 'challenged' || name === 'header') return this.#drop(fault.message);
    this.#connection.report(fault.message);
    if (name === 'opening') this.#sendOpen([['amqp:connection-establishment-failed', true]]);
    this.#release({ name: 'closing' });
    this.#sendClose(fault);
    this.#timer = this.#server.clock.setTimer(CLOSE_TIMEOUT_MS, () => this.#connection.close());
  }

  /** Closes without the closing handshake. */
  #drop(reason: string): void {
    this.#release({ name: 'closed' });
    this.#connection.fail(reason);
  }

  #release(next: State): void {
    const state = this.#state;
    this.#state = next;
    this.#timer?.cancel();
    for (const session of this.#own.values()) session.abandon();
    this.#churn.channels.closed += this.#own.size;
    this.#own.clear();
    this.#sessions.clear();
    if (this.#clientId !== null) ClientIds.of(this.#server.node).release(this.#clientId);
    if (!('context' in state)) return;
    this.#churn.connections.closed += 1;
    state.context.admission.close();
    void state.context.owner.close();
  }

  /** @param hasAsked the client has sent `close`. Otherwise it is lost, and so are its consumers. */
  async #finish(open: Open, hasAsked: boolean): Promise<void> {
    const finishing: Open = { ...open, name: 'finishing' };
    const { owner } = open.context;
    this.#state = finishing;
    await Promise.all([...this.#own.values()].map((session) => (hasAsked ? session.end(null, true) : session.flush())));
    if (hasAsked) owner.reportClose(CLOSED_BY_CLIENT);
    await owner.close();
    if (this.#state !== finishing) return;
    this.#release({ name: 'closed' });
    if (hasAsked) this.#sendClose(null);
    this.#connection.close();
  }

  /** A client may skip SASL where it could have chosen EXTERNAL or ANONYMOUS. */
  async #onFirstHeader(header: Buffer): Promise<void> {
    const mechanisms = mechanismsOf(this.#server, this.#connection);
    const implied = header.equals(AMQP_HEADER) ? mechanisms.find((each) => each !== 'PLAIN') : undefined;
    this.#output.protocolHeader(implied === undefined ? SASL_HEADER : AMQP_HEADER);
    if (header.equals(SASL_HEADER)) return void this.#output.send(0, { kind: 'sasl-mechanisms', mechanisms });
    if (implied === undefined) return this.#drop('the client must log in with SASL');
    this.#state = { name: 'opening' };
    const refusal = await this.#logIn(implied, null);
    if (refusal !== null) this.#fail(refusal);
  }

  #readHeader(): boolean {
    const { input } = this.#connection;
    if (input.length < AMQP_HEADER.length) return false;
    this.#output.protocolHeader(AMQP_HEADER);
    if (input.take(AMQP_HEADER.length).equals(AMQP_HEADER)) this.#state = { name: 'opening' };
    else this.#drop('the client does not speak AMQP 1.0 after its login');
    return !this.#connection.isClosed;
  }

  async #logIn(mechanism: string, response: Buffer | null): Promise<Fault | null> {
    const connection = this.#connection;
    const credentials = credentialsOf(mechanism, response);
    if (credentials === 'malformed') return new Fault('unauthorized-access', `malformed ${mechanism} response`);
    const outcome = await logIn(this.#server, connection, mechanism, credentials);
    if (outcome.kind !== 'authenticated')
      return new Fault(outcome.kind === 'failed' ? 'unauthorized-access' : 'internal-error', outcome.message);
    this.#login = { mechanism, name: credentials?.user ?? '' };
    // The login's deadline has ended, but the handshake has not.
    connection.limits.idleMs = connection.limits.loginMs;
    return null;
  }

  async #onSasl(mechanism: string, response: Buffer | null): Promise<void> {
    const refusal = mechanismsOf(this.#server, this.#connection).includes(mechanism)
      ? await this.#logIn(mechanism, response)
      : new Fault('unauthorized-access', `the mechanism ${quoted(mechanism)} is not offered`);
    if (this.#connection.isClosed) return;
    const failed = refusal?.condition === 'internal-error' ? SaslCode.temporary : SaslCode.auth;
    this.#output.send(0, { kind: 'sasl-outcome', code: refusal === null ? SaslCode.ok : failed });
    if (refusal === null) this.#state = { name: 'header' };
    else this.#drop(refusal.message);
  }

  #onHandshake({ body }: Frame): void {
    const { name } = this.#state;
    if (name === 'closing') return body.kind === 'close' ? this.#connection.close() : undefined;
    if (name === 'opening' && body.kind === 'open') return this.#pause(this.#onOpen(body));
    if (name === 'challenged' && body.kind === 'sasl-response')
      return this.#pause(this.#onSasl('PLAIN', body.response));
    if (name !== 'sasl' || body.kind !== 'sasl-init')
      return this.#fail(new Fault('illegal-state', `unexpected ${body.kind}`));
    if (body.mechanism !== 'PLAIN' || body.initialResponse !== null)
      return this.#pause(this.#onSasl(body.mechanism, body.initialResponse));
    this.#state = { name: 'challenged' };
    this.#output.send(0, { kind: 'sasl-challenge', challenge: Buffer.alloc(0) });
  }

  /** JMS wants one connection for each client id, which is the container's. */
  async #claim(clientId: string): Promise<Fault | null> {
    const { node } = this.#server;
    const [{ principal }, connectionId] = [
      this.#connection.login.caller,
      node.security.crypto.randomBytes(12).toString('hex'),
    ];
    const holder = (this.#clientId = { principal, clientId, connectionId, evict: () => Promise.resolve() });
    const claimed = await ClientIds.of(node).claim(holder, false);
    if (this.#state.name !== 'opening') ClientIds.of(node).release(holder);
    if (claimed.kind === 'ok') return null;
    if (claimed.code === 'unavailable') return new Fault('internal-error', claimed.message);
    return new Fault('invalid-field', claimed.message, new Map([['invalid-field', symbol('container-id')]]));
  }

  #refuseOpen({ containerId, maxFrameSize, idleTimeOut }: Composite<'open'>): Fault | null {
    if (containerId.length > NAME_BYTES_MAX)
      return new Fault('invalid-field', `a container id has at most ${NAME_BYTES_MAX} characters`);
    if ((maxFrameSize ?? Infinity) < FRAME_BYTES_MIN)
      return new Fault('invalid-field', `max-frame-size must be at least ${FRAME_BYTES_MIN}`);
    return (idleTimeOut || Infinity) < IDLE_TIMEOUT_MS_MIN
      ? new Fault('not-allowed', `idle-time-out must be 0 or at least ${IDLE_TIMEOUT_MS_MIN} ms`)
      : null;
  }

  async #onOpen(open: Composite<'open'>): Promise<void> {
    const connection = this.#connection;
    const { containerId, hostname, maxFrameSize, channelMax, desiredCapabilities } = open;
    const invalid = this.#refuseOpen(open);
    if (invalid !== null) return this.#fail(invalid);
    this.#output.frameBytesMax = Math.min(maxFrameSize ?? Infinity, FRAME_BYTES_MAX);
    this.#channelMax = Math.min(channelMax ?? Infinity, CHANNEL_MAX);
    const isSole = desiredCapabilities?.includes(SOLE_CONNECTION) === true && !GENERATED_ID.test(containerId);
    const taken = isSole ? await this.#claim(containerId) : null;
    if (this.#state.name !== 'opening') return;
    if (taken !== null) return this.#fail(taken);
    const routing = this.#server.node.routing.as(connection.login.caller, 'amqp');
    const vhost = hostname?.startsWith('vhost:') === true ? hostname.slice('vhost:'.length) : DEFAULT_VHOST;
    const owner = routing.connect(vhost, ({ message }) => this.#fail(new Fault('connection:forced', message)));
    if (owner.kind === 'error')
      return this.#fail(owner.code === 'not-found' ? new Fault('not-allowed', owner.message) : faultOf(owner));
    const given = open.properties ?? new Map<string, Value>();
    connection.clientName = keptName(textOf(given.get('connection_name')) ?? containerId);
    connection.limits.idleMs = Infinity;
    const context = this.#contextOf(
      routing,
      owner.value,
      containerId,
      /jms|nms/i.test(textOf(given.get('product')) ?? ''),
    );
    connection.meter = context.admission;
    this.#state = { name: 'open', context, properties: shownFields(argumentsOf(tableOfFields(given))) };
    this.#churn.connections.opened += 1;
    // RabbitMQ's Python client refuses any other product. It names none of its own, so it cannot be told from other such clients.
    this.#sendOpen(given.has('product') ? [] : [['product', 'RabbitMQ']]);
    this.#startHeartbeat(open.idleTimeOut ?? 0);
  }

  #contextOf(routing: Routing, owner: Owner, containerId: string, isJms: boolean): ConnectionContext {
    const [server, connection] = [this.#server, this.#connection];
    const onReady = (): void => {
      this.onCongestion();
      connection.advance();
    };
    const backpressure = (): Promise<void> | null => this.#publishing?.backpressure() ?? null;
    return {
      ...server,
      connection,
      output: this.#output,
      admission: new Admission(connection.login, 'amqp', onReady, { backpressure }),
      routing,
      owner,
      user: this.#login.name || userName(connection.login.caller.principal),
      containerId,
      isJms,
      noLocal: new DurableNoLocal(),
      unconfirmed: this.#unconfirmed,
      unfinished: this.#unfinished,
      pause: (until) => this.#pause(until),
      updateSecret: (password) => this.#updateSecret(password),
      failConnection: (fault) => this.#fail(fault),
      reportIgnored: (option, resource, effect) =>
        server.node.ignoredOptions.report({ protocol: 'amqp', option, resource, effect }),
    };
  }

  async #updateSecret(password: string): Promise<Fault | null> {
    const { mechanism, name: user } = this.#login;
    const outcome = await logIn(this.#server, this.#connection, mechanism, { user, password });
    if (outcome.kind === 'authenticated') return null;
    const condition = outcome.kind === 'failed' ? 'unauthorized-access' : 'internal-error';
    return new Fault(condition, `the new secret was refused: ${outcome.message}`);
  }

  #startHeartbeat(clientIdleMs: number): void {
    const [{ clock, heartbeatSeconds }, connection] = [this.#server, this.#connection];
    this.#timer = startHeartbeat(connection, clock, {
      sendMs: clientIdleMs / 2,
      checkMs: heartbeatSeconds * 500,
      silentChecksMax: 4,
      send: () => this.#output.heartbeat(),
      isExcused: () => connection.isPaused && connection.unsentBytes < UNSENT_BYTES_MAX,
      onSilence: () => {
        this.#fail(new Fault('resource-limit-exceeded', `no frame from the client for ${2 * heartbeatSeconds} s`));
        connection.close();
      },
    });
  }

  #onBegin(context: ConnectionContext, remoteChannel: number, begin: Composite<'begin'>): void {
    if (this.#sessions.has(remoteChannel) || begin.remoteChannel !== null)
      return this.#fail(new Fault('illegal-state', `unexpected begin on channel ${remoteChannel}`));
    const channel = freeNumber(this.#own, remoteChannel, this.#channelMax);
    if (channel === null || remoteChannel > CHANNEL_MAX)
      return this.#fail(
        new Fault('connection:framing-error', `a connection can have ${this.#channelMax + 1} sessions`),
      );
    const refusal = context.owner.checkChannel();
    if (refusal !== null) return this.#fail(new Fault('not-allowed', refusal.message));
    if (!this.#connection.retain(CHANNEL_BYTES)) return this.#fail(noMemory('another session'));
    const session = new AmqpSession(context, channel, remoteChannel, begin);
    this.#sessions.set(remoteChannel, session);
    this.#own.set(channel, session);
    this.#churn.channels.opened += 1;
  }

  #onEnd(remoteChannel: number, session: AmqpSession): void {
    this.#sessions.delete(remoteChannel);
    void session.end(null).then(() => {
      if (!this.#own.delete(session.channel)) return;
      this.#connection.unretain(CHANNEL_BYTES);
      this.#churn.channels.closed += 1;
    });
  }
}
