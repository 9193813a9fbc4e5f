/** Operations that the CLI and the HTTP API share. They reach the cluster through a Kafka client, and print nothing. */
export { bySeverity, checkClocks, checkFeatureLevel, checkHealth, finding } from './cluster-checks.ts';
export type { ClockOffset } from './cluster-checks.ts';
export { checkConsumers, COPY_GROUP_PREFIX } from './consumer-checks.ts';
export type { StuckLimits } from './consumer-checks.ts';
export { deadLetterQueuesAmong } from './dead-letter-queues.ts';
export type { Finding } from './finding.ts';
export { InvalidInput } from './invalid-input.ts';
export { readPlacement } from './placement.ts';
export type { PlacedPartition, Placement } from './placement.ts';
export { offsetsAt, positionOrNull, rangesOf, WHOLE_LOG } from './positions.ts';
export type { Bounds, Isolation, OffsetRange, Position } from './positions.ts';
export { queueAccounting } from './queue-accounting.ts';
export type { QueueAccounting } from './queue-accounting.ts';
export { GROUP_REASONS, PARTITION_REASONS } from './reasons.ts';
export { recordFromJson, recordJson } from './record-json.ts';
export { planSeek } from './seek.ts';
export { configValue, timeOrNull } from './typed-values.ts';
