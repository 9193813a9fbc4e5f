/** A member of a share group (KIP-932) that takes what the last one left, and leaves one record for the next. */
import { present } from '../../raft/index.ts';
import { findCoordinator, refuseUnlessOk } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import type { User } from '../adapters/index.ts';
import { kafkaClient } from '../lasting/clients.ts';
import { violated } from '../workload/index.ts';
import { DAY_MS } from './site.ts';
import type { Site } from './site.ts';

const ACCEPT = 1;
const LIMITS = { maxWaitMs: 200, minBytes: 1, maxRecords: 10, batchSize: 10, forgottenTopicsData: [] };

/** The group has the name of its topic. Resolves to one member's work; each has an id of its own. */
export async function shareGroup(site: Site, user: User, topic: string): Promise<() => Promise<void>> {
  await site.createTopic(topic, { 'retention.ms': String(40 * DAY_MS) });
  await site.admin.alterConfigs({ kind: 'group', name: topic }, [
    { key: 'share.auto.offset.reset', value: 'earliest' },
  ]);
  const producer = site.connect(user);
  let { offset } = await producer.produce(topic, 'backlog');
  return async () => {
    const client = kafkaClient(user, site.cluster.numbers());
    const member = { groupId: topic, memberId: `member-${site.skippedDays}` };
    const heartbeat = async (memberEpoch: number): Promise<void> => {
      const request = { ...member, memberEpoch, subscribedTopicNames: [topic] };
      const node = await findCoordinator(client, 'group', topic);
      refuseUnlessOk((await client.on(node, API_TABLE.shareGroupHeartbeat.schema, request)).errorCode, 'heartbeat');
    };
    await client.retry(() => heartbeat(0));
    const taken = await client.retry(() => acceptAll(client, member));
    if (taken !== `${offset}-${offset}`) violated('Y3', `a share group had left offset ${offset}, and got ${taken}`);
    await client.retry(() => heartbeat(-1));
    client.close();
    ({ offset } = await producer.produce(topic, 'backlog'));
  };
}

/** Resolves to the ranges of the first fetch that acquires any. It does not close its session. */
async function acceptAll(
  client: KafkaClient,
  member: Readonly<Record<'groupId' | 'memberId', string>>,
): Promise<string> {
  const { id: topicId, partitions } = present(
    (await client.refresh([member.groupId])).topics.get(member.groupId),
    'the topic',
  );
  const leader = present(partitions[0]?.leader, 'the leader');
  let shareSessionEpoch = 0;
  const request = (ranges: readonly Readonly<Record<'firstOffset' | 'lastOffset', number>>[]) => {
    const acknowledgementBatches = ranges.map((range) => ({ ...range, acknowledgeTypes: [ACCEPT] }));
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
    return { ...member, ...LIMITS, topics, shareSessionEpoch: shareSessionEpoch++ };
  };
  for (;;) {
    const fetched = await client.on(leader, API_TABLE.shareFetch.schema, request([]));
    const { errorCode = 0, acquiredRecords = [] } = fetched.responses[0]?.partitions[0] ?? {};
    refuseUnlessOk(fetched.errorCode || errorCode, 'share fetch');
    if (acquiredRecords.length === 0) continue;
    const acked = await client.on(leader, API_TABLE.shareAcknowledge.schema, request(acquiredRecords));
    refuseUnlessOk(acked.errorCode || (acked.responses[0]?.partitions[0]?.errorCode ?? 0), 'acknowledge');
    return acquiredRecords.map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`).join();
  }
}
