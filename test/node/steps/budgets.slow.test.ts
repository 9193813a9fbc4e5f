/**
 * The steps that one message costs in a steady state, under the load of ordinary applications. The counts repeat exactly.
 * `STEPS=1` prints them, and `STEPS=10` also measures ten times as long, which takes `light` through a checkpoint.
 */
import { expect, test } from 'vitest';
import { startRig } from './rig.ts';
import type { Channel, Rig } from './rig.ts';

const SCALE = Number(process.env['STEPS'] ?? 1);
/** `many-queues`, from this test in a checkout of release 0.4.0 (34b590d8). */
const RELEASED = { perSecond: 1888, peerFrames: 8.171, peerItems: 10.395, timersSet: 2.191, timersFired: 0.794 };

function report<Counts>(shape: string, counts: Counts): Counts {
  if (process.env['STEPS'] !== undefined) console.log(shape, JSON.stringify(counts));
  return counts;
}

/** Each queue has one consumer, on a node that is unrelated to its leader. Senders wait for each confirm. */
async function countMessages(
  rig: Rig,
  { queueCount, senders, periodMs, warmUpMs, measureMs, consumersEach = 1, prefetch = 30 },
) {
  const { cluster, counter, clock, random, sleep } = rig;
  const queues = await rig.declare(queueCount);
  const consumers: Channel[] = [];
  for (let at = 0; at < Math.max(3, consumersEach); at += 1) consumers.push(await rig.connect(1 + (at % 3)));
  let received = 0;
  for (const consumer of consumers)
    consumer.onDelivery = (tag) => {
      received += 1;
      consumer.ack(tag);
    };
  for (const [at, queue] of queues.entries())
    for (let each = 0; each < consumersEach; each += 1)
      await rig.consume(consumers[(Math.floor(at / 3) % 3) + each], queue, prefetch);
  const send = async (channel): Promise<void> => {
    for (let due = clock.now(); ; due += periodMs) {
      if (periodMs > 0) await sleep(Math.max(0, due - clock.now()) + (random.fraction() * periodMs) / 2);
      await channel.confirmed(queues[random.below(queueCount)]);
    }
  };
  for (let sender = 0; sender < senders; sender += 1) {
    void send(await rig.connect(1 + (sender % 3), 'confirm.select'));
    await cluster.run(periodMs / senders);
  }
  await cluster.run(warmUpMs);
  counter.reset();
  received = 0;
  await cluster.run(measureMs * SCALE);
  return { perSecond: Math.round((1000 * received) / (measureMs * SCALE)), ...counter.per(received) };
}

test('light: 200 messages a second over 20 queues', async () => {
  const shape = { queueCount: 20, senders: 10, periodMs: 50, warmUpMs: 500, measureMs: 20_000 };
  const { perSecond, node } = report('light', await countMessages(await startRig(), shape));
  expect(perSecond).toBeCloseTo(200, -1);
  expect(node.journalSyncs).toBeLessThanOrEqual(1.05);
  expect(node.segmentWrites).toBeLessThanOrEqual(0.1);
});

async function startBusyRig(): Promise<Rig> {
  const rig = await startRig(1);
  // Simulated work takes no time. Slower links and disks keep the rate to what real nodes reach.
  rig.cluster.world.network.links.defaultLatency = { least: 0.5, tail: 0.5 };
  for (const link of rig.cluster.world.network.links.all()) link.latency = { least: 0.5, tail: 0.5 };
  for (const node of rig.cluster.numbers()) rig.cluster.machine(node).disk.syncDelay = 0.5;
  return rig;
}

test('one-queue: 16 senders and 16 consumers', async () => {
  const shape = {
    queueCount: 1,
    senders: 16,
    consumersEach: 16,
    prefetch: 10,
    periodMs: 0,
    warmUpMs: 100,
    measureMs: 400,
  };
  const { perSecond, cluster } = report('one-queue', await countMessages(await startBusyRig(), shape));
  expect(perSecond).toBeGreaterThan(1400);
  expect(cluster.appends).toBeLessThanOrEqual(0.4);
  expect(cluster.peerFrames).toBeLessThanOrEqual(2.3);
});

test('many-queues: 16 senders over 100 queues', async () => {
  const rig = await startBusyRig();
  const shape = { queueCount: 100, senders: 16, periodMs: 0, warmUpMs: 300, measureMs: 1000 };
  const { perSecond, cluster } = report('many-queues', await countMessages(rig, shape));
  expect(perSecond).toBeGreaterThan(0.9 * RELEASED.perSecond);
  expect(cluster.peerFrames).toBeLessThanOrEqual(0.6 * RELEASED.peerFrames);
  expect(cluster.peerItems).toBeLessThanOrEqual(0.85 * RELEASED.peerItems);
  expect(cluster.timersSet).toBeLessThanOrEqual(0.6 * RELEASED.timersSet);
  expect(cluster.timersFired).toBeLessThanOrEqual(0.6 * RELEASED.timersFired);
});

test('round trips of a confirm and of a delivery', async () => {
  const rig = await startRig();
  const [queue] = await rig.declare(1);
  const leader = Number(rig.cluster.leader(queue, 0));
  const roundTrips = rig.slowLinks();
  const counts: number[][] = [];
  for (const node of [leader, 1 + (leader % 3)]) {
    const [sender, consumer] = [await rig.connect(node, 'confirm.select'), await rig.connect(node)];
    await rig.consume(consumer, queue);
    const delivered = (): Promise<void> =>
      new Promise((resolve) => {
        consumer.onDelivery = (tag) => resolve(consumer.ack(tag));
        void sender.confirmed(queue);
      });
    await roundTrips(delivered);
    counts.push([await roundTrips(delivered), await roundTrips(() => sender.confirmed(queue))]);
    await rig.cluster.run(500);
    await rig.cluster.wait(consumer.call('channel.close'));
  }
  expect(report('at the leader, and relayed', counts)).toEqual([
    [1, 1],
    [2, 2],
  ]);
});
