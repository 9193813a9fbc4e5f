/**
 * A metadata record and its bytes: protobuf, one record is the value of one Kafka record of a metadata batch.
 *
 * Forward compatible: unknown fields are skipped, so that a newer version may add some; a record of an unknown *kind*
 * is refused, because skipping it would give another image than the nodes that know it (invariant R6).
 */
import { AssertionError, incarnation, nodeId, term, unreachable } from '../../../raft/index.ts';
import { describeLevels, READABLE_LEVELS, supportsLevel } from '../../platform/feature-level/index.ts';
import { readMirrorRecord, writeMirrorRecord } from './mirrors.ts';
import { readGaps, writeGaps } from './gaps.ts';
import { readOverridden, writeOverridden } from './overrides.ts';
import type { ChangeCause, ConfigScope, MetadataRecord, PartitionChanged } from './record.ts';
import { RepairingReader, WellFormedWriter } from './record-strings.ts';
import { readReportedVoters, writeReportedVoters } from './voter-codec.ts';
import {
  readLeadership,
  readLife,
  readLossy,
  readNodes,
  readRegistered,
  readReplication,
  wire,
  writeLeadership,
  writeRegistered,
  writeReplication,
  readReassignmentChange,
  writeReassignment,
} from './wire-parts.ts';
import type { LifeMessage, RecordMessage, ScopeMessage } from './wire-parts.ts';
import { readRoutingChange, writeRoutingChange } from './routing/codec.ts';
import { readSchemaChange, writeSchemaChange } from './schemas/codec.ts';
import { readSecurityRecord, writeSecurityRecord } from './security-codec.ts';
import type { AutopilotRecord } from './autopilot-types.ts';
import { readNodeSettings, writeNodeSettings } from './node-settings.ts';
import { isAutopilotRecord, readAutopilot, readPlacement, writeAutopilot, writePlacement } from './autopilot.ts';
import { readBackups, writeBackups } from './backups.ts';
import { readRescue, writeRescue } from './rescue.ts';
import { readEvent, writeEvent } from './cluster-events.ts';
import { readDemotion, writeDemotion } from './demotion.ts';
import { uncheckedFlag } from './unchecked-leader.ts';
import { readSubscription, writeSubscription } from './subscriptions.ts';
import { readTierRecord, writeTierRecord } from './tier-codec.ts';
import { isTierRecord } from './tiers.ts';
import type { TierRecord } from './tiers.ts';
import { readImportOwner } from './topic-import.ts';

/** A decoded record, or why it cannot be applied; the node then stops, it must not guess. */
export type DecodedRecord =
  | { readonly kind: 'record'; readonly record: MetadataRecord }
  | { readonly kind: 'invalid'; readonly reason: string };

/** Bytes of one record; fresh, owned by the caller. */
export function encodeRecord(record: MetadataRecord): Uint8Array {
  return wire.MetadataRecord.encode(messageOf(record), new WellFormedWriter()).finish();
}

function messageOf(record: MetadataRecord): RecordMessage {
  if (isTierRecord(record)) return { tier: writeTierRecord(record) };
  return isAutopilotRecord(record) ? autopilotMessage(record) : recordMessage(record);
}

/** Reads what {@link encodeRecord} wrote, of this version or another. Never throws. */
export function decodeRecord(bytes: Uint8Array): DecodedRecord {
  try {
    const message = wire.MetadataRecord.decode(new RepairingReader(bytes));
    const record = message.tier ? readTierRecord(message.tier) : (readRecord(message) ?? readAutopilotRecord(message));
    if (record === null)
      return { kind: 'invalid', reason: 'unknown kind of metadata record (written by a newer version?)' };
    if (record.kind === 'feature-level-set' && !supportsLevel(READABLE_LEVELS, record.level)) {
      const supported = describeLevels(READABLE_LEVELS);
      return {
        kind: 'invalid',
        reason: `feature level ${record.level} needs a newer Flotilla; this one supports ${supported}`,
      };
    }
    return { kind: 'record', record };
  } catch (error) {
    // The gate for bytes: protobuf's RangeError and the id constructors' complaints become a reason.
    if (error instanceof AssertionError || error instanceof Error)
      return { kind: 'invalid', reason: `malformed metadata record: ${error.message}` };
    throw error;
  }
}

function lifeMessage(life: { readonly node: number; readonly incarnation: string }): LifeMessage {
  return { node: life.node, incarnation: life.incarnation };
}

function autopilotMessage(record: AutopilotRecord): RecordMessage {
  if (record.kind === 'autopilot-set') return { autopilotSet: writeAutopilot(record.state) };
  return { placementSet: { topicId: record.topicId, placement: writePlacement(record.placement) } };
}

