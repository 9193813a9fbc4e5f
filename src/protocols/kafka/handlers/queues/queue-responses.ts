/** What the queue handlers share: the subscription that a request names, errors as Kafka codes, and response size. */
import { minInsyncReplicas } from '../../../../cluster/metadata/index.ts';
import { errorCode, messageBytes, QUEUE_LIMITS, ZERO_UUID } from '../../../../kafka-wire/index.ts';
import type { ErrorName } from '../../../../kafka-wire/index.ts';
import type { NodeOperations } from '../../../../queue/operations/index.ts';
import type { NodeHalfMessages } from '../../../../queue/rocketmq/half/index.ts';
import type { RoutingService } from '../../../../queue/routing/index.ts';
import { queueError } from '../../../../queue/service/index.ts';
import type {
  QueueError,
  QueueErrorCode,
  QueueService,
  Settlement,
  Source,
  StoredMessage,
} from '../../../../queue/service/index.ts';
import type { ClientServer } from '../../../../server/index.ts';
import { lacking } from '../../access/rule.ts';
import type { BrokerView } from '../broker-view.ts';

export interface QueueBroker extends Pick<BrokerView, 'clock' | 'image' | 'serving'> {
  readonly queues: QueueService;
  readonly operations: NodeOperations;
  readonly halfMessages: NodeHalfMessages;
  readonly routing: RoutingService;
  readonly sessionMemory: ClientServer['sessions'];
  /** What a response should keep to, as memory is now. */
  readonly responseBytesLeft: () => number;
}

export interface Status {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export const NO_ERROR: Status = { errorCode: 0, errorMessage: null };
/** For a message that the client has not seen or started. */
export const RETURN: Settlement = { kind: 'release', delayMs: 0, uncounted: true };

const ERRORS: Readonly<Record<QueueErrorCode, ErrorName>> = {
  'not-found': 'RESOURCE_NOT_FOUND',
  conflict: 'INVALID_REQUEST',
  invalid: 'INVALID_REQUEST',
  'too-large': 'MESSAGE_TOO_LARGE',
  denied: 'TOPIC_AUTHORIZATION_FAILED',
  stale: 'INVALID_RECORD_STATE',
  full: 'POLICY_VIOLATION',
  unsupported: 'UNSUPPORTED_VERSION',
  unavailable: 'REQUEST_TIMED_OUT',
};

export function sourceOf({ topic, group }: { readonly topic: string; readonly group: string }): Source {
  return group === '' ? { topic } : { topic, group };
}

/** An unknown topic is a retriable error, because this node may not have heard of it yet. */
export function statusOf(broker: QueueBroker, topic: string | null, { code, message, lacks }: QueueError): Status {
  if (lacks !== undefined) return lacking(lacks.operation, lacks.type);
  const stale = code === 'not-found' ? broker.serving.absenceRefusal : null;
  if (stale !== null) return { errorCode: errorCode('LEADER_NOT_AVAILABLE'), errorMessage: stale.message };
  const isUnknown = code === 'not-found' && topic !== null && !broker.image().topicsByName.has(topic);
  return { errorCode: errorCode(isUnknown ? 'UNKNOWN_TOPIC_OR_PARTITION' : ERRORS[code]), errorMessage: message };
}

export function outOfRange(field: string, value: number, least: number, most: number): QueueError | null {
  return value >= least && value <= most
    ? null
    : queueError('invalid', `${field} must be from ${least} to ${most}, got ${value}`);
}

/** How many of `messages` fit into a response. The first always does. */
export function countThatFits(broker: QueueBroker, messages: readonly StoredMessage[], maxBytes: number): number {
  let left = Math.min(maxBytes, QUEUE_LIMITS.bytes, broker.responseBytesLeft());
  const over = messages.findIndex((message) => (left -= messageBytes(message)) < 0);
  return over < 0 ? messages.length : Math.max(1, over);
}

/** Why a poll may be empty although jobs are ready: no acquisition commits. It is no error, since other partitions may be served. */
export function replicaShortage(broker: QueueBroker, name: string): string | null {
  const image = broker.image();
  const topic = image.topicsByName.get(name);
  if (topic === undefined) return null;
  for (const partition of topic.partitions) {
    const { replication, isr, replicas, index } = partition;
    if (replication !== 'isr' || isr.length === replicas.length) continue;
    const required = minInsyncReplicas(image, topic, partition);
    if (isr.length < required)
      return `partition ${index} has fewer in-sync replicas than min.insync.replicas=${required}`;
  }
  return null;
}

/** Zero if there is no such topic. */
export function topicIdOf(broker: QueueBroker, topic: string): string {
  return broker.image().topicsByName.get(topic)?.id ?? ZERO_UUID;
}
