/** The face of the controller room: the loop, the way to it, and what can be asked. */
export { Controller } from './controller.ts';
export type { Appended, MetadataLog } from './metadata-log.ts';
export type { ContactOf } from './sessions.ts';
export type { Decision, DecisionContext, MemberVersion, NodeVersions } from './decision.ts';
export type { WaitingMove } from './move-verifications.ts';
export { decide } from './decide.ts';
export { TRANSFER_LEADERS } from './leader-transfers.ts';
export type { LeaderTransfer, TransferRequest } from './leader-transfers.ts';
export { serveController } from './controller-service.ts';
export { ControllerClient } from './controller-client.ts';
export type { HealthReport } from './impairments.ts';
export { BrokerLifecycle } from './broker-lifecycle.ts';
export type { LifecycleState } from './broker-lifecycle.ts';
export type { RemoteCommand } from './controller-codec.ts';
export { kafkaErrorOf } from './refusal.ts';
export type { Refusal } from './refusal.ts';
export type {
  AllocateProducerIds,
  AlterConfigs,
  AnswerOf,
  Answers,
  BrokerLife,
  Command,
  ConfigChange,
  ConfigResource,
  CreatedTopic,
  CreatePartitions,
  CreateTopics,
  DeleteTopics,
  ElectLeaders,
  FoundReplica,
  LogReport,
  IsrProposal,
  ItemResult,
  NewTopic,
  Outcome,
  RegisterBroker,
  ReportFailedReplicas,
  TopicRef,
} from './command.ts';
export { noAnswer } from './command-port.ts';
export type { CommandPort } from './command-port.ts';
export { tellLeaderless } from './tell-leaderless.ts';
export type { ChangeVoter, ReportQuorumVoters } from './command.ts';
export type { AccountChange, PutUser, QuotaChange, SecurityCommand, UserChange } from './security-command.ts';
export { invalidAccountChange } from './decide-accounts.ts';
export { SCHEMA_NUMBER_MAX, schemaLevelRefusal } from './decide-schemas.ts';
export type { SchemaAnswer, SchemaOperation } from './decide-schemas.ts';
export type { ChangeSubscription } from './decide-subscription.ts';
export type { ChangeRouting, RoutingAnswer } from './routing-command.ts';
export { homeInstance, isReachable, judgeRouting, lockedQueue, notFound, unknownVhost } from './routing-rules.ts';
export { DELAY_TOPIC_PREFIX, delayTopicOf, randomId } from './decide-topic.ts';
export { finishImportRecords, importingTopics } from './decide-import.ts';
export type { FinishImport, TopicImport } from './decide-import.ts';
export type { BackupChange } from './backup-command.ts';
export { refuseNewMirror } from './decide-mirror.ts';
export type { MirrorChange } from './mirror-command.ts';
export { DAMAGED_SCHEDULES, damagedSchedules } from './damaged-schedules.ts';
