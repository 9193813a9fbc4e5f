/** `flotilla backup create`, `list`, `verify` and `prune`. */
import {
  BackupError,
  backupTime,
  blobsOf,
  createBackup,
  forEachLimited,
  pruneBackups,
  totalBytes,
  verifyBackups,
} from '../../backup/index.ts';
import type { Manifest } from '../../backup/index.ts';
import { beginBackup } from '../../client/index.ts';
import { NodeClock, NodeCrypto } from '../../platform/runtime/index.ts';
import { openRepository, repositoryPorts, selectBackup, timeText } from '../backup/open-repository.ts';
import type { RepositoryFlags } from '../backup/open-repository.ts';
import { progressBar } from '../backup/progress.ts';
import { runControls } from '../backup/run-controls.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import type { Terminal } from '../open-context.ts';
import { bytesText, counted, facts, listing, printable, render } from '../output.ts';

const PROBLEMS_SHOWN_MAX = 20;

const named = (id: string): { readonly id: string; readonly time: string } => ({ id, time: timeText(backupTime(id)) });

interface Summary {
  readonly id: string;
  readonly time: string;
  readonly clusterId: string;
  readonly topics: number;
  readonly partitions: number;
  readonly bytes: number;
  readonly deletedTopics: readonly string[];
}

function summaryOf(manifest: Manifest): Summary {
  const { id, clusterId, partitions, deletedTopics } = manifest;
  const topics = new Set(partitions.map(({ topicId }) => topicId)).size;
  return {
    ...named(id),
    clusterId,
    topics,
    partitions: partitions.length,
    bytes: totalBytes(blobsOf(manifest)),
    deletedTopics,
  };
}

export async function backupCreate(
  context: CliContext,
  options: RepositoryFlags & { readonly throttle?: number; readonly full?: boolean },
): Promise<void> {
  const { kafka } = context.access;
  const bar = progressBar(context);
  const { manifest, readBytes, uploadedBytes, futureId } = await createBackup({
    ...(await repositoryPorts(options)),
    ...runControls(context),
    clock: kafka.ports.clock,
    begin: (isAlive) => beginBackup(kafka, { isAlive }),
    full: options.full === true,
    bytesPerSecond: options.throttle ?? 0,
    onProgress: (now) =>
      bar.update(now.readBytes, now.estimatedBytes, `${now.copiedPartitions}/${now.partitions} partitions`),
  }).finally(() => bar.clear());
  const value = { ...summaryOf(manifest), readBytes, uploadedBytes };
  for (const topic of value.deletedTopics)
    context.note(`${printable(topic)} was deleted during the backup and is not included`);
  const table = (): string =>
    facts([
      ['backup', value.time],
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
    `correct the nodes' clocks, or delete backups/${futureId} from the repository`,
  );
}

export async function backupList(terminal: Terminal, options: RepositoryFlags): Promise<void> {
  const repository = await openRepository(options);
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
  const rows = items.map(({ time, id, topics, partitions, bytes }) => [time, id, topics, partitions, bytesText(bytes)]);
  terminal.write(
    await render(listing(items, 'no backups', ['time', 'id', 'topics', 'partitions', 'size'], rows), terminal.format),
  );
  if (damage.length > 0) throw new CliError(EXIT.data, damage.map(({ message }) => message).join('\n'));
}

export async function backupVerify(
  terminal: Terminal,
  options: RepositoryFlags & { readonly at?: string },
): Promise<void> {
  const repository = await openRepository(options);
  const selected = await selectBackup(repository, options.at);
  const bar = progressBar(terminal);
  const { backups } = await verifyBackups(repository, {
    ...(options.at !== undefined && { ids: [selected] }),
    onProgress: (done, total) => bar.update(done, total),
  }).finally(() => bar.clear());
  if (backups.length === 0) throw new CliError(EXIT.data, `backup ${selected} was pruned during the verification`);
  const items = backups.map(({ id, problems }) => ({ ...named(id), intact: problems.length === 0, problems }));
  const rows = items.map(({ time, id, intact }) => [time, id, intact ? 'intact' : 'damaged']);
  terminal.write(await render(listing(items, '', ['time', 'id', 'state'], rows), terminal.format));
  const problems = [...new Set(items.flatMap((item) => item.problems))];
  if (problems.length === 0) return;
  const more =
    problems.length > PROBLEMS_SHOWN_MAX ? [`and ${problems.length - PROBLEMS_SHOWN_MAX} more; see -o json`] : [];
  const headline = `damage in ${items.filter(({ intact }) => !intact).length} of ${counted(items.length, 'backup')}`;
  const lines = [headline, ...problems.slice(0, PROBLEMS_SHOWN_MAX).map(printable), ...more];
  throw new CliError(EXIT.data, lines.join('\n  '), 'make an intact backup with `flotilla backup create --full`');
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
  const { kept, removed, removedChunks, freedBytes } = await pruneBackups(await openRepository(options), {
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
