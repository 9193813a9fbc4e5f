/**
 * Decisions about topics: create, delete, add partitions. Each topic of a command is accepted or refused on its own.
 *
 * Tools match on phrases of Kafka's error messages, such as "already exists". Keep them when rewording.
 */
import { nodeId } from '../../../../raft/index.ts';
import type { NodeId, Random } from '../../../../raft/index.ts';
import { metadataCost, replicaCost, topicDetailsCost } from '../../memory/index.ts';
import {
  brokerConfig,
  collisionKey,
  copyDeletion,
  deadLetterSources,
  DEFAULT_REDUNDANCY,
  ID_BASE_MAX,
  integerOf,
  countMachines,
  growingFactor,
  HALF_TOPIC_PREFIX,
  invalidKeyLimit,
  invalidQueueConfigs,
  invalidTopicConfig,
  invalidTopicName,
  isSameOwner,
  keyLimitAgainstGrowth,
  mirrorOfCopy,
  nextIdBase,
  placementOf,
  preferredRacks,
  QUEUE_MODE,
  queueMode,
  queueNumber,
  readOnlyReason,
  tidyConfigValue,
  topicConfigDefinition,
  topicReplicationFactor,
  wantsTiering,
  withIdBase,
} from '../../metadata/index.ts';
import type {
  ImportOwner,
  MetadataImage,
  MetadataRecord,
  Replication,
  Topic,
  TopicPlacement,
} from '../../metadata/index.ts';
import { isStreamTopic } from '../../metadata/routing/index.ts';
import { placementRecords, withPins } from '../autopilot/decide-autopilot.ts';
import { importOwner, refuseImport } from './decide-import.ts';
import type { TopicImport } from './decide-import.ts';
import type { Decision, DecisionContext } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { done, refusal } from '../commands/refusal.ts';
import { refuseRepeated, repeated } from '../commands/repeated.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import type { Shape } from '../commands/shapes.ts';
import type { Addition, ReplicaRoom } from '../placement/replica-room.ts';
import { addLoad, invalidAssignments, partitionCreated, place } from '../placement/topic-placement.ts';
import type { Assignments, Load } from '../placement/topic-placement.ts';
import { storeCheck } from '../tiers/store-check.ts';
import type { StoreCheck } from '../tiers/store-check.ts';
import { refuseNewTier } from '../tiers/tier-room.ts';
import { invalidTiering } from '../tiers/tier-rules.ts';
import type { TierContext } from '../tiers/tier-rules.ts';
import { newIneffectiveConfig } from './new-ineffective-config.ts';
import type { TopicTotals } from './topic-totals.ts';

const QUEUE_ID_DRAWS_MAX = 1000;

/** What one command has created so far. */
interface Progress {
  readonly records: MetadataRecord[];
  readonly load: Load;
  readonly room: ReplicaRoom;
  /** Of the topics that existed before the command. */
  readonly totals: TopicTotals;
  readonly topicIds: Set<string>;
  readonly queueNumbers: Set<number>;
  partitionsLeft: number;
}

interface CreationContext extends DecisionContext {
  /** The topics are declared streams. Adapters give them the configs of a queue, which the client has not asked for. */
  readonly areStreams?: boolean;
}

export interface NewTopic {
  readonly name: string;
  /** Null: the default (-1 on the wire), or given by `assignments`. */
  readonly partitions: number | null;
  readonly replicationFactor: number | null;
  /** Replicas of partition 0, 1, …, in order of preference; null: placed by the controller. */
  readonly assignments: readonly (readonly NodeId[])[] | null;
  readonly configs: readonly { readonly key: string; readonly value: string }[];
  readonly internal: boolean;
  readonly importing?: TopicImport;
  /** Starts the topic's id, so that a sender that has to repeat its request can recognize the topic. */
  readonly idPrefix?: string;
}

export interface CreateTopics {
  readonly kind: 'create-topics';
  readonly topics: readonly NewTopic[];
  readonly validateOnly: boolean;
  readonly store?: StoreCheck;
}

export interface CreatedTopic {
  readonly topicId: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** Those that were asked for, as they are kept. */
  readonly configs: NewTopic['configs'];
}

