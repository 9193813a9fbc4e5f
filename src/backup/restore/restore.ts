/**
 * Restores a backup into a running cluster (docs/internals/restore.md).
 *
 * ```
 *  check ─▶ create read-only topics ─▶ groups ─▶ logs ─▶ routing, users, ACLs ─▶ finish: all topics open at once
 * ```
 * Every step can be repeated, and the cluster itself records how far it has come.
 */
import { Buffer } from 'node:buffer';
import { AdminClient, ClientError, findCoordinator, ImportAdmin, importingTopics } from '../../client/index.ts';
import type { KafkaClient } from '../../client/index.ts';
import { randomId } from '../../cluster/controller/index.ts';
import {
  applyRecords,
  collisionKey,
  decodeImage,
  ID_MARGINS,
  metadataClock,
  queueMode,
  skipSchemaIds,
} from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupCrypto } from '../envelope.ts';
import { totalBytes } from '../manifest.ts';
import type { Manifest } from '../manifest.ts';
import type { Repository } from '../repository.ts';
import { forEachLimited } from '../workers.ts';
import { readCoordinators } from './coordinator-logs.ts';
import type { CoordinatorState } from './coordinator-logs.ts';
import { copyLogs } from './copy.ts';
import * as definitions from './definitions.ts';
import { planRestore, someOf } from './plan.ts';
import type { PlannedTopic, RestorePlan, RestoreSelection, Target } from './plan.ts';
import { sendGroup, sendMetadata } from './requests.ts';
import { warningsOf } from './warnings.ts';

export interface RestoreOptions extends RestoreSelection {
  /** Of the target cluster. */
  readonly client: KafkaClient;
  readonly repository: Repository;
  readonly manifest: Manifest;
  readonly crypto: Pick<BackupCrypto, 'hash'>;
  /** Checks and reports, but writes nothing. */
  readonly dryRun?: boolean | undefined;
  readonly isInterrupted?: (() => boolean) | undefined;
  readonly onProgress?: ((doneBytes: number, totalBytes: number) => void) | undefined;
}

export interface RestoredTopic {
  readonly name: string;
  /** Its name in the backup. */
  readonly from: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly bytes: number;
}

export interface RestoreReport {
  readonly backup: string;
  readonly timeMs: number;
  readonly topics: readonly RestoredTopic[];
  /** Groups with offsets or share state. */
  readonly groups: number;
  /** Less than the topics' sum if it continued an interrupted run. */
  readonly writtenBytes: number;
  readonly warnings: readonly string[];
}

/** Clients of the lost cluster may still use ids that it gave out after the backup. It also marks a cluster as restored into. */
const PRODUCER_ID_MARGIN = 2 ** 30;
const GROUPS_AT_ONCE = 16;

interface Prepared {
  readonly plan: RestorePlan;
  readonly coordinators: CoordinatorState;
  readonly sameCluster: boolean;
  /** Of the target's metadata log. */
  readonly metadataEnd: number;
}

export async function restoreBackup(options: RestoreOptions): Promise<RestoreReport> {
  const { client, manifest } = options;
  const prepared = await prepare(options);
  const { plan, coordinators, sameCluster } = prepared;
  const backupAgeMs = client.ports.clock.wallNow() - manifest.timeMs;
  const warnings = [...warningsOf(plan, { backupAgeMs, sameCluster })];
  if (manifest.deletedTopics.length > 0)
    warnings.push(`not restored: ${someOf(manifest.deletedTopics)}, deleted while the backup ran`);
  if (coordinators.unreadable > 0)
    warnings.push(`${coordinators.unreadable} records of groups or transactions are unreadable`);
  const { skipped, writtenBytes } = options.dryRun ? { skipped: [], writtenBytes: 0 } : await write(options, prepared);
  return {
    backup: manifest.id,
    timeMs: manifest.timeMs,
    topics: plan.topics.map(describeTopic),
    groups: coordinators.groups.length,
    writtenBytes,
    warnings: [...warnings, ...skipped.map((text) => `not restored: ${text}`)],
  };
}

