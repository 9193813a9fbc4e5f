/**
 * RestoreGroup: writes a group's offsets or share state from a backup.
 *
 * Unlike a commit, it works while the group has members, because it touches only topics that a restore is still writing.
 * The terms of the old log are left out: the restored batches have new ones.
 */
import { isFar, RESTORE_LIMITS } from '../../kafka-wire/index.ts';
import type { RestoreGroupRequest } from '../../kafka-wire/index.ts';
import { inBatches, recordBytes } from '../log/index.ts';
import { offsetRecord } from './coordinator-record.ts';
import type { GroupCoordinator } from './group-coordinator.ts';
import { failure, findOrReserveShareGroup, refuseNewStates } from './share/share-lookup.ts';
import type { Failure } from './share/share-lookup.ts';
import type { PartitionKey, ShareRecord } from './share/share-record.ts';
import { UNCLAIMED } from './share/share-state.ts';

export async function restoreGroup(coordinator: GroupCoordinator, request: RestoreGroupRequest): Promise<Failure> {
  const refused = refuseRequest(coordinator, request);
  if (refused !== null) return refused;
  return request.shares.length > 0 ? restoreShares(coordinator, request) : restoreOffsets(coordinator, request);
}

function refuseRequest(coordinator: GroupCoordinator, { offsets, shares }: RestoreGroupRequest): Failure | null {
  const items = [...offsets, ...shares];
  if (items.length > RESTORE_LIMITS.items)
    return failure('INVALID_REQUEST', `one request restores at most ${RESTORE_LIMITS.items} partitions`);
  if (offsets.length > 0 && shares.length > 0)
    return failure('INVALID_REQUEST', 'a group has either offsets or share state');
  if (offsets.some(({ offset }) => isFar(offset)) || !shares.every(isValidProgress))
    return failure('INVALID_REQUEST', 'an offset is out of range');
  return items.map((item) => refusePartition(coordinator, item)).find((each) => each !== null) ?? null;
}

function isValidProgress({ end, unfinished }: RestoreGroupRequest['shares'][number]): boolean {
  const isInside = ({ first, count, attempts }: (typeof unfinished)[number]): boolean =>
    first >= 0 && count > 0 && attempts >= 0 && first + count <= end;
  return end >= -1 && !isFar(end) && unfinished.every(isInside);
}

function refusePartition(coordinator: GroupCoordinator, { topicId, partition }: PartitionKey): Failure | null {
  const topic = coordinator.options.image().topicsById.get(topicId);
  if (topic?.partitions[partition] === undefined)
    return failure(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `partition ${partition} of the topic with id ${topicId} does not exist`,
    );
  return topic.importing?.kind === 'restore'
    ? null
    : failure('INVALID_REQUEST', `topic ${topic.name} is not being restored`);
}

async function restoreShares(coordinator: GroupCoordinator, request: RestoreGroupRequest): Promise<Failure> {
  const { groupId } = request;
  const found = findOrReserveShareGroup(coordinator, groupId, 'existing');
  if ('errorCode' in found) return found;
  const full = refuseNewStates(found, groupId, request.shares);
  if (full !== null) return full;
  const { shares } = found.partition;
  const states = request.shares.map(({ topicId, partition, end, unfinished }): ShareRecord => {
    const value = { incarnation: UNCLAIMED, leaderTerm: 0, sequence: 0, progress: { end, unfinished, terms: [] } };
    return { kind: 'state', topicId, partition, value };
  });
  const creation = found.group === null ? shares.nextEpoch(groupId, new Map()) : [];
  return failure(await shares.commit(groupId, [...creation, ...states]));
}

async function restoreOffsets(coordinator: GroupCoordinator, request: RestoreGroupRequest): Promise<Failure> {
  const { groupId } = request;
  const found = coordinator.find(groupId, true);
  if (found.kind === 'refused') return failure(found.error);
  const { partition: led } = found;
  if (led.shares.group(groupId) !== null) return failure('GROUP_ID_NOT_FOUND', `Group ${groupId} is a share group.`);
  if (led.consumers.group(groupId) === null && led.groupForced(groupId, 'existing') === null)
    return failure('COORDINATOR_NOT_AVAILABLE', led.refuseNewGroup(groupId, 'existing'));
  const { codec, clock, settings } = led.options;
  // The retention of the offsets starts again, or an old backup's would expire at once.
  const common = { leaderTerm: null, committedAt: clock.wallNow(), expiresAt: null };
  const { topicsById } = coordinator.options.image();
  const records = request.offsets.map(({ topicId, partition, offset, metadata }) =>
    offsetRecord(codec, groupId, topicsById.get(topicId)?.name ?? '', partition, {
      ...common,
      offset,
      metadata,
      topicId,
      lossTerm: coordinator.lossTermOf(topicId, partition),
    }),
  );
  let error = 0;
  for (const batch of inBatches(records, recordBytes, settings.rewriteBatchBytes))
    error ||= led.writer.append(batch, () => undefined);
  const group = led.group(groupId);
  if (group !== null) led.forgetUnused(group);
  return failure(error || (await new Promise<number>((resolve) => led.writer.whenCommitted(resolve))));
}
