/**
 * ShareGroupHeartbeat and ShareGroupDescribe (KIP-932).
 *
 * Partitions are shared, so nothing is revoked: a member whose epoch is behind the group's gets its current assignment at once.
 * That also covers a lost response and a new coordinator, without storing member epochs.
 */
import { Buffer } from 'node:buffer';
import { GROUP_OPERATIONS, OPERATIONS_NOT_ASKED } from '../../../kafka-wire/index.ts';
import type {
  ShareGroupDescribeRequest,
  ShareGroupDescribeResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  ShareGroupMemberValue,
} from '../../../kafka-wire/index.ts';
import { listOf } from '../consumer/assignment.ts';
import { describedAssignment, MEMBER_ID_LENGTH_MAX, RACK_LENGTH_MAX } from '../consumer/consumer-requests.ts';
import { clientNameOf } from '../group-coordinator.ts';
import type { GroupCoordinator, GroupRequestContext } from '../group-coordinator.ts';
import { subscriberCost } from '../member-memory.ts';
import type { CoordinatorSettings } from '../settings.ts';
import { SHARE_ASSIGNOR } from './share-assignor.ts';
import { shareStateName } from './share-groups.ts';
import type { ShareGroup, ShareGroups } from './share-groups.ts';
import { failure, findOrReserveShareGroup, findShareGroup } from './share-lookup.ts';
import type { Failure } from './share-lookup.ts';
import type { ShareRecord } from './share-record.ts';

const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;

export async function shareGroupHeartbeat(
  coordinator: GroupCoordinator,
  request: ShareGroupHeartbeatRequest,
  context: GroupRequestContext,
): Promise<ShareGroupHeartbeatResponse> {
  const { settings } = coordinator.options;
  const { groupId, memberEpoch } = request;
  const invalid = invalidHeartbeat(request, settings);
  if (invalid !== null) return refuse(failure('INVALID_REQUEST', invalid));
  const found = (memberEpoch === JOIN_EPOCH ? findOrReserveShareGroup : findShareGroup)(coordinator, groupId);
  if ('errorCode' in found) return refuse(found);
  const refusal = refuseMember(found.group, request, settings);
  if (refusal !== null) return refuse(refusal);
  const names = memberEpoch === LEAVE_EPOCH ? null : request.subscribedTopicNames;
  if (names !== null && !coordinator.members.admits(found.partition, request, subscriberCost(request.memberId, names)))
    return refuse(failure('COORDINATOR_NOT_AVAILABLE', coordinator.memory.refusal));
  const { shares } = found.partition;
  const committed = shares.commit(groupId, changesOf(shares, found.group, request, context));
  // Computed before the wait: the response may show only what this commit covers.
  const response = accept(shares, request, settings.ofShareGroup(groupId).heartbeatIntervalMs);
  const error = await committed;
  return error === 0 ? response : refuse(failure(error, 'Cannot write the group update.'));
}

function refuse(reason: Failure): ShareGroupHeartbeatResponse {
  return { ...reason, memberEpoch: 0, heartbeatIntervalMs: 0 };
}

function invalidHeartbeat(request: ShareGroupHeartbeatRequest, settings: CoordinatorSettings): string | null {
  const { groupId, memberId, memberEpoch, rackId } = request;
  const names = request.subscribedTopicNames ?? [];
  if (memberId === '') return "MemberId can't be empty.";
  if (groupId === '') return "GroupId can't be empty.";
  if (rackId === '') return "RackId can't be empty.";
  if (memberId.length > MEMBER_ID_LENGTH_MAX) return 'MemberId is too long.';
  if ((rackId?.length ?? 0) > RACK_LENGTH_MAX) return 'RackId is too long.';
  if (memberEpoch < LEAVE_EPOCH) return 'MemberEpoch is invalid.';
  if (memberEpoch === JOIN_EPOCH && names.length === 0) return 'SubscribedTopicNames must be set in first request.';
  const bytes = names.reduce((sum, name) => sum + 1 + Buffer.byteLength(name), 0);
  return bytes > settings.memberProtocolBytesMax ? 'SubscribedTopicNames has too many entries.' : null;
}

