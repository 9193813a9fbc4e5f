/** A client program on a machine of its own. Its machine is killed after the audit, so its loops need no end. */
import { millis, present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import type { ProtocolConfig, ProtocolName } from '../../src/config/index.ts';
import type { Ports } from '../../src/platform/ports/index.ts';
import { ConnectionClosed, HTTP_PORT } from '../wire/index.ts';
import type { WireClient } from '../wire/index.ts';
import type { Stage } from '../workload/index.ts';

type Home = Pick<Stage, 'cluster' | 'lifeOf' | 'nodes' | 'random'>;

const CONNECT_MS = 1000;
const KEEPALIVE_MS = 1000;

export class User {
  readonly name: string;
  readonly random: Random;
  readonly ports: Ports;
  /** Names its last request, for the report if it never finishes. */
  lastRequest: () => string = () => 'a request';
  readonly #stage: Home;
  readonly #protocols: readonly ProtocolConfig[];
  readonly #hasKeepAlive: boolean;

  constructor(stage: Home, name: string, { hasKeepAlive = true } = {}) {
    this.#hasKeepAlive = hasKeepAlive;
    this.#stage = stage;
    this.#protocols = stage.cluster.config(1).protocols;
    this.name = name;
    this.random = stage.random(name);
    this.ports = stage.cluster.clientPorts(name);
  }

  pick<Item>(first: Item, ...others: readonly Item[]): Item {
    const index = this.random.below(others.length + 1);
    return index === 0 ? first : (others[index - 1] as Item);
  }

  oneIn(count: number): boolean {
    return this.random.below(count) === 0;
  }

  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => void this.ports.clock.setTimer(millis(milliseconds), resolve));
  }

  /** Sleeps for a random time with this mean. */
  pause(meanMs: number): Promise<void> {
    return this.sleep(2 * meanMs * this.random.fraction());
  }

  /** Tries random nodes, or the given one, until one accepts. Like TCP keepalive, it closes a connection whose peer has vanished. */
  async connect<Client extends WireClient>(
    make: () => Client,
    protocol: ProtocolName | 'http',
    node?: number,
  ): Promise<Client> {
    for (;;) {
      const client = await this.connectOnce(make, protocol, node);
      if (!client.closed) return client;
      await this.pause(200);
    }
  }

  /** The client is closed if the node did not accept. */
  async connectOnce<Client extends WireClient>(
    make: () => Client,
    protocol: ProtocolName | 'http',
    node?: number,
  ): Promise<Client> {
    const config = this.#protocols.find(({ name }) => name === protocol);
    const port = protocol === 'http' ? HTTP_PORT : present(config, protocol).port;
    const [client, chosen] = [make(), node ?? 1 + this.random.below(this.#stage.nodes)];
    const timer = this.ports.clock.setTimer(millis(CONNECT_MS), () => client.destroy());
    await untilClosed(client.connect(this.ports.network, `node${chosen}`, port));
    timer.cancel();
    if (!client.closed && this.#hasKeepAlive) this.#keepAlive(client, chosen, this.#peerOf(chosen));
    return client;
  }

  #peerOf(node: number): string {
    const { cluster } = this.#stage;
    return `${this.#stage.lifeOf(node)}/${cluster.world.network.forgets(cluster.machine(node))}`;
  }

  #keepAlive(client: WireClient, node: number, peer: string): void {
    this.ports.clock.setTimer(millis(KEEPALIVE_MS), () => {
      if (client.closed) return;
      if (this.#peerOf(node) === peer) this.#keepAlive(client, node, peer);
      else client.destroy();
    });
  }
}

/** Null if the connection closed first. */
export function untilClosed<Result>(work: Promise<Result>): Promise<Result | null> {
  return work.catch((error: unknown) => {
    if (error instanceof ConnectionClosed) return null;
    throw error;
  });
}
