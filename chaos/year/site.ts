/** What the clients of the `year` profile share: the cluster, its calendar, and views of the state that should expire. */
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { AdminClient, openClient } from '../../src/client/index.ts';
import type { Client } from '../../src/client/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import { User } from '../adapters/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { kafkaClient } from '../lasting/clients.ts';
import { Expiries } from './expiries.ts';

export const DAY_MS = 86_400_000;

export class Site {
  readonly cluster: SimCluster;
  readonly nodes: number;
  readonly expiries = new Expiries();
  readonly admin: AdminClient;
  /** Including those of outages. */
  skippedDays = 0;

  constructor(cluster: SimCluster) {
    this.cluster = cluster;
    this.nodes = cluster.numbers().length;
    this.admin = new AdminClient(cluster.client('admin'));
  }

  random(name: string): Random {
    return this.cluster.world.random.fork(`${name} on day ${this.skippedDays}`);
  }

  lifeOf(node: number): string | null {
    return this.cluster.node(node)?.node.options.incarnation ?? null;
  }

  /** Starts a process on the machine of that name. */
  user(name: string): User {
    const { clock } = this.cluster.clientMachine(name);
    clock.advance(this.skippedDays * DAY_MS - clock.advancedMs);
    return new User(this, name, { hasKeepAlive: false });
  }

  connect(user: User): Client {
    // The listener gets errors that the client retries.
    return openClient(kafkaClient(user, this.cluster.numbers()), () => undefined);
  }

  skip(days: number, kind: 'days' | 'outageDays'): void {
    this.skippedDays += days;
    for (const { clock } of this.cluster.world.machines()) clock.advance(days * DAY_MS);
    this.expiries.pass(days, kind);
  }

  async createTopic(name: string, configs: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.admin.createTopic({ name, partitions: 1, replicationFactor: Math.min(3, this.nodes), configs });
  }

  replicas(topic: string): readonly Partition[] {
    return this.cluster.numbers().flatMap((node) => this.cluster.replica(node, topic, 0) ?? []);
  }

  hasOffset(topic: string, offset: number | null): boolean {
    return this.replicas(topic).some(({ firstOffset }) => firstOffset <= present(offset, 'the offset'));
  }

  hasTopic(name: string): boolean {
    return this.cluster.image()?.topicsByName.has(name) === true;
  }

  hasOffsets(group: string): boolean {
    const partitions = this.cluster.nodes().flatMap(({ node }) => node.coordinators.groups.partitions());
    return partitions.some(({ image }) => [...image.offsets(group)].length > 0);
  }

  hasTransactionalId(id: string): boolean {
    const partitions = this.cluster.nodes().flatMap(({ node }) => node.coordinators.transactions.partitions());
    return partitions.some(({ image }) => image.known(id).transaction !== null);
  }

  /** Every replica is in sync, and every coordinator has loaded its state. */
  isSettled(): boolean {
    const { cluster } = this;
    if (!cluster.isWhole()) return false;
    const coordinators = cluster.nodes().flatMap(
      ({
        node: {
          coordinators: { groups, transactions },
        },
      }) => [...groups.partitions(), ...transactions.partitions()],
    );
    const expected = ['__consumer_offsets', '__transaction_state'].flatMap(
      (name) => cluster.image()?.topicsByName.get(name)?.partitions ?? [],
    );
    return coordinators.length === expected.length && coordinators.every((each) => each.unavailable() === 0);
  }
}
