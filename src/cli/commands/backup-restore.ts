/** `flotilla backup restore`: restores a whole backup, or some of its topics. `abort-restore` abandons one. */
import { withRestoreLock } from '../../backup/index.ts';
import { abortRestore, restoreBackup } from '../../backup/restore/index.ts';
import type { RestoreReport } from '../../backup/restore/index.ts';
import { NodeCrypto } from '../../platform/runtime/index.ts';
import { openRepository, selectBackup, timeText } from '../backup/open-repository.ts';
import type { RepositoryFlags } from '../backup/open-repository.ts';
import { progressBar } from '../backup/progress.ts';
import { runControls } from '../backup/run-controls.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { keyValuePairs } from '../option-values.ts';
import { bytesText, counted, printable, table } from '../output.ts';

export interface RestoreFlags extends RepositoryFlags {
  readonly at?: string;
  readonly topics?: readonly string[];
  readonly as?: string;
  readonly replicationFactor?: number;
  readonly config?: readonly string[];
  readonly dryRun?: boolean;
}

export async function restoreCommand(context: CliContext, flags: RestoreFlags): Promise<void> {
  const { replicationFactor, dryRun = false } = flags;
  const topics = flags.topics?.flatMap((list) => list.split(',')).map((name) => name.trim());
  if (topics?.includes('')) throw new CliError(EXIT.usage, '--topics has an empty name');
  if (flags.as !== undefined && topics?.length !== 1)
    throw new CliError(EXIT.usage, '--as needs --topics with one topic');
  const configs = new Map(keyValuePairs(flags.config ?? [], '--config'));
  const repository = await openRepository(flags);
  const bar = progressBar(context);
  const client = context.access.kafka;
  const ports = { clock: client.ports.clock, crypto: new NodeCrypto(), ...runControls(context) };
  const restore = async (): Promise<RestoreReport> =>
    restoreBackup({
      client,
      repository,
      manifest: await repository.manifest(await selectBackup(repository, flags.at)),
      crypto: ports.crypto,
      topics,
      renameTo: flags.as,
      replicationFactor,
      configs,
      dryRun,
      isInterrupted: ports.isInterrupted,
      onProgress: bar.update,
    }).finally(bar.clear);
  const report = await (dryRun ? restore() : withRestoreLock({ ...ports, store: repository.store }, restore));
  const { timeMs, ...rest } = report;
  await show(context, {
    value: { ...rest, time: timeText(timeMs), dryRun },
    items: report.topics,
    table: () => describe(report, dryRun),
  });
  for (const warning of report.warnings) context.note(`warning: ${printable(warning)}`);
}

export async function abortRestoreCommand(context: CliContext, name: string | undefined): Promise<void> {
  const value = await abortRestore(context.access.kafka, name);
  const summary = `aborted restore ${printable(value.restore)}: deleted ${counted(value.topics.length, 'topic')}`;
  await show(context, { value, table: () => summary });
}

function describe({ topics, groups, timeMs }: RestoreReport, dryRun: boolean): string {
  const rows = topics.map((each) => [each.name, each.partitions, each.replicationFactor, bytesText(each.bytes)]);
  const what = `${counted(topics.length, 'topic')} and ${counted(groups, 'group')} as of ${timeText(timeMs)}`;
  const summary = `${dryRun ? 'dry run: would restore' : 'restored'} ${what}`;
  return rows.length === 0 ? summary : `${table(['topic', 'partitions', 'replicas', 'size'], rows)}\n${summary}`;
}
