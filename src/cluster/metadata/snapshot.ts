/**
 * A snapshot of the metadata: an image as bytes, and back.
 *
 * Invariant: decode(encode(image)) equals image, and equals the replay of all records below `image.end`
 * (invariant R10). The order of maps is the order of insertion and is kept, so equal images give equal bytes only
 * when they were made by the same records; compare images, not bytes.
 */
import { Buffer } from 'node:buffer';
import { AssertionError, nodeId, offset, present, term } from '../../../raft/index.ts';
import type { NodeId, Term } from '../../../raft/index.ts';
import { finish, mapRows } from '../../../storage/index.ts';
import type { Steps } from '../../../storage/index.ts';
import { describeLevels, READABLE_LEVELS, supportsLevel } from '../../platform/feature-level/index.ts';
import type { Leadership } from './record.ts';
import type { Broker, MetadataImage, Partition, Topic } from './image.ts';
import { readLostDirectories } from './lost-directories.ts';
import { readMirrors, writeMirrors } from './mirrors.ts';
import { readGaps, writeGaps } from './gaps.ts';
import { readOverridden, withOverridden, writeOverridden } from './overrides.ts';
import { PersistentMap } from './persistent-map.ts';
import { readReportedVoters, readVoters, writeReportedVoters } from './voter-codec.ts';
import {
  readLeadership,
  readLossy,
  readNodes,
  readRegistered,
  readReplication,
  wire,
  writeLeadership,
  writeRegistered,
  writeReplication,
  readReassignment,
  writeReassignment,
} from './wire-parts.ts';
import type { ConfigMessage, PartitionMessage } from './wire-parts.ts';
import { readAutopilot, readPlacement, writeAutopilot, writePlacement } from './autopilot.ts';
import { NO_BACKUPS, readBackups, writeBackups } from './backups.ts';
import { readEvent, writeEvent } from './cluster-events.ts';
import { readDemotion, writeDemotion } from './demotion.ts';
import { uncheckedFlag } from './unchecked-leader.ts';
import { readForcedQuorum, readRescue, writeRescue } from './rescue.ts';
import { readRouting, writeRouting } from './routing/codec.ts';
import { readSchemas, writeSchemas } from './schemas/codec.ts';
import { readSecurity, writeSecurity } from './security-codec.ts';
import { readSubscriptions, writeSubscriptions } from './subscriptions.ts';
import { readTiers, writeTiers } from './tier-codec.ts';
import { readImportOwner } from './topic-import.ts';

export type DecodedImage =
  | { readonly kind: 'image'; readonly image: MetadataImage }
  | { readonly kind: 'invalid'; readonly reason: string };

const PARTITIONS_PER_PIECE = 64;

/** Fresh bytes, owned by the caller; about 40 bytes a partition. */
export function encodeImage(image: MetadataImage): Uint8Array {
  return finish(encodeImageSteps(image));
}

/** The fields are encoded in pieces, in the order of their numbers. Together they are the bytes of one message. */
export function* encodeImageSteps(image: MetadataImage): Steps<Uint8Array> {
  const head = {
    format: image.featureLevel,
    end: image.end,
    term: image.term,
    hasClusterId: image.clusterId !== null,
    clusterId: image.clusterId,
    brokers: [...image.brokers.values()].map((broker) => ({
      registered: writeRegistered(broker),
      fenced: broker.fenced,
      leaving: broker.leaving,
      demotion: writeDemotion(broker.demotion),
      ...uncheckedFlag(broker),
      registeredAt: broker.registeredAt,
    })),
  };
  const pieces = [wire.Image.encode(head).finish()];
  let [topics, partitions]: [InstanceType<typeof wire.Image>['topics'], number] = [[], 0];
  for (const topic of image.topicsById.values()) {
    topics.push(yield* writeTopic(topic));
    partitions += topic.partitions.length + 1;
    if (partitions < PARTITIONS_PER_PIECE) continue;
    pieces.push(wire.Image.encode({ topics }).finish());
    [topics, partitions] = [[], 0];
    yield;
  }
  const rest = {
    topics,
    voters: [...image.voters],
    assignedVoters: [...image.assignedVoters],
    lostDirectories: [...(image.lostDirectories ?? [])],
    clusterConfigs: writeConfigs(image.clusterConfigs),
    brokerConfigs: [...image.brokerConfigs].map(([node, configs]) => ({ node, configs: writeConfigs(configs) })),
    groupConfigs: [...image.groupConfigs].map(([groupId, configs]) => ({ groupId, configs: writeConfigs(configs) })),
    nextProducerId: image.nextProducerId,
    uncleanElections: image.uncleanElections,
    uncomparedElections: image.uncomparedElections || null,
    security: writeSecurity(image.security),
    routing: writeRouting(image.routing),
    schemas: writeSchemas(image.schemas),
    mirrors: writeMirrors(image.mirrors),
    backups: image.backups === NO_BACKUPS ? null : writeBackups(image.backups),
    events: image.events.map(writeEvent),
    idBases: [...image.idBases].map(([number, base]) => ({ queueNumber: Number(number), base })),
    upgradedAt: image.upgradedAt || null,
    autopilot: image.autopilot ? writeAutopilot(image.autopilot) : null,
    rescue: image.rescue ? writeRescue(image.rescue) : null,
    forcedQuorum: image.forcedQuorum ?? null,
  };
  return Buffer.concat([...pieces, wire.Image.encode(rest).finish(), ...(yield* encodeTiers(image))]);
}