function brokerMessage(record: Extract<MetadataRecord, { readonly kind: `broker-${string}` }>): RecordMessage {
  switch (record.kind) {
    case 'broker-registered':
      return { brokerRegistered: writeRegistered(record) };
    case 'broker-fenced':
      return { brokerFenced: lifeMessage(record) };
    case 'broker-unfenced':
      return { brokerUnfenced: { ...lifeMessage(record), ...uncheckedFlag(record) } };
    case 'broker-leaving':
      return { brokerLeaving: lifeMessage(record) };
    case 'broker-settings-set':
      return { brokerSettingsSet: { life: lifeMessage(record), settings: writeNodeSettings(record.settings) } };
    case 'broker-demoted':
      return { brokerDemoted: { life: lifeMessage(record), demotion: writeDemotion(record.demotion) } };
    case 'broker-unregistered':
      return { brokerUnregistered: lifeMessage(record) };
  }
}

function recordMessage(record: Exclude<MetadataRecord, AutopilotRecord | TierRecord>): RecordMessage {
  switch (record.kind) {
    case 'cluster-created':
      return { clusterCreated: { clusterId: record.clusterId } };
    case 'feature-level-set':
      return { featureLevelSet: record };
    case 'broker-registered':
    case 'broker-fenced':
    case 'broker-unfenced':
    case 'broker-leaving':
    case 'broker-settings-set':
    case 'broker-demoted':
    case 'broker-unregistered':
      return brokerMessage(record);
    case 'topic-created':
      return { topicCreated: record };
    case 'import-finished':
      return { importFinished: record };
    case 'topic-removed':
      return { topicRemoved: record };
    case 'partition-created':
    case 'partition-changed':
    case 'quorum-leader-reported':
      return partitionMessage(record);
    case 'quorum-voters-reported':
      return { quorumVotersReported: { ...record, reported: writeReportedVoters(record.reported) } };
    case 'voters-assigned':
      return { votersAssigned: { nodes: [...record.nodes] } };
    case 'config-set':
      return { configSet: { scope: writeScope(record.scope), key: record.key, value: record.value } };
    case 'config-removed':
      return { configRemoved: { scope: writeScope(record.scope), key: record.key } };
    case 'producer-ids-allocated':
      return { producerIdsAllocated: { life: lifeMessage(record), next: record.next } };
    case 'user-set':
    case 'user-bootstrapped':
    case 'account-set':
    case 'permission-set':
    case 'acl-added':
    case 'acl-removed':
    case 'quota-set':
      return { security: writeSecurityRecord(record) };
    case 'schema-changed':
      return { schemaChanged: writeSchemaChange(record.change) };
    case 'routing-changed':
      return { routing: writeRoutingChange(record.change) };
    case 'cluster-event':
      return { clusterEvent: writeEvent(record.event) };
    case 'backups-set':
      return { backupsSet: writeBackups(record.backups) };
    case 'rescue-set':
      return { rescueSet: writeRescue(record.rescue) };
    case 'id-base-raised':
      return { idBaseRaised: record };
    case 'gaps-set':
      return { gapsSet: { ...record, gaps: writeGaps(record.gaps) } };
    case 'overrides-set':
      return { overridesSet: { topicId: record.topicId, overridden: writeOverridden(record.overridden) } };
    case 'subscription-set':
      return { subscriptionSet: subscriptionMessage(record) };
    case 'mirror-set':
    case 'mirror-topic-set':
      return { mirror: writeMirrorRecord(record) };
    case 'no-op':
      return { noOp: {} };
  }
  return unreachable(record);
}

function subscriptionMessage(
  record: Extract<MetadataRecord, { kind: 'subscription-set' }>,
): NonNullable<RecordMessage['subscriptionSet']> {
  const { topicId, group, subscription } = record;
  return { topicId, group, subscription: subscription && writeSubscription(subscription) };
}

type PartitionRecord = Extract<
  MetadataRecord,
  { readonly kind: 'partition-created' | 'partition-changed' | 'quorum-leader-reported' }
>;

function partitionMessage(record: PartitionRecord): RecordMessage {
  const { topicId, partition } = record;
  switch (record.kind) {
    case 'partition-created':
      return {
        partitionCreated: {
          topicId,
          partition,
          replicas: [...record.replicas],
          isr: [...record.isr],
          leadership: writeLeadership(record.leadership),
          replication: writeReplication(record.replication),
        },
      };
    case 'partition-changed':
      return {
        partitionChanged: {
          topicId,
          partition,
          version: record.version,
          replicas: record.replicas && { nodes: [...record.replicas] },
          isr: record.isr && { nodes: [...record.isr] },
          elr: record.elr && { nodes: [...record.elr] },
          lossy: record.lossy && { replicas: [...record.lossy] },
          leadership: record.leadership && writeLeadership(record.leadership),
          reassignment: writeReassignment(record.reassignment),
          cause: writeCause(record.cause),
        },
      };
    case 'quorum-leader-reported': {
      const { leader, leaderTerm, leaderIncarnation } = record;
      const life = leader === null ? null : { node: leader, incarnation: leaderIncarnation };
      return {
        quorumLeaderReported: { topicId, partition, leader: life, leaderTerm, cause: writeCause(record.cause) },
      };
    }
  }
}