const assignments = (): Shape => is.nullable(is.list(is.list(is.natural)));
const idPrefix: Shape = (value, path) =>
  typeof value === 'string' && /^\w[\w-]{5}$/.test(value)
    ? null
    : `${path} must be the first 6 characters of a topic id`;

export const CREATE_TOPICS: AdminEntry<CreateTopics, readonly ItemResult<CreatedTopic>[]> = {
  sender: 'admin',
  fields: () => ({
    topics: is.list(
      is.object({
        name: is.text,
        partitions: is.nullable(is.whole),
        replicationFactor: is.nullable(is.whole),
        assignments: assignments(),
        configs: is.list(is.object({ key: is.text, value: is.text })),
        internal: is.flag,
        idPrefix: is.optional(idPrefix),
        importing: is.optional(
          is.object({
            owner: importOwner(),
            topicId: is.optional(is.text),
            termAbove: is.optional(is.whole),
            pinned: is.optional(is.list(is.object({ partition: is.whole, replicas: is.list(is.whole) }))),
          }),
        ),
      }),
    ),
    validateOnly: is.flag,
    store: storeCheck(),
  }),
  decide: decideCreateTopics,
};

export function decideCreateTopics(
  image: MetadataImage,
  command: CreateTopics,
  context: CreationContext,
): Decision<readonly ItemResult<CreatedTopic>[]> {
  const totals = context.totals.at(image);
  const progress: Progress = {
    records: [],
    load: totals.load(),
    room: totals.room(image),
    totals,
    topicIds: new Set(),
    queueNumbers: new Set(),
    partitionsLeft: context.defaults.partitionsPerCommandMax,
  };
  const twice = repeated(command.topics.map(({ name }) => collisionKey(name)));
  const answer = command.topics.map((topic): ItemResult<CreatedTopic> => {
    if (twice.has(collisionKey(topic.name))) return { kind: 'refused', refusal: refuseRepeated(`topic ${topic.name}`) };
    const result = createTopic(image, topic, progress, { ...context, store: command.store });
    return 'reason' in result ? { kind: 'refused', refusal: result } : done(result);
  });
  return { records: command.validateOnly ? [] : progress.records, answer };
}

function createTopic(
  image: MetadataImage,
  topic: NewTopic,
  progress: Progress,
  context: CreationContext & TierContext,
): CreatedTopic | Refusal {
  const configs = withDefaultReplication(image, topic, topic.configs.map(tidied));
  const existing = image.topicsByName.get(topic.name);
  if (existing !== undefined && isRepeatedImport(existing, topic))
    return {
      topicId: existing.id,
      partitions: existing.partitions.length,
      replicationFactor: topicReplicationFactor(existing),
      configs,
    };
  const isQueue = configs.some(({ key, value }) => key === QUEUE_MODE && value === 'queue');
  // Other brokers allow queues whose names differ only in '.' and '_'.
  const similar = isQueue ? undefined : progress.totals.names.get(collisionKey(topic.name));
  const replication: Replication = configs.some(({ key, value }) => key === 'replication' && value === 'quorum')
    ? 'quorum'
    : 'isr';
  const { importing } = topic;
  const refused =
    refuseName(topic.name, existing?.name ?? similar) ??
    refuseConfigs(configs) ??
    refuseQueue(configs) ??
    (importing === undefined ? null : refuseImport(image, importing, replication, progress.topicIds));
  if (refused !== null) return refused;
  const configured = { configs: new Map(configs.map(({ key, value }) => [key, value])) };
  const leaderRacks = preferredRacks(image, configured);
  const assignments = assign(image, topic, progress, { ...context, leaderRacks });
  if ('reason' in assignments) return assignments;
  const conflict = configConflict(image, topic, configured.configs, assignments.length, context);
  if (conflict !== null) return refusal('invalid-config', conflict);
  const addition = additionOf(configured, 1, assignments);
  const full =
    refuseMemory(image, topic, assignments.length, progress.room, addition) ??
    (wantsTiering(configured) ? refuseNewTier(image, assignments.length) : null);
  if (full !== null) return full;
  progress.room.take(addition);
  progress.partitionsLeft -= assignments.length;
  addLoad(progress.load, assignments);
  const { idPrefix = '' } = topic;
  const drawId = (): string => (isQueue ? queueId(image, progress, context.random) : randomId(context.random));
  const topicId = importing?.topicId ?? idPrefix + drawId().slice(idPrefix.length);
  progress.topicIds.add(topicId);
  progress.queueNumbers.add(queueNumber(topicId));
  progress.records.push({
    kind: 'topic-created',
    topicId,
    name: topic.name,
    internal: topic.internal,
    ...(importing && { importing: importing.owner }),
  });
  for (const { key, value } of configs)
    progress.records.push({ kind: 'config-set', scope: { kind: 'topic', topicId }, key, value });
  // Elections take offsets, so a quorum topic is imported through an ISR.
  const mode = importing === undefined ? replication : 'isr';
  for (const [index, replicas] of assignments.entries())
    progress.records.push(partitionCreated(image, topicId, index, replicas, mode, leaderRacks, importing?.termAbove));
  const replicationFactor = assignments[0]?.length ?? 0;
  const wanted = wantedAtCreation(image, topic, replicationFactor, context);
  const named = topic.assignments === null ? importing?.pinned?.map(({ partition }) => partition) : assignments.keys();
  const pinned = withPins({}, [...(named ?? [])]);
  progress.records.push(...placementRecords({ id: topicId }, { ...wanted, pinned }));
  return { topicId, partitions: assignments.length, replicationFactor, configs };
}

