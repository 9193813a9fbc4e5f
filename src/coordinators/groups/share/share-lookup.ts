/** Finds the share group that a request names. A group id belongs to one kind of group at a time. */
import { errorCode } from '../../../kafka-wire/index.ts';
import type { ErrorName } from '../../../kafka-wire/index.ts';
import type { CoordinatorPartition } from '../coordinator-partition.ts';
import type { GroupCoordinator } from '../group-coordinator.ts';
import { recordCost } from '../group-costs.ts';
import { stateKey } from './share-groups.ts';
import type { ShareGroup } from './share-groups.ts';
import type { PartitionKey } from './share-record.ts';

/** The record of a share partition without unfinished records, less the group id; rounded up. */
const NEW_STATE_BYTES = 80;

export interface Failure {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export const SUCCESS: Failure = { errorCode: 0, errorMessage: null };

export function failure(error: ErrorName | number, errorMessage: string | null = null): Failure {
  return { errorCode: typeof error === 'number' ? error : errorCode(error), errorMessage };
}

export interface FoundShareGroup<Group = ShareGroup> {
  readonly partition: CoordinatorPartition;
  readonly group: Group;
}

export function findShareGroup(coordinator: GroupCoordinator, groupId: string): FoundShareGroup | Failure {
  const found = findId(coordinator, groupId);
  if ('errorCode' in found) return found;
  const { partition, group } = found;
  if (group === null && coordinator.options.isStale?.() === true) return failure('COORDINATOR_NOT_AVAILABLE');
  return group === null ? failure('GROUP_ID_NOT_FOUND', `Group ${groupId} not found.`) : { partition, group };
}

/** `group` is null if the id is unused and the partition has room for another group. */
export function findOrReserveShareGroup(
  coordinator: GroupCoordinator,
  groupId: string,
  age?: 'new' | 'existing',
): FoundShareGroup<ShareGroup | null> | Failure {
  const found = findId(coordinator, groupId);
  if ('errorCode' in found || found.group !== null) return found;
  const refusal = found.partition.refuseNewGroup(groupId, age);
  return refusal === null ? found : failure('COORDINATOR_NOT_AVAILABLE', refusal);
}

function findId(coordinator: GroupCoordinator, groupId: string): FoundShareGroup<ShareGroup | null> | Failure {
  const found = coordinator.find(groupId, false);
  if (found.kind === 'refused') return failure(found.error);
  const { partition } = found;
  if (partition.group(groupId) !== null || partition.consumers.group(groupId) !== null)
    return failure('GROUP_ID_NOT_FOUND', `Group ${groupId} is not a share group.`);
  return { partition, group: partition.shares.group(groupId) };
}

/** Null if the group has room for the state of these partitions. One that has a state needs none. */
export function refuseNewStates(
  { partition, group }: FoundShareGroup<ShareGroup | null>,
  groupId: string,
  keys: readonly PartitionKey[],
): Failure | null {
  const { memory } = partition.options;
  const added = keys.filter((key) => group?.states.has(stateKey(key)) !== true).length;
  if (added === 0 || memory.admits(groupId, added * recordCost(NEW_STATE_BYTES + groupId.length), 'existing'))
    return null;
  return failure('COORDINATOR_NOT_AVAILABLE', memory.refusal);
}
