/** The ports of one protocol: binds them, admits connections within the node's limits, and closes them at shutdown or when fenced. */
import { limitedLog, networkFor } from '../platform/ports/index.ts';
import type { Connection, ConnectionHandler, Listener, LogSink, Ports } from '../platform/ports/index.ts';
import { ClientConnection, SHUTDOWN } from './connection.ts';
import type { ConnectionLimits, ConnectionOptions, ProtocolStats, SharedResources } from './connection.ts';
import type { ListenerPort } from './connections.ts';
import type { Session } from './session.ts';

export interface ListenerOptions<Port extends ListenerPort = ListenerPort> {
  readonly protocol: string;
  readonly ports: readonly Port[];
  /** The log message for a connection that an error has closed. */
  readonly errorMessage: string;
  readonly limits?: Partial<ConnectionLimits>;
  open(connection: ClientConnection, port: Port): Session;
  /** Before the ports are bound. */
  onStart?(): Promise<unknown> | undefined;
  /** After the connections are closed. */
  onStop?(): void;
}

/** The node's side of a listener. */
export interface ListenerHost extends SharedResources {
  readonly ports: Pick<Ports, 'clock' | 'log' | 'network' | 'tls'>;
  /** False if a limit refuses a new connection. The refusal is logged. */
  admits(protocol: string, remote: string): boolean;
  attach(connection: ClientConnection): void;
  detach(connection: ClientConnection): void;
}

const DEFAULT_LIMITS: ConnectionLimits = {
  loginMs: 30_000,
  loginBytesMax: 128 << 10,
  requestMs: 30_000,
  idleMs: Infinity,
  readAheadBytes: 64 << 10,
  unsentBytesMax: 4 << 20,
};
const REFUSED: ConnectionHandler = { onData() {}, onDrain() {}, onClose() {} };

export class ClientListener<Port extends ListenerPort = ListenerPort> {
  readonly stats: ProtocolStats = { connections: 0, refused: 0, published: 0, delivered: 0, dropped: 0, errors: 0 };
  readonly #host: ListenerHost;
  readonly #options: ListenerOptions<Port>;
  readonly #log: Pick<LogSink, 'log'>;
  readonly #connectionOptions: ConnectionOptions;
  readonly #connections = new Set<ClientConnection>();
  readonly #bound: Listener[] = [];
  #isAvailable = true;

  constructor(host: ListenerHost, options: ListenerOptions<Port>) {
    this.#host = host;
    this.#options = options;
    this.#log = limitedLog(host.ports.log, host.clock);
    this.#connectionOptions = {
      shared: host,
      protocol: options.protocol,
      limits: { ...DEFAULT_LIMITS, ...options.limits },
      stats: this.stats,
      log: this.#log,
      errorMessage: options.errorMessage,
      onEnded: (connection) => {
        this.#connections.delete(connection);
        this.stats.connections = this.#connections.size;
        host.detach(connection);
      },
    };
  }

  /** Resolves with the first bound port. Rejects with `ListenError`. */
  async start(): Promise<number> {
    await this.#options.onStart?.();
    for (const each of this.#options.ports) {
      const network = networkFor(this.#host.ports, each.tls);
      this.#bound.push(await network.listen(each.host, each.port, (socket) => this.accept(socket, each)));
    }
    return this.#bound[0]?.port ?? 0;
  }

  async stop(): Promise<void> {
    const closing = this.#bound.map((listener) => listener.close());
    this.setAvailable(false);
    await Promise.all(closing);
    this.#options.onStop?.();
  }

  /** While false, connections are closed. */
  setAvailable(isAvailable: boolean): void {
    this.#isAvailable = isAvailable;
    if (!isAvailable) for (const connection of [...this.#connections]) connection.close(SHUTDOWN);
  }

  /** A relayed request is no connection of a client, so the connection limits do not apply to it. */
  accept(socket: Connection, port: Port): ConnectionHandler {
    const { protocol } = this.#options;
    const { remote } = socket;
    if (!this.#isAvailable) this.#log.log('warn', 'connection closed: this node is fenced', { protocol, remote });
    else if (socket.relayedFor !== undefined || this.#host.admits(protocol, remote)) {
      const connection = new ClientConnection(socket, port, this.#connectionOptions);
      this.stats.connections = this.#connections.add(connection).size;
      this.#host.attach(connection);
      return connection.attach(this.#options.open(connection, port));
    }
    this.stats.refused += 1;
    socket.destroy();
    return REFUSED;
  }
}
