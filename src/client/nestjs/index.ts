/** `flotilla/nestjs`: queues, processors and listeners as providers of a NestJS application. */
export {
  InjectClient,
  InjectQueue,
  OnQueueEvent,
  OnWorkerEvent,
  Processor,
  QueueEventsListener,
} from './decorators.ts';
export { FlotillaModule } from './flotilla-module.ts';
export { QueueEventsHost, WorkerHost } from './hosts.ts';
export type * from './options.ts';
export { getClientToken, getQueueToken } from './tokens.ts';
