/** A client of each protocol that sends a burst to one queue without waiting, and then leaves or gives up. */
import type { Random } from '../../raft/index.ts';
import type { Client } from '../../src/client/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { LEAVING_CLIENTS } from './leaving-clients.ts';
import type { LeavingClient } from './leaving-clients.ts';

const [SOURCE, TARGET] = ['spike-jobs', 'spike'];
const SENDS = { least: 20, more: 100 };
const TIMEOUT_MS_MAX = 1500;

export class Spike {
  readonly #cluster: SimCluster;
  readonly #clients: readonly LeavingClient[];

  private constructor(cluster: SimCluster, clients: readonly LeavingClient[]) {
    [this.#cluster, this.#clients] = [cluster, clients];
  }

  /** Declares the queues, and connects to the first node. */
  static async open(cluster: SimCluster, operator: Client): Promise<Spike> {
    for (const name of [SOURCE, TARGET]) await operator.queue(name, { partitions: 1 });
    const ports = cluster.clientPorts('spike');
    const opening = Object.entries(LEAVING_CLIENTS).map(([protocol, { open }]) => {
      const host = cluster.host(protocol === 'kafka' ? (cluster.leader(TARGET, 0) ?? 1) : 1);
      return open({ name: `spike-${protocol}`, ports, host, source: SOURCE, jobs: 0, target: TARGET, commits: false });
    });
    return new Spike(cluster, await Promise.all(opening));
  }

  /** Half of them close at once, and the others after a short timeout. */
  async run(random: Random): Promise<void> {
    const send = async (client: LeavingClient, at: number): Promise<void> => {
      const [sends, leaves] = [SENDS.least + random.below(SENDS.more), random.below(2) === 0];
      const waitMs = leaves ? 0 : random.below(TIMEOUT_MS_MAX);
      client.finish(Array.from({ length: sends }, (_, number) => `spike${at} ${number}`));
      await new Promise<void>((resolve) => this.#cluster.world.after(waitMs, resolve));
      if (leaves) client.wire.end();
      else client.wire.destroy();
    };
    await Promise.all(this.#clients.map(send));
  }
}
