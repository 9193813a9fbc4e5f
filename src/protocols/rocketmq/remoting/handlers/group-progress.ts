/** Who consumes what, and how far they are: `mqadmin consumerProgress`, `consumerConnection` and `resetOffsetByTime`. */
import { queueMode } from '../../../../cluster/metadata/index.ts';
import type { Topic } from '../../../../cluster/metadata/index.ts';
import type { GroupDescription } from '../../../../coordinators/pull-groups/index.ts';
import { ok, queueError } from '../../../../queue/service/index.ts';
import type { PartitionRef, Result, Source } from '../../../../queue/service/index.ts';
import { reportIgnored } from '../../ignored.ts';
import { nameOf, topicOf } from '../../names.ts';
import type { Broker } from '../broker.ts';
import type { Handler } from '../client.ts';
import { jsonResponse, RESPONSE } from '../codes.ts';
import type { Outcome } from '../codes.ts';
import { ADMIN_TIMEOUT_MS, offsetTableResponse, onPartitions } from './admin-support.ts';
import type { QueueRow } from './admin-support.ts';

const ROWS_MAX = 16_384;

interface QueueProgress {
  readonly brokerOffset: number;
  readonly consumerOffset: number;
  readonly pullOffset: number;
  readonly lastTimestamp: number;
  readonly perSecond: number;
}

/** By partition. */
function committedIn({ offsets }: GroupDescription, { name }: Topic): ReadonlyMap<number, number> {
  return new Map(offsets.filter(({ topic }) => topic === name).map(({ partition, offset }) => [partition, offset]));
}

function pulls({ offsets, view }: GroupDescription, { name }: Topic): boolean {
  return offsets.some(({ topic }) => topic === name) || view.subscriptions.some(({ topic }) => topicOf(topic) === name);
}

function leases({ subscribed }: GroupDescription, topic: Topic): boolean {
  return queueMode(topic) === 'queue' || subscribed.some(({ id }) => id === topic.id);
}

/** Messages that retention has deleted before the group's first commit are no lag. */
function pullProgress({ logs }: Broker, group: string, described: GroupDescription, topic: Topic) {
  const committed = committedIn(described, topic);
  return onPartitions<QueueProgress>(topic, async (at) => {
    const offset = committed.get(at.partition);
    const progress = await logs.progress(at, { group, offset: offset ?? 0 }, ADMIN_TIMEOUT_MS);
    if (progress.kind === 'error') return progress;
    const { start, end, timestamp, pulled } = progress.value;
    const consumerOffset = offset ?? start;
    const pullOffset = Math.max(consumerOffset, described.view.members.length > 0 ? (pulled?.next ?? 0) : 0);
    const perSecond = pulled?.minute.perSecond ?? 0;
    return ok({ brokerOffset: end, consumerOffset, pullOffset, lastTimestamp: timestamp ?? 0, perSecond });
  });
}

/** Leased messages finish in any order, so the offsets are chosen to make their differences right. */
async function leaseProgress({ node, logs }: Broker, group: string, topic: Topic) {
  const source: Source = queueMode(topic) === 'queue' ? { topic: topic.name } : { topic: topic.name, group };
  const counts = await node.operations.internal.run('counts', source);
  if (counts.kind === 'error') return counts;
  if (counts.value.length !== topic.partitions.length)
    return queueError('unavailable', `group ${group} has not subscribed to all partitions of ${topic.name} yet`);
  return onPartitions<QueueProgress>(topic, async (at) => {
    const extent = await logs.extent(at, null, ADMIN_TIMEOUT_MS);
    if (extent.kind === 'error') return extent;
    const { ready = 0, delayed = 0, acquired = 0 } = counts.value[at.partition]?.counts ?? {};
    const { end } = extent.value;
    const pullOffset = end - ready - delayed;
    return ok({ brokerOffset: end, consumerOffset: pullOffset - acquired, pullOffset, lastTimestamp: 0, perSecond: 0 });
  });
}

export const groupProgress: Handler = async (broker, client, request) => {
  const group = request.text('consumerGroup');
  const named = (request.text('topicList', '') || request.text('topic', '')).split(';').filter((name) => name !== '');
  const described =
    request.fault ??
    client.topics.deniedGroup(group, 'describe') ??
    (await broker.admin.describe(group, ADMIN_TIMEOUT_MS));
  if (described.kind === 'error') return described;
  const { exists, offsets, subscribed } = described.value;
  // With RocketMQ, tools get this code for the group's missing retry topic.
  if (!exists && named.length === 0)
    return broker.node.serving.absenceRefusal ?? queueError('not-found', `group ${group} does not exist`);
  const consumed = [...offsets.map(({ topic }) => topic), ...subscribed.map(({ name }) => name)];
  const visible = consumed
    .flatMap((topic) => nameOf(topic) ?? [])
    .filter((name) => client.topics.allows('describe', name));
  const rows: QueueRow[] = [];
  let consumeTps = 0;
  for (const name of new Set(named.length > 0 ? named : visible)) {
    const topic = client.topics.find(name, 'describe');
    if (topic.kind === 'error' && topic.code === 'not-found') continue;
    if (topic.kind === 'error') return topic;
    if (rows.length + topic.value.partitions.length > ROWS_MAX)
      return queueError('invalid', `the topics have more than ${ROWS_MAX} queues: ask for one topic`);
    const queues = await (leases(described.value, topic.value) && !pulls(described.value, topic.value)
      ? leaseProgress(broker, group, topic.value)
      : pullProgress(broker, group, described.value, topic.value));
    if (queues.kind === 'error') return queues;
    for (const [queueId, { perSecond, ...value }] of queues.value.entries()) {
      rows.push({ topic: name, queueId, value });
      consumeTps += perSecond;
    }
  }
  return offsetTableResponse(rows, { consumeTps });
};

