/** Kafka share groups on partition leaders: acquiring and acknowledging records on the queue engine. */
export { unlessLate } from './deadline.ts';
export { invalidAcknowledgements } from './acknowledgements.ts';
export { NOT_LEADER } from './share-consumer.ts';
export type { AcknowledgementBatch, Acquisition, ShareConsumer, ShareError } from './share-consumer.ts';
export { SharePartitions } from './share-partitions.ts';
