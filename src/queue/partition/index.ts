/** Public API of the queue engine's host on a partition. */
export { QUEUE_GROUP } from './api.ts';
export type {
  Consumer,
  ConsumerOptions,
  Delivery,
  PeekedMessage,
  QueueEngine,
  QueueLeader,
  QueueObserver,
  StoredMessage,
  Subscription,
} from './api.ts';
export { subscriptionPolicy } from './policy.ts';
export type { ReplicaQueueState } from './api.ts';
export { readQueueControl } from './control-record.ts';
export type { ControlEntry } from './control-record.ts';
export { bytesMaxOf, messageBytes, PATH_MAX } from './forward-check.ts';
export { NodeQueueEngine } from './node-queue-engine.ts';