export const groupsOfTopic: Handler = async ({ admin }, client, request) => {
  const alias = request.text('topic');
  const topic = request.fault ?? client.topics.find(alias, 'describe');
  if (topic.kind === 'error' && topic.code !== 'not-found') return topic;
  const groups = await admin.list({ topic: topicOf(alias), alias }, ADMIN_TIMEOUT_MS);
  if (groups.kind === 'error') return groups;
  return jsonResponse({ groupList: groups.value.filter((group) => client.topics.allowsGroup('describe', group)) });
};

export const groupConnections: Handler = async ({ groups }, client, request) => {
  const group = request.text('consumerGroup');
  const view =
    request.fault ?? client.topics.deniedGroup(group, 'describe') ?? (await groups.inspect(group, ADMIN_TIMEOUT_MS));
  if (view.kind === 'error') return view;
  const { clients = [], subscriptions } = view.value;
  if (clients[0] === undefined) return { code: RESPONSE.consumerNotOnline, remark: `group ${group} is not online` };
  const filters = subscriptions
    .filter(({ topic }) => client.topics.allows('describe', topic))
    .sort((left, right) => left.version - right.version)
    .map(({ topic, type, text, version }) => [
      topic,
      { topic, expressionType: type, subString: text, subVersion: version },
    ]);
  const { consumeType, messageModel, consumeFromWhere } = clients[0];
  return jsonResponse({
    connectionSet: clients.map(({ clientId, address, language, version }) => ({
      clientId,
      clientAddr: address,
      language,
      version,
    })),
    subscriptionTable: Object.fromEntries(filters) as object,
    consumeType,
    messageModel,
    consumeFromWhere,
  });
};

/** A negative time is the end, and an offset of -1 is none. */
async function targetOffset({ logs }: Broker, at: PartitionRef, time: number, offset: number): Promise<Result<number>> {
  if (offset === -1 && time >= 0) {
    const found = await logs.atTime(at, time, ADMIN_TIMEOUT_MS);
    return found.kind === 'ok' ? ok(found.value.offset) : found;
  }
  const extent = await logs.extent(at, null, ADMIN_TIMEOUT_MS);
  if (extent.kind === 'error') return extent;
  const { start, end } = extent.value;
  if (offset === -1) return ok(end);
  return offset >= start && offset <= end
    ? ok(offset)
    : queueError('conflict', `offset ${offset} is outside queue ${at.partition}, which has ${start} to ${end}`);
}

function refusedReset(group: string, described: GroupDescription, topic: Topic): Outcome | null {
  if (!described.exists) return { code: RESPONSE.groupNotExist, remark: `group ${group} does not exist` };
  const refused = (remark: string): Outcome => ({ code: RESPONSE.notSupported, remark });
  if (described.view.clients?.some(({ messageModel }) => messageModel === 'BROADCASTING'))
    return refused(`group ${group} consumes by broadcast, so its clients keep their own offsets`);
  return leases(described, topic) && !pulls(described, topic)
    ? refused(`group ${group} leases the messages of this topic and has no offsets: use flotilla queue purge or replay`)
    : null;
}

export const resetOffsets: Handler = async (broker, client, request) => {
  const [group, name, time] = [request.text('group'), request.text('topic'), request.integer('timestamp')];
  const queueId = request.integer('queueId', -1);
  const offset = queueId < 0 ? -1 : request.integer('offset', -1);
  // Tools send `false` with a single queue, whatever their user asked for.
  const mayAdvance = queueId >= 0 || request.text('isForce', 'true') !== 'false';
  const found = request.fault ?? client.topics.deniedGroup(group) ?? client.topics.find(name, 'read');
  if (found.kind === 'error') return found;
  const topic = found.value;
  if (queueId >= topic.partitions.length)
    return queueError('invalid', `queueId is ${queueId}, but the topic has ${topic.partitions.length} queues`);
  const described = await broker.admin.describe(group, ADMIN_TIMEOUT_MS);
  if (described.kind === 'error') return described;
  const refusal = refusedReset(group, described.value, topic);
  if (refusal !== null) return refusal;
  const committed = committedIn(described.value, topic);
  const named = queueId < 0 ? topic.partitions : topic.partitions.slice(queueId, queueId + 1);
  const partitions = named.filter(({ index }) => mayAdvance || committed.has(index));
  const targets = await onPartitions({ ...topic, partitions }, async ({ topicId, partition }) => {
    const target = await targetOffset(broker, { topicId, partition }, time, offset);
    if (target.kind === 'error') return target;
    const most = mayAdvance ? Infinity : (committed.get(partition) ?? Infinity);
    return ok({ group, topic: topic.name, partition, offset: Math.min(target.value, most) });
  });
  if (targets.kind === 'error') return targets;
  const reset = await broker.offsets.reset(group, targets.value);
  if (reset.kind === 'error') return reset;
  client.topics.audit(`reset the offsets of group ${group} in topic ${topic.name}`);
  if (described.value.subscribed.some(({ id }) => id === topic.id))
    reportIgnored(broker.node, 'resetOffset', `the gRPC consumers of group ${group}`, 'they have no offsets');
  return offsetTableResponse(
    targets.value.map((each) => ({ topic: name, queueId: each.partition, value: each.offset })),
  );
};
