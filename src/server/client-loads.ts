/** Sums the event-loop time of a node's connections by client. Connections with one protocol, user and client name are one client. */
import type { Steps } from '../../storage/index.ts';
import { userName } from '../security/index.ts';
import type { ConnectionInfo } from './connections.ts';

export interface ClientUsage {
  readonly protocol: string;
  readonly user: string | null;
  readonly clientName: string;
  /** Of one of its connections. */
  readonly address: string;
  /** Those that worked or waited. */
  connections: number;
  usedMs: number;
  /** Summed over its connections. */
  waitedMs: number;
}

const NAME_LENGTH_MAX = 64;
/** Beyond this many clients in a window, a new name counts only if its connection is still open at the end. */
const CLIENTS_MAX = 10_000;
const CONNECTIONS_PER_STEP = 256;

/** Names come from clients. They are shortened before they are compared, so that no two rows have the same labels. */
function shownName(name: string): string {
  return name.slice(0, NAME_LENGTH_MAX).replaceAll(/[\p{Cc}\p{Cf}\p{Cs}]/gu, '\ufffd');
}

export function clientKey({
  protocol,
  user,
  clientName,
}: Pick<ClientUsage, 'protocol' | 'user' | 'clientName'>): string {
  return `${protocol}\n${user ?? ''}\n${clientName}`;
}

export class ClientLoads {
  /** The totals of each connection that earlier windows have counted. */
  readonly #counted = new WeakMap<ConnectionInfo, { readonly usedMs: number; readonly waitedMs: number }>();
  #clients = new Map<string, ClientUsage>();

  onClosed(connection: ConnectionInfo): void {
    this.#count(connection, this.#clients.size < CLIENTS_MAX);
  }

  /** Returns the usage since the previous call, and starts a new window. */
  *endWindow(open: readonly ConnectionInfo[]): Steps<Iterable<ClientUsage>> {
    for (const [at, connection] of open.entries()) {
      if (at > 0 && at % CONNECTIONS_PER_STEP === 0) yield;
      this.#count(connection, true);
    }
    const clients = this.#clients;
    this.#clients = new Map();
    return clients.values();
  }

  #count(connection: ConnectionInfo, mayAdd: boolean): void {
    const { budget, protocol, principal, remote: address } = connection;
    if (budget === undefined) return;
    const { usedMs, waitedMs } = budget;
    const before = this.#counted.get(connection) ?? { usedMs: 0, waitedMs: 0 };
    if (usedMs === before.usedMs && waitedMs === before.waitedMs) return;
    this.#counted.set(connection, { usedMs, waitedMs });
    const user = principal === null ? null : shownName(userName(principal));
    const names = { protocol, user, clientName: shownName(connection.clientName) };
    const key = clientKey(names);
    const usage = this.#clients.get(key) ?? { ...names, address, connections: 0, usedMs: 0, waitedMs: 0 };
    usage.connections += 1;
    usage.usedMs += usedMs - before.usedMs;
    usage.waitedMs += waitedMs - before.waitedMs;
    if (mayAdd) this.#clients.set(key, usage);
  }
}
