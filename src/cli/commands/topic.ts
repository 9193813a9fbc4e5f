/** `flotilla topic create | list | describe | delete | alter`. */
import { assessHealth } from '../../cluster/health/index.ts';
import type { HostedReplica } from '../../protocols/http/index.ts';
import { ClientError, importingTopics } from '../../client/index.ts';
import type { AdminClient, KnownPartition, TopicDescription } from '../../client/index.ts';
import { queueLabel } from '../../operations/index.ts';
import { unknownName } from '../cluster-access.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { bytesText, counted, facts, listing, table } from '../output.ts';
import type { Cell } from '../output.ts';
import { namesOfTopics } from '../stored-names.ts';
import { configValues } from '../units.ts';
import { previewed } from './preview.ts';
import type { DryRun } from './preview.ts';
import { healthOfTopic, healthOfTopics, healthText, showsHealth } from './topic-health.ts';
import { tierFacts, tierTable, tierTotals } from './topic-tiers.ts';
import type { MoveOptions } from '../placement/moves.ts';

async function requireConfigs(keys: readonly string[]): Promise<void> {
  if (keys.length > 0) (await import('./config-change.ts')).requireConfigKeys('topic', keys);
}

export interface CreateOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config?: readonly string[];
  readonly ifNotExists?: boolean;
}

export async function createTopic(context: CliContext, name: string, options: CreateOptions): Promise<void> {
  const configs = configValues(options.config ?? [], '--config');
  await requireConfigs(Object.keys(configs));
  const { admin } = context.access;
  try {
    const made = await admin.createTopic({
      name,
      partitions: options.partitions ?? null,
      replicationFactor: options.replicationFactor ?? null,
      configs,
    });
    const value = { topic: name, ...made, created: true };
    const shape = `${counted(made.partitions, 'partition')}, ${counted(made.replicationFactor, 'replica')} each`;
    // The counts are -1 without the describe-configs permission.
    await show(context, { value, table: () => `created topic ${name}${made.partitions < 0 ? '' : `: ${shape}`}` });
  } catch (error) {
    const exists =
      error instanceof ClientError && error.code === 'TOPIC_ALREADY_EXISTS' && options.ifNotExists === true;
    if (!exists) throw error;
    const { topicId, partitions } = await admin.describeTopic(name);
    const value = {
      topic: name,
      topicId,
      partitions: partitions.length,
      replicationFactor: partitions[0]?.replicas.length ?? 0,
      created: false,
    };
    await show(context, { value, table: () => `topic ${name} already exists` });
  }
}

/** Kafka's metadata does not tell `min.insync.replicas`, so only these two faults can be counted. */
function faultCounts(partitions: readonly KnownPartition[]): Record<'underReplicated' | 'leaderless', number> {
  const { faulty } = assessHealth({
    partitions: partitions.map(({ leader, isr, replicas }) => ({
      hasLeader: leader !== null,
      inSync: isr.length,
      required: 0,
      replicationFactor: replicas.length,
    })),
  });
  return { underReplicated: faulty.underReplicated.length, leaderless: faulty.leaderless.length };
}

export async function listTopics(context: CliContext, options: { readonly internal?: boolean }): Promise<void> {
  const { kafka } = context.access;
  const { topics } = await kafka.refresh(null);
  const namesOf = await namesOfTopics(context, [...topics.keys()]);
  const healthOf = showsHealth(context) ? await healthOfTopics(context) : null;
  const isStale = healthOf !== null && (await context.access.majority.isLost());
  const countCell = (count: number): Cell => (isStale && count === 0 ? 'unknown' : count);
  const items = [...topics.values()]
    .filter(({ internal }) => !internal || options.internal === true)
    .map(({ name, id, partitions, internal }) => ({
      topic: name,
      ...namesOf(name),
      topicId: id,
      partitions: partitions.length,
      replicationFactor: partitions.reduce((most, { replicas }) => Math.max(most, replicas.length), 0),
      internal,
      ...faultCounts(partitions),
      health: healthOf?.(name),
    }))
    .sort((left, right) => (left.topic < right.topic ? -1 : 1));
  const hasOwnNames = items.some((each) => queueLabel(each) !== each.topic);
  const rows = items.map((each) => [
    each.topic,
    each.partitions,
    each.replicationFactor,
    countCell(each.underReplicated),
    countCell(each.leaderless),
    ...(each.health === undefined ? [] : [each.health.state]),
    ...(hasOwnNames ? [queueLabel(each) === each.topic ? null : queueLabel(each)] : []),
  ]);
  const headers = [
    'topic',
    'partitions',
    'replicas',
    'under-replicated',
    'leaderless',
    ...(healthOf === null ? [] : ['health']),
    ...(hasOwnNames ? ['known as'] : []),
  ];
  await show(
    context,
    listing(items, 'no topics; create one with `flotilla topic create <name>`', headers, rows, {
      drop: ['replicas', 'partitions', 'leaderless', 'under-replicated', 'known as'],
    }),
  );
}

