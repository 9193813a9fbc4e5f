/** A node that cannot listen reports the port, and writes nothing to the store that it has closed. */
import { expect, it, vi } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { startNode } from '../../src/node/start-node.ts';

it('does not found a cluster with a peer that connects after the refusal', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 2 });
  // Not `tryStart`, which kills a refused process at once.
  const ports = cluster.machine(2).ports();
  const exit = vi.spyOn(ports.host, 'exit');
  await cluster.wait(ports.network.listen(cluster.host(2), 9092, () => expect.unreachable()));
  expect(await cluster.wait(startNode(cluster.config(2), ports))).toMatchObject({
    exitCode: 78,
    message: expect.stringContaining('9092: the port is in use'),
    next: expect.stringMatching(/^`flotilla up --base-port 0`.*kafka\.port/s),
  });
  const { store } = await cluster.wait(cluster.start(1));
  await cluster.run(2000);
  expect(exit).not.toHaveBeenCalled();
  expect(store.identity.bootstrapVoters).toBeNull();

  cluster.machine(2).kill();
  await cluster.startAll();
});
