/**
 * One AMQP connection: the handshake, the dispatch of commands to channels, backpressure and closing.
 *
 * ```
 *  header ─▶ start ─▶ (login) ─▶ tune ─▶ vhost ─▶ open ─┬─ client closes ─▶ finishing ─┬─▶ closed
 *                                                       └─ server closes ─▶ closing ───┘
 * ```
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, Connection, LogSink, Timer } from '../../platform/ports/index.ts';
import type { Owner } from '../../queue/routing/index.ts';
import { userName } from '../../security/index.ts';
import type { Caller } from '../../security/index.ts';
import { Admission, ClientLogin } from '../index.ts';
import type { NodeServices, ProtocolConnection, ProtocolStats } from '../index.ts';
import type { ClientTraits, ConnectionContext } from './channel-context.ts';
import { causeOf, Channel } from './channel.ts';
import type { ChannelCommand, ChannelOwner } from './channel.ts';
import { AmqpError } from './codec/amqp-error.ts';
import { CommandReader, PROTOCOL_HEADER } from './codec/command-reader.ts';
import type { Command } from './codec/command-reader.ts';
import type { Fields, MethodName } from './codec/methods.ts';
import { Heartbeat } from './heartbeat.ts';
import { credentialsOf, logIn, startFields, traitsOf } from './login.ts';
import { Output } from './output.ts';

export interface Server {
  readonly node: NodeServices;
  readonly clock: Clock;
  readonly log: Pick<LogSink, 'log'>;
  readonly heartbeatSeconds: number;
  readonly bodyBytesMax: number;
  readonly isGuestLocal: boolean;
  readonly newConsumerTag: () => string;
}

const CHANNEL_MAX = 2047;
const FRAME_BYTES_MAX = 131_072;
const FRAME_BYTES_MIN = 4096;
const HANDSHAKE_LIMITS = { channelMax: 0, frameBytesMax: 8192, bodyBytesMax: 0 };
/** Includes the time for which a starting node holds logins back. */
const HANDSHAKE_TIMEOUT_MS = 30_000;
const CLOSE_TIMEOUT_MS = 3000;
/** Of the commands that wait in busy channels. */
const BACKLOG_BYTES_MAX = 4 << 20;
/** Reading continues below this while a command waits, so that a client that hangs up is noticed. */
const READ_AHEAD_BYTES = 64 << 10;

interface Client {
  readonly caller: Caller;
  readonly user: string;
  readonly traits: ClientTraits;
}

interface Open {
  readonly name: 'open' | 'finishing';
  readonly owner: Owner;
  readonly context: ConnectionContext;
}

type State =
  | { readonly name: 'header' | 'start' | 'login' | 'closing' | 'closed' }
  | { readonly name: 'tune' | 'vhost'; readonly client: Client }
  | Open;

export class AmqpConnection implements ProtocolConnection, ChannelOwner {
  readonly #server: Server;
  readonly #socket: Connection;
  readonly #stats: ProtocolStats;
  readonly #output: Output;
  readonly #reader = new CommandReader(HANDSHAKE_LIMITS);
  readonly #heartbeat = new Heartbeat();
  readonly #channels = new Map<number, Channel>();
  #state: State = { name: 'header' };
  #login: ClientLogin | null = null;
  #timeout: Timer | null;
  /** Read, but not started. */
  #next: Command | null = null;
  #backlog = 0;
  #isAdvancing = false;
  #isPaused = false;
  #isInputOver = false;

  constructor(server: Server, socket: Connection, stats: ProtocolStats) {
    this.#server = server;
    this.#socket = socket;
    this.#stats = stats;
    this.#output = new Output(socket, server.clock, () => this.#updateCredit());
    this.#timeout = server.clock.setTimer(millis(HANDSHAKE_TIMEOUT_MS), () => this.#drop('handshake timeout'));
  }

