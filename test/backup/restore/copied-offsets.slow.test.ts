/** A RocketMQ offset from below feature level 5 has no mark. Its copy in another cluster must not expire either. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { TestCluster } from '../../../chaos/testing.ts';
import { AdminClient, ClientError, GroupMembership } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { MirrorRig, Side } from '../../mirror/mirror-rig.ts';
import { Backup } from '../../rigs/restore-rig.ts';
import { recordUpgradeTime } from '../../rigs/upgrade-time.ts';

const GROUPS = ['rocket', 'classic', 'modern', 'epoch', 'noted', 'late'];

const shape = (protocol = 'rocketmq') => ({
  nodes: 1,
  settings: [`protocols=${protocol}`, 'offsets.topic.num.partitions=1'],
});

function commit({ cluster, client }: Side, groupId: string, committedLeaderEpoch = -1): Promise<unknown> {
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '', committedLeaderEpoch }];
  const topics = [{ name: 't', topicId: cluster.image().topicsByName.get('t').id, partitions }];
  return cluster.wait(client.any(API_TABLE.offsetCommit.schema, { groupId, memberId: '', topics }));
}

async function joinAndLeave({ cluster }: Side, group: string): Promise<void> {
  const member = new GroupMembership(cluster.client(group), group, 't');
  await cluster.wait(member.join());
  await cluster.wait(member.leave());
}

async function sideOf(cluster: SimCluster): Promise<Side> {
  await cluster.startAll();
  return new Side(cluster, cluster.client('operator'));
}

async function start(target = shape(), protocols = 'rocketmq'): Promise<MirrorRig> {
  const source = await sideOf(new SimCluster({ seed: 1, ...shape(protocols) }));
  const rig = new MirrorRig(source, await sideOf(source.cluster.neighbor('target', target)));
  await source.topic('t');
  await source.write('t', ['a', 'b']);
  await source.commit('noted', 't', 1);
  await commit(source, 'rocket');
  await joinAndLeave(source, 'classic');
  const member = { groupId: 'modern', memberId: 'm', rebalanceTimeoutMs: 1000, subscribedTopicNames: ['t'] };
  for (const memberEpoch of [0, -1]) {
    const request = { ...member, memberEpoch, topicPartitions: [] };
    await rig.wait(source.client.any(API_TABLE.consumerGroupHeartbeat.schema, request));
  }
  for (const group of ['classic', 'modern']) await commit(source, group);
  await commit(source, 'epoch', 0);
  await recordUpgradeTime(source.cluster);
  return rig;
}

async function groupsOf(side: Side): Promise<readonly string[]> {
  const found: string[] = [];
  for (const group of GROUPS) if ((await side.committed(group)).length > 0) found.push(group);
  return found;
}

const COPIES = {
  restore: async ({ source, target }: MirrorRig) => (await Backup.of(source)).restore(target),
  mirror: (rig: MirrorRig) => rig.create().then(() => rig.promote()),
};

it.each(['restore', 'mirror'])('after a %s, only the RocketMQ group outlasts a week', async (kind) => {
  const rig = await start();
  await COPIES[kind](rig);
  expect(await groupsOf(rig.target)).toEqual(GROUPS.slice(0, -1));
  await new TestCluster(rig.target.cluster).advanceTime('8d');
  expect(await groupsOf(rig.target)).toEqual(['rocket']);
});

it('a restore keeps what the upgraded source would, though the target does not serve RocketMQ yet', async () => {
  const rig = await start(shape('stomp'), 'all');
  const { cluster } = rig.source;
  await new TestCluster(cluster).advanceTime('2h');
  await commit(rig.source, 'late');
  await COPIES.restore(rig);
  expect(await groupsOf(rig.target)).toEqual(GROUPS);
  await new TestCluster(rig.target.cluster).advanceTime('8d');
  expect(await groupsOf(rig.target)).toEqual(['rocket']);
});

it('a mirror does not rewrite a marked offset in every pass once Kafka consumers have joined its group', async () => {
  const rig = await start();
  await rig.create();
  await rig.until(({ commitsCopiedAt }) => commitsCopiedAt !== null);
  await rig.run(3000);
  const stored = () =>
    rig.target.cluster.node(1).node.coordinators.groups.partitions()[0].image.offset('rocket', 't', 0);
  const before = stored();
  await joinAndLeave(rig.source, 'rocket');
  await rig.run(3000);
  expect(stored()).toEqual({ ...before, metadata: 'rocketmq' });
});

it('a mirror keeps the RocketMQ group, though the target does not serve RocketMQ yet', async () => {
  const rig = await start(shape('stomp'));
  await COPIES.mirror(rig);
  await new TestCluster(rig.target.cluster).advanceTime('8d');
  expect(await groupsOf(rig.target)).toEqual(['rocket']);
});

it.each([
  ['serves no RocketMQ', null, 't@1 '],
  ['hides its settings', 'CLUSTER_AUTHORIZATION_FAILED', 't@1 rocketmq'],
])('a mirror copies a bare offset from a source that %s', async (_, code, copied) => {
  const source = await sideOf(new SimCluster({ seed: 1, ...shape('stomp') }));
  const rig = new MirrorRig(source, await sideOf(source.cluster.neighbor('target', shape('stomp'))));
  await source.topic('t');
  await source.write('t', ['a', 'b']);
  await source.commit('noted', 't', 1);
  await commit(source, 'late');
  const { describeConfigs } = AdminClient.prototype;
  const spy = vi.spyOn(AdminClient.prototype, 'describeConfigs').mockImplementation(function (name, options) {
    if (code === null || name.kind !== 'broker') return describeConfigs.call(this, name, options);
    return Promise.reject(new ClientError('refused', 'denied', { code }));
  });
  onTestFinished(() => spy.mockRestore());
  await COPIES.mirror(rig);
  expect(await rig.target.committed('late')).toEqual([copied]);
});
