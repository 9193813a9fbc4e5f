/** A remote client's calls and streams: their limits and deadlines, and their repetition on another server. */
import { millis, present } from '../../../raft/index.ts';
import type { Clock, Network } from '../../platform/ports/index.ts';
import { LogError } from '../errors.ts';
import { UserCall } from '../machine/index.ts';
import { abortError, PendingCalls } from '../pending-calls.ts';
import type { ClientSettings } from './client-options.ts';
import type { Link, LinkReply } from './link.ts';
import { modeError, READ } from './methods.ts';
import type { RemoteMethod } from './methods.ts';
import { ServerChoice } from './server-choice.ts';
import { CALLS_MAX, fromWire, STREAMS_MAX } from './wire.ts';
import type { ServerState, WireError } from './wire.ts';

export const RETRY_DELAY = millis(25);
const WARNING_INTERVAL_MS = 600_000;

/** Where a request runs. A stream keeps it from item to item. */
interface Cursor {
  readonly method: RemoteMethod<never, unknown>;
  readonly request: () => unknown;
  readonly isStream: boolean;
  link: Link | null;
  id: number;
  /** A stream that has begun waits for room on its next server. */
  hasBegun?: boolean;
}

/** The wait for one reply. */
interface Exchange extends UserCall {
  readonly cursor: Cursor;
  readonly list: PendingCalls<UserCall>;
}

/** A read times out on its server only at damaged entries, and may have no deadline of its own. */
function isRetriable({ method, hasBegun }: Cursor, { code }: WireError): boolean {
  return (code === 'timeout' && method !== READ) || (code === 'overloaded' && hasBegun === true);
}

export function lostError(reason: string): LogError {
  return new LogError('outcome-unknown', `the server did not respond: ${reason}`, { mayHaveCommitted: true });
}

export class LogClient {
  readonly settings: ClientSettings;
  readonly clock: Clock;
  readonly servers: ServerChoice;
  /** The calls that have a deadline. */
  readonly pending: PendingCalls<UserCall>;
  /** Called when there is a new server, or news of its health. */
  readonly listeners = new Set<() => void>();
  readonly closed: Promise<LogError | null>;
  stopped: LogError | null = null;
  /** Streams that wait for news. */
  readonly #following: PendingCalls<UserCall>;
  readonly #queue = new Set<Exchange>();
  readonly #inFlight = new Set<Exchange>();
  readonly #warn: ((message: string) => void) | undefined;
  #warnAt = 0;
  #streams = 0;
  #state: ServerState | null = null;
  #onClosed: (error: LogError | null) => void = () => undefined;

