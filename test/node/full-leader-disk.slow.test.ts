/** One full disk stops nothing that another replica can do. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { createServer } from '../../src/protocols/beanstalk/index.ts';

const RESERVE = 64 << 20;
const FREE = { 'no free byte': 0, 'less than the reserve': RESERVE - 1, 'too little for a queue': RESERVE + (8 << 20) };

function leave(cluster, node, bytes) {
  const { disk } = cluster.simulation.machine(node);
  disk.capacityBytes = disk.usedBytes() + bytes;
}

/** Three partitions, so that every node leads one, the controller included. */
async function startQueue(replication) {
  const cluster = await startCluster({ clock: 'virtual' });
  await cluster.createTopic('jobs', 3, { 'queue.mode': 'queue', replication });
  await cluster.pass(2000);
  const through = (node) => cluster.simulation.node(node).node.queues.internal;
  const publish = (node, partition) =>
    cluster.until(through(node).publish('jobs', { value: Buffer.from('x'), partition }), 40_000);
  const leaders = () => [0, 1, 2].map((partition) => cluster.leader('jobs', partition));
  return { cluster, through, publish, leaders };
}

describe.each(['isr', 'quorum'])('a queue with replication=%s', (replication) => {
  const cases = Object.keys(FREE).flatMap((free) => [
    ['a broker', free],
    ['the controller', free],
  ]);
  it.each(cases)('keeps working when %s has %s', async (who, free) => {
    const { cluster, through, publish } = await startQueue(replication);
    const full = who === 'the controller' ? cluster.controller() : (cluster.controller() % 3) + 1;
    const other = (full % 3) + 1;
    for (const partition of [0, 1, 2]) expect((await publish(other, partition)).kind).toBe('ok');
    leave(cluster, full, FREE[free]);

    const acked = new Set();
    const { value: consumer } = through(other).consume({
      sources: [{ topic: 'jobs' }],
      prefetch: 1,
      onEnd: (error) => expect.unreachable(error.message),
      onDeliveries: ([delivery]) =>
        void consumer.settle(delivery, { kind: 'ack' }).then(({ kind }) => {
          if (kind === 'ok') acked.add(`${delivery.partition}/${delivery.offset}`);
        }),
    });
    await cluster.until(() => acked.size === 3, 15_000);
    for (const partition of [0, 1, 2]) expect((await publish(other, partition)).kind).toBe('ok');
    await cluster.until(() => acked.size === 6, 15_000);
    expect(cluster.simulation.ends).toEqual([]);
  });

  it('keeps delivering when all disks are almost full and the leader fills up', async () => {
    const { cluster, through, publish, leaders } = await startQueue(replication);
    await publish(1, 0);
    for (const node of [1, 2, 3]) leave(cluster, node, FREE['too little for a queue']);
    await cluster.pass(5000);
    const leader = leaders()[0];
    leave(cluster, leader, FREE['less than the reserve']);
    await cluster.pass(5000);
    const received = through((leader % 3) + 1).receive({ topic: 'jobs' }, { max: 1, waitMs: 15_000 });
    expect((await cluster.until(received)).value).toHaveLength(1);
  });

  it('keeps its leaders when no disk has space', async () => {
    const { cluster, publish } = await startQueue(replication);
    for (const node of [1, 2, 3]) leave(cluster, node, FREE['too little for a queue']);
    await publish(1, 0);
    await cluster.pass(5000);
    const terms = () =>
      cluster.simulation
        .image()
        .topicsByName.get('jobs')
        .partitions.map(({ leaderTerm }) => leaderTerm);
    const before = terms();
    await cluster.pass(30_000);
    expect(terms()).toEqual(before);
  });
});

it('a leadership returns to its preferred node only when that has space again', async () => {
  const { cluster, publish, leaders } = await startQueue('isr');
  const preferred = leaders();
  leave(cluster, preferred[0], FREE['too little for a queue']);
  await publish(preferred[1], 0);
  await cluster.pass(25_000);
  expect(leaders()).not.toContain(preferred[0]);
  cluster.freeDisk(preferred[0]);
  await publish(preferred[1], 0);
  await cluster.pass(25_000);
  expect(leaders()).toEqual(preferred);
});

it('a queue takes messages again once space is freed, though nothing was written meanwhile', async () => {
  const { cluster, publish } = await startQueue('isr');
  for (const node of [1, 2, 3]) leave(cluster, node, FREE['too little for a queue']);
  await publish(1, 0);
  await cluster.pass(5000);
  expect(await publish(1, 0)).toMatchObject({ message: expect.stringContaining('almost full') });
  for (const node of [1, 2, 3]) cluster.freeDisk(node);
  expect((await publish(1, 0)).kind).toBe('ok');
});

it('large segments do not make a small disk low on space', async () => {
  const { cluster, through, publish, leaders } = await startQueue('isr');
  for (const node of [1, 2, 3]) leave(cluster, node, 1 << 30);
  await cluster.createTopic('events', 1, { 'queue.mode': 'subscriptions' });
  await cluster.createTopic('large', 1, { 'queue.mode': 'queue', 'segment.bytes': String(1 << 30) });
  await cluster.pass(2000);
  expect((await cluster.until(through(1).publish('events', { value: Buffer.from('x') }), 40_000)).kind).toBe('ok');
  const [full, other] = leaders();
  leave(cluster, full, FREE['less than the reserve']);
  await publish(other, 1);
  await cluster.until(() => !leaders().includes(full), 5000);
});

it('a node that cannot store metadata sends its queue clients away until it can', async () => {
  const { cluster, publish } = await startQueue('isr');
  const { simulation } = cluster;
  const full = (cluster.controller() % 3) + 1;
  const { node } = simulation.node(full);
  const [config] = simulation.config(full, ['protocols=beanstalk']).protocols;
  node.protocols.beanstalk = createServer(node, config);
  await cluster.until(node.protocols.beanstalk.start());
  const { network } = simulation.clientPorts();
  const connect = async () => {
    const client = { isOpen: true };
    const handler = { onData() {}, onDrain() {}, onClose: () => (client.isOpen = false) };
    network.connect(`node${full}`, config.port, () => handler, handler.onClose);
    await cluster.pass(100);
    return client;
  };
  const first = await connect();
  expect(first.isOpen).toBe(true);
  simulation.machine(full).disk.inject({ operation: 'write', error: 'full', times: Infinity });
  await publish(cluster.controller(), 0);
  await cluster.until(() => !first.isOpen, 10_000);
  expect((await connect()).isOpen).toBe(false);
  simulation.machine(full).disk.faults.clear();
  await cluster.pass(5000);
  expect((await connect()).isOpen).toBe(true);
});
