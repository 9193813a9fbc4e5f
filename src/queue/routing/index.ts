/** Public API of routing: virtual hosts, exchanges, bindings and temporary queues. */
export type { Arguments, ArgumentValue, ExchangeType, Policy } from '../../cluster/metadata/index.ts';
export type * from './api.ts';
export { readEnvelope, ROUTING_HEADER_PREFIX } from './envelope.ts';
export type { Death, Envelope } from './envelope.ts';
export type { RoutingError, RoutingErrorCode, RoutingResult } from './result.ts';
