/** Public API of routing: virtual hosts, exchanges, bindings and temporary queues. */
export { invalidChange } from '../../cluster/metadata/routing/index.ts';
export type {
  Arguments,
  ArgumentValue,
  ExchangeType,
  Policy,
  RoutingChange,
} from '../../cluster/metadata/routing/index.ts';
export type * from './api.ts';
export { readEnvelope } from './envelope.ts';
export type { Death, Envelope } from './envelope.ts';
export { DIRECT_REPLY, exchangeResource, topicOfQueue } from './names.ts';
export { NodeRouting } from './node-routing.ts';
export { memoryOf } from './temporary-totals.ts';
export type { RoutingError, RoutingErrorCode, RoutingResult } from './result.ts';
