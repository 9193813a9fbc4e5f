/** What outlasts the connections of a client, which is an address and a client id: whether it has reconnected, and has timed out. */

/** Forgetting them only keeps stale batches. */
const CLIENTS_MAX = 10_000;
const ID_LENGTH_MAX = 100;

export interface KnownClient {
  latestConnectionId: number;
  /** When the node last dropped batches that it had given up, and their request's timeout. */
  timedOut: { readonly at: number; readonly timeoutMs: number } | null;
}

export class KnownClients {
  readonly #clients = new Map<string, KnownClient>();

  /** Call it at a connection's first request. */
  connect(host: string, clientId: string, connectionId: number): KnownClient {
    // `join` copies, so the key does not keep a long id alive.
    const key = [host, clientId.slice(0, ID_LENGTH_MAX)].join(' ');
    const client = this.#clients.get(key) ?? { latestConnectionId: connectionId, timedOut: null };
    client.latestConnectionId = Math.max(client.latestConnectionId, connectionId);
    if (this.#clients.size >= CLIENTS_MAX) this.#clients.clear();
    this.#clients.set(key, client);
    return client;
  }
}
