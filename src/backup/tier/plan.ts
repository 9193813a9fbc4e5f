/** Decides what a restore from tiered storage creates. It reads the store and the target, and writes nothing. */
import { Buffer } from 'node:buffer';
import { REMOTE_STORAGE, topicConfigDefinition } from '../../cluster/metadata/index.ts';
import { digestOf, NOTICE_MS, noticedTier } from '../../tier/format/index.ts';
import type { IndexedTopic, NoticedTier, StoredNotice, UnlinkedChoice } from '../../tier/format/index.ts';
import { BackupError } from '../backup-error.ts';
import { totalBytes } from '../manifest.ts';
import { fitConfigs, newName, refuseExcessReplicas, refuseExisting, TIER_RESTORE_PREFIX } from '../restore/plan.ts';
import type { RestoreSelection } from '../restore/plan.ts';
import type { TargetCluster } from '../restore/target-cluster.ts';
import { fitTiering, tieringWarnings } from '../restore/tiering.ts';
import { forEachLimited } from '../workers.ts';
import { chooseTier, READS_AT_ONCE, storeNotices } from './catalog.ts';
import { settleUnlinked } from './chain.ts';
import type { TierLog } from './chain.ts';
import { chosenSide, describeFork, LATEST, readHistories, refuseUnusedChoices } from './forks.ts';
import type { ForkSide } from './forks.ts';
import type { TierSource } from './objects.ts';
import { TierSurvey } from './survey.ts';

export interface TierSelection extends Pick<RestoreSelection, 'renameTo' | 'replicationFactor' | 'configs'> {
  /** Its name in the store. */
  readonly topic: string;
  /** Needed if the name has several tiers. */
  readonly tierId?: string | undefined;
  /** Chooses a side of each fork: ids, or `latest`. */
  readonly histories?: readonly string[] | undefined;
  /** `topic` restores a deleted tier. `records` also restores what the store still has below the log start. */
  readonly undelete?: 'topic' | 'records' | undefined;
  readonly salvage?: boolean | undefined;
  /** For a salvage: what becomes of the chunks that a lost index has left without a link. */
  readonly unlinked?: UnlinkedChoice | undefined;
}

export interface TierPlan {
  /** Owns the topic until it is complete. */
  readonly owner: string;
  readonly survey: TierSurvey;
  readonly source: IndexedTopic;
  readonly name: string;
  readonly replicationFactor: number;
  readonly wantedReplicas: number;
  readonly configs: ReadonlyMap<string, string>;
  /** By index. */
  readonly partitions: readonly TierLog[];
  readonly warnings: readonly string[];
}

type Options = TierSelection & TierSource;

/** `tier.<time of the last upload>.<tier id>.<digest of the options and the newest indexes>` */
const OWNER = /^tier\.(\d+)\.([^.]+)\./;
/** Bounds what a stray key or index can make the restore allocate. */
const PARTITIONS_MAX = 100_000;
const FORKS_NAMED_MAX = 5;

export async function planTierRestore(options: Options, target: TargetCluster, nowMs: number): Promise<TierPlan> {
  const { topic, renameTo } = options;
  refuseExcessReplicas(options, target.nodes);
  const name = newName([{ name: topic, internal: false, configs: new Map() }], renameTo ?? topic);
  const unfinished = target.topics.get(name)?.restoredBy ?? '';
  if (!unfinished.startsWith(TIER_RESTORE_PREFIX)) refuseExisting(target, '', [name], false);
  const [, beganUntil, beganWith] = OWNER.exec(unfinished) ?? [];
  // If the target uses the same store, the interrupted run has added a tier with the same name.
  const tierId = await chooseTier(options, options, beganWith);
  const warnings: string[] = [];
  const noticed = await readDeletions(options, tierId, warnings, nowMs);
  const survey = await TierSurvey.of(options, tierId);
  // The source may still be uploading. A repeat must copy the same logs, so the owner's name has the time of the last upload.
  const untilMs = Number(beganUntil ?? survey.lastUploadMs);
  await survey.listAgain();
  if (survey.lastUploadMs > untilMs)
    warnings.push('the source is still uploading; what it uploaded after the restore began is not restored');
  const { source, partitions, warnings: chosen } = await readLogs(options, survey, noticed, untilMs);
  warnings.push(...chosen);
  const owner = `${TIER_RESTORE_PREFIX}${untilMs}.${tierId}.${await restoreDigest(options, name, partitions)}`;
  refuseExisting(target, owner, [name], false);
  const wantedReplicas = options.replicationFactor ?? source.replicationFactor;
  const fitted = fitConfigs(
    { name, internal: false, configs: configsOf(source, target) },
    name,
    wantedReplicas,
    options,
  );
  const configs = fitTiering(name, fitted, options.configs, target.settings);
  const replicationFactor = Math.min(wantedReplicas, target.nodes);
  const plan = { owner, survey, source, name, replicationFactor, wantedReplicas, configs, partitions };
  return { ...plan, warnings: [...warnings, ...warningsOf(plan, target, nowMs)] };
}

