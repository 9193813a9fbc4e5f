/** `cluster salvage` breaks the Raft invariants on purpose, so these clusters run without the checkers. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { copyAtRest, overwriteAtRest, removeAtRest, removeTreeAtRest } from '../../../chaos/sim/index.ts';
import { AdminClient, Producer } from '../../../src/client/index.ts';
import { salvageMachine } from '../../../src/node/index.ts';
import { NodeView } from '../../../src/protocols/http/index.ts';
import { scanSegmentBytes } from '../../../storage/segment/batch-scan.ts';
import { rescueNodes } from './rescue-rig.ts';

const TOPICS = { orders: {}, ledger: { replication: 'quorum' } };
const VALUES = Array.from({ length: 6 }, (_, at) => `<value-${at}>`);

async function written(nodes: number) {
  const cluster = new SimCluster({ seed: 1, nodes });
  await cluster.startAll();
  const admin = new AdminClient(cluster.client('admin'));
  const producer = new Producer(cluster.client('producer'), {});
  for (const [name, configs] of Object.entries(TOPICS)) {
    const assignments = [cluster.numbers()];
    await cluster.wait(admin.createTopic({ name, partitions: null, replicationFactor: null, assignments, configs }));
    for (const value of VALUES)
      await cluster.wait(producer.send({ topic: name, key: null, value: Buffer.from(value) }));
  }
  return cluster;
}

async function stopWithoutJournals(cluster) {
  await cluster.run(500);
  for (const node of cluster.numbers()) {
    cluster.kill(node);
    removeTreeAtRest(cluster.machine(node).disk, '/data/journal');
  }
}

function flipAt(cluster, node: number, log: string, text: string) {
  const { disk } = cluster.machine(node);
  const path = disk.paths().find((each) => each.startsWith(`/data/logs/${log}`) && each.endsWith('.log'));
  disk.flipBit(path, 8 * Buffer.from(disk.cachedBytes(path)).indexOf(text));
}

function dropFirstBatches(cluster, node: number) {
  const { disk } = cluster.machine(node);
  for (const path of disk.paths().filter((each) => /(orders|ledger).*log$/.test(each))) {
    const bytes = Buffer.from(disk.cachedBytes(path));
    const { header, position } = scanSegmentBytes(bytes).batches.at(-3);
    const trimmed = path.replace(/\d\.log$/, `${header.base}.log`);
    copyAtRest(disk, path, trimmed);
    overwriteAtRest(disk, trimmed, 0, bytes.subarray(position));
    disk.truncateAtRest(trimmed, bytes.length - position);
    removeAtRest(disk, path);
  }
}

async function salvage(cluster, node: number, request = {}) {
  const machine = cluster.machine(node);
  machine.damageStore('/data/meta');
  const ports = machine.ports();
  const files = () =>
    machine.disk
      .paths()
      .filter((path) => path.startsWith('/data/'))
      .map((path) => [path, Buffer.from(machine.disk.cachedBytes(path)).toString('latin1')]);
  const before = files();
  const report = await cluster.wait(
    salvageMachine(cluster.config(node), ports, { to: '/new', newQuorum: false, metadataFrom: [], ...request }),
  );
  expect(files()).toEqual(before);
  if (!('kind' in report))
    await cluster.wait(ports.disk.rename('/data', '/old').then(() => ports.disk.rename('/new', '/data')));
  machine.kill();
  return report;
}

async function expectAllBack(cluster, values = VALUES) {
  await cluster.startAll();
  const admin = new AdminClient(cluster.client('new admin'));
  const producer = new Producer(cluster.client('new producer'), {});
  await cluster.run(3000);
  for (const topic of Object.keys(TOPICS)) {
    if (cluster.record(topic, 0).leader === null) await cluster.wait(admin.electLeader(topic, 0, 'unclean'));
    await cluster.wait(producer.send({ topic, key: null, value: Buffer.from('<value-new>') }));
  }
  await cluster.run(5000);
  for (const node of cluster.numbers())
    for (const topic of Object.keys(TOPICS)) {
      const { disk } = cluster.machine(node);
      const paths = disk.paths().filter((path) => path.startsWith(`/data/logs/${topic}`) && path.endsWith('.log'));
      const text = Buffer.concat(paths.sort().map((path) => disk.cachedBytes(path))).toString('latin1');
      expect(text.match(/<value-\w+>/g)).toEqual([...values, '<value-new>']);
    }
  expect(new NodeView(cluster.node(1).node, () => true).status().reasons).toEqual([]);
  expect(cluster.image().voters).toHaveLength(cluster.numbers().length);
}

it.each([1, 3])('%i nodes without a store get back what only their journals held', async (nodes) => {
  const cluster = await written(nodes);
  const { directory } = cluster.image().brokers.get(1);
  for (const node of cluster.numbers()) cluster.powerLoss(node, 'lose-all');
  if (nodes === 1) expect(await salvage(cluster, 1)).toMatchObject({ next: 'add --new-quorum' });
  for (const node of cluster.numbers()) await salvage(cluster, node, { newQuorum: node === 1 });
  await expectAllBack(cluster);
  expect(cluster.image().brokers.get(1).directory).not.toBe(directory);
});

it('one node joins a running quorum, and may not found another', async () => {
  const cluster = await written(3);
  cluster.kill(2);
  expect((await salvage(cluster, 2, { newQuorum: true })).message).toContain('accepts connections');
  expect((await salvage(cluster, 2, { to: '/data' })).message).toBe('/data exists');
  await salvage(cluster, 2);
  await expectAllBack(cluster);
});

it('two nodes join a recovered survivor', async () => {
  const cluster = await written(3);
  await cluster.run(100);
  for (const node of cluster.numbers()) cluster.kill(node);
  await rescueNodes(cluster, [3]);
  for (const node of [1, 2]) await salvage(cluster, node);
  await expectAllBack(cluster);
});

it('a topic whose creation is lost comes back, and replicas fill the holes of each other', async () => {
  const cluster = await written(3);
  await stopWithoutJournals(cluster);
  flipAt(cluster, 1, '@metadata', 'orders');
  for (const node of cluster.numbers()) {
    flipAt(cluster, node, 'orders', VALUES[node]);
    const { logs, metadata } = await salvage(cluster, node, { newQuorum: node === 1 });
    expect(logs.flatMap(({ holes }) => holes)).toEqual([{ firstOffset: node, endOffset: node + 1 }]);
    expect(metadata.recreatedTopics).toEqual(node === 1 ? ['orders'] : []);
  }
  await expectAllBack(cluster);
});

it.each(['known', 'recreated'])('a %s topic waits for the longest salvaged log', async (kind) => {
  const cluster = await written(3);
  await stopWithoutJournals(cluster);
  if (kind === 'recreated') flipAt(cluster, 1, '@metadata', 'orders');
  for (const node of cluster.numbers()) {
    if (node !== 3) for (const topic of Object.keys(TOPICS)) flipAt(cluster, node, topic, VALUES.at(-1));
    await salvage(cluster, node, { newQuorum: node === 1 });
  }
  void cluster.start(1);
  await cluster.run(40_000);
  expect(cluster.record('orders', 0).leader).toBeNull();
  cluster.kill(1);
  await expectAllBack(cluster);
});

it('logs may start above offset 0, without their voters entries', async () => {
  const cluster = await written(3);
  await stopWithoutJournals(cluster);
  for (const node of cluster.numbers()) {
    dropFirstBatches(cluster, node);
    await salvage(cluster, node, { newQuorum: node === 1 });
  }
  await expectAllBack(cluster, VALUES.slice(3));
});

it('a node that has lost its first segment does not make the others delete theirs', async () => {
  const cluster = await written(3);
  for (const node of cluster.numbers()) await cluster.wait(cluster.node(node).store.checkpoint());
  await stopWithoutJournals(cluster);
  dropFirstBatches(cluster, 1);
  for (const node of cluster.numbers()) await salvage(cluster, node, { newQuorum: node === 1 });
  await expectAllBack(cluster);
});

it.each([
  ['one term', false],
  ['several terms', true],
])('a node that has lost its oldest files of %s deletes no records when it leads again', async (_, changesTerm) => {
  const cluster = new SimCluster({ seed: 1, nodes: 3, segmentBytes: 200 });
  await cluster.startAll();
  const admin = new AdminClient(cluster.client('admin'));
  const producer = new Producer(cluster.client('producer'), {});
  for (const [name, configs] of Object.entries(TOPICS))
    await cluster.wait(
      admin.createTopic({ name, partitions: null, replicationFactor: null, assignments: [[1, 2, 3]], configs }),
    );
  for (const value of VALUES) {
    for (const topic of Object.keys(TOPICS))
      await cluster.wait(producer.send({ topic, key: null, value: Buffer.from(value) }));
    if (!changesTerm || value !== VALUES[0]) continue;
    await cluster.wait(cluster.stop(1));
    await cluster.startAll();
  }
  await cluster.run(3000);
  await cluster.wait(cluster.stop(1));
  const { disk } = cluster.machine(1);
  removeTreeAtRest(disk, '/data/journal');
  for (const path of disk.paths().filter((each) => /\/(orders|ledger)-.*\/0+\.\w+$/.test(each)))
    removeAtRest(disk, path);
  const { logs } = await salvage(cluster, 1);
  expect(logs.map(({ holes }) => holes[0]?.firstOffset)).toEqual([0, 0]);
  await cluster.startAll();
  await cluster.run(60_000);
  for (const topic of Object.keys(TOPICS)) {
    if (cluster.record(topic, 0).leader !== 1) await cluster.wait(admin.electLeader(topic, 0, 'preferred'));
    await cluster.run(3000);
    expect(cluster.record(topic, 0).leader).toBe(1);
    for (const node of cluster.numbers()) expect(cluster.replica(node, topic, 0).replica.log.logStart).toBe(0);
  }
  await expectAllBack(cluster);
});

it('records that were trimmed or compacted away leave no hole', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 1, segmentBytes: 200 });
  await cluster.startAll();
  const admin = new AdminClient(cluster.client('admin'));
  for (const [name, configs] of Object.entries({ trimmed: {}, compacted: { 'cleanup.policy': 'compact' } }))
    await cluster.wait(admin.createTopic({ name, partitions: 1, replicationFactor: 1, configs }));
  const producer = new Producer(cluster.client('producer'), {});
  for (const topic of ['trimmed', 'compacted'])
    for (const value of VALUES)
      await cluster.wait(producer.send({ topic, key: Buffer.from('k'), value: Buffer.from(value) }));
  cluster.replica(1, 'trimmed', 0).advanceLogStart(5);
  await cluster.run(600_000);
  await stopWithoutJournals(cluster);
  const { disk } = cluster.machine(1);
  const segments = disk.paths().filter((path) => /(trimmed|compacted).*\.log$/.test(path));
  expect(segments.filter((path) => Buffer.from(disk.cachedBytes(path)).includes(VALUES[0]))).toEqual([]);
  const { logs } = await salvage(cluster, 1, { newQuorum: true });
  expect(logs.map(({ holes }) => holes)).toEqual([[], []]);
});

it.each([
  [1, 1],
  [3, 1],
  [3, 3],
])('a trim just before a crash leaves no damage on %i nodes with %i replicas', async (nodes, replicas) => {
  const cluster = new SimCluster({ seed: 1, nodes, segmentBytes: 200 });
  await cluster.startAll();
  const assignments = [cluster.numbers().slice(0, replicas)];
  const topic = { name: 'orders', partitions: null, replicationFactor: null, assignments, configs: {} };
  await cluster.wait(new AdminClient(cluster.client('admin')).createTopic(topic));
  const producer = new Producer(cluster.client('producer'), {});
  for (const value of VALUES)
    await cluster.wait(producer.send({ topic: 'orders', key: null, value: Buffer.from(value) }));
  await cluster.wait(cluster.node(1).store.checkpoint());
  cluster.replica(1, 'orders', 0).advanceLogStart(4);
  await cluster.run(500);
  cluster.kill(1);
  removeTreeAtRest(cluster.machine(1).disk, '/data/journal');
  await salvage(cluster, 1, { newQuorum: nodes === 1 });
  await cluster.startAll();
  await cluster.run(10_000);
  const { log } = cluster.replica(1, 'orders', 0).replica;
  expect([log.logStart, log.integrity.holes]).toEqual([4, []]);
});

it('segments alone are enough', async () => {
  const cluster = await written(1);
  await stopWithoutJournals(cluster);
  removeTreeAtRest(cluster.machine(1).disk, '/data/logs/@metadata');
  await salvage(cluster, 1, { newQuorum: true });
  await expectAllBack(cluster);
});
