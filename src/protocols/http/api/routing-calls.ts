/** Calls the node's routing service as the HTTP caller, and checks the argument tables of requests. */
import type { Arguments, Routing, RoutingResult, Session } from '../../../queue/routing/index.ts';
import { ApiError } from './api-error.ts';
import type { ApiCall } from './endpoint.ts';
import { requestName } from './queue-calls.ts';

const DEPTH_MAX = 16;

export function routingOf(call: ApiCall): Routing {
  return call.node.routing.as(call.caller, requestName(call), 'http');
}

/** For a route that shows or limits queues or bindings. */
export function withSyncedTable<Route extends { handle(call: Pick<ApiCall, 'node'>): unknown }>(route: Route): Route {
  return { ...route, handle: (call) => call.node.routing.syncTable().then(() => route.handle(call)) };
}

export async function inSession<Value>(
  call: ApiCall,
  vhost: string,
  work: (session: Session) => Promise<RoutingResult<Value>>,
): Promise<RoutingResult<Value>> {
  const owner = routingOf(call).connect(vhost);
  if (owner.kind === 'error') return owner;
  return work(owner.value.session()).finally(() => void owner.value.close());
}

function isArgument(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return typeof value !== 'number' || Number.isFinite(value);
  return depth < DEPTH_MAX && Object.values(value).every((each) => isArgument(each, depth + 1));
}

/** Older RabbitMQ exports write an empty table as a list. */
export function argumentsOf(field: string, table: object | null | undefined): Arguments {
  if (table == null || Array.isArray(table)) return {};
  if (isArgument(table, 0)) return table as Arguments;
  throw new ApiError(400, `${field}: expected finite numbers and at most ${DEPTH_MAX} levels of nesting`);
}
