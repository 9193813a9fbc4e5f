/** Everything that a restore can check and report without writing. */
import { Buffer } from 'node:buffer';
import type { KafkaClient } from '../../client/index.ts';
import { randomId } from '../../cluster/controller/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { enabledProtocols } from '../../config/index.ts';
import { predatesMark } from '../../coordinators/groups/index.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupCrypto } from '../envelope.ts';
import { sharesDirectory } from '../lineage.ts';
import { isPartial, totalBytes } from '../manifest.ts';
import type { Manifest } from '../manifest.ts';
import { forEachLimited } from '../workers.ts';
import { readCoordinators } from './coordinator-logs.ts';
import type { CoordinatorState } from './coordinator-logs.ts';
import * as definitions from './definitions.ts';
import { extraAccessWarnings } from './extra-access.ts';
import { findStranded } from './held-messages.ts';
import type { StrandedMessages } from './held-messages.ts';
import { backupSource } from './log-source.ts';
import type { LogSource } from './log-source.ts';
import { findLosses, lossWarnings } from './losses.ts';
import type { Loss } from './losses.ts';
import { readImage, withoutTopics } from './open-backup.ts';
import type { Opening } from './open-backup.ts';
import { isCoordinatorTopic, planRestore, someOf } from './plan.ts';
import type { RestorePlan, RestoreSelection, Target } from './plan.ts';
import { sendMetadata } from './requests.ts';
import { splitTreeWarnings } from './split-trees.ts';
import { readTargetCluster } from './target-cluster.ts';
import { warningsOf } from './warnings.ts';

export interface RestoreOptions extends RestoreSelection, Opening {
  /** Of the target cluster. */
  readonly client: KafkaClient;
  readonly manifest: Manifest;
  readonly crypto: Pick<BackupCrypto, 'hash'>;
  /** Checks and reports, but writes nothing. */
  readonly dryRun?: boolean | undefined;
  /** Restores a backup of a cluster with access control into one without an authorizer. */
  readonly allowUnenforcedAcls?: boolean | undefined;
  readonly isInterrupted?: (() => boolean) | undefined;
  readonly onProgress?: ((doneBytes: number, totalBytes: number, detail?: string) => void) | undefined;
}

export interface Prepared {
  readonly plan: RestorePlan;
  readonly target: Target;
  readonly source: LogSource;
  readonly coordinators: CoordinatorState;
  readonly losses: readonly Loss[];
  readonly stranded: readonly StrandedMessages[];
}

/** Clients of the lost cluster may still use ids that it gave out after the backup. It also marks a cluster as restored into. */
export const PRODUCER_ID_MARGIN = 2 ** 30;
const SCANS_AT_ONCE = 4;

export function checkInterrupt({ isInterrupted }: Pick<RestoreOptions, 'isInterrupted'>): void {
  if (isInterrupted?.())
    throw new BackupError('interrupted', 'the restore was interrupted', 'run the same command to continue');
}

export async function prepare(options: RestoreOptions): Promise<Prepared> {
  const { client, repository, crypto, onWarning } = options;
  // Definitions and users need no log.
  const manifest =
    options.only === undefined
      ? options.manifest
      : { ...options.manifest, partitions: [], omitted: [], excludedTopics: [] };
  const whole = await readImage(options, manifest);
  const image = withoutTopics(whole, manifest.excludedTopics ?? []);
  const target = await describeTarget(client, image, options.only === undefined ? image.featureLevel : undefined);
  const plan = planRestore({
    manifest,
    image,
    selection: options,
    target,
    newTopicId: () => randomId(client.ports.random),
    digest: (text) => crypto.hash('sha256', Buffer.from(text)).toString('hex', 0, 4),
  });
  const unenforced = unenforcedAccess(plan, manifest);
  if (unenforced !== null && options.allowUnenforcedAcls !== true)
    throw new BackupError(
      'refused',
      unenforced,
      'set authorizer=true on its nodes, or accept that with --allow-unenforced-acls',
    );
  const checked = definitions.checkedEntries(plan);
  const { skipped } = await sendMetadata(client, checked, { validateOnly: true });
  // Finding their leaders needs the permission to describe them.
  await client.retry(() => client.refresh(plan.topics.map(({ name }) => name)));
  const source = backupSource(repository);
  await (options.salvage === true ? scan(options, manifest, plan, source) : requireWhole(options, manifest, plan));
  // A restored offset loses its commit time, which is all that keeps an unmarked one of a RocketMQ group from expiring.
  const protocols = manifest.settings?.['protocols'] ?? plan.settings.setting('protocols') ?? '';
  const marks = enabledProtocols(protocols.split(/[\s,]+/), []).includes('rocketmq');
  const coordinators = await readCoordinators(source, manifest, plan.topics, (at) => marks && predatesMark(image, at));
  const losses = await findLosses(source, manifest, plan, coordinators);
  const backupAgeMs = client.ports.clock.wallNow() - manifest.timeMs;
  const warnings = [
    ...warningsOf(plan, { backupAgeMs, sameCluster: target.sameCluster }),
    ...(unenforced === null ? [] : [unenforced]),
    ...backupWarnings(manifest, coordinators),
    ...lossWarnings(plan, losses),
    ...skipped.map((text) => `not restored: ${text}`),
    ...(plan.users ? await extraAccessWarnings(client, image) : []),
  ];
  const checkpoint = (): void => checkInterrupt(options);
  const held = { image: whole, manifest, plan, target, source: backupSource(repository), crypto, checkpoint };
  const stranded = await findStranded(held, (text) => warnings.push(text));
  warnings.push(...(await splitTreeWarnings(held)));
  for (const text of warnings) onWarning?.(text);
  return { plan, target, source, coordinators, losses, stranded };
}

