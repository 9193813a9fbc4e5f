/** Offline recovery breaks the Raft invariants on purpose, so these clusters run without the checkers. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { AdminClient, Producer } from '../../../src/client/index.ts';
import { recoverQuorum } from '../../../src/node/index.ts';
import { NodeView } from '../../../src/protocols/http/index.ts';

async function recover(cluster, node, survivors, apply = true) {
  const machine = cluster.machine(node);
  const result = await cluster.wait(recoverQuorum(cluster.config(node), machine.ports(), { survivors, apply }));
  machine.kill();
  return result;
}

it('two survivors of five keep the longer log, and empty replacements vote again', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 5 });
  await cluster.startAll();
  const admin = new AdminClient(cluster.client('admin'));
  const create = (name, replicas, configs = {}) =>
    cluster.wait(
      admin.createTopic({ name, partitions: null, replicationFactor: null, assignments: [replicas], configs }),
    );
  await create('q', [1, 2, 3, 4, 5], { replication: 'quorum' });
  await create('behind', [3, 4, 1]);
  await create('in-sync', [3, 4, 2]);
  const producer = new Producer(cluster.client('producer'), {});
  const send = (text, topic = 'q') => cluster.wait(producer.send({ topic, key: null, value: Buffer.from(text) }));
  await send('seen by all');
  await send('kept', 'in-sync');
  await cluster.run(100);
  cluster.kill(1);
  await send('missed by node 1');
  await cluster.run(500);
  await create('gone', [5]);
  await cluster.run(100);
  cluster.kill(2);
  expect(await recover(cluster, 2, [1, 2])).toMatchObject({ message: expect.stringContaining('accepts connections') });
  for (const node of [3, 4, 5]) {
    cluster.kill(node);
    cluster.machine(node).wipe();
  }
  expect(await recover(cluster, 2, [1])).toMatchObject({ message: 'node 2 is not among the survivors' });
  expect(await recover(cluster, 2, [2, 9])).toMatchObject({ message: 'node 9 is not registered' });

  const plan = await recover(cluster, 2, [1, 2], false);
  expect(plan).toMatchObject({
    lostNodes: [3, 4, 5],
    quorums: [
      { log: 'metadata', voters: [1, 2] },
      { log: 'q-0', voters: [1, 2] },
    ],
    atRisk: [
      { topic: 'behind', risk: 'no-in-sync-replica' },
      { topic: 'gone', risk: 'no-replica' },
    ],
  });
  expect(await recover(cluster, 2, [1, 2])).toEqual({ ...plan, applied: true });
  expect((await recover(cluster, 2, [1, 2])).quorums).toEqual([]);
  await recover(cluster, 1, [1, 2]);

  cluster.startDead([3, 4, 5]);
  await cluster.untilReady();
  await cluster.until(() => [3, 4, 5].every((node) => cluster.image().brokers.get(node).fenced), 5000, 'fenced');
  for (const topic of ['behind', 'in-sync']) await cluster.wait(admin.electLeader(topic, 0, 'unclean'));
  await cluster.startAll();
  await cluster.wait(admin.electLeader('gone', 0, 'unclean'));
  await send('after recovery');
  await cluster.run(1000);
  expect(new NodeView(cluster.node(1).node, () => true).status().reasons).toEqual([]);
  expect(cluster.replica(3, 'in-sync', 0).highWatermark).toBe(1);
  expect(cluster.image().voters).toHaveLength(5);
  for (const node of cluster.numbers()) {
    const { log } = cluster.replica(node, 'q', 0).replica;
    const buffers = [];
    for (let at = 0; at < log.logEnd;) {
      const run = await cluster.wait(
        Promise.resolve(log.read(at, { end: log.logEnd, bytesMax: 1 << 20, atLeastOne: true })),
      );
      buffers.push(...run.buffers);
      at = run.positions.at(-1).end;
    }
    expect(Buffer.concat(buffers).toString('latin1')).toMatch(/seen by all.*missed by node 1.*after recovery/s);
  }
});

it('the workers of one surviving machine keep the longer log, and end with one vote', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 6, workers: 2 });
  await cluster.startAll();
  cluster.kill(1);
  const topic = { name: 'late', partitions: null, replicationFactor: null, assignments: [[4]], configs: {} };
  await cluster.wait(new AdminClient(cluster.client('admin')).createTopic(topic));
  await cluster.run(300);
  for (const node of [2, 3, 4, 5, 6]) cluster.kill(node);
  for (const node of [1, 4]) await recover(cluster, node, [1, 4]);
  cluster.startDead([2, 3, 5, 6]);
  await cluster.untilReady();
  await cluster.until(() => cluster.image().voters.length === 1 && cluster.controller() === 1, 10_000, 'one voter');
  expect(cluster.image().topicsByName.has('late')).toBe(true);
});

it('observers that survive are assigned in place of the lost voters, and so regain a vote that they lose', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 5, voters: 3 });
  await cluster.startAll();
  await cluster.run(300);
  for (const node of cluster.numbers()) cluster.kill(node);
  for (const node of [3, 4, 5]) await recover(cluster, node, [3, 4, 5]);
  cluster.startDead([1, 2]);
  await cluster.untilReady();
  expect(cluster.image().assignedVoters).toEqual([3, 4, 5]);
  await cluster.wait(new AdminClient(cluster.client('admin')).addVoter(5));
  cluster.kill(4);
  cluster.machine(4).wipe();
  cluster.startDead([1, 2]);
  await cluster.untilReady();
  const { directory } = cluster.node(4).store.identity;
  await cluster.until(() => cluster.image().voters.some((each) => each.directory === directory), 10_000, 'a new vote');
});
