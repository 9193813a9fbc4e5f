/** Consumer groups as an administrator sees them: of both protocols, and whatever their members tell each other. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import type { TestCluster } from '../../../chaos/testing.ts';
import { GroupAdmin } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';

async function withTopic(seed: string): Promise<{ cluster: TestCluster; client: KafkaClient; groups: GroupAdmin }> {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual', seed });
  await cluster.createTopic('orders', 2);
  const client = cluster.client();
  return { cluster, client, groups: new GroupAdmin(client) };
}

it('a group of the newer protocol is described', async () => {
  const { cluster, client, groups } = await withTopic('newer group');
  const join = async (): Promise<void> => {
    const node = await groups.coordinator('g');
    const answer = await client.on(node, API_TABLE.consumerGroupHeartbeat.schema, {
      groupId: 'g',
      memberId: 'm',
      memberEpoch: 0,
      rebalanceTimeoutMs: 5000,
      subscribedTopicNames: ['orders'],
      topicPartitions: [],
    });
    expect(answer.errorCode).toBe(0);
  };
  await cluster.until(join());
  expect(await cluster.until(groups.describe('g'))).toMatchObject({
    state: 'Stable',
    members: [{ member: 'm', assignment: [{ topic: 'orders', partitions: [0, 1] }] }],
  });
  await expect(cluster.until(groups.describe('none'))).rejects.toMatchObject({ code: 'GROUP_ID_NOT_FOUND' });
});

it('a group whose assignments only its members can read is described without them', async () => {
  const { cluster, client, groups } = await withTopic('own assignments');
  const join = async (): Promise<void> => {
    const node = await groups.coordinator('g');
    const asked = {
      groupId: 'g',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      protocolType: 'consumer',
      protocols: [{ name: 'own', metadata: Buffer.from('anything') }],
    };
    const { memberId } = await client.on(node, API_TABLE.joinGroup.schema, { ...asked, memberId: '' });
    const { generationId } = await client.on(node, API_TABLE.joinGroup.schema, { ...asked, memberId });
    const assignments = [{ memberId, assignment: Buffer.from('anything') }];
    const sync = { groupId: 'g', generationId, memberId, protocolType: 'consumer', protocolName: 'own', assignments };
    expect((await client.on(node, API_TABLE.syncGroup.schema, sync)).errorCode).toBe(0);
  };
  await cluster.until(join());
  expect(await cluster.until(groups.describe('g'))).toMatchObject({ state: 'Stable', members: [{ assignment: [] }] });
});

/** Three nodes and group `g`, which has committed an offset; and the node that coordinates it. */
async function withGroup(
  seed: string,
): Promise<{ readonly cluster: TestCluster; readonly groups: GroupAdmin; readonly coordinator: number }> {
  const cluster = await startCluster({ nodes: 3, clock: 'virtual', seed });
  await cluster.createTopic('orders', 1);
  const client = cluster.client();
  const groups = new GroupAdmin(client);
  const commit = async (): Promise<number> => {
    const node = await groups.coordinator('g');
    const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: null }];
    const topic = await client.topic('orders');
    const topics = [{ name: 'orders', topicId: topic.id, partitions }];
    const body = { groupId: 'g', generationIdOrMemberEpoch: -1, memberId: '', topics };
    const answer = await client.on(node, API_TABLE.offsetCommit.schema, body);
    expect(answer.topics[0]?.partitions[0]?.errorCode).toBe(0);
    return node;
  };
  return { cluster, groups, coordinator: await cluster.until(commit()) };
}

it('a group is deleted by whoever coordinates it now', async () => {
  const { cluster, groups, coordinator } = await withGroup('moved group');
  cluster.kill(coordinator);
  await cluster.until(groups.delete('g'));
  expect(await cluster.until(groups.offsets('g'))).toEqual([]);
  await expect(cluster.until(groups.delete('g'))).rejects.toMatchObject({ code: 'GROUP_ID_NOT_FOUND' });
});

it('a group is deleted whenever its coordinator dies: before, or between doing it and saying so', async () => {
  for (const delayMs of [0.5, 1, 1.5, 2]) {
    const { cluster, groups, coordinator } = await withGroup('dying coordinator');
    const deleted = groups.delete('g');
    await cluster.pass(delayMs);
    cluster.kill(coordinator);
    await cluster.until(deleted);
    expect(await cluster.until(groups.offsets('g'))).toEqual([]);
  }
});
