/** The routes that list, declare, purge and delete queues. Counts are read only if the response needs them. */
import { cappedPolicy, operatorPolicyOf, queueSettings } from '../../../../cluster/metadata/routing/index.ts';
import type { MetadataImage } from '../../../../cluster/metadata/index.ts';
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import type { RoutedQueueInfo } from '../../../../queue/routing/index.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { badRequest, notFound } from '../errors.ts';
import { flagField, tableField, textField } from '../fields.ts';
import { sessionsOf } from '../node-state.ts';
import { countFields, historyTime, queueStats } from '../queue-stats.ts';
import { columnsOf, item, mapInSlices, NO_CONTENT, pagedList, stored } from '../replies.ts';
import { nodeName, perVhost, route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';
import { isSet, queueOf, withSession } from '../routing-calls.ts';
import { consumerRows } from './consumers.ts';

const COUNTED_FIELD = /^(messages?(_|$)|consumer(s|_details)$)/;
const NO_DEFINITION = {};

/** False if the request needs no counts, so that it is served while some are unknown. */
export function wantsCounts(call: ManagementCall): boolean {
  if (isSet(call, 'disable_stats') && !isSet(call, 'enable_queue_totals')) return false;
  const columns = columnsOf(call);
  return columns === null || [...columns.keys(), call.query.get('sort') ?? ''].some((name) => COUNTED_FIELD.test(name));
}

/** The row holds its queue under a symbol, which JSON leaves out. */
const QUEUE = Symbol('queue');
type QueueRow = Record<string, unknown> & { readonly [QUEUE]: RoutedQueueInfo };

function queueRow(image: MetadataImage, queue: RoutedQueueInfo): QueueRow {
  const { vhost, name, topic, policy } = queue;
  const type = queue.arguments['x-queue-type'] ?? 'classic';
  const partition = topic === null ? undefined : image.topicsByName.get(topic)?.partitions[0];
  const leader = queue.node ?? partition?.leader ?? null;
  const node = leader === null ? undefined : nodeName(leader);
  const own = policy === null ? undefined : image.routing.vhosts.get(vhost)?.byName.get(policy);
  const operator = topic === null || image.routing.queues.has(topic) ? operatorPolicyOf(image.routing, queue) : null;
  const definition = cappedPolicy(own ?? null, operator)?.definition;
  const row: QueueRow = {
    [QUEUE]: queue,
    name,
    vhost,
    type,
    durable: queue.durable,
    auto_delete: queue.autoDelete,
    exclusive: queue.exclusive,
    arguments: queue.arguments,
    node,
    state: leader === null ? 'down' : 'running',
    policy,
    operator_policy: operator?.name ?? null,
    effective_policy_definition: definition ?? NO_DEFINITION,
  };
  if (type === 'classic' || partition === undefined) return row;
  const entry = image.routing.queues.get(topic ?? '');
  if (type === 'quorum' && entry !== undefined)
    row['delivery_limit'] = queueSettings(image.routing, entry).deliveryLimit ?? 'unlimited';
  row['leader'] = node;
  row['members'] = partition.replicas.map(nodeName);
  row['online'] = partition.replicas.filter((each) => image.brokers.get(each)?.fenced === false).map(nodeName);
  return row;
}

/** Leaves out the queues that have been deleted meanwhile. */
async function withCounts(call: ManagementCall, rows: readonly QueueRow[]): Promise<readonly QueueRow[]> {
  if (!wantsCounts(call)) return rows;
  const queues = rows.map((row) => row[QUEUE]);
  const [all, sampledAt] = [await queueStats(call, queues), historyTime(call)];
  let index = 0;
  await mapInSlices(call, rows, (row) => {
    const stats = all[index++];
    if (stats != null) Object.assign(row, countFields(stats, sampledAt))['consumers'] = stats.consumers;
  });
  return rows.filter((_, at) => all[at] !== null);
}

async function listQueues(call: ManagementCall, vhost: string | undefined): Promise<HttpAnswer> {
  const queues = await routingOf(call).listQueues(vhost);
  const image = call.node.image();
  const rows = await mapInSlices(call, queues, (queue) => queueRow(image, queue));
  return pagedList(call, rows, (page) => withCounts(call, page));
}

async function declareQueue(call: ManagementCall): Promise<HttpAnswer> {
  const [vhost, name, { body }] = [vhostOf(call), call.param('queue'), call];
  if (name === '') throw badRequest('the queue needs a name');
  if (flagField(body, 'exclusive', false))
    throw badRequest('an exclusive queue would end with this request; declare it over AMQP');
  const [type, given] = [textField(body, 'type', ''), tableField(body, 'arguments', {})];
  const queue = {
    name,
    durable: flagField(body, 'durable', false),
    autoDelete: flagField(body, 'auto_delete', false),
    arguments: given,
  };
  const existed = routingOf(call).queue(vhost, name) !== undefined;
  await withSession(call, vhost, (session) => session.declareQueue(queue));
  if (type !== '' && type !== (given['x-queue-type'] ?? 'classic')) {
    const effect = 'as in RabbitMQ, only the argument x-queue-type chooses the type';
    call.node.ignoredOptions.report({
      protocol: 'http',
      option: 'type',
      resource: `queue '${name}' in vhost '${vhost}'`,
      effect,
    });
  }
  return stored(existed);
}

function existingQueue(call: ManagementCall): RoutedQueueInfo {
  const queue = queueOf(call, call.param('vhost'));
  if (queue === undefined) throw notFound();
  return queue;
}

async function describeQueue(call: ManagementCall): Promise<HttpAnswer> {
  const queue = existingQueue(call);
  const [row] = await withCounts(call, [queueRow(call.node.image(), queue)]);
  if (row?.['consumers'] === undefined || columnsOf(call)?.has('consumer_details') === false) return item(call, row);
  const sessions = row['consumers'] === 0 ? [] : await sessionsOf(call, { vhost: queue.vhost, queue: queue.name });
  return item(call, { ...row, consumer_details: await consumerRows(call, sessions, queue.name) });
}

export const QUEUE_ROUTES: readonly ManagementRoute[] = [
  route('GET /queues/detailed', 'filtered', (call) => listQueues(call, undefined)),
  ...perVhost('/queues', 'filtered', listQueues),

  route('GET /queues/:vhost/:queue', 'filtered', describeQueue),
  route('PUT /queues/:vhost/:queue', 'filtered', declareQueue),

  route('DELETE /queues/:vhost/:queue', 'filtered', async (call) => {
    const { vhost, name } = existingQueue(call);
    const options = { ifEmpty: isSet(call, 'if-empty'), ifUnused: isSet(call, 'if-unused') };
    await withSession(call, vhost, (session) => session.deleteQueue(name, options));
    return NO_CONTENT;
  }),

  route('DELETE /queues/:vhost/:queue/contents', 'filtered', async (call) => {
    const { vhost, name } = existingQueue(call);
    await withSession(call, vhost, (session) => session.purge(name));
    return NO_CONTENT;
  }),
];