function readBrokerRecord(message: RecordMessage): MetadataRecord | null {
  if (message.brokerRegistered) return readRegistered(message.brokerRegistered);
  if (message.brokerFenced) return { kind: 'broker-fenced', ...readLife(message.brokerFenced) };
  if (message.brokerUnfenced)
    return { kind: 'broker-unfenced', ...readLife(message.brokerUnfenced), ...uncheckedFlag(message.brokerUnfenced) };
  if (message.brokerLeaving) return { kind: 'broker-leaving', ...readLife(message.brokerLeaving) };
  if (message.brokerSettingsSet) {
    const { life, settings } = message.brokerSettingsSet;
    return { kind: 'broker-settings-set', ...readLife(life), settings: readNodeSettings(settings ?? {}) };
  }
  if (message.brokerDemoted) {
    const { life, demotion } = message.brokerDemoted;
    return { kind: 'broker-demoted', ...readLife(life), ...readDemotion(demotion) };
  }
  if (message.brokerUnregistered) return { kind: 'broker-unregistered', ...readLife(message.brokerUnregistered) };
  return null;
}

/** Null: none of the kinds that this version knows. */
function readRecord(message: RecordMessage): MetadataRecord | null {
  if (message.partitionChanged) return readPartitionChanged(message.partitionChanged);
  if (message.clusterCreated) return { kind: 'cluster-created', clusterId: message.clusterCreated.clusterId ?? '' };
  const ofBroker = readBrokerRecord(message);
  if (ofBroker !== null) return ofBroker;
  if (message.topicCreated) {
    const { topicId, name, internal, importing } = message.topicCreated;
    return {
      kind: 'topic-created',
      topicId: topicId ?? '',
      name: name ?? '',
      internal: internal ?? false,
      ...readImportOwner(importing),
    };
  }
  if (message.importFinished) {
    const { topicId, startsQuorum } = message.importFinished;
    return { kind: 'import-finished', topicId: topicId ?? '', ...(startsQuorum === true && { startsQuorum }) };
  }
  if (message.topicRemoved) {
    const { topicId, nextIdBase } = message.topicRemoved;
    return { kind: 'topic-removed', topicId: topicId ?? '', ...(nextIdBase ? { nextIdBase } : {}) };
  }
  if (message.configSet) {
    const { scope, key, value } = message.configSet;
    return { kind: 'config-set', scope: readScope(scope), key: key ?? '', value: value ?? '' };
  }
  if (message.configRemoved) {
    const { scope, key } = message.configRemoved;
    return { kind: 'config-removed', scope: readScope(scope), key: key ?? '' };
  }
  if (message.producerIdsAllocated) {
    const { life, next } = message.producerIdsAllocated;
    return { kind: 'producer-ids-allocated', ...readLife(life), next: next ?? 0 };
  }
  if (message.featureLevelSet) {
    const { level, upgradedAt } = message.featureLevelSet;
    return { kind: 'feature-level-set', level: level ?? 0, ...(upgradedAt ? { upgradedAt } : {}) };
  }
  if (message.security) return readSecurityRecord(message.security);
  if (message.routing) return { kind: 'routing-changed', change: readRoutingChange(message.routing) };
  if (message.subscriptionSet) {
    const { topicId, group, subscription: set } = message.subscriptionSet;
    const subscription = set ? readSubscription(set) : null;
    return { kind: 'subscription-set', topicId: topicId ?? '', group: group ?? '', subscription };
  }
  if (message.gapsSet) {
    const { topicId, partition, gaps } = message.gapsSet;
    return { kind: 'gaps-set', topicId: topicId ?? '', partition: partition ?? 0, gaps: [], ...readGaps(gaps) };
  }
  if (message.overridesSet) {
    const { topicId, overridden } = message.overridesSet;
    return { kind: 'overrides-set', topicId: topicId ?? '', overridden: readOverridden(overridden) };
  }
  if (message.clusterEvent) return { kind: 'cluster-event', event: readEvent(message.clusterEvent) };
  if (message.backupsSet) return { kind: 'backups-set', backups: readBackups(message.backupsSet) };
  if (message.rescueSet) return { kind: 'rescue-set', rescue: readRescue(message.rescueSet) };
  if (message.mirror) return readMirrorRecord(message.mirror);
  if (message.schemaChanged) return { kind: 'schema-changed', change: readSchemaChange(message.schemaChanged) };
  if (message.noOp) return { kind: 'no-op' };
  return readPartitionRecord(message) ?? readVotersRecord(message) ?? readIdBaseRecord(message);
}

