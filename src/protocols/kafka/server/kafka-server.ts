/** Kafka's listeners, which share one table of handlers. */
import type { Clock, LatencyHistogram } from '../../../../storage/index.ts';
import { WireCodec } from '../../../kafka-wire/index.ts';
import type { ClientListener, ClientServer, ConnectionLimits, ListenerPort } from '../../../server/index.ts';
import type { RelayedClient } from '../../index.ts';
import type { ApiHandler, ListenerIdentity } from './api-handler.ts';
import { KafkaConnection } from './kafka-connection.ts';
import type { RequestLimits } from './kafka-connection.ts';
import { serveOnce } from './relayed-request.ts';
import { LeftRequestsByClient } from './left-requests.ts';
import { TimedOutClients } from './timed-out-clients.ts';

export interface KafkaServerOptions {
  readonly listeners: readonly (ListenerIdentity & ListenerPort)[];
  readonly handlers: readonly ApiHandler[];
  readonly limits: RequestLimits & Partial<ConnectionLimits>;
}

export class KafkaServer {
  /** Request durations by API name. */
  readonly latency = new Map<string, LatencyHistogram>();
  readonly #clock: Clock;
  readonly #handlers: Map<number, ApiHandler>;
  readonly #listener: ClientListener<ListenerIdentity & ListenerPort>;

  constructor(clients: ClientServer, { listeners, handlers, limits }: KafkaServerOptions) {
    this.#clock = clients.clock;
    this.#handlers = new Map(handlers.map((handler) => [handler.api.schema.key, handler]));
    const options = {
      codec: new WireCodec(),
      handlers: this.#handlers,
      limits,
      clock: clients.clock,
      latency: this.latency,
      leftRequests: new LeftRequestsByClient(clients.requests.bytesMax),
      timedOut: new TimedOutClients(clients.clock),
    };
    this.#listener = clients.listener({
      protocol: 'kafka',
      ports: listeners,
      errorMessage: 'connection closed: request refused',
      // Requests queue up decoded, and `sasl.server.max.receive.size` limits them before the login.
      limits: { readAheadBytes: 0, loginBytesMax: Infinity, ...limits },
      onStop: () => options.leftRequests.onStop.forEach((drop) => drop()),
      open: (connection, listener) => new KafkaConnection(connection, listener, options),
    });
  }

  get connections(): number {
    return this.#listener.stats.connections;
  }

  get refused(): number {
    return this.#listener.stats.refused;
  }

  /** Replaces every handler with what `wrap` makes of it, also on open connections. */
  wrapHandlers(wrap: (handler: ApiHandler) => ApiHandler): void {
    for (const [key, handler] of this.#handlers) this.#handlers.set(key, wrap(handler));
  }

  start(): Promise<number> {
    return this.#listener.start();
  }

  stop(): Promise<void> {
    return this.#listener.stop();
  }

  /** Handles one request frame as if `from` had sent it on a connection of its own. Null: that connection was closed. */
  serveRelayed(from: RelayedClient, frame: Buffer): Promise<Buffer | null> {
    const listener = { name: from.listener, protocol: 'PLAINTEXT', host: '', port: 0, tls: null } as const;
    return serveOnce(this.#clock, from, frame, (socket) => this.#listener.accept(socket, listener));
  }
}