/** Why these configs do not fit each other, the partition count or the cluster. */
function configConflict(
  image: MetadataImage,
  topic: NewTopic,
  configs: ReadonlyMap<string, string>,
  partitions: number,
  context: CreationContext & TierContext,
): string | null {
  const candidate = { name: topic.name, internal: topic.internal, configs };
  // A restore or a mirror copies what its source has stored.
  const given = topic.importing !== undefined || context.areStreams === true ? [] : configs;
  return (
    invalidKeyLimit(candidate, partitions) ??
    newIneffectiveConfig(image, candidate, given, context.defaults) ??
    invalidTiering(image, candidate, context)
  );
}

function additionOf(
  topic: Pick<Topic, 'configs' | 'subscriptions'>,
  topics: 0 | 1,
  assignments: Assignments,
): Addition {
  const metadataBytes = metadataCost(topics, assignments.length) + topics * topicDetailsCost(topic);
  return { metadataBytes, nodes: assignments.flat(), replicaBytes: replicaCost(topic) };
}

/** Placing a huge number of partitions would itself take too much memory, so their metadata is checked first. */
function metadataOnly(partitions: number): Addition {
  return { metadataBytes: metadataCost(0, partitions), nodes: [], replicaBytes: 0 };
}

/** The coordinators' topics are few, and always created. A restore, and delays and dead letters of what exists, are no growth. */
function refuseMemory(
  image: MetadataImage,
  { name, internal, configs, importing }: NewTopic,
  partitions: number,
  room: ReplicaRoom,
  addition: Addition,
): Refusal | null {
  if (internal && !configs.some(({ key }) => key === QUEUE_MODE)) return null;
  if (importing?.owner.kind === 'restore') return room.refuse(addition, 'existing');
  const full = room.refuse(addition, 'growth');
  if (full === null) return null;
  // Each new producer group of RocketMQ has a topic for its half messages, so clients can leak these.
  const isNeeded = internal
    ? !name.startsWith(HALF_TOPIC_PREFIX)
    : partitions === 1 && deadLetterSources(image).has(name);
  return isNeeded ? room.refuse(addition, 'existing') : full;
}