function* encodeTiers({ tiers }: MetadataImage): Steps<readonly Uint8Array[]> {
  const pieces: Uint8Array[] = [];
  for (const piece of writeTiers(tiers)) {
    pieces.push(wire.Image.encode({ tiers: [piece] }).finish());
    yield;
  }
  return pieces;
}

function* writeTopic(topic: Topic) {
  return {
    topicId: topic.id,
    name: topic.name,
    internal: topic.internal,
    partitions: yield* mapRows(topic.partitions, writePartition),
    configs: writeConfigs(topic.configs),
    overridden: writeOverridden(topic.overridden),
    gaps: writeGaps(topic.gaps),
    subscriptions: writeSubscriptions(topic),
    importing: topic.importing ?? null,
    placement: topic.placement ? writePlacement(topic.placement) : null,
    tierId: topic.tier?.id ?? null,
    wasCompacted: topic.wasCompacted ?? null,
  };
}

/** Reads what {@link encodeImage} wrote. Never throws: damage and newer formats are a reason. */
export function decodeImage(bytes: Uint8Array): DecodedImage {
  try {
    const message = wire.Image.decode(bytes);
    if (!supportsLevel(READABLE_LEVELS, message.format))
      return {
        kind: 'invalid',
        reason: `metadata snapshot has format ${message.format}, this version supports feature ${describeLevels(READABLE_LEVELS)}`,
      };
    return { kind: 'image', image: readImage(message) };
  } catch (error) {
    // The gate for bytes: protobuf's RangeError and the id constructors' complaints become a reason.
    if (error instanceof AssertionError || error instanceof Error)
      return { kind: 'invalid', reason: `malformed metadata snapshot: ${error.message}` };
    throw error;
  }
}

