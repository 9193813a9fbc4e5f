/** Workers of one protocol that send and leave at once, and what has become of their last requests. */
import type { Client, Queue } from '../../src/client/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { LEAVING_CLIENTS, LOCK_MS } from './leaving-clients.ts';
import type { LeavingClient, LeavingProtocol } from './leaving-clients.ts';
import { BatchOrder } from './pipelined-producer.ts';

export interface LeaverPlan {
  readonly protocol: LeavingProtocol;
  readonly workers: number;
  /** Of each worker. Up to 200 of both together fit into one socket read, so the node receives all of them. */
  readonly sends: number;
  readonly acks: number;
  readonly commits: boolean;
}

export interface LeaverResult {
  readonly lostSends: number;
  readonly lostAcks: number;
  readonly order: BatchOrder;
}

/** Longer than a node takes to end the session of a client that is gone. */
const QUIET_MS = 8000;
const RECEIVE_MAX = 500;

export class Leavers {
  readonly plan: LeaverPlan;
  readonly #cluster: SimCluster;
  readonly #target: Queue;
  readonly #workers: { readonly name: string; readonly source: Queue; readonly client: LeavingClient }[] = [];

  private constructor(cluster: SimCluster, plan: LeaverPlan, target: Queue) {
    [this.#cluster, this.plan, this.#target] = [cluster, plan, target];
  }

  /** Declares their queues, and resolves when each worker holds its jobs. They connect to the first node. */
  static async open(cluster: SimCluster, operator: Client, plan: LeaverPlan): Promise<Leavers> {
    const { protocol, commits } = plan;
    const { open, takesJobs } = LEAVING_CLIENTS[protocol];
    const [target, jobs] = [`${protocol}-results`, takesJobs ? plan.acks : 0];
    const options = { partitions: 1, lock: LOCK_MS };
    const leavers = new Leavers(cluster, plan, await operator.queue(target, options));
    const ports = cluster.clientPorts(`${protocol}-workers`);
    for (let number = 0; number < plan.workers; number += 1) {
      const name = `${protocol}-${number}`;
      const source = await operator.queue(name, options);
      await Promise.all(Array.from({ length: jobs }, () => source.send('job')));
      const host = cluster.host(protocol === 'kafka' ? (cluster.leader(target, 0) ?? 1) : 1);
      const client = await open({ name, ports, host, source: name, jobs, target, commits });
      leavers.#workers.push({ name, source, client });
    }
    return leavers;
  }

  /** One leaves now, and the others at intervals. */
  async leave(intervalMs: number): Promise<void> {
    for (const { name, client } of this.#workers) {
      client.wire.cork();
      client.finish(Array.from({ length: this.plan.sends }, (_, number) => `${name} ${number}`));
      // The AMQP client writes in a promise job.
      await Promise.resolve();
      client.wire.end();
      await this.#sleep(intervalMs);
    }
  }

  /** Waits until nothing is missing, or nothing changes any more. The node must have time for them by now. */
  async result(): Promise<LeaverResult> {
    const order = new BatchOrder();
    let [missing, changedAt] = [Infinity, 0];
    for (;;) {
      for (const message of await this.#target.receive({ max: RECEIVE_MAX, wait: 500 })) order.add(message.text());
      const counts = await Promise.all(this.#workers.map(({ source }) => source.counts()));
      const lostAcks = counts.reduce((sum, { ready, delayed, acquired }) => sum + ready + delayed + acquired, 0);
      const lostSends = this.plan.workers * this.plan.sends - order.distinct;
      const now = this.#cluster.world.now();
      if (lostSends + lostAcks < missing) [missing, changedAt] = [lostSends + lostAcks, now];
      if (missing === 0 || now - changedAt > QUIET_MS) return { lostSends, lostAcks, order };
    }
  }

  #sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.#cluster.world.after(milliseconds, resolve));
  }
}
