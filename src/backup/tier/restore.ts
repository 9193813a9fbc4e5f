/**
 * Restores one topic from tiered storage into a running cluster, with the copier of backups. It never writes to the store that it
 * reads. Every step can be repeated, and the cluster itself records how far it has come.
 */
import { ImportAdmin } from '../../client/index.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ID_MARGINS } from '../../cluster/metadata/index.ts';
import { BackupError } from '../backup-error.ts';
import { totalBytes } from '../manifest.ts';
import { copyLogs } from '../restore/copy.ts';
import { placementEntries } from '../restore/definitions.ts';
import { LogSource } from '../restore/log-source.ts';
import { describeGaps } from '../restore/losses.ts';
import type { Loss } from '../restore/losses.ts';
import { sendMetadata } from '../restore/requests.ts';
import { finish } from '../restore/restore.ts';
import { readTargetCluster } from '../restore/target-cluster.ts';
import type { TargetCluster } from '../restore/target-cluster.ts';
import { forEachLimited } from '../workers.ts';
import { tierFolders } from './catalog.ts';
import type { TierLog } from './chain.ts';
import { checkInterrupt, readCheckedChunk, readChunk } from './objects.ts';
import type { TierSource } from './objects.ts';
import { planTierRestore } from './plan.ts';
import type { TierPlan, TierSelection } from './plan.ts';

export interface TierRestoreOptions extends TierSource, TierSelection {
  /** Of the target cluster. */
  readonly client: KafkaClient;
  /** Checks and reports, but writes nothing. */
  readonly dryRun?: boolean | undefined;
  /** Gets the report's warnings before the first write. */
  readonly onWarning?: ((text: string) => void) | undefined;
  readonly onProgress?: ((doneBytes: number, totalBytes: number, detail?: string) => void) | undefined;
}

export type TierLoss = Pick<Loss, 'partition' | 'missing' | 'withheld'>;

export interface RestoredPartition {
  readonly partition: number;
  readonly start: number;
  /** Of the uploaded records. The markers of the transactions that span it follow. */
  readonly end: number;
  readonly bytes: number;
  readonly lastUploadMs: number | null;
}

export interface TierRestoreReport {
  readonly tier: string;
  readonly topic: string;
  /** Its name in the store. */
  readonly from: string;
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
  readonly partitions: readonly RestoredPartition[];
  /** Less than the partitions' sum if it continued an interrupted run. */
  readonly writtenBytes: number;
  readonly warnings: readonly string[];
  /** Empty unless it is a salvage. */
  readonly losses: readonly TierLoss[];
}

type Source = LogSource<TierLog>;

const SCANS_AT_ONCE = 4;

const bytesOf = (logs: readonly TierLog[]): number => totalBytes(logs.flatMap(({ chunks }) => chunks));

export async function restoreTier(options: TierRestoreOptions): Promise<TierRestoreReport> {
  const { client } = options;
  const target = await readTargetCluster(client);
  const plan = await planTierRestore(options, target, client.ports.clock.wallNow());
  // Finding its leaders needs the permission to describe it.
  await client.retry(() => client.refresh([plan.name]));
  const source: Source = new LogSource<TierLog>({
    read: (chunk) => readChunk(options, chunk),
    readChecked: (chunk) => readCheckedChunk(options, chunk),
  });
  await (options.salvage === true ? scan(options, plan, source) : requireWhole(plan));
  const losses = plan.partitions.flatMap((log) => lossesOf(source, log));
  const warnings = [
    ...plan.warnings,
    ...losses.flatMap((loss) => [...describeGaps(loss)].map((text) => `${options.topic}-${loss.partition}: ${text}`)),
  ];
  for (const text of warnings) options.onWarning?.(text);
  return {
    tier: plan.survey.tierId,
    topic: plan.name,
    from: plan.source.name,
    replicationFactor: plan.replicationFactor,
    configs: Object.fromEntries(plan.configs),
    partitions: plan.partitions.map(describePartition),
    writtenBytes: options.dryRun === true ? 0 : await write(options, plan, target, source),
    warnings,
    losses,
  };
}

function describePartition({ index, start, end, chunks, newest }: TierLog): RestoredPartition {
  return { partition: index, start, end, bytes: totalBytes(chunks), lastUploadMs: newest?.uploadedMs ?? null };
}

async function requireWhole({ survey, source, partitions }: TierPlan): Promise<void> {
  for (const { index, chunks } of partitions)
    for (const chunk of chunks) {
      const failure = await survey.absenceOf(chunk);
      if (failure === null) continue;
      const where = `${source.name}-${index}, offsets ${chunk.start} to ${chunk.end - 1}`;
      throw new BackupError('damaged', `${where}: ${failure.message}`, failure.next);
    }
}

async function scan(options: TierRestoreOptions, { partitions }: TierPlan, source: Source): Promise<void> {
  const total = bytesOf(partitions);
  let done = 0;
  await forEachLimited(partitions, SCANS_AT_ONCE, (log) =>
    source.scan(log, ({ bytes }) => options.onProgress?.((done += bytes), total, 'looking for damage')),
  );
  // A store that has failed or was unmounted is no damage.
  await tierFolders(options);
}

function lossesOf(source: Source, log: TierLog): readonly TierLoss[] {
  const scanned = source.scans.get(log);
  if (scanned === undefined || scanned.gaps.length === 0) return [];
  const { gaps, bridge } = scanned;
  const doomed = bridge.open.filter(({ producerId }) => bridge.doomed.has(producerId));
  return [{ partition: log.index, missing: gaps, withheld: [...bridge.withheld, ...doomed] }];
}

/** Returns the bytes written. */
async function write(
  options: TierRestoreOptions,
  plan: TierPlan,
  target: TargetCluster,
  source: Source,
): Promise<number> {
  const admin = new ImportAdmin(options.client, plan.owner);
  const checkpoint = (): void => checkInterrupt(options);
  checkpoint();
  const existing = target.topics.get(plan.name)?.id;
  const topic = { ...plan, id: existing ?? (await createTopic(admin, plan, target)), exists: existing !== undefined };
  await sendMetadata(options.client, placementEntries([{ ...topic, isDefault: false }]));
  const total = bytesOf(plan.partitions);
  let [doneBytes, writtenBytes] = [0, 0];
  const onBytes = (bytes: number, written: boolean): void => {
    if (written) writtenBytes += bytes;
    options.onProgress?.((doneBytes += bytes), total);
  };
  const committing = (log: TierLog): readonly number[] =>
    source.committable(log, log.newest?.spanning.flatMap((each) => (each.committed ? each.producerId : [])) ?? []);
  await copyLogs({ source, admin, committing, checkpoint, onBytes }, [topic]);
  checkpoint();
  await finish(admin, [topic]);
  return writtenBytes;
}

/** Its terms are above the old ones, which a running consumer may remember. */
async function createTopic(admin: ImportAdmin, plan: TierPlan, { metadataEnd }: TargetCluster): Promise<string> {
  const { name, partitions, replicationFactor } = plan;
  const lastTerm = partitions.reduce((highest, { newest }) => Math.max(highest, newest?.uploaderTerm ?? 0), 0);
  const [id = ''] = await admin.create([
    {
      name,
      partitions: partitions.length,
      replicationFactor,
      configs: Object.fromEntries(plan.configs),
      termAbove: lastTerm + metadataEnd + ID_MARGINS.term,
    },
  ]);
  return id;
}
