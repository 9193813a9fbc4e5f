/** Public API of the node-wide queue service. */
export type * from './messages.ts';
export { failuresOf } from './messages.ts';
export { peekOffsets, withSubscription } from './leader-calls.ts';
export { contentBytes, payloadBytes } from '../engine/message/index.ts';
export { changeTopic } from './queue-admin.ts';
export type { TopicCommand } from './queue-admin.ts';
export { queueNameOfTopic, topicOfQueueName } from '../../cluster/metadata/index.ts';
export type * from './queue-service.ts';
export { OK, ok, queueError } from './result.ts';
export type { QueueError, QueueErrorCode, Result } from './result.ts';
export { NodeQueues } from './node-queues.ts';
