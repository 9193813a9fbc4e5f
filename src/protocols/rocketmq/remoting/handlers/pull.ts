/** Pulls, and the requests for the offsets of message queues and consumer groups. */
import type { Topic } from '../../../../cluster/metadata/index.ts';
import type { ResetCursor } from '../../../../coordinators/pull-groups/index.ts';
import type { Pulled } from '../../../../queue/rocketmq/pull/index.ts';
import { ok, queueError } from '../../../../queue/service/index.ts';
import type { PartitionRef, QueueError, Result } from '../../../../queue/service/index.ts';
import type { Operation } from '../../../../security/index.ts';
import { isCreatedOnUse, topicOf } from '../../names.ts';
import type { Broker } from '../broker.ts';
import type { Client, Handler } from '../client.ts';
import { REQUEST, RESPONSE, SUCCESS } from '../codes.ts';
import type { Response } from '../codes.ts';
import type { Pull } from '../log-format.ts';
import { topicNumberOf } from '../message-id.ts';
import type { Request } from '../request.ts';
import { EVERYTHING } from '../subscription.ts';
import type { Expression } from '../subscription.ts';

const PULL_FLAG = { commit: 1, suspend: 2, subscription: 4, classFilter: 8 } as const;
const MESSAGES_MAX = 1024;
const BYTES_MAX = 1 << 20;
/** Clients give up after 30 s. */
const WAIT_MAX_MS = 20_000;
const FAILOVER_MS = 8000;
/** Of one call to the leader for all pulls that wait at the same offset. */
const SHARED_WAIT_MS = 5000;
/** RocketMQ starts a new group at offset 0 while that is still in the page cache. This stands in for the page cache. */
const YOUNG_QUEUE_BYTES = 1 << 30;

const STATUS = {
  found: [RESPONSE.success, 'FOUND'],
  'no-new': [RESPONSE.noNewMessage, 'OFFSET_OVERFLOW_ONE'],
  'no-match': [RESPONSE.noMatchedMessage, 'NO_MATCHED_MESSAGE'],
  moved: [RESPONSE.offsetMoved, 'the offset is outside the message queue'],
} as const;

interface MessageQueue extends PartitionRef {
  readonly topic: Topic;
}

/**
 * Null for a retry or trace topic that no message has created yet. Reports the request's fault, so read the other fields first.
 *
 * @param offset the client's position. At 0 it loses nothing if a stale node takes the topic for empty.
 */
function queueOf(client: Client, request: Request, operation: Operation, offset?: number): Result<MessageQueue | null> {
  const [name, partition] = [request.text('topic'), request.integer('queueId')];
  const topic = request.fault ?? client.topics.findLog(name, operation);
  if (topic.kind === 'error') {
    const isEmpty = topic.code === 'not-found' || (topic.code === 'unavailable' && offset === 0);
    return isEmpty && isCreatedOnUse(name) ? ok(null) : topic;
  }
  const { id, partitions } = topic.value;
  return partitions[partition] === undefined
    ? queueError('invalid', `queueId is ${partition}, but the topic has ${partitions.length} queues`)
    : ok({ topic: topic.value, topicId: id, partition });
}

const targetOf = ({ topicId, partition }: MessageQueue): PartitionRef => ({ topicId, partition });
const clamp = (value: number, least: number, most: number): number => Math.max(least, Math.min(value, most));
const numberResponse = (name: string, value: number): Response => ({ ...SUCCESS, fields: { [name]: String(value) } });

function pullResponse({ status, next, start, end, body }: Pulled): Response {
  const [code, remark] = STATUS[status];
  const offsets = { nextBeginOffset: String(next), minOffset: String(start), maxOffset: String(end) };
  return { code, remark, fields: { ...offsets, suggestWhichBrokerId: '0' }, ...(body !== null && { body }) };
}

/** Null if no heartbeat has brought the client's filter yet. */
async function expressionOf(broker: Broker, client: Client, request: Request): Promise<Expression | null> {
  const [group, topic] = [request.text('consumerGroup'), request.text('topic')];
  const type = request.text('expressionType', '') || EVERYTHING.type;
  if (request.integer('sysFlag') & PULL_FLAG.subscription) return { type, text: request.text('subscription', '') };
  const version = Number(request.text('subVersion', '0'));
  const local = broker.groups.subscription(group, topic, client);
  if (local !== undefined && local.version >= version) return { type: local.type, text: local.text };
  // The client may have moved here since its last heartbeat.
  const view = await broker.groups.describe(group);
  const known = view.kind === 'ok' ? view.value.subscriptions : [];
  const found = known.find((each) => each.topic === topic && each.version >= version);
  if (found !== undefined) return { type: found.type, text: found.text };
  // Clients check tags themselves, but the Go client calls every filter TAG.
  return request.text('expressionType', '') === EVERYTHING.type && !request.isFromGo ? EVERYTHING : null;
}

