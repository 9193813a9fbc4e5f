/** The clients whose batches the node has recently dropped because they had timed out. A client is an address and a client id. */
import type { Clock } from '../../../platform/ports/index.ts';

const RECENT_MS = 5000;
/** Forgetting them only keeps stale batches. */
const CLIENTS_MAX = 10_000;
const ID_LENGTH_MAX = 100;

/** `join` copies, so the key does not keep a long id alive. */
const keyOf = (host: string, clientId: string): string => [host, clientId.slice(0, ID_LENGTH_MAX)].join(' ');

export class TimedOutClients {
  readonly #clock: Clock;
  readonly #clients = new Map<string, { readonly at: number; readonly timeoutMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(host: string, clientId: string, timeoutMs: number): void {
    if (this.#clients.size >= CLIENTS_MAX) this.#clients.clear();
    this.#clients.set(keyOf(host, clientId), { at: this.#clock.now(), timeoutMs });
  }

  /** The timeout of the request that the client has given up. Null if it has not timed out recently. */
  timeoutMsOf(host: string, clientId: string): number | null {
    const known = this.#clients.size === 0 ? undefined : this.#clients.get(keyOf(host, clientId));
    return known === undefined || this.#clock.now() - known.at > RECENT_MS ? null : known.timeoutMs;
  }
}