function refuseMember(
  group: ShareGroup | null,
  { memberId, memberEpoch }: ShareGroupHeartbeatRequest,
  { shareGroupMembersMax }: CoordinatorSettings,
): Failure | null {
  if (group === null) return null;
  if (group.members.has(memberId)) {
    if (memberEpoch <= group.epoch) return null;
    return failure('FENCED_MEMBER_EPOCH', `Member epoch ${memberEpoch} is above the group epoch ${group.epoch}.`);
  }
  if (memberEpoch !== JOIN_EPOCH)
    return failure('UNKNOWN_MEMBER_ID', `Member ${memberId} is not a member of group ${group.id}.`);
  if (group.members.size < shareGroupMembersMax) return null;
  return failure('GROUP_MAX_SIZE_REACHED', `The share group has reached its limit of ${shareGroupMembersMax} members.`);
}

function changesOf(
  shares: ShareGroups,
  group: ShareGroup | null,
  request: ShareGroupHeartbeatRequest,
  context: GroupRequestContext,
): readonly ShareRecord[] {
  const { groupId, memberId } = request;
  if (request.memberEpoch === LEAVE_EPOCH) return shares.nextEpoch(groupId, new Map([[memberId, null]]));
  const known = group?.members.get(memberId)?.subscription;
  const wanted: ShareGroupMemberValue = {
    rackId: request.rackId ?? known?.rackId ?? null,
    clientId: clientNameOf(context),
    clientHost: context.clientHost,
    subscribedTopicNames: [...new Set(request.subscribedTopicNames ?? known?.subscribedTopicNames)].toSorted(),
  };
  if (group === null || known === undefined || !sameSubscription(known, wanted))
    return shares.nextEpoch(groupId, new Map([[memberId, wanted]]));
  return shares.topicsChanged(group) ? shares.nextEpoch(groupId, new Map()) : [];
}

function sameSubscription(one: ShareGroupMemberValue, other: ShareGroupMemberValue): boolean {
  return (
    one.rackId === other.rackId &&
    one.subscribedTopicNames.length === other.subscribedTopicNames.length &&
    one.subscribedTopicNames.every((name, at) => name === other.subscribedTopicNames[at])
  );
}

function accept(
  shares: ShareGroups,
  { groupId, memberId, memberEpoch, subscribedTopicNames }: ShareGroupHeartbeatRequest,
  heartbeatIntervalMs: number,
): ShareGroupHeartbeatResponse {
  const group = shares.group(groupId);
  const member = group?.members.get(memberId);
  if (group === null || member === undefined)
    return { errorCode: 0, memberId, memberEpoch: LEAVE_EPOCH, heartbeatIntervalMs: 0 };
  member.epoch = group.epoch;
  member.expiresAt = shares.sessionEnd(groupId);
  const isCurrent = memberEpoch === group.epoch && subscribedTopicNames === null;
  const assignment = isCurrent ? null : { topicPartitions: listOf(shares.assignmentOf(group, memberId)) };
  return { errorCode: 0, memberId, memberEpoch: group.epoch, heartbeatIntervalMs, assignment };
}

type DescribedGroup = ShareGroupDescribeResponse['groups'][number];

export function shareGroupDescribe(
  coordinator: GroupCoordinator,
  request: ShareGroupDescribeRequest,
): ShareGroupDescribeResponse {
  const groups = [...new Set(request.groupIds)].map((groupId): DescribedGroup => {
    const found = findShareGroup(coordinator, groupId);
    if ('errorCode' in found)
      return { ...found, groupId, groupState: '', groupEpoch: 0, assignmentEpoch: 0, assignorName: '', members: [] };
    const { group, partition } = found;
    return {
      errorCode: 0,
      groupId,
      groupState: shareStateName(group),
      groupEpoch: group.epoch,
      assignmentEpoch: group.epoch,
      assignorName: SHARE_ASSIGNOR,
      members: [...group.members].map(([memberId, { subscription, epoch }]) => ({
        ...subscription,
        memberId,
        memberEpoch: epoch,
        assignment: describedAssignment(coordinator, partition.shares.assignmentOf(group, memberId)),
      })),
      authorizedOperations: request.includeAuthorizedOperations ? GROUP_OPERATIONS : OPERATIONS_NOT_ASKED,
    };
  });
  return { groups };
}
