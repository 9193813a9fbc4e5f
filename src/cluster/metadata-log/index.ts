/** The face of the metadata log: the replicated state machine behind the controller and every node's image. */
export { METADATA_DIRECTORY, MetadataGroup } from './metadata-group.ts';
export { Bootstrap } from './bootstrap.ts';
export { StartupRepair } from './startup-repair.ts';
export { replayMetadata } from './replay-metadata.ts';
export { MetadataHistory } from './metadata-history.ts';
export { imageAt, partitionEvents } from './history-queries.ts';
export type { PartitionEvent } from './history-queries.ts';
export { ClusterTimeline } from './cluster-timeline.ts';
export type { TimelineEvent } from './cluster-timeline.ts';
