/** The face of configuration: settings as they are written, and as a node uses them. */
export { isSoleFounder } from './missing-settings.ts';
export { nearest } from './nearest.ts';
export { nodeConfig } from './node-config.ts';
export type { InternalTopicSettings, NodeConfig, VoterAddress } from './node-config.ts';
export { segmentFilesMax } from './open-files.ts';
export { describeSettings, readEnvironment, readSettings } from './read-settings.ts';
export type { ReadSettings, Settings, SettingSources } from './read-settings.ts';
export { describeAllowed, describeMeaning } from './setting.ts';
export type { Setting } from './setting.ts';
export { SETTINGS } from './settings.ts';
export { reportedSettings } from './reported-settings.ts';
export { retentionInForce, withRetentionInForce } from './retention.ts';
export { removalWarnings, settingWarnings } from './setting-warnings.ts';
export { memoryBudget, stateBytes } from './memory-budget.ts';
export type { ProtocolConfig } from './listeners.ts';
export {
  enabledProtocols,
  followedProtocol,
  isHttpProtocol,
  MANAGEMENT,
  PASSWORD_PROTOCOLS,
  PROTOCOL_NAMES,
  PROTOCOLS,
  SCHEMA_REGISTRY,
} from './protocols.ts';
export type { AdapterName, ProtocolName } from './protocols.ts';
export { isLoopback, openListeners, plaintextLogins } from './open-listeners.ts';
export {
  autoWorkerCount,
  CLUSTER_NODES_MAX,
  workerDirectory,
  workerNodeId,
  workerProblems,
  workerSettings,
} from './workers.ts';
export type { WorkerPlan } from './workers.ts';
export { adminRequiresLogin } from './admin-access.ts';
