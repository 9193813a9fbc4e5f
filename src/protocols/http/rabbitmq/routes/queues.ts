/** The routes that list, declare, purge and delete queues. Counts are read only if the response needs them. */
import { cappedPolicy, operatorPolicyOf } from '../../../../cluster/metadata/routing/index.ts';
import { configLayers, topicConfigNumber } from '../../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../../cluster/metadata/index.ts';
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import type { RoutedQueueInfo } from '../../../../queue/routing/index.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { badRequest, notFound } from '../errors.ts';
import { flagField, tableField, textField } from '../fields.ts';
import { sessionsOf } from '../node-state.ts';
import { countFields, historyTime, queueStats } from '../queue-stats.ts';
import { columnsOf, item, mapInSlices, NO_CONTENT, pagedList, stored, unsortedList } from '../replies.ts';
import { nodeName, perVhost, route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';
import { isSet, queueOf, withSession } from '../routing-calls.ts';
import { consumerRows } from './consumers.ts';

const COUNTED_FIELD = /^(messages?(_|$)|consumer(s|_details)$)/;
const NO_DEFINITION = {};
const ORDER_PARAMETERS = ['page', 'page_size', 'sort', 'sort_reverse'];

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
  const stored = image.topicsById.get(partition.topicId);
  if (type === 'quorum' && stored !== undefined) {
    const deliveries = topicConfigNumber(image, stored, 'queue.delivery.limit');
    row['delivery_limit'] = deliveries > 0 ? deliveries - 1 : 'unlimited';
  }
  row['leader'] = node;
  row['members'] = partition.replicas.map(nodeName);
  row['online'] = partition.replicas.filter((each) => image.brokers.get(each)?.fenced === false).map(nodeName);
  return row;
}

/** RabbitMQ has no such field. Without it, `arguments` and the policy would seem to be in force. */
function overrideFields(call: ManagementCall, { topic }: RoutedQueueInfo): object {
  const stored = call.node.image().topicsByName.get(topic ?? '');
  const overrides = [...((stored && configLayers(call.node.image(), stored))?.overrides ?? [])];
  const shown = overrides.filter(
    ([key]) => key.startsWith('queue.') || call.allows('describe-configs', 'topic', topic ?? ''),
  );
  return shown.length === 0 ? {} : { config_overrides: Object.fromEntries(shown) };
}

/** Reads the counts, and returns what makes each queue's row. That is null for a queue that has been deleted meanwhile. */
async function rowMaker(
  call: ManagementCall,
  queues: readonly RoutedQueueInfo[],
): Promise<(queue: RoutedQueueInfo, index: number) => QueueRow | null> {
  const all = wantsCounts(call) ? await queueStats(call, queues) : [];
  const [image, sampledAt] = [call.node.image(), historyTime(call)];
  return (queue, index) => {
    const stats = all[index];
    if (stats === null) return null;
    const row = queueRow(image, queue);
    if (stats !== undefined) Object.assign(row, countFields(stats, sampledAt))['consumers'] = stats.consumers;
    return row;
  };
}

async function fullRows(call: ManagementCall, rows: readonly QueueRow[]): Promise<QueueRow[]> {
  const queues = rows.map((row) => row[QUEUE]);
  return (await mapInSlices(call, queues, await rowMaker(call, queues))).filter((row) => row !== null);
}

async function listQueues(call: ManagementCall, vhost: string | undefined): Promise<HttpAnswer> {
  const queues = await routingOf(call).listQueues(vhost);
  if (!ORDER_PARAMETERS.some((name) => call.query.has(name)))
    return unsortedList(call, queues, await rowMaker(call, queues));
  const image = call.node.image();
  // Only sorting by another field needs more than the name of a queue that is not on the page.
  const needsName = (call.query.get('sort') ?? 'name') === 'name';
  const rows = await mapInSlices(call, queues, (queue) =>
    needsName ? { [QUEUE]: queue, name: queue.name } : queueRow(image, queue),
  );
  return pagedList(call, rows, (page) => fullRows(call, page));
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
  const row = (await rowMaker(call, [queue]))(queue, 0);
  if (row !== null) Object.assign(row, overrideFields(call, queue));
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
