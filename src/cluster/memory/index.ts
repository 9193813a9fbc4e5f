/** Limits on the state that clients can make a node remember. See docs/internals/state-memory.md. */
export { describeNames } from './describe-names.ts';
export {
  clusterLimit,
  HEAP_SHORT_STATE_BYTES,
  heapCapacity,
  kindLimit,
  mebibytes,
  memoryRemedy,
  nodeLimit,
  nodeShare,
  noMemoryFor,
  STATE_KINDS,
} from './kinds.ts';
export type { StateKind } from './kinds.ts';
export { addsGroupConfigs, groupConfigBytes } from './config-costs.ts';
export type { HeldMemory } from './held-memory.ts';
export { levelWithin, SharedLimit } from './shared-limit.ts';
export type { SharedLimitOptions } from './shared-limit.ts';
export { StateMemory, WARNING_SHARE } from './state-memory.ts';
export type { KindUsage, UsageSource } from './state-memory.ts';
export {
  registryBytesMax,
  reportMetadataUsage,
  routingBytesMax,
  securityBytes,
  securityEntries,
} from './metadata-usage.ts';
export {
  chargedNodes,
  idleReplicaCost,
  metadataCost,
  ReplicaCharges,
  replicaCost,
  replicaLimit,
  topicDetailsCost,
} from './replica-charges.ts';
export type { Purpose } from './replica-charges.ts';
export { partitionTierBytes, tierBytes } from './tier-costs.ts';