/** Tells "one replica was requested" from "one was possible". Empty where the topic's default says the same. */
function wantedAtCreation(
  image: MetadataImage,
  topic: NewTopic,
  replicas: number,
  context: DecisionContext,
): Partial<TopicPlacement> {
  const isRequested = topic.replicationFactor !== null || topic.assignments !== null;
  const growing = isRequested ? null : growingFactorOf(image, topic);
  if (growing !== null) return { wantedReplicas: growing, isDefault: true };
  if (replicas > DEFAULT_REDUNDANCY) return {};
  if (topic.internal) return isRequested && replicas < DEFAULT_REDUNDANCY ? { wantedReplicas: replicas } : {};
  if (!isRequested)
    return (brokerConfig(image, null, 'default.replication.factor') ?? context.defaults.replicationFactor) === null
      ? { wantedReplicas: DEFAULT_REDUNDANCY, isDefault: true }
      : {};
  // A dead-letter queue is created with as many replicas as its source has.
  const isQueue = topic.configs.some(({ key }) => key === QUEUE_MODE);
  const source = isQueue && topic.importing === undefined ? deadLetterSources(image).get(topic.name) : undefined;
  return source === undefined ? {} : placementOf(source);
}

/** An importer that got no answer asks again. */
function isRepeatedImport(existing: Topic, { importing, partitions }: NewTopic): boolean {
  if (importing === undefined || !isSameOwner(existing.importing, importing.owner)) return false;
  return existing.partitions.length === partitions && existing.id === (importing.topicId ?? existing.id);
}

/** An id whose queue number is unused, unless nearly all numbers are taken. */
function queueId({ idBases }: MetadataImage, { totals, queueNumbers }: Progress, random: Random): string {
  const isTaken = (id: string): boolean =>
    totals.hasQueueNumber(queueNumber(id)) ||
    queueNumbers.has(queueNumber(id)) ||
    nextIdBase(idBases, id) === ID_BASE_MAX;
  let id = randomId(random);
  for (let draws = 1; draws < QUEUE_ID_DRAWS_MAX && isTaken(id); draws += 1) id = randomId(random);
  return withIdBase(id, nextIdBase(idBases, id));
}

type TopicConfig = NewTopic['configs'][number];

function tidied({ key, value }: TopicConfig): TopicConfig {
  const definition = topicConfigDefinition(key);
  return { key, value: definition === null ? value : tidyConfigValue(definition, value) };
}

/** The mode is stored with the queue, because it is fixed. A restored or mirrored queue has its own. */
function withDefaultReplication(
  image: MetadataImage,
  { internal, importing }: NewTopic,
  list: readonly TopicConfig[],
): readonly TopicConfig[] {
  if (internal || importing !== undefined || brokerConfig(image, null, 'default.queue.replication') !== 'quorum')
    return list;
  const configs = new Map(list.map(({ key, value }) => [key, value]));
  return queueMode({ configs }) === null ||
    ['replication', 'flush', 'min.insync.replicas'].some((key) => configs.has(key))
    ? list
    : [...list, { key: 'replication', value: 'quorum' }];
}

function refuseName(name: string, taken: string | undefined): Refusal | null {
  const invalid = invalidTopicName(name);
  if (invalid !== null) return refusal('invalid-topic-name', invalid);
  if (taken === name) return refusal('topic-already-exists', `Topic '${name}' already exists.`);
  if (taken === undefined) return null;
  return refusal(
    'invalid-topic-name',
    `Topic '${name}' collides with existing topic ${taken}: '.' and '_' count as the same`,
  );
}

function refuseConfigs(configs: readonly TopicConfig[]): Refusal | null {
  const keys = new Set<string>();
  for (const { key, value } of configs) {
    const invalid = invalidTopicConfig(key, value);
    if (invalid !== null) return refusal('invalid-config', invalid);
    if (keys.has(key)) return refusal('invalid-config', `${key} is set twice`);
    keys.add(key);
  }
  return null;
}

function refuseQueue(list: readonly TopicConfig[]): Refusal | null {
  const configs = new Map(list.map(({ key, value }) => [key, value]));
  const conflict = invalidQueueConfigs(configs);
  return conflict === null ? null : refusal('invalid-config', conflict);
}

