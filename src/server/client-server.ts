/** What all client ports of a node share: the registry, the connection limits, the memory budgets and one timer for deadlines. */
import { millis } from '../../raft/index.ts';
import type { StateMemory } from '../cluster/memory/index.ts';
import { Discards } from '../message/index.ts';
import { limitedLog } from '../platform/ports/index.ts';
import type { Clock, LogSink, Timer } from '../platform/ports/index.ts';
import type { Security } from '../security/index.ts';
import { ConnectionMemory, isOperator } from './connection-memory.ts';
import type { ClientConnection } from './connection.ts';
import { ConnectionRegistry } from './connections.ts';
import type { ListenerPort } from './connections.ts';
import { ClientListener } from './listener.ts';
import type { ListenerHost, ListenerOptions } from './listener.ts';
import { CONSUMER_BYTES, UNACKNOWLEDGED_BYTES } from './memory-charge.ts';
import { ReadTurns } from './read-turns.ts';
import { RequestMemory } from './request-memory.ts';
import { ResponseMemory } from './response-memory.ts';
import { SessionMemory } from './session-memory.ts';
import type { CloseCause } from './session.ts';

export type ConnectionLimitKey = 'max.connections' | 'max.connections.per.ip';

export interface ClientServerOptions {
  readonly ports: ListenerHost['ports'];
  readonly security: Security;
  /** In bytes. */
  readonly memory: { readonly requests: number; readonly responses: number; readonly sessions: number };
  readonly state: Pick<StateMemory, 'connections' | 'isHeapShort'>;
  /** The current value, which can change while the node runs. */
  readonly limit: (key: ConnectionLimitKey) => number;
}

/** A missed deadline is noticed this late at most, and within a tenth of the idle time. */
const CHECK_INTERVAL_MS = 5000;
/** While response memory is short, connections that have taken nothing for this long are closed, the largest first. */
const STUCK_MS = 10_000;
/** The same while all clients wait for it, except for consumers that have been settling their deliveries. */
const STUCK_FULL_MS = 2000;
const STUCK_CHECK_INTERVAL = millis(1000);
const REFUSAL_LOG_INTERVAL_MS = 10_000;
/** Of the connections, in a first round while the heap is nearly full. */
const CLOSED_SHARE = 0.05;
/** A round by known bytes leaves out those that hold less than this share of what the largest holds. */
const LARGE_SHARE = 0.5;
const HEAP_FULL: CloseCause = {
  kind: 'shutdown',
  message: "no memory for this connection: the node's heap is nearly full",
};

/** The heap that closing it is known to free. */
function heldBytes(connection: ClientConnection): number {
  let bytes = connection.retainedBytes + connection.unsentBytes + connection.input.length;
  for (const { unacknowledged } of connection.consumers())
    bytes += CONSUMER_BYTES + unacknowledged * UNACKNOWLEDGED_BYTES;
  return bytes;
}

export class ClientServer implements ListenerHost {
  readonly ports: ListenerHost['ports'];
  readonly clock: Clock;
  readonly security: Security;
  readonly connections = new ConnectionRegistry();
  readonly requests: RequestMemory;
  readonly responses: ResponseMemory;
  readonly turns: ReadTurns;
  readonly sessions: SessionMemory;
  readonly limit: ClientServerOptions['limit'];
  /** Connections that were closed because they did not read while response memory was short. */
  stuckClosed = 0;
  /** Connections that were closed because the heap was nearly full. */
  heapClosed = 0;
  /** Disconnected clients whose received requests were not all executed. */
  drops = 0;
  /** With the relayed requests, which the registry leaves out. */
  readonly #open = new Set<ClientConnection>();
  readonly #memory: ConnectionMemory;
  readonly #dropLog: Pick<LogSink, 'log'>;
  #refusal: string | null = null;
  #lastId = 0;
  #checkIntervalMs = CHECK_INTERVAL_MS;
  /** Set while there are connections. */
  #check: Timer | null = null;
  #stuckCheck: Timer | null = null;
  #isNoticeDue = false;
  #isNewestFirst = true;
  #refusals = { unlogged: 0, loggedAt: -Infinity };