/** An authorizer protects topics without any ACL too. */
function unenforcedAccess({ image, settings }: RestorePlan, manifest: Manifest): string | null {
  const { acls, permissions } = image.security;
  const hasRules = acls.size + permissions.size > 0;
  if (settings.setting('authorizer') !== 'false' || !(hasRules || manifest.settings?.['authorizer'] === 'true'))
    return null;
  const source = hasRules ? 'the backup has ACLs or permissions' : 'the backup is of a cluster with an authorizer';
  return `${source}, but the authorizer is off here, so every client can read and write what is restored`;
}

function* backupWarnings(manifest: Manifest, { unreadable }: CoordinatorState): Generator<string> {
  const { deletedTopics, excludedTopics = [] } = manifest;
  if (deletedTopics.length > 0) yield `not restored: ${someOf(deletedTopics)}, deleted while the backup ran`;
  if (excludedTopics.length > 0) yield `not restored: ${someOf(excludedTopics)}, excluded from the backup`;
  if (isPartial(manifest))
    yield 'the backup is partial: transactions and forwarded messages that span partitions may be incomplete';
  if (unreadable > 0) yield `${unreadable} records of groups or transactions are unreadable`;
}

async function requireWhole(
  { repository }: RestoreOptions,
  { id, omitted = [] }: Manifest,
  { topics }: RestorePlan,
): Promise<void> {
  const names = new Set(topics.map(({ source }) => source.name));
  const lacking = omitted.flatMap(({ topic, index }) =>
    names.has(topic) || isCoordinatorTopic(topic) ? `${topic}-${index}` : [],
  );
  if (lacking.length > 0)
    throw new BackupError(
      'refused',
      `backup ${id} is partial: it lacks ${someOf(lacking)}`,
      'restore the rest with --salvage, or choose a complete backup with --at',
    );
  await repository.requireStored(topics.flatMap(({ partitions }) => partitions.flatMap(({ chunks }) => chunks)));
}

async function scan(
  options: RestoreOptions,
  manifest: Manifest,
  { topics }: RestorePlan,
  source: LogSource,
): Promise<void> {
  const logs = [
    ...topics.flatMap(({ partitions }) => partitions),
    ...manifest.partitions.filter(({ topic }) => isCoordinatorTopic(topic)),
  ];
  const total = totalBytes(logs.flatMap(({ chunks }) => chunks));
  let done = 0;
  await forEachLimited(logs, SCANS_AT_ONCE, (log) =>
    source.scan(log, ({ bytes }) => {
      checkInterrupt(options);
      options.onProgress?.((done += bytes), total, 'looking for damage');
    }),
  );
  // A store that has failed or was unmounted is no damage.
  const { repository } = options;
  if (![...(await repository.ids()), ...(await repository.ids('spare'))].includes(manifest.id))
    throw new BackupError(
      'missing',
      `backup ${manifest.id} disappeared from ${repository.store.location} while it was read`,
    );
}

async function describeTarget(client: KafkaClient, image: MetadataImage, recordsLevel?: number): Promise<Target> {
  const { clusterId, nextProducerId, directories, ...cluster } = await readTargetCluster(client, recordsLevel);
  const { metadataEnd } = cluster;
  // A new cluster may have been given the old one's id.
  const hasSameId = clusterId === image.clusterId;
  const sameCluster =
    hasSameId &&
    sharesDirectory(
      image,
      directories.map(({ id }) => id),
    );
  const mayContinue = hasSameId && metadataEnd >= image.end && nextProducerId >= image.nextProducerId;
  // The backup of a restored cluster has the ids of an earlier one, which may be any target that is not new.
  const mayBeOrigin = image.nextProducerId >= PRODUCER_ID_MARGIN && nextProducerId > 0;
  const mayHaveUsedIds = sameCluster || mayContinue || mayBeOrigin || nextProducerId >= PRODUCER_ID_MARGIN;
  return { ...cluster, sameCluster, mayHaveUsedIds };
}