function assign(
  image: MetadataImage,
  topic: NewTopic,
  progress: Progress,
  context: DecisionContext & { readonly leaderRacks: readonly string[] },
): Assignments | Refusal {
  const { assignments } = topic;
  if (assignments !== null) {
    if (topic.partitions !== null || topic.replicationFactor !== null)
      return refusal(
        'invalid-request',
        `topic ${topic.name}: give either assignments or partitions and replication factor`,
      );
    if (assignments.length === 0)
      return refusal('invalid-partitions', `topic ${topic.name} must have at least 1 partition`);
    const tooMany = refuseCount(assignments.length, progress, context);
    return tooMany ?? invalidAssignments(image, assignments, null) ?? assignments;
  }
  const partitions = topic.partitions ?? clusterDefault(image, 'num.partitions', context.defaults.partitions);
  const replicationFactor = topic.replicationFactor ?? defaultReplicas(image, topic, context);
  if (partitions < 1)
    return refusal('invalid-partitions', `topic ${topic.name} must have at least 1 partition, not ${partitions}`);
  if (replicationFactor < 1)
    return refusal('invalid-replication-factor', `Replication factor must be larger than 0, not ${replicationFactor}`);
  const tooMany =
    refuseCount(partitions, progress, context) ??
    refuseMemory(image, topic, partitions, progress.room, metadataOnly(partitions));
  const placed = tooMany ?? place(image, progress.load, [], partitions, replicationFactor, context);
  if (!('reason' in placed)) return withPinnedReplicas(image, topic, placed);
  const isEarly =
    placed.reason === 'invalid-replication-factor' &&
    image.assignedVoters.some((node) => !image.brokers.has(node)) &&
    replicationFactor <= countMachines(image, [...image.brokers.keys(), ...image.assignedVoters]);
  return isEarly ? { ...placed, awaitsNodes: true } : placed;
}

function withPinnedReplicas(image: MetadataImage, topic: NewTopic, placed: Assignments): Assignments | Refusal {
  const pinned = topic.importing?.pinned ?? [];
  if (pinned.length === 0) return placed;
  const assignments = [...placed];
  for (const { partition, replicas } of pinned) {
    if (placed[partition] === undefined || replicas.some((node) => node < 0))
      return refusal('invalid-replica-assignment', `cannot pin ${topic.name}-${partition} to nodes ${replicas.join()}`);
    assignments[partition] = replicas.map((node) => nodeId(node));
  }
  return invalidAssignments(image, assignments, placed[0]?.length ?? 0) ?? assignments;
}

function growingFactorOf(image: MetadataImage, { internal }: NewTopic): number | null {
  const factor = growingFactor(image);
  return factor !== null && internal ? Math.max(factor, DEFAULT_REDUNDANCY) : factor;
}

/** Voters count before they have registered: the first topics are made while a cluster comes up. */
function defaultReplicas(image: MetadataImage, topic: NewTopic, { defaults }: DecisionContext): number {
  const machines = Math.max(image.assignedVoters.length || defaults.voters, countMachines(image));
  const growing = growingFactorOf(image, topic);
  if (growing !== null) return Math.min(growing, machines);
  const usual = Math.min(DEFAULT_REDUNDANCY, machines);
  const configured = clusterDefault(image, 'default.replication.factor', defaults.replicationFactor ?? usual);
  // Many Kafka configuration files set default.replication.factor=1, which Kafka does not apply to internal topics.
  return topic.internal ? Math.max(usual, configured) : configured;
}

function clusterDefault(image: MetadataImage, key: string, fallback: number): number {
  const set = brokerConfig(image, null, key);
  return set === null ? fallback : integerOf(set);
}

function refuseCount(
  partitions: number,
  progress: Pick<Progress, 'partitionsLeft'>,
  context: DecisionContext,
): Refusal | null {
  if (partitions <= progress.partitionsLeft) return null;
  return refusal(
    'invalid-partitions',
    `one request creates at most ${context.defaults.partitionsPerCommandMax} partitions`,
  );
}

/** 16 random bytes as 22 characters; never with a leading dash, which command lines take for an option. */
export function randomId(random: Random): string {
  for (;;) {
    const id = Buffer.from(random.bytes(16)).toString('base64url');
    if (!id.startsWith('-')) return id;
  }
}

/** For `NewTopic.idPrefix`. It ends before the part of a queue's id that may hold its id base. */
export function randomIdPrefix(random: Random): string {
  return randomId(random).slice(0, 6);
}

/** An internal queue with this prefix holds the delayed RocketMQ messages of a topic. */
export const DELAY_TOPIC_PREFIX = '__delay.';