  onData(chunk: Buffer): void {
    if (this.#state.name === 'closed' || this.#state.name === 'finishing') return;
    this.#heartbeat.hasRead = true;
    this.#reader.push(chunk);
    this.#advance();
  }

  onDrain(): void {
    this.#output.onDrain();
    this.#resume();
  }

  onHalfClose(): void {
    this.#isInputOver = true;
    this.#advance();
  }

  /** What was received is still executed, unless that needs a wait: no limit counts this connection any more. */
  onClose(): void {
    if (this.#next === null) this.onHalfClose();
    else this.#end();
  }

  shutDown(): void {
    const text = "broker forced connection closure with reason 'shutdown'";
    if (this.#state.name === 'open') this.#output.close(0, new AmqpError('CONNECTION_FORCED', text), null);
    this.#end();
  }

  onBacklog(change: number): void {
    this.#backlog += change;
    if (change < 0) this.#advance();
  }

  onChannelError(channel: number, { message }: AmqpError): void {
    this.#stats.errors += 1;
    this.#server.log.log('info', 'AMQP channel closed', { remote: this.#socket.remote, channel, reason: message });
  }

  onClosed(channel: number): void {
    this.#channels.delete(channel);
  }

  fail(error: AmqpError, cause: MethodName | null): void {
    if (this.#state.name === 'closing' || this.#state.name === 'closed') return;
    this.#report(error.message);
    this.#release({ name: 'closing' });
    this.#output.close(0, error, cause);
    this.#timeout = this.#server.clock.setTimer(millis(CLOSE_TIMEOUT_MS), () => this.#end());
    this.#advance();
  }

  #report(reason: string): void {
    this.#stats.errors += 1;
    this.#server.log.log('warn', 'AMQP connection closed', { remote: this.#socket.remote, reason });
  }

  /** Closes without the closing handshake. */
  #drop(reason: string): void {
    this.#report(reason);
    this.#end();
  }

  #end(): void {
    if (this.#state.name === 'closed') return;
    this.#output.flush();
    this.#release({ name: 'closed' });
    this.#socket.end();
  }

  #release(next: State): void {
    const state = this.#state;
    this.#state = next;
    this.#next = null;
    this.#timeout?.cancel();
    this.#heartbeat.stop();
    this.#login?.close();
    for (const channel of this.#channels.values()) channel.abandon();
    this.#channels.clear();
    if (!('owner' in state)) return;
    state.context.admission.close();
    void state.owner.close();
  }

  async #finish(open: Open, shouldReply: boolean): Promise<void> {
    const finishing: Open = { ...open, name: 'finishing' };
    this.#state = finishing;
    await Promise.all([...this.#channels.values()].map((channel) => channel.finish()));
    await open.owner.close();
    if (this.#state !== finishing) return;
    if (shouldReply) this.#output.method(0, 'connection.close-ok', {});
    this.#end();
  }

  #updateCredit(): void {
    for (const channel of this.#channels.values()) channel.updateCredit();
  }

  #resume(): void {
    this.#updateCredit();
    this.#advance();
  }

  #advance(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    if (this.#state.name === 'open') this.#state.context.admission.timed(this.#startCommands);
    else this.#startCommands();
    this.#isAdvancing = false;
    const state = this.#state;
    if (state.name === 'closed' || state.name === 'finishing') return;
    if (this.#isInputOver && this.#next === null)
      return state.name === 'open' ? void this.#finish(state, false) : this.#end();
    const shouldPause = this.#next !== null && this.#reader.bufferedBytes >= READ_AHEAD_BYTES;
    if (shouldPause === this.#isPaused) return;
    this.#isPaused = shouldPause;
    if (shouldPause) this.#socket.pause();
    else this.#socket.resume();
  }

  readonly #startCommands = (): void => {
    try {
      while (this.#state.name !== 'closed' && this.#state.name !== 'finishing') {
        const command = (this.#next ??= this.#reader.next());
        if (command === null || !this.#mayStart(command)) return;
        this.#next = null;
        this.#start(command);
      }
    } catch (error) {
      if (!(error instanceof AmqpError)) throw error;
      // The stream cannot be read any further, so the client's close-ok is not awaited.
      this.fail(error, null);
      this.#end();
    }
  };

  #mayStart(command: Command): boolean {
    const state = this.#state;
    if (state.name !== 'open') return state.name !== 'login';
    const { admission } = state.context;
    if (this.#backlog >= BACKLOG_BYTES_MAX || this.#output.congestion === 'all' || admission.isWaiting) return false;
    if (command.name !== 'basic.publish') return admission.admit(command.name === 'basic.get' ? 'consume' : null);
    const room = this.#channels.get(this.#reader.channel)?.backpressure() ?? null;
    if (room !== null) admission.waitFor(room);
    return admission.admit(command.bytes);
  }

  #start(command: Command): void {
    const state = this.#state;
    const id = this.#reader.channel;
    if (command.name === 'protocol-header') return this.#onProtocolHeader(command.isSupported);
    if (state.name === 'open' && id !== 0) return this.#onChannelCommand(state, id, command);
    if (command.name === 'connection.close') {
      if (state.name === 'open') return void this.#finish(state, true);
      this.#output.method(0, 'connection.close-ok', {});
      return this.#end();
    }
    if (state.name === 'closing') return command.name === 'connection.close-ok' ? this.#end() : undefined;
    if (state.name === 'start' && command.name === 'connection.start-ok') return this.#onStartOk(command);
    if (state.name === 'tune' && command.name === 'connection.tune-ok') return this.#onTuneOk(state.client, command);
    if (state.name === 'vhost' && command.name === 'connection.open')
      return this.#onOpen(state.client, command.virtualHost);
    const cause = causeOf(command);
    if (cause === 'connection.update-secret')
      return this.fail(
        new AmqpError('NOT_IMPLEMENTED', `${cause} is not supported; reconnect with the new secret`),
        cause,
      );
    this.fail(new AmqpError('COMMAND_INVALID', `unexpected method ${cause} on channel ${id}`), cause);
  }

  #onChannelCommand({ owner, context }: Open, id: number, command: ChannelCommand): void {
    const channel = this.#channels.get(id);
    if (channel !== undefined) return channel.receive(command);
    if (command.name === 'channel.close-ok') return;
    if (command.name !== 'channel.open')
      return this.fail(new AmqpError('CHANNEL_ERROR', "expected 'channel.open'"), causeOf(command));
    this.#channels.set(id, new Channel(context, this, id, owner.session()));
    this.#output.method(id, 'channel.open-ok', {});
  }

  #onProtocolHeader(isSupported: boolean): void {
    if (!isSupported) {
      this.#socket.write([PROTOCOL_HEADER]);
      return this.#drop('the client does not speak AMQP 0-9-1');
    }
    this.#state = { name: 'start' };
    this.#output.method(0, 'connection.start', startFields(this.#socket));
  }

  #onStartOk(method: Fields<'connection.start-ok'>): void {
    const { node, isGuestLocal, heartbeatSeconds: heartbeat } = this.#server;
    const { mechanism } = method;
    const traits = traitsOf(method.clientProperties);
    const credentials = credentialsOf(this.#socket, method);
    const onEnded = (reason: string): void => this.fail(new AmqpError('CONNECTION_FORCED', reason), null);
    this.#state = { name: 'login' };
    this.#login = new ClientLogin(node, this.#socket, `AMQP ${mechanism}`, onEnded);
    const request = { node, remote: this.#socket.remote, mechanism: `AMQP ${mechanism}`, credentials, isGuestLocal };
    void logIn(this.#login, request).then((outcome) => {
      if (this.#state.name !== 'login') return;
      if (outcome.kind !== 'authenticated') {
        // Clients retry after a bare close, but not after ACCESS_REFUSED.
        if (outcome.kind === 'unavailable' || !traits.acceptsLoginError) return this.#drop(outcome.message);
        const text = `Login was refused using authentication mechanism ${mechanism}: ${outcome.message}`;
        return this.fail(new AmqpError('ACCESS_REFUSED', text), null);
      }
      const { caller } = outcome;
      this.#state = { name: 'tune', client: { caller, traits, user: credentials?.user || userName(caller.principal) } };
      this.#output.method(0, 'connection.tune', { channelMax: CHANNEL_MAX, frameMax: FRAME_BYTES_MAX, heartbeat });
      this.#advance();
    });
  }

  /** 0 means no limit of the client's own. */
  #onTuneOk(client: Client, tuned: Fields<'connection.tune-ok'>): void {
    const { clock, bodyBytesMax } = this.#server;
    const [channelMax, frameBytesMax] = [tuned.channelMax || CHANNEL_MAX, tuned.frameMax || FRAME_BYTES_MAX];
    const refuse = (text: string): void =>
      this.fail(new AmqpError('NOT_ALLOWED', `negotiated ${text}`), 'connection.tune');
    if (channelMax > CHANNEL_MAX)
      return refuse(`channel_max = ${channelMax} is higher than the maximum allowed value (${CHANNEL_MAX})`);
    if (frameBytesMax < FRAME_BYTES_MIN || frameBytesMax > FRAME_BYTES_MAX)
      return refuse(
        `frame_max = ${frameBytesMax} is outside the allowed range (${FRAME_BYTES_MIN} to ${FRAME_BYTES_MAX})`,
      );
    this.#state = { name: 'vhost', client };
    this.#reader.limits = { channelMax, frameBytesMax, bodyBytesMax };
    this.#output.frameBytesMax = frameBytesMax;
    if (tuned.heartbeat === 0) return;
    const isStalled = (): boolean => this.#isPaused && this.#output.congestion !== 'all';
    const onSilence = (): void => this.#drop(`missed heartbeats from client, timeout: ${tuned.heartbeat}s`);
    this.#heartbeat.start(clock, this.#output, tuned.heartbeat, isStalled, onSilence);
  }

  #onOpen({ caller, user, traits }: Client, vhost: string): void {
    const { node, clock, log, bodyBytesMax, newConsumerTag } = this.#server;
    const owner = node.routing
      .as(caller, 'amqp')
      .connect(vhost, ({ message }) => this.fail(new AmqpError('CONNECTION_FORCED', message), null));
    if (owner.kind === 'error') return this.fail(new AmqpError('NOT_ALLOWED', owner.message), 'connection.open');
    this.#timeout?.cancel();
    this.#timeout = null;
    const admission = new Admission(node, caller, 'amqp', () => this.#resume());
    const context = {
      output: this.#output,
      stats: this.#stats,
      clock,
      log,
      admission,
      user,
      traits,
      bodyBytesMax,
      newConsumerTag,
      ignore: (option: string, effect: string, queue: string): void => {
        const resource = `a consumer of queue '${queue}' in vhost '${vhost}'`;
        node.ignoredOptions.report({ protocol: 'amqp', option, resource, effect });
      },
    };
    this.#state = { name: 'open', owner: owner.value, context };
    this.#output.method(0, 'connection.open-ok', {});
  }
}
