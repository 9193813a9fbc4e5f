/**
 * OffsetCommit: from request to response, all versions; and the parts of it that TxnOffsetCommit shares.
 *
 * One request is one batch in the log: all of its partitions that are well-formed and have memory, or none. One that a later commit
 * has overtaken succeeds without being stored (commit-arrivals.ts).
 *
 * A request with more than 1 MiB of metadata in total is stored, where Kafka returns UNKNOWN_SERVER_ERROR.
 */
import type { BatchTransaction, KeyValueRecord } from '../../log/index.ts';
import { ERROR_CODES, isFar } from '../../../kafka-wire/index.ts';
import type { OffsetCommitRequest, OffsetCommitResponse } from '../../../kafka-wire/index.ts';
import { admitOffsets } from './commit-admission.ts';
import type { CommitAdmission } from './commit-admission.ts';
import { arrivalKey } from './commit-arrivals.ts';
import type { CommittedOffset } from '../coordinator-record.ts';
import { offsetRecord } from '../coordinator-record.ts';
import type { CoordinatorPartition } from '../coordinator-partition.ts';
import type { GroupCoordinator, GroupRequestContext } from '../group-coordinator.ts';
import { isRocketMqOffset, ROCKETMQ_MARK } from './offset-expiry.ts';
import { offsetsWithoutMemory } from './offset-growth.ts';

/** Versions that name topics by id. */
const TOPIC_ID_VERSION = 10;
const NO_MEMORY = ERROR_CODES.INVALID_COMMIT_OFFSET_SIZE.code;

type CommitTopic = OffsetCommitRequest['topics'][number];
type CommitPartition = CommitTopic['partitions'][number];

/** Error of one partition by itself, or 0. */
export function partitionError(
  coordinator: GroupCoordinator,
  topic: CommitTopic,
  asked: CommitPartition,
  byId: boolean,
): number {
  const resolved = coordinator.resolveTopic(topic.name, topic.topicId, byId);
  if (resolved === null) return (byId ? ERROR_CODES.UNKNOWN_TOPIC_ID : ERROR_CODES.UNKNOWN_TOPIC_OR_PARTITION).code;
  if (asked.partitionIndex < 0 || asked.partitionIndex >= resolved.partitions)
    return ERROR_CODES.UNKNOWN_TOPIC_OR_PARTITION.code;
  // It would not be stored as it was sent.
  if (isFar(asked.committedOffset)) return ERROR_CODES.INVALID_COMMIT_OFFSET_SIZE.code;
  const length = asked.committedMetadata?.length ?? 0;
  return length > coordinator.options.settings.offsetMetadataLengthMax ? ERROR_CODES.OFFSET_METADATA_TOO_LARGE.code : 0;
}

interface OffsetRecord {
  readonly topic: string;
  readonly index: number;
  readonly metadata: string;
  readonly record: KeyValueRecord;
}

/** By {@link arrivalKey}. */
function commitRecords(
  coordinator: GroupCoordinator,
  partition: CoordinatorPartition,
  request: OffsetCommitRequest,
  byId: boolean,
): Map<string, OffsetRecord> {
  const { codec } = partition.options;
  const committedAt = partition.options.clock.wallNow();
  const wanted = request.retentionTimeMs >= 0 ? committedAt + request.retentionTimeMs : null;
  const expiresAt = wanted === null ? null : Math.min(wanted, Number.MAX_SAFE_INTEGER);
  // Of a partition that is named twice the last offset counts.
  const records = new Map<string, OffsetRecord>();
  for (const topic of request.topics) {
    const resolved = coordinator.resolveTopic(topic.name, topic.topicId, byId);
    for (const asked of topic.partitions) {
      if (resolved === null || partitionError(coordinator, topic, asked, byId) !== 0) continue;
      // A RocketMQ group stays one when an operator's tool moves it.
      const keepsMark =
        request.memberId === '' &&
        isRocketMqOffset(partition.image.offset(request.groupId, resolved.name, asked.partitionIndex));
      const value: CommittedOffset = {
        offset: asked.committedOffset,
        leaderTerm: asked.committedLeaderEpoch < 0 ? null : asked.committedLeaderEpoch,
        metadata: asked.committedMetadata || (keepsMark ? ROCKETMQ_MARK : ''),
        committedAt,
        expiresAt,
        topicId: resolved.id,
        lossTerm: coordinator.lossTermOf(resolved.id, asked.partitionIndex),
      };
      const record = offsetRecord(codec, request.groupId, resolved.name, asked.partitionIndex, value);
      const [name, index] = [resolved.name, asked.partitionIndex];
      records.set(arrivalKey(request.groupId, name, index), { topic: name, index, metadata: value.metadata, record });
    }
  }
  return records;
}

/** Removes the offsets that later commits have overtaken. 0, or a retriable error if it is unknown which commit counts. */
function dropSuperseded(
  { arrivals, image }: CoordinatorPartition,
  groupId: string,
  offsets: Map<string, OffsetRecord>,
  receivedAt: number,
): number {
  if (!arrivals.canOrder(receivedAt)) return ERROR_CODES.COORDINATOR_LOAD_IN_PROGRESS.code;
  for (const [key, { topic, index }] of offsets) {
    if (!arrivals.isSuperseded(key, receivedAt)) continue;
    // The later commit's transaction may still abort.
    if (image.pending.has(groupId, topic, index)) return ERROR_CODES.COORDINATOR_LOAD_IN_PROGRESS.code;
    offsets.delete(key);
  }
  return 0;
}

