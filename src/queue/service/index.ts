/** Public API of the node-wide queue service. */
export type * from './messages.ts';
export { failuresOf } from './messages.ts';
export { LEADERSHIP_LOST, peekOffsets, withSubscription } from './leader-calls.ts';
export { contentBytes, payloadBytes } from '../engine/message/index.ts';
export { changeTopic, deleteQueue, registerSubscription } from './queue-admin.ts';
export type { AdminContext, TopicCommand } from './queue-admin.ts';
export { queueNameOfTopic, topicOfQueueName } from '../../cluster/metadata/index.ts';
export type * from './queue-service.ts';
export { mapResult, OK, ok, queueError } from './result.ts';
export type { QueueError, QueueErrorCode, Result } from './result.ts';
export { NodeQueues } from './node-queues.ts';
export { denied } from './denials.ts';
export type { Jobs } from './jobs.ts';
export { MESSAGES_MAX, notWithin, outOfRange, overlongGroup } from './limits.ts';
export { REQUEST_TIMEOUT_MS } from './relay/router.ts';
export { clientTopic, findTopic, wrongMode } from './topics.ts';
