/** Lookup by key and message traces in a simulated cluster, and the bound of their store. */
import { expect, it } from 'vitest';
import { World } from '../../../chaos/sim/index.ts';
import { present } from '../../../raft/index.ts';
import { TraceStore } from '../../../src/queue/operations/lookup/trace-store.ts';
import { Rig, text } from '../../rigs/forwarding-rig.ts';
import { tell } from '../../rigs/story.ts';

it('a finished message is found by its keys and traced, also at the next leader', async () => {
  await tell({}, async (stage) => {
    const rig = new Rig(stage);
    const jobs = { topic: 'jobs' };
    await rig.queue('jobs', { 'queue.trace': 'true', 'queue.retry.schedule': '100ms' });
    await rig.queue('untraced');
    const id = await rig.ok(rig.send('jobs', 'first', { key: 'user-7', keys: ['order-1', 'cart-2'] }));
    for (const kind of ['retry', 'ack'] as const) {
      const [delivery] = await rig.ok(rig.queues.receive(jobs, { max: 1, waitMs: 1000 }));
      await rig.ok(rig.queues.settle(jobs, present(delivery, 'a delivery'), { kind }));
    }
    await rig.ok(rig.send('jobs', 'second', { key: 'user-7', delay: '1h' }));
    await rig.ok(rig.send('jobs', 'other', { key: 'user-70', delay: '1h' }));
    stage.cluster.kill(stage.cluster.leader('jobs', 0) ?? 1);
    await rig.stats('jobs');
    const find = async (key: string) =>
      (await rig.ok(rig.operations.run('find', { topic: 'jobs' }, { key: Buffer.from(key), max: 9 }))).map(
        ({ message }) => text(message?.value ?? null),
      );
    expect([await find('user-7'), await find('cart-2'), await find('user')]).toEqual([
      ['second', 'first'],
      ['first'],
      [],
    ]);
    const events = await rig.ok(rig.operations.run('trace', { topic: 'jobs' }, id));
    expect(events.map(({ cause }) => cause)).toEqual([
      'published',
      'delivered',
      'released',
      'due',
      'delivered',
      'acked',
    ]);
    expect(await stage.wait(rig.operations.run('trace', { topic: 'untraced' }, id))).toMatchObject({
      message: expect.stringContaining('queue.trace=true'),
    });
  });
});

it('the next leader finds the messages of segments that were deleted as soon as they were full', async () => {
  await tell({}, async (stage) => {
    const [rig, jobs, { cluster }] = [new Rig(stage), { topic: 'jobs' }, stage];
    await rig.queue('jobs', { 'queue.trace': 'true', 'segment.bytes': '1048576' });
    for (let sent = 0; sent < 300; sent += 1) {
      await rig.ok(rig.send('jobs', 'x'.repeat(15_000), { key: 'a' }));
      const [delivery] = await rig.ok(rig.queues.receive(jobs, { max: 1, waitMs: 1000 }));
      await rig.ok(rig.queues.settle(jobs, delivery, { kind: 'ack' }));
      await cluster.run(45);
    }
    await cluster.run(1500);
    const [start, ...others] = cluster.numbers().map((node) => cluster.replica(node, 'jobs', 0).firstOffset);
    expect([start > 0, ...others]).toEqual([true, start, start]);
    cluster.kill(cluster.leader('jobs', 0));
    await rig.stats('jobs');
    expect(await rig.ok(rig.operations.run('find', jobs, { key: Buffer.from('a'), max: 1000 }))).toHaveLength(300);
  });
});

it('a leader that has committed nothing yet finds a finished message with its body', async () => {
  await tell({}, async (stage) => {
    const [rig, jobs, { cluster }] = [new Rig(stage), { topic: 'jobs' }, stage];
    await rig.queue('jobs', { 'queue.trace': 'true' });
    await rig.ok(rig.send('jobs', 'first', { key: 'a' }));
    const [delivery] = await rig.ok(rig.queues.receive(jobs, { max: 1, waitMs: 1000 }));
    await rig.ok(rig.queues.settle(jobs, delivery, { kind: 'ack' }));
    await cluster.run(300);
    for (const number of cluster.numbers()) cluster.kill(number);
    for (const number of cluster.numbers()) void cluster.start(number);
    for (const from of cluster.numbers())
      for (const to of cluster.numbers())
        cluster.world.network.setLatency(cluster.machine(from), cluster.machine(to), { least: 100, tail: 0 });
    const leading = () => cluster.numbers().find((number) => cluster.replica(number, 'jobs', 0)?.leading);
    await cluster.until(leading, 60_000, 'a node leads');
    const { internal } = cluster.node(leading()).node.operations;
    const found = await rig.ok(internal.run('find', jobs, { key: Buffer.from('a'), max: 9 }));
    expect(found.map(({ message }) => text(message?.value ?? null))).toEqual(['first']);
  });
});

it('the store keeps the newest entries within its limit, across a restart', async () => {
  const world = new World({ seed: 1 });
  const { clock, log, disk, keyValues } = world.machine('node').ports();
  for (const half of [0, 1]) {
    const store = new TraceStore({ clock, log, disk, keyValues, path: '/trace', bytesMax: 8000 });
    for (let index = half * 100; index < half * 100 + 100; index += 1) {
      store.add(`k/${1000 + index}`, 'v'.repeat(94));
      await world.runFor(150);
    }
    await world.complete(store.close());
  }
  const raw = await world.complete(keyValues.openKeyValue('/trace').then((store) => store.range({ to: 'position' })));
  expect(raw.map(([key]) => Number(key.slice(-4)))).toEqual(Array.from({ length: 80 }, (_, index) => 1120 + index));
});
