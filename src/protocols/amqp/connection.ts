/**
 * One AMQP connection: the handshake, the dispatch of commands to channels, and closing.
 *
 * ```
 *  header ─▶ start ─▶ tune ─▶ vhost ─▶ open ─┬─ client closes ─▶ finishing ─┬─▶ closed
 *                                            └─ server closes ─▶ closing ───┘
 * ```
 */
import { millis } from '../../../raft/index.ts';
import { LOGIN_BYTES_MAX } from '../../platform/ports/index.ts';
import type { Timer } from '../../platform/ports/index.ts';
import type { Owner } from '../../queue/routing/index.ts';
import { CLOSED_BY_BROKER, CLOSED_BY_CLIENT } from '../../queue/service/index.ts';
import { userName } from '../../security/index.ts';
import {
  Admission,
  isForced,
  noSessionMemory,
  shownFields,
  startHeartbeat,
  UnconfirmedSends,
} from '../../server/index.ts';
import type {
  ClientConnection,
  CloseCause,
  ConsumerInfo,
  ExclusiveQueue,
  Credentials,
  LoginRefusal,
  Session,
  SessionDetails,
  ShownFields,
} from '../../server/index.ts';
import { BlockedNotices } from './blocked-notices.ts';
import type { ClientTraits, ConnectionContext, Server } from './channel-context.ts';
import { causeOf, Channel, CHANNEL_BYTES, memoryOfCommand } from './channel.ts';
import type { ChannelCommand } from './channel.ts';
import { AmqpError } from './codec/amqp-error.ts';
import { CommandReader, PROTOCOL_HEADER } from './codec/command-reader.ts';
import type { Command } from './codec/command-reader.ts';
import type { Fields, MethodName } from './codec/methods.ts';
import { argumentsOf } from './header-values.ts';
import { isVersion1, switchToVersion1 } from './lazy-v1.ts';
import { clientNameOf, credentialsOf, logIn, startFields, traitsOf } from './login.ts';
import { Output } from './output.ts';

const CHANNEL_MAX = 2047;
const FRAME_BYTES_MAX = 131_072;
const FRAME_BYTES_MIN = 4096;
const HANDSHAKE_LIMITS = { channelMax: 0, frameBytesMax: LOGIN_BYTES_MAX, bodyBytesMax: 0 };
const CLOSE_TIMEOUT_MS = 3000;
/** Of the commands that wait in busy channels. */
const BACKLOG_BYTES_MAX = 4 << 20;
/** Commands go on long after deliveries have stopped, because a client may need to write before it reads again. */
const UNSENT_BYTES_MAX = 64 << 20;
const HOLD_REASONS = { disk: 'low on disk', outage: 'a queue is unavailable' };

interface Client {
  readonly mechanism: string;
  /** Empty for a token or a certificate. */
  readonly loginName: string;
  readonly traits: ClientTraits;
  readonly properties: ShownFields;
}

interface Open {
  readonly name: 'open' | 'finishing';
  readonly client: Client;
  readonly owner: Owner;
  readonly context: ConnectionContext;
}

type State =
  | { readonly name: 'header' | 'start' | 'closing' | 'closed' }
  | { readonly name: 'tune' | 'vhost'; readonly client: Client }
  | Open;

export class AmqpConnection implements Session<Command> {
  readonly #server: Server;
  readonly #connection: ClientConnection;
  readonly #output: Output;
  readonly #reader: CommandReader;
  readonly #notices: BlockedNotices;
  readonly #channels = new Map<number, Channel>();
  #state: State = { name: 'header' };
  /** The heartbeat, and later the wait for `close-ok`. */
  #timer: Timer | null = null;
  #heartbeatSeconds = 0;
  #backlog = 0;
  /** What the unfinished messages of several channels hold beyond the size of one. Only the client can end them. */
  #interleavedBytes = 0;
  /** A secret is being checked, or another session is about to replace this one. */
  #isWaiting = false;
  #hasPublished = false;
  #waitsForMemory = false;
  #waitsForQueues = false;
  readonly #unconfirmed: UnconfirmedSends;