export const pull: Handler = async (broker, client, request) => {
  const [group, name] = [request.text('consumerGroup'), request.text('topic')];
  const [offset, flags] = [request.integer('queueOffset'), request.integer('sysFlag')];
  const max = clamp(request.integer('maxMsgNums'), 1, MESSAGES_MAX);
  const bytesMax = clamp(request.integer('maxMsgBytes', 0) || BYTES_MAX, 1, BYTES_MAX);
  const committed = flags & PULL_FLAG.commit ? request.integer('commitOffset') : -1;
  let waitMs = flags & PULL_FLAG.suspend ? clamp(request.integer('suspendTimeoutMillis'), 0, WAIT_MAX_MS) : 0;
  const permitted = (): Result<MessageQueue | null> =>
    request.fault ?? client.topics.deniedGroup(group) ?? queueOf(client, request, 'read', offset);
  let queue = permitted();
  if (queue.kind === 'ok' && queue.value === null && offset === 0 && waitMs > 0) {
    await client.park(
      name,
      () => broker.node.untilApplied((image) => image.topicsByName.has(topicOf(name)), SHARED_WAIT_MS),
      waitMs,
    );
    queue = permitted();
    waitMs = 0;
  }
  if (queue.kind === 'error') return queue;
  if (queue.value === null)
    return pullResponse({ status: offset === 0 ? 'no-new' : 'moved', next: 0, start: 0, end: 0, count: 0, body: null });
  if (flags & PULL_FLAG.classFilter)
    return { code: RESPONSE.notSupported, remark: 'Flotilla does not support class filters' };
  const { topic, partition } = queue.value;
  const isStale = client.positions.isStale({ group, topic, partition });
  const position = client.positions.update({ group, topic, partition });
  if (isStale && offset > 0) return pullResponse({ status: 'moved', next: 0, start: 0, end: 0, count: 0, body: null });
  const { cursor } = position;
  cursor.onPull(offset);
  if (committed >= 0 && !isStale)
    broker.offsets.note({ group, topic: topic.name, partition, offset: committed }, topic.id, cursor);
  position.committed = committed >= 0 ? committed : (position.committed ?? offset);
  position.next = offset;
  const expression = await expressionOf(broker, client, request);
  if (expression === null)
    return { code: RESPONSE.subscriptionNotExist, remark: 'no heartbeat has brought the subscription yet' };
  const filter = broker.filters.compile(expression);
  if (typeof filter === 'string') return { code: RESPONSE.subscriptionParseFailed, remark: filter };
  const envelope = { topic: name, topicNumber: topicNumberOf(topic), storeHost: broker.storeHost };
  const asked = { group, envelope, expression, offset, max, bytesMax, waitMs };
  const pulled = await pullUntil(broker, client, targetOf(queue.value), asked, cursor, () => {
    const now = permitted();
    return now.kind === 'error' ? now : null;
  });
  if (pulled.kind === 'error') return pulled;
  const resetTo = cursor.redirect();
  if (resetTo !== null) {
    position.next = position.committed = resetTo;
    const moved = pullResponse({ ...pulled.value, status: 'moved', next: resetTo, body: null });
    return { ...moved, remark: 'OFFSET_RESET' };
  }
  position.next = pulled.value.next;
  cursor.cover(position.next);
  client.connection.countDelivered(pulled.value.count);
  broker.status.pulled.add(broker.clock.wallNow(), pulled.value.count);
  return pullResponse(pulled.value);
};

