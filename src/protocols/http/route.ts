/** The form of an HTTP route. It cannot be written without stating who may call it. */
import type { HttpAnswer } from '../../platform/ports/index.ts';
import { CLUSTER_RESOURCE } from '../../security/index.ts';
import type { Caller, Login, Operation, ResourceType } from '../../security/index.ts';
import type { TrackedRequest } from './http-connection.ts';

export interface RouteInput {
  /** The decoded value of `:name` in the route's path. */
  param(name: string): string;
  readonly query: URLSearchParams;
}

export interface RouteCall extends RouteInput {
  readonly request: TrackedRequest;
  readonly caller: Caller;
  /** Null: anonymous. */
  readonly login: Login | null;
  /** For filtering a listing. */
  allows(operation: Operation, type: ResourceType, name: string): boolean;
}

export interface Permission {
  readonly operation: Operation;
  readonly type: ResourceType;
  resource(input: RouteInput): string;
}

export interface Route {
  /** GET also serves HEAD. The others are audited. */
  readonly method: 'GET' | 'POST' | 'PATCH' | 'DELETE';
  /** Not audited here: it changes only data, or a Kafka request that it makes is audited. */
  readonly unaudited?: boolean;
  /** `:name` matches any segment, `:index` only a number. */
  readonly path: string;
  /** `public`: nothing is checked. `filtered`: the route lists only what {@link RouteCall.allows}, or acts as the caller. */
  readonly requires: Permission | 'public' | 'filtered';
  /** Served under every host name, because scrapers find nodes by service discovery. */
  readonly anyHost?: true;
  /** Refused until the node has caught up after its start. */
  readonly listsMetadata?: boolean;
  /** Required value of the header `flotilla-confirm`. */
  readonly confirm?: string;
  respond(call: RouteCall): HttpAnswer | Promise<HttpAnswer>;
}

export function onCluster(operation: Operation): Permission {
  return { operation, type: 'cluster', resource: () => CLUSTER_RESOURCE };
}

/** For paths with `:topic`. */
export function onTopic(operation: Operation): Permission {
  return { operation, type: 'topic', resource: (input) => input.param('topic') };
}

export function get(path: string, requires: Route['requires'], respond: Route['respond']): Route {
  return { method: 'GET', path, requires, respond };
}

export function json(value: unknown, status = 200): HttpAnswer {
  return { status, contentType: 'application/json; charset=utf-8', body: `${JSON.stringify(value)}\n` };
}

export function failure(status: number, error: string, headers: HttpAnswer['headers'] = {}): HttpAnswer {
  return { ...json({ error }, status), headers };
}
