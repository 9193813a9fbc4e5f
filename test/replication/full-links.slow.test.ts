/** Three nodes whose links are narrower than their clients'. */
import { describe, expect, it } from 'vitest';
import { watchDisruptions } from '../../chaos/regions/index.ts';
import { Producer } from '../../src/client/index.ts';
import { flip, UNCACHED } from '../partition/recovery/gap-rig.ts';
import { startRig } from '../node/steps/rig.ts';
import { tell } from '../rigs/story.ts';

function narrow({ cluster }, mbit: number): string[] {
  for (const [left, right] of [
    [1, 2],
    [1, 3],
    [2, 3],
  ])
    cluster.world.network.shape([cluster.machine(left)], [cluster.machine(right)], { roundTripMs: 20, mbit });
  const disruptions: string[] = [];
  watchDisruptions(cluster, ({ text }) => disruptions.push(text));
  return disruptions;
}

/** Sends one record after the other, until `stop`. */
function flood({ cluster }, options, bytes: number) {
  const producer = new Producer(cluster.client('writer'), { idempotent: false, ...options });
  const state = { sent: 0, isOn: true, done: Promise.resolve() };
  state.done = (async () => {
    for (; state.isOn; state.sent += bytes)
      await producer.send({ topic: 't', partition: 0, key: null, value: Buffer.alloc(bytes) });
  })();
  return state;
}

describe.each(['isr', 'quorum'])('with %s replication', (replication) => {
  const topic = { assignments: [[1, 2, 3]], configs: { replication } };

  it('a batch that takes several timeouts to cross a link disturbs nothing', () =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', topic);
      await cluster.run(1000);
      const disruptions = narrow(stage, 1);
      const producer = new Producer(cluster.client('writer', { requestTimeoutMs: 30_000 }), { acks: 'all' });
      await cluster.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.alloc(900_000) }), 20_000);
      await cluster.run(1000);
      expect(disruptions).toEqual([]);
      expect(cluster.replica(3, 't', 0).replica.log.sizeBytes).toBeLessThan(1_000_000);
    }));

  it('a producer with acks=1 is slowed to the rate of the link, and is not held up when the followers stop', () =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', topic);
      await cluster.run(1000);
      cluster.machine(1).disk.syncDelay = 20;
      const disruptions = narrow(stage, 4);
      const writer = flood(stage, { acks: 1 }, 50_000);
      await cluster.run(10_000);
      expect(writer.sent / 10).toBeGreaterThan(0.7 * 500_000);
      expect(writer.sent / 10).toBeLessThan(1.2 * 500_000);
      expect(disruptions).toEqual([]);
      await cluster.wait(cluster.stop(replication === 'isr' ? 3 : 2));
      const before = writer.sent;
      await cluster.run(2000);
      expect(writer.sent).toBeGreaterThan(before + 500_000);
      writer.isOn = false;
      await cluster.wait(writer.done);
    }));
});

it('a producer with acks=1 that is far ahead of the link is slowed, but not stopped', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    cluster.machine(1).disk.syncDelay = 1;
    narrow(stage, 4);
    const writer = flood(stage, { acks: 1 }, 50_000);
    await cluster.run(1000);
    expect(writer.sent).toBeGreaterThan(2_000_000);
    for (let second = 0; second < 3; second += 1) {
      const before = writer.sent;
      await cluster.run(1000);
      expect(writer.sent - before).toBeGreaterThanOrEqual(150_000);
      expect(writer.sent - before).toBeLessThanOrEqual(550_000);
    }
    writer.isOn = false;
    await cluster.wait(writer.done);
  }));

it('a producer with acks=1 is not slowed by a narrow link that commits do not need', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    cluster.machine(1).disk.syncDelay = 50;
    cluster.world.network.shape([cluster.machine(1)], [cluster.machine(3)], { roundTripMs: 20, mbit: 1 });
    const writer = flood(stage, { acks: 1 }, 50_000);
    await cluster.until(() => cluster.record('t', 0).isr.length === 2, 6000, 'node 3 has left the ISR');
    expect(writer.sent / cluster.world.now()).toBeGreaterThan(3 * 125);
    writer.isOn = false;
    await cluster.wait(writer.done);
  }));

it('a catch-up of many partitions keeps little in memory, and serves each of them beside a quiet one', () =>
  tell({ ...UNCACHED, sizes: { peerQueue: 1 << 20, peerFrame: 1 << 18, append: 1 << 16 } }, async (stage) => {
    const { cluster } = stage;
    const indexes = Array.from({ length: 24 }, (_, index) => index);
    await stage.topic('t', { assignments: indexes.map(() => [1, 3]), configs: { 'min.insync.replicas': '1' } });
    await stage.topic('quiet', { assignments: [[1, 3]], configs: { 'min.insync.replicas': '1' } });
    await cluster.wait(cluster.stop(3));
    const producer = new Producer(cluster.client('writer'), { acks: 'all' });
    const send = (topic, partition, bytes) =>
      cluster.wait(producer.send({ topic, partition, key: null, value: Buffer.alloc(bytes) }));
    for (let round = 0; round < 4; round += 1) for (const index of indexes) await send('t', index, 100_000);
    narrow(stage, 8);
    cluster.startDead();
    await cluster.until(() => cluster.record('quiet', 0).isr.length === 2, 10_000, 'the quiet partition is in sync');
    const ends = () => indexes.map((index) => cluster.replica(3, 't', index)?.logEnd ?? 0);
    const queued: number[] = [];
    while (Math.max(...ends()) < 4) {
      const began = cluster.world.now();
      await send('quiet', 0, 100);
      expect(cluster.world.now() - began).toBeLessThan(250);
      queued.push(cluster.node(1).node.transport.status(3).queuedBytes);
      await cluster.run(200);
    }
    expect(Math.min(...ends())).toBeGreaterThanOrEqual(2);
    expect(Math.max(...queued.slice(queued.length / 2))).toBeLessThan(1 << 20);
  }));