interface LeaderReplicas {
  /** By partition. */
  readonly found: ReadonlyMap<number, HostedReplica>;
  /** Nodes that lead and do not answer. */
  readonly silent: ReadonlySet<number>;
}

/** What each leader's admin server says of the replicas that it leads; nothing from nodes that do not answer. */
async function leaderReplicas(context: CliContext, described: TopicDescription): Promise<LeaderReplicas> {
  const { access } = context;
  const found = new Map<number, HostedReplica>();
  const silent = new Set<number>();
  let addresses: ReadonlyMap<number, string>;
  try {
    addresses = new Map((await access.status()).brokers.map(({ node, admin }) => [node, admin]));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { found, silent };
  }
  const leaders = new Set(described.partitions.map(({ leader }) => leader));
  const answers = [...leaders].map(async (leader) => {
    const address = leader === null ? undefined : addresses.get(leader);
    if (leader === null || address === undefined) return;
    const hosted = (await access.getOrNull(address, `/v1/hosted/${encodeURIComponent(described.topic)}`)) as
      | readonly HostedReplica[]
      | null;
    if (access.isSilent(address)) silent.add(leader);
    for (const replica of hosted ?? []) {
      if (described.partitions[replica.partition]?.leader === leader) found.set(replica.partition, replica);
    }
  });
  await Promise.all(answers);
  return { found, silent };
}

async function describe(context: CliContext, name: string): Promise<TopicDescription> {
  try {
    return await context.access.admin.describeTopic(name);
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error;
    throw unknownName('topic', name, await context.access.topicNames());
  }
}

/** The total size, and a partition's size relative to the mean. Both are null unless every leader reported its size. */
function sizes(
  replicas: LeaderReplicas['found'],
  partitions: number,
): { readonly bytes: number | null; readonly skewOf: (partition: number) => number | null } {
  const bytes = replicas.size < partitions ? null : [...replicas.values()].reduce((sum, each) => sum + each.bytes, 0);
  const skewOf = (partition: number): number | null =>
    bytes === null || bytes === 0
      ? null
      : Math.round((100 * partitions * (replicas.get(partition)?.bytes ?? 0)) / bytes) / 100;
  return { bytes, skewOf };
}

const PARTITION_HEADERS = ['partition', 'leader', 'term', 'replicas', 'isr', 'elr', 'high watermark', 'end offset'];

type PartitionRow = TopicDescription['partitions'][number] &
  Readonly<Record<'highWatermark' | 'endOffset' | 'bytes' | 'skew', number | null>>;

function partitionTable(partitions: readonly PartitionRow[], isTiered: boolean): string {
  const rows = partitions.map((each) => [
    each.partition,
    each.leader,
    each.term,
    each.replicas,
    each.isr,
    each.elr,
    each.highWatermark,
    each.endOffset,
    bytesText(each.bytes),
    each.skew === null ? null : `${each.skew.toFixed(2)}x`,
  ]);
  const size = isTiered ? 'on disk' : 'bytes';
  return table([...PARTITION_HEADERS, size, 'skew'], rows, {
    drop: ['elr', 'skew', 'end offset', 'term', size, 'high watermark'],
  });
}

/** The topic's own configs; null if it has none. */
function configText(configs: Awaited<ReturnType<AdminClient['describeConfigs']>>): string | null {
  const own = configs
    .filter(({ source }) => source === 'topic')
    .map(({ key, value, layer = 'declared' }) => `${key}=${value ?? ''}${layer === 'declared' ? '' : ` (${layer})`}`);
  return own.length === 0 ? null : own.join(' ');
}

