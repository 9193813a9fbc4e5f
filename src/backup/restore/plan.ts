/** Decides which topics a restore creates, and how they are fitted to the target cluster. It has no effects. */
import { DELAY_TOPIC_PREFIX, delayTopicOf } from '../../cluster/controller/index.ts';
import {
  DEFAULT_REDUNDANCY,
  intendedReplicas,
  invalidQueueConfigs,
  invalidTopicConfig,
  invalidTopicName,
  isPinned,
  isQuorumTopic,
  placementOf,
  queueMode,
  queueNumber,
  refusedConfig,
  successorId,
  topicOfQueueName,
  topicReplicationFactor,
} from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import { OFFSETS_TOPIC } from '../../coordinators/groups/index.ts';
import { TRANSACTIONS_TOPIC } from '../../coordinators/transactions/index.ts';
import { BackupError } from '../backup-error.ts';
import type { Manifest, PartitionBackup } from '../manifest.ts';
import { matchesTopic } from '../topic-patterns.ts';
import { SettingsComparison } from './settings.ts';
import type { TargetSetting } from './settings.ts';
import { fitTiering } from './tiering.ts';

export type RestorePart = 'definitions' | 'users';

export interface RestoreSelection {
  /** Restores these and no records. Absent: everything. */
  readonly only?: readonly RestorePart[] | undefined;
  /** Names, in which `*` stands for any text. Absent: the whole cluster. */
  readonly topics?: readonly string[] | undefined;
  /** The new name of the one selected topic. */
  readonly renameTo?: string | undefined;
  /** Default: that of each topic, or the number of nodes if that is lower. */
  readonly replicationFactor?: number | undefined;
  /** Replace the configs of the restored topics, except internal ones. */
  readonly configs?: ReadonlyMap<string, string> | undefined;
}

export interface TargetTopic {
  readonly id: string;
  /** The restore that is writing it, if any. */
  readonly restoredBy: string | null;
}

export interface Target {
  /** It is the cluster that was backed up. */
  readonly sameCluster: boolean;
  readonly metadataEnd: number;
  readonly settings: readonly TargetSetting[];
  /** Those that are available. */
  readonly nodes: number;
  /** The machine of each node that a partition can be pinned to. */
  readonly machines: ReadonlyMap<number, number>;
  readonly topics: ReadonlyMap<string, TargetTopic>;
  /** A restore from another cluster has begun here, or the backup's topics may first have come from here. */
  readonly mayHaveUsedIds: boolean;
}

export interface PlannedTopic {
  readonly source: Topic;
  readonly name: string;
  readonly id: string;
  readonly replicationFactor: number;
  /** What it grows to when the cluster has the nodes. */
  readonly wantedReplicas: number;
  /** Nobody asked for that number. */
  readonly isDefault: boolean;
  /** The pinned partitions that can have the same nodes as in the backup. */
  readonly pinned: readonly { readonly partition: number; readonly replicas: readonly number[] }[];
  readonly configs: ReadonlyMap<string, string>;
  /** By index. */
  readonly partitions: readonly PartitionBackup[];
  /** Partitions that start again at offset 0, so that no group's position applies. */
  readonly emptied: ReadonlySet<number>;
  /** An interrupted run of the same restore has created it. */
  readonly exists: boolean;
}

export interface RestorePlan {
  /** Owns the topics until they are complete. It is the same for each run of one command on one backup. */
  readonly name: string;
  readonly image: MetadataImage;
  /** It covers all topics, and the definitions of the cluster itself. */
  readonly full: boolean;
  readonly users: boolean;
  readonly records: boolean;
  /** Topics whose definitions are not restored, because they exist. */
  readonly existing: readonly string[];
  readonly settings: SettingsComparison;
  readonly nodes: number;
  readonly topics: readonly PlannedTopic[];
}

export interface PlanInput {
  readonly manifest: Manifest;
  readonly image: MetadataImage;
  readonly selection: RestoreSelection;
  readonly target: Target;
  readonly newTopicId: () => string;
  /** A short digest of the text. */
  readonly digest: (text: string) => string;
}

/** Begins the name of every restore from tiered storage. */
export const TIER_RESTORE_PREFIX = 'tier.';

type SourceTopic = Pick<Topic, 'name' | 'internal' | 'configs'>;

const ID_DRAWS_MAX = 64;

/** Their contents are restored through the coordinators. */
export const isCoordinatorTopic = (name: string): boolean => name === OFFSETS_TOPIC || name === TRANSACTIONS_TOPIC;

/** At most a few names, for messages. */
export function someOf(names: readonly string[]): string {
  const shown = names.slice(0, 5).join(', ');
  return names.length > 5 ? `${shown} and ${names.length - 5} more` : shown;
}

