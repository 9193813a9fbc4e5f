/** The listener of an optional protocol: binds its port, applies the node's connection limits and ends connections at shutdown. */
import { integerOf, setBrokerConfig } from '../cluster/metadata/index.ts';
import type { ProtocolConfig } from '../config/index.ts';
import { limitedLog, networkFor } from '../platform/ports/index.ts';
import type { Connection, ConnectionHandler, Listener, LogSink } from '../platform/ports/index.ts';
import type { ProtocolStats } from '../server/index.ts';
import type { NodeServices, ProtocolServer } from './protocol.ts';

export interface ProtocolConnection extends ConnectionHandler {
  onHalfClose(): void;
  /** The node is stopping or fenced: release what the client holds and close. */
  shutDown(): void;
}

const REFUSED: ConnectionHandler = { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined };

export class ProtocolListener implements ProtocolServer {
  readonly stats: ProtocolStats = { connections: 0, refused: 0, published: 0, delivered: 0, dropped: 0, errors: 0 };
  readonly #node: NodeServices;
  readonly #config: ProtocolConfig;
  readonly #open: (connection: Connection, stats: ProtocolStats) => ProtocolConnection;
  readonly #log: Pick<LogSink, 'log'>;
  readonly #connections = new Set<ProtocolConnection>();
  readonly #byAddress = new Map<string, number>();
  #listener: Listener | null = null;
  #isAvailable = true;

  constructor(
    node: NodeServices,
    config: ProtocolConfig,
    open: (connection: Connection, stats: ProtocolStats) => ProtocolConnection,
  ) {
    this.#node = node;
    this.#config = config;
    this.#open = open;
    this.#log = limitedLog(node.options.ports.log, node.options.ports.clock);
  }

  async start(): Promise<number> {
    const { host, port, tls } = this.#config;
    this.#listener = await networkFor(this.#node.options.ports, tls).listen(host, port, (each) => this.#accept(each));
    return this.#listener.port;
  }

  async stop(): Promise<void> {
    const closed = this.#listener?.close();
    this.setAvailable(false);
    await closed;
  }

  setAvailable(isAvailable: boolean): void {
    this.#isAvailable = isAvailable;
    if (!isAvailable) for (const connection of [...this.#connections]) connection.shutDown();
  }

  #exceededLimit(address: string): string | null {
    const { node, limits } = this.#node.options.config;
    const limit = (key: string, own: number): number =>
      integerOf(setBrokerConfig(this.#node.image(), node, key) ?? `${own}`);
    if (this.#connections.size >= limit('max.connections', limits.connectionsMax)) return 'max.connections';
    const same = this.#byAddress.get(address) ?? 0;
    return same >= limit('max.connections.per.ip', limits.connectionsPerAddressMax) ? 'max.connections.per.ip' : null;
  }

  #count(address: string, change: number): void {
    const count = (this.#byAddress.get(address) ?? 0) + change;
    this.stats.connections += change;
    if (count > 0) this.#byAddress.set(address, count);
    else this.#byAddress.delete(address);
  }

  #accept(connection: Connection): ConnectionHandler {
    const { remote } = connection;
    const address = remote.slice(0, remote.lastIndexOf(':'));
    const limit = this.#exceededLimit(address);
    if (limit !== null || !this.#isAvailable) {
      const fields = { protocol: this.#config.name, remote };
      if (limit === null) this.#log.log('warn', 'connection closed: this node is fenced', fields);
      else this.#log.log('warn', 'connection closed: connection limit reached', { ...fields, limit });
      this.stats.refused += 1;
      connection.destroy();
      return REFUSED;
    }
    const handler = this.#open(connection, this.stats);
    this.#connections.add(handler);
    this.#count(address, 1);
    return {
      onData: (chunk) => handler.onData(chunk),
      onDrain: () => handler.onDrain(),
      onHalfClose: () => handler.onHalfClose(),
      onClose: (reason) => {
        this.#connections.delete(handler);
        this.#count(address, -1);
        handler.onClose(reason);
      },
    };
  }
}
