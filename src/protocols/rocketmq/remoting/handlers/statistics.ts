/** The offsets and rates of the broker and its topics: `mqadmin clusterList`, `brokerStatus`, `topicStatus` and `statsAll`. */
import type { Topic } from '../../../../cluster/metadata/index.ts';
import type { RecentTraffic } from '../../../../queue/rocketmq/pull/index.ts';
import { ok, queueError } from '../../../../queue/service/index.ts';
import type { Result } from '../../../../queue/service/index.ts';
import { isCreatedOnUse } from '../../names.ts';
import type { Client, Handler } from '../client.ts';
import { jsonResponse, RESPONSE } from '../codes.ts';
import type { Request } from '../request.ts';
import { ADMIN_TIMEOUT_MS, offsetTableResponse, onPartitions } from './admin-support.ts';
import { READ_WRITE } from './routes.ts';

/** Null for a topic that has a route before its first message creates it. */
function describedTopic(client: Client, request: Request, name: string): Result<Topic | null> {
  const topic = request.fault ?? client.topics.find(name, 'describe');
  return topic.kind === 'error' && topic.code === 'not-found' && isCreatedOnUse(name) ? ok(null) : topic;
}

/** In the form of a `BrokerStatsItem`. */
function sumOf(partitions: readonly (RecentTraffic | null)[], window: keyof RecentTraffic) {
  const item = { sum: 0, tps: 0, avgpt: 0 };
  for (const each of partitions) {
    item.sum += each?.[window].count ?? 0;
    item.tps += each?.[window].perSecond ?? 0;
  }
  return item;
}

export const brokerStatus: Handler = async (broker, client) => {
  if (client.access.denies('describe', 'cluster'))
    return queueError('denied', 'not authorized to describe the cluster');
  return jsonResponse({ table: await broker.status.table() });
};

/** Admin tools ask for it to learn whether the topic is a static one. */
export const topicConfig: Handler = (_broker, client, request) => {
  const topicName = request.text('topic');
  const topic = describedTopic(client, request, topicName);
  if (topic.kind === 'error') return topic;
  const queues = topic.value?.partitions.length ?? 1;
  const fixed = { perm: READ_WRITE, topicFilterType: 'SINGLE_TAG', topicSysFlag: 0, order: false, attributes: {} };
  return jsonResponse({ topicName, readQueueNums: queues, writeQueueNums: queues, ...fixed });
};

export const topicStatus: Handler = async ({ logs }, client, request) => {
  const name = request.text('topic');
  const topic = describedTopic(client, request, name);
  if (topic.kind === 'error') return topic;
  if (topic.value === null)
    return offsetTableResponse([
      { topic: name, queueId: 0, value: { minOffset: 0, maxOffset: 0, lastUpdateTimestamp: 0 } },
    ]);
  const whole = { group: null, offset: null };
  const queues = await onPartitions(topic.value, (at) => logs.progress(at, whole, ADMIN_TIMEOUT_MS));
  if (queues.kind === 'error') return queues;
  const stored = await onPartitions(topic.value, (at) => logs.stored(at, null, ADMIN_TIMEOUT_MS));
  if (stored.kind === 'error') return stored;
  const rows = queues.value.map(({ start, end, timestamp }, queueId) => ({
    topic: name,
    queueId,
    value: { minOffset: start, maxOffset: end, lastUpdateTimestamp: timestamp ?? 0 },
  }));
  return offsetTableResponse(rows, { topicPutTps: sumOf(stored.value, 'minute').tps });
};

/** `TOPIC_PUT_NUMS` of a topic, or `GROUP_GET_NUMS` of `topic@group`. */
export const trafficStatistics: Handler = async ({ logs }, client, request) => {
  const [kind, key] = [request.text('statsName'), request.text('statsKey')];
  if (request.fault !== null) return request.fault;
  if (kind !== 'TOPIC_PUT_NUMS' && kind !== 'GROUP_GET_NUMS')
    return {
      code: RESPONSE.notSupported,
      remark: 'Flotilla has only the statistics TOPIC_PUT_NUMS and GROUP_GET_NUMS',
    };
  const [name = '', ...rest] = kind === 'GROUP_GET_NUMS' ? key.split('@') : [key];
  const group = kind === 'GROUP_GET_NUMS' ? rest.join('@') : null;
  const denied = group === null ? null : client.topics.deniedGroup(group, 'describe');
  const topic = denied ?? client.topics.find(name, 'describe');
  if (topic.kind === 'error') return topic;
  const traffic = await onPartitions<RecentTraffic | null>(topic.value, async (at) => {
    if (group === null) return logs.stored(at, null, ADMIN_TIMEOUT_MS);
    const progress = await logs.progress(at, { group, offset: 0 }, ADMIN_TIMEOUT_MS);
    return progress.kind === 'ok' ? ok(progress.value.pulled) : progress;
  });
  if (traffic.kind === 'error') return traffic;
  if (traffic.value.every((each) => each === null))
    return { code: RESPONSE.systemError, remark: `group ${group} has not pulled from the leaders of topic ${name}` };
  return jsonResponse({
    statsMinute: sumOf(traffic.value, 'minute'),
    statsHour: sumOf(traffic.value, 'hour'),
    statsDay: sumOf(traffic.value, 'day'),
  });
};
