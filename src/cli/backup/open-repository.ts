/** Turns the location, key and S3 options of a backup command into a repository, and `--at` into one of its backups. */
import { backupTime, BackupError, Repository } from '../../backup/index.ts';
import type { BackupStore, RepositoryOptions } from '../../backup/index.ts';
import { absolutePath, NodeCrypto } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { DirectoryStore } from './directory-store.ts';
import { readKeyFile } from './encryption.ts';
import { S3Store } from './s3-store.ts';

export interface RepositoryFlags {
  readonly to?: string;
  readonly from?: string;
  readonly keyFile?: string;
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

const S3_IDLE_TIMEOUT_MS = 30_000;

export async function repositoryPorts(
  flags: RepositoryFlags,
  environment: Environment = process.env,
): Promise<RepositoryOptions> {
  const store = storeAt(flags.to ?? flags.from ?? '', flags, environment);
  return {
    store,
    crypto: new NodeCrypto(),
    encryption: flags.keyFile === undefined ? null : await readKeyFile(flags.keyFile),
  };
}

export async function openRepository(flags: RepositoryFlags): Promise<Repository> {
  return Repository.open(await repositoryPorts(flags));
}

function storeAt(location: string, flags: RepositoryFlags, environment: Environment): BackupStore {
  if (location.startsWith('s3://')) return s3StoreAt(location, flags, environment);
  if (location === '' || /^([a-z][a-z\d+.-]*:\/\/|s3:)/i.test(location))
    throw new CliError(EXIT.usage, 'the location must be a directory or s3://BUCKET/PREFIX');
  if (flags.s3Endpoint !== undefined || flags.s3Region !== undefined)
    throw new CliError(
      EXIT.usage,
      `--s3-endpoint and --s3-region need an s3:// location, but ${location} is a directory`,
    );
  return new DirectoryStore(absolutePath(location));
}

function s3StoreAt(location: string, flags: RepositoryFlags, environment: Environment): BackupStore {
  const variable = (name: string): string | undefined => environment[name] || undefined;
  const [bucket = '', ...path] = location.slice('s3://'.length).replace(/\/$/, '').split('/');
  if (
    !/^[a-z\d][\w.-]{1,254}$/i.test(bucket) ||
    path.some((part) => /^\.{0,2}$|\p{Cc}/u.test(part)) ||
    Buffer.byteLength(location) > 900
  )
    throw new CliError(
      EXIT.usage,
      'the location must be s3://BUCKET/PREFIX, of at most 900 bytes and without empty, . or .. parts',
    );
  const address = flags.s3Endpoint ?? variable('AWS_ENDPOINT_URL_S3') ?? variable('AWS_ENDPOINT_URL');
  const example = 'for example --s3-endpoint https://s3.eu-west-1.amazonaws.com';
  if (address === undefined)
    throw new CliError(EXIT.usage, `${location} needs --s3-endpoint or AWS_ENDPOINT_URL`, example);
  const endpoint = URL.canParse(address) ? new URL(address) : null;
  if (endpoint === null || !/^https?:$/.test(endpoint.protocol) || endpoint.href !== `${endpoint.origin}/`)
    throw new CliError(
      EXIT.usage,
      'the S3 endpoint must be an http or https URL without a path or credentials',
      example,
    );
  const regionInHost = /^s3\.(?:dualstack\.)?([a-z\d-]+)\.amazonaws\.com/.exec(endpoint.hostname)?.[1];
  const region = flags.s3Region ?? regionInHost ?? variable('AWS_REGION') ?? 'us-east-1';
  if (!/^[\w-]{1,64}$/.test(region)) throw new CliError(EXIT.usage, `"${region}" is not an S3 region`);
  const [accessKeyId, secretAccessKey, sessionToken] = [
    'AWS_ACCESS_KEY_ID',
    'AWS_SECRET_ACCESS_KEY',
    'AWS_SESSION_TOKEN',
  ].map((name) => variable(name)?.trim());
  if (!accessKeyId || !secretAccessKey)
    throw new CliError(EXIT.config, `${location} needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`);
  return new S3Store({
    endpoint,
    region,
    bucket,
    prefix: path.map((part) => `${part}/`).join(''),
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) },
    idleTimeoutMs: S3_IDLE_TIMEOUT_MS,
    sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  });
}

export const timeText = (timeMs: number): string => new Date(timeMs).toISOString();

/** The id of the newest backup, or of the one that `at` names by its id or time. The milliseconds may be omitted. */
export async function selectBackup(repository: Repository, at: string | undefined): Promise<string> {
  const ids = await repository.ids();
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
