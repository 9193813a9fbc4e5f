/** The face of the metadata room: the image, the records that change it, configs. */
export { emptyImage } from './image.ts';
export { matchedTermOf } from './wire-parts.ts';
export type { Broker, LossyReplica, MatchedTerm, MetadataImage, Partition, Replication, Topic } from './image.ts';
export type { ConfigScope, Leadership, MetadataRecord, PartitionChanged } from './record.ts';
export { decodeRecord, encodeRecord } from './record-codec.ts';
export { hasReachedFloor, isBelowFloor } from './floor.ts';
export { ineffectiveConfig, portableConfigs, portableOverridden, refusedConfig } from './ineffective-configs.ts';
export { isAllowedAtLevel } from './record-level.ts';
export { applyRecords, withPosition } from './apply.ts';
export type { ClusterEvent } from './cluster-events.ts';
export { decodeImage, encodeImage, encodeImageSteps } from './snapshot.ts';
export { describeConfigType, integerOf, invalidConfigValue, listOf, tidyConfigValue } from './config-definition.ts';
export type { ConfigDefinition } from './config-definition.ts';
export { TOPIC_CONFIGS, invalidTopicConfig, topicConfigDefinition } from './topic-config.ts';
export { CLUSTER_CONFIGS, clusterConfigDefinition, invalidClusterConfig } from './cluster-config.ts';
export {
  GROUP_CONFIGS,
  GROUP_HEARTBEAT_INTERVAL,
  GROUP_SESSION_TIMEOUT,
  groupConfigDefinition,
  groupConfigNumber,
  invalidGroupConfig,
} from './group-config.ts';
export {
  KAFKA_CONFIG_SOURCE,
  brokerConfig,
  describeBrokerConfigs,
  describeGroupConfigs,
  describeTopicConfigs,
  describeNodeSettings,
  minInsyncReplicas,
  setBrokerConfig,
  setTopicConfig,
  topicConfig,
  topicConfigFlag,
  topicConfigList,
  topicConfigNumber,
} from './effective-config.ts';
export type { DescribedConfig, NodeValue, NodeValues } from './effective-config.ts';
export {
  agreeingNodes,
  describeOtherSettings,
  differingKeys,
  hasOtherSettings,
  OTHER_SETTINGS,
  readLoweredLimits,
  readReportedSettings,
  reportingNodes,
  settingsEdit,
  writeLoweredLimits,
  writeReportedSettings,
} from './node-settings.ts';
export type { ReportingNode } from './node-settings.ts';
export { ACCESS_LEVELS } from './node-settings-types.ts';
export type {
  AccessLevel,
  Guard,
  LoweredLimits,
  NodeSettings,
  PortAccess,
  ReportedSettings,
} from './node-settings-types.ts';
export {
  CHOOSE_PEER_TLS,
  exposedClientPort,
  isClientPortSetting,
  missingJoin,
  openPeerPort,
} from './required-settings.ts';
export type { RequiredSetting } from './required-settings.ts';
export { findOpening, openingFix, sharedGuards, whyInsecure } from './insecure-nodes.ts';
export { collisionKey, invalidTopicName } from './topic-name.ts';
export { ImageWaiters } from './image-waiters.ts';
export { checkingNodes, commitIsrSize, isUncheckedIsr, uncheckedFlag } from './unchecked-leader.ts';
export { DOMAINS_MIN, FailureDomains } from './failure-domains.ts';
export { isLive, isServing, isSound } from './broker-fitness.ts';
export { describeDemotion } from './demotion.ts';
export type { Demotion } from './demotion.ts';
export { PersistentMap } from './persistent-map.ts';
export { topicChanges, TopicChanges } from './topic-changes.ts';
export type { TopicChange } from './topic-changes.ts';
export type { ReportedVoters } from './image.ts';
export { countMachines, machineOf, sharedMachine, siblingIn, withoutSiblings } from './machines.ts';
export { IF_MAJORITY_IS_LOST, IF_RESCUED_SEPARATELY, ifGoneForGood } from './lost-nodes.ts';
export {
  forcesQuorum,
  hasVote,
  isQuorumTopic,
  liveVoters,
  majorityOf,
  partitionVoters,
  targetVoters,
  withVoters,
} from './voters.ts';
export {
  availableVoters,
  controllerTolerance,
  isOfflineReplica,
  hasAbsentReplica,
  partitionTolerance,
  requiredReplicas,
  whyIrreplaceable,
} from './redundancy.ts';
export type { Reassignment } from './image.ts';
export {
  AUTOPILOT,
  AUTOPILOT_DEAD_MS,
  AUTOPILOT_FACTOR,
  AUTOPILOT_RATE,
  growingFactor,
  CORDONED,
  isCordoned,
  PLACEMENT_CONFIGS,
  REASSIGNMENT_RATE,
} from './placement-config.ts';
export { RESTORED_FROM, restoredFromAfter } from './restored-from.ts';
export { AUTOPILOT_MODES } from './autopilot-types.ts';
export {
  autopilotMode,
  autopilotSet,
  autopilotState,
  DEFAULT_REDUNDANCY,
  hasDefaultReplicas,
  isPinned,
  maintenanceEnd,
  placementOf,
  wantedReplicas,
  wantedVoters,
} from './autopilot.ts';
export type { AutopilotMode, TopicPlacement } from './autopilot-types.ts';
export {
  addingReplicas,
  countReassignments,
  intendedReplicas,
  invalidTarget,
  isOnlyBalancing,
  reachesTarget,
  reassigningPartitions,
  removingReplicas,
  replicationFactorOf,
  topicReplicationFactor,
} from './reassignment.ts';
export type { NodeAvailability } from './reassignment.ts';
export { brokersOn, DEFAULT_LISTENER, listenerEndpoint, readListeners } from './broker-listeners.ts';
export type { ListenerEndpoint } from './broker-listeners.ts';
export * from './acl.ts';
export * from './key-resource.ts';
export {
  HASH_ALGORITHMS,
  HASH_SALT_BYTES,
  hasUser,
  permissionKey,
  QUOTA_ENTITY_TYPES,
  QUOTA_NAMES,
  quotaKey,
  SCRAM_ITERATIONS,
  SCRAM_MECHANISMS,
  userNames,
} from './security-image.ts';
export type {
  Account,
  PasswordHash,
  PermissionPatterns,
  QuotaEntity,
  QuotaEntry,
  QuotaName,
  ScramCredential,
  ScramMechanism,
  SecurityImage,
  VhostPermission,
} from './security-image.ts';
export { namesOfPattern } from './name-pattern.ts';
export {
  aclsOfPermission,
  findPermission,
  listPermissions,
  grantedAcls,
  ownerOfAcl,
  vhostResource,
} from './vhost-permissions.ts';
export * from './acl-codes.ts';
export {
  DEAD_LETTER_CONFIGS,
  defaultDeadLetterTopic,
  HALF_TOPIC_PREFIX,
  hasDeadLetterName,
  HOLDING_BYTES_MAX,
  isHalfTopic,
} from './forwarding-topics.ts';
export {
  durationsOf,
  ALLOW_REORDER,
  CONCURRENCY_PER_KEY,
  invalidQueueConfigs,
  isTraced,
  isTransient,
  QUEUE_CONFIGS,
  QUEUE_MODE,
  queueMode,
  SUBSCRIPTION_CONFIGS,
  RESTRICTED_TARGETS,
  TRANSIENT,
} from './queue-config.ts';
export type { QueueMode } from './queue-config.ts';
export {
  SUBSCRIPTION_STARTS,
  subscriptionConfigs,
  SUBSCRIPTIONS_PER_TOPIC_MAX,
  subscriptionsOf,
  withSubscription,
} from './subscriptions.ts';
export type { SubscriptionStart, TopicSubscription } from './image.ts';
export {
  queueNameOfTopic,
  queueOfStoredName,
  queueOfTopic,
  topicOfQueue,
  topicOfQueueName,
  vhostTopicPrefix,
} from './queue-name.ts';
export { ID_BASE_MAX, idBase, nextIdBase, QUEUE_NUMBERS, queueNumber, withIdBase } from './queue-number.ts';
export { haveSameOrigin, successorId } from './topic-origin.ts';
export { SHARE_LOCK_DURATION, shareConfig } from './share-config.ts';
export type { ShareConfig } from './share-config.ts';
export { IMPORT_KINDS, isSameOwner, readOnlyReason } from './topic-import.ts';
export type { ImportOwner } from './topic-import.ts';
export type { BackupHold } from './backups.ts';
export { copyDeletion, mirrorCopyOf, mirrorOfCopy, mirrorSelects } from './mirror-copies.ts';
export { isMirroredConfig, MIRROR_LIMITS, mirrorErrorOf, retainedUntil } from './mirrors.ts';
export type { Mirror, MirroredTopic, MirrorPhase, MirrorSettings } from './mirrors.ts';
export { ID_MARGINS, isTermJump, skipSchemaIds, TERM_JUMP } from './id-margins.ts';
export { metadataClock } from './metadata-clock.ts';
export { invalidKeyLimit, keyLimitAgainstGrowth } from './queue-key-limit.ts';
export { growthWarning, orderOf } from './queue-order.ts';
export { isPlainTopic, refuseRestrictedTarget } from './restricted-targets.ts';
export { alteredConfigs, configLayers, layerValues, remergedConfigs } from './config-layers.ts';
export type { LayeredConfigs } from './config-layers.ts';
export { isRetentionSet, keepsDeadLetters } from './default-retention.ts';
export { deadLetterSources, deadLetterTopicsOf, forwardingTargets, HeldNames } from './held-names.ts';
export { CLUSTER_GAPS_MAX, GAP_OFFSETS_MAX, endBeforeGaps, gapsOf, PARTITION_GAPS_MAX } from './gaps.ts';
export { unmatchedPrincipal, unmatchedUser, userNameWarning } from './principal-names.ts';
export type { Gap } from './gaps.ts';
export { isInRacks, preferredRacks, preferredReplicas } from './preferred-leaders.ts';
export { PREFERRED_RACKS } from './rack-list.ts';
export { awaitsRescueElection, isBeyond, mayHoldRescueLoss, mayLoseRecords, runningRescue } from './rescue.ts';
export type { ForcedQuorum, OffsetSpan, Rescue, RescuedPartition } from './rescue.ts';
export { isReplacedDirectory, lostDirectoriesAfter } from './lost-directories.ts';
export { lastLossTerm, wasTruncated } from './loss-terms.ts';
export {
  partitionTier,
  rangeAt,
  rangeIndexAt,
  tierChanges,
  tierTermAt,
  tierTermEnd,
  isContiguousTier,
  listingRecords,
  unchangedTier,
} from './tiers.ts';
export type {
  PartitionTier,
  RetiredTier,
  SpanningTransaction,
  TermStart,
  TierChange,
  TierChanged,
  TierRange,
  Tiers,
  TopicTier,
} from './tiers.ts';
export { changedTier, tierEntries } from './tier-apply.ts';
export {
  COPY_DISABLE,
  DELETE_ON_DISABLE,
  REMOTE_STORAGE,
  SAME_AS_TOTAL,
  TIER_CONFIGS,
  TIERED_SEGMENT_BYTES,
  wantsTiering,
} from './tier-config.ts';
export { isForcedJump, isRescuedTier } from './tier-rescue.ts';
