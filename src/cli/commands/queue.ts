/** `flotilla queue create | update | subscribe | list | describe | purge | kick | delete`. */
import {
  ClientError,
  createIfMissing,
  HistoryAdmin,
  ignoredLayout,
  overriddenConfigs,
  policyConfigs,
  QueueAdmin,
  sourceName,
} from '../../client/index.ts';
import type { QueueDescription, QueueSource, SubscriptionCounts } from '../../client/index.ts';
import { invalidTopicName } from '../../cluster/metadata/index.ts';
import { DEFAULT_VHOST } from '../../cluster/metadata/routing/index.ts';
import { byQueueName, matchesQueue, queueAccounting, queueLabel, queueNames } from '../../operations/index.ts';
import type { QueueAccounting, QueueFilter, QueueNames } from '../../operations/index.ts';
import { finishedCounts } from '../../message/index.ts';
import type { PurgedState } from '../../message/index.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { bytesText, counted, facts, listing, printable } from '../output.ts';
import type { Cell } from '../output.ts';
import { withProgress } from '../progress-line.ts';
import { namesOfQueue, unknownQueue } from '../stored-names.ts';
import { configValues } from '../units.ts';
import { requireConfigKeys } from './config-change.ts';
import { flowOptions } from './flow-flags.ts';
import type { FlowFlags } from './flow-flags.ts';
import { previewed } from './preview.ts';
import type { DryRun } from './preview.ts';
import { durationOption, durationText } from './queue-output.ts';

export interface GroupOption {
  readonly group?: string;
}

interface PolicyFlags extends FlowFlags {
  readonly retry?: string;
  readonly maxAttempts?: number;
  readonly lock?: string;
  readonly ttl?: string;
  readonly history?: string;
  readonly orderBy?: 'none' | 'key' | 'strict';
  readonly config?: readonly string[];
}

export interface CreateQueueOptions extends PolicyFlags {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly subscriptions?: boolean;
  readonly ifNotExists?: boolean;
}

export interface UpdateOptions extends PolicyFlags, GroupOption {
  readonly unset?: readonly string[];
}

export interface SubscribeOptions extends UpdateOptions {
  readonly from?: 'earliest' | 'latest';
  readonly tag?: readonly string[];
  readonly where?: string;
}

const COUNT_HEADERS = ['ready', 'delayed', 'acquired', 'buried', 'consumers', 'oldest'];
/** The list has a column for each only while a queue has such messages. */
const RARE_STATES = ['waiting', 'forwarding'] as const;

/** Refuses a name that is not a queue or a topic with subscriptions. */
export async function requireQueue(context: CliContext, name: string): Promise<QueueDescription & QueueNames> {
  if (!(await context.access.topicNames()).includes(name)) throw await unknownQueue(context, name, queueNames(name));
  const found = await new QueueAdmin(context.access.kafka).describe(name, { counts: false });
  if (found.mode === 'none')
    throw new CliError(
      EXIT.data,
      `${name} is a plain topic, not a queue`,
      'use `flotilla topic`, `produce` and `consume` for it',
    );
  return { ...found, ...namesOfQueue(found) };
}

export async function requireSource(
  context: CliContext,
  topic: string,
  { group }: GroupOption,
): Promise<QueueSource & QueueNames> {
  const { mode, displayName, vhost } = await requireQueue(context, topic);
  const label = queueLabel({ displayName, vhost });
  if (mode === 'queue' && group !== undefined) throw new CliError(EXIT.usage, `${label} is a queue: leave out --group`);
  if (mode !== 'queue' && (group ?? '') === '')
    throw new CliError(EXIT.usage, `${label} has subscriptions: name one with --group`);
  return { topic, group, displayName, vhost };
}

