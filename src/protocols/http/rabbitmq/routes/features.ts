/** The routes for RabbitMQ's feature flags and deprecated features. Tools ask them what the server can do. */
import { FeatureLevel } from '../../../../platform/feature-level/index.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { onCluster } from '../../route.ts';
import { badRequest } from '../errors.ts';
import { list, NO_CONTENT } from '../replies.ts';
import { route } from '../route.ts';
import type { JsonObject, ManagementCall, ManagementRoute } from '../route.ts';

/** The flags that stand for something a client can use here, with the feature level that it needs. */
const FLAGS: ReadonlyMap<string, readonly [level: number, description: string]> = new Map([
  ['implicit_default_bindings', [FeatureLevel.V2, 'Every queue is bound to the default exchange by its name']],
  ['quorum_queue', [FeatureLevel.V2, 'Queues with x-queue-type=quorum']],
  ['stream_queue', [FeatureLevel.V3, 'Queues with x-queue-type=stream']],
]);

const TRANSIENT_QUEUES = 'transient_nonexcl_queues';
const DEPRECATED: readonly JsonObject[] = [
  ['classic_queue_mirroring', 'removed', 'Every queue that is not exclusive is replicated, whatever its ha-mode'],
  ['global_qos', 'permitted_by_default', 'A prefetch that the consumers of a channel share'],
  [
    TRANSIENT_QUEUES,
    'permitted_by_default',
    'Queues that are neither durable nor exclusive; they are stored like durable ones',
  ],
].map(([name, phase, desc]) => ({
  name,
  desc,
  deprecation_phase: phase,
  state: phase === 'removed' ? 'denied' : 'permitted',
  doc_url: '',
  provided_by: 'flotilla',
}));

function flagRows({ node }: ManagementCall): JsonObject[] {
  return [...FLAGS].map(([name, [level, desc]]) => ({
    name,
    desc,
    state: node.image().featureLevel >= level ? 'enabled' : 'disabled',
    stability: 'stable',
    doc_url: '',
    provided_by: 'flotilla',
  }));
}

function requireEnabled(call: ManagementCall): void {
  const [level] = FLAGS.get(call.param('flag')) ?? [];
  if (level === undefined) throw badRequest('unsupported');
  if (call.node.image().featureLevel < level)
    throw badRequest(`${call.param('flag')} needs feature level ${level}: run \`flotilla cluster upgrade\``);
}

export const FEATURE_ROUTES: readonly ManagementRoute[] = [
  route('GET /feature-flags', 'filtered', (call) => list(call, flagRows(call))),
  route('PUT /feature-flags/:flag/enable', onCluster('alter'), (call) => {
    requireEnabled(call);
    return NO_CONTENT;
  }),
  route('GET /deprecated-features', 'filtered', (call) => list(call, DEPRECATED)),
  route('GET /deprecated-features/used', 'filtered', async (call) => {
    const isUsed = (await routingOf(call).listQueues()).some(({ durable, exclusive }) => !durable && !exclusive);
    return list(call, isUsed ? DEPRECATED.filter(({ name }) => name === TRANSIENT_QUEUES) : []);
  }),
];
