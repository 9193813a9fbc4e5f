/** The face of what coordinators have in common: their partition of an internal topic, and who leads it. */
export { Alarm } from './alarm.ts';
export { CoordinatorMemory } from './coordinator-memory.ts';
export type { Heap } from './coordinator-memory.ts';
export { inBatches } from './in-batches.ts';
export { InternalTopic } from './internal-topic.ts';
export { LedPartitions } from './led-partitions.ts';
export { recordBytes } from './log-image.ts';
export type { LogImage, RecordPlace } from './log-image.ts';
export type {
  AppendRefusal,
  BatchTransaction,
  KeyValueRecord,
  LogMarker,
  PartitionLog,
  RecordRun,
  Settlement,
} from './partition-log.ts';
export { PartitionTerm, WITHHELD_STATE_REMEDY } from './partition-term.ts';
export { PartitionWriter, writeError } from './partition-writer.ts';
export type { Settled } from './pending-appends.ts';
export { encode, int16 } from './record-codec.ts';
export { DEFAULT_COORDINATOR_LOG_SETTINGS } from './settings.ts';
export type { CoordinatorLogSettings } from './settings.ts';
export { coordinatorLog } from './coordinator-log.ts';
export type { LedPartition } from './led-partitions.ts';