export function planRestore(input: PlanInput): RestorePlan {
  const { manifest, image, selection, target } = input;
  const { renameTo, only } = selection;
  refuseExcessReplicas(selection, target.nodes);
  const has = (part: RestorePart): boolean => only?.includes(part) ?? true;
  const full = selection.topics === undefined && has('definitions');
  const [users, records] = [selection.topics === undefined && has('users'), only === undefined];
  const chosen = has('definitions') ? chooseTopics(image, selection) : new Map<string, Topic>();
  const names = [...chosen].map(([name, { id }]) => `${name} ${id}`).sort();
  const options = [
    full,
    names,
    selection.replicationFactor,
    [...(selection.configs ?? [])],
    ...(only?.toSorted() ?? []),
  ];
  const name = `${manifest.id}.${input.digest(JSON.stringify(options))}`;
  const existing = records ? [] : [...chosen.keys()].filter((each) => target.topics.get(each)?.restoredBy === null);
  for (const each of existing) chosen.delete(each);
  // It has outlived its topic, and is in use.
  for (const each of full || renameTo !== undefined ? [] : chosen.keys())
    if (
      each.startsWith(DELAY_TOPIC_PREFIX) &&
      target.topics.get(each)?.restoredBy === null &&
      !selection.topics?.includes(each)
    )
      chosen.delete(each);
  const needsEmpty = full && records && ![...target.topics.values()].some(({ restoredBy }) => restoredBy === name);
  refuseExisting(target, name, [...(needsEmpty ? target.topics : chosen).keys()], needsEmpty);
  const logs = new Map(manifest.partitions.map((each) => [`${each.topicId} ${each.index}`, each]));
  // Forwarding, deduplication and half messages refer to topic ids, but a cluster must never use one twice.
  const keepsIds = full && records && !target.mayHaveUsedIds;
  const numbers = new Set([...target.topics.values()].map(({ id }) => queueNumber(id)));
  const settings = new SettingsComparison(image, manifest.settings ?? {}, target.settings, full);
  const topics = [...chosen].map(([topic, source]) => {
    const id = target.topics.get(topic)?.id ?? (keepsIds ? source.id : newId(input, numbers, source, topic));
    return planTopic(input, logs, settings, source, { name: topic, id });
  });
  return { name, image, full, users, records, existing, settings, nodes: target.nodes, topics };
}

export function refuseExcessReplicas({ replicationFactor = 1 }: RestoreSelection, nodes: number): void {
  if (replicationFactor > nodes)
    throw new BackupError('refused', `replication factor ${replicationFactor} exceeds the ${nodes} available nodes`);
}

/** Takes an unused queue number, unless nearly all are taken. A renamed topic is no successor: its original may still exist. */
function newId({ newTopicId, image }: PlanInput, numbers: Set<number>, source: Topic, name: string): string {
  let id = newTopicId();
  // Its job ids start at 0, so the first draws also avoid the numbers of deleted tubes.
  const isTaken = (draws: number): boolean =>
    numbers.has(queueNumber(id)) || (2 * draws < ID_DRAWS_MAX && image.idBases.has(String(queueNumber(id))));
  for (let draws = 1; draws < ID_DRAWS_MAX && isTaken(draws); draws += 1) id = newTopicId();
  numbers.add(queueNumber(id));
  return name === source.name ? successorId(source.id, id) : id;
}

/** By their names in the target. A topic brings the internal queue with its delayed messages. */
function chooseTopics(image: MetadataImage, { topics: patterns, renameTo }: RestoreSelection): Map<string, Topic> {
  const all = [...image.topicsByName.values()]
    .filter(({ name }) => !isCoordinatorTopic(name))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const matched = new Set(patterns?.flatMap((pattern) => matching(all, pattern)) ?? all);
  const renamed = renameTo === undefined ? null : newName(patterns === undefined ? [] : [...matched], renameTo);
  const chosen = new Map<string, Topic>();
  for (const topic of matched) {
    const name = renamed ?? topic.name;
    const delays = delayTopicOf(image, topic.name);
    chosen.set(name, topic);
    if (delays !== null) chosen.set(DELAY_TOPIC_PREFIX + name, delays);
  }
  return chosen;
}

function matching(topics: readonly Topic[], pattern: string): readonly Topic[] {
  const found = topics.filter(({ name, internal }) => matchesTopic(pattern, name, internal));
  if (found.length > 0) return found;
  const known = someOf(topics.flatMap(({ name, internal }) => (internal ? [] : name)));
  throw new BackupError('missing', `the backup has no topic that matches ${pattern}`, `its topics: ${known || 'none'}`);
}

export function newName([topic, ...others]: readonly SourceTopic[], wanted: string): string {
  if (topic === undefined || others.length > 0)
    throw new BackupError('refused', 'a new name needs exactly one topic', 'name it with --topics');
  if (topic.internal) throw new BackupError('refused', `the internal topic ${topic.name} cannot be renamed`);
  const name =
    queueMode(topic) === 'queue' && invalidTopicName(wanted) !== null && wanted !== ''
      ? topicOfQueueName(wanted)
      : wanted;
  const invalid = name.startsWith('__')
    ? `${name} is reserved: __ starts the names of internal topics`
    : invalidTopicName(name);
  if (invalid !== null) throw new BackupError('refused', invalid);
  return name;
}

