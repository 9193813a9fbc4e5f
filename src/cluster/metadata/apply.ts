/**
 * Applies records to the image: the only way in which an image changes, the same on every node.
 *
 * ```
 *  image ──draft──▶ record, record, … (topics and small maps copied on first touch) ──finish──▶ new image
 * ```
 *
 * The old image stays as it was; untouched topics and maps are shared. Applying needs only image and record (no clock,
 * no defaults), so replay from empty equals the live image. A record that does not fit is a bug in the controller or
 * a log that is not ours, and dies by assertion: going on would make this node's metadata differ from the others'.
 */
import { assert, offset, present, unreachable } from '../../../raft/index.ts';
import type { Incarnation, NodeId, Offset, Term, Voter } from '../../../raft/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import type { AutopilotRecord, TopicPlacement } from './autopilot-types.ts';
import { withEvent } from './cluster-events.ts';
import { isTermJump } from './id-margins.ts';
import type { Broker, MetadataImage, Partition, Topic } from './image.ts';
import { withLossTerm } from './loss-terms.ts';
import { lostDirectoriesAfter, withRegistration } from './lost-directories.ts';
import { applyMirrorRecord } from './mirrors.ts';
import { PersistentMap } from './persistent-map.ts';
import { withGaps } from './gaps.ts';
import { withOverridden } from './overrides.ts';
import { queueNumber, raiseIdBase } from './queue-number.ts';
import type { ConfigScope, MetadataRecord, PartitionChanged } from './record.ts';
import type { RescueSet } from './rescue.ts';
import { uncheckedFlag } from './unchecked-leader.ts';
import { applyRouting, withoutTemporaryQueues, withoutTopic } from './routing/table.ts';
import { applySchemaChange } from './schemas/state.ts';
import { applySecurity } from './security-image.ts';
import type { SecurityRecord } from './security-image.ts';
import { withSubscription } from './subscriptions.ts';
import { withEmptyTier, withoutRetiredTier, withRetiredTier, withTierChange } from './tier-apply.ts';
import { isTierRecord } from './tiers.ts';
import type { TierRecord } from './tiers.ts';

/** A topic that this draft owns and may change. */
interface TopicDraft {
  topic: Topic;
  readonly partitions: Partition[];
  configs: ReadonlyMap<string, string>;
}

/** An image being changed; lives for one call of {@link applyRecords}. */
interface Draft {
  readonly base: MetadataImage;
  clusterId: string | null;
  featureLevel: number;
  assignedVoters: readonly NodeId[];
  brokers: Map<NodeId, Broker> | null;
  lostDirectories: MetadataImage['lostDirectories'];
  /** Touched topics by id; null: removed. */
  readonly topics: Map<string, TopicDraft | null>;
  clusterConfigs: ReadonlyMap<string, string>;
  brokerConfigs: Map<NodeId, ReadonlyMap<string, string>> | null;
  groupConfigs: Map<string, ReadonlyMap<string, string>> | null;
  nextProducerId: number;
  uncleanElections: number;
  uncomparedElections: number;
  readonly security: SecurityRecord[];
  routing: MetadataImage['routing'];
  schemas: MetadataImage['schemas'];
  mirrors: MetadataImage['mirrors'];
  backups: MetadataImage['backups'];
  tiers: MetadataImage['tiers'];
  events: MetadataImage['events'];
  idBases: MetadataImage['idBases'];
  upgradedAt: number;
  autopilot: MetadataImage['autopilot'];
  rescue: MetadataImage['rescue'];
}

/** Applies records at consecutive offsets from `base`, all of `inTerm`. `base` ≥ image.end (control batches lie between). */
export function applyRecords(
  image: MetadataImage,
  records: readonly MetadataRecord[],
  base: Offset,
  inTerm: Term,
): MetadataImage {
  assert(base >= image.end, () => `record at ${base} is below the image's end ${image.end}`);
  assert(inTerm >= image.term, () => `record of term ${inTerm} after term ${image.term}`);
  const draft: Draft = {
    base: image,
    clusterId: image.clusterId,
    featureLevel: image.featureLevel,
    assignedVoters: image.assignedVoters,
    brokers: null,
    lostDirectories: image.lostDirectories,
    topics: new Map(),
    clusterConfigs: image.clusterConfigs,
    brokerConfigs: null,
    groupConfigs: null,
    nextProducerId: image.nextProducerId,
    uncleanElections: image.uncleanElections,
    uncomparedElections: image.uncomparedElections,
    security: [],
    routing: image.routing,
    schemas: image.schemas,
    mirrors: image.mirrors,
    backups: image.backups,
    tiers: image.tiers,
    events: image.events,
    idBases: image.idBases,
    upgradedAt: image.upgradedAt,
    autopilot: image.autopilot,
    rescue: image.rescue,
  };
  for (const [index, record] of records.entries()) applyToDraft(draft, record, offset(base + index));
  return finish(draft, offset(base + records.length), inTerm);
}

