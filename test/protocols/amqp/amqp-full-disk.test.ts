/** Publishers without confirms, while the disk is full for longer than a publish may take. */
import { expect, it } from 'vitest';
import { CONSUME, DECLARE, publish, REMOTE_GUEST, story } from './amqp-rig.ts';

const SETTINGS = [REMOTE_GUEST, `memory.budget.bytes=${256 << 20}`];
const can = ['connection.blocked'];
const BLOCKED = 'connection.blocked: low on disk';
const TAKE_ALL = ['basic.consume', { queue: 'q', noAck: true }];
const deliveries = (events) => events.filter((name) => name === 'basic.deliver').length;

/** Leaves less than the reserve. The result frees the disk. */
async function fill(cluster) {
  const { disk } = cluster.machine(1);
  const { capacityBytes } = disk;
  disk.capacityBytes = disk.usedBytes() + (48 << 20);
  await cluster.run(3000);
  return () => (disk.capacityBytes = capacityBytes);
}

it('holds their messages, also beyond a close, and still nacks those with confirms', () =>
  story(SETTINGS, async ({ cluster, stats, open }) => {
    const [plain, leaving, confirming] = [await open({ can }), await open(), await open({ can })];
    const bind = (queue) => ['queue.bind', { queue, exchange: 'amq.fanout' }];
    await plain.send([DECLARE, ['queue.declare', { queue: 'other', durable: true }], bind('q'), bind('other')]);
    await confirming.send([['confirm.select']]);
    const free = await fill(cluster);
    await confirming.send([publish()]);
    expect(await confirming.send([], 20_000)).toEqual([]);
    const toBoth = ['basic.publish', { exchange: 'amq.fanout' }, Buffer.alloc(1), {}];
    expect(await plain.send([publish(), toBoth], 1500)).toEqual([BLOCKED]);
    const closing = [publish(), ['connection.close', { replyCode: 200 }]];
    expect(await leaving.send(closing, 6000)).toEqual(['connection.close-ok', 'closed']);
    expect(await confirming.send([], 45_000)).toEqual(['basic.nack']);
    free();
    expect(await plain.send([], 5000)).toEqual(['connection.unblocked']);
    // The nacked message was in flight beside the held ones, so its outcome was unknown.
    expect(deliveries(await plain.send([TAKE_ALL]))).toBe(4);
    expect(deliveries(await plain.send([['basic.consume', { queue: 'other' }]]))).toBe(1);
    expect(stats.dropped).toBe(0);
  }));

it('reads a connection until it has used its share, and others after that', () =>
  story(SETTINGS, async ({ cluster, node, stats, open }) => {
    const [flooding, worker] = [await open({ can, name: 'flooding' }), await open({ can })];
    await worker.send([DECLARE, publish()]);
    const free = await fill(cluster);
    await flooding.send([publish()]);
    await flooding.send(
      Array.from({ length: 20 }, () => publish(200_000)),
      35_000,
    );
    // An eighth of 16 MiB.
    expect(node.clients.connections.list().find(({ clientName }) => clientName === 'flooding').published).toBe(12);
    expect(await worker.send([publish(), CONSUME], 1500)).toEqual(['basic.consume-ok', 'basic.deliver', BLOCKED]);
    free();
    expect(deliveries(await worker.send([], 10_000))).toBe(22);
    expect(stats.dropped).toBe(0);
  }));

it('does not block at a length limit, and counts a held message that meets one', () =>
  story(SETTINGS, async ({ cluster, stats, open }) => {
    const client = await open({ can });
    const limit = new Map([
      ['x-max-length', { type: 'I', value: 1n }],
      ['x-overflow', { type: 'S', value: Buffer.from('reject-publish') }],
    ]);
    await client.send([['queue.declare', { queue: 'q', durable: true, arguments: limit }]]);
    const free = await fill(cluster);
    await client.send([publish(), publish()], 35_000);
    free();
    expect(await client.send([], 5000)).toEqual(['connection.unblocked']);
    expect(await client.send([publish()], 2000)).toEqual([]);
    expect(stats.dropped).toBe(2);
  }));