function policyOf(flags: PolicyFlags): Record<string, string> {
  const { retry, maxAttempts, lock, ttl, history, orderBy } = flags;
  return policyConfigs({
    ...flowOptions(flags),
    ...(retry !== undefined && { retry: retry.split(',').map((step) => durationOption('--retry', step)) }),
    ...(maxAttempts !== undefined && { maxAttempts }),
    ...(lock !== undefined && { lock: durationOption('--lock', lock) }),
    ...(ttl !== undefined && { ttl: durationOption('--ttl', ttl) }),
    ...(history !== undefined && { history: durationOption('--history', history) }),
    ...(orderBy !== undefined && { orderBy }),
  });
}

export async function createQueue(context: CliContext, name: string, options: CreateQueueOptions): Promise<void> {
  const mode = options.subscriptions === true ? 'subscriptions' : 'queue';
  const [policy, given] = [policyOf(options), configValues(options.config ?? [], '--config')];
  const configs = { ...policy, ...given, 'queue.mode': mode };
  requireConfigKeys('topic', Object.keys(configs));
  const invalid = invalidTopicName(name);
  if (invalid !== null) throw new CliError(EXIT.data, `cannot create the queue: ${invalid}`);
  const { kafka } = context.access;
  const topic = {
    name,
    partitions: options.partitions ?? 1,
    replicationFactor: options.replicationFactor ?? null,
    configs,
  };
  const created = await createIfMissing(kafka, topic);
  const found = await new QueueAdmin(kafka).describe(name, { counts: false });
  if (!created && (options.ifNotExists !== true || found.mode !== mode))
    throw new CliError(
      EXIT.data,
      `${name} already exists with queue.mode=${found.mode}`,
      'choose another name, or change its policy with `flotilla queue update`',
    );
  const layout = { name, partitions: options.partitions ?? null, replicationFactor: topic.replicationFactor };
  const unapplied = Object.entries(configs).filter(
    ([key, value]) => key.startsWith('queue.') && key !== 'queue.mode' && found.configs[key] !== value,
  );
  const warnings = [
    ...overriddenConfigs(policy, given),
    ...overriddenConfigs(given, { 'queue.mode': mode }),
    ...(created ? [] : await ignoredLayout(kafka, layout)),
    ...(created
      ? []
      : unapplied.map(([key, value]) => `${key}=${value} is ignored: ${name} exists; see \`flotilla queue update\``)),
  ];
  for (const warning of warnings) context.note(`flotilla: ${printable(warning)}`);
  await show(context, {
    value: { name, ...namesOfQueue(found), mode, partitions: found.partitions, configs: found.configs, created },
    table: () => (created ? `created queue ${name}` : `queue ${name} already exists`),
  });
}

function countCells({ ready, delayed, acquired, buried, consumers, oldestAgeMs }: SubscriptionCounts): readonly Cell[] {
  return [ready, delayed, acquired, buried, consumers, durationText(oldestAgeMs)];
}

function isPaused(queue: QueueDescription, subscription?: SubscriptionCounts): boolean {
  return (subscription?.configs['queue.paused'] ?? queue.configs['queue.paused'])?.toLowerCase() === 'true';
}

function noteInexactCounts(context: CliContext, queue: QueueDescription): void {
  const label = queueLabel(namesOfQueue(queue));
  const note = (text: string): void => context.note(printable(`flotilla: ${text}`));
  if (queue.problem !== null) note(`no counts for ${label}: ${queue.problem}`);
  if (queue.hasHiddenSubscriptions)
    note(`subscriptions of ${label} are hidden by ACLs; they need describe on their group`);
  for (const { group } of queue.subscriptions.filter(({ isFiltered }) => isFiltered)) {
    const source = sourceName({ topic: label, group: group ?? undefined });
    note(`the ready count of ${source} may be too high: its filter is applied when a consumer asks`);
  }
}