  constructor({ ports, security, memory, state, limit }: ClientServerOptions) {
    this.ports = ports;
    this.clock = ports.clock;
    this.security = security;
    this.limit = limit;
    this.#dropLog = limitedLog(ports.log, ports.clock);
    this.requests = new RequestMemory(memory.requests, ports.clock);
    this.responses = new ResponseMemory(memory.responses, () => this.#onResponseMemory());
    this.turns = new ReadTurns(ports.clock, () => this.responses.left);
    this.sessions = new SessionMemory(memory.sessions, () => state.isHeapShort);
    this.#memory = new ConnectionMemory(state.connections);
  }

  listener<Port extends ListenerPort>(options: ListenerOptions<Port>): ClientListener<Port> {
    this.#checkIntervalMs = Math.min(this.#checkIntervalMs, Math.ceil((options.limits?.idleMs ?? Infinity) / 10));
    return new ClientListener(this, options);
  }

  nextId(): number {
    return (this.#lastId += 1);
  }

  readonly reportDrop: ListenerHost['reportDrop'] = ({ protocol, remote }, reason) => {
    this.drops += 1;
    this.countUnstarted(protocol);
    this.#dropLog.log('warn', 'requests of a disconnected client dropped', { protocol, remote, reason });
  };

  countUnstarted(protocol: string): void {
    if (protocol !== 'kafka' && protocol !== 'http') Discards.of(this.clock).count('sender-gone');
  }

  /** Why no client is served on any port, or null. */
  get refusal(): string | null {
    return this.#refusal;
  }

  setRefusal(reason: string | null): void {
    this.#refusal = reason;
    if (reason !== null) for (const each of this.connections.list()) each.close({ kind: 'shutdown', message: reason });
  }

  admits(protocol: string, remote: string): boolean {
    if (this.#refusal !== null) return false;
    const isFull = this.connections.count(protocol) >= this.limit('max.connections');
    if (isFull) return this.#refuse(protocol, remote, 'max.connections');
    if (this.connections.count(protocol, remote) >= this.limit('max.connections.per.ip'))
      return this.#refuse(protocol, remote, 'max.connections.per.ip');
    return this.#memory.admits(protocol, remote) || this.#refuse(protocol, remote, this.#memory.refusal);
  }

  serves(connection: ClientConnection): boolean {
    return (
      this.#memory.serves(connection) || this.#refuse(connection.protocol, connection.remote, this.#memory.refusal)
    );
  }

  /**
   * Closes some of the connections that hold most, and returns them, the largest first. If the largest are known to hold less than
   * `wantedBytes`, the leak has no charge. It was made from what clients sent, so each then counts with all that it has sent.
   *
   * @param misses how many rounds have not stopped the rise. Each doubles this one.
   */
  closeLargest(wantedBytes = 0, misses = 0): readonly ClientConnection[] {
    const held = [...this.#open]
      .filter((each) => !each.isClosed && !isOperator(each))
      .map((connection) => ({ connection, bytes: heldBytes(connection) }))
      .sort((left, right) => right.bytes - left.bytes);
    const count = Math.ceil(held.length * Math.min(1, CLOSED_SHARE * 2 ** misses));
    const known = held.filter(({ bytes }) => bytes >= LARGE_SHARE * (held[0]?.bytes ?? 0)).slice(0, count);
    const isKnown = known.reduce((sum, { bytes }) => sum + bytes, 0) >= wantedBytes;
    const suspected = ({ connection, bytes }: (typeof held)[number]): number => bytes + connection.bytesIn;
    const chosen = isKnown ? known : held.sort((left, right) => suspected(right) - suspected(left)).slice(0, count);
    const closed = chosen.map(({ connection }) => connection);
    for (const connection of closed) connection.abort(HEAP_FULL);
    this.heapClosed += closed.length;
    return closed;
  }

  #refuse(protocol: string, remote: string, limit: string): false {
    // A client that connects again and again must not fill the log.
    const count = (this.#refusals.unlogged += 1);
    const now = this.clock.now();
    if (now - this.#refusals.loggedAt < REFUSAL_LOG_INTERVAL_MS) return false;
    this.#refusals = { unlogged: 0, loggedAt: now };
    this.ports.log.log('warn', 'connection closed: connection limit reached', { protocol, remote, limit, count });
    return false;
  }

  attach(connection: ClientConnection): void {
    this.#open.add(connection);
    if (this.#check === null) this.#checkLater();
    if (connection.socket.relayedFor !== undefined) return;
    this.connections.add(connection);
    this.#memory.add(connection);
  }

  detach(connection: ClientConnection): void {
    if (this.#open.delete(connection) && connection.socket.relayedFor === undefined) this.#memory.delete(connection);
    this.connections.delete(connection);
  }

  /** Call it after the listeners have stopped. */
  stop(): void {
    this.#check?.cancel();
    this.#stuckCheck?.cancel();
  }

  /** Deferred, because it is called from within the work of one connection. */
  #onResponseMemory(): void {
    if (this.#isNoticeDue) return;
    this.#isNoticeDue = true;
    this.clock.defer(() => {
      this.#isNoticeDue = false;
      // The first to be told use up the room. Many slow clients must not keep out all that are newer, or all that are older.
      if (!this.responses.full) this.#isNewestFirst = !this.#isNewestFirst;
      for (const connection of this.#isNewestFirst ? [...this.#open].reverse() : [...this.#open])
        connection.onResponseMemory();
      this.#checkStuckLater();
    });
  }

  #checkLater(): void {
    this.#check = this.clock.setTimer(millis(this.#checkIntervalMs), () => {
      this.#check = null;
      const now = this.clock.now();
      for (const connection of [...this.#open]) connection.checkDeadlines(now);
      if (this.#open.size > 0) this.#checkLater();
    });
  }

  #checkStuckLater(): void {
    if (!this.responses.over) return;
    this.#stuckCheck ??= this.clock.setTimer(STUCK_CHECK_INTERVAL, () => {
      this.#stuckCheck = null;
      // After the next poll of the sockets, or a long turn of this node would count against its clients.
      this.clock.defer(() => this.#closeStuck());
      this.#checkStuckLater();
    });
  }

  #closeStuck(): void {
    const leastMs = this.responses.full ? STUCK_FULL_MS : STUCK_MS;
    const stuck = [...this.#open].filter(({ stuckMs, isConsuming }) => stuckMs >= (isConsuming ? STUCK_MS : leastMs));
    for (const connection of stuck.sort((left, right) => right.unsentBytes - left.unsentBytes)) {
      if (!this.responses.over) return;
      this.stuckClosed += 1;
      connection.abort({ kind: 'stuck', message: 'the client does not read its responses' });
    }
  }
}