/** The image after a batch without metadata records (no-op of a leader, voters). Every term begins with one. */
export function withPosition(image: MetadataImage, end: Offset, inTerm: Term, isForced = false): MetadataImage {
  assert(end >= image.end, () => `position ${end} is below the image's end ${image.end}`);
  assert(inTerm >= image.term, () => `position of term ${inTerm} after term ${image.term}`);
  const moved = { ...image, end, term: inTerm };
  if (image.clusterId === null || !(isForced || isTermJump(image.term, inTerm))) return moved;
  countUncompared(moved);
  if (image.featureLevel >= FeatureLevel.V8 && isForced)
    moved.forcedQuorum = { end: image.end, term: image.term, newTerm: inTerm };
  return { ...moved, mustSkipIds: true };
}

/** Snapshots below level 4 have no such count. */
function countUncompared(draft: Pick<Draft, 'featureLevel' | 'uncomparedElections'>): void {
  if (draft.featureLevel >= FeatureLevel.V4) draft.uncomparedElections += 1;
}

type BrokerRecord = Extract<MetadataRecord, { readonly kind: `broker-${string}` }>;

const isBrokerRecord = (record: MetadataRecord): record is BrokerRecord => record.kind.startsWith('broker-');

function applyBrokerRecord(draft: Draft, record: BrokerRecord, at: Offset): void {
  switch (record.kind) {
    case 'broker-registered': {
      const { kind: _kind, ...broker } = record;
      brokersOf(draft).set(record.node, { ...broker, fenced: true, leaving: false, registeredAt: at });
      draft.lostDirectories = withRegistration(draft.lostDirectories, record);
      draft.routing = withoutTemporaryQueues(draft.routing, record.node, record.incarnation);
      return;
    }
    case 'broker-fenced':
      return changeBroker(draft, record, { fenced: true });
    case 'broker-unfenced': {
      const { hasUncheckedLogs: _former, ...broker } = brokerOf(draft, record);
      brokersOf(draft).set(record.node, { ...broker, fenced: false, ...uncheckedFlag(record) });
      return;
    }
    case 'broker-leaving':
      return changeBroker(draft, record, { leaving: true });
    case 'broker-settings-set':
      return changeBroker(draft, record, { settings: record.settings });
    case 'broker-demoted':
      return demoteBroker(draft, record);
    case 'broker-unregistered':
      brokerOf(draft, record);
      brokersOf(draft).delete(record.node);
      draft.routing = withoutTemporaryQueues(draft.routing, record.node, null);
      return;
  }
}

function applyToDraft(draft: Draft, record: MetadataRecord, at: Offset): void {
  if (record.kind === 'partition-changed') changePartition(draft, record, at);
  else if (isBrokerRecord(record)) applyBrokerRecord(draft, record, at);
  else if (record.kind === 'autopilot-set') draft.autopilot = record.state;
  else if (record.kind === 'rescue-set') setRescue(draft, record);
  else if (record.kind === 'placement-set') setPlacement(topicOf(draft, record.topicId), record.placement);
  else if (isTierRecord(record)) applyTierRecord(draft, record);
  else applyOtherRecord(draft, record);
}

function applyTierRecord(draft: Draft, record: TierRecord): void {
  switch (record.kind) {
    case 'tier-changed':
      draft.tiers = withTierChange(draft.tiers, record);
      return;
    case 'tier-set':
      return setTier(draft, topicOf(draft, record.topicId), record.tierId);
    case 'tier-store-set':
      draft.tiers = { ...draft.tiers, storeId: record.storeId };
      return;
    case 'tier-forgotten':
      draft.tiers = withoutRetiredTier(draft.tiers, record.tierId);
      return;
    case 'tier-barred': {
      const touched = topicOf(draft, record.topicId);
      touched.topic = { ...touched.topic, wasCompacted: true };
      return;
    }
  }
}