it('a repair does not delay other streams between the same nodes', () =>
  tell(UNCACHED, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 3]] });
    const producer = new Producer(cluster.client('writer'), { acks: 'all' });
    await cluster.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.alloc(900_000) }));
    await cluster.wait(cluster.stop(3));
    flip(stage, 3, 't', 0);
    narrow(stage, 2);
    cluster.startDead();
    const holes = () => cluster.replica(3, 't', 0)?.replica.log.integrity.holes.length;
    await cluster.until(() => holes() === 1, 30_000, 'the hole is found');
    const times: number[] = [];
    while (holes() === 1 && times.length < 100) {
      const began = cluster.world.now();
      await cluster.wait(cluster.node(3).node.rpc.streams.call(1, { name: 'stream.ping' }, null, 10_000));
      times.push(cluster.world.now() - began);
      await cluster.run(100);
    }
    expect(holes()).toBe(0);
    expect(times.length).toBeGreaterThan(5);
    expect(Math.max(...times)).toBeLessThan(600);
  }));

it.each([
  [0, 100_000],
  [10, 100_000],
  [0, 900_000],
])(
  "a consumer with a prefetch of %i that drains messages of %i bytes through a follower does not delay that node's other clients",
  async (prefetch, bytes) => {
    const rig = await startRig();
    const { cluster } = rig;
    const queues = await rig.declare(6);
    const leader = Number(cluster.leader(queues[0], 0));
    const [bulk, quiet] = queues.filter((queue) => cluster.leader(queue, 0) === leader);
    const follower = 1 + (leader % 3);
    const filler = await rig.connect(leader, 'confirm.select');
    for (let sent = 0; sent < 16e6; sent += bytes) await cluster.wait(filler.confirmed(bulk, Buffer.alloc(bytes)));
    const [sender, worker, drainer] = [
      await rig.connect(follower, 'confirm.select'),
      await rig.connect(follower),
      await rig.connect(follower),
    ];
    let [jobs, drained] = [0, 0];
    worker.onDelivery = (tag) => (worker.ack(tag), (jobs += 1));
    drainer.onDelivery = (tag) => (drainer.ack(tag), (drained += bytes));
    await rig.consume(worker, quiet);
    const disruptions = narrow(rig, 20);
    await cluster.run(5000);
    await rig.consume(drainer, bulk, prefetch);
    await cluster.run(1000);
    const [began, before] = [cluster.world.now(), drained];
    let slowest = 0;
    for (let sent = 1; cluster.world.now() < began + 4000; sent += 1) {
      const sentAt = cluster.world.now();
      await cluster.wait(sender.confirmed(quiet));
      while (jobs < sent && cluster.world.now() < sentAt + 10_000) await cluster.run(5);
      slowest = Math.max(slowest, cluster.world.now() - sentAt);
      await cluster.run(100);
    }
    // The append, the confirm, the acquisition and the delivery each cross the full link.
    expect(slowest).toBeLessThan(4 * 100);
    expect((drained - before) / (cluster.world.now() - began)).toBeGreaterThan(0.8 * 2500);
    expect(disruptions).toEqual([]);
  },
);

it('a full link collects no deliveries for each of many consumers, and a quiet queue is still served', async () => {
  const rig = await startRig();
  const { cluster } = rig;
  const queues = await rig.declare(6);
  const leader = Number(cluster.leader(queues[0], 0));
  const [bulk, quiet] = queues.filter((queue) => cluster.leader(queue, 0) === leader);
  const follower = 1 + (leader % 3);
  const sender = await rig.connect(leader, 'confirm.select');
  for (let sent = 0; sent < 60; sent += 1) await cluster.wait(sender.confirmed(bulk, Buffer.alloc(900_000)));
  const worker = await rig.connect(follower);
  let jobs = 0;
  worker.onDelivery = (tag) => (worker.ack(tag), (jobs += 1));
  await rig.consume(worker, quiet);
  narrow(rig, 20);
  await cluster.run(5000);
  let received = 0;
  for (let count = 0; count < 20; count += 1) {
    const drainer = await rig.connect(follower);
    drainer.onDelivery = () => (received += 1);
    await rig.consume(drainer, bulk, 3);
  }
  await cluster.run(3000);
  await cluster.wait(sender.confirmed(quiet));
  await cluster.run(400);
  expect(jobs).toBe(1);
  expect(cluster.node(leader).node.clients.responses.reserved).toBeLessThan(16 << 20);
  await cluster.until(() => received === 60, 30_000, 'every consumer has its messages');
});
