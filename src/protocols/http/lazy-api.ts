/** Sends requests for the HTTP APIs, the console and node reports to their code, which is loaded when the first one arrives. */
import type { HttpAnswerer } from '../../platform/ports/index.ts';
import type { NodeServices } from '../index.ts';
import type { NodeReports } from './api/node-reports.ts';
import { REPORTS } from './peer-methods.ts';
import { failure } from './route.ts';

const API_TARGET = /^\/(api\/|console\/|\?|$)/;

export interface LoadedApi {
  readonly answer: HttpAnswerer;
  readonly management: HttpAnswerer;
  readonly schemaRegistry: HttpAnswerer;
  readonly reports: NodeReports;
}

export interface HttpPorts {
  readonly admin: HttpAnswerer;
  /** RabbitMQ's management API. */
  readonly management: HttpAnswerer;
  readonly schemaRegistry: HttpAnswerer;
}

/** @param others serves all other paths of the admin port */
export function lazyApi(node: NodeServices, load: () => Promise<LoadedApi>, others: HttpAnswerer): HttpPorts {
  let loading: Promise<LoadedApi | null> | null = null;
  const loaded = (): Promise<LoadedApi | null> =>
    (loading ??= load().then(undefined, (error: unknown) => {
      node.options.ports.log.log('error', 'cannot load the HTTP API', { reason: String(error) });
      loading = null;
      return null;
    }));
  const unavailable = 'cannot load the HTTP API; see the log of the node';
  for (const name of Object.keys(REPORTS) as (keyof NodeReports)[])
    node.rpc.serve<unknown, unknown>(REPORTS[name], async (argument) => {
      const api = await loaded();
      if (api === null) throw new Error(unavailable);
      return api.reports[name](argument as never);
    });
  const lazy =
    (part: 'answer' | 'management' | 'schemaRegistry'): HttpAnswerer =>
    async (request) =>
      (await loaded())?.[part](request) ?? failure(503, unavailable);
  const api = lazy('answer');
  return {
    admin: (request) => (API_TARGET.test(request.target) ? api : others)(request),
    management: lazy('management'),
    schemaRegistry: lazy('schemaRegistry'),
  };
}