function describeTopic({ name, source, partitions, replicationFactor }: PlannedTopic): RestoredTopic {
  const bytes = totalBytes(partitions.flatMap(({ chunks }) => chunks));
  return { name, from: source.name, partitions: partitions.length, replicationFactor, bytes };
}

/** Everything that can be checked without writing. */
async function prepare(options: RestoreOptions): Promise<Prepared> {
  const { client, repository, manifest, crypto } = options;
  const image = await readImage(repository, manifest);
  const checked =
    options.topics === undefined
      ? [...definitions.aclEntries(image).slice(0, 1), ...definitions.schemaEntries(image)]
      : [];
  const { metadataEnd, nextProducerId } = await sendMetadata(client, checked, { validateOnly: true });
  // The backup of a restored cluster has the ids of an earlier one, which may be any target that is not new.
  const mayBeOrigin = image.nextProducerId >= PRODUCER_ID_MARGIN && nextProducerId > 0;
  const target = await describeTarget(client, mayBeOrigin || nextProducerId >= PRODUCER_ID_MARGIN);
  const plan = planRestore({
    manifest,
    image,
    selection: options,
    target,
    newTopicId: () => randomId(client.ports.random),
    digest: (text) => crypto.hash('sha256', Buffer.from(text)).toString('hex', 0, 4),
  });
  // Finding their leaders needs the permission to describe them.
  await client.retry(() => client.refresh(plan.topics.map(({ name }) => name)));
  await repository.requireStored(plan.topics.flatMap(({ partitions }) => partitions.flatMap(({ chunks }) => chunks)));
  const coordinators = await readCoordinators(repository, manifest, plan.topics);
  return { plan, coordinators, metadataEnd, sameCluster: target.clusterId === manifest.clusterId };
}

/** Without the topics that were deleted before the backup could copy them. */
async function readImage(repository: Repository, manifest: Manifest): Promise<MetadataImage> {
  const decoded = decodeImage(await repository.read(manifest.metadata));
  if (decoded.kind === 'invalid')
    throw new BackupError(
      'refused',
      `cannot read the metadata of backup ${manifest.id}: ${decoded.reason}`,
      'use a newer Flotilla',
    );
  const { image } = decoded;
  const removals = manifest.deletedTopics.flatMap((name) => image.topicsByName.get(name)?.id ?? []);
  const records = removals.map((topicId) => ({ kind: 'topic-removed', topicId }) as const);
  return applyRecords(image, records, image.end, image.term);
}

async function describeTarget(client: KafkaClient, mayHaveUsedIds: boolean): Promise<Target> {
  await client.refresh([]);
  const importing = await importingTopics(client);
  const { clusterId, topics: known } = await client.retry(() => client.refresh(null));
  const topics = new Map([...known].map(([name, { id }]) => [name, { id, restoredBy: null as string | null }]));
  for (const { topic, topicId, owner } of importing)
    topics.set(topic, { id: topicId, restoredBy: owner.kind === 'restore' ? owner.name : null });
  const { brokers } = await new AdminClient(client).describeCluster();
  // Only one worker of a machine can hold a replica.
  const nodes = new Set(brokers.map(({ node, machine = node }) => machine)).size;
  return { clusterId, nodes, topics, mayHaveUsedIds };
}

