/** `flotilla tier list`, `verify` and `restore`: the commands that read the store of tiered storage. */
import { listTiers, restoreTier, verifyTiers } from '../../backup/tier/index.ts';
import type { RecordedTier, TierRestoreOptions, TierRestoreReport, TierSource } from '../../backup/tier/index.ts';
import { NodeCrypto } from '../../platform/runtime/index.ts';
import { apiPath } from '../admin-servers.ts';
import { timeText } from '../backup/open-repository.ts';
import { openStoreAt } from '../backup/open-store.ts';
import type { S3Flags } from '../backup/open-store.ts';
import { damageFound } from '../backup/exit-codes.ts';
import { progressBar } from '../backup/progress.ts';
import { noticeOn, runControls } from '../backup/run-controls.ts';

import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import type { Terminal } from '../open-context.ts';
import { bytesText, counted, facts, listing, printable, render, table } from '../output.ts';
import { configValues } from '../units.ts';

interface StoreFlags extends S3Flags {
  readonly from?: string;
  readonly tier?: string;
  readonly history?: readonly string[];
}

interface RestoreFlags
  extends StoreFlags, Pick<TierRestoreOptions, 'replicationFactor' | 'undelete' | 'salvage' | 'unlinked' | 'dryRun'> {
  readonly as?: string;
  readonly skipUnreadable?: boolean;
  readonly config?: readonly string[];
}

const NOT_RESTORED =
  "records that were not uploaded, groups' offsets, ACLs and schemas; transactions across partitions may be incomplete";

const timeOrNull = (timeMs: number | null): string | null => (timeMs === null ? null : timeText(timeMs));

async function openSource(flags: StoreFlags, controls: Parameters<typeof openStoreAt>[2]): Promise<TierSource> {
  const store = await openStoreAt(flags.from ?? '', flags, controls);
  return {
    store,
    crypto: new NodeCrypto(),
    isInterrupted: controls?.isInterrupted,
    skipsUnreadable: controls?.skipsUnreadable,
  };
}

export async function tierList(terminal: Terminal, flags: StoreFlags): Promise<void> {
  const tiers = await listTiers(await openSource(flags, { notice: noticeOn(terminal), skipsUnreadable: true }));
  const items = tiers.map(({ id, lastUploadMs, ...rest }) => ({
    tier: id,
    ...rest,
    lastUpload: timeOrNull(lastUploadMs),
  }));
  const rows = items.map(({ topic, tier, clusterId, partitions, bytes, lastUpload, deleted }) => [
    topic,
    tier,
    clusterId,
    partitions,
    bytesText(bytes),
    lastUpload,
    deleted ? 'deleted' : 'stored',
  ]);
  const headers = ['topic', 'tier', 'cluster', 'partitions', 'size', 'last upload', 'state'];
  const shown = listing(items, 'no uploads', headers, rows, { drop: ['partitions', 'size'] });
  terminal.write(await render(shown, terminal.format));
}

export async function tierVerify(
  context: CliContext,
  topic: string | undefined,
  flags: StoreFlags & { readonly cluster: boolean },
): Promise<void> {
  const notice = noticeOn(context);
  const source = await openSource(flags, { notice, skipsUnreadable: true });
  const recorded = flags.cluster
    ? ((await context.access.api('GET', apiPath(['cluster', 'tiers']))) as { readonly tiers: readonly RecordedTier[] })
    : undefined;
  const bar = progressBar(context);
  const options = {
    ...source,
    topic,
    tierId: flags.tier,
    histories: flags.history,
    recorded: recorded?.tiers,
    onProgress: bar.update,
  };
  const { tiers, problems } = await verifyTiers(options).finally(bar.clear);
  for (const text of tiers.flatMap(({ warnings }) => warnings)) notice(`warning: ${text}`);
  const items = tiers.map(({ id, ...rest }) => ({ tier: id, ...rest }));
  const rows = items.map((each) => [each.topic, each.tier, bytesText(each.bytes), each.state]);
  await show(context, listing(items, 'no uploads', ['topic', 'tier', 'read', 'state'], rows));
  const damaged = tiers.filter(({ state }) => state === 'damaged' || state === 'unreadable');
  const forks = tiers.flatMap((each) => each.forks);
  if (damaged.length + problems.length + forks.length === 0) return;
  if (damaged.length + problems.length === 0)
    throw damageFound(
      'the cluster was rolled back, or a copy of it has uploaded',
      forks,
      'choose a side with --history; to end the fork, remove the keys that `-o json` lists for the other history',
    );
  if (problems.length === 0 && damaged.every(({ state }) => state === 'unreadable'))
    throw damageFound(
      `unreadable objects in ${damaged.length} of ${counted(tiers.length, 'tier')}`,
      [...damaged.flatMap((each) => each.problems), ...forks],
      'they may be intact: make them readable, and verify again',
    );
  throw damageFound(
    damaged.length === 0 ? 'damage in the store' : `damage in ${damaged.length} of ${counted(tiers.length, 'tier')}`,
    [...problems, ...damaged.flatMap((each) => each.problems), ...forks],
    "put back copies of the objects, for example from the bucket's versions; without the cluster, restore with --salvage",
  );
}

export async function tierRestore(context: CliContext, topic: string, flags: RestoreFlags): Promise<void> {
  const { replicationFactor, undelete, salvage, unlinked, dryRun = false } = flags;
  const { skipUnreadable: skipsUnreadable = false } = flags;
  if (skipsUnreadable && salvage !== true) throw new CliError(EXIT.usage, '--skip-unreadable needs --salvage');
  if (unlinked !== undefined && salvage !== true) throw new CliError(EXIT.usage, '--unlinked needs --salvage');
  const configs = new Map(Object.entries(configValues(flags.config ?? [], '--config')));
  const [controls, bar] = [runControls(context), progressBar(context)];
  const report = await restoreTier({
    ...(await openSource(flags, { ...controls, skipsUnreadable })),
    client: context.access.kafka,
    topic,
    tierId: flags.tier,
    histories: flags.history,
    renameTo: flags.as,
    replicationFactor,
    configs,
    undelete,
    salvage,
    unlinked,
    dryRun,
    onWarning: (text) => controls.notice(`warning: ${text}`),
    onProgress: bar.update,
  }).finally(bar.clear);
  const partitions = report.partitions.map(({ lastUploadMs, ...rest }) => ({
    ...rest,
    lastUpload: timeOrNull(lastUploadMs),
  }));
  const value = { ...report, partitions, notRestored: NOT_RESTORED, dryRun };
  await show(context, { value, items: partitions, table: () => describe(report, dryRun) });
}

function describe({ topic, tier, partitions, losses }: TierRestoreReport, dryRun: boolean): string {
  const rows = partitions.map(({ partition, start, end, bytes, lastUploadMs }) => [
    partition,
    start,
    end,
    bytesText(bytes),
    timeOrNull(lastUploadMs),
  ]);
  const lost = losses.length === 0 ? '' : `, with losses in ${counted(losses.length, 'partition')}`;
  return [
    table(['partition', 'start', 'end', 'size', 'last upload'], rows),
    `${dryRun ? 'dry run: would restore' : 'restored'} ${printable(topic)} from tier ${printable(tier)}${lost}`,
    facts([['not restored:', NOT_RESTORED]]),
  ].join('\n');
}
