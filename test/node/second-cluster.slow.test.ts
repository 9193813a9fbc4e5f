/** Nodes that founded a cluster lose their disks, and start with the settings of their first day. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { AdminClient } from '../../src/client/index.ts';

/** Without the checkers, which know only one cluster. The votes move from the first nodes to `voters`. */
async function grown(options, voters) {
  const cluster = new SimCluster({ seed: 1, ...options });
  await cluster.startAll();
  const admin = new AdminClient(cluster.client('admin'));
  const founders = cluster.image().assignedVoters;
  for (const node of voters) if (!founders.includes(node)) await cluster.wait(admin.addVoter(node));
  for (const node of founders) if (!voters.includes(node)) await cluster.wait(admin.removeVoter(node));
  await cluster.run(500);
  return { cluster, clusterId: cluster.image().clusterId };
}

function wipe(cluster, ...nodes) {
  for (const node of nodes) cluster.kill(node);
  for (const node of nodes) cluster.machine(node).wipe();
}

async function start(cluster, ...nodes) {
  for (const node of nodes) cluster.launch(node);
  await cluster.until(() => nodes.every((node) => cluster.isReady(node)), 20_000, `${nodes.join()} ready`);
}

const imageOf = (cluster, node) => cluster.node(node).node.image();
const SAME_ID = ['cluster.id=AAAAAAAAAAAAAAAAAAAAAg'];

it.each([[[]], [SAME_ID]])('the first node rejoins the peers that call it, with settings %j', async (settings) => {
  const { cluster, clusterId } = await grown({ nodes: 3, voters: 1, settings }, [1, 2, 3]);
  wipe(cluster, 1);
  await cluster.run(5000);
  await start(cluster, 1);
  await cluster.run(3000);
  expect(imageOf(cluster, 1).clusterId).toBe(clusterId);
  expect(imageOf(cluster, 1).voters).toHaveLength(3);
  expect(imageOf(cluster, 2).voters).toContainEqual({ node: 1, directory: cluster.node(1).store.identity.directory });
  cluster.kill(1);
  await start(cluster, 1);
  expect(cluster.ends).toEqual([]);
});

it('all founders rejoin the nodes that vote now', async () => {
  const { cluster, clusterId } = await grown({ nodes: 3, voters: 2 }, [3]);
  wipe(cluster, 1, 2);
  await cluster.run(5000);
  cluster.launch(1);
  await cluster.run(1000);
  await start(cluster, 2);
  await cluster.untilReady();
  expect([1, 2].map((node) => imageOf(cluster, node).clusterId)).toEqual([clusterId, clusterId]);
});

it('a sole voter waits if only observers are left', async () => {
  const { cluster } = await grown({ nodes: 2, voters: 1 }, [1]);
  wipe(cluster, 1);
  cluster.launch(1);
  await cluster.run(20_000);
  expect([cluster.isReady(1), imageOf(cluster, 1).clusterId]).toEqual([false, null]);
});

it.each([[[]], [SAME_ID]])(
  'a node that is called after founding stops for good, with settings %j',
  async (settings) => {
    const { cluster, clusterId } = await grown({ nodes: 3, voters: 1, settings }, [1, 2, 3]);
    for (const node of [2, 3]) cluster.kill(node);
    wipe(cluster, 1);
    await start(cluster, 1);
    const second = imageOf(cluster, 1).clusterId;
    await start(cluster, 2, 3);
    expect(cluster.ends).toMatchObject([{ node: 1, reason: 'claimed' }]);
    const refusal = await cluster.wait(cluster.tryStart(1));
    expect(refusal).toMatchObject({ exitCode: 65, message: expect.stringContaining(`member of cluster ${clusterId}`) });

    if (second !== clusterId) {
      expect(refusal.next).toContain(`cluster.id=${second}`);
      cluster.configure(1, [`cluster.id=${second}`]);
      await start(cluster, 1);
      await cluster.run(3000);
      expect(imageOf(cluster, 1).clusterId).toBe(second);
      cluster.configure(1, []);
    }
    wipe(cluster, 1);
    await start(cluster, 1);
    expect(imageOf(cluster, 1).brokers.size).toBe(3);
  },
);

it('a node that has restarted since it founded a second cluster stops too', async () => {
  const { cluster } = await grown({ nodes: 3, voters: 1 }, [1, 2, 3]);
  for (const node of [2, 3]) cluster.kill(node);
  wipe(cluster, 1);
  await start(cluster, 1);
  cluster.kill(1);
  await start(cluster, 1);
  await start(cluster, 2, 3);
  await cluster.run(2000);
  expect(cluster.ends).toMatchObject([{ node: 1, reason: 'claimed' }]);
});

it('a node of another cluster that is told to join does not stop a new one', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 2, voters: 1 });
  wipe(cluster, 1);
  cluster.configure(2, ['voters=2@node2:9192']);
  await start(cluster, 1, 2);
  cluster.kill(2);
  cluster.configure(2, ['join=node1:9192']);
  cluster.launch(2);
  await cluster.run(5000);
  expect([cluster.isReady(1), cluster.ends]).toEqual([true, []]);
});

it('a new node finds the controller through configured voters that no longer vote', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 3, voters: 1 });
  await start(cluster, 1, 2);
  const admin = new AdminClient(cluster.client('admin'));
  await cluster.wait(admin.addVoter(2));
  await cluster.wait(admin.removeVoter(1));
  await start(cluster, 3);
  expect(cluster.controller()).toBe(2);
});
