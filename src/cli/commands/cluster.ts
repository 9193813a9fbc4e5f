/** `flotilla cluster status` and `flotilla partition describe`. */
import type {
  BoundedList,
  BrokerStatus,
  ClusterStatusView,
  PartitionName,
  PartitionView,
  QuorumView,
} from '../../protocols/http/index.ts';
import { assessHealth } from '../../cluster/health/index.ts';
import { describeSkew } from '../../platform/clock-skew/index.ts';
import type { ClusterAccess } from '../cluster-access.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { storeFacts } from './topic-tiers.ts';
import { bytesText, counted, facts, render, table } from '../output.ts';
import type { Shown } from '../output.ts';
import { CLEAR_SCREEN, refreshUntilInterrupted } from '../refresh.ts';
import { terminalWidth } from '../terminal-text.ts';
import { damageFacts, scrubFacts } from './integrity-facts.ts';
import { linkTable } from './link-table.ts';
import { hasWorkers, toleranceFacts } from './membership.ts';
import { requirePartition } from './partition.ts';
import { leaderView, REPLICA_FIT, REPLICA_HEADERS, replicaRow, replicaStates } from './replica-states.ts';
import { featureLevelText, versionText } from './cluster-upgrade.ts';

const SHOWN_PARTITIONS = 10;

/** A broker, and whether its admin server answered this command. */
interface SeenBroker extends BrokerStatus {
  readonly reachable: boolean;
  /** Why its admin server denied this command. */
  readonly denial?: string | undefined;
  readonly quarantine?: QuorumView['quarantine'];
  readonly integrity?: QuorumView['integrity'];
  readonly links?: QuorumView['links'];
}

interface SeenStatus extends ClusterStatusView {
  readonly brokers: readonly SeenBroker[];
}

export function brokerState({ fenced, leaving, reachable, demotion }: SeenBroker): string {
  if (demotion !== undefined && reachable !== false) return `demoted (${demotion.reason})`;
  if (fenced) return reachable ? 'fenced' : 'fenced, unreachable';
  if (!reachable) return 'unreachable';
  return leaving ? 'leaving' : 'serving';
}

/**
 * The cluster's status, and what this command itself saw: a node that was stopped a moment ago is silent before the cluster
 * has fenced it. One that refuses connections changes no verdict: the others notice a process that died before we do, and
 * an admin server may be there for its own host only.
 */
async function seenStatus(access: ClusterAccess): Promise<SeenStatus> {
  const { status, nodes } = await access.statusAndNodes();
  const brokers = status.brokers.map((broker) => ({
    ...broker,
    reachable: nodes.get(broker.node)?.reach === 'answers',
    denial: nodes.get(broker.node)?.denial ?? undefined,
    quarantine: nodes.get(broker.node)?.quarantine,
    integrity: nodes.get(broker.node)?.integrity,
    links: nodes.get(broker.node)?.links,
  }));
  const findings = brokers.map(({ node, admin, fenced, leaders }) => {
    const seen = nodes.get(node);
    return {
      node,
      leaders,
      silentAt: !fenced && seen?.reach === 'silent' ? admin : undefined,
      writeFailure: seen?.failure,
      // The status already has these of the node that gave it.
      ...(node !== status.node && {
        damage: seen?.integrity?.problems,
        refusedSends: seen?.refusedSends,
        waitingForSpace: seen?.waitingForSpace,
      }),
    };
  });
  const { verdict, reasons, health } = assessHealth({ earlier: status, nodes: findings });
  // A replaced node calls only the nodes that it knows.
  const warnings = [
    ...new Set(
      [status.warnings, ...[...nodes.values()].flatMap((seen) => [seen.refusedPeers, seen.memoryWarnings])].flatMap(
        (each) => each ?? [],
      ),
    ),
  ];
  return {
    ...status,
    brokers,
    verdict,
    reasons,
    ...(warnings.length > 0 && { warnings }),
    health,
  };
}

function quarantineLines({ node, quarantine }: SeenBroker): readonly string[] {
  if (quarantine === undefined) return [];
  const lines = quarantine.first
    .slice(0, SHOWN_PARTITIONS)
    .map(({ path, log, bytes }) => `node ${node}: ${bytesText(bytes)} of ${log ?? 'all logs'} in ${path}`);
  const more = quarantine.count - lines.length;
  return more === 0 ? lines : [...lines, `node ${node}: ${more} more`];
}