export async function listQueues(context: CliContext, filter: QueueFilter = {}): Promise<void> {
  const all = (await new QueueAdmin(context.access.kafka).list()).map((each) => ({ ...each, ...namesOfQueue(each) }));
  const items = all.filter((each) => matchesQueue(each.name, each, { search: filter.search, vhost: filter.vhost }));
  for (const each of items) noteInexactCounts(context, each);
  const hasVhosts = items.some(({ vhost }) => vhost !== DEFAULT_VHOST);
  // JSON keeps the order of the stored names.
  const lines = [...items].sort(byQueueName).flatMap((queue) =>
    (queue.subscriptions.length === 0 ? [undefined] : queue.subscriptions).map((counts) => ({
      queue,
      counts,
      paused: isPaused(queue, counts),
    })),
  );
  const hasPaused = lines.some(({ paused }) => paused);
  const rareStates = RARE_STATES.filter((state) => lines.some(({ counts }) => (counts?.[state] ?? 0) > 0));
  const rows = lines.map(({ queue, counts, paused }) => [
    queue.displayName,
    ...(hasVhosts ? [queue.vhost] : []),
    counts?.group ?? null,
    queue.partitions,
    ...(counts === undefined ? COUNT_HEADERS.map(() => null) : countCells(counts)),
    ...rareStates.map((state) => counts?.[state] ?? null),
    ...(hasPaused ? [paused ? 'yes' : 'no'] : []),
  ]);
  const headers = [
    'queue',
    ...(hasVhosts ? ['vhost'] : []),
    'group',
    'partitions',
    ...COUNT_HEADERS,
    ...rareStates,
    ...(hasPaused ? ['paused'] : []),
  ];
  await show(
    context,
    listing(items, all.length === 0 ? 'no queues' : `no match among ${counted(all.length, 'queue')}`, headers, rows, {
      drop: ['partitions', 'oldest', 'buried', 'delayed', 'acquired', 'consumers'],
    }),
  );
}

function accountingOf(counts: SubscriptionCounts): QueueAccounting {
  const { ready, delayed, acquired, buried, waiting, forwarding, uncommitted } = counts;
  return queueAccounting({ ...counts, states: { ready, delayed, acquired, buried, waiting, forwarding, uncommitted } });
}

function withAccounting(found: QueueDescription): object {
  return {
    ...found,
    ...namesOfQueue(found),
    subscriptions: found.subscriptions.map((each) => ({
      ...each,
      ...finishedCounts(each),
      accounting: accountingOf(each),
    })),
  };
}

function accountingFacts(accounting: QueueAccounting): readonly (readonly [string, Cell])[] {
  const { confirmed, acknowledged, moved, deadLettered, dropped, droppedByCause, pending } = accounting;
  const causes = Object.entries(droppedByCause).map(([cause, count]) => `${count} ${cause}`);
  return [
    ['confirmed', confirmed],
    ['= acknowledged', moved === 0 ? acknowledged : `${acknowledged} (${moved} moved to another topic)`],
    ['+ dead-lettered', deadLettered],
    ['+ dropped', dropped === 0 ? 0 : `${dropped} (${causes.join(', ')})`],
    ['+ pending', pending],
  ];
}

/** The `queue.*` configs of the group that apply because the subscription has no value of its own. */
async function groupDefaults(
  { access }: CliContext,
  { group, configs }: SubscriptionCounts,
): Promise<readonly (readonly [string, Cell])[]> {
  if (group === null) return [];
  try {
    const entries = await access.kafka.retry(() => access.admin.describeConfigs({ kind: 'group', name: group }));
    return entries
      .filter(({ key, source }) => source === 'group' && key.startsWith('queue.') && configs[key] === undefined)
      .map(({ key, value }) => [key, `${value} (group config)`]);
  } catch (error) {
    if (!(error instanceof ClientError) || error.kind !== 'refused') throw error;
    return [['group configs', `not shown: ${error.code}`]];
  }
}