async function readDeletions(
  options: Options,
  tierId: string,
  warnings: string[],
  nowMs: number,
): Promise<NoticedTier | null> {
  const { topic, undelete, salvage = false } = options;
  const { notices, damaged } = await storeNotices(options);
  for (const key of undelete === 'records' ? [] : damaged) {
    const problem = `the deletion notice ${key} fails its checksum, so deleted records may come back`;
    if (!salvage) throw new BackupError('damaged', problem, 'restore without it with --salvage');
    warnings.push(problem);
  }
  const noticed = noticedTier(notices, tierId);
  const deadline = deletionDeadline(notices, tierId, undelete === 'records', nowMs);
  if (undelete !== undefined && deadline !== null) warnings.push(deadline);
  if (noticed?.retired !== true || undelete !== undefined) return noticed;
  throw new BackupError(
    'refused',
    `tier ${tierId} is being deleted, because topic ${topic} was deleted or its tiering turned off`,
    'restore it with --undelete topic while its objects are there',
  );
}

/** Says when the objects that an undelete needs may go. Null if no notice covers them. */
function deletionDeadline(
  notices: readonly StoredNotice[],
  tierId: string,
  needsRecords: boolean,
  nowMs: number,
): string | null {
  const covering = notices.filter(({ tiers }) =>
    tiers.some(({ id, retired }) => id === tierId && (retired || needsRecords)),
  );
  if (covering.length === 0) return null;
  const dueMs = Math.min(...covering.map(({ writtenMs }) => writtenMs)) + NOTICE_MS;
  const hours = `${(Math.abs(dueMs - nowMs) / 3_600_000).toFixed(1)} hours`;
  const when =
    dueMs > nowMs ? `is due in ${hours}` : `has been due for ${hours}, so records or whole partitions may be gone`;
  const next = 'unless you restore into the cluster that deletes them, remove the objects in notices/ to gain 24 hours';
  return `the deletion of these objects ${when}; ${next}`;
}

/** A partition may have no upload, and the topic may have grown since another's last one. */
async function readLogs(
  { topic, undelete, salvage, unlinked, histories = [] }: Options,
  survey: TierSurvey,
  noticed: NoticedTier | null,
  untilMs: number,
): Promise<Pick<TierPlan, 'source' | 'partitions' | 'warnings'>> {
  const logs = new Map<number, TierLog>();
  const forks = new Map<number, readonly ForkSide[]>();
  const read = async (partition: number): Promise<void> => {
    const options = { noticedStart: noticed?.logStarts[partition] ?? 0, undelete: undelete === 'records', untilMs };
    if (logs.has(partition)) return;
    const found = await readHistories(survey, partition, { ...options, salvage });
    if (found.kind === 'one') logs.set(partition, found.log);
    else forks.set(partition, found.sides);
  };
  await forEachLimited(survey.partitions, READS_AT_ONCE, read);
  const chosen = chooseSides(topic, forks, histories);
  for (const { log } of chosen) logs.set(log.index, log);
  const warnings = chosen.map(
    ({ id, log }) => `${describeFork(`${topic}-${log.index}`, forks.get(log.index) ?? [])}; only ${id} is restored`,
  );
  if (chosen.length > 0 && logs.size > chosen.length)
    warnings.push('the other partitions have one history each, which may be of either side');
  const heads = survey.partitions.flatMap((partition) => logs.get(partition)?.newest ?? []);
  const [newest] = heads.sort((a, b) => b.topic.partitions - a.topic.partitions || b.uploadedMs - a.uploadedMs);
  if (newest === undefined) throw new BackupError('damaged', `tier ${survey.tierId} has no readable index left`);
  const count = Math.max(newest.topic.partitions, noticed?.logStarts.length ?? 0, (survey.partitions.at(-1) ?? 0) + 1);
  if (count > PARTITIONS_MAX) throw new BackupError('damaged', `tier ${survey.tierId} claims ${count} partitions`);
  const indexes = Array.from({ length: count }, (_, partition) => partition);
  await forEachLimited(indexes, READS_AT_ONCE, read);
  const partitions = indexes
    .flatMap((partition) => logs.get(partition) ?? [])
    .map((log) => settleUnlinked(log, `${topic}-${log.index}`, unlinked));
  return { source: newest.topic, partitions, warnings };
}

