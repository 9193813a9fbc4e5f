/** The client's face: a Kafka client on ports, for the CLI, benchmarks and simulated workloads. */
export { formatAddress, parseAddress } from './address.ts';
export type { Address } from './address.ts';
export { AdminClient } from './admin-client.ts';
export type {
  ClusterDescription,
  ConfigChange,
  ConfigEntry,
  FoundOffset,
  NewTopic,
  ResourceName,
  TopicDescription,
  TopicPartitionDescription,
} from './admin-client.ts';
export { ClusterBinding, describeMove, MOVE_AFTER_MS } from './cluster-binding.ts';
export type { ClusterView } from './cluster-binding.ts';
export { ClientError, refuseUnlessOk } from './client-error.ts';
export type { ClientErrorKind } from './client-error.ts';
export type { ClientOptions, ClientPorts } from './client-options.ts';
export type { ClusterMetadata, KnownPartition, KnownTopic } from './cluster-metadata.ts';
export { Consumer } from './consumer.ts';
export type { ConsumedRecords, ConsumerAssignment, ConsumerEvent, ConsumerOptions } from './consumer.ts';
export { GroupAdmin } from './group-admin.ts';
export type { CommittedOffset, GroupDescription, GroupListing, GroupMember } from './group-admin.ts';
export { groupLag } from './group-lag.ts';
export type { PartitionLag } from './group-lag.ts';
export { GroupMembership } from './group-membership.ts';
export { byTopic, partitionName } from './leader-requests.ts';
export type { PartitionOffset, TopicPartition } from './leader-requests.ts';
export { deleteRecords, resolveOffsets } from './log-offsets.ts';
export type { OffsetPlace } from './log-offsets.ts';
export { TransactionAdmin } from './transaction-admin.ts';
export { hedge, HEDGE_MS } from './hedge.ts';
export type { Hedged } from './hedge.ts';
export { KafkaClient } from './kafka-client.ts';
export { Producer } from './producer.ts';
export type { OutgoingRecord, ProducerOptions } from './producer.ts';
export { findCoordinator } from './find-coordinator.ts';
export { TransactionalProducer } from './transactional-producer.ts';
export type { TransactionalOptions, TransactionalRecord } from './transactional-producer.ts';
export type { GroupOffsets } from './transaction-calls.ts';
export { SILENCE_MS, Silences } from './silences.ts';
export type { Delivered, Delivery, ProducerIdentity } from './producer-batch.ts';
export { ReassignmentAdmin } from './reassignment-admin.ts';
export type { OngoingReassignment } from './reassignment-admin.ts';
export { QuotaAdmin } from './quota-admin.ts';
export type { ClientQuota, QuotaTarget } from './quota-admin.ts';
export { PASSWORD_MECHANISMS, passwordLogin, tokenLogin } from './sasl.ts';
export type { PasswordMechanism, SaslLogin } from './sasl.ts';
export type { ClientAccess } from './client-access.ts';
export { AbortedBatches } from './aborted-batches.ts';
export type { AbortedFrom } from './aborted-batches.ts';
export { openBatches } from './open-batches.ts';
export { openClient } from './api/client.ts';
export type { Client } from './api/client-types.ts';
export type { ErrorListener, Message } from './api/topics/topic-types.ts';
export { DedupeSender } from './api/jobs/dedupe-sender.ts';
export { messageId, parseMessageId, sendRecord } from './api/message.ts';
export type { StoredRecord } from './api/message.ts';
export type { Queue, QueueMessage } from './api/jobs/queue-types.ts';
export { applyConfigs, createIfMissing, declareQueue, ignoredLayout, overriddenConfigs } from './queue/declare.ts';
export type { FlowOptions } from './api/jobs/flow-types.ts';
export { setPaused } from './queue/declare.ts';
export { policyConfigs } from './queue/policy-configs.ts';
export { PEEK_STATES, QueueAdmin } from './queue/queue-admin.ts';
export type { PeekedMessage, PeekState, QueueDescription, SubscriptionCounts } from './queue/queue-admin.ts';
export { receiveMessages, settleMessages, sourceName } from './queue/queue-requests.ts';
export type {
  QueueSource,
  Receipt,
  ReceivedMessage,
  SettleAction,
  Settlement,
  SettleResult,
} from './queue/queue-requests.ts';
export { onQueueNode, queueNode, receiveWithin } from './queue/queue-route.ts';
export { Settler } from './queue/settler.ts';
export type { SettleOutcome } from './queue/settler.ts';
export { resultOrNull } from './leader-requests.ts';
export { listOffsets } from './log-offsets.ts';
export { decideHalf, pollCheckBacks, prepareHalf } from './queue/half-requests.ts';
export { MessageAdmin } from './queue/message-admin.ts';
export { listJobs } from './api/jobs/job-list.ts';
export { SingleJobs } from './api/jobs/single-jobs.ts';
export { getJob, isForgotten, JobError } from './api/jobs/job-results.ts';
export type { Job } from './api/jobs/result-types.ts';
export { HistoryAdmin } from './queue/history-admin.ts';
export type { HistoryRange } from './queue/history-admin.ts';
export { ScheduleAdmin } from './queue/schedule-admin.ts';
export type { BackupSession, Cut, CutBatches, CutPartition } from './backup/backup-types.ts';
export { beginBackup, isTopicDeleted } from './backup/backup-session.ts';
export { MIRROR_ACTIONS, MirrorAdmin } from './mirror-admin.ts';
export type {
  MirrorAction,
  MirrorPartitionStatus,
  MirrorState,
  MirrorStatus,
  MirrorSummary,
  MirrorTopicStatus,
  NewMirror,
} from './mirror-admin.ts';
export { ImportAdmin, importingTopics } from './import-admin.ts';
export type { ImportedPartition, ImportedRun, ImportingTopic, NewImportedTopic } from './import-admin.ts';
export { DESCRIBE_NODE } from './first-node.ts';
export type { NodeDescription } from './client-options.ts';
export { CommitError } from './queue/commit-error.ts';
export { readChildren, readTreeNode } from './queue/child-requests.ts';
export type { ListedChild, TreeNode } from './queue/child-requests.ts';
export { parsePosition, positionsIn } from './api/jobs/event-position.ts';
export type { EventPosition } from './api/jobs/event-position.ts';
export { sharedReads, TurnBatches } from './turn-batches.ts';
export type { SharedReads } from './turn-batches.ts';