function setTier(draft: Draft, touched: TopicDraft, tierId: string | null): void {
  const { tier, ...topic } = touched.topic;
  const partitions = touched.partitions.length;
  if (tier !== undefined)
    draft.tiers = withRetiredTier(draft.tiers, topic.id, { id: tier.id, topicName: topic.name, partitions });
  touched.topic = tierId === null ? topic : { ...topic, tier: { id: tierId } };
  if (tierId === null) return;
  for (const { index } of touched.partitions) draft.tiers = withEmptyTier(draft.tiers, tierId, topic.id, index);
}

function setRescue(draft: Draft, { rescue }: RescueSet): void {
  const { base, featureLevel, brokers, lostDirectories } = draft;
  if (rescue.number !== draft.rescue?.number) {
    const image = { ...base, featureLevel, brokers: brokers ?? base.brokers, lostDirectories };
    draft.lostDirectories = lostDirectoriesAfter(image, rescue.directories);
  }
  draft.rescue = rescue;
}

function setPlacement(touched: TopicDraft, placement: TopicPlacement): void {
  touched.topic = { ...touched.topic, placement };
}

type OtherRecord = Exclude<MetadataRecord, PartitionChanged | BrokerRecord | AutopilotRecord | RescueSet | TierRecord>;

function applyOtherRecord(draft: Draft, record: OtherRecord): void {
  switch (record.kind) {
    case 'cluster-created':
      assert(draft.clusterId === null, () => `cluster ${draft.clusterId} exists, cannot become ${record.clusterId}`);
      draft.clusterId = record.clusterId;
      return;
    case 'feature-level-set':
      return setFeatureLevel(draft, record.level, record.upgradedAt);
    case 'topic-created':
      return createTopic(draft, record);
    case 'import-finished':
      return finishImport(draft, record);
    case 'topic-removed':
      return removeTopic(draft, record.topicId, record.nextIdBase);
    case 'id-base-raised':
      draft.idBases = raiseIdBase(draft.idBases, record.queueNumber, record.base);
      return;
    case 'partition-created':
      return createPartition(draft, record);
    case 'quorum-leader-reported':
      return recordQuorumLeader(draft, record);
    case 'quorum-voters-reported':
      return recordQuorumVoters(draft, record);
    case 'voters-assigned':
      draft.assignedVoters = record.nodes;
      return;
    case 'config-set':
      return changeConfigs(draft, record.scope, record.key, record.value);
    case 'config-removed':
      return changeConfigs(draft, record.scope, record.key, null);
    case 'producer-ids-allocated':
      assert(record.next > draft.nextProducerId, () => `producer ids up to ${record.next} were given out before`);
      draft.nextProducerId = record.next;
      return;
    case 'user-set':
    case 'user-bootstrapped':
    case 'account-set':
    case 'permission-set':
    case 'acl-added':
    case 'acl-removed':
    case 'quota-set':
      draft.security.push(record);
      return;
    case 'schema-changed':
      draft.schemas = applySchemaChange(draft.schemas, record.change);
      return;
    case 'routing-changed':
      draft.routing = applyRouting(draft.routing, record.change);
      return;
    case 'cluster-event':
      draft.events = withEvent(draft.events, record.event);
      return;
    case 'backups-set':
      draft.backups = record.backups;
      return;
    case 'gaps-set':
    case 'overrides-set':
    case 'subscription-set':
      return updateTopic(draft, record);
    case 'mirror-set':
    case 'mirror-topic-set':
      draft.mirrors = applyMirrorRecord(draft.mirrors, record);
      return;
    case 'no-op':
      return;
  }
  unreachable(record);
}

function updateTopic(
  draft: Draft,
  record: Extract<MetadataRecord, { kind: 'gaps-set' | 'overrides-set' | 'subscription-set' }>,
): void {
  const touched = topicOf(draft, record.topicId);
  if (record.kind === 'gaps-set') touched.topic = withGaps(touched.topic, record);
  else if (record.kind === 'overrides-set') touched.topic = withOverridden(touched.topic, record.overridden);
  else touched.topic = withSubscription(touched.topic, record);
}

