/** Equal producers that send as fast as they can to one node. They saturate it if its work takes time. */
import type { AdminClient } from '../../src/client/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { PipelinedProducer } from './pipelined-producer.ts';

const PLAN = { topic: 'neighbours', partition: 0, isIdempotent: false, timeoutMs: 30_000, inFlight: 5 };
const LEADER_MS = 10_000;

export class Neighbours {
  static readonly MACHINE = 'neighbours';
  static readonly TOPIC = PLAN.topic;
  readonly producers: readonly PipelinedProducer[];
  #ended: Promise<unknown> = Promise.resolve();

  /** Runs the world until the first node leads their topic. */
  static async createTopic(cluster: SimCluster, admin: AdminClient): Promise<void> {
    const layout = { partitions: null, replicationFactor: null, assignments: [[1]] };
    await cluster.wait(admin.createTopic({ name: PLAN.topic, configs: {}, ...layout }));
    const isLed = (): boolean => (cluster.replica(1, PLAN.topic, 0)?.leading ?? null) !== null;
    await cluster.until(isLed, LEADER_MS, `a leader of ${PLAN.topic}`);
  }

  /** @param records in each batch */
  constructor(cluster: SimCluster, count: number, records: number) {
    const ports = cluster.clientPorts(Neighbours.MACHINE);
    this.producers = Array.from(
      { length: count },
      (_, at) => new PipelinedProducer(cluster, ports, { ...PLAN, name: `neighbour${at}`, records }),
    );
  }

  start(): void {
    const sending = this.producers.map((producer) => {
      const batch = producer.batch(0);
      return producer.send(Infinity, () => batch);
    });
    this.#ended = Promise.all(sending);
  }

  /** The longest time that one of them has stored nothing, since the last call. */
  takeStallMs(): number {
    return Math.max(0, ...this.producers.map((producer) => producer.takeStallMs()));
  }

  async stop(): Promise<void> {
    for (const producer of this.producers) producer.stop();
    await this.#ended;
  }
}
