/** A queue's leader that has been replaced without knowing it confirms nothing, although it has nothing to change. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';

it.each([
  ['an acknowledgement', (queue, receipt) => queue.settle([receipt], { kind: 'ack' })],
  ['a cancel', (queue, { offset }) => queue.delete([offset])],
  ['a commit', (queue, { offset }) => queue.forward([offset], 'commit')],
  ['a kick', (queue, { offset }) => queue.kickOffsets([offset])],
  ['a kick by count', (queue) => queue.bulk.begin('buried')],
  ['a purge', (queue) => queue.bulk.begin('purge')],
])("%s of its successor's message is sent on", async (_, operate) => {
  const cluster = await startCluster({ clock: 'virtual' });
  const { simulation } = cluster;
  await cluster.createTopic('q', 1, { 'queue.mode': 'queue' });
  await cluster.pass(1000);
  const old = cluster.leader('q', 0);
  const [deposed] = simulation.node(old).node.queueEngine.subscriptions();
  cluster.isolate(old);
  const { internal } = simulation.node((old % 3) + 1).node.queues;
  await cluster.until(internal.publish('q', { value: Buffer.from('x') }), 30_000);
  const { value } = await cluster.until(internal.receive({ topic: 'q' }, { max: 1, waitMs: 5000 }));
  expect(deposed.closed).toBe(false);

  const result = operate(deposed, value[0]);
  await cluster.pass(1000);
  cluster.heal();
  expect(await cluster.until(result, 30_000)).toBeNull();
});
