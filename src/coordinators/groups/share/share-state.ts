/**
 * Stores the delivery state that partition leaders send for share groups.
 *
 * A leader first claims a partition's state, which gives it a new incarnation, and the claim commits before the leader serves.
 * A write must name that incarnation. So a deposed leader, a reset and a deleted group all fence the previous owner, and no
 * acknowledgement is confirmed behind the back of its successor.
 */
import { Buffer } from 'node:buffer';
import { errorCode } from '../../../kafka-wire/index.ts';
import type {
  ShareProgress,
  ShareStateValue,
  UpdateShareStateRequest,
  UpdateShareStateResponse,
} from '../../../kafka-wire/index.ts';
import type { GroupCoordinator } from '../group-coordinator.ts';
import { stateKey } from './share-groups.ts';
import { findShareGroup, refuseNewStates } from './share-lookup.ts';
import type { Failure, FoundShareGroup } from './share-lookup.ts';
import type { ShareRecord } from './share-record.ts';

/** The incarnation of a state that no leader has claimed. */
export const UNCLAIMED = 0;
export const NOT_STARTED: ShareProgress = { end: -1, unfinished: [], terms: [] };

type Item = UpdateShareStateRequest['partitions'][number];

export async function updateShareState(
  coordinator: GroupCoordinator,
  request: UpdateShareStateRequest,
): Promise<UpdateShareStateResponse> {
  const found = findShareGroup(coordinator, request.groupId);
  if ('errorCode' in found) return { errorCode: found.errorCode, partitions: [] };
  const records: ShareRecord[] = [];
  const full = refuseNewStates(
    found,
    request.groupId,
    request.partitions.filter(({ claim }) => claim),
  );
  const partitions = request.partitions.map((item) => {
    const value = item.claim ? claimed(coordinator, found, item, full) : written(found, item);
    if (typeof value === 'number') return { errorCode: value, incarnation: UNCLAIMED, progress: NOT_STARTED };
    records.push({ kind: 'state', topicId: item.topicId, partition: item.partition, value });
    return { errorCode: 0, incarnation: value.incarnation, progress: item.claim ? value.progress : NOT_STARTED };
  });
  return { errorCode: await found.partition.shares.commit(request.groupId, records), partitions };
}

function claimed(
  coordinator: GroupCoordinator,
  { group, partition }: FoundShareGroup,
  item: Item,
  full: Failure | null,
): ShareStateValue | number {
  if (!coordinator.options.image().topicsById.has(item.topicId)) return errorCode('UNKNOWN_TOPIC_ID');
  const stored = group.states.get(stateKey(item))?.value;
  if (stored === undefined && full !== null) return full.errorCode;
  if (stored !== undefined && item.leaderTerm < stored.leaderTerm) return errorCode('FENCED_LEADER_EPOCH');
  // Random, because a counter would start again after the state is deleted.
  const incarnation = 1 + Buffer.from(partition.options.random.bytes(6)).readUIntBE(0, 6);
  return { incarnation, leaderTerm: item.leaderTerm, sequence: 0, progress: stored?.progress ?? NOT_STARTED };
}

function written({ group }: FoundShareGroup, item: Item): ShareStateValue | number {
  const stored = group.states.get(stateKey(item))?.value;
  if (stored?.incarnation !== item.incarnation || item.sequence < stored.sequence)
    return errorCode('FENCED_STATE_EPOCH');
  return { ...stored, sequence: item.sequence, progress: item.progress };
}
