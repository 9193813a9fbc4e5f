/** Work that nobody waits for is late by a bounded time, and never when somebody does wait. */
import { describe, expect, test } from 'vitest';
import { STOMP_PORT, StompClient } from '../../../chaos/wire/index.ts';
import { AdminClient } from '../../../src/client/index.ts';
import { serve } from '../../protocols/stomp/stomp-rig.ts';
import { startRig } from './rig.ts';

/** One queue, and a consumer that acks only when the test says so. */
async function withConsumer({ isRelayed = true, prefetch = 30, utilization = 0, configs = {} } = {}) {
  const rig = await startRig(utilization);
  const { cluster, clock } = rig;
  const [queue] = await rig.declare(1);
  const changes = Object.entries<string>(configs).map(([key, value]) => ({ key, value }));
  if (changes.length > 0)
    await cluster.wait(new AdminClient(cluster.client('admin')).alterConfigs({ kind: 'topic', name: queue }, changes));
  const leader = Number(cluster.leader(queue, 0));
  const node = isRelayed ? 1 + (leader % 3) : leader;
  const other = cluster.numbers().find((each) => each !== leader && each !== node) ?? 0;
  const [sender, consumer] = [await rig.connect(other, 'confirm.select'), await rig.connect(node)];
  const deliveredAt: number[] = [];
  consumer.onDelivery = () => void deliveredAt.push(clock.now());
  await rig.consume(consumer, queue, prefetch);
  const send = async (count: number): Promise<void> => {
    for (let sent = 0; sent < count; sent += 1) await cluster.wait(sender.confirmed(queue));
    await cluster.run(300);
  };
  const partition = cluster.replica(leader, queue, 0);
  /** Milliseconds from `action` until the leader has appended something. */
  const untilAppend = async (action: () => void): Promise<number> => {
    const { logEnd } = partition;
    action();
    let waited = 0;
    for (; partition.logEnd === logEnd && waited < 1000; waited += 1) await cluster.run(1);
    return waited;
  };
  return { ...rig, queue, leader, node, other, partition, sender, consumer, deliveredAt, send, untilAppend };
}

describe.each([true, false])('an ack (relayed: %s)', (isRelayed) => {
  test.each([0, 1])('waits at most 50 ms at a utilization of %i', async (utilization) => {
    const { consumer, send, untilAppend } = await withConsumer({ isRelayed, utilization });
    await send(1);
    const waited = await untilAppend(() => consumer.ack(1));
    expect(waited).toBeGreaterThan(20);
    expect(waited).toBeLessThanOrEqual(50);
  });

  test.each([
    ['channel.close', {}],
    ['basic.cancel', { consumerTag: 'q0' }],
  ])('does not wait before %s', async (method, fields) => {
    const { consumer, send, untilAppend } = await withConsumer({ isRelayed });
    await send(method === 'basic.cancel' ? 2 : 1);
    const waited = await untilAppend(() => {
      consumer.ack(1);
      void consumer.call(method, fields);
    });
    expect(waited).toBeLessThanOrEqual(3);
  });

  test.each([
    { prefetch: 1 },
    { configs: { 'queue.order': 'strict' } },
    { configs: { 'queue.max.in.flight': '1' } },
    { configs: { 'queue.concurrency': '1' } },
  ])('does not hold back the next delivery with %j', async (options) => {
    const { cluster, clock, consumer, deliveredAt, send } = await withConsumer({ isRelayed, ...options });
    await send(2);
    expect(deliveredAt).toHaveLength(1);
    const ackedAt = clock.now();
    consumer.ack(1);
    await cluster.run(100);
    expect(deliveredAt[1] - ackedAt).toBeLessThan(5);
  });

  test.each(['leader', 'node'] as const)('survives an orderly stop of the %s', async (stopped) => {
    const rig = await withConsumer({ isRelayed });
    await rig.send(1);
    rig.consumer.ack(1);
    await rig.cluster.run(1);
    await rig.cluster.wait(rig.cluster.stop(rig[stopped]));
    await expectNoRedelivery(rig);
  });
});

