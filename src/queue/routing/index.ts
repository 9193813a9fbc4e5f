/** Public API of routing: virtual hosts, exchanges, bindings and temporary queues. */
export type { Arguments, ArgumentValue, Policy } from '../../cluster/metadata/routing/index.ts';
export { intervalMs } from '../../cluster/metadata/routing/index.ts';
export type * from './api.ts';
export { readEnvelope, ROUTING_HEADERS } from './envelope.ts';
export type { Death } from './envelope.ts';
export { holderState, routeHeld } from './exchanges/rerouting.ts';
export { Routes } from './exchanges/routes.ts';
export { bindingResource } from './key-access.ts';
export { bindingKey, DIRECT_REPLY, exchangeResource, TOPIC_EXCHANGE, topicOfQueue, virtualTopicOf } from './names.ts';
export { NodeRouting } from './node-routing.ts';
export { memoryOf } from './temporary/temporary-totals.ts';
export type { RoutingError, RoutingErrorCode, RoutingResult } from './result.ts';
export { sortedByVhost } from './vhost-order.ts';
export { DELAYED_TOPIC } from './names.ts';
