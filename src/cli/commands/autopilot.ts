/** `cluster autopilot`, `node maintenance` and `partition unpin`. */
import type { AutopilotReport } from '../../cluster/controller/index.ts';
import { AUTOPILOT } from '../../cluster/metadata/index.ts';
import type { AutopilotMode } from '../../cluster/metadata/index.ts';
import { apiPath } from '../admin-servers.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { asTyped, bytesText, counted, facts, table } from '../output.ts';
import { durationText } from './queue-output.ts';

/** A dry run without a mode previews the current one, or `balance` if that is `off`. */
export async function autopilot(context: CliContext, mode: AutopilotMode | undefined, dryRun: boolean): Promise<void> {
  const { access } = context;
  const read = async (query: Readonly<Record<string, string>> = {}): Promise<AutopilotReport> =>
    (await access.api('GET', apiPath(['cluster', 'autopilot'], query))) as AutopilotReport;
  if (mode !== undefined && !dryRun)
    await access.admin.alterConfigs({ kind: 'broker', node: null }, [{ key: AUTOPILOT, value: mode }]);
  const current = await read();
  if (!dryRun) return show(context, { value: current, items: current.goals, table: () => describe(current) });
  const previewed = mode ?? (current.mode === 'off' ? 'balance' : current.mode);
  const report = await read({ mode: previewed });
  await show(context, {
    value: { ...report, previewed },
    items: report.plan.moves,
    table: () => describePlan(report, previewed),
  });
}

function describe({ mode, paused, goals, voters, nodes, pinnedPartitions }: AutopilotReport): string {
  const notes = nodes.flatMap(({ node, state, absentMs, maintenanceUntil }): [string, string][] => {
    if (state === 'stable' && maintenanceUntil === null) return [];
    const absence = absentMs === null ? '' : `, no contact for ${durationText(absentMs - (absentMs % 1000))}`;
    const maintenance =
      maintenanceUntil === null ? '' : `, in maintenance until ${new Date(maintenanceUntil).toISOString()}`;
    return [[`node ${node}`, state + absence + maintenance]];
  });
  const summary = facts([
    ['mode', paused === null ? mode : `${mode}, paused: ${paused}`],
    ['voters', `${voters.assigned.join(',')} (${voters.wanted} wanted)`],
    ['pinned', counted(pinnedPartitions, 'partition')],
    ...notes,
  ]);
  const rows = goals.map(({ goal, state, running, planned, obstacle }) => [goal, state, running, planned, obstacle]);
  const hint = asTyped('\n\n`flotilla cluster autopilot --dry-run` lists what it would do');
  const listed = table(['goal', 'state', 'running', 'planned', 'obstacle'], rows, { wrap: ['obstacle'] });
  return `${summary}\n\n${listed}${mode === 'off' ? hint : ''}`;
}

function describePlan({ paused, goals, voters, plan }: AutopilotReport, mode: AutopilotMode): string {
  const rows = plan.moves.map((move) => [
    move.topic,
    move.partition,
    move.goal,
    move.from,
    move.to,
    bytesText(move.bytes),
  ]);
  return [
    ...(rows.length === 0 ? [] : [table(['topic', 'partition', 'goal', 'from', 'to', 'copy'], rows)]),
    `${mode} would start ${counted(plan.count, 'move')} and copy ${bytesText(plan.bytes)}`,
    ...(voters.next === null ? [] : [`the voters would become ${voters.next.join(',')}`]),
    ...(paused === null
      ? goals.flatMap(({ goal, obstacle }) => (obstacle === null ? [] : `${goal}: ${obstacle}`))
      : [`it would wait, because ${paused}`]),
  ].join('\n');
}

export async function maintenance(
  context: CliContext,
  node: number,
  options: { readonly for?: number; readonly end?: boolean },
): Promise<void> {
  if ((options.end === true) === (options.for !== undefined))
    throw new CliError(EXIT.usage, 'specify either --for or --end');
  const body = JSON.stringify({ node, durationMs: Math.round(1000 * (options.for ?? 0)) });
  const value = (await context.access.api('POST', apiPath(['cluster', 'maintenance']), body)) as {
    readonly until: number | null;
  };
  const state =
    value.until === null ? 'not in maintenance' : `in maintenance until ${new Date(value.until).toISOString()}`;
  await show(context, { value, table: () => `node ${node} is ${state}` });
}

export async function unpin(context: CliContext, topic: string, partition: number | undefined): Promise<void> {
  await context.access.requireTopic(topic);
  const body = JSON.stringify({ topic, partition });
  const { unpinned } = (await context.access.api('POST', apiPath(['cluster', 'unpin']), body)) as {
    readonly unpinned: number;
  };
  await show(context, { value: { topic, unpinned }, table: () => `unpinned ${counted(unpinned, 'partition')}` });
}
