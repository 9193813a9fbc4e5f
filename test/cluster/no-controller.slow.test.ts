/** A cluster of which most voters are dead: what an administrator is told. */
import { expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { AdminClient, parseAddress } from '../../src/client/index.ts';

it('who asks for a change hears that there is no controller, and so that nothing was done', async () => {
  const cluster = await startCluster({ nodes: 3, clock: 'virtual', seed: 'no controller' });
  cluster.kill(1);
  cluster.kill(2);
  const topic = { name: 'orders', partitions: 1, replicationFactor: 1, configs: {} };
  await cluster.pass(3000);
  await expect(cluster.until(cluster.admin.createTopic(topic))).rejects.toMatchObject({ code: 'NOT_CONTROLLER' });
});

it('where one node reaches no controller, the next attempt goes to another', async () => {
  const cluster = await startCluster({ nodes: 3, clock: 'virtual', seed: 'partial partition' });
  const alone = [1, 2, 3].find((node) => node !== cluster.simulation.controller()) ?? 0;
  const address = parseAddress(cluster.simulation.bootstrap()[alone - 1] ?? '');
  const client = cluster.client({ bootstrap: address === null ? [] : [address] });
  const near = new AdminClient(client);
  // It knows the others, and has a connection to this one.
  await cluster.until(client.refresh(null));
  for (const other of [1, 2, 3]) if (other !== alone) cluster.cut(alone, other);
  await cluster.pass(5000);
  const topic = { name: 'orders', partitions: 1, replicationFactor: 1, configs: {} };
  await expect(cluster.until(near.createTopic(topic))).rejects.toMatchObject({ code: 'NOT_CONTROLLER' });
  await cluster.until(near.createTopic(topic));
});
