/**
 * The name server's requests, and the administration of topics.
 *
 * A node names itself as the master of the one broker. Clients thus use a node that they could reach a moment ago, and move to
 * another one with their next route request if it fails.
 */
import { millis } from '../../../../../raft/index.ts';
import { queueError } from '../../../../queue/service/index.ts';
import type { Result } from '../../../../queue/service/index.ts';
import { BROKER_NAME, CLUSTER_NAME, DEFAULT_TOPIC, isRetryTopic, REPLY_TOPIC } from '../../names.ts';
import { DEFAULT_QUEUES } from '../../topics.ts';
import type { Broker, Handler } from '../broker.ts';
import { errorResponse, jsonResponse, RESPONSE, SUCCESS } from '../codes.ts';
import type { Response } from '../codes.ts';
import { textOf } from '../json.ts';

const READ_WRITE = 6;
const INHERIT = 1;
/** Longer than an election, and shorter than the clients' timeout of 3 s. */
const CONTROLLER_WAIT_MS = millis(2000);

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

export function responseOf(result: Result): Response {
  return result.kind === 'ok' ? SUCCESS : errorResponse(result);
}

export const route: Handler = async (broker, client, request) => {
  const { node, clock } = broker;
  const name = request.text('topic');
  if (request.fault !== null) return errorResponse(request.fault);
  if (node.metadataLeader === null) await new Promise<void>((done) => void clock.setTimer(CONTROLLER_WAIT_MS, done));
  if (node.metadataLeader === null) {
    // Java clients try another name server only when the connection fails.
    client.link.disconnect();
    return errorResponse(queueError('unavailable', 'this node cannot reach the controller'));
  }
  if (name === REPLY_TOPIC) return routeOf(broker, 1);
  if (name === DEFAULT_TOPIC && node.options.config.autoCreateTopics)
    return routeOf(broker, DEFAULT_QUEUES, READ_WRITE | INHERIT);
  const topic = client.topics.find(name, 'describe');
  if (topic.kind === 'ok') return routeOf(broker, topic.value.partitions.length);
  // A retry topic is created by the first failure. Its consumers wait for that in their pulls.
  if (topic.code === 'not-found' && isRetryTopic(name)) return routeOf(broker, 1);
  return errorResponse(topic);
};

export const clusterInfo: Handler = (broker) =>
  jsonResponse({
    brokerAddrTable: { [BROKER_NAME]: brokerData(broker) },
    clusterAddrTable: { [CLUSTER_NAME]: [BROKER_NAME] },
  });

export const topicList: Handler = (_broker, client) => jsonResponse({ topicList: client.topics.list() });

export const createTopic: Handler = async (_broker, client, request) => {
  const name = request.text('topic');
  const queues = Math.max(request.integer('readQueueNums'), request.integer('writeQueueNums'));
  const perm = request.integer('perm', READ_WRITE);
  if (request.fault !== null) return errorResponse(request.fault);
  if ((perm & READ_WRITE) !== READ_WRITE)
    return {
      code: RESPONSE.notSupported,
      remark: 'Flotilla does not support read-only or write-only topics: use ACLs',
    };
  return responseOf(await client.topics.resize(name, queues));
};

export const deleteTopic: Handler = async (_broker, client, request) => {
  const name = request.text('topic');
  return responseOf(request.fault ?? (await client.topics.delete(name)));
};

/** Routes follow the topics, so there is nothing to delete. */
export const deleteRoute: Handler = () => SUCCESS;

/** Groups need no creation. Consumers send their own retry limit. */
export const createGroup: Handler = (_broker, client, request) => {
  const config = request.json();
  const refusal = request.fault ?? client.topics.deniedGroup(textOf(config['groupName']));
  if (refusal !== null) return errorResponse(refusal);
  return config['consumeEnable'] === false
    ? { code: RESPONSE.notSupported, remark: 'Flotilla does not support consumeEnable=false: use ACLs' }
    : SUCCESS;
};