function readImage(message: InstanceType<typeof wire.Image>): MetadataImage {
  const brokers = new Map<NodeId, Broker>();
  for (const each of message.brokers ?? []) {
    const { kind: _kind, ...registered } = readRegistered(present(each.registered, 'a registration'));
    const { fenced, leaving, registeredAt } = each;
    const state = { fenced: fenced ?? false, leaving: leaving ?? false, registeredAt: offset(registeredAt ?? 0) };
    brokers.set(registered.node, { ...registered, ...state, ...readDemotion(each.demotion), ...uncheckedFlag(each) });
  }
  const topics = (message.topics ?? []).map((each): Topic => {
    const id = each.topicId ?? '';
    const partitions = (each.partitions ?? []).map((partition, index) => readPartition(id, index, partition));
    const topic = {
      id,
      name: each.name ?? '',
      partitions,
      configs: readConfigs(each.configs),
      internal: each.internal ?? false,
      ...readSubscriptions(each.subscriptions),
      ...readGaps(each.gaps),
      ...readImportOwner(each.importing),
      ...(each.placement && { placement: readPlacement(each.placement) }),
      ...(each.tierId ? { tier: { id: each.tierId } } : {}),
      ...(each.wasCompacted === true && { wasCompacted: each.wasCompacted }),
    };
    return withOverridden(topic, readOverridden(each.overridden));
  });
  return {
    end: offset(message.end),
    term: term(message.term),
    clusterId: message.hasClusterId ? message.clusterId : null,
    featureLevel: message.format,
    voters: readVoters(message.voters),
    assignedVoters: readNodes(message.assignedVoters),
    brokers,
    ...readLostDirectories(message.lostDirectories),
    topicsByName: PersistentMap.from(topics.map((topic) => [topic.name, topic])),
    topicsById: PersistentMap.from(topics.map((topic) => [topic.id, topic])),
    clusterConfigs: readConfigs(message.clusterConfigs),
    brokerConfigs: new Map(
      (message.brokerConfigs ?? []).map((each) => [nodeId(each.node ?? 0), readConfigs(each.configs)]),
    ),
    groupConfigs: new Map((message.groupConfigs ?? []).map((each) => [each.groupId ?? '', readConfigs(each.configs)])),
    nextProducerId: message.nextProducerId,
    uncleanElections: message.uncleanElections,
    uncomparedElections: message.uncomparedElections,
    security: readSecurity(message.security),
    routing: readRouting(message.routing),
    schemas: readSchemas(message.schemas),
    mirrors: readMirrors(message.mirrors),
    backups: readBackups(message.backups),
    tiers: readTiers(message.tiers),
    events: (message.events ?? []).map(readEvent),
    idBases: PersistentMap.from(message.idBases.map(({ queueNumber, base }) => [String(queueNumber ?? 0), base ?? 0])),
    upgradedAt: message.upgradedAt,
    ...(message.autopilot && { autopilot: readAutopilot(message.autopilot) }),
    ...(message.rescue && { rescue: readRescue(message.rescue) }),
    ...(message.forcedQuorum && { forcedQuorum: readForcedQuorum(message.forcedQuorum) }),
  };
}

function writePartition(partition: Partition): PartitionMessage {
  return {
    replicas: [...partition.replicas],
    isr: [...partition.isr],
    elr: [...partition.elr],
    lossy: [...partition.lossy],
    leadership: writeLeadership(partition),
    uncleanTerm: partition.uncleanTerm ?? 0,
    lossTerms: partition.lossTerms ? [...partition.lossTerms] : null,
    version: partition.version,
    replication: writeReplication(partition.replication),
    voters: [...partition.voters],
    reassignment: writeReassignment(partition.reassignment),
    importedTerm: partition.importedTerm ?? null,
    removedAt: partition.removedAt ?? null,
    reportedVoters: partition.reportedVoters ? writeReportedVoters(partition.reportedVoters) : null,
  };
}

function readUncleanTerm({ uncleanTerm }: PartitionMessage, { unclean, leaderTerm }: Leadership): Term | null {
  if (uncleanTerm !== undefined && uncleanTerm !== null && uncleanTerm > 0) return term(uncleanTerm);
  return unclean ? leaderTerm : null;
}

function readPartition(topicId: string, index: number, message: PartitionMessage): Partition {
  const leadership = readLeadership(message.leadership);
  const importedTerm = term(message.importedTerm ?? 0);
  const removedAt = offset(message.removedAt ?? 0);
  return {
    topicId,
    index,
    replicas: readNodes(message.replicas),
    isr: readNodes(message.isr),
    elr: readNodes(message.elr),
    lossy: readLossy(message.lossy),
    ...leadership,
    uncleanTerm: readUncleanTerm(message, leadership),
    ...(message.lossTerms?.length ? { lossTerms: message.lossTerms.map((each) => term(each)) } : {}),
    version: message.version ?? 0,
    replication: readReplication(message.replication),
    voters: readVoters(message.voters),
    ...(message.reassignment ? { reassignment: readReassignment(message.reassignment) } : {}),
    ...(importedTerm > 0 ? { importedTerm } : {}),
    ...(removedAt > 0 ? { removedAt } : {}),
    ...(message.reportedVoters ? { reportedVoters: readReportedVoters(message.reportedVoters) } : {}),
  };
}

function writeConfigs(configs: ReadonlyMap<string, string>): ConfigMessage[] {
  return [...configs].map(([key, value]) => ({ key, value }));
}

function readConfigs(messages: readonly ConfigMessage[] | null | undefined): ReadonlyMap<string, string> {
  return new Map((messages ?? []).map((each) => [each.key ?? '', each.value ?? '']));
}
