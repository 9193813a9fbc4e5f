/** `flotilla explain` and `cluster status --at`. Most histories are local to nodes, so all nodes are asked. */
import { messageId, QueueAdmin } from '../../client/index.ts';
import type { PartitionEvent } from '../../cluster/metadata-log/index.ts';
import type { Rebalance } from '../../coordinators/groups/index.ts';
import { CLUSTER_REASONS, GROUP_REASONS, PARTITION_REASONS, RETURN_REASONS } from '../../operations/index.ts';
import type {
  ClusterHistoryView,
  ClusterStatusView,
  PartitionHistoryView,
  RebalanceHistoryView,
} from '../../protocols/http/index.ts';
import { attempt } from '../attempt.ts';
import { unknownName } from '../cluster-access.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { asTyped, counted, facts, table } from '../output.ts';
import type { Cell } from '../output.ts';
import { parseTime } from '../units.ts';
import { statusTable } from './cluster.ts';
import { requirePartition } from './partition.ts';
import { oldestTree, treeText } from './queue-tree.ts';
import { requireSource } from './queue.ts';
import { lossTable, lossText } from './rescue-text.ts';

interface Responses<View> {
  /** At least one; the controller's is first. */
  readonly views: readonly [View, ...View[]];
  readonly missingNodes: readonly number[];
}

async function askAll<View>(context: CliContext, path: string): Promise<Responses<View>> {
  const { brokers, controller } = await context.access.status();
  const nodes = brokers.toSorted((left, right) => Number(right.node === controller) - Number(left.node === controller));
  const results = await Promise.all(nodes.map(({ admin }) => attempt(context, context.access.get(admin, path))));
  const [first, ...rest] = results.filter((result) => !(result instanceof CliError)) as View[];
  if (first === undefined)
    throw (
      results.find((result) => result instanceof CliError) ?? new CliError(EXIT.unreachable, 'no node is registered')
    );
  return {
    views: [first, ...rest],
    missingNodes: nodes.filter((_, at) => results[at] instanceof CliError).map(({ node }) => node),
  };
}

function timeText(time: number): string {
  return new Date(time).toISOString();
}

function withLegend(text: string, reasons: readonly string[], descriptions: Readonly<Record<string, string>>): string {
  const used = Object.entries(descriptions).filter(([reason]) => reasons.includes(reason));
  return used.length === 0 ? text : `${text}\n\n${asTyped(facts(used))}`;
}

export async function explainCluster(context: CliContext, limit: number): Promise<void> {
  const { events: all, rescue } = (await context.access.api('GET', '/v1/history/cluster')) as ClusterHistoryView;
  const events = all.slice(-limit);
  const omitted = all.length - events.length;
  const text = (): string => {
    if (events.length === 0) return 'no elections, fencings or demotions are recorded';
    const rows = events.map(({ time, term, kind, node, cause, peers }) => {
      const others =
        peers.length === 0 ? '' : ` (${kind === 'controller-elected' ? 'after' : 'to'} node ${peers.join(', ')})`;
      return [timeText(time), term, kind, node, cause + others];
    });
    const more = omitted === 0 ? '' : `\n${counted(omitted, 'earlier event')} beyond --limit`;
    const causes = events.map(({ cause }) => cause);
    return withLegend(
      table(['time', 'term', 'event', 'node', 'cause'], rows, { wrap: ['cause'] }) + more,
      causes,
      CLUSTER_REASONS,
    );
  };
  const withRescue = (): string => {
    if (rescue === undefined) return text();
    const state = `The last rescue ${rescue.isFinished ? 'has finished' : 'is unfinished'}.`;
    const losses = lossTable(rescue.losses) ?? 'It gave up no acknowledged record.';
    return `${text()}\n\n${state} Lost nodes: ${rescue.lostNodes.join(', ') || 'none'}.\n${losses}`;
  };
  await show(context, { value: { events, omitted, ...(rescue && { rescue }) }, items: events, table: withRescue });
}

function eventRow({ time, before, after, reason, nodes, unclean }: PartitionEvent): readonly Cell[] {
  const change = (key: 'leader' | 'isr' | 'elr' | 'replicas'): string => {
    const [from, to] = [before ?? after, after].map((state) => String(state[key] ?? '') || 'none');
    return from === to ? `${to}` : `${from} -> ${to}`;
  };
  const cause = `${reason}${nodes.length === 0 ? '' : ` (node ${nodes.join(', ')})`}${unclean ? '; unclean: records may be lost' : ''}`;
  return [timeText(time), after.term, change('leader'), change('isr'), change('elr'), change('replicas'), cause];
}

export async function explainPartition(
  context: CliContext,
  topic: string,
  partition: number,
  limit: number,
): Promise<void> {
  const path = `/v1/history/partitions/${encodeURIComponent(topic)}/${partition}?limit=${limit}`;
  // Kafka requests fail without a controller, when the history is needed most. They only improve the error here.
  const { views, missingNodes } = await askAll<PartitionHistoryView>(context, path).catch(async (error: unknown) => {
    if (error instanceof CliError && error.exitCode === EXIT.data) await requirePartition(context, topic, partition);
    throw error;
  });
  const [{ topicId, version, rescue }] = views;
  const all = views.filter((view) => view.topicId === topicId).flatMap((view) => view.events);
  const events = [...new Map(all.map((event) => [event.version, event])).values()]
    .sort((left, right) => left.version - right.version)
    .slice(-limit);
  const omitted = Math.max(version, events.at(-1)?.version ?? 0) + 1 - events.length;
  const text = (): string => {
    if (events.length === 0) return `${topic}-${partition} has not changed in the retained history`;
    const rows = table(['time', 'term', 'leader', 'isr', 'elr', 'replicas', 'cause'], events.map(eventRow), {
      drop: ['elr', 'replicas', 'term'],
      wrap: ['cause'],
    });
    const more = omitted === 0 ? '' : `\n${counted(omitted, 'other change')} beyond --limit or the retained history`;
    return withLegend(
      rows + more,
      events.map(({ reason }) => reason),
      PARTITION_REASONS,
    );
  };
  const loss = rescue === undefined ? '' : `\n\nThe last rescue may have lost ${lossText(rescue)}.`;
  const value = { topic, partition, events, omitted, missingNodes, ...(rescue && { rescue }) };
  await show(context, { value, items: events, table: () => text() + loss });
}

