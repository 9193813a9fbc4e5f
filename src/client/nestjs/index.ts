/** `flotilla/nestjs`: queues, processors and listeners as providers of a NestJS application. */
export { InjectClient, InjectQueue, OnWorkerEvent, Processor } from './decorators.ts';
export { FlotillaModule } from './flotilla-module.ts';
export { WorkerHost } from './hosts.ts';
export type * from './options.ts';
export { getClientToken, getQueueToken } from './tokens.ts';
