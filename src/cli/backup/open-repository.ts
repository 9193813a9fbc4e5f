/** Turns the location, key and S3 options of a backup command into a repository, and `--at` into one of its backups. */
import { backupTime, BackupError, BackupStore, Repository } from '../../backup/index.ts';
import type { RepositoryOptions } from '../../backup/index.ts';
import { NodeCrypto } from '../../platform/runtime/index.ts';
import type { Environment } from '../../platform/store-settings/index.ts';
import { readKeyFile } from './encryption.ts';
import { createdOnWrite, openStoreAt } from './open-store.ts';
import type { S3Flags } from './open-store.ts';
import type { StoreControls } from './retrying-store.ts';

export interface RepositoryFlags extends S3Flags {
  readonly to?: string;
  readonly from?: string;
  readonly keyFile?: string;
}

export async function repositoryPorts(
  flags: RepositoryFlags,
  environment: Environment = process.env,
  controls: StoreControls = {},
): Promise<RepositoryOptions> {
  const store = await openStoreAt(flags.to ?? flags.from ?? '', flags, controls, environment);
  return {
    store: new BackupStore(createdOnWrite(store)),
    crypto: new NodeCrypto(),
    encryption: flags.keyFile === undefined ? null : await readKeyFile(flags.keyFile),
  };
}

export async function openRepository(flags: RepositoryFlags, controls?: StoreControls): Promise<Repository> {
  return Repository.open(await repositoryPorts(flags, process.env, controls));
}

export const timeText = (timeMs: number): string => new Date(timeMs).toISOString();

/** The id of the newest backup, or of the one that `at` names by its id or time. The milliseconds may be omitted. */
export async function selectBackup(
  repository: Repository,
  at: string | undefined,
  alsoIds: readonly string[] = [],
): Promise<string> {
  const ids = [...new Set([...(await repository.ids()), ...alsoIds])].sort();
  const newest = ids.at(-1);
  if (newest === undefined) throw new BackupError('missing', `${repository.store.location} has no complete backup`);
  if (at === undefined) return newest;
  if (ids.includes(at)) return at;
  const [, fraction] = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,3})?(?:Z|[+-]\d\d:\d\d)$/.exec(at) ?? [null, null];
  const time = fraction === null ? Number.NaN : Date.parse(at);
  if (Number.isNaN(time))
    throw new BackupError(
      'missing',
      `--at: "${at}" is not the time or id of a backup`,
      'copy one from `flotilla backup list`',
    );
  const [match, ...others] = ids.filter(
    (id) => backupTime(id) >= time && backupTime(id) < time + (fraction === undefined ? 1000 : 1),
  );
  if (match !== undefined && others.length === 0) return match;
  if (match !== undefined)
    throw new BackupError(
      'refused',
      `several backups were taken at ${at}`,
      `pass an id: ${[match, ...others].join(', ')}`,
    );
  const nearest = [ids.findLast((id) => backupTime(id) < time), ids.find((id) => backupTime(id) > time)];
  const times = nearest.flatMap((id) => (id === undefined ? [] : timeText(backupTime(id))));
  throw new BackupError(
    'missing',
    `no backup was taken at ${at}`,
    `only the time of a backup can be restored; nearest: ${times.join(' and ')}`,
  );
}