function rebalanceRows(rebalance: Rebalance & { readonly coordinator: number }): readonly (readonly Cell[])[] {
  const { time, generation, coordinator, durationMs, members, causes, causeCount } = rebalance;
  const head = [
    timeText(time),
    generation,
    coordinator,
    durationMs === null ? 'unfinished' : `${durationMs} ms`,
    members,
  ];
  const lines = causes.map(({ reason, member, clientReason }) => [
    reason,
    clientReason === undefined ? member : `${member}: ${clientReason}`,
  ]);
  if (causeCount > causes.length) lines.push([`and ${causeCount - causes.length} more`, '']);
  return lines.map((line, at) => [...(at === 0 ? head : head.map(() => '')), ...line]);
}

export async function explainGroup(context: CliContext, group: string, limit: number): Promise<void> {
  const { views, missingNodes } = await askAll<RebalanceHistoryView>(
    context,
    `/v1/history/rebalances?group=${encodeURIComponent(group)}`,
  );
  for (const node of missingNodes)
    context.note(`flotilla: node ${node} returned no history; any rebalances that it coordinated are missing`);
  const rebalances = views
    .flatMap((view) => view.rebalances.map((rebalance) => ({ ...rebalance, coordinator: view.node })))
    .sort((left, right) => left.time - right.time)
    .slice(-limit);
  if (rebalances.length === 0) {
    const known = (await context.access.groups.list()).map((each) => each.group);
    if (!known.includes(group)) throw unknownName('group', group, known);
  }
  const text = (): string => {
    if (rebalances.length === 0) return 'no rebalances in the retained history';
    const rows = table(
      ['time', 'generation', 'coordinator', 'duration', 'members', 'cause', 'member'],
      rebalances.flatMap(rebalanceRows),
      { drop: ['coordinator', 'generation', 'members', 'duration'], wrap: ['member'] },
    );
    return withLegend(
      rows,
      rebalances.flatMap(({ causes }) => causes.map(({ reason }) => reason)),
      GROUP_REASONS,
    );
  };
  await show(context, { value: { group, rebalances, missingNodes }, items: rebalances, table: text });
}

export async function explainQueue(
  context: CliContext,
  queue: string,
  group: string | undefined,
  limit: number,
): Promise<void> {
  const source = await requireSource(context, queue, group === undefined ? {} : { group });
  const found = await new QueueAdmin(context.access.kafka).returning(source, limit);
  const messages = found.map((each) => ({ id: messageId({ ...each, topic: queue }), ...each }));
  const waiting = group === undefined ? await attempt(context, oldestTree(context, queue)) : null;
  if (waiting instanceof CliError) context.note(`flotilla: waiting jobs are not shown: ${waiting.message}`);
  const tree = waiting instanceof CliError ? null : waiting;
  const returned = (): string => {
    if (messages.length === 0) return 'no unfinished message has returned more than once';
    const rows = messages.map(({ id, returns, reason }) => [id, returns, reason]);
    const reasons = messages.map(({ reason }) => reason);
    return withLegend(table(['message', 'returns', 'last cause'], rows), reasons, RETURN_REASONS);
  };
  const text = (): string =>
    tree === null ? returned() : `${returned()}\n\nthe oldest waiting job:\n\n${treeText(tree)}`;
  const value = { queue, group: group ?? null, messages, ...(tree && { oldestWaiting: tree }) };
  await show(context, { value, items: messages, table: text });
}

export async function pastStatus(context: CliContext, time: string): Promise<number> {
  const at = parseTime('--at', time, context.now());
  if (at > context.now()) throw new CliError(EXIT.usage, `--at: ${timeText(at)} is in the future`);
  const { views } = await askAll<ClusterStatusView>(context, `/v1/history/status?at=${at}`).catch((error: unknown) => {
    // Nodes write times as @milliseconds.
    if (error instanceof CliError)
      error.message = error.message.replaceAll(/@(\d{1,15})/g, (_, ms) => timeText(Number(ms)));
    throw error;
  });
  // A node that lags has not applied everything up to that time.
  const latest = views.reduce((best, view) => (view.metadataEnd > best.metadataEnd ? view : best));
  const status = { ...latest, brokers: latest.brokers.toSorted((left, right) => left.node - right.node) };
  const brokers = status.brokers.map((broker) => ({ ...broker, reachable: true }));
  const heading = `state at ${timeText(at)} (the history does not record the controller, lag or versions)`;
  await show(context, {
    value: status,
    items: status.brokers,
    table: () => `${heading}\n\n${statusTable({ ...status, brokers })}`,
  });
  return status.verdict === 'healthy' ? EXIT.ok : EXIT.unhealthy;
}
