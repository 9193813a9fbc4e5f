/** The Kafka server's face: connections and the form of handlers. */
export { apiHandler, respond } from './api-handler.ts';
export type { ApiHandler, HandlerResult, RequestContext } from './api-handler.ts';
export { KafkaServer } from './kafka-server.ts';
export { waitedMsOf } from './send-backlog.ts';
export type { SendBacklog } from './send-backlog.ts';
