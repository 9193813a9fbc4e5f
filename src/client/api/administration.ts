/** Lists, describes and deletes topics and queues, and reads a group's lag, with the calls that the CLI uses. */
import { API_TABLE } from '../../kafka-wire/index.ts';
import { AdminClient } from '../admin-client.ts';
import { ClientError } from '../client-error.ts';
import type { KnownTopic } from '../cluster-metadata.ts';
import { GroupAdmin } from '../group-admin.ts';
import { groupLag } from '../group-lag.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { resultOrNull } from '../leader-requests.ts';
import type { TopicPartition } from '../leader-requests.ts';
import { listOffsets } from '../log-offsets.ts';
import { QueueAdmin } from '../queue/queue-admin.ts';
import type { QueueDescription } from '../queue/queue-admin.ts';
import type { GroupLag, PartitionInfo, QueueInfo, QueueListing, TopicInfo, TopicListing } from './admin-types.ts';
import { text } from './arguments.ts';

/** Time for a deletion to reach every node. */
const PROPAGATION_MS = 1000;
const POLL_MS = { first: 1, max: 20 };

/** A handler for `catch` that turns these refusals into null. */
const nullIf =
  (...codes: readonly ClientError['code'][]) =>
  (error: unknown): null => {
    if (error instanceof ClientError && codes.includes(error.code)) return null;
    throw error;
  };

/** The controller knows of every change that has been confirmed, which another node may not yet. */
async function currentTopics(
  kafka: KafkaClient,
  names: readonly string[] | null,
): Promise<ReadonlyMap<string, KnownTopic>> {
  return (await kafka.retry(() => kafka.refresh(names, { asksController: true }))).topics;
}

async function findTopic(kafka: KafkaClient, name: string): Promise<KnownTopic | null> {
  return (await currentTopics(kafka, [text('name', name)])).get(name) ?? null;
}

export async function listTopics(kafka: KafkaClient): Promise<TopicListing[]> {
  return [...(await currentTopics(kafka, null)).values()]
    .flatMap(({ name, internal, partitions }) => (internal ? [] : { name, partitions: partitions.length }))
    .sort((left, right) => (left.name < right.name ? -1 : 1));
}

async function tierOffsets(
  kafka: KafkaClient,
  places: readonly TopicPartition[],
): Promise<(place: TopicPartition) => NonNullable<PartitionInfo['tier']>> {
  const [local, pending] = await Promise.all([
    listOffsets(kafka, places, 'earliest-local'),
    listOffsets(kafka, places, 'pending-upload'),
  ]);
  const known = (offset = -1): number | null => (offset < 0 ? null : offset);
  return (place) => ({
    localStartOffset: known(resultOrNull(local, place)?.offset),
    tieredEndOffset: known(resultOrNull(pending, place)?.offset),
  });
}

export async function describeTopic(kafka: KafkaClient, name: string): Promise<TopicInfo | null> {
  const topic = await findTopic(kafka, name);
  if (topic === null) return null;
  const configs = await kafka
    .retry(() => new AdminClient(kafka).describeConfigs({ kind: 'topic', name }))
    .catch(nullIf('TOPIC_AUTHORIZATION_FAILED'));
  const places = topic.partitions.map(({ index }) => ({ topic: name, partition: index }));
  const isTiered = configs?.some(({ key, value }) => key === 'remote.storage.enable' && value === 'true') === true;
  const [starts, ends, tierOf] = await Promise.all([
    listOffsets(kafka, places, 'earliest'),
    listOffsets(kafka, places, 'latest'),
    isTiered ? tierOffsets(kafka, places) : null,
  ]);
  return {
    name,
    partitions: topic.partitions.map(({ index: partition, leader, replicas, isr }) => ({
      partition,
      leader,
      replicas: [...replicas],
      inSyncReplicas: [...isr],
      startOffset: resultOrNull(starts, { topic: name, partition })?.offset ?? null,
      endOffset: resultOrNull(ends, { topic: name, partition })?.offset ?? null,
      ...(tierOf && { tier: tierOf({ topic: name, partition }) }),
    })),
    config:
      configs &&
      Object.fromEntries(configs.flatMap(({ key, value, source }) => (source === 'topic' ? [[key, value ?? '']] : []))),
  };
}

