/**
 * The coordinator room's face: group membership and committed offsets over `__consumer_offsets`.
 *
 * The assembler constructs one {@link GroupCoordinator}, calls `lead` and `resign` as leaderships of the internal
 * topic's partitions come and go, and serves the request functions.
 */
export { deleteGroups, describeGroups, listGroups } from './admin-requests.ts';
export { consumerGroupDescribe, consumerGroupHeartbeat } from './consumer/consumer-requests.ts';
export { findCoordinator } from './find-coordinator.ts';
export { GroupCoordinator, OFFSETS_TOPIC } from './group-coordinator.ts';
export type { GroupRequestContext, VerifyOffsets } from './group-coordinator.ts';
export { heartbeat, joinGroup, leaveGroup, syncGroup } from './classic/membership-requests.ts';
export { offsetCommit } from './offsets/offset-commit.ts';
export { offsetDelete, offsetFetch } from './offsets/offset-requests.ts';
export { DEFAULT_COORDINATOR_SETTINGS } from './settings.ts';
export type { CoordinatorSettings } from './settings.ts';
export { txnOffsetCommit } from './offsets/txn-offset-commit.ts';
export { persistRebalances } from './rebalance-file.ts';
export type { Rebalance } from './rebalance-history.ts';
export { shareGroupDescribe, shareGroupHeartbeat } from './share/share-membership.ts';
export { alterShareGroupOffsets, deleteShareGroupOffsets, describeShareGroupOffsets } from './share/share-offsets.ts';
export { updateShareState } from './share/share-state.ts';
export { restoreGroup } from './restore-group.ts';
export { CoordinatorImage } from './coordinator-image.ts';
export type { NamedOffset } from './coordinator-image.ts';
export { decodeConsumerRecord } from './consumer/consumer-record.ts';
export { decodeShareRecord } from './share/share-record.ts';
export { isBareOffset, predatesMark, RESET_MARK, ROCKETMQ_MARK } from './offsets/offset-expiry.ts';
export type { AskTermStarts, TermStartQuery } from './offsets/offset-lowering.ts';
