/** The routes that list, create and delete virtual hosts, with their metadata and the sums of their queues. */
import { invalidChange, vhostMetadata } from '../../../../cluster/metadata/routing/index.ts';
import { metadataJson, metadataParameter } from '../../api/endpoints/parameter-definitions.ts';
import { valueOf } from '../../api/queue-calls.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { onCluster } from '../../route.ts';
import { badRequest, notFound, unsupported } from '../errors.ts';
import { flagField, textField } from '../fields.ts';
import { countFields, historyTime, queueStats, sumStats } from '../queue-stats.ts';
import type { QueueStats } from '../queue-stats.ts';
import { item, NO_CONTENT, pagedList, stored } from '../replies.ts';
import { nodeName, route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';
import { wantsCounts } from './queues.ts';

interface VhostRow {
  readonly name: string;
}

function vhostRow({ node }: ManagementCall, name: string): VhostRow {
  const states = [...node.image().brokers.values()].map((each) => [
    nodeName(each.node),
    each.fenced ? 'stopped' : 'running',
  ]);
  const metadata = metadataJson(vhostMetadata(node.image().routing, name));
  const fixed = { tracing: false, protected_from_deletion: false };
  const row = { name, ...metadata, metadata, ...fixed, cluster_state: Object.fromEntries(states) };
  return row;
}

/** Adds the sums over the queues that the caller may describe. */
async function withCounts(call: ManagementCall, rows: readonly VhostRow[]): Promise<readonly VhostRow[]> {
  if (!wantsCounts(call)) return rows;
  const byVhost = new Map(rows.map(({ name }): [string, (QueueStats | null)[]] => [name, []]));
  const all = await routingOf(call).listQueues(rows.length === 1 ? rows[0]?.name : undefined);
  const queues = all.filter(({ vhost }) => byVhost.has(vhost));
  const stats = await queueStats(call, queues);
  for (const [index, { vhost }] of queues.entries()) byVhost.get(vhost)?.push(stats[index] ?? null);
  return rows.map((row) => ({ ...row, ...countFields(sumStats(byVhost.get(row.name) ?? []), historyTime(call)) }));
}

export const VHOST_ROUTES: readonly ManagementRoute[] = [
  route('GET /vhosts', onCluster('describe'), (call) => {
    const rows = routingOf(call)
      .vhosts()
      .map((name) => vhostRow(call, name));
    return pagedList(call, rows, (page) => withCounts(call, page));
  }),

  route('GET /vhosts/:vhost', onCluster('describe'), async (call) => {
    const [row] = await withCounts(call, [vhostRow(call, vhostOf(call))]);
    return item(call, row);
  }),

  route('PUT /vhosts/:vhost', onCluster('alter'), async (call) => {
    if (flagField(call.body, 'tracing', false)) throw unsupported('tracing of a virtual host');
    if (flagField(call.body, 'protected_from_deletion', false)) throw unsupported('deletion protection');
    const vhost = call.param('vhost');
    const existed = call.node.image().routing.vhosts.has(vhost);
    textField(call.body, 'description', '');
    if (!Array.isArray(call.body['tags'])) textField(call.body, 'tags', '');
    const parameter = metadataParameter(call.node.image().routing, vhost, call.body);
    // Checked first, so that a refusal leaves no new virtual host.
    const invalid = parameter && invalidChange({ kind: 'set-parameter', parameter });
    if (invalid !== null) throw badRequest(invalid);
    valueOf(await routingOf(call).createVhost(vhost));
    if (parameter !== null) valueOf(await routingOf(call).setParameter(parameter));
    return stored(existed);
  }),

  route('DELETE /vhosts/:vhost', onCluster('alter'), async (call) => {
    if (!call.node.image().routing.vhosts.has(call.param('vhost'))) throw notFound();
    valueOf(await routingOf(call).deleteVhost(call.param('vhost')));
    return NO_CONTENT;
  }),
];