/** Resolves once the offsets are committed, or those that have overtaken them. */
function store(
  partition: CoordinatorPartition,
  groupId: string,
  offsets: Map<string, OffsetRecord>,
  transaction: BatchTransaction | null,
  receivedAt: number,
): Promise<number> {
  return new Promise((resolve) => {
    // A transaction's offsets belong to its output, and its coordinator fences a late one.
    const error = transaction === null ? dropSuperseded(partition, groupId, offsets, receivedAt) : 0;
    if (error !== 0) return resolve(error);
    if (offsets.size === 0) return partition.writer.whenCommitted(resolve);
    const records = Array.from(offsets.values(), ({ record }) => record);
    const refused = partition.writer.append(records, resolve, transaction);
    if (refused !== 0) return resolve(refused);
    for (const key of offsets.keys()) partition.arrivals.note(key, receivedAt);
  });
}

/** Of those partitions that can be committed at all: may this member? 0, or the error for the whole request, as in Kafka. */
function memberError(
  coordinator: GroupCoordinator,
  admission: CommitAdmission,
  request: OffsetCommitRequest,
  byId: boolean,
): number {
  if (admission.kind === 'refused') return admission.error;
  for (const topic of request.topics) {
    const resolved = coordinator.resolveTopic(topic.name, topic.topicId, byId);
    for (const asked of topic.partitions) {
      if (resolved === null || partitionError(coordinator, topic, asked, byId) !== 0) continue;
      const error = admission.partitionError(resolved.id, asked.partitionIndex);
      if (error !== 0) return error;
    }
  }
  return 0;
}

/**
 * Appends the offsets that the member may commit. Makes a group that only stores offsets.
 * Offsets that lack memory fail the request, unless there is an `onNoMemory`: they are then reported to it and left out.
 */
export function appendOffsets(
  coordinator: GroupCoordinator,
  partition: CoordinatorPartition,
  request: OffsetCommitRequest,
  version: number,
  transaction: BatchTransaction | null,
  receivedAt: number = partition.options.clock.now(),
  onNoMemory?: (key: string) => void,
): Promise<number> {
  const { groupId, generationIdOrMemberEpoch: generation, memberId, groupInstanceId: instanceId } = request;
  const transactional = transaction !== null;
  const byId = !transactional && version >= TOPIC_ID_VERSION;
  const age = (partition.group(groupId) ?? partition.consumers.group(groupId)) === null ? 'new' : 'existing';
  const admission = admitOffsets(partition, { groupId, generation, memberId, instanceId, version, transactional });
  let error = memberError(coordinator, admission, request, byId);
  const group = partition.group(groupId);
  const offsets = error === 0 ? commitRecords(coordinator, partition, request, byId) : null;
  for (const key of offsets === null ? [] : offsetsWithoutMemory(partition, groupId, offsets, age)) {
    offsets?.delete(key);
    if (onNoMemory === undefined) error = NO_MEMORY;
    else onNoMemory(key);
  }
  const settled =
    error !== 0 || offsets === null || offsets.size === 0
      ? Promise.resolve(error)
      : store(partition, groupId, offsets, transaction, receivedAt);
  // A group that was made for this commit does not outlive its refusal.
  if (group !== null) partition.forgetUnused(group);
  return settled;
}

/** The answer: a partition's own error goes before that of the group. */
export async function offsetCommit(
  coordinator: GroupCoordinator,
  request: OffsetCommitRequest,
  context: GroupRequestContext,
): Promise<OffsetCommitResponse> {
  const byId = context.version >= TOPIC_ID_VERSION;
  const found = coordinator.find(request.groupId, true);
  // What is wrong with a partition by itself is told by the metadata of the moment at which the request came.
  const errors = request.topics.map((topic) =>
    topic.partitions.map((asked) => partitionError(coordinator, topic, asked, byId)),
  );
  const leftOut = new Set<string>();
  const isLeftOut = ({ name, topicId }: CommitTopic, index: number): boolean =>
    leftOut.has(arrivalKey(request.groupId, coordinator.resolveTopic(name, topicId, byId)?.name ?? name, index));
  const groupError =
    found.kind === 'refused'
      ? found.error
      : await appendOffsets(coordinator, found.partition, request, context.version, null, context.receivedAt, (key) =>
          leftOut.add(key),
        );
  return {
    topics: request.topics.map((topic, at) => ({
      name: topic.name,
      topicId: topic.topicId,
      partitions: topic.partitions.map(({ partitionIndex }, index) => {
        const own = leftOut.size > 0 && isLeftOut(topic, partitionIndex) ? NO_MEMORY : (errors[at]?.[index] ?? 0);
        return { partitionIndex, errorCode: own !== 0 ? own : groupError };
      }),
    })),
  };
}