function namesText({ count, first }: BoundedList<PartitionName>, isStale: boolean): string {
  if (count === 0) return isStale ? 'unknown' : 'none';
  const names = first.slice(0, SHOWN_PARTITIONS).map(({ topic, partition }) => `${topic}-${partition}`);
  return `${names.join(' ')}${count > names.length ? ` and ${count - names.length} more` : ''}`;
}

/** The table of a status: nodes, then what is wrong. */
export function statusTable(status: SeenStatus, isStale = false, isWide = false): string {
  const ifWorkers = <Cell>(cell: Cell): readonly Cell[] => (hasWorkers(status) ? [cell] : []);
  const headers = [
    'node',
    ...ifWorkers('machine'),
    'roles',
    'state',
    'kafka',
    'admin',
    'leaders',
    'replicas',
    'metadata lag',
    'version',
  ];
  const rows = status.brokers.map((broker) => [
    broker.node,
    ...ifWorkers(broker.machine),
    broker.roles.join(','),
    brokerState(broker),
    broker.kafka,
    broker.admin,
    broker.leaders,
    broker.replicas,
    broker.metadataLag,
    versionText(status, broker.node),
  ]);
  const head = facts([
    ['cluster', status.clusterId],
    ['controller', status.controller],
    ['metadata term', status.metadataTerm],
    ['feature level', featureLevelText(status)],
    ['topics', `${status.topics} with ${counted(status.partitions, 'partition')}`],
  ]);
  const tail = facts([
    ['under-replicated', namesText(status.underReplicated, isStale)],
    ['below min.insync', namesText(status.underMinIsr, isStale)],
    ['leaderless', namesText(status.leaderless, isStale)],
    ['unclean elections', status.uncleanElections],
    ...(status.uncomparedElections > 0 ? [['uncompared elections', status.uncomparedElections] as const] : []),
    ...toleranceFacts(status),
    ...status.brokers.flatMap((broker) => describeSkew(broker) ?? []).map((line) => ['clock skew', line] as const),
    ...status.brokers.flatMap(quarantineLines).map((line) => ['quarantined', line] as const),
    ...scrubFacts(status.brokers),
    ...status.brokers.flatMap(damageFacts),
    ...status.brokers.flatMap(({ node, denial }) =>
      denial === undefined ? [] : [['not checked', `node ${node} denied access: ${denial}`] as const],
    ),
    ...(status.warnings ?? []).map((line) => ['warning', line] as const),
    ['verdict', `${status.verdict}${status.reasons.length === 0 ? '' : `: ${status.reasons.join('; ')}`}`],
  ]);
  const nodes = table(headers, rows, { drop: ['version', 'admin', 'metadata lag', 'replicas', 'leaders', 'kafka'] });
  return [head, nodes, (isWide ? linkTable(status.brokers) : null) ?? [], tail].flat().join('\n\n');
}

async function statusShown({ majority }: ClusterAccess, status: SeenStatus, isWide = false): Promise<Shown> {
  const isStale = terminalWidth() !== null && (status.health.state === 'unknown' || (await majority.isLost()));
  return { value: status, items: status.brokers, table: () => statusTable(status, isStale, isWide) };
}

/** Exits 10 unless healthy. `watch`: again every so many seconds, until Ctrl-C. */
export async function clusterStatus(
  context: CliContext,
  options: { readonly watch?: number; readonly wide?: boolean },
): Promise<number> {
  const { access } = context;
  if (options.watch === undefined) {
    const status = await seenStatus(access);
    await show(context, await statusShown(access, status, options.wide));
    return status.verdict === 'healthy' ? EXIT.ok : EXIT.unhealthy;
  }
  await refreshUntilInterrupted(context, options.watch * 1000, async () => {
    const shown = await statusShown(access, await seenStatus(access), options.wide);
    if (context.format !== 'table') return render({ ...shown, items: [shown.value] }, context.format);
    const heading = await access.majority.heading();
    return CLEAR_SCREEN + (await render({ ...shown, table: () => heading + shown.table() }, 'table'));
  });
  return EXIT.ok;
}

/** Words for why a replica is not in the ISR. */
const WHY_NOT: Readonly<Record<string, string>> = {
  'not-registered': 'its broker is not registered or is fenced',
  'other-incarnation': 'its broker has restarted and not registered again',
  disconnected: 'the leader has no connection to it',
  unverified: 'its log has not been checked against the leader yet',
  'below-high-watermark': 'it has not reached the high watermark',
  offline: 'its replica is blocked, failed or rebuilding',
  'not-a-voter': 'it has no vote yet',
  'below-term-start': 'it has not reached the start of the leader’s term',
  'below-log-start': 'it still has records that the leader has deleted',
  flapping: 'it has left the ISR repeatedly, and waits up to 40 s before it rejoins',
  lagging: 'it has lagged for longer than replica.lag.time.max.ms',
};