  constructor(server: Server, connection: ClientConnection) {
    this.#server = server;
    this.#connection = connection;
    this.#output = new Output(connection);
    this.#reader = new CommandReader(connection.input, HANDSHAKE_LIMITS);
    this.#unconfirmed = new UnconfirmedSends(server, connection, () => this.#updateNotices());
    this.#notices = new BlockedNotices(server.clock, this.#output);
  }

  read(): Command | null {
    try {
      const command = this.#reader.next();
      this.#chargeInterleaved();
      return command;
    } catch (error) {
      if (!(error instanceof AmqpError)) throw error;
      // The stream cannot be read any further, so the client's close-ok is not awaited.
      this.#fail(error, null);
      this.#connection.close();
      return null;
    }
  }

  start(command: Command): boolean {
    const state = this.#state;
    const id = this.#reader.channel;
    if (state.name === 'open' && !this.#admits(state.context.admission, command)) return false;
    if (command.name === 'protocol-header') this.#onProtocolHeader(command.header);
    else if (state.name === 'open' && id !== 0) this.#onChannelCommand(state, id, command);
    else this.#onConnectionMethod(state, command);
    return true;
  }

  readonly sizeOf = memoryOfCommand;

  isBusy(): boolean {
    const state = this.#state;
    if (this.#isWaiting || state.name === 'finishing') return true;
    return state.name === 'open' && !state.context.admission.prepay(this.expectedBytes());
  }

  hasQueued(): boolean {
    return this.#backlog > 0;
  }

  partialBytes(): number {
    return this.#reader.heldBytes - this.#interleavedBytes;
  }

  expectedBytes(): number {
    return this.#reader.expectedBytes;
  }

  flush(): void {
    this.#output.flush();
  }

  onCongestion(): void {
    for (const { consuming } of this.#channels.values()) consuming.updateCredit();
  }

  onBlocked(isBlocked: boolean): void {
    this.#waitsForMemory = isBlocked;
    this.#updateNotices();
  }

  onHangUp(): void {
    this.#unconfirmed.onHangUp();
    this.onCongestion();
  }

  blocksOthers(): boolean {
    const ownsQueues = 'owner' in this.#state && this.#state.owner.ownsQueues;
    return ownsQueues || [...this.#channels.values()].some(({ consuming }) => consuming.isActive);
  }

  onLoginEnded(message: string): void {
    this.#fail(new AmqpError('CONNECTION_FORCED', message), null);
  }

  finish(): void {
    if (this.#state.name === 'open') void this.#finish(this.#state, false);
    else this.#connection.close();
  }

  onClose(cause: CloseCause): void {
    const { kind, message } = cause;
    if (isForced(cause) && 'owner' in this.#state) this.#state.owner.reportClose(CLOSED_BY_BROKER);
    const text = kind === 'shutdown' ? "broker forced connection closure with reason 'shutdown'" : message;
    const reply = isForced(cause) ? 'CONNECTION_FORCED' : 'RESOURCE_ERROR';
    const isListening = this.#state.name === 'open' || (kind === 'operator' && 'client' in this.#state);
    if (isListening && kind !== 'done') this.#output.close(0, new AmqpError(reply, text), null);
    this.#release({ name: 'closed' });
    this.#output.flush();
  }

  exclusiveQueues(): readonly ExclusiveQueue[] {
    return 'owner' in this.#state ? this.#state.owner.exclusiveQueues() : [];
  }

  consumers(): ConsumerInfo[] {
    return [...this.#channels.values()].flatMap(({ consuming }) => consuming.list());
  }

  details(): SessionDetails | null {
    if (!('owner' in this.#state)) return null;
    const { client, context } = this.#state;
    const { channelMax, frameBytesMax } = this.#reader.limits;
    return {
      protocol: 'AMQP 0-9-1',
      vhost: context.vhost,
      user: context.user,
      mechanism: client.mechanism,
      heartbeatSeconds: this.#heartbeatSeconds,
      frameBytesMax,
      channelMax,
      clientProperties: client.properties,
      isBlocked: this.#waitsForMemory || this.#waitsForQueues || this.#unconfirmed.heldBytes > 0,
      channels: [...this.#channels.values()].map((channel) => channel.details()),
    };
  }

  get #churn(): Server['node']['clients']['connections']['churn'] {
    return this.#server.node.clients.connections.churn;
  }

  #fail(error: AmqpError, cause: MethodName | null): void {
    if (this.#state.name === 'closing' || this.#state.name === 'closed') return;
    this.#connection.report(error.message);
    this.#release({ name: 'closing' });
    this.#output.close(0, error, cause);
    this.#timer = this.#server.clock.setTimer(millis(CLOSE_TIMEOUT_MS), () => this.#connection.close());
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
    this.#notices.stop();
    for (const channel of this.#channels.values()) channel.abandon();
    this.#churn.channels.closed += this.#channels.size;
    this.#channels.clear();
    if (!('owner' in state)) return;
    this.#churn.connections.closed += 1;
    state.context.admission.close();
    void state.owner.close();
  }

  async #finish(open: Open, shouldReply: boolean): Promise<void> {
    const finishing: Open = { ...open, name: 'finishing' };
    this.#state = finishing;
    await Promise.all([...this.#channels.values()].map((channel) => channel.finish()));
    if (shouldReply) open.owner.reportClose(CLOSED_BY_CLIENT);
    await open.owner.close();
    if (this.#state !== finishing) return;
    if (shouldReply) this.#output.method(0, 'connection.close-ok', {});
    this.#connection.close();
  }

  #chargeInterleaved(): void {
    const bytes = Math.max(0, this.#reader.heldBytes - this.#server.bodyBytesMax - FRAME_BYTES_MAX);
    if (bytes === this.#interleavedBytes) return;
    if (!this.#connection.retain(bytes - this.#interleavedBytes))
      throw new AmqpError('RESOURCE_ERROR', noSessionMemory('the unfinished messages of several channels'));
    this.#interleavedBytes = bytes;
  }

  #admits(admission: Admission, command: Command): boolean {
    const connection = this.#connection;
    if (this.#backlog >= BACKLOG_BYTES_MAX) return false;
    const mustDrain = connection.unsentBytes >= UNSENT_BYTES_MAX || this.#server.node.clients.responses.over;
    if (command.name === 'basic.get' ? connection.isCongested : mustDrain && connection.isBacklogged) return false;
    if (command.name !== 'basic.publish') return admission.admit(command.name === 'basic.get' ? 'consume' : null);
    this.#hasPublished = true;
    const mayBeHeld =
      this.#unconfirmed.heldBytes > 0 && this.#channels.get(this.#reader.channel)?.sendsUnconfirmed === true;
    return admission.admit(command.bytes, mayBeHeld ? this.#unconfirmed : null);
  }

  /** Null while the node takes publishes. */
  #backpressure(): Promise<void> | null {
    const room = this.#channels.get(this.#reader.channel)?.session.backpressure() ?? null;
    if (this.#waitsForQueues === (room !== null)) return room;
    this.#waitsForQueues = room !== null;
    this.#updateNotices();
    return room;
  }

  /** As in RabbitMQ, a client that only consumes is not told. */
  #updateNotices(): void {
    if (this.#state.name !== 'open' || !this.#state.client.traits.acceptsBlocked) return;
    const isPublisher = this.#hasPublished || this.#reader.heldBytes > 0;
    if (this.#waitsForMemory && isPublisher) this.#notices.update('low on memory');
    else if (this.#unconfirmed.cause !== null) this.#notices.update(HOLD_REASONS[this.#unconfirmed.cause]);
    else this.#notices.update(this.#waitsForQueues ? 'the publish buffer is full' : null);
  }

  #onConnectionMethod(state: State, command: ChannelCommand): void {
    if (command.name === 'connection.close') {
      if (state.name === 'open') return void this.#finish(state, true);
      this.#output.method(0, 'connection.close-ok', {});
      return this.#connection.close();
    }
    if (state.name === 'closing') return command.name === 'connection.close-ok' ? this.#connection.close() : undefined;
    if (state.name === 'start' && command.name === 'connection.start-ok') return this.#onStartOk(command);
    if (state.name === 'tune' && command.name === 'connection.tune-ok') return this.#onTuneOk(state.client, command);
    if (state.name === 'vhost' && command.name === 'connection.open')
      return this.#onOpen(state.client, command.virtualHost);
    if (state.name === 'open' && command.name === 'connection.update-secret')
      return this.#onUpdateSecret(state.client, command.newSecret.toString());
    const cause = causeOf(command);
    this.#fail(
      new AmqpError('COMMAND_INVALID', `unexpected method ${cause} on channel ${this.#reader.channel}`),
      cause,
    );
  }

  #onChannelCommand({ owner, context }: Open, id: number, command: ChannelCommand): void {
    const channel = this.#channels.get(id);
    if (channel !== undefined) return channel.receive(command);
    if (command.name === 'channel.close-ok') return;
    if (command.name !== 'channel.open')
      return this.#fail(new AmqpError('CHANNEL_ERROR', "expected 'channel.open'"), causeOf(command));
    const refusal = owner.checkChannel();
    if (refusal !== null) return this.#fail(new AmqpError('NOT_ALLOWED', refusal.message), command.name);
    if (!this.#connection.retain(CHANNEL_BYTES))
      return this.#fail(new AmqpError('RESOURCE_ERROR', noSessionMemory('another channel')), command.name);
    this.#channels.set(id, new Channel(context, id, owner.session()));
    this.#churn.channels.opened += 1;
    this.#output.method(id, 'channel.open-ok', {});
  }

  #onProtocolHeader(header: Buffer): void {
    if (isVersion1(header)) {
      this.#isWaiting = true;
      return void switchToVersion1(this.#server, this.#connection, header);
    }
    if (!header.equals(PROTOCOL_HEADER)) {
      this.#connection.write([PROTOCOL_HEADER]);
      return this.#drop('the client does not speak AMQP 0-9-1 or 1.0');
    }
    this.#state = { name: 'start' };
    this.#output.method(0, 'connection.start', startFields(this.#connection.socket));
  }

  /** Later commands wait. `then` gets null for a success, unless the connection has begun to close. */
  async #checkSecret(
    mechanism: string,
    credentials: Credentials | null,
    then: (refusal: LoginRefusal | null) => void,
  ): Promise<void> {
    const state = this.#state;
    this.#isWaiting = true;
    const outcome = await logIn(this.#server, this.#connection, mechanism, credentials);
    this.#isWaiting = false;
    if (this.#state === state) then(outcome.kind === 'authenticated' ? null : outcome);
    this.#connection.advance();
  }

  #onStartOk(method: Fields<'connection.start-ok'>): void {
    const { mechanism, clientProperties } = method;
    const connection = this.#connection;
    const traits = traitsOf(clientProperties);
    const credentials = credentialsOf(connection.socket, method);
    if (credentials instanceof AmqpError) return this.#fail(credentials, null);
    connection.clientName = clientNameOf(clientProperties);
    void this.#checkSecret(mechanism, credentials, (refusal) => {
      if (refusal === null) {
        const properties = shownFields(argumentsOf(clientProperties));
        this.#state = { name: 'tune', client: { mechanism, traits, properties, loginName: credentials?.user ?? '' } };
        // The login's deadline has ended, but the handshake has not.
        connection.limits.idleMs = connection.limits.loginMs;
        const heartbeat = this.#server.heartbeatSeconds;
        return this.#output.method(0, 'connection.tune', {
          channelMax: CHANNEL_MAX,
          frameMax: FRAME_BYTES_MAX,
          heartbeat,
        });
      }
      // Clients retry after a bare close, but not after ACCESS_REFUSED.
      if (refusal.kind === 'unavailable' || !traits.acceptsLoginError) return this.#drop(refusal.message);
      const text = `Login was refused using authentication mechanism ${mechanism}: ${refusal.message}`;
      this.#fail(new AmqpError('ACCESS_REFUSED', text), null);
    });
  }

  #onUpdateSecret({ mechanism, loginName }: Client, password: string): void {
    void this.#checkSecret(mechanism, { user: loginName, password }, (refusal) => {
      if (refusal === null) return this.#output.method(0, 'connection.update-secret-ok', {});
      const reply = refusal.kind === 'failed' ? 'NOT_ALLOWED' : 'INTERNAL_ERROR';
      this.#fail(new AmqpError(reply, `New secret was refused: ${refusal.message}`), 'connection.update-secret');
    });
  }

  /** 0 means no limit of the client's own. */
  #onTuneOk(client: Client, tuned: Fields<'connection.tune-ok'>): void {
    const { clock, bodyBytesMax } = this.#server;
    const connection = this.#connection;
    const [channelMax, frameBytesMax] = [tuned.channelMax || CHANNEL_MAX, tuned.frameMax || FRAME_BYTES_MAX];
    const refuse = (text: string): void =>
      this.#fail(new AmqpError('NOT_ALLOWED', `negotiated ${text}`), 'connection.tune');
    if (channelMax > CHANNEL_MAX)
      return refuse(`channel_max = ${channelMax} is higher than the maximum allowed value (${CHANNEL_MAX})`);
    if (frameBytesMax < FRAME_BYTES_MIN || frameBytesMax > FRAME_BYTES_MAX)
      return refuse(
        `frame_max = ${frameBytesMax} is outside the allowed range (${FRAME_BYTES_MIN} to ${FRAME_BYTES_MAX})`,
      );
    this.#state = { name: 'vhost', client };
    this.#reader.limits = { channelMax, frameBytesMax, bodyBytesMax };
    this.#output.frameBytesMax = frameBytesMax;
    this.#heartbeatSeconds = tuned.heartbeat;
    this.#timer = startHeartbeat(connection, clock, {
      sendMs: tuned.heartbeat * 500,
      checkMs: tuned.heartbeat * 500,
      silentChecksMax: 4,
      send: () => this.#output.heartbeat(),
      isExcused: () => connection.isPaused && connection.unsentBytes < UNSENT_BYTES_MAX,
      onSilence: () => this.#drop(`missed heartbeats from client, timeout: ${tuned.heartbeat}s`),
    });
  }

  #onOpen(client: Client, vhost: string): void {
    const connection = this.#connection;
    const { login } = connection;
    const owner = this.#server.node.routing
      .as(login.caller, 'amqp')
      .connect(vhost, ({ message }) => this.#fail(new AmqpError('CONNECTION_FORCED', message), null));
    if (owner.kind === 'error') return this.#fail(new AmqpError('NOT_ALLOWED', owner.message), 'connection.open');
    const onReady = (): void => {
      this.onCongestion();
      connection.advance();
    };
    const admission = new Admission(login, 'amqp', onReady, { backpressure: () => this.#backpressure() });
    connection.meter = admission;
    connection.limits.idleMs = Infinity;
    const context: ConnectionContext = {
      connection,
      ...this.#server,
      output: this.#output,
      admission,
      reader: {
        get isClosed() {
          return connection.isClosed;
        },
        mayRead: () => !connection.isCongested,
      },
      vhost,
      user: client.loginName || userName(login.caller.principal),
      traits: client.traits,
      unconfirmed: this.#unconfirmed,
      lastProperties: { encoded: Buffer.alloc(0), mapped: null },
      failConnection: (error, cause) => this.#fail(error, cause),
      onClosed: (id) => {
        if (!this.#channels.delete(id)) return;
        connection.unretain(CHANNEL_BYTES);
        this.#churn.channels.closed += 1;
      },
      onBacklog: (change) => {
        this.#backlog += change;
        if (change < 0) connection.flushSoon();
      },
    };
    this.#state = { name: 'open', client, owner: owner.value, context };
    this.#churn.connections.opened += 1;
    this.#output.method(0, 'connection.open-ok', {});
  }
}
