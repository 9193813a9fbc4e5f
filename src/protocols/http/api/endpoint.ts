/** The form of an API endpoint: its schemas, permission and handler. The routes and the OpenAPI document are both made from it. */
import type { Static, TObject, TSchema } from 'typebox';
import type { KafkaClient } from '../../../client/index.ts';
import type { ClusterTimeline } from '../../../cluster/metadata-log/index.ts';
import type { HttpWrite, JobWorker } from '../../../platform/ports/index.ts';
import type { AdminView } from '../admin-view.ts';
import type { ObservedNode } from '../observed-node.ts';
import type { Route, RouteCall } from '../route.ts';
import type { CallerClients } from './caller-clients.ts';
import type { Sessions } from './sessions.ts';

export const API_ROOT = '/api/v1';

export interface ApiServices {
  readonly node: ObservedNode;
  readonly view: AdminView;
  readonly clients: CallerClients;
  readonly sessions: Sessions;
  readonly timeline: ClusterTimeline;
  /** Encodes and decodes records. The simulator has none. */
  readonly schemaWorker: JobWorker | undefined;
  readonly faultController: { readonly url: string; readonly token: string } | null;
}

export interface ApiCall<Query = unknown, Body = unknown> extends Omit<RouteCall, 'query'>, ApiServices {
  readonly query: Query;
  readonly body: Body;
  /** Acts as the caller, and is closed with the response. */
  kafka(): KafkaClient;
}

export type DeepReadonly<T> = T extends object ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> } : T;

/** Writes server-sent events. An error that it throws becomes the last event. */
export type EventStream = (write: HttpWrite) => Promise<void>;

interface Described<Query extends TObject, Body extends TSchema, Result extends TSchema> {
  readonly method: Route['method'];
  /** Below {@link API_ROOT}. */
  readonly path: string;
  readonly summary: string;
  /** Checked before the handler runs. With `filtered`, `needs` says what the handler or its Kafka requests check. */
  readonly requires: Route['requires'];
  readonly needs?: string;
  /** Writes an audit line of its own, for a change whose Kafka requests write none. */
  readonly audited?: true;
  /** Served in read-only mode although it is no GET. */
  readonly changesNothing?: true;
  /** It may wait for long, and counts against the limit of streams. */
  readonly waits?: true;
  /** It reads many groups or topics at once, so its `kafka()` is a `MergingClient`. Implied by `changesNothing`. */
  readonly mergesLookups?: true;
  readonly query?: Query;
  readonly body?: Body;
  /** Makes the body from bytes that are not sent as `application/json`. */
  readonly rawBody?: (bytes: Buffer) => Static<Body>;
  /** The response, or (`streams`) the data of each event. */
  readonly returns: Result;
  readonly streams?: true;
}

interface Handled<Query extends TObject, Body extends TSchema, Result extends TSchema> extends Described<
  Query,
  Body,
  Result
> {
  /** The current instance of the object that the request changes, for the header `flotilla-instances`. */
  instance?(call: ApiCall<Static<Query>, Static<Body>>): string | Promise<string>;
  handle(
    call: ApiCall<Static<Query>, Static<Body>>,
  ): NoInfer<DeepReadonly<Static<Result>> | Promise<DeepReadonly<Static<Result>> | EventStream>>;
}

export type Endpoint = Described<TObject, TSchema, TSchema> & {
  instance?(call: ApiCall): string | Promise<string>;
  handle(call: ApiCall): unknown;
};

export function endpoint<Query extends TObject, Body extends TSchema, Result extends TSchema>(
  definition: Handled<Query, Body, Result>,
): Endpoint {
  return definition as unknown as Endpoint;
}

export function pageOf<Row>(
  rows: readonly Row[],
  { offset, limit }: { readonly offset: number; readonly limit: number },
): readonly Row[] {
  return rows.slice(offset, offset + limit);
}

/** For `sort=match`: 0 for the very name, 1 for it in another case, 2 for a prefix, otherwise 3. */
export function matchRank(name: string, search: string): number {
  const [lower, wanted] = [name.toLowerCase(), search.toLowerCase()];
  return [name === search, lower === wanted, lower.startsWith(wanted), true].indexOf(true);
}
