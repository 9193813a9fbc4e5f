/** A rescue breaks the Raft invariants on purpose, so these clusters run without the checkers. */
import { expect } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { AdminClient, Producer } from '../../../src/client/index.ts';
import { runningRescue } from '../../../src/cluster/metadata/index.ts';
import { rescueCluster } from '../../../src/node/index.ts';
import { NodeView } from '../../../src/protocols/http/index.ts';

export const MODES = { orders: {}, ledger: { replication: 'quorum' } };

/** Applies one plan to these stopped nodes. A simulated worker has a disk of its own. */
export async function rescueNodes(cluster: SimCluster, nodes: readonly number[]): Promise<void> {
  const settings = ['journal.file.bytes=262144'];
  const sources = nodes.map((node) => ({ ports: cluster.machine(node).ports(), directory: '/data', settings }));
  expect(await cluster.wait(rescueCluster(sources, { apply: true }))).toMatchObject({ applied: true });
  for (const node of nodes) cluster.machine(node).kill();
}

export class Disaster {
  readonly cluster: SimCluster;
  #clients = 0;

  constructor(options) {
    this.cluster = new SimCluster({ seed: 1, ...options });
  }

  /** Nodes 1 to 3 with `orders` and `ledger`, each with the record `<early>`. */
  static async ofThree(options = {}) {
    const disaster = new Disaster({ nodes: 3, voters: 3, ...options });
    const { cluster } = disaster;
    await disaster.start(1, 2, 3);
    for (const [name, configs] of Object.entries(MODES)) await disaster.create(name, [1, 2, 3], configs);
    await disaster.sendToBoth('early');
    await cluster.run(500);
    return disaster;
  }

  client() {
    return this.cluster.client(`client ${(this.#clients += 1)}`);
  }

  admin() {
    return new AdminClient(this.client());
  }

  create(name, replicas, configs = {}) {
    const topic = { name, partitions: null, replicationFactor: null, assignments: [replicas], configs };
    return this.cluster.wait(this.admin().createTopic(topic));
  }

  async send(topic, ...values) {
    const producer = new Producer(this.client(), {});
    for (const value of values)
      await this.cluster.wait(producer.send({ topic, key: null, value: Buffer.from(`<${value}>`) }));
  }

  async sendToBoth(...values) {
    for (const topic of Object.keys(MODES)) await this.send(topic, ...values);
  }

  async stop() {
    await this.cluster.run(500);
    this.cluster.stopClients();
    for (const node of this.cluster.numbers()) if (this.cluster.node(node) !== null) this.cluster.kill(node);
  }

  damage(...nodes) {
    for (const node of nodes) this.cluster.machine(node).damageStore('/data/meta');
  }

  lose(...nodes) {
    for (const node of nodes) this.cluster.machine(node).wipe();
  }

  flip(node, log, text) {
    const { disk } = this.cluster.machine(node);
    const path = disk.paths().find((each) => each.startsWith(`/data/logs/${log}`) && each.endsWith('.log'));
    disk.flipBit(path, 8 * Buffer.from(disk.cachedBytes(path)).indexOf(text));
  }

  sources(nodes) {
    const settings = ['journal.file.bytes=262144'];
    return nodes.map((node) => ({ ports: this.cluster.machine(node).ports(), directory: '/data', settings }));
  }

  /** Runs an offline command on the machines of `nodes`. */
  async offline(nodes, command) {
    const result = await this.cluster.wait(command(this.sources(nodes)));
    for (const node of nodes) this.cluster.machine(node).kill();
    return result;
  }

  /** Resolves to the plan, or to the refusal. */
  async rescue(nodes, options = {}) {
    const result = await this.offline(nodes, (sources) => rescueCluster(sources, { apply: true, ...options }));
    return result.plan ?? result;
  }

  async start(...nodes) {
    const { cluster } = this;
    const started = await cluster.wait(Promise.all(nodes.map((node) => cluster.start(node))));
    await cluster.wait(Promise.all(started.map(({ ready }) => ready)));
  }

  reasons(node = this.cluster.controller()) {
    return new NodeView(this.cluster.node(node).node, () => true).status().reasons;
  }

  async expectHealthy() {
    const { cluster } = this;
    for (let waited = 0; waited < 40 && (cluster.controller() === null || this.reasons().length > 0); waited += 1)
      await cluster.run(500);
    expect(this.reasons()).toEqual([]);
    expect(runningRescue(cluster.image())).toBeNull();
  }

  /** The committed values on every replica, which must agree. */
  async values(topic) {
    const { cluster } = this;
    await cluster.run(500);
    const copies = [];
    for (const node of cluster.record(topic, 0).replicas) {
      const { replica } = cluster.replica(node, topic, 0);
      const buffers = [];
      for (let at = replica.log.logStart; at < replica.highWatermark;) {
        const limit = { end: replica.highWatermark, bytesMax: 1 << 20, atLeastOne: true, failsAtHole: true };
        const run = await cluster.wait(Promise.resolve(replica.log.read(at, limit)));
        buffers.push(Buffer.concat(run.buffers));
        at = run.positions.at(-1).end;
      }
      copies.push(
        [
          ...Buffer.concat(buffers)
            .toString('latin1')
            .matchAll(/<([a-z]{3,}\d*)>/g),
        ].map(([, value]) => value),
      );
    }
    for (const copy of copies) expect(copy).toEqual(copies[0]);
    return copies[0];
  }

  files(node, prefix = '/data/') {
    const { disk } = this.cluster.machine(node);
    const paths = disk.paths().filter((path) => path.startsWith(prefix));
    return Object.fromEntries(paths.map((path) => [path, Buffer.from(disk.cachedBytes(path)).toString('latin1')]));
  }

  quarantined(node) {
    return Object.values(this.files(node, '/data/logs/@quarantine/')).join('');
  }
}