async function write(
  options: RestoreOptions,
  prepared: Prepared,
): Promise<{ readonly skipped: readonly string[]; readonly writtenBytes: number }> {
  const { client, repository, isInterrupted, onProgress } = options;
  const { plan, coordinators, sameCluster } = prepared;
  const { image, topics, full } = plan;
  const admin = new ImportAdmin(client, plan.name);
  const skipped: string[] = [];
  const checkpoint = (): void => {
    if (isInterrupted?.())
      throw new BackupError('interrupted', 'the restore was interrupted', 'run the same command to continue');
  };
  const send = async (entries: readonly definitions.Entry[], nextProducerId = 0): Promise<void> => {
    checkpoint();
    for (const text of (await sendMetadata(client, entries, { nextProducerId })).skipped) skipped.push(text);
  };
  if (full) await send([...definitions.clusterConfigEntries(plan), ...definitions.schemaEntries(image)]);
  // Producers of the lost cluster may have cached schema ids that it gave out after the backup.
  if (full && !sameCluster) await send([[skipSchemaIds(image.schemas)]]);
  // It needs the permission to describe the group. It is no part of the checks, because it may create the offsets topic.
  await forEachLimited(coordinators.groups, GROUPS_AT_ONCE, async ({ groupId }) => {
    await findCoordinator(client, 'group', groupId);
  });
  await createTopics(admin, options.manifest, prepared);
  const readers = coordinators.groups.map(({ groupId }) => groupId);
  // The counter also moves the metadata clock past that of every forwarded batch in the backup, so all topics must exist by now.
  await send(
    [...topics.flatMap(definitions.subscriptionEntries), ...definitions.groupConfigEntries(plan, readers)],
    sameCluster ? 0 : metadataClock(image) + PRODUCER_ID_MARGIN,
  );
  await forEachLimited(coordinators.groups, GROUPS_AT_ONCE, async (group) => {
    checkpoint();
    const refused = await sendGroup(client, group);
    if (refused !== null) skipped.push(refused);
  });
  const total = topics.reduce((sum, topic) => sum + describeTopic(topic).bytes, 0);
  let [doneBytes, writtenBytes] = [0, 0];
  const onBytes = (bytes: number, written: boolean): void => {
    doneBytes += bytes;
    if (written) writtenBytes += bytes;
    onProgress?.(doneBytes, total);
  };
  await copyLogs({ repository, admin, committing: coordinators.committing, checkpoint, onBytes }, topics);
  await send([...definitions.routingEntries(plan), ...(full ? definitions.securityEntries(image) : [])]);
  checkpoint();
  await finish(admin, topics);
  return { skipped, writtenBytes };
}

async function finish(admin: ImportAdmin, topics: readonly PlannedTopic[]): Promise<void> {
  const [result] = await Promise.allSettled([admin.finish(topics.map(({ id }) => id))]);
  if (result.status === 'fulfilled') return;
  const error: unknown = result.reason;
  if (error instanceof ClientError && error.code === 'RESOURCE_NOT_FOUND')
    throw new BackupError(
      'refused',
      `topics were deleted during the restore: ${error.message}`,
      'run the same command again to restore them',
    );
  if (!(error instanceof ClientError && error.retriable)) throw error;
  throw new BackupError(
    'temporary',
    `all data is restored, but the cluster did not confirm that the topics are writable: ${error.message}`,
    'run the same command again: if it reports that the topics exist, the restore had finished',
  );
}

/**
 * Forwarding sequences and receipts contain terms, so the new ones must be above the backup's. They are also above those of an
 * empty topic with the same id that a restore left before it raised the counter, because each term took a metadata record.
 */
async function createTopics(admin: ImportAdmin, manifest: Manifest, { plan, metadataEnd }: Prepared): Promise<void> {
  const lastTerm = manifest.partitions.reduce((highest, { term }) => Math.max(highest, term), 0);
  for (const topics of inRounds(plan.topics.filter(({ exists }) => !exists)))
    await admin.create(
      topics.map(({ name, id, source, replicationFactor, configs }) => ({
        name,
        partitions: source.partitions.length,
        replicationFactor,
        configs: Object.fromEntries(configs),
        internal: source.internal,
        topicId: id,
        termAbove: lastTerm + metadataEnd + ID_MARGINS.term,
      })),
    );
}

/** A queue's name may differ from an existing one only in `.` and `_`. The two must be created one by one, the queue last. */
function inRounds(topics: readonly PlannedTopic[]): readonly (readonly PlannedTopic[])[] {
  const isQueue = (topic: PlannedTopic): number => Number(queueMode(topic) === 'queue');
  const counts = new Map<string, number>();
  const rounds: PlannedTopic[][] = [];
  for (const topic of topics.toSorted((a, b) => isQueue(a) - isQueue(b))) {
    const round = counts.get(collisionKey(topic.name)) ?? 0;
    counts.set(collisionKey(topic.name), round + 1);
    (rounds[round] ??= []).push(topic);
  }
  return rounds;
}