function setFeatureLevel(draft: Draft, level: number, upgradedAt = draft.upgradedAt): void {
  assert(level >= draft.featureLevel, () => `feature level ${level} is below ${draft.featureLevel}`);
  draft.featureLevel = level;
  draft.upgradedAt = upgradedAt;
}

function removeTopic(draft: Draft, topicId: string, nextIdBase = 0): void {
  draft.routing = withoutTopic(draft.routing, topicOf(draft, topicId).topic.name);
  setTier(draft, topicOf(draft, topicId), null);
  draft.topics.set(topicId, null);
  if (nextIdBase > 0) draft.idBases = raiseIdBase(draft.idBases, queueNumber(topicId), nextIdBase);
}

function brokersOf(draft: Draft): Map<NodeId, Broker> {
  draft.brokers ??= new Map(draft.base.brokers);
  return draft.brokers;
}

function brokerOf(draft: Draft, life: { readonly node: NodeId; readonly incarnation: Incarnation }): Broker {
  const broker = present((draft.brokers ?? draft.base.brokers).get(life.node), `broker ${life.node}`);
  assert(broker.incarnation === life.incarnation, () => `broker ${life.node} lives as ${broker.incarnation}`);
  return broker;
}

function changeBroker(
  draft: Draft,
  life: { readonly node: NodeId; readonly incarnation: Incarnation },
  change: Partial<Pick<Broker, 'fenced' | 'leaving' | 'settings'>>,
): void {
  const broker = brokerOf(draft, life);
  brokersOf(draft).set(life.node, { ...broker, ...change });
}

function demoteBroker(draft: Draft, record: Extract<MetadataRecord, { readonly kind: 'broker-demoted' }>): void {
  const { demotion: _former, ...broker } = brokerOf(draft, record);
  brokersOf(draft).set(record.node, { ...broker, ...(record.demotion && { demotion: record.demotion }) });
}

function finishImport(draft: Draft, record: Extract<MetadataRecord, { kind: 'import-finished' }>): void {
  const touched = topicOf(draft, record.topicId);
  const { importing, ...topic } = touched.topic;
  assert(importing !== undefined, () => `topic ${topic.name} is not importing`);
  touched.topic = topic;
  if (record.startsQuorum !== true) return;
  for (const [index, partition] of touched.partitions.entries()) {
    const voters = partition.isr.map((node) => voterOf(draft, node));
    touched.partitions[index] = { ...partition, replication: 'quorum', voters, importedTerm: partition.leaderTerm };
  }
}

function createTopic(draft: Draft, record: Extract<MetadataRecord, { kind: 'topic-created' }>): void {
  const { topicId, name, internal, importing } = record;
  assert(!draft.base.topicsById.has(topicId), () => `topic id ${topicId} exists`);
  assert(!draft.topics.has(topicId), () => `topic id ${topicId} was just used`);
  const topic: Topic = {
    id: topicId,
    name,
    partitions: [],
    configs: new Map(),
    internal,
    ...(importing && { importing }),
  };
  draft.topics.set(topicId, { topic, partitions: [], configs: topic.configs });
}

function topicOf(draft: Draft, topicId: string): TopicDraft {
  const touched = draft.topics.get(topicId);
  assert(touched !== null, () => `topic ${topicId} is absent`);
  if (touched !== undefined) return touched;
  const topic = present(draft.base.topicsById.get(topicId), `topic ${topicId}`);
  const fresh: TopicDraft = { topic, partitions: [...topic.partitions], configs: topic.configs };
  draft.topics.set(topicId, fresh);
  return fresh;
}

function partitionOf(topic: TopicDraft, index: number): Partition {
  const partition = topic.partitions[index];
  assert(partition !== undefined, () => `partition ${index} of topic ${topic.topic.name} is absent`);
  return partition;
}

type PartitionCreated = Extract<MetadataRecord, { readonly kind: 'partition-created' }>;
type QuorumLeaderReported = Extract<MetadataRecord, { readonly kind: 'quorum-leader-reported' }>;

