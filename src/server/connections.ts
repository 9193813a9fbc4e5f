/** The registry of a node's client connections, on all ports. */
import type { WorkBudget } from '../../storage/index.ts';
import type { Endpoint, TlsPolicy } from '../platform/ports/index.ts';
import { hostOf } from '../security/index.ts';
import type { Principal } from '../security/index.ts';
import type { ClientWork } from './client-work.ts';
import type { SessionDetails } from './session-details.ts';
import type { CloseCause, ConsumerInfo, ExclusiveQueue } from './session.ts';

export interface ListenerPort {
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  readonly advertised?: Endpoint;
  readonly tls: TlsPolicy | null;
}

/** What an operator sees of a connection. `clientName` and the consumers' names come from the client. */
export interface ConnectionInfo {
  /** Unique within one run of a node. */
  readonly id: number;
  readonly protocol: string;
  /** `host:port` */
  readonly remote: string;
  /** The port that it came in on. Absent for HTTP. */
  readonly port?: ListenerPort;
  /** Null before the login. */
  readonly principal: Principal | null;
  readonly clientName: string;
  /** Milliseconds since 1970. */
  readonly connectedAt: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly published: number;
  readonly delivered: number;
  readonly work: ClientWork;
  /** Absent for HTTP. */
  readonly budget?: Pick<WorkBudget, 'usedMs' | 'waitedMs'>;
  consumers(): readonly ConsumerInfo[];
  exclusiveQueues?(): readonly ExclusiveQueue[];
  details?(): SessionDetails | null;
  close(cause: CloseCause): void;
}

/** A connection stays registered until its socket and its session have both ended. */
export class ConnectionRegistry {
  /** Of connections to virtual hosts, and their channels. Their sessions count here. */
  readonly churn = { connections: { opened: 0, closed: 0 }, channels: { opened: 0, closed: 0 } };
  onDeleted: ((entry: ConnectionInfo) => void) | null = null;
  readonly #byId = new Map<number, ConnectionInfo>();
  /** By protocol, and by protocol and address. */
  readonly #counts = new Map<string, number>();

  /** Oldest first. */
  list(): ConnectionInfo[] {
    return [...this.#byId.values()];
  }

  /** The connections of a protocol: all, or those from the host of `remote`. */
  count(protocol: string, remote = ''): number {
    return this.#counts.get(keyOf(protocol, remote)) ?? 0;
  }

  add(entry: ConnectionInfo): void {
    this.#byId.set(entry.id, entry);
    this.#count(entry, 1);
  }

  delete(entry: ConnectionInfo): void {
    if (!this.#byId.delete(entry.id)) return;
    this.#count(entry, -1);
    this.onDeleted?.(entry);
  }

  #count({ protocol, remote }: ConnectionInfo, change: number): void {
    for (const key of [keyOf(protocol, ''), keyOf(protocol, remote)]) {
      const left = (this.#counts.get(key) ?? 0) + change;
      if (left > 0) this.#counts.set(key, left);
      else this.#counts.delete(key);
    }
  }
}

function keyOf(protocol: string, remote: string): string {
  return `${protocol} ${hostOf(remote)}`;
}
