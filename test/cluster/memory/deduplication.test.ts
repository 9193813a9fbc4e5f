/** The memory limit of deduplication ids, on a simulated node. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { TestCluster } from '../../../chaos/testing.ts';
import { STATE_KINDS } from '../../../src/cluster/memory/index.ts';
import { limitTo } from './small-limit.ts';

it('forgets the oldest ids of the queue that has most', async () => {
  limitTo('deduplication', 1000 * STATE_KINDS.deduplication.costs.id);
  const simulation = new SimCluster({ nodes: 1, seed: 1 });
  await simulation.startAll();
  const cluster = new TestCluster(simulation);
  const client = cluster.connect();
  const [leak, quiet] = await cluster.until(Promise.all([client.queue('leak'), client.queue('quiet')]));
  const isDuplicate = async (queue, dedupeId) => (await queue.send('x', { dedupeId })).duplicate;
  await cluster.until(isDuplicate(quiet, 'first'));
  await cluster.until(Promise.all(Array.from({ length: 2000 }, (_, index) => isDuplicate(leak, `id-${index}`))));
  await cluster.pass(5000);
  const { bytes, limitBytes } = simulation
    .node(1)
    .node.memory.usage()
    .find(({ kind }) => kind === 'deduplication');
  expect(bytes).toBeLessThanOrEqual(limitBytes);
  const again = [isDuplicate(quiet, 'first'), isDuplicate(leak, 'id-1999'), isDuplicate(leak, 'id-0')];
  expect(await cluster.until(Promise.all(again))).toEqual([true, true, false]);
});
