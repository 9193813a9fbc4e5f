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
  consumers(): readonly ConsumerInfo[];
  close(cause: CloseCause): void;
}

/** A connection stays registered until its socket and its session have both ended. */
export class ConnectionRegistry<Entry extends ConnectionInfo = ConnectionInfo> {
  readonly #byId = new Map<number, Entry>();
  readonly #byAddress = new Map<string, number>();

  get size(): number {
    return this.#byId.size;
  }

  /** Oldest first. */
  list(): Entry[] {
    return [...this.#byId.values()];
  }

  get(id: number): Entry | undefined {
    return this.#byId.get(id);
  }

  /** The connections from the host of `remote`. */
  countFrom(remote: string): number {
    return this.#byAddress.get(hostOf(remote)) ?? 0;
  }

  add(entry: Entry): void {
    this.#byId.set(entry.id, entry);
    this.#byAddress.set(hostOf(entry.remote), this.countFrom(entry.remote) + 1);
  }

  delete({ id, remote }: Entry): void {
    if (!this.#byId.delete(id)) return;
    const left = this.countFrom(remote) - 1;
    if (left > 0) this.#byAddress.set(hostOf(remote), left);
    else this.#byAddress.delete(hostOf(remote));
  }
}

function hostOf(remote: string): string {
  return remote.slice(0, remote.lastIndexOf(':'));
}