async function subscriptionText(context: CliContext, counts: SubscriptionCounts): Promise<string> {
  const cells = countCells(counts);
  return facts([
    ...(counts.group === null ? [] : [['group', counts.group] as const]),
    ...Object.entries(counts.configs),
    ...(await groupDefaults(context, counts)),
    ...COUNT_HEADERS.map((header, at) => [header, cells[at] ?? null] as const),
    ...(counts.waiting > 0 ? [['waiting', counts.waiting] as const] : []),
    ['forwarding', counts.forwarding],
    ...Object.entries(finishedCounts(counts)),
    ...counts.deadLetterQueues.map((name) => ['dead letters', queueLabel(queueNames(name))] as const),
    ['size', bytesText(counts.bytes)],
    ['deliveries', counts.events['delivered'] ?? 0],
    ...accountingFacts(accountingOf(counts)),
    ...(counts.hasLoss ? [['totals', 'may be too low: an accepted loss removed records of this queue'] as const] : []),
  ]);
}

/** The queue's configs, with the layer of those that are not declared. That needs describe-configs. */
async function configFacts(
  context: CliContext,
  { name, configs }: QueueDescription,
): Promise<readonly (readonly [string, string])[]> {
  try {
    const entries = await context.access.admin.describeConfigs({ kind: 'topic', name }, { layers: true });
    const layers = new Map(
      entries.map(({ key, layer = 'declared' }) => [key, layer === 'declared' ? '' : ` (${layer})`]),
    );
    return Object.entries(configs).map(([key, value]) => [key, value + (layers.get(key) ?? '')]);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return [...Object.entries(configs), ['config sources', `not shown: ${error.code}`]];
  }
}

export async function describeQueue(context: CliContext, name: string): Promise<void> {
  const { displayName, vhost } = await requireQueue(context, name);
  const found = await new QueueAdmin(context.access.kafka).describe(name);
  noteInexactCounts(context, found);
  const head = facts([
    ['queue', displayName],
    ...(vhost === DEFAULT_VHOST ? [] : [['vhost', vhost] as const]),
    ...(displayName === name ? [] : [['stored as', name] as const]),
    ['mode', found.mode],
    ['partitions', found.partitions],
    ...(await configFacts(context, found)),
  ]);
  const subscriptions = await Promise.all(found.subscriptions.map((each) => subscriptionText(context, each)));
  await show(context, { value: withAccounting(found), table: () => [head, ...subscriptions].join('\n\n') });
}

export function showChange(
  context: CliContext,
  source: QueueSource & QueueNames,
  value: object,
  text: string,
): Promise<void> {
  return show(context, {
    value: {
      name: source.topic,
      displayName: source.displayName,
      vhost: source.vhost,
      group: source.group ?? null,
      ...value,
    },
    table: () => printable(`${text} ${sourceName({ ...source, topic: queueLabel(source) })}`),
  });
}

/** A null value removes the config. */
function configChanges(options: UpdateOptions, filters: Record<string, string> = {}): Record<string, string | null> {
  const { unset = [] } = options;
  const entries = [
    ...Object.entries({ ...policyOf(options), ...filters }),
    ...Object.entries(configValues(options.config ?? [], '--config')),
    ...unset.map((key) => [key, null] as const),
  ];
  const twice = entries.find(([key], at) => entries.findIndex(([other]) => other === key) !== at);
  if (twice !== undefined) throw new CliError(EXIT.usage, `two options set ${twice[0]}: leave one out`);
  return Object.fromEntries(entries);
}

export async function updateQueue(context: CliContext, name: string, options: UpdateOptions & DryRun): Promise<void> {
  const configs = configChanges(options);
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value }));
  if (changes.length === 0) throw new CliError(EXIT.usage, 'nothing to change', 'see `flotilla queue update --help`');
  requireConfigKeys('topic', Object.keys(configs));
  const { kafka, admin } = context.access;
  const { displayName, vhost } = await requireQueue(context, name);
  const { group, dryRun = false } = options;
  const request =
    group === undefined
      ? { path: ['topics', name, 'configs'] }
      : { path: ['queues', name, 'subscription-configs'], query: { group } };
  await previewed(context, { ...request, body: configs, dryRun }, async () => {
    if (options.group === undefined) await kafka.retry(() => admin.alterConfigs({ kind: 'topic', name }, changes));
    else await new QueueAdmin(kafka).configure(await requireSource(context, name, options), configs);
    const text = changes.map(({ key, value }) => (value === null ? `unset ${key}` : `set ${key}=${value}`)).join(', ');
    await showChange(context, { topic: name, group: options.group, displayName, vhost }, { configs }, `${text} on`);
  });
}