/** Never guesses, because either side may be the abandoned one. */
function chooseSides(
  topic: string,
  forks: ReadonlyMap<number, readonly ForkSide[]>,
  choices: readonly string[],
): readonly ForkSide[] {
  refuseUnusedChoices(choices, [...forks.values()].flat());
  const all = [...forks].sort(([a], [b]) => a - b);
  const open = all.filter(([, sides]) => chosenSide(sides, choices) === undefined);
  if (open.length === 0) return all.flatMap(([, sides]) => chosenSide(sides, choices) ?? []);
  const named = open
    .slice(0, FORKS_NAMED_MAX)
    .map(([partition, sides]) => describeFork(`${topic}-${partition}`, sides));
  const more = open.length > named.length ? `; \`flotilla tier verify\` names ${open.length - named.length} more` : '';
  throw new BackupError(
    'refused',
    `the cluster was rolled back, or a copy of it has uploaded: ${named.join('; ')}${more}`,
    `choose with --history ID for each partition, or take each one's last upload with --history ${LATEST}`,
  );
}

async function restoreDigest(options: Options, name: string, partitions: readonly TierLog[]): Promise<string> {
  const { replicationFactor, configs = [], undelete, crypto } = options;
  const indexes = partitions.flatMap(({ newest, chunks }) => {
    // A salvage may go on past the newest index.
    const last = chunks.findLast(({ absence }) => absence === undefined);
    return last !== undefined && last.end > (newest?.end ?? 0) ? last.digest : (newest?.digest ?? []);
  });
  // Another choice would continue a log with other records.
  const choice = partitions.some(({ chunks }) => chunks.some(({ isUnlinked }) => isUnlinked === true))
    ? [options.unlinked]
    : [];
  const text = JSON.stringify([name, replicationFactor, [...configs], undelete === 'records', indexes, ...choice]);
  return (await digestOf(crypto, Buffer.from(text))).slice(0, 12);
}

function defaultOf({ settings }: TargetCluster, key: string): string | null {
  const definition = topicConfigDefinition(key);
  return settings.find((each) => each.key === definition?.clusterKey)?.value ?? definition?.default ?? null;
}

/** Other defaults in the target would delete or compact the records, so the old values become configs of the topic. */
function configsOf(source: IndexedTopic, target: TargetCluster): ReadonlyMap<string, string> {
  const inForce = [
    ['retention.ms', String(source.retentionMs)],
    ['retention.bytes', String(source.retentionBytes)],
    ['cleanup.policy', 'delete'],
  ] as const;
  const pins = inForce.filter(([key, value]) => value !== defaultOf(target, key));
  return new Map([...pins, ...Object.entries(source.configs), [REMOTE_STORAGE, 'true']]);
}

function* warningsOf(plan: Omit<TierPlan, 'warnings'>, target: TargetCluster, nowMs: number): Generator<string> {
  const { source, configs, partitions, replicationFactor, name } = plan;
  for (const { index, warnings } of partitions) for (const text of warnings) yield `${source.name}-${index}: ${text}`;
  if (replicationFactor !== source.replicationFactor)
    yield `the replication factor is ${replicationFactor} instead of ${source.replicationFactor}`;
  if (name !== source.name) yield `ACLs and permissions go by name, so those of ${source.name} do not apply to ${name}`;
  yield* tieringWarnings(configsOf(source, target), configs);
  const limit = (key: string): number => {
    const value = Number(configs.get(key) ?? defaultOf(target, key));
    return value >= 0 ? value : Infinity;
  };
  const oldestMs = nowMs - limit('retention.ms');
  if (partitions.some(({ chunks }) => chunks.some(({ maxTimestamp }) => maxTimestamp >= 0 && maxTimestamp < oldestMs)))
    yield 'records older than retention.ms will be deleted again; keep them with --config retention.ms=-1';
  if (partitions.some(({ chunks }) => totalBytes(chunks) > limit('retention.bytes')))
    yield 'records beyond retention.bytes will be deleted again; keep them with --config retention.bytes=-1';
}
