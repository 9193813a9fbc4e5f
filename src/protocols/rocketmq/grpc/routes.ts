/**
 * QueryRoute and QueryAssignment. Every node serves every partition, so a topic is one message queue at the endpoints that the client
 * already uses. The node chooses the partitions.
 */
import { BROKER_NAME } from '../names.ts';
import { Code, isRefusal, refusal, SUCCESS, v2 } from './api.ts';
import type { apache, Refusal } from './api.ts';
import type { Client } from './client.ts';

type RouteRequest = apache.rocketmq.v2.QueryRouteRequest;

const { NORMAL, FIFO, DELAY, TRANSACTION, PRIORITY } = v2.MessageType;

function queueOf({ topic = null, endpoints }: RouteRequest): apache.rocketmq.v2.MessageQueue.$Properties | Refusal {
  if (!endpoints?.addresses?.length) return refusal(Code.ILLEGAL_ACCESS_POINT, 'endpoints must have an address');
  return {
    topic,
    id: 0,
    permission: v2.Permission.READ_WRITE,
    broker: { name: BROKER_NAME, id: 0, endpoints },
    acceptMessageTypes: [NORMAL, FIFO, DELAY, TRANSACTION, PRIORITY],
  };
}

export async function queryRoute(
  client: Client,
  request: RouteRequest,
): Promise<apache.rocketmq.v2.QueryRouteResponse.$Properties | Refusal> {
  const queue = queueOf(request);
  if (isRefusal(queue)) return queue;
  const topic = await client.routedTopic(request.topic);
  return isRefusal(topic) ? topic : { status: SUCCESS, messageQueues: [queue] };
}

export function queryAssignment(
  client: Client,
  request: apache.rocketmq.v2.QueryAssignmentRequest,
): apache.rocketmq.v2.QueryAssignmentResponse.$Properties | Refusal {
  const topic = client.deniedGroup(request.group) ?? client.topic(request.topic, 'read');
  if (isRefusal(topic)) return topic;
  const messageQueue = queueOf(request);
  return isRefusal(messageQueue) ? messageQueue : { status: SUCCESS, assignments: [{ messageQueue }] };
}