export async function describeTopic(context: CliContext, name: string): Promise<void> {
  const described = await describe(context, name);
  const [{ found: replicas, silent }, health] = await Promise.all([
    leaderReplicas(context, described),
    showsHealth(context) ? healthOfTopic(context, name) : null,
  ]);
  const indexes = described.partitions
    .filter(({ partition, leader }) => !replicas.has(partition) && !(leader !== null && silent.has(leader)))
    .map(({ partition }) => partition);
  const { admin } = context.access;
  const importing = (await importingTopics(context.access.kafka)).find(({ topic }) => topic === name)?.owner ?? null;
  // A restore's partitions answer no ListOffsets.
  const latest =
    indexes.length === 0 || importing?.kind === 'restore' ? [] : await admin.listOffsets(name, indexes, 'latest');
  const marks = new Map(latest.map(({ partition, offset }) => [partition, offset]));
  const set = await admin.describeConfigs({ kind: 'topic', name }, { layers: true });
  const configs = Object.fromEntries(
    set.filter(({ source }) => source === 'topic').map(({ key, value }) => [key, value]),
  );
  const replication = set.find(({ key }) => key === 'replication')?.value ?? 'isr';
  const { bytes, skewOf } = sizes(replicas, described.partitions.length);
  const partitions = described.partitions.map(({ offline, ...partition }) => {
    const replica = replicas.get(partition.partition);
    return {
      ...partition,
      offline,
      highWatermark: replica?.highWatermark ?? marks.get(partition.partition) ?? null,
      logStart: replica?.logStart ?? null,
      endOffset: replica?.logEnd ?? null,
      bytes: replica?.bytes ?? null,
      skew: skewOf(partition.partition),
      tier: replica?.tier ?? null,
    };
  });
  const tier = configs['remote.storage.enable'] === 'true' ? tierTotals(partitions) : null;
  const names = (await namesOfTopics(context, [name]))(name);
  const value = {
    topic: name,
    ...names,
    topicId: described.topicId,
    internal: described.internal,
    importing,
    replication,
    configs,
    partitions,
    bytes,
    tier,
    health,
  };
  const head = facts([
    ['topic', name],
    ...(queueLabel(names) === name ? [] : [['known as', queueLabel(names)] as const]),
    ['id', described.topicId],
    ...(importing === null ? [] : [['read-only', `written by ${importing.kind} ${importing.name}`] as const]),
    ...(health === null ? [] : [['health', healthText(health)] as const]),
    ['replication', replication],
    ...(tier === null ? [['size', bytesText(bytes)] as const] : tierFacts(bytes, tier)),
    ['configs', configText(set)],
  ]);
  const tables = (): readonly string[] => [
    partitionTable(partitions, tier !== null),
    ...(tier === null ? [] : [tierTable(partitions)]),
  ];
  await show(context, { value, items: partitions, table: () => [head, ...tables()].join('\n\n') });
}

export async function deleteTopic(context: CliContext, name: string, { dryRun = false }: DryRun = {}): Promise<void> {
  await context.access.requireTopic(name);
  await previewed(context, { path: ['topics', name, 'delete'], dryRun }, async () => {
    await context.access.admin.deleteTopic(name);
    await show(context, { value: { topic: name, deleted: true }, table: () => `deleted topic ${name}` });
  });
}

export interface AlterOptions extends MoveOptions {
  readonly replicationFactor?: number;
  readonly partitions?: number;
  readonly config?: readonly string[];
  readonly deleteConfig?: readonly string[];
}

export async function alterTopic(context: CliContext, name: string, options: AlterOptions): Promise<void> {
  if (options.replicationFactor !== undefined)
    return (await import('./placement.ts')).changeReplicationFactor(context, name, options.replicationFactor, options);
  const set = Object.entries(configValues(options.config ?? [], '--config')).map(([key, value]) => ({ key, value }));
  const changes = [...set, ...(options.deleteConfig ?? []).map((key) => ({ key, value: null }))];
  if (changes.length === 0 && options.partitions === undefined) {
    throw new CliError(
      EXIT.usage,
      'nothing to change',
      'specify --partitions, --replication-factor, --config key=value or --delete-config key',
    );
  }
  await requireConfigs(changes.map(({ key }) => key));
  await context.access.requireTopic(name);
  const body = Object.fromEntries(changes.map(({ key, value }) => [key, value]));
  const alter = (): Promise<void> => applyAlteration(context, name, changes, options);
  const request = { path: ['topics', name, 'configs'], body, dryRun: options.dryRun === true };
  await (changes.length === 0 ? alter() : previewed(context, request, alter));
}

async function applyAlteration(
  context: CliContext,
  name: string,
  changes: readonly { readonly key: string; readonly value: string | null }[],
  options: AlterOptions,
): Promise<void> {
  const { admin } = context.access;
  // A config may allow the growth, which cannot be undone.
  if (changes.length > 0) await admin.alterConfigs({ kind: 'topic', name }, changes);
  if (options.partitions !== undefined)
    await admin.createPartitions(name, options.partitions, (text) => context.note(`flotilla: warning: ${text}`));
  const value = {
    topic: name,
    partitions: options.partitions ?? null,
    configs: Object.fromEntries(changes.map((change) => [change.key, change.value])),
  };
  const done = [
    ...(options.partitions === undefined ? [] : [`${name} has ${counted(options.partitions, 'partition')} now`]),
    ...changes.map(({ key, value: to }) => `${key}: ${to ?? 'reset to default'}`),
  ];
  await show(context, { value, table: () => done.join('\n') });
}