function createPartition(draft: Draft, record: PartitionCreated): void {
  const topic = topicOf(draft, record.topicId);
  const { topicId, partition: index, replicas, isr, replication, leadership } = record;
  assert(index === topic.partitions.length, () => `partition ${index} created after ${topic.partitions.length}`);
  const partition: Partition = {
    topicId,
    index,
    replicas,
    isr,
    elr: [],
    lossy: [],
    ...leadership,
    uncleanTerm: null,
    version: 0,
    replication,
    voters: replication === 'quorum' ? replicas.map((node) => voterOf(draft, node)) : [],
  };
  topic.partitions.push(partition);
  if (topic.topic.tier !== undefined) draft.tiers = withEmptyTier(draft.tiers, topic.topic.tier.id, topicId, index);
}

function voterOf(draft: Draft, node: NodeId): Voter {
  const { directory } = present((draft.brokers ?? draft.base.brokers).get(node), `replica ${node} among the brokers`);
  return { node, directory };
}

function changePartition(draft: Draft, record: PartitionChanged, at: Offset): void {
  const topic = topicOf(draft, record.topicId);
  const before = partitionOf(topic, record.partition);
  assert(record.version === before.version + 1, () => `version ${record.version} does not follow ${before.version}`);
  if (record.leadership !== null) {
    const { leaderTerm } = record.leadership;
    assert(leaderTerm > before.leaderTerm, () => `leader of term ${leaderTerm} after ${before.leaderTerm}`);
    if (record.leadership.unclean) draft.uncleanElections += 1;
    if (record.leadership.uncomparedTerm === leaderTerm) countUncompared(draft);
  }
  topic.partitions[record.partition] = notingLoss(draft, before, changedPartition(before, record, at));
}

function notingLoss({ featureLevel }: Draft, before: Partition, after: Partition): Partition {
  return featureLevel < FeatureLevel.V8 ? after : withLossTerm(before, after);
}

/**
 * Field by field: spreads are many times slower, and a failover changes every partition. A new field of `Partition`, even an optional
 * one, does not compile until it is carried over here.
 */
function changedPartition(before: Partition, record: PartitionChanged, at: Offset): Partition {
  const { replicas, reassignment = before.reassignment ?? null } = record;
  const leadership = record.leadership ?? before;
  const after: { -readonly [Key in keyof Partition]: Partition[Key] } = {
    topicId: before.topicId,
    index: before.index,
    replicas: replicas ?? before.replicas,
    isr: record.isr ?? before.isr,
    elr: record.elr ?? before.elr,
    lossy: record.lossy ?? before.lossy,
    leader: leadership.leader,
    leaderIncarnation: leadership.leaderIncarnation,
    leaderTerm: leadership.leaderTerm,
    unclean: leadership.unclean,
    uncleanTerm: record.leadership?.unclean === true ? record.leadership.leaderTerm : before.uncleanTerm,
    version: record.version,
    replication: before.replication,
    voters: before.voters,
  } satisfies Omit<
    Required<Partition>,
    'lossTerms' | 'uncomparedTerm' | 'reportedVoters' | 'importedTerm' | 'reassignment' | 'removedAt'
  >;
  const uncomparedTerm = leadership.uncomparedTerm ?? before.uncomparedTerm;
  const removes = replicas !== null && before.replicas.some((node) => !replicas.includes(node));
  const removedAt = removes ? at : before.removedAt;
  if (uncomparedTerm !== undefined) after.uncomparedTerm = uncomparedTerm;
  if (before.lossTerms !== undefined) after.lossTerms = before.lossTerms;
  if (before.reportedVoters !== undefined) after.reportedVoters = before.reportedVoters;
  if (before.importedTerm !== undefined) after.importedTerm = before.importedTerm;
  if (reassignment !== null) after.reassignment = reassignment;
  if (removedAt !== undefined) after.removedAt = removedAt;
  return after;
}

function recordQuorumLeader(draft: Draft, record: QuorumLeaderReported): void {
  const topic = topicOf(draft, record.topicId);
  const before = partitionOf(topic, record.partition);
  assert(before.replication === 'quorum', () => `partition ${record.partition} of ${record.topicId} has no votes`);
  assert(record.leaderTerm >= before.leaderTerm, () => `term ${record.leaderTerm} after ${before.leaderTerm}`);
  const { leader, leaderIncarnation, leaderTerm } = record;
  if (before.leaderTerm > 0 && isTermJump(before.leaderTerm, leaderTerm)) countUncompared(draft);
  topic.partitions[record.partition] = notingLoss(draft, before, {
    ...before,
    leader,
    leaderIncarnation,
    leaderTerm,
    // The first leader after an unclean election is its result.
    unclean: before.unclean && (before.leaderTerm === before.uncleanTerm || before.leaderTerm === leaderTerm),
    version: before.version + 1,
  });
}

