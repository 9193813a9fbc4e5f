/**
 * DescribeShareGroupOffsets, AlterShareGroupOffsets, DeleteShareGroupOffsets and the deletion of a share group.
 *
 * On a plain topic the group's state record is its position. On a topic with its own subscriptions the record only marks that the
 * group uses the partition, and the leader holds the position.
 */
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import { ZERO_UUID } from '../../../kafka-wire/index.ts';
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponse,
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponse,
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponse,
  ManagedSharePartition,
  ShareProgress,
} from '../../../kafka-wire/index.ts';
import type { GroupCoordinator } from '../group-coordinator.ts';
import { stateKey } from './share-groups.ts';
import type { ShareGroup } from './share-groups.ts';
import { askLeaders } from './share-leaders.ts';
import { failure, findOrReserveShareGroup, findShareGroup, refuseNewStates, SUCCESS } from './share-lookup.ts';
import type { Failure, FoundShareGroup } from './share-lookup.ts';
import type { PartitionKey, ShareRecord } from './share-record.ts';
import { NOT_STARTED, UNCLAIMED } from './share-state.ts';

type WantedGroup = DescribeShareGroupOffsetsRequest['groups'][number];
type DescribedGroup = DescribeShareGroupOffsetsResponse['groups'][number];

interface Position {
  readonly startOffset: number;
  readonly lag: number;
}

const NO_POSITION: Position = { startOffset: -1, lag: -1 };
const GROUP_NOT_FOUND = failure('GROUP_ID_NOT_FOUND').errorCode;
const NOT_EMPTY = failure('NON_EMPTY_GROUP', 'The group has members. Stop them first.');
const UNKNOWN_PARTITION = failure('UNKNOWN_TOPIC_OR_PARTITION', 'The topic or partition does not exist.');

export async function describeShareGroupOffsets(
  coordinator: GroupCoordinator,
  request: DescribeShareGroupOffsetsRequest,
): Promise<DescribeShareGroupOffsetsResponse> {
  const groups: DescribedGroup[] = [];
  for (const wanted of request.groups) groups.push(await describeOffsets(coordinator, wanted));
  return { groups };
}

async function describeOffsets(coordinator: GroupCoordinator, wanted: WantedGroup): Promise<DescribedGroup> {
  const { groupId } = wanted;
  const found = findShareGroup(coordinator, groupId);
  if ('errorCode' in found && found.errorCode !== GROUP_NOT_FOUND) return { ...found, groupId, topics: [] };
  const states: ShareGroup['states'] = new Map('errorCode' in found ? [] : found.group.states);
  const error = 'errorCode' in found ? 0 : await found.partition.shares.commit(groupId, []);
  if (error !== 0) return { ...failure(error), groupId, topics: [] };
  const leaderOf = await askLeaders(coordinator.options, groupId, 'describe', [...states.values()]);
  const topics = (wanted.topics ?? usedTopics(coordinator, states.values())).map(({ topicName, partitions }) => {
    const topic = coordinator.options.image().topicsByName.get(topicName);
    const topicId = topic?.id ?? ZERO_UUID;
    const described = partitions.map((partition) => {
      const state = states.get(stateKey({ topicId, partition }));
      const position = topic && state ? positionOf(topic, state.value.progress, leaderOf(state)) : NO_POSITION;
      const leaderEpoch = position.startOffset < 0 ? 0 : (state?.value.leaderTerm ?? 0);
      return { partitionIndex: partition, leaderEpoch, ...position, ...SUCCESS };
    });
    return { topicName, topicId, partitions: described };
  });
  return { ...SUCCESS, groupId, topics };
}

function usedTopics(coordinator: GroupCoordinator, keys: Iterable<PartitionKey>): NonNullable<WantedGroup['topics']> {
  const byName = new Map<string, number[]>();
  for (const { topicId, partition } of keys) {
    const name = coordinator.options.image().topicsById.get(topicId)?.name;
    if (name === undefined) continue;
    const partitions = byName.get(name) ?? [];
    partitions.push(partition);
    byName.set(name, partitions);
  }
  return [...byName].map(([topicName, list]) => ({ topicName, partitions: list.toSorted((a, b) => a - b) }));
}

/** The lowest unfinished offset and the number of unfinished offsets. The lag is -1 while the leader is unknown. */
function positionOf(topic: Topic, { end, unfinished }: ShareProgress, leader: ManagedSharePartition): Position {
  if (queueMode(topic) !== null) return { startOffset: leader.startOffset, lag: leader.lag };
  if (end < 0) return NO_POSITION;
  const { logStart, highWatermark } = leader;
  const startOffset = Math.max(unfinished[0]?.first ?? end, logStart);
  if (leader.errorCode !== 0) return { startOffset, lag: -1 };
  const open = unfinished.reduce(
    (sum, run) => sum + Math.max(0, Math.min(run.count, run.first + run.count - logStart)),
    0,
  );
  return { startOffset, lag: open + Math.max(0, highWatermark - Math.max(end, logStart)) };
}