  constructor(clock: Clock, network: Network, settings: ClientSettings, warn?: (message: string) => void) {
    this.#warn = warn;
    this.settings = settings;
    this.clock = clock;
    this.closed = new Promise((resolve) => (this.#onClosed = resolve));
    const onEnd = (call: UserCall): void => {
      call.settled = true;
      call.onEnd(call as never);
    };
    const timeout = { ms: settings.timeoutMs, diagnosis: () => this.servers.diagnosis() };
    this.pending = new PendingCalls({ clock, timeout, onEnd });
    this.#following = new PendingCalls({ clock, timeout: null, onEnd });
    this.servers = new ServerChoice({
      ...settings,
      clock,
      network,
      onRefused: (error) => this.#stop(error),
      onOutage: () => this.#warnOfWait(this.servers.diagnosis()),
      onChange: () => {
        this.#state = this.servers.current?.state ?? this.#state;
        this.#send();
        for (const listener of this.listeners) listener();
      },
    });
  }

  /** What the latest server has reported. */
  get state(): ServerState {
    return present(this.#state, 'the state of a server');
  }

  /** Resolves when a server has responded. */
  connected(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const listener = (): void => this.pending.resolve(call, undefined);
      const call = new UserCall(resolve, reject, { signal }, () => this.listeners.delete(listener));
      this.admit(call);
      this.listeners.add(listener);
    });
  }

  /** Throws if the call cannot start. */
  admit(call: UserCall, list = this.pending): void {
    const { maxPendingCalls } = this.settings;
    if (this.stopped !== null) throw this.stopped;
    if (call.signal?.aborted === true) throw abortError(call.signal);
    if (list === this.pending && list.size >= maxPendingCalls)
      throw new LogError('overloaded', `too many calls are pending: maxPendingCalls is ${maxPendingCalls}`);
    list.add(call);
  }

  checkMode({ name, mode }: RemoteMethod<never, unknown>): void {
    if (mode !== undefined && mode !== this.state.mode) throw modeError(name, this.settings.name, this.state.mode);
  }

  async call<Request, Response>(
    method: RemoteMethod<Request, Response>,
    request: Request,
    signal?: AbortSignal,
  ): Promise<Response> {
    const cursor = { method, request: () => request, isStream: false, link: null, id: 0 };
    return (await this.#exchange(cursor, signal, this.pending)).value as Response;
  }

  /** A repeatable stream starts again on another server, with a new `request()`. The first `timedItems` have the deadline of a call. */
  async *stream<Request, Item>(
    method: RemoteMethod<Request, Item>,
    request: () => Request,
    signal?: AbortSignal,
    timedItems = Infinity,
  ): AsyncGenerator<Item, void> {
    if (this.#streams >= STREAMS_MAX)
      throw new LogError('overloaded', `this client already has ${STREAMS_MAX} watches and reads`);
    const cursor: Cursor = { method, request, isStream: true, link: null, id: 0 };
    this.#streams += 1;
    try {
      for (let count = 0; ; count += 1) {
        const next = await this.#exchange(cursor, signal, count < timedItems ? this.pending : this.#following);
        if (next.done === true) return;
        cursor.hasBegun = true;
        yield next.value as Item;
      }
    } finally {
      this.#streams -= 1;
      cursor.link?.cancel(cursor.id);
    }
  }

  async close(): Promise<void> {
    this.#stop(new LogError('closed', `the client of log "${this.settings.name}" is closed`));
    await this.closed;
  }

  #stop(error: LogError): void {
    if (this.stopped !== null) return;
    this.stopped = error;
    this.pending.rejectAll(error);
    this.#following.rejectAll(error);
    this.servers.stop();
    this.#onClosed(error.code === 'closed' ? null : error);
  }

  /** A stream outlasts any outage, so its reader could not tell one from a quiet log. */
  #warnOfWait(reason: string): void {
    if (this.#following.size === 0 || this.clock.now() < this.#warnAt) return;
    this.#warnAt = this.clock.now() + WARNING_INTERVAL_MS;
    this.#warn?.(`watches and reads of log "${this.settings.name}" are waiting for a server: ${reason}`);
  }

  #exchange(
    cursor: Cursor,
    signal: AbortSignal | undefined,
    list: Exchange['list'],
  ): Promise<IteratorResult<unknown, unknown>> {
    return new Promise((resolve, reject) => {
      this.checkMode(cursor.method);
      const exchange = Object.assign(new UserCall(resolve, reject, { signal }, this.#onEnd), { cursor, list });
      this.admit(exchange, list);
      if (cursor.link === null) this.#enqueue(exchange);
      else if (cursor.link.isClosed) this.#onReply(exchange, { kind: 'lost', reason: 'the connection was lost' });
      else cursor.link.next(cursor.id, (reply) => this.#onReply(exchange, reply));
    });
  }

  readonly #onEnd = (exchange: Exchange): void => {
    this.#queue.delete(exchange);
    if (!this.#inFlight.delete(exchange)) return;
    exchange.cursor.link?.cancel(exchange.cursor.id);
    this.clock.defer(() => this.#send());
  };

  #enqueue(exchange: Exchange): void {
    if (!exchange.settled) this.#queue.add(exchange);
    this.#send();
  }

  #send(): void {
    const link = this.servers.current;
    if (link === null || this.#inFlight.size >= CALLS_MAX) return;
    for (const exchange of this.#queue) {
      const { cursor } = exchange;
      this.#queue.delete(exchange);
      if (!cursor.isStream) this.#inFlight.add(exchange);
      // Only a member's requests change anything.
      exchange.isSent = cursor.method.role === 'member' && !cursor.isStream;
      cursor.link = link;
      cursor.id = link.call(cursor.method, cursor.request() as never, (reply) => this.#onReply(exchange, reply));
      if (this.#inFlight.size >= CALLS_MAX) return;
    }
  }

  #onReply(exchange: Exchange, reply: LinkReply<unknown>): void {
    const { cursor, list } = exchange;
    this.#inFlight.delete(exchange);
    if (reply.kind !== 'value') cursor.link = null;
    if (reply.kind === 'value') list.resolve(exchange, { value: reply.value });
    else if (reply.kind === 'end') list.resolve(exchange, { done: true });
    else if (cursor.method.isRepeatable && (reply.kind === 'lost' || isRetriable(cursor, reply.error))) {
      if (reply.kind === 'error' && list === this.#following) this.#warnOfWait(reply.error.message);
      this.clock.setTimer(RETRY_DELAY, () => this.#enqueue(exchange));
    } else list.reject(exchange, reply.kind === 'lost' ? lostError(reply.reason) : fromWire(reply.error));
    this.#send();
  }
}
