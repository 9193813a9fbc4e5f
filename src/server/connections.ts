/** The registry of a node's client connections, on all ports. */
import type { Principal } from '../security/index.ts';
import type { CloseCause, ConsumerInfo } from './session.ts';

/** What an operator sees of a connection. `clientName` and the consumers' names come from the client. */
export interface ConnectionInfo {
  /** Unique within one run of a node. */
  readonly id: number;
  readonly protocol: string;
  /** `host:port` */
  readonly remote: string;
  /** Null before the login. */
  readonly principal: Principal | null;
  readonly clientName: string;
  /** Milliseconds since 1970. */
  readonly connectedAt: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly published: number;
  readonly delivered: number;
  /** The connection limits do not count it, because its port has a limit of its own. */
  readonly isExempt?: true;
  consumers(): readonly ConsumerInfo[];
  close(cause: CloseCause): void;
}

/** A connection stays registered until its socket and its session have both ended. */
export class ConnectionRegistry {
  readonly #byId = new Map<number, ConnectionInfo>();
  readonly #byAddress = new Map<string, number>();
  #counted = 0;

  /** The connections that the limits count. */
  get size(): number {
    return this.#counted;
  }

  /** Oldest first. */
  list(): ConnectionInfo[] {
    return [...this.#byId.values()];
  }

  get(id: number): ConnectionInfo | undefined {
    return this.#byId.get(id);
  }

  /** The connections from the host of `remote`. */
  countFrom(remote: string): number {
    return this.#byAddress.get(hostOf(remote)) ?? 0;
  }

  add(entry: ConnectionInfo): void {
    this.#byId.set(entry.id, entry);
    this.#count(entry, 1);
  }

  delete(entry: ConnectionInfo): void {
    if (this.#byId.delete(entry.id)) this.#count(entry, -1);
  }

  #count({ remote, isExempt }: ConnectionInfo, change: number): void {
    if (isExempt) return;
    this.#counted += change;
    const left = this.countFrom(remote) + change;
    if (left > 0) this.#byAddress.set(hostOf(remote), left);
    else this.#byAddress.delete(hostOf(remote));
  }
}

function hostOf(remote: string): string {
  return remote.slice(0, remote.lastIndexOf(':'));
}
