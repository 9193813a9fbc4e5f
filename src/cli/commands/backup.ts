/** `flotilla backup create`, `list`, `verify` and `prune`. */
import {
  BackupError,
  backupTime,
  blobsOf,
  createBackup,
  forEachLimited,
  isPartial,
  matchesTopic,
  pruneBackups,
  totalBytes,
  verifyBackups,
} from '../../backup/index.ts';
import type { Manifest } from '../../backup/index.ts';
import { isCoordinatorTopic } from '../../backup/restore/index.ts';
import { beginBackup, ClientError } from '../../client/index.ts';
import { NodeClock, NodeCrypto } from '../../platform/runtime/index.ts';
import { refuseSharedFileSystem } from '../backup/default-location.ts';
import { damageFound } from '../backup/exit-codes.ts';
import { nameList } from '../backup/name-list.ts';
import { openRepository, repositoryPorts, selectBackup, timeText } from '../backup/open-repository.ts';
import type { RepositoryFlags } from '../backup/open-repository.ts';
import { progressBar } from '../backup/progress.ts';
import { noticeOn, runControls } from '../backup/run-controls.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import type { Terminal } from '../open-context.ts';
import { bytesText, counted, facts, listing, printable, render } from '../output.ts';

const RESTARTS_MAX = 3;

const named = (id: string): { readonly id: string; readonly time: string } => ({ id, time: timeText(backupTime(id)) });

interface Summary {
  readonly id: string;
  readonly time: string;
  readonly clusterId: string;
  readonly topics: number;
  readonly partitions: number;
  readonly bytes: number;
  readonly deletedTopics: readonly string[];
  readonly excludedTopics: readonly string[];
  readonly partial: boolean;
  readonly omitted: readonly { readonly topic: string; readonly partition: number; readonly reason: string }[];
}

function summaryOf(manifest: Manifest): Summary {
  const { id, clusterId, partitions, deletedTopics, excludedTopics = [], omitted = [] } = manifest;
  const topics = new Set(partitions.map(({ topicId }) => topicId)).size;
  return {
    ...named(id),
    clusterId,
    topics,
    partitions: partitions.length,
    bytes: totalBytes(blobsOf(manifest)),
    deletedTopics,
    excludedTopics,
    partial: isPartial(manifest),
    omitted: omitted.map(({ topic, index, reason }) => ({ topic, partition: index, reason })),
  };
}

interface CreateFlags extends RepositoryFlags {
  readonly throttle?: number;
  readonly full?: boolean;
  readonly exclude?: readonly string[];
  readonly allowPartial?: boolean;
  readonly nodeConfig?: string;
}

function suggestPartial(error: unknown): never {
  if (!(error instanceof ClientError && error.code === 'LEADER_NOT_AVAILABLE')) throw error;
  throw new CliError(
    EXIT.temporary,
    error.message,
    'if partitions stay unavailable, back up the others with --allow-partial or --exclude',
    { cause: error },
  );
}

export async function backupCreate(context: CliContext, options: CreateFlags): Promise<void> {
  const { kafka } = context.access;
  const bar = progressBar(context);
  const controls = runControls(context);
  const patterns = nameList('--exclude', options.exclude);
  if (patterns?.some(isCoordinatorTopic))
    throw new CliError(EXIT.usage, '--exclude cannot leave out committed offsets or transactions');
  const isExcluded =
    patterns &&
    ((topic: string): boolean => !isCoordinatorTopic(topic) && patterns.some((each) => matchesTopic(each, topic)));
  const ports = await repositoryPorts(options, process.env, controls);
  if (options.nodeConfig !== undefined) await refuseSharedFileSystem(ports.store, options.nodeConfig);
  const { manifest, readBytes, uploadedBytes, futureId } = await createBackup({
    ...ports,
    ...controls,
    restarts: RESTARTS_MAX,
    clock: kafka.ports.clock,
    begin: (isAlive) =>
      beginBackup(kafka, { isAlive, isExcluded, allowPartial: options.allowPartial }).catch(suggestPartial),
    full: options.full === true,
    bytesPerSecond: options.throttle ?? 0,
    onProgress: (now) =>
      bar.update(now.readBytes, now.estimatedBytes, `${now.copiedPartitions}/${now.partitions} partitions`),
  }).finally(() => bar.clear());
  const value = { ...summaryOf(manifest), readBytes, uploadedBytes };
  for (const topic of value.deletedTopics)
    context.note(`${printable(topic)} was deleted during the backup and is not included`);
  for (const pattern of patterns ?? [])
    if (!value.excludedTopics.some((topic) => matchesTopic(pattern, topic)))
      controls.notice(`warning: --exclude ${pattern} matches no topic`);
  for (const { topic, partition, reason } of value.omitted)
    controls.notice(`warning: not included: ${topic}-${partition} ${reason}`);
  const table = (): string =>
    facts([
      ['backup', value.partial ? `${value.time} (partial)` : value.time],
      [
        'contents',
        `${counted(value.topics, 'topic')}, ${counted(value.partitions, 'partition')}, ${bytesText(value.bytes)}`,
      ],
      ['uploaded', bytesText(uploadedBytes)],
    ]);
  context.write(await render({ value, table }, context.format));
  if (futureId === null) return;
  throw new CliError(
    EXIT.data,
    `the backup is complete, but an older one is dated ${named(futureId).time}; restore and prune take that for the newest`,
    `correct the nodes' clocks, or delete backups/${futureId} and spare/${futureId} from the repository`,
  );
}

