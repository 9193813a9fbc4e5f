/** A share consumer that fails every poll which has one bad record in it. The other records must get through before their limit. */
import { findCoordinator, refuseUnlessOk } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { acquiredRecords } from '../../checkers/index.ts';
import { compose, createTopic, track } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { connectNatively, failureOf, orClientError } from './clients.ts';

const [ACCEPT, RELEASE] = [1, 2];
const GROUP = 'poisoned';
const IDLE_POLLS_MAX = 3;

async function join(kafka: KafkaClient, topic: string, memberId: string): Promise<void> {
  const node = await findCoordinator(kafka, 'group', GROUP);
  const request = { groupId: GROUP, memberId, memberEpoch: 0, subscribedTopicNames: [topic] };
  refuseUnlessOk((await kafka.on(node, API_TABLE.shareGroupHeartbeat.schema, request)).errorCode, 'heartbeat');
}

/** It runs while the cluster is healthy, because a fault may use up any number of attempts. */
export async function poisonShareGroup(context: ScenarioContext): Promise<void> {
  const { ledger, stage } = context;
  const [topic, user] = [`${context.name}-shared`, context.user('sharer')];
  await stage.admin.alterConfigs({ kind: 'group', name: GROUP }, [
    { key: 'share.auto.offset.reset', value: 'earliest' },
  ]);
  await createTopic(context, topic);
  const queue = ledger.queue(topic, { topic: null });
  const { client, kafka } = connectNatively(context, user);
  const plan = { topic, everyMs: 0, next: () => ({ to: [queue], bytes: 0 }) };
  const good = Array.from({ length: user.pick(2, 9, 30) }, () =>
    compose(context, user, plan, { withoutHeaders: true }),
  );
  const poisonAt = user.random.below(good.length);
  const produce = (value: Buffer | string) => orClientError(client.produce(topic, value)).then(failureOf);
  await Promise.all(
    good.flatMap((each, index) => [
      ...(index === poisonAt ? [produce('poison')] : []),
      track([each], produce(each.message.body)),
    ]),
  );
  await kafka.retry(() => join(kafka, topic, user.name));
  const { id: topicId, partitions } = await kafka.topic(topic);
  const consumer = queue.consumer(user.name);
  const limits = { maxWaitMs: 200, minBytes: 1, maxRecords: 500, batchSize: 500, shareAcquireMode: user.pick(0, 1) };
  let acknowledgementBatches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = [];
  for (let shareSessionEpoch = 0, idle = 0; idle < IDLE_POLLS_MAX; shareSessionEpoch += 1) {
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
    const session = { groupId: GROUP, memberId: user.name, shareSessionEpoch, isRenewAck: false };
    const request = { ...session, ...limits, topics, forgottenTopicsData: [] };
    const response = await kafka.on(partitions[0]?.leader ?? 1, API_TABLE.shareFetch.schema, request);
    refuseUnlessOk(response.errorCode, 'share fetch');
    if (good.every(({ message }) => queue.isAcked(message))) break;
    const result = response.responses[0]?.partitions[0];
    const records = acquiredRecords(Buffer.concat([result?.records ?? []].flat()), result?.acquiredRecords ?? []);
    const bodies = records.map(({ value }) => Buffer.from(value ?? [])).filter((body) => body.toString() !== 'poison');
    const hasFailed = bodies.length < records.length;
    for (const body of bodies) consumer.received(body)?.settle(hasFailed ? 'requeue' : 'ack');
    acknowledgementBatches = records.map(({ offset }) => ({
      firstOffset: offset,
      lastOffset: offset,
      acknowledgeTypes: [hasFailed ? RELEASE : ACCEPT],
    }));
    idle = records.length === 0 ? idle + 1 : 0;
  }
  consumer.close();
  kafka.close();
}