export async function subscribeGroup(context: CliContext, name: string, options: SubscribeOptions): Promise<void> {
  const { from = 'earliest', tag, where } = options;
  const filters = policyConfigs({ ...(tag !== undefined && { tags: tag }), ...(where !== undefined && { where }) });
  const changes = configChanges(options, filters);
  const source = await requireSource(context, name, options);
  const subscribe = async (): Promise<void> => {
    await new QueueAdmin(context.access.kafka).subscribe(source, from, changes);
    await showChange(context, source, { subscribed: true }, 'subscribed to');
  };
  // The group may have subscribed already, and then the configs apply to the messages that it holds.
  const request = { path: ['queues', name, 'subscription-configs'], query: { group: source.group }, body: changes };
  await (Object.keys(changes).length === 0 ? subscribe() : previewed(context, request, subscribe));
}

export async function purgeQueue(
  context: CliContext,
  name: string,
  options: GroupOption &
    DryRun & { readonly eraseHistory?: boolean; readonly state?: PurgedState; readonly olderThan?: string },
): Promise<void> {
  const { state, olderThan } = options;
  const only = { state, olderThanMs: olderThan === undefined ? undefined : durationOption('--older-than', olderThan) };
  const isAll = state === undefined && olderThan === undefined;
  if (!isAll && options.eraseHistory === true)
    throw new CliError(EXIT.usage, '--erase-history erases all finished jobs: leave out --state and --older-than');
  const source = await requireSource(context, name, options);
  const { kafka } = context.access;
  const erases = options.eraseHistory === true;
  const { group, dryRun = false } = options;
  const query = { group, state, olderThan: only.olderThanMs, eraseHistory: options.eraseHistory };
  await previewed(context, { path: ['queues', name, 'purge'], query, dryRun }, async () => {
    const purged = await withProgress(context, (showLine) => {
      const onProgress = (count: number, total: number): void => showLine(`purged ${count} of ${total}`);
      if (!isAll) return new QueueAdmin(kafka).purgeOnly(source, only, onProgress);
      return erases
        ? new HistoryAdmin(kafka, source).purgeAndErase(onProgress)
        : new QueueAdmin(kafka).purge(source, onProgress);
    });
    await showChange(
      context,
      source,
      { purged },
      `purged ${counted(purged, state === undefined ? 'message' : `${state} message`)} ${erases ? 'and erased the history of' : 'from'}`,
    );
  });
}

export async function kickQueue(
  context: CliContext,
  name: string,
  options: GroupOption & { readonly delayed?: boolean; readonly max?: number },
): Promise<void> {
  const source = await requireSource(context, name, options);
  const state = options.delayed === true ? 'delayed' : 'buried';
  const kicked = await withProgress(context, (showLine) =>
    new QueueAdmin(context.access.kafka).kick(source, state, options.max ?? 0x7fff_ffff, (count, total) =>
      showLine(`kicked ${count} of ${total}`),
    ),
  );
  await showChange(context, source, { kicked }, `kicked ${counted(kicked, `${state} message`)} in`);
}

export async function deleteQueue(context: CliContext, name: string, options: GroupOption & DryRun): Promise<void> {
  const { kafka, admin } = context.access;
  const { displayName, vhost } = await requireQueue(context, name);
  const { group, dryRun = false } = options;
  const removal =
    group === undefined
      ? { path: ['topics', name, 'delete'] }
      : { path: ['queues', name, 'unsubscribe'], query: { group } };
  await previewed(context, { ...removal, dryRun }, async () => {
    if (options.group === undefined) await admin.deleteTopic(name);
    else await new QueueAdmin(kafka).unsubscribe(await requireSource(context, name, options));
    await showChange(context, { topic: name, group: options.group, displayName, vhost }, { deleted: true }, 'deleted');
  });
}
