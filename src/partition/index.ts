/** The face of topic partitions hosted by this node. */
export { admitClientBatch } from './writes/admission.ts';
export type { Admitted, BatchOrigin, VerifyTransaction } from './writes/admission.ts';
export type {
  Acknowledgement,
  DivergedRead,
  Isolation,
  PartitionRead,
  PartitionRefusal,
  ProduceOutcome,
  TierUnavailable,
} from './outcome.ts';
export type { ForwardMark } from './producers/forward-marks.ts';
export type { QueueHooks } from './queue-hooks.ts';
export type { StoreReader, TierRead, TierRun, TierSearch, TierSource } from './tier-hooks.ts';
export { claimedProducer, TV2_SINCE } from './writes/partition-writes.ts';
export type { SequencedBatch } from './producers/producer.ts';
export type { DescribedProducer } from './producers/producer-state.ts';
export type { AbortedTransaction } from './transactions/aborted-transaction.ts';
export type { MarkerOutcome, TransactionMarker } from './transactions/transaction-marker.ts';
export { serveFollowerBacklogs } from './hosting/follower-backlogs.ts';
export { serveIndexProgress } from './hosting/index-progress.ts';
export { dependsOn, isLowOnSpace, queueReserveBytes, refusesSends } from './disk-space.ts';
export { Partition } from './partition.ts';
export type { PartitionHooks, PartitionId, ReaderView, Watcher } from './partition.ts';
export type { Leading } from './writes/partition-writes.ts';
export { AT_ONCE_MAX } from './hosting/deferred-assignments.ts';
export { Hosting, logDirectory, partitionGroup, partitionOf } from './hosting/hosting.ts';
export type { HostingOptions, ReplicaSpec } from './hosting/hosting.ts';
export type { ReplicaStage } from './hosting/replica-stage.ts';
export { partitionSettings } from './partition-settings.ts';
export type { NodeTopicDefaults, PartitionSettings } from './partition-settings.ts';
export { CLIENT_SETTINGS, ControllerRequests, REQUEST_TIMEOUT } from './hosting/controller-requests.ts';
export { LogMaintenance } from './maintenance/log-maintenance.ts';
export { FailedReplicas } from './recovery/failed-replicas.ts';
export { FoundLogs } from './recovery/found-logs.ts';
export { LossAcceptance } from './recovery/loss-acceptance.ts';
export type { LossAccepted, LossOptions, LossOutcome } from './recovery/loss-outcome.ts';
export { allGroups, groupName, nodeScrubber, topicGroups } from './scrub/node-scrub.ts';
export { namedRange, VerifyJob } from './scrub/verify-job.ts';
export type { NamedRange, VerifyReport, VerifyResult } from './scrub/verify-job.ts';
export { QuorumGroups } from './quorum/quorum-groups.ts';
export { replicationLimits } from './hosting/replication-limits.ts';
export type { ImportRun } from './writes/imported-batches.ts';
export type { ImportEnd, ImportOutcome, ImportWait } from './writes/partition-import.ts';
export { importedProducerId, isImportedProducer } from './producers/producer.ts';
export { NodeBackups } from './backup/node-backups.ts';
export type { BackupFailure } from './backup/node-backups.ts';
export type { CutReadResult } from './backup/read-cut.ts';
export { producerEntryOf } from './producers/producer-entry.ts';
export type { TierMaintenance } from './tier-hooks.ts';
export { windowBatches } from './producers/producer-window.ts';
export { AbortMemory } from './transactions/abort-memory.ts';
export { ProducerMemory } from './producers/producer-memory.ts';
export { ProducerExchange } from './producers/producer-exchange.ts';
export {
  deletedElsewhere,
  electorsOf,
  hasShorterSuccessor,
  isServedElsewhere,
  majorityOf,
} from './recovery/unfilled-holes.ts';
export { gapBatch } from './recovery/gap-batches.ts';
export { GapPlanner } from './recovery/gap-planner.ts';
export type { StoreLoss } from './tier-hooks.ts';
export { GapRecovery } from './recovery/gap-recovery.ts';
export { GapWriter } from './recovery/gap-writer.ts';
export { endsSpan, extendSpan } from './recovery/transaction-spans.ts';
export type { TransactionSpan } from './recovery/transaction-spans.ts';
export { whyOutOfSync } from './quorum/quorum-in-sync.ts';
export { QueueHoles } from './recovery/queue-holes.ts';
export { forceVoters, resetTerm } from './recovery/reset-quorum.ts';
export { WITHHELD_REMEDY } from './hosting/withheld-topics.ts';
export { exchangeVoterEnds } from './quorum/voter-ends.ts';
export type { TierSettings } from './tier-settings.ts';
