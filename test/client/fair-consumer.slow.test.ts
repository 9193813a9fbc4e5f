/** Our own consumer with more to read than one answer holds. */
import { expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';

it('reads all partitions by turns, however much lies in the first', async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual', seed: 'fair' });
  await cluster.createTopic('orders', 3);
  const producer = cluster.producer();
  for (let record = 0; record < 9; record += 1)
    await cluster.until(producer.send({ topic: 'orders', partition: record % 3, key: null, value: null }));
  const assignments = [0, 1, 2].map((partition) => ({ topic: 'orders', partition, from: 'earliest' as const }));
  const consumer = cluster.consumer({ assignments, bytesMax: 1 });
  const order: number[] = [];
  while (order.length < 9) for (const { partition } of await cluster.until(consumer.poll())) order.push(partition);
  expect(order).toEqual([0, 1, 2, 0, 1, 2, 0, 1, 2]);
});