function replicaState(inIsr: boolean | null, voter: boolean | null): string {
  const kind = voter === null ? [] : [voter ? 'voter' : 'observer'];
  return [...kind, ...(inIsr === null ? [] : [inIsr ? 'in ISR' : 'not in ISR'])].join(', ');
}

function partitionTable(view: PartitionView, replicas: readonly PartitionView[]): string {
  const { local } = view;
  const hasFailedLog = replicas.some((each) => each.local?.failure != null && each.local.blocked !== true);
  const next = `start any missing replicas, or run \`flotilla partition recover ${view.topic} ${view.partition}\``;
  const head = facts([
    ['partition', `${view.topic}-${view.partition}`],
    ['replication', view.replication],
    ['leader', view.leader],
    ['term', view.term],
    ['replicas', view.replicas],
    ['isr', view.isr],
    ...(view.replication === 'isr'
      ? ([
          ['elr', view.elr],
          ['min.insync.replicas', view.minInsyncReplicas],
        ] as const)
      : []),
    ['reported by', `node ${view.node} (${view.role ?? (local === null ? 'no replica' : 'its replica is offline')})`],
    ...(local === null
      ? []
      : ([
          ['high watermark', local.highWatermark],
          ['last stable offset', local.lastStableOffset],
          [
            view.tier === undefined ? 'log' : 'log on disk',
            `${local.logStart} to ${local.logEnd}, durable to ${local.durableEnd}, ${bytesText(local.bytes)}, flush=${local.flush}`,
          ],
          ['terms', local.termStarts.map(({ term, start }) => `${term}@${start}`).join(' ')],
          ['failure', local.failure],
        ] as const)),
    ...storeFacts(view.tier),
    ...replicas.flatMap(damageFacts),
    ...(view.leader === null && hasFailedLog ? ([['next', next]] as const) : []),
    ...(view.unclean ? ([['unclean', 'the last election may have lost records']] as const) : []),
  ]);
  const states = table(REPLICA_HEADERS, replicaStates(view, replicas).map(replicaRow), REPLICA_FIT);
  if (view.progress.length === 0) return `${head}\n\n${states}`;
  const headers = ['replica', 'state', 'match', 'next', 'inflight', 'membership', 'why'];
  const rows = view.progress.map((each) => [
    each.node,
    each.kind,
    each.matchOffset,
    each.nextOffset,
    each.inflight,
    replicaState(each.inIsr, each.voter),
    each.whyNot === null ? '-' : (WHY_NOT[each.whyNot] ?? each.whyNot),
  ]);
  return `${head}\n\n${states}\n\n${table(headers, rows, { drop: ['inflight', 'next', 'match'], wrap: ['why'] })}`;
}

export async function describePartition(context: CliContext, topic: string, index: number): Promise<void> {
  const { access } = context;
  const known = await requirePartition(context, topic, index);
  const { brokers } = await access.status();
  const path = `/v1/partitions/${encodeURIComponent(topic)}/${index}`;
  const ask = async (wanted: (node: number) => boolean): Promise<readonly PartitionView[]> => {
    const asked = brokers.filter(({ node }) => wanted(node)).map(({ admin }) => access.getOrNull(admin, path));
    return (await Promise.all(asked)).filter((each) => each !== null) as PartitionView[];
  };
  const replicas = await ask((node) => known.replicas.includes(node));
  // A replica that is cut off keeps its old role and metadata.
  const newest = Math.max(...replicas.map(({ version }) => version));
  const current = replicas.filter(
    ({ version, term, node }) => version === newest || (node === known.leader && term === known.term),
  );
  // A replica knows more than other nodes, such as why nobody leads.
  const view = leaderView(current) ?? current[0] ?? (await ask((node) => !known.replicas.includes(node)))[0];
  if (view === undefined) throw new CliError(EXIT.unreachable, 'no node responded', 'see `flotilla cluster status`');
  const listed = (list: 'damaged' | 'mismatches'): readonly object[] =>
    replicas.flatMap(({ node, integrity }) => integrity?.[list].first.map((range) => ({ ...range, node })) ?? []);
  const value = {
    ...view,
    lastStableOffset: view.local?.lastStableOffset ?? null,
    nodes: replicaStates(view, replicas),
    damaged: listed('damaged'),
    mismatches: listed('mismatches'),
  };
  await show(context, { value, items: view.progress, table: () => partitionTable(view, replicas) });
}