function recordQuorumVoters(draft: Draft, record: Extract<MetadataRecord, { kind: 'quorum-voters-reported' }>): void {
  const topic = topicOf(draft, record.topicId);
  const before = partitionOf(topic, record.partition);
  topic.partitions[record.partition] = { ...before, reportedVoters: record.reported, version: before.version + 1 };
}

function changed(configs: ReadonlyMap<string, string>, key: string, value: string | null): Map<string, string> {
  const copy = new Map(configs);
  if (value === null) copy.delete(key);
  else copy.set(key, value);
  return copy;
}

/** An owner whose last config goes is removed. */
function changeKept<Owner>(
  kept: Map<Owner, ReadonlyMap<string, string>>,
  owner: Owner,
  key: string,
  value: string | null,
): void {
  const configs = changed(kept.get(owner) ?? new Map(), key, value);
  if (configs.size === 0) kept.delete(owner);
  else kept.set(owner, configs);
}

function changeConfigs(draft: Draft, scope: ConfigScope, key: string, value: string | null): void {
  switch (scope.kind) {
    case 'cluster':
      draft.clusterConfigs = changed(draft.clusterConfigs, key, value);
      return;
    case 'broker': {
      draft.brokerConfigs ??= new Map(draft.base.brokerConfigs);
      return changeKept(draft.brokerConfigs, scope.node, key, value);
    }
    case 'group': {
      draft.groupConfigs ??= new Map(draft.base.groupConfigs);
      return changeKept(draft.groupConfigs, scope.groupId, key, value);
    }
    case 'topic': {
      const topic = topicOf(draft, scope.topicId);
      topic.configs = changed(topic.configs, key, value);
      return;
    }
  }
}

function finish(draft: Draft, end: Offset, inTerm: Term): MetadataImage {
  const { base } = draft;
  return {
    end,
    term: inTerm,
    clusterId: draft.clusterId,
    featureLevel: draft.featureLevel,
    voters: base.voters,
    assignedVoters: draft.assignedVoters,
    brokers: draft.brokers ?? base.brokers,
    ...(draft.lostDirectories && { lostDirectories: draft.lostDirectories }),
    ...finishTopics(draft),
    clusterConfigs: draft.clusterConfigs,
    brokerConfigs: draft.brokerConfigs ?? base.brokerConfigs,
    groupConfigs: draft.groupConfigs ?? base.groupConfigs,
    nextProducerId: draft.nextProducerId,
    uncleanElections: draft.uncleanElections,
    uncomparedElections: draft.uncomparedElections,
    security: applySecurity(base.security, draft.security),
    routing: draft.routing,
    schemas: draft.schemas,
    mirrors: draft.mirrors,
    backups: draft.backups,
    tiers: draft.tiers,
    events: draft.events,
    idBases: draft.idBases,
    upgradedAt: draft.upgradedAt,
    ...(draft.autopilot && { autopilot: draft.autopilot }),
    ...(draft.rescue && { rescue: draft.rescue }),
    ...(base.forcedQuorum && { forcedQuorum: base.forcedQuorum }),
  };
}

/** Removals first: a batch may remove a topic and create another of the same name. */
function finishTopics(draft: Draft): Pick<MetadataImage, 'topicsByName' | 'topicsById'> {
  let byName = PersistentMap.from(draft.base.topicsByName);
  let byId = PersistentMap.from(draft.base.topicsById);
  for (const [id, touched] of draft.topics) {
    const before = draft.base.topicsById.get(id);
    if (touched !== null || before === undefined) continue;
    byName = byName.without(before.name);
    byId = byId.without(id);
  }
  for (const [id, touched] of draft.topics) {
    if (touched === null) continue;
    const { topic, partitions, configs } = touched;
    const present = byName.get(topic.name);
    assert(present === undefined || present.id === id, () => `topic name ${topic.name} is taken`);
    const finished: Topic = { ...topic, partitions, configs };
    byName = byName.with(topic.name, finished);
    byId = byId.with(id, finished);
  }
  return { topicsByName: byName, topicsById: byId };
}
