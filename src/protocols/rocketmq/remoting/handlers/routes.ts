/**
 * The name server's requests, and the administration of topics.
 *
 * A node names itself as the master of the one broker. Clients thus use a node that they could reach a moment ago, and move to
 * another one with their next route request if it fails.
 */
import { sleep } from '../../../../platform/ports/index.ts';
import { queueError } from '../../../../queue/service/index.ts';
import { reportIgnored } from '../../ignored.ts';
import { BROKER_NAME, CLUSTER_NAME, DEFAULT_TOPIC, isCreatedOnUse, REPLY_TOPIC, retryTopicOf } from '../../names.ts';
import { DEFAULT_QUEUES } from '../../topics.ts';
import type { Broker } from '../broker.ts';
import type { Handler } from '../client.ts';
import { jsonResponse, RESPONSE, SUCCESS } from '../codes.ts';
import type { Response } from '../codes.ts';
import type { Request } from '../request.ts';
import { RESPONSE_BYTES } from './admin-support.ts';
import { allGroups } from './group-configs.ts';

export const READ_WRITE = 6;
const INHERIT = 1;
/** Longer than an election, and shorter than the clients' timeout of 3 s. */
const CONTROLLER_WAIT_MS = 2000;
const GROUPS_WAIT_MS = 2000;

function brokerData({ address }: Broker): object {
  return { brokerAddrs: { 0: address }, brokerName: BROKER_NAME, cluster: CLUSTER_NAME };
}

function routeOf(broker: Broker, queues: number, perm = READ_WRITE): Response {
  return jsonResponse({
    brokerDatas: [brokerData(broker)],
    filterServerTable: {},
    queueDatas: [{ brokerName: BROKER_NAME, perm, readQueueNums: queues, topicSysFlag: 0, writeQueueNums: queues }],
  });
}

export const route: Handler = async (broker, client, request) => {
  const { node, clock } = broker;
  const name = request.text('topic');
  if (request.fault !== null) return request.fault;
  if (node.metadataLeader === null) await sleep(clock, CONTROLLER_WAIT_MS);
  // A node that does not vote remembers the last controller when it is cut off.
  if (node.metadataLeader === null || node.serving.state === 'isolated') {
    // Java clients try another name server only when the connection fails.
    client.connection.close({ kind: 'shutdown', message: 'this node cannot reach the controller' });
    return queueError('unavailable', 'this node cannot reach the controller');
  }
  if (name === REPLY_TOPIC) return routeOf(broker, 1);
  if (name === DEFAULT_TOPIC && node.options.config.autoCreateTopics)
    return routeOf(broker, DEFAULT_QUEUES, READ_WRITE | INHERIT);
  const topic = client.topics.find(name, 'describe');
  if (topic.kind === 'ok') return routeOf(broker, topic.value.partitions.length);
  if ((topic.code === 'not-found' || topic.code === 'unavailable') && isCreatedOnUse(name)) return routeOf(broker, 1);
  return topic;
};

export const clusterInfo: Handler = (broker) =>
  jsonResponse({
    brokerAddrTable: { [BROKER_NAME]: brokerData(broker) },
    clusterAddrTable: { [CLUSTER_NAME]: [BROKER_NAME] },
  });

/** Tools find the groups by their retry topics, so those are listed before they exist. */
export const topicList: Handler = async (broker, client) => {
  const groups = await broker.turns.run(client, RESPONSE_BYTES, () => allGroups(broker, GROUPS_WAIT_MS));
  if (groups.kind === 'error')
    broker.log.log('warn', 'RocketMQ topic list may lack retry topics', { reason: groups.message });
  const retryTopics = (groups.kind === 'ok' ? groups.value : [])
    .filter((group) => client.topics.allowsGroup('describe', group))
    .map(retryTopicOf)
    .filter((name) => client.topics.allows('describe', name));
  return jsonResponse({ topicList: [...new Set([...client.topics.list(), ...retryTopics])].sort() });
};

/** The attribute values that describe every topic, and what happens instead with any other. */
const ATTRIBUTES: ReadonlyMap<string, readonly [value: string, effect: string]> = new Map([
  ['message.type', ['MIXED', 'the topic accepts messages of every type']],
  ['queue.type', ['SimpleCQ', 'batches are stored as single messages']],
  ['cleanup.policy', ['DELETE', 'the topic is not compacted']],
  ['reserve.time', ['-1', "the topic's retention.ms applies"]],
]);

function ignoredTopicFields(request: Request): (readonly [field: string, effect: string])[] {
  const ignored: (readonly [string, string])[] = [];
  const [read, write] = [request.integer('readQueueNums'), request.integer('writeQueueNums')];
  if (read !== write)
    ignored.push([read < write ? 'readQueueNums' : 'writeQueueNums', 'all queues are read and written']);
  if (request.text('topicFilterType', 'SINGLE_TAG') !== 'SINGLE_TAG')
    ignored.push(['topicFilterType', 'a message has one tag']);
  if (request.text('topicSysFlag', '0') !== '0') ignored.push(['topicSysFlag', 'there are no units']);
  if (request.integer('perm', READ_WRITE) !== READ_WRITE) ignored.push(['perm', 'the topic is no template for others']);
  // `+name=value` sets an attribute and `-name` removes one.
  for (const [, name = '', given] of request.text('attributes', '').matchAll(/(?:^|,)\+([^=,]+)=([^,]*)/g)) {
    const [value, effect = 'it has no effect'] = ATTRIBUTES.get(name) ?? [];
    if (given !== value) ignored.push([name, effect]);
  }
  return ignored;
}

export const createTopic: Handler = async ({ node }, client, request) => {
  const name = request.text('topic');
  const queues = Math.max(request.integer('readQueueNums'), request.integer('writeQueueNums'));
  const perm = request.integer('perm', READ_WRITE);
  if (request.fault !== null) return request.fault;
  if ((perm & READ_WRITE) !== READ_WRITE)
    return {
      code: RESPONSE.notSupported,
      remark: 'Flotilla does not support read-only or write-only topics: use ACLs',
    };
  const resized = await client.topics.resize(name, queues);
  if (resized.kind === 'ok')
    for (const [field, effect] of ignoredTopicFields(request)) reportIgnored(node, field, `topic ${name}`, effect);
  return resized;
};

export const deleteTopic: Handler = async (_broker, client, request) => {
  const name = request.text('topic');
  return request.fault ?? (await client.topics.delete(name));
};

/** Routes follow the topics, and the key-value store is always empty, so there is nothing to delete. */
export const deleteFromNameServer: Handler = () => SUCCESS;
