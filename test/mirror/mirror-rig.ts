/** Two simulated clusters with a mirror between them, and the steps that the tests of the engine share. */
import { expect } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import type { SimClusterOptions } from '../../chaos/cluster/index.ts';
import { AdminClient, Consumer, GroupAdmin, MirrorAdmin, Producer } from '../../src/client/index.ts';
import type { KafkaClient, MirrorStatus, NewMirror, NewTopic } from '../../src/client/index.ts';

type Shape = Partial<Omit<SimClusterOptions, 'seed'>>;

export class Side {
  readonly cluster: SimCluster;
  readonly client: KafkaClient;
  readonly admin: AdminClient;
  readonly groups: GroupAdmin;

  constructor(cluster: SimCluster, client: KafkaClient = cluster.client('admin')) {
    this.cluster = cluster;
    this.client = client;
    this.admin = new AdminClient(client);
    this.groups = new GroupAdmin(client);
  }

  async topic(name: string, shape: Partial<NewTopic> = {}): Promise<void> {
    const counts = shape.assignments === undefined ? { partitions: 1 } : { partitions: null };
    await this.cluster.wait(
      this.admin.createTopic({ name, ...counts, replicationFactor: null, configs: {}, ...shape }),
    );
    await this.cluster.until(() => this.cluster.leader(name, 0) !== null, 5000, 'a leader');
    await this.cluster.run(20);
  }

  /** One batch. */
  async write(topic: string, values: readonly string[], partition = 0): Promise<void> {
    const client = this.client.fork();
    await this.cluster.wait(client.refresh([topic]));
    const producer = new Producer(client, { acks: 'all' });
    await this.cluster.wait(
      Promise.all(values.map((value) => producer.send({ topic, partition, key: null, value: Buffer.from(value) }))),
    );
    client.close();
  }

  /** `offset:value` of each committed record. */
  async read(topic: string, partition = 0): Promise<readonly string[]> {
    const client = this.client.fork();
    await this.cluster.wait(client.refresh([topic]));
    const consumer = new Consumer(client, {
      assignments: [{ topic, partition, from: 'earliest' }],
      isolation: 'committed',
      maxWaitMs: 10,
    });
    const lines: string[] = [];
    for (let polls = 0; polls < 3; polls += 1)
      for (const { records } of await this.cluster.wait(consumer.poll()))
        lines.push(...records.map(({ offset, value }) => `${offset}:${Buffer.from(value ?? []).toString()}`));
    client.close();
    return lines;
  }

  commit(group: string, topic: string, offset: number): Promise<void> {
    return this.cluster.wait(this.groups.commit(group, [{ topic, partition: 0, offset, metadata: 'note' }]));
  }

  async committed(group: string): Promise<readonly string[]> {
    return (await this.cluster.wait(this.groups.offsets(group))).map(
      ({ topic, offset, metadata }) => `${topic}@${offset} ${metadata}`,
    );
  }
}

export class MirrorRig {
  readonly source: Side;
  readonly target: Side;
  readonly mirrors: MirrorAdmin;

  constructor(source: Side, target: Side) {
    this.source = source;
    this.target = target;
    this.mirrors = new MirrorAdmin(target.client);
  }

  static async start(sourceShape: Shape = {}, targetShape: Shape = {}): Promise<MirrorRig> {
    const source = new SimCluster({ seed: 1, nodes: 1, ...sourceShape });
    const target = source.neighbor('target', { nodes: 1, ...targetShape });
    await source.startAll();
    await target.startAll();
    return new MirrorRig(new Side(source), new Side(target));
  }

  wait<T>(work: Promise<T>): Promise<T> {
    return this.target.cluster.wait(work);
  }

  run(milliseconds: number): Promise<void> {
    return this.target.cluster.run(milliseconds);
  }

  settings(changes: Partial<NewMirror> = {}): NewMirror {
    return { name: 'm', bootstrap: this.source.cluster.bootstrap(), topics: '.*', ...changes };
  }

  create(changes: Partial<NewMirror> = {}): Promise<void> {
    return this.wait(this.mirrors.create(this.settings(changes)));
  }

  status(): Promise<MirrorStatus> {
    return this.wait(this.target.client.retry(() => this.mirrors.status('m')));
  }

  async until(holds: (status: MirrorStatus) => boolean): Promise<MirrorStatus> {
    for (let round = 0; ; round += 1) {
      const status = await this.status();
      if (holds(status)) return status;
      expect(round, JSON.stringify(status)).toBeLessThan(60);
      await this.run(300);
    }
  }

  caughtUp(): Promise<MirrorStatus> {
    return this.until(({ lag, failedTopics }) => lag === 0 && failedTopics.length === 0);
  }

  /** The error of the topic, once it has one. */
  async failure(topic: string): Promise<string | undefined> {
    const find = ({ failedTopics }: MirrorStatus): string | undefined =>
      failedTopics.find((each) => each.topic === topic)?.error;
    return find(await this.until((status) => find(status) !== undefined));
  }

  async promote(force = false): Promise<void> {
    await this.wait(this.mirrors.promote('m', { force }));
    await this.until(({ state }) => state === 'promoted');
  }
}
