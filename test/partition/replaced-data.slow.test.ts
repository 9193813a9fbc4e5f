/** Under flush=os, a power loss on all nodes keeps what was synced long before, also if the broker has just copied it. */
import { expect, it } from 'vitest';
import { routingStory } from '../rigs/routing-rig.ts';
import { TransactionalClient } from '../rigs/transactional-client.ts';

const story = (plot) => routingStory({ settings: ['flush=os', 'transaction.state.log.num.partitions=1'] }, plot);

async function losePower(cluster) {
  for (const node of cluster.numbers()) cluster.powerLoss(node, 'lose-all');
  cluster.startDead();
  await cluster.untilReady();
  await cluster.run(2000);
}

async function restart(cluster) {
  await cluster.wait(Promise.all(cluster.numbers().map((node) => cluster.stop(node))));
  cluster.startDead();
  await cluster.untilReady();
}

const hasMovedStart = (cluster, topic, index = 0) =>
  cluster.numbers().every((node) => cluster.replica(node, topic, index).firstOffset > 0);

it('queue reclaim keeps the messages that it copied, on every replica', () =>
  story(async ({ cluster, ok, rig }) => {
    await rig.queue('jobs', { 'segment.bytes': '1048576' });
    await ok(rig.send('jobs', 'reminder', { delay: '30d' }));
    await restart(cluster);
    for (let count = 0; count < 7; count += 1) await ok(rig.send('jobs', 'x'.repeat(900_000)));
    for (const delivery of await ok(rig.queues.receive({ topic: 'jobs' }, { max: 9, waitMs: 0 })))
      await ok(rig.queues.settle({ topic: 'jobs' }, delivery, { kind: 'ack' }));
    await cluster.until(() => hasMovedStart(cluster, 'jobs'), 10_000, 'the log start moves');
    const end = cluster.replica(1, 'jobs', 0).highWatermark;
    await cluster.run(100);
    await losePower(cluster);
    expect((await rig.stats('jobs')).counts.delayed).toBe(1);
    expect(
      Math.min(...cluster.numbers().map((node) => cluster.replica(node, 'jobs', 0).logEnd)),
    ).toBeGreaterThanOrEqual(end);
  }));

it('a forwarded copy is synced before its source forgets the message', () =>
  story(async ({ cluster, ok, rig }) => {
    await rig.topic('out');
    await rig.queue('timers', { 'queue.forward.topic': 'out', flush: 'always' });
    await ok(rig.send('timers', 'once', { delay: 100 }));
    await rig.drained('timers');
    await losePower(cluster);
    expect(await rig.values('out')).toEqual(['once']);
  }));

it('an aborted transaction stays aborted', () =>
  story(async ({ cluster, rig }) => {
    await rig.topic('out');
    const client = new TransactionalClient(cluster, 'client', 'id', 2);
    await cluster.wait(client.init());
    await cluster.wait(client.write('out', 0, ['aborted']));
    await restart(cluster);
    expect(await cluster.wait(client.end(false))).toBe(0);
    await cluster.run(200);
    await losePower(cluster);
    expect(await cluster.wait(client.read('out', 0))).toEqual({ values: [], decided: true });
  }));

it('a transaction whose records were synced still times out', () =>
  story(async ({ cluster, rig }) => {
    await rig.topic('out', { configs: { flush: 'always' } });
    const client = new TransactionalClient(cluster, 'client', 'id', 2);
    client.timeoutMs = 1000;
    await cluster.wait(client.init());
    expect(await cluster.wait(client.write('out', 0, ['open']))).toBe(0);
    await losePower(cluster);
    // The scan for timeouts runs every 10 s, and starts over when the coordinator returns to its preferred node.
    await cluster.run(20_000);
    expect(await cluster.wait(client.read('out', 0))).toEqual({ values: [], decided: true });
  }));
