/** The form of a route of RabbitMQ's management API. It cannot be written without stating who may call it. */
import type { HttpAnswer } from '../../../platform/ports/index.ts';
import type { AmqpMessages } from '../../index.ts';
import type { ApiCall, ApiServices } from '../api/endpoint.ts';
import type { Permission } from '../route.ts';
import { notFound } from './errors.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

export interface ManagementServices extends ApiServices {
  readonly loadAmqpMessages: () => Promise<AmqpMessages>;
}

/** It is an `ApiCall`, so the helpers of `/api/v1` take it. `body` is `{}` if the request has none. */
export interface ManagementCall extends ApiCall<URLSearchParams, JsonObject>, ManagementServices {}

export interface ManagementRoute {
  /** GET also serves HEAD. */
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** Below `/api`. `:name` matches any segment. The first route of the table that matches serves the request. */
  readonly path: string;
  /** Checked before the body is read. `filtered`: the handler acts as the caller, or lists only what the caller may describe. */
  readonly requires: Permission | 'filtered';
  /** Writes an audit line of its own. Changes through routing and Kafka requests are audited there. */
  readonly audited?: true;
  /** Throws `ManagementError`, `ApiError`, `ClientError` or `InvalidInput` to fail. */
  handle(call: ManagementCall): HttpAnswer | Promise<HttpAnswer>;
}

/** `route('GET /queues/:vhost', 'filtered', handle)` */
export function route(
  line: `${ManagementRoute['method']} /${string}`,
  requires: ManagementRoute['requires'],
  handle: ManagementRoute['handle'],
  options: Pick<ManagementRoute, 'audited'> = {},
): ManagementRoute {
  const [method, path] = line.split(' ') as [ManagementRoute['method'], string];
  return { method, path, requires, handle, ...options };
}

/** The path's `:vhost`. Throws 404 if there is no such virtual host. */
export function vhostOf(call: ManagementCall): string {
  const vhost = call.param('vhost');
  if (call.node.image().routing.vhosts.has(vhost)) return vhost;
  throw notFound(call.request.method === 'GET' ? undefined : 'vhost_not_found');
}

/** `GET path` for all virtual hosts, and `GET path/:vhost` for one. */
export function perVhost(
  path: `/${string}`,
  requires: ManagementRoute['requires'],
  handle: (call: ManagementCall, vhost: string | undefined) => HttpAnswer | Promise<HttpAnswer>,
): readonly ManagementRoute[] {
  return [
    route(`GET ${path}`, requires, (call) => handle(call, undefined)),
    route(`GET ${path}/:vhost`, requires, (call) => handle(call, vhostOf(call))),
  ];
}

export { nodeName } from '../../index.ts';
