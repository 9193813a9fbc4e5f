/** Calls routing as the management API's caller, and finds the queue or exchange that a path names. */
import { findExchange } from '../../../cluster/metadata/routing/index.ts';
import type { Exchange } from '../../../cluster/metadata/routing/index.ts';
import { exchangeResource, topicOfQueue } from '../../../queue/routing/index.ts';
import type { RoutedQueueInfo, RoutingResult, Session } from '../../../queue/routing/index.ts';
import { requestName, valueOf } from '../api/queue-calls.ts';
import { inSession, routingOf } from '../api/routing-calls.ts';
import { notAuthorised } from './errors.ts';
import type { ManagementCall } from './route.ts';

/** A fenced node refuses, because it may not know the leaders. */
export async function withSession<Value>(
  call: ManagementCall,
  vhost: string,
  work: (session: Session) => Promise<RoutingResult<Value>>,
): Promise<Value> {
  return valueOf(call.node.serving.queueRefusal ?? (await inSession(call, vhost, work)));
}

/** Comes before any lookup, so that a caller without the right cannot tell what exists. */
function demandDescribe(call: ManagementCall, resource: string): void {
  const { caller, node } = call;
  if (!node.security.authorizer.authorize(caller, 'describe', 'topic', resource, requestName(call)))
    throw notAuthorised(`access denied: ${caller.principal} needs describe on topic ${JSON.stringify(resource)}`);
}

/** The exchange that the path's parameter names. `amq.default` stands for the one without a name. */
export function exchangeName(call: ManagementCall, parameter = 'exchange'): string {
  return call.param(parameter) === 'amq.default' ? '' : call.param(parameter);
}

export function exchangeOf(call: ManagementCall, vhost: string, name = exchangeName(call)): Exchange | undefined {
  demandDescribe(call, exchangeResource(call.node.security.crypto, vhost, name));
  return findExchange(call.node.image().routing, vhost, name);
}

export function queueOf(call: ManagementCall, vhost: string, name = call.param('queue')): RoutedQueueInfo | undefined {
  demandDescribe(call, topicOfQueue(call.node.security.crypto, vhost, name));
  return routingOf(call).queue(vhost, name);
}

export function isSet({ query }: ManagementCall, parameter: string): boolean {
  return query.get(parameter) === 'true';
}
