/** The health, metrics and status routes, and those that accept data loss. */
import { inSlices, mapRows } from '../../../storage/index.ts';
import type { Steps } from '../../../storage/index.ts';
import type { HttpAnswer } from '../../platform/ports/index.ts';
import type { AdminActions, AdminView, ClusterStatusView, HostedReplica, TopicView } from './admin-view.ts';
import { PROMETHEUS_TYPE, prometheusLines } from '../../platform/metrics/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import { longJson, streamedBody, wholeBody } from './long-bodies.ts';
import { lossRoutes } from './loss-routes.ts';
import { failure, get, json, onCluster, onTopic } from './route.ts';
import type { Route, RouteCall } from './route.ts';

const UNSTREAMED_SERIES_MAX = 2000;

/** @param samples what /metrics shows */
export function adminRoutes(
  view: AdminView,
  actions: AdminActions,
  samples = (): Promise<readonly MetricSample[]> => currentMetrics(view),
): readonly Route[] {
  const { budget } = view;
  const report = async (steps: Steps<unknown>): Promise<HttpAnswer> => longJson(budget, await inSlices(budget, steps));
  const metrics = async (): Promise<HttpAnswer> => {
    const all = await samples();
    const lines = await inSlices(budget, prometheusLines(all));
    const body = all.length > UNSTREAMED_SERIES_MAX ? streamedBody(budget, lines) : await wholeBody(budget, lines);
    return { status: 200, contentType: PROMETHEUS_TYPE, body };
  };
  return [
    get('/healthz', 'public', () => health(view.unhealthy(), 'ok')),
    get('/readyz', 'public', ({ query }) => readiness(view, query.getAll('exclude'), query.getAll('include'))),
    { ...get('/metrics', onCluster('describe'), metrics), anyHost: true },
    get('/v1/status', onCluster('describe'), () => report(view.statusSteps())),
    get('/v1/quorum', onCluster('describe'), () => json(view.quorum())),
    get('/v1/brokers', onCluster('describe'), async () => json((await currentStatus(view)).brokers)),
    get('/v1/config', onCluster('describe-configs'), () => json(view.config())),
    { ...get('/v1/topics', 'filtered', (call) => report(visibleTopics(view, call))), listsMetadata: true },
    get('/v1/hosted', 'filtered', (call) => report(visibleReplicas(view, call))),
    get('/v1/hosted/:topic', onTopic('describe'), (call) => report(view.hosted(call.param('topic')))),
    get('/v1/partitions/:topic/:index', onTopic('describe'), (call) => {
      const found = view.partition(call.param('topic'), Number(call.param('index')));
      return found === null ? failure(404, 'no such partition') : json(found);
    }),
    ...(actions.inspection?.routes() ?? []),
    ...lossRoutes(actions),
  ];
}

function readiness(view: AdminView, excluded: readonly string[], included: readonly string[]): HttpAnswer {
  if (excluded.some((check) => check !== 'majority'))
    return { ...health('exclude: the only value is majority', ''), status: 400 };
  if (included.some((check) => check !== 'caught-up'))
    return { ...health('include: the only value is caught-up', ''), status: 400 };
  const obstacle = view.obstacle?.() ?? null;
  if (obstacle !== null) return health(`not ready: ${obstacle}`, '');
  const problem = view.ready() ? view.impairment(excluded.length === 0) : 'not ready';
  return health(problem ?? (included.length > 0 ? view.catchingUp() : null), 'ready');
}

function health(problem: string | null, ok: string): HttpAnswer {
  return { status: problem === null ? 200 : 503, contentType: 'text/plain; charset=utf-8', body: `${problem ?? ok}\n` };
}

export async function currentMetrics(view: AdminView): Promise<readonly MetricSample[]> {
  await view.refreshMetrics?.();
  return inSlices(view.budget, view.metricSteps());
}

export function currentStatus(view: AdminView): Promise<ClusterStatusView> {
  return inSlices(view.budget, view.statusSteps());
}

function* visibleTopics(view: AdminView, call: RouteCall): Steps<readonly TopicView[]> {
  return yield* mapRows(yield* view.topics(), (each) => {
    if (!call.allows('describe', 'topic', each.topic)) return undefined;
    return call.allows('describe-configs', 'topic', each.topic) ? each : { ...each, configs: {} };
  });
}

function* visibleReplicas(view: AdminView, call: RouteCall): Steps<readonly HostedReplica[]> {
  return yield* mapRows(yield* view.hosted(null), (each) =>
    call.allows('describe', 'topic', each.topic) ? each : undefined,
  );
}
