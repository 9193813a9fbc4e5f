/** A log becomes shorter, and its offsets are used again. These clusters run without the checkers, because they lose records. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { AdminClient, GroupAdmin, openClient, Producer, ReassignmentAdmin } from '../../../src/client/index.ts';
import { rescueNodes } from '../../node/rescue/rescue-rig.ts';
import { checkConsumers } from '../../../src/operations/index.ts';

/** The groups' offsets are on node 1 alone. */
async function start(replicas, { configs = {}, ...options } = {}) {
  const settings = ['offsets.topic.num.partitions=1', 'offsets.topic.replication.factor=1'];
  const cluster = new SimCluster({ seed: 1, nodes: 5, settings, ...options });
  await cluster.startAll();
  const kafka = cluster.client('client');
  const [admin, groups] = [new AdminClient(kafka), new GroupAdmin(kafka)];
  const topic = { name: 't', partitions: null, replicationFactor: null, assignments: [replicas], configs };
  await cluster.wait(admin.createTopic(topic));
  await cluster.wait(groups.coordinator('g'));
  const move = { topic: '__consumer_offsets', partition: 0, target: [1] };
  expect(await cluster.wait(new ReassignmentAdmin(kafka).alter([move]))).toEqual([]);
  await cluster.run(3000);
  return {
    cluster,
    admin,
    async send(count) {
      const producer = new Producer(kafka, {});
      const send = () => producer.send({ topic: 't', key: null, value: Buffer.from('v') });
      await cluster.wait(Promise.all(Array.from({ length: count }, send)));
      await cluster.run(200);
      return cluster.replica(cluster.record('t', 0).leader, 't', 0).highWatermark;
    },
    commit: (group, offset) => cluster.wait(groups.commit(group, [{ topic: 't', partition: 0, offset }])),
    committed: async (group) => (await cluster.wait(groups.offsets(group)))[0].offset,
    async findings() {
      const context = { access: { kafka, groups }, attempt: (request) => request, note: () => undefined };
      const found = await cluster.wait(checkConsumers(context, { stuckAfter: 3600, observe: 1 }));
      return found.map(({ message }) => message);
    },
    async restart(...nodes) {
      for (const node of nodes) cluster.launch(node);
      await cluster.until(() => nodes.every((node) => cluster.isReady(node)), 60_000, 'the nodes are ready');
      await cluster.run(3000);
    },
  };
}

const ONE_COPY = { 'min.insync.replicas': '1' };

it('an unclean election lowers earlier commits once, although their coordinator was down until the log had passed them', async () => {
  const { cluster, admin, send, commit, committed, restart } = await start([2, 3], { configs: ONE_COPY });
  await send(5);
  cluster.kill(3);
  await send(45);
  await commit('beyond', 50);
  await commit('below', 3);
  for (const node of [1, 2]) cluster.kill(node);
  await restart(3);
  await cluster.wait(admin.electLeader('t', 0, 'unclean'));
  expect(await send(80)).toBe(85);
  await restart(1);
  expect([await committed('beyond'), await committed('below')]).toEqual([5, 3]);

  await commit('beyond', 1000);
  await restart(2);
  for (const node of [1, 3]) cluster.kill(node);
  await restart(1, 3);
  expect(await committed('beyond')).toBe(1000);
});

it.each([
  ['before the loss', 20],
  ['while the partition has no leader', 20],
  ['while the partition has no leader', 80],
  ['before the loss, and paused', 80],
])('a consumer that has started %s gets all %i new records', async (when, count) => {
  const { cluster, admin, send, commit, restart } = await start([2, 3], { configs: ONE_COPY });
  await send(5);
  cluster.kill(3);
  await commit('g', await send(45));
  const [client, handled] = [openClient(cluster.client('app'), () => undefined), []];
  const consume = async () => {
    const consumer = await cluster.wait(client.consume('t', ({ offset }) => void handled.push(offset), { group: 'g' }));
    await cluster.run(5000);
    return consumer;
  };
  const early = when.startsWith('before') ? await consume() : null;
  if (when.endsWith('paused')) early.pause();
  await cluster.run(1000);
  cluster.kill(2);
  await restart(3);
  const consumer = early ?? (await consume());
  await cluster.wait(admin.electLeader('t', 0, 'unclean'));
  await send(count);
  consumer.resume();
  await cluster.run(15_000);
  expect(handled).toEqual(Array.from({ length: count }, (_, at) => 5 + at));
});

it('a consumer that has handled the lost records gets the new ones', async () => {
  const { cluster, admin, send, committed, restart } = await start([2, 3], { configs: ONE_COPY });
  await send(5);
  cluster.kill(3);
  await send(45);
  const [client, handled] = [openClient(cluster.client('app'), () => undefined), []];
  await cluster.wait(client.consume('t', ({ offset }) => void handled.push(offset), { group: 'g', from: 'earliest' }));
  await cluster.until(() => handled.length === 50, 20_000, 'the records');
  await cluster.run(1000);
  cluster.kill(2);
  await restart(3);
  await cluster.wait(admin.electLeader('t', 0, 'unclean'));
  await send(20);
  await cluster.run(15_000);
  expect(handled.slice(50)).toEqual(Array.from({ length: 20 }, (_, at) => 5 + at));
  expect(await committed('g')).toBeLessThanOrEqual(25);
});

it('a commit ahead of the log outlasts clean elections, and doctor reports it', async () => {
  const { cluster, send, commit, committed, findings } = await start([2, 3, 4]);
  await send(5);
  await commit('g', 1000);
  cluster.kill(2);
  await send(5);
  expect(await committed('g')).toBe(1000);
  expect(await findings()).toEqual([expect.stringContaining('t-0 ends at 10, and the commit is 1000')]);
});

it.each([
  ['an only replica', [4], ONE_COPY],
  ['a quorum partition', [4, 5], { replication: 'quorum' }],
])('commits follow the loss of every copy of %s', async (_, replicas, configs) => {
  const { cluster, admin, send, commit, committed, restart } = await start(replicas, { configs });
  await commit('g', await send(50));
  for (const node of replicas) cluster.kill(node);
  for (const node of replicas) cluster.machine(node).wipe();
  await restart(...replicas);
  if (cluster.record('t', 0).leader === null) await cluster.wait(admin.electLeader('t', 0, 'unclean'));
  await send(80);
  expect(await committed('g')).toBe(0);
});

it('a recovery lowers the commits of a quorum partition whose survivor was behind', async () => {
  const configs = { replication: 'quorum' };
  const { cluster, send, commit, committed, restart } = await start([3, 4, 2], { configs });
  const kept = await send(5);
  cluster.kill(2);
  await commit('g', await send(45));
  for (const node of [1, 3, 4, 5]) cluster.kill(node);
  await rescueNodes(cluster, [1, 2]);
  await restart(1, 2);
  await send(80);
  // Only the recovery's voters entry lies between.
  expect(await committed('g')).toBe(kept + 1);
});