/** Otherwise a node that lags behind could tell a following `createTopic` or `queue` that the topic exists. */
async function untilForgotten(kafka: KafkaClient, { name, id }: KnownTopic): Promise<void> {
  const deadline = kafka.ports.clock.now() + PROPAGATION_MS;
  const poll = async (node: number): Promise<void> => {
    for (let pauseMs = POLL_MS.first; kafka.ports.clock.now() < deadline; pauseMs *= 2) {
      const { topics } = await kafka.on(node, API_TABLE.metadata.schema, {
        topics: [{ name }],
        allowAutoTopicCreation: false,
      });
      if (topics[0]?.topicId !== id) return;
      await kafka.sleep(Math.min(pauseMs, POLL_MS.max));
    }
  };
  // The deletion holds whether or not a node responds.
  await Promise.race([Promise.allSettled([...kafka.metadata.brokers.keys()].map(poll)), kafka.sleep(PROPAGATION_MS)]);
}

/** By id, so that a retry cannot delete a successor with the same name. */
async function remove(kafka: KafkaClient, topic: KnownTopic | null): Promise<boolean> {
  if (topic === null) return false;
  await kafka.retry(async () => {
    const isGone =
      (await new AdminClient(kafka).deleteTopic(topic.name, topic.id).catch(nullIf('UNKNOWN_TOPIC_ID'))) === null;
    if (isGone && (await findTopic(kafka, topic.name))?.id === topic.id)
      throw new ClientError('timeout', `delete topic ${topic.name}: the node does not know it yet`);
  });
  await untilForgotten(kafka, topic);
  return true;
}

export async function deleteTopic(kafka: KafkaClient, name: string): Promise<boolean> {
  const topic = await findTopic(kafka, name);
  if (topic?.internal === true)
    throw new ClientError('refused', `${name} is an internal topic, which the cluster needs`, {
      code: 'INVALID_REQUEST',
    });
  return remove(kafka, topic);
}

async function requireQueue(kafka: KafkaClient, name: string, counts: boolean): Promise<QueueDescription> {
  const queue = await new QueueAdmin(kafka).describe(name, { counts });
  if (queue.mode === 'queue' || queue.mode === 'subscriptions') return queue;
  throw new ClientError('refused', `${name} is a plain topic, not a queue`, { code: 'INVALID_REQUEST' });
}

export async function deleteQueue(kafka: KafkaClient, name: string): Promise<boolean> {
  const topic = await findTopic(kafka, name);
  if (topic !== null) await requireQueue(kafka, name, false);
  return remove(kafka, topic);
}

function listing({ name, mode, partitions }: QueueDescription): QueueListing {
  return { name, kind: mode === 'queue' ? 'queue' : 'fanout', partitions };
}

export async function listQueues(kafka: KafkaClient): Promise<QueueListing[]> {
  return (await new QueueAdmin(kafka).list({ counts: false, asksController: true })).map(listing);
}

export async function describeQueue(kafka: KafkaClient, name: string): Promise<QueueInfo | null> {
  if ((await findTopic(kafka, name)) === null) return null;
  const queue = await requireQueue(kafka, name, true);
  const subscriptions = queue.subscriptions.map(
    ({ group, ready, delayed, acquired, buried, waiting, consumers, oldestAgeMs }) => ({
      group,
      ready,
      delayed,
      acquired,
      buried,
      waiting,
      consumers,
      oldestAge: oldestAgeMs,
    }),
  );
  return { ...listing(queue), config: queue.configs, subscriptions };
}

export async function lagOf(kafka: KafkaClient, name: string): Promise<GroupLag | null> {
  const admin = new GroupAdmin(kafka);
  const group = await kafka.retry(() => admin.describe(text('group', name))).catch(nullIf('GROUP_ID_NOT_FOUND'));
  if (group === null) return null;
  const rows = await kafka.retry(() => groupLag(kafka, group, { seconds: false }));
  // The coordinator names no topics during a rebalance, and a new group has no commits that would.
  const isJoining = rows.length === 0 && group.state.endsWith('Rebalance');
  return {
    lag: rows.reduce<number | null>(
      (sum, { lag }) => (sum === null || lag === null ? null : sum + lag),
      isJoining ? null : 0,
    ),
    members: group.members.length,
    partitions: rows.map(({ topic, partition, offset, end, lag }) => ({
      topic,
      partition,
      offset,
      endOffset: end,
      lag,
    })),
  };
}