function readAutopilotRecord({ autopilotSet, placementSet }: RecordMessage): MetadataRecord | null {
  if (autopilotSet) return { kind: 'autopilot-set', state: readAutopilot(autopilotSet) };
  if (!placementSet) return null;
  return {
    kind: 'placement-set',
    topicId: placementSet.topicId ?? '',
    placement: readPlacement(placementSet.placement),
  };
}

function readIdBaseRecord({ idBaseRaised: raised }: RecordMessage): MetadataRecord | null {
  return raised ? { kind: 'id-base-raised', queueNumber: raised.queueNumber ?? 0, base: raised.base ?? 0 } : null;
}

function readVotersRecord({ votersAssigned, quorumVotersReported }: RecordMessage): MetadataRecord | null {
  if (votersAssigned) return { kind: 'voters-assigned', nodes: readNodes(votersAssigned.nodes) };
  if (!quorumVotersReported) return null;
  const { topicId, partition, reported } = quorumVotersReported;
  return {
    kind: 'quorum-voters-reported',
    topicId: topicId ?? '',
    partition: partition ?? 0,
    reported: readReportedVoters(reported ?? {}),
  };
}

/** Without spreads: a failover has one of these for every partition. */
function readPartitionChanged(message: NonNullable<RecordMessage['partitionChanged']>): PartitionChanged {
  const { topicId, partition, version, replicas, isr, elr, lossy, leadership, reassignment, cause } = message;
  const record: PartitionChanged & { cause?: ChangeCause } = {
    kind: 'partition-changed',
    topicId: topicId ?? '',
    partition: partition ?? 0,
    version: version ?? 0,
    replicas: replicas ? readNodes(replicas.nodes) : null,
    isr: isr ? readNodes(isr.nodes) : null,
    elr: elr ? readNodes(elr.nodes) : null,
    lossy: lossy ? readLossy(lossy.replicas) : null,
    leadership: leadership ? readLeadership(leadership) : null,
  };
  if (cause) record.cause = readCause(cause);
  return reassignment ? { ...record, ...readReassignmentChange(reassignment) } : record;
}

function readPartitionRecord(message: RecordMessage): MetadataRecord | null {
  if (message.partitionCreated) {
    const { topicId, partition, replicas, isr, leadership, replication } = message.partitionCreated;
    return {
      kind: 'partition-created',
      topicId: topicId ?? '',
      partition: partition ?? 0,
      replicas: readNodes(replicas),
      isr: readNodes(isr),
      leadership: readLeadership(leadership),
      replication: readReplication(replication),
    };
  }
  if (message.quorumLeaderReported) {
    const { topicId, partition, leader, leaderTerm, cause } = message.quorumLeaderReported;
    return {
      kind: 'quorum-leader-reported',
      topicId: topicId ?? '',
      partition: partition ?? 0,
      leader: leader ? nodeId(leader.node ?? 0) : null,
      leaderIncarnation: leader ? incarnation(leader.incarnation ?? '') : null,
      leaderTerm: term(leaderTerm ?? 0),
      ...(cause && { cause: readCause(cause) }),
    };
  }
  return null;
}

type CauseMessage = NonNullable<NonNullable<RecordMessage['partitionChanged']>['cause']>;

function writeCause(cause: ChangeCause | undefined): CauseMessage | null {
  return cause === undefined ? null : { reason: cause.reason, nodes: [...cause.nodes], time: cause.time };
}

function readCause(message: CauseMessage): ChangeCause {
  return { reason: message.reason ?? '', nodes: readNodes(message.nodes), time: message.time ?? 0 };
}

function writeScope(scope: ConfigScope): ScopeMessage {
  switch (scope.kind) {
    case 'cluster':
      return { kind: 0 };
    case 'broker':
      return { kind: 1, node: scope.node };
    case 'topic':
      return { kind: 2, topicId: scope.topicId };
    case 'group':
      return { kind: 3, groupId: scope.groupId };
  }
}

function readScope(message: ScopeMessage | null | undefined): ConfigScope {
  const kind: number = message?.kind ?? 0;
  if (kind === 3) return { kind: 'group', groupId: message?.groupId ?? '' };
  if (kind === 2) return { kind: 'topic', topicId: message?.topicId ?? '' };
  if (kind === 1) return { kind: 'broker', node: nodeId(message?.node ?? 0) };
  if (kind === 0) return { kind: 'cluster' };
  throw new AssertionError(`unknown config scope ${kind}`);
}