/** Waits without reading, and reads only with room for the response, because one message can wake thousands of pulls. */
async function pullUntil(
  { logs, turns, clock }: Broker,
  client: Client,
  target: PartitionRef,
  request: Pull,
  cursor: ResetCursor,
  denied: () => QueueError | null,
): Promise<Result<Pulled>> {
  const deadline = clock.now() + request.waitMs;
  let hasSkipped = false;
  for (let from = request.offset; ;) {
    const offset = from;
    const poll = async (): Promise<boolean> => {
      const waited = await logs.pull(
        target,
        { ...request, offset, max: 0, waitMs: SHARED_WAIT_MS },
        SHARED_WAIT_MS + FAILOVER_MS / 2,
      );
      return waited.kind === 'ok'
        ? waited.value.status !== 'no-new' || waited.value.next !== offset
        : waited.code !== 'unavailable';
    };
    if (!cursor.isDue)
      await client.park(`${target.topicId}/${target.partition}/${offset}`, poll, deadline - clock.now());
    const read =
      denied() ??
      (await turns.run(client, BYTES_MAX, () => logs.pull(target, { ...request, offset, waitMs: 0 }, FAILOVER_MS)));
    const pulled = read.kind === 'error' ? read : (denied() ?? read);
    if (pulled.kind === 'error') return pulled;
    const { status, next, end } = pulled.value;
    if (cursor.isDue || status === 'found' || status === 'moved' || (status === 'no-match' && next < end))
      return pulled;
    hasSkipped ||= status === 'no-match';
    if (clock.now() >= deadline) return hasSkipped ? ok({ ...pulled.value, status: 'no-match' }) : pulled;
    from = next;
  }
}

export const queryOffset: Handler = async (broker, client, request) => {
  const group = request.text('consumerGroup');
  const queue = request.fault ?? client.topics.deniedGroup(group, 'describe') ?? queueOf(client, request, 'describe');
  if (queue.kind === 'error') return queue;
  if (queue.value === null) return numberResponse('offset', 0);
  const { topic, partition } = queue.value;
  const { cursor } = client.positions.update({ group, topic, partition });
  const committed = await broker.offsets.committed({ group, topic: topic.name, partition }, cursor);
  if (committed.kind === 'error') return committed;
  if (committed.value !== null) return numberResponse('offset', committed.value);
  const extent = await broker.logs.extent(targetOf(queue.value), null);
  if (extent.kind === 'error') return extent;
  const isYoung = extent.value.start === 0 && extent.value.bytes < YOUNG_QUEUE_BYTES;
  return isYoung && request.text('setZeroIfNotFound', '') !== 'false'
    ? numberResponse('offset', 0)
    : { code: RESPONSE.queryNotFound, remark: 'the group has no committed offset for this queue' };
};

export const updateOffset: Handler = async (broker, client, request) => {
  const [group, offset] = [request.text('consumerGroup'), request.integer('commitOffset')];
  const queue = request.fault ?? client.topics.deniedGroup(group) ?? queueOf(client, request, 'read', offset);
  if (queue.kind === 'error') return queue;
  if (queue.value === null || offset < 0) return SUCCESS;
  const { topic, partition } = queue.value;
  if (offset > 0 && client.positions.isStale({ group, topic, partition }))
    return queueError('conflict', 'commitOffset belongs to a deleted topic of this name: pull again first');
  const isStale = client.positions.isStale({ group, topic, partition });
  const position = isStale ? null : client.positions.update({ group, topic, partition });
  if (position !== null) position.committed = offset;
  broker.offsets.note({ group, topic: topic.name, partition, offset }, topic.id, position?.cursor ?? null);
  const flushed = await broker.offsets.flush(group);
  // RocketMQ reports success too, and `mqadmin` relies on it.
  const isIgnored = flushed.kind === 'ok' && position?.cursor.isBehind === true;
  return isIgnored
    ? { ...SUCCESS, remark: 'the offset has been reset: commits count again after the next pull' }
    : flushed;
};

export const queueBound: Handler = async (broker, client, request) => {
  const queue = queueOf(client, request, 'describe');
  if (queue.kind === 'error') return queue;
  const extent =
    queue.value === null ? ok({ start: 0, end: 0 }) : await broker.logs.extent(targetOf(queue.value), null);
  if (extent.kind === 'error') return extent;
  return numberResponse('offset', request.code === REQUEST.minOffset ? extent.value.start : extent.value.end);
};

/** The first offset at or after a time, the last one at or before it, or the time of the first message. */
export const searchByTime: Handler = async (broker, client, request) => {
  const isEarliest = request.code === REQUEST.earliestStoreTime;
  const past = request.text('boundaryType', '').toLowerCase() === 'upper' ? 1 : 0;
  const time = isEarliest ? 0 : request.integer('timestamp') + past;
  const queue = queueOf(client, request, 'describe');
  if (queue.kind === 'error') return queue;
  const found =
    queue.value === null ? ok({ offset: 0, timestamp: -1 }) : await broker.logs.atTime(targetOf(queue.value), time);
  if (found.kind === 'error') return found;
  const { offset, timestamp } = found.value;
  return isEarliest ? numberResponse('timestamp', timestamp) : numberResponse('offset', Math.max(0, offset - past));
};
