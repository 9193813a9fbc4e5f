/** Heartbeats, the members of a consumer group, and the queue locks of orderly consumers. */
import type { MemberDetails, Subscription } from '../../../../coordinators/pull-groups/index.ts';
import { queueError } from '../../../../queue/service/index.ts';
import type { QueueError } from '../../../../queue/service/index.ts';
import { reportIgnored } from '../../ignored.ts';
import { invalidGroup, invalidTopic, isRetryTopic, topicOf } from '../../names.ts';
import { halfTopicOf } from '../../topics.ts';
import type { Broker } from '../broker.ts';
import type { Client, Handler } from '../client.ts';
import { jsonResponse, REQUEST, RESPONSE, SUCCESS } from '../codes.ts';
import { isObject, objectsOf, textOf } from '../json.ts';
import type { JsonObject } from '../json.ts';
import type { Request } from '../request.ts';
import { EVERYTHING } from '../subscription.ts';

const GROUPS_MAX = 1000;
const CLIENT_ID_LENGTH_MAX = 255;

function invalidClientId(id: string): QueueError | null {
  const isValid = id !== '' && id.length <= CLIENT_ID_LENGTH_MAX;
  return isValid ? null : queueError('invalid', `the client id must have 1 to ${CLIENT_ID_LENGTH_MAX} characters`);
}

function subscriptionOf(data: JsonObject): Subscription {
  const version = data['subVersion'];
  return {
    topic: textOf(data['topic']),
    type: textOf(data['expressionType']) || EVERYTHING.type,
    text: textOf(data['subString']),
    version: typeof version === 'number' ? version : 0,
  };
}

/** Admin tools fail on a name that they do not know, so anything else becomes the first choice. */
function choiceOf(value: unknown, first: string, ...others: readonly string[]): string {
  const given = textOf(value).toUpperCase();
  return others.find((choice) => choice === given) ?? first;
}

function detailsOf(client: Client, { language, version }: Request, clientId: string, data: JsonObject): MemberDetails {
  const starts = ['CONSUME_FROM_FIRST_OFFSET', 'CONSUME_FROM_TIMESTAMP'];
  return {
    clientId,
    address: client.connection.remote,
    language,
    version: Math.max(0, version),
    consumeType: choiceOf(data['consumeType'], 'CONSUME_PASSIVELY', 'CONSUME_ACTIVELY'),
    messageModel: choiceOf(data['messageModel'], 'CLUSTERING', 'BROADCASTING'),
    consumeFromWhere: choiceOf(data['consumeFromWhere'], 'CONSUME_FROM_LAST_OFFSET', ...starts),
  };
}

function joinConsumer(broker: Broker, client: Client, details: MemberDetails, data: JsonObject): QueueError | null {
  const { clientId } = details;
  const group = textOf(data['groupName']);
  const denied = client.topics.deniedGroup(group);
  if (denied !== null) return denied;
  const known = client.consumerIds.get(group);
  if (known === undefined && client.consumerIds.size >= GROUPS_MAX)
    return queueError('invalid', `a connection can be in at most ${GROUPS_MAX} consumer groups`);
  if (known !== undefined && known !== clientId) client.leave(group);
  if (data['unitMode'] === true) reportIgnored(broker.node, 'unitMode', `group ${group}`, 'there are no units');
  // Other members fall back on these filters.
  const subscriptions = objectsOf(data['subscriptionDataSet'])
    .map(subscriptionOf)
    .filter(({ topic }) => client.topics.allows('read', topic));
  const refusal = broker.groups.join(group, details, client, subscriptions);
  if (refusal === null) client.consumerIds.set(group, clientId);
  return refusal;
}

/** One heartbeat covers all groups of a process, so a refused group does not keep out the others. */
export const heartbeat: Handler = (broker, client, request) => {
  const data = request.json();
  const clientId = textOf(data['clientID']);
  const invalid = request.fault ?? invalidClientId(clientId);
  if (invalid !== null) return invalid;
  client.connection.clientName = clientId;
  for (const producer of objectsOf(data['producerDataSet'])) {
    const group = textOf(producer['groupName']);
    // A group that has never sent a half message costs nothing.
    if (invalidGroup(group) === null && halfTopicOf(broker.node, group) !== undefined)
      broker.checkBacks.join(group, client);
  }
  const [refusal] = objectsOf(data['consumerDataSet']).flatMap(
    (each) => joinConsumer(broker, client, detailsOf(client, request, clientId, each), each) ?? [],
  );
  return refusal === undefined ? SUCCESS : refusal;
};

export const unregister: Handler = async (broker, client, request) => {
  broker.checkBacks.leave(client, [request.text('producerGroup', '')]);
  const group = request.text('consumerGroup', '');
  if (!client.consumerIds.has(group)) return SUCCESS;
  // The next owners of its queues must find its last offsets.
  await broker.offsets.flush(group);
  client.leave(group);
  client.positions.forget(group);
  return SUCCESS;
};

export const consumerList: Handler = async (broker, client, request) => {
  const group = request.text('consumerGroup');
  const view = request.fault ?? client.topics.deniedGroup(group, 'describe') ?? (await broker.groups.describe(group));
  if (view.kind === 'error') return view;
  const { members } = view.value;
  return members.length === 0
    ? { code: RESPONSE.systemError, remark: `no consumer for this group, ${group}` }
    : jsonResponse({ consumerIdList: members });
};

/** A retry topic has its queue before the first failure creates it. */
function hasQueue({ node }: Broker, name: string, queueId: number): boolean {
  const queues = node.image().topicsByName.get(topicOf(name))?.partitions.length ?? (isRetryTopic(name) ? 1 : 0);
  return queueId >= 0 && queueId < queues;
}

/** Only queues that exist and that the client may read are granted, or it could use up the group's locks. */
export const lockQueues: Handler = async (broker, client, request) => {
  const data = request.json();
  const [group, clientId] = [textOf(data['consumerGroup']), textOf(data['clientId'])];
  const refusal = request.fault ?? invalidClientId(clientId) ?? client.topics.deniedGroup(group);
  if (refusal !== null) return refusal;
  const kind = request.code === REQUEST.lock ? 'lock' : 'unlock';
  const asked = new Map<string, JsonObject>();
  for (const { topic, brokerName, queueId } of objectsOf(data['mqSet'])) {
    if (invalidTopic(textOf(topic)) !== null || !Number.isInteger(queueId))
      return queueError('invalid', 'each entry of mqSet needs a valid topic and queueId');
    const [name, index] = [textOf(topic), Number(queueId)];
    if (client.topics.allows('read', name) && (kind === 'unlock' || hasQueue(broker, name, index)))
      asked.set(`${name}/${index}`, { brokerName: textOf(brokerName), queueId, topic });
  }
  if (kind === 'unlock') await broker.offsets.flush(group);
  const granted = await broker.groups.lock(group, client, { kind, clientId, queues: [...asked.keys()] });
  if (granted.kind === 'error') return granted;
  return kind === 'lock' ? jsonResponse({ lockOKMQSet: granted.value.map((queue) => asked.get(queue)) }) : SUCCESS;
};

export const checkFilter: Handler = (broker, _client, request) => {
  const data = request.json()['subscriptionData'];
  if (request.fault !== null) return request.fault;
  const filter = broker.filters.compile(isObject(data) ? subscriptionOf(data) : EVERYTHING);
  return typeof filter === 'string' ? { code: RESPONSE.subscriptionParseFailed, remark: filter } : SUCCESS;
};
