/**
 * What ShareFetch and ShareAcknowledge have in common: checks, acknowledgements and the form of the response.
 *
 * An unknown topic id fails only its partition, with UNKNOWN_TOPIC_ID. Kafka fails the whole request.
 */
import { isHalfTopic, shareConfig } from '../../../cluster/metadata/index.ts';
import { errorCode } from '../../../kafka-wire/index.ts';
import type { ShareAcknowledgeRequest } from '../../../kafka-wire/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { invalidAcknowledgements, NOT_LEADER, unlessLate } from '../../../queue/share/index.ts';
import type { AcknowledgementBatch, ShareError } from '../../../queue/share/index.ts';
import type { RequestContext } from '../server/index.ts';
import type { BrokerView } from './broker-view.ts';
import { currentLeader, leaderEndpoints } from './current-leader.ts';
import type { CurrentLeader, NodeEndpoint } from './current-leader.ts';
import { partitionKey, SESSION_PARTITIONS_MAX } from './share-session.ts';
import type { SessionRequest, SharePartitionId, ShareSession } from './share-session.ts';

const ID_LENGTH_MAX = 1000;
/** franz-go closes the connection 5 s after MaxWaitMs. */
const ACKNOWLEDGE_WAIT_MS = 4000;
const NOT_COMMITTED: ShareError = {
  error: 'REQUEST_TIMED_OUT',
  message: 'The acknowledgements are not committed yet. They may still take effect.',
};
const NO_LEADER: CurrentLeader = { leaderId: -1, leaderEpoch: -1 };

export interface ShareCall {
  readonly broker: BrokerView;
  readonly context: RequestContext;
  readonly session: ShareSession;
}

export function invalidRequest(message: string): ShareError {
  return { error: 'INVALID_REQUEST', message };
}

export function errorFields(error: ShareError | null): { errorCode: number; errorMessage: string | null } {
  return { errorCode: error === null ? 0 : errorCode(error.error), errorMessage: error?.message ?? null };
}

/** Checks the request as a whole, before it touches a session. */
export function admitShareRequest(
  { groupId, memberId, shareSessionEpoch, topics }: ShareAcknowledgeRequest,
  { access }: RequestContext,
): SessionRequest | ShareError {
  if (access?.denies('read', 'group', groupId ?? '') === true)
    return { error: 'GROUP_AUTHORIZATION_FAILED', message: null };
  if (!groupId || groupId.length > ID_LENGTH_MAX)
    return invalidRequest(`GroupId must have 1 to ${ID_LENGTH_MAX} characters.`);
  if (!memberId || memberId.length > ID_LENGTH_MAX)
    return invalidRequest(`MemberId must have 1 to ${ID_LENGTH_MAX} characters.`);
  if (topics.reduce((count, { partitions }) => count + partitions.length, 0) > SESSION_PARTITIONS_MAX)
    return invalidRequest(`Topics may name at most ${SESSION_PARTITIONS_MAX} partitions.`);
  return { groupId, memberId, shareSessionEpoch };
}

/** The partition, if this node leads it and the caller may read it. */
export function ledPartition(
  { broker, context, session }: ShareCall,
  { topicId, index }: SharePartitionId,
): Partition | ShareError {
  const topic = broker.image().topicsById.get(topicId);
  if (topic === undefined) return { error: 'UNKNOWN_TOPIC_ID', message: null };
  // A fetch may have been waiting since the group was checked.
  if (context.access?.denies('read', 'group', session.groupId) === true)
    return { error: 'GROUP_AUTHORIZATION_FAILED', message: null };
  if (context.access?.denies('read', 'topic', topic.name) === true || isHalfTopic(topic))
    return { error: 'TOPIC_AUTHORIZATION_FAILED', message: null };
  if (topic.partitions[index] === undefined) return { error: 'UNKNOWN_TOPIC_OR_PARTITION', message: null };
  const partition = broker.partition(topicId, index);
  return partition?.refuseRead(null) === null ? partition : NOT_LEADER;
}

export interface Acknowledged extends SharePartitionId {
  readonly error: ShareError | null;
}

/** Applies the request's acknowledgements at once, and resolves when they are committed. One result per partition that has any. */
export function acknowledgeAll(call: ShareCall, request: ShareAcknowledgeRequest): Promise<readonly Acknowledged[]> {
  const wanted = new Map<string, SharePartitionId & { readonly batches: AcknowledgementBatch[] }>();
  for (const { topicId, partitions } of request.topics) {
    for (const { partitionIndex: index, acknowledgementBatches } of partitions) {
      const key = partitionKey({ topicId, index });
      const batches = (wanted.get(key)?.batches ?? []).concat(acknowledgementBatches);
      if (batches.length > 0) wanted.set(key, { topicId, index, batches });
    }
  }
  const renew = {
    announced: request.isRenewAck,
    enabled: shareConfig(call.broker.image(), call.session.groupId).renewEnabled,
  };
  return Promise.all(
    [...wanted.values()].map(async ({ batches, ...id }) => ({
      ...id,
      error: await (invalidAcknowledgements(batches, renew) ?? acknowledge(call, id, batches)),
    })),
  );
}

async function acknowledge(
  call: ShareCall,
  id: SharePartitionId,
  batches: readonly AcknowledgementBatch[],
): Promise<ShareError | null> {
  const partition = ledPartition(call, id);
  if ('error' in partition) return partition;
  const consumer = call.session.consumer(partitionKey(id));
  if (consumer !== null)
    return unlessLate(call.broker.clock, ACKNOWLEDGE_WAIT_MS, consumer.acknowledge(batches), NOT_COMMITTED);
  return { error: 'INVALID_RECORD_STATE', message: 'The member holds no records of this partition.' };
}

/** One value for all partitions: the shortest. A queue's lock may be longer than the field can hold. */
export function lockTimeout({ broker, session }: ShareCall, ids: readonly SharePartitionId[]): number {
  const locks = ids.flatMap((id) => session.consumer(partitionKey(id))?.lockMs ?? []);
  return locks.length > 0 ? Math.min(...locks, 0x7fff_ffff) : shareConfig(broker.image(), session.groupId).lockMs;
}

/** Groups results by topic, and names the current leader wherever this node is not it (KIP-951). */
export function byTopic<Fields>(
  { broker, context }: ShareCall,
  results: readonly (SharePartitionId & { readonly fields: Fields })[],
): {
  readonly responses: readonly {
    topicId: string;
    partitions: (Fields & { partitionIndex: number; currentLeader: CurrentLeader })[];
  }[];
  readonly nodeEndpoints: readonly NodeEndpoint[];
} {
  const image = broker.image();
  const topics = new Map<string, (Fields & { partitionIndex: number; currentLeader: CurrentLeader })[]>();
  const leaders: CurrentLeader[] = [];
  for (const { topicId, index, fields } of results) {
    const topic = image.topicsById.get(topicId);
    const record =
      topic && context.access?.allows('describe', 'topic', topic.name) !== false ? topic.partitions[index] : undefined;
    const hasMoved = record !== undefined && record.leader !== null && record.leader !== broker.self;
    const leader = hasMoved ? currentLeader(record) : NO_LEADER;
    if (hasMoved) leaders.push(leader);
    const partitions = topics.get(topicId) ?? [];
    partitions.push({ ...fields, partitionIndex: index, currentLeader: leader });
    topics.set(topicId, partitions);
  }
  return {
    responses: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
    nodeEndpoints: leaderEndpoints(image, leaders, context.listener?.name),
  };
}