/** It must be deleted with the topic, or its messages would reach a later topic of the same name. */
export function delayTopicOf(image: MetadataImage, name: string): Topic | null {
  const delays = image.topicsByName.get(`${DELAY_TOPIC_PREFIX}${name}`);
  return delays?.internal === true ? delays : null;
}

export type TopicRef = { readonly kind: 'name'; readonly name: string } | { readonly kind: 'id'; readonly id: string };

export interface DeleteTopics {
  readonly kind: 'delete-topics';
  readonly topics: readonly TopicRef[];
  /** The copies that their mirrors' patterns select. The sender matches those, since the engine loads asynchronously. */
  readonly selected?: readonly { readonly topicId: string; readonly mirrorVersion: number }[];
}

export interface DeletedTopic {
  readonly topicId: string;
  readonly name: string;
}

export const DELETE_TOPICS: AdminEntry<DeleteTopics, readonly ItemResult<DeletedTopic>[]> = {
  sender: 'admin',
  fields: () => ({
    topics: is.list(is.union<TopicRef>({ name: is.object({ name: is.text }), id: is.object({ id: is.text }) })),
    selected: is.optional(is.list(is.object({ topicId: is.name, mirrorVersion: is.natural }))),
  }),
  decide: decideDeleteTopics,
};

export function decideDeleteTopics(
  image: MetadataImage,
  command: DeleteTopics,
): Decision<readonly ItemResult<DeletedTopic>[]> {
  const records: MetadataRecord[] = [];
  const find = (ref: TopicRef): Topic | undefined =>
    ref.kind === 'id' ? image.topicsById.get(ref.id) : image.topicsByName.get(ref.name);
  const versions = new Map(command.selected?.map(({ topicId, mirrorVersion }) => [topicId, mirrorVersion]));
  const twice = repeated(command.topics.flatMap((ref) => find(ref)?.id ?? []));
  const answer = command.topics.map((ref): ItemResult<DeletedTopic> => {
    const topic = find(ref);
    if (topic === undefined) return { kind: 'refused', refusal: unknownTopic(ref) };
    if (twice.has(topic.id)) return { kind: 'refused', refusal: refuseRepeated(`topic ${topic.name}`) };
    const undone = refuseCopied(image, topic, versions.get(topic.id));
    if (undone !== null) return { kind: 'refused', refusal: undone };
    records.push({ kind: 'topic-removed', topicId: topic.id });
    return done({ topicId: topic.id, name: topic.name });
  });
  const removed = answer.flatMap((result) => (result.kind === 'done' ? result.value : []));
  const removedIds = new Set(removed.map(({ topicId }) => topicId));
  for (const { name } of removed) {
    const delays = delayTopicOf(image, name);
    if (delays !== null && !removedIds.has(delays.id)) records.push({ kind: 'topic-removed', topicId: delays.id });
  }
  return { records, answer };
}

/** @param selectedAt the version of its mirror whose patterns select it. A later one may have excluded it. */
function refuseCopied(image: MetadataImage, topic: Topic, selectedAt: number | undefined): Refusal | null {
  const mirror = mirrorOfCopy(image, topic);
  const deletion = mirror !== undefined && mirror.version === selectedAt ? copyDeletion(mirror, topic.name) : null;
  return deletion?.kind === 'refused' ? refusal('invalid-request', deletion.text) : null;
}

function unknownTopic(ref: TopicRef): Refusal {
  if (ref.kind === 'id') return refusal('unknown-topic-id', `no topic has id ${ref.id}`);
  return refusal('unknown-topic', `Topic '${ref.name}' does not exist.`);
}

export interface CreatePartitions {
  readonly kind: 'create-partitions';
  readonly topics: readonly {
    readonly name: string;
    /** The new total. */
    readonly count: number;
    /** Replicas of each added partition; null: placed by the controller. */
    readonly assignments: readonly (readonly NodeId[])[] | null;
    /** Only its owner may add partitions to an importing topic. */
    readonly importOwner?: ImportOwner;
  }[];
  readonly validateOnly: boolean;
}

