/** Writes a consumer's positions into a queue transaction, as TxnOffsetCommit does: the group's coordinator fences a former member. */
import { ERROR_CODES, errorName } from '../kafka-wire/index.ts';
import type { ErrorName } from '../kafka-wire/index.ts';
import { ok, queueError } from '../queue/service/index.ts';
import type { PositionPort, PositionRequest, Result, Router } from '../queue/service/index.ts';
import { OFFSETS_TOPIC, txnOffsetCommit } from './groups/index.ts';
import type { GroupCoordinator } from './groups/index.ts';

/** The last version in which the partition has joined the transaction beforehand. */
const CONTEXT = { version: 4, clientId: null, clientHost: '' };
const ENDED: readonly ErrorName[] = ['INVALID_PRODUCER_EPOCH', 'INVALID_PRODUCER_ID_MAPPING', 'TRANSACTION_ABORTABLE'];
const NOT_A_MEMBER: readonly ErrorName[] = ['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'GROUP_ID_NOT_FOUND'];

async function prepare(groups: GroupCoordinator, request: PositionRequest): Promise<Result<'ok' | 'fenced'>> {
  const { transactionalId, producer, position } = request;
  const { group, memberId, generation, topic, topicId, partition, offset } = position;
  const committedMetadata = position.metadata || null;
  const row = { partitionIndex: partition, committedOffset: offset, committedLeaderEpoch: -1, committedMetadata };
  const response = await txnOffsetCommit(
    groups,
    {
      transactionalId,
      producerId: producer.id,
      producerEpoch: producer.epoch,
      groupId: group,
      generationId: generation,
      memberId,
      groupInstanceId: null,
      topics: [{ name: topic, partitions: [row] }],
    },
    CONTEXT,
  );
  // The request names the topic, so only this check keeps the position out of a successor with the same name.
  if (groups.resolveTopic(topic, topicId, true) === null) return queueError('stale', `topic ${topic} has been deleted`);
  const code = response.topics[0]?.partitions[0]?.errorCode;
  if (code === 0) return ok('ok');
  const name = errorName(code ?? -1) ?? 'UNKNOWN_SERVER_ERROR';
  if (ENDED.includes(name)) return ok('fenced');
  if (NOT_A_MEMBER.includes(name))
    return queueError('stale', `the consumer no longer owns ${topic}-${partition} in group ${group}`);
  const isTransient = ERROR_CODES[name].retriable && name !== 'UNKNOWN_TOPIC_OR_PARTITION';
  return queueError(
    isTransient ? 'unavailable' : 'invalid',
    `the coordinator of group ${group} responded with ${name}`,
  );
}

export function servePositions(router: Router, groups: GroupCoordinator): PositionPort {
  return {
    prepare: router.define('commit-position', (_partition, request: PositionRequest) => prepare(groups, request)),
    participantOf(group) {
      const [index, topic] = [groups.partitionOf(group), router.context.image().topicsByName.get(OFFSETS_TOPIC)];
      return index === null || topic === undefined ? null : { topicId: topic.id, topic: OFFSETS_TOPIC, index };
    },
  };
}