export async function backupList(terminal: Terminal, options: RepositoryFlags): Promise<void> {
  const repository = await openRepository(options, { notice: noticeOn(terminal) });
  const ids = await repository.ids();
  const summaries = new Map<string, Summary>();
  const damage: BackupError[] = [];
  await forEachLimited(ids, 8, async (id) => {
    try {
      summaries.set(id, summaryOf(await repository.manifest(id)));
    } catch (error) {
      if (!(error instanceof BackupError && (error.kind === 'damaged' || error.kind === 'missing'))) throw error;
      // A missing one was pruned after the listing.
      if (error.kind === 'damaged') damage.push(error);
    }
  });
  const items = ids.flatMap((id) => summaries.get(id) ?? []);
  const rows = items.map(({ time, id, topics, partitions, bytes, partial }) => [
    time,
    id,
    topics,
    partitions,
    bytesText(bytes),
    partial ? 'partial' : 'complete',
  ]);
  terminal.write(
    await render(
      listing(items, 'no backups', ['time', 'id', 'topics', 'partitions', 'size', 'state'], rows, {
        drop: ['partitions', 'topics', 'size'],
        wrap: ['state'],
      }),
      terminal.format,
    ),
  );
  if (damage.length > 0) throw new CliError(EXIT.data, damage.map(({ message }) => message).join('\n'));
}

export async function backupVerify(
  terminal: Terminal,
  options: RepositoryFlags & { readonly at?: string },
): Promise<void> {
  const notice = noticeOn(terminal);
  const repository = await openRepository(options, { notice });
  const selected = await selectBackup(repository, options.at);
  const bar = progressBar(terminal);
  const { backups } = await verifyBackups(repository, {
    ...(options.at !== undefined && { ids: [selected] }),
    notice,
    onProgress: (done, total) => bar.update(done, total),
  }).finally(() => bar.clear());
  if (backups.length === 0) throw new CliError(EXIT.data, `backup ${selected} was pruned during the verification`);
  const items = backups.map(({ id, problems }) => ({ ...named(id), intact: problems.length === 0, problems }));
  const rows = items.map(({ time, id, intact }) => [time, id, intact ? 'intact' : 'damaged']);
  terminal.write(await render(listing(items, '', ['time', 'id', 'state'], rows), terminal.format));
  const problems = [...new Set(items.flatMap((item) => item.problems))];
  if (problems.length === 0) return;
  throw damageFound(
    `damage in ${items.filter(({ intact }) => !intact).length} of ${counted(items.length, 'backup')}`,
    problems,
    '`flotilla backup create` makes an intact backup; without the cluster, restore with --salvage',
  );
}

interface PruneFlags extends RepositoryFlags {
  readonly keepLast?: number;
  readonly keepWithin?: number;
  readonly keepDaily?: number;
  readonly dryRun?: boolean;
}

export async function backupPrune(terminal: Terminal, options: PruneFlags): Promise<void> {
  const { keepLast, keepWithin, keepDaily, dryRun = false } = options;
  if ((keepLast ?? keepWithin ?? keepDaily) === undefined)
    throw new CliError(EXIT.usage, 'prune needs --keep-last, --keep-within or --keep-daily');
  const policy = { keepLast, keepWithinMs: keepWithin, keepDaily, dryRun };
  const ports = { clock: new NodeClock(), crypto: new NodeCrypto(), ...runControls(terminal) };
  const { kept, removed, removedChunks, freedBytes } = await pruneBackups(await openRepository(options, ports), {
    ...policy,
    ...ports,
  });
  const value = { dryRun, kept: kept.map(named), removed: removed.map(named), removedChunks, freedBytes };
  const verb = dryRun ? 'would delete' : 'deleted';
  const totals = `${verb} ${counted(removed.length, 'backup')} and ${counted(removedChunks, 'chunk')} (${bytesText(freedBytes)})`;
  const table = (): string =>
    [...value.removed.map(({ time }) => `${verb} ${time}`), `${totals}; ${kept.length} kept`].join('\n');
  terminal.write(await render({ value, table }, terminal.format));
}