export function refuseExisting(
  target: Pick<Target, 'topics'>,
  restore: string,
  names: readonly string[],
  full: boolean,
): void {
  const taken = names.filter((name) => {
    const existing = target.topics.get(name);
    return existing !== undefined && existing.restoredBy !== restore && !isCoordinatorTopic(name);
  });
  const [first] = taken;
  if (first === undefined) return;
  const other = target.topics.get(first)?.restoredBy ?? null;
  if (other !== null)
    throw new BackupError(
      'refused',
      `topic ${first} belongs to the unfinished restore ${other}`,
      `repeat ${other.startsWith(TIER_RESTORE_PREFIX) ? 'that `tier restore` with its options' : `that restore with its options and --at ${other.replace(/\..*/, '')}`}, or run \`flotilla backup abort-restore ${other}\``,
    );
  throw full
    ? new BackupError(
        'refused',
        `the cluster is not empty: it has ${someOf(taken)}`,
        'if running applications have created them, stop the applications, save the messages that you need, delete these topics with `flotilla topic delete`, and restore again; or choose other topics with --topics',
      )
    : new BackupError(
        'refused',
        `the cluster already has ${someOf(taken)}`,
        'a restore never overwrites: use --as NEW-NAME',
      );
}

function planTopic(
  input: PlanInput,
  logs: ReadonlyMap<string, PartitionBackup>,
  settings: SettingsComparison,
  source: Topic,
  { name, id }: Pick<PlannedTopic, 'name' | 'id'>,
): PlannedTopic {
  const { manifest, selection, target } = input;
  const omitted =
    selection.only === undefined
      ? (manifest.omitted ?? []).filter(({ topic }) => topic === source.name)
      : source.partitions;
  const emptied = new Set(omitted.map(({ index }) => index));
  const partitions = source.partitions.map(({ index }) => {
    if (emptied.has(index))
      return { topicId: source.id, topic: source.name, index, term: 0, start: 0, end: 0, chunks: [] };
    const log = logs.get(`${source.id} ${index}`);
    if (log === undefined)
      throw new BackupError('damaged', `the backup is incomplete: it lacks ${source.name}-${index}`);
    return log;
  });
  const replicationFactor = selection.replicationFactor ?? Math.min(topicReplicationFactor(source), target.nodes);
  const configured = { ...source, configs: new Map([...source.configs, ...settings.pins(source)]) };
  const wanted = placementOf(source).wantedReplicas || (source.internal ? DEFAULT_REDUNDANCY : 0);
  const wantedReplicas = selection.replicationFactor ?? Math.max(wanted, topicReplicationFactor(source));
  // `min.insync.replicas` never counts for more than a partition's replicas, so it need not be lowered until they are back.
  const configs = fitTiering(
    name,
    fitConfigs(configured, name, wantedReplicas, selection),
    selection.configs,
    target.settings,
  );
  const { isDefault: wasDefault = source.internal && placementOf(source).wantedReplicas === 0 } = placementOf(source);
  const isDefault = wasDefault && wantedReplicas !== selection.replicationFactor;
  const exists = target.topics.has(name);
  const pinned = keptPins(source, replicationFactor, target);
  return {
    source,
    name,
    id,
    replicationFactor,
    wantedReplicas,
    isDefault,
    pinned,
    configs,
    partitions,
    emptied,
    exists,
  };
}

function keptPins(source: Topic, replicationFactor: number, { machines }: Target): PlannedTopic['pinned'] {
  return source.partitions.flatMap((partition) => {
    const replicas = intendedReplicas(partition);
    const found = new Set(replicas.flatMap((node) => machines.get(node) ?? []));
    const fits = replicas.length === replicationFactor && found.size === replicationFactor;
    return fits && isPinned(source, partition.index) ? { partition: partition.index, replicas } : [];
  });
}

export function fitConfigs(
  source: SourceTopic,
  name: string,
  replicas: number,
  selection: RestoreSelection,
): ReadonlyMap<string, string> {
  const configs = new Map([...source.configs].filter(([key]) => !key.endsWith('.throttled.replicas')));
  if (isQuorumTopic(source) && selection.configs?.get('replication') === 'isr') {
    const majority = Math.floor(replicas / 2) + 1;
    configs.set('replication', 'isr').set('flush', 'always').set('min.insync.replicas', String(majority));
  }
  if (Number(configs.get('min.insync.replicas')) > replicas) configs.set('min.insync.replicas', String(replicas));
  if (source.internal && name !== source.name)
    configs.set('queue.forward.topic', name.slice(DELAY_TOPIC_PREFIX.length));
  for (const [key, value] of source.internal ? [] : (selection.configs ?? [])) {
    if (key === 'replication' && value === (configs.get(key) ?? 'isr')) continue;
    configs.set(key, value);
    const invalid =
      key === 'queue.mode' || key === 'replication'
        ? `a restore cannot change ${key}`
        : (invalidTopicConfig(key, value) ?? invalidQueueConfigs(configs) ?? refusedConfig(source, [[key, value]]));
    if (invalid !== null) throw new BackupError('refused', `topic ${name}: ${invalid}`);
  }
  return configs;
}