export const CREATE_PARTITIONS: AdminEntry<CreatePartitions, readonly ItemResult[]> = {
  sender: 'admin',
  fields: () => ({
    topics: is.list(
      is.object({
        name: is.text,
        count: is.whole,
        assignments: assignments(),
        importOwner: is.optional(importOwner()),
      }),
    ),
    validateOnly: is.flag,
  }),
  decide: decideCreatePartitions,
};

export function decideCreatePartitions(
  image: MetadataImage,
  command: CreatePartitions,
  context: DecisionContext,
): Decision<readonly ItemResult[]> {
  const records: MetadataRecord[] = [];
  const totals = context.totals.at(image);
  const progress = {
    load: totals.load(),
    room: totals.room(image),
    partitionsLeft: context.defaults.partitionsPerCommandMax,
  };
  const twice = repeated(command.topics.map(({ name }) => name));
  const answer = command.topics.map((item): ItemResult => {
    const topic = image.topicsByName.get(item.name);
    if (topic === undefined) return { kind: 'refused', refusal: unknownTopic({ kind: 'name', name: item.name }) };
    if (twice.has(item.name)) return { kind: 'refused', refusal: refuseRepeated(`topic ${item.name}`) };
    if (topic.internal) return { kind: 'refused', refusal: refuseGrowth(topic) };
    if (topic.importing !== undefined && !isSameOwner(topic.importing, item.importOwner))
      return { kind: 'refused', refusal: refusal('invalid-request', readOnlyReason(topic.name, topic.importing)) };
    const added = addPartitions(image, topic, item, progress, context);
    if ('reason' in added) return { kind: 'refused', refusal: added };
    const addition = additionOf(topic, 0, added);
    const full = progress.room.refuse(addition, 'growth');
    if (full !== null) return { kind: 'refused', refusal: full };
    progress.room.take(addition);
    progress.partitionsLeft -= added.length;
    addLoad(progress.load, added);
    const replication = topic.partitions[0]?.replication ?? 'isr';
    const racks = preferredRacks(image, topic);
    for (const [index, replicas] of added.entries())
      records.push(partitionCreated(image, topic.id, topic.partitions.length + index, replicas, replication, racks));
    const pins = item.assignments === null ? [] : added.map((_, index) => topic.partitions.length + index);
    records.push(...placementRecords(topic, { pinned: withPins(topic, pins) }));
    return done(null);
  });
  return { records: command.validateOnly ? [] : records, answer };
}

/** Which partition holds a group or a transactional id depends on how many there are: others would know nothing of it. */
function refuseGrowth({ name }: Topic): Refusal {
  return refusal('invalid-partitions', `the partition count of internal topic ${name} cannot change`);
}

function addPartitions(
  image: MetadataImage,
  topic: Topic,
  item: CreatePartitions['topics'][number],
  progress: Pick<Progress, 'load' | 'room' | 'partitionsLeft'>,
  context: DecisionContext,
): Assignments | Refusal {
  if (isStreamTopic(image.routing, topic.name))
    return refusal('invalid-partitions', `topic ${topic.name} is an AMQP stream, which has one partition`);
  const present = topic.partitions.length;
  const added = item.count - present;
  if (added <= 0)
    return refusal(
      'invalid-partitions',
      added === 0
        ? `Topic already has ${present} partition(s).`
        : `Topic '${topic.name}' currently has ${present} partition(s); ${item.count} would not be an increase.`,
    );
  const conflict = keyLimitAgainstGrowth(topic, item.count);
  if (conflict !== null) return refusal('invalid-partitions', conflict);
  const tooMany = refuseCount(added, progress, context) ?? progress.room.refuse(metadataOnly(added), 'growth');
  if (tooMany !== null) return tooMany;
  const replicationFactor = topicReplicationFactor(topic);
  if (item.assignments === null)
    return place(image, progress.load, topic.partitions, added, replicationFactor, {
      ...context,
      leaderRacks: preferredRacks(image, topic),
    });
  if (item.assignments.length !== added)
    return refusal('invalid-replica-assignment', `${item.assignments.length} assignments for ${added} new partitions`);
  return invalidAssignments(image, item.assignments, replicationFactor) ?? item.assignments;
}