async function expectNoRedelivery(rig: Awaited<ReturnType<typeof withConsumer>>): Promise<void> {
  const second = await rig.connect(rig.other);
  const redelivered: boolean[] = [];
  second.onDelivery = (_tag, isRedelivered) => void redelivered.push(isRedelivered);
  await rig.consume(second, rig.queue);
  await rig.cluster.run(40_000);
  expect(redelivered).toEqual([]);
  expect(rig.deliveredAt).toHaveLength(1);
}

test.each([1, 20])('an ack survives the death of its leader after %i ms', async (delayMs) => {
  const rig = await withConsumer();
  await rig.send(1);
  rig.consumer.ack(1);
  await rig.cluster.run(delayMs);
  rig.cluster.kill(rig.leader);
  await expectNoRedelivery(rig);
});

test('an ack joins the round of another partition', async () => {
  const rig = await withConsumer({ isRelayed: false });
  const queue = (await rig.declare(7)).findLast((each) => rig.cluster.leader(each, 0) === rig.leader) ?? '';
  expect(queue).not.toBe(rig.queue);
  await rig.cluster.wait(rig.sender.confirmed(queue));
  await rig.send(1);
  rig.counter.reset();
  rig.consumer.ack(1);
  await rig.cluster.run(10);
  expect(await rig.untilAppend(() => void rig.sender.confirmed(queue))).toBeLessThanOrEqual(2);
  await rig.cluster.run(100);
  expect(rig.counter.per(1).node.journalSyncs).toBe(1);
});

test.each(['BEGIN', 'DISCONNECT'])(
  'the receipt of a STOMP %s does not wait long for an earlier ACK',
  async (command) => {
    const { cluster, clock, connect, declare } = await startRig();
    await serve(cluster);
    const [queue] = await declare(1);
    const stomp = await cluster.wait(
      new StompClient().connect(cluster.clientPorts('worker').network, 'node1', STOMP_PORT),
    );
    const ids: string[] = [];
    stomp.onFrame = ({ headers }) => void (headers['ack'] && ids.push(headers['ack']));
    await cluster.wait(stomp.logIn());
    await cluster.wait(stomp.request('SUBSCRIBE', { id: 1, destination: `/queue/${queue}`, ack: 'client-individual' }));
    await cluster.wait((await connect(1, 'confirm.select')).confirmed(queue));
    await cluster.run(300);
    const ackedAt = clock.now();
    stomp.send('ACK', { id: ids[0] });
    const receipt = await cluster.wait(stomp.request(command, command === 'BEGIN' ? { transaction: 't' } : {}));
    expect(receipt.command).toBe('RECEIPT');
    expect(clock.now() - ackedAt).toBeLessThan(10);
  },
);

test('credit that waits for a frame does not slow a burst down', async () => {
  const { cluster, clock, consumer, sender, queue, deliveredAt, send } = await withConsumer({ prefetch: 10 });
  await send(4);
  for (let tag = 1; tag <= 4; tag += 1) consumer.ack(tag);
  await cluster.run(0.5);
  const sentAt = clock.now();
  for (let sent = 0; sent < 10; sent += 1) sender.publish(queue);
  await cluster.run(100);
  expect(deliveredAt).toHaveLength(14);
  expect(deliveredAt[13] - sentAt).toBeLessThan(6);
});

test('followers know the high watermark within a heartbeat, and have applied it a second later', async () => {
  const { cluster, partition, queue, sender, node, other } = await withConsumer();
  await cluster.wait(sender.confirmed(queue));
  const followers = [node, other].map((each) => cluster.replica(each, queue, 0));
  await cluster.run(201);
  expect(followers.map((each) => each.highWatermark)).toEqual([partition.logEnd, partition.logEnd]);
  await cluster.run(1000);
  expect(followers.map((each) => each.queueHooks?.indexedEnd)).toEqual([partition.logEnd, partition.logEnd]);
});
