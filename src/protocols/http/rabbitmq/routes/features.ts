/** The routes for RabbitMQ's feature flags and deprecated features. Tools ask them what the server can do. */
import { routingOf } from '../../api/routing-calls.ts';
import { onCluster } from '../../route.ts';
import { badRequest } from '../errors.ts';
import { list, NO_CONTENT } from '../replies.ts';
import { route } from '../route.ts';
import type { JsonObject, ManagementRoute } from '../route.ts';

/** The flags that stand for something a client can use here, with their descriptions. */
const FLAGS: ReadonlyMap<string, string> = new Map([
  ['implicit_default_bindings', 'Every queue is bound to the default exchange by its name'],
  ['quorum_queue', 'Queues with x-queue-type=quorum'],
  ['stream_queue', 'Queues with x-queue-type=stream'],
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

function flagRows(): JsonObject[] {
  return [...FLAGS].map(([name, desc]) => ({
    name,
    desc,
    state: 'enabled',
    stability: 'stable',
    doc_url: '',
    provided_by: 'flotilla',
  }));
}

export const FEATURE_ROUTES: readonly ManagementRoute[] = [
  route('GET /feature-flags', 'filtered', (call) => list(call, flagRows())),
  route('PUT /feature-flags/:flag/enable', onCluster('alter'), (call) => {
    if (!FLAGS.has(call.param('flag'))) throw badRequest('unsupported');
    return NO_CONTENT;
  }),
  route('GET /deprecated-features', 'filtered', (call) => list(call, DEPRECATED)),
  route('GET /deprecated-features/used', 'filtered', async (call) => {
    const isUsed = (await routingOf(call).listQueues()).some(({ durable, exclusive }) => !durable && !exclusive);
    return list(call, isUsed ? DEPRECATED.filter(({ name }) => name === TRANSIENT_QUEUES) : []);
  }),
];