/** Creates the group if it does not exist, so that its start can be set before the first member joins. */
export async function alterShareGroupOffsets(
  coordinator: GroupCoordinator,
  { groupId, topics }: AlterShareGroupOffsetsRequest,
): Promise<AlterShareGroupOffsetsResponse> {
  const found = findOrReserveShareGroup(coordinator, groupId);
  if ('errorCode' in found) return { ...found, responses: [] };
  const { group, partition: led } = found;
  if (group !== null && group.members.size > 0) return { ...NOT_EMPTY, responses: [] };
  const { topicsByName } = coordinator.options.image();
  const items = topics.map(({ topicName, partitions }) => {
    const topic = topicsByName.get(topicName);
    const topicId = topic?.id ?? ZERO_UUID;
    const resets = partitions.map(({ partitionIndex: partition, startOffset }) => {
      return { topicId, partition, startOffset, refusal: refuseReset(topic, partition, startOffset) };
    });
    return { topicName, topicId, resets, atLeader: topic !== undefined && queueMode(topic) !== null };
  });
  const accepted = (list: typeof items) => list.flatMap(({ resets }) => resets.filter(({ refusal }) => !refusal));
  const full = refuseNewStates(found, groupId, accepted(items));
  if (full !== null) return { ...full, responses: [] };
  const records = accepted(items).map((reset) => resetRecord(group, reset, reset.startOffset));
  const creation = group === null && records.length > 0 ? led.shares.nextEpoch(groupId, new Map()) : [];
  const error = await led.shares.commit(groupId, [...creation, ...records]);
  if (error !== 0) return { ...failure(error), responses: [] };
  const subscriptions = accepted(items.filter(({ atLeader }) => atLeader));
  const leaderOf = await askLeaders(coordinator.options, groupId, 'reset', subscriptions);
  const responses = items.map(({ topicName, topicId, resets, atLeader }) => ({
    topicName,
    topicId,
    partitions: resets.map((reset) => ({
      partitionIndex: reset.partition,
      ...(reset.refusal ?? (atLeader ? failure(leaderOf(reset).errorCode) : SUCCESS)),
    })),
  }));
  return { ...SUCCESS, responses };
}

function refuseReset(topic: Topic | undefined, partition: number, startOffset: number): Failure | null {
  if (topic?.partitions[partition] === undefined) return UNKNOWN_PARTITION;
  if (!Number.isSafeInteger(startOffset) || startOffset < 0)
    return failure('INVALID_REQUEST', `StartOffset must be from 0 to 2^53 - 1, not ${startOffset}.`);
  if (queueMode(topic) !== 'queue') return null;
  return failure('INVALID_REQUEST', 'A queue has no offsets to reset: it delivers every unfinished message.');
}

function resetRecord(group: ShareGroup | null, { topicId, partition }: PartitionKey, end: number): ShareRecord {
  const leaderTerm = group?.states.get(stateKey({ topicId, partition }))?.value.leaderTerm ?? 0;
  const value = { incarnation: UNCLAIMED, leaderTerm, sequence: 0, progress: { ...NOT_STARTED, end } };
  return { kind: 'state', topicId, partition, value };
}

export async function deleteShareGroupOffsets(
  coordinator: GroupCoordinator,
  { groupId, topics }: DeleteShareGroupOffsetsRequest,
): Promise<DeleteShareGroupOffsetsResponse> {
  const found = findEmpty(coordinator, groupId);
  if ('errorCode' in found) return { ...found, responses: [] };
  const responses = [];
  for (const { topicName } of topics) {
    const topicId = coordinator.options.image().topicsByName.get(topicName)?.id ?? ZERO_UUID;
    const isUsed = [...found.group.states.values()].some((state) => state.topicId === topicId);
    const missing =
      topicId === ZERO_UUID ? UNKNOWN_PARTITION.errorMessage : 'There is no offset information to delete.';
    const result = isUsed
      ? await deleteState(coordinator, groupId, topicId)
      : failure('UNKNOWN_TOPIC_OR_PARTITION', missing);
    responses.push({ topicName, topicId, ...result });
  }
  return { ...SUCCESS, responses };
}

/** Returns an error code. */
export async function deleteShareGroup(coordinator: GroupCoordinator, groupId: string): Promise<number> {
  return (await deleteState(coordinator, groupId, null)).errorCode;
}

/** Deletes the state in one topic, or (null) the whole group. Subscriptions go first, so a failure leaves none behind unmarked. */
async function deleteState(coordinator: GroupCoordinator, groupId: string, topicId: string | null): Promise<Failure> {
  const before = findEmpty(coordinator, groupId);
  if ('errorCode' in before) return before;
  const subscriptions = [...before.group.states.values()].filter((state) => {
    const topic = coordinator.options.image().topicsById.get(state.topicId);
    return topic !== undefined && topic.id === (topicId ?? topic.id) && queueMode(topic) === 'subscriptions';
  });
  const leaderOf = await askLeaders(coordinator.options, groupId, 'delete', subscriptions);
  if (subscriptions.some((state) => leaderOf(state).errorCode !== 0))
    return failure('COORDINATOR_NOT_AVAILABLE', 'A partition with a subscription of the group has no leader.');
  const found = findEmpty(coordinator, groupId);
  if ('errorCode' in found) return found;
  const { shares } = found.partition;
  const last: readonly ShareRecord[] = topicId === null ? [{ kind: 'group', value: null }] : [];
  return failure(await shares.commit(groupId, [...shares.stateTombstones(found.group, topicId), ...last]));
}

function findEmpty(coordinator: GroupCoordinator, groupId: string): FoundShareGroup | Failure {
  const found = findShareGroup(coordinator, groupId);
  return 'errorCode' in found || found.group.members.size === 0 ? found : NOT_EMPTY;
}
