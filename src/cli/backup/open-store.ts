/** Opens the store that a command's location and `--s3-` options name. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { isBucket, StoreError } from '../../platform/ports/index.ts';
import type { ObjectStore, S3Settings } from '../../platform/ports/index.ts';
import { absolutePath } from '../../platform/runtime/index.ts';
import type * as Stores from '../../platform/runtime/stores/index.ts';
import { storeProblem } from '../../platform/store-settings/index.ts';
import type { Environment, OptionName } from '../../platform/store-settings/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { RetryingStore } from './retrying-store.ts';
import type { StoreControls } from './retrying-store.ts';

export interface S3Flags {
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
  readonly s3Addressing?: string;
  readonly s3Credentials?: string;
  readonly s3Sse?: string;
  readonly s3SseKmsKeyId?: string;
  readonly s3Proxy?: string;
  /** Seconds. */
  readonly s3RetryFor?: number;
}

const RETRY_FOR_SECONDS = 600;

const loadStores = (): Promise<typeof Stores> => import('../../platform/runtime/stores/index.ts');

export const flagName: OptionName = (option, value) => {
  if (option === 'location') return 'the location';
  return `--s3-${option === 'kmsKeyId' ? 'sse-kms-key-id' : option}${value === undefined ? '' : ` ${value}`}`;
};

function s3Settings(flags: S3Flags): S3Settings {
  return {
    endpoint: flags.s3Endpoint,
    region: flags.s3Region,
    addressing: flags.s3Addressing,
    credentials: flags.s3Credentials,
    sse: flags.s3Sse,
    kmsKeyId: flags.s3SseKmsKeyId,
    proxy: flags.s3Proxy,
  };
}

/** Its calls are retried, and fail with `StoreError`s. */
export async function openStoreAt(
  location: string,
  flags: S3Flags,
  controls: StoreControls = {},
  environment: Environment = process.env,
): Promise<ObjectStore> {
  if (!isBucket(location) && (location === '' || /^([a-z][a-z\d+.-]*:\/\/|s3:)/i.test(location)))
    throw new CliError(EXIT.usage, 'the location must be a directory or s3://BUCKET/PREFIX');
  if (!isBucket(location) && Object.keys(flags).some((name) => name.startsWith('s3')))
    throw new CliError(EXIT.usage, `the --s3 options need an s3:// location, but ${location} is a directory`);
  const settings = { location: isBucket(location) ? location : absolutePath(location), s3: s3Settings(flags) };
  const problem = storeProblem(settings, flagName, environment);
  if (problem !== null) throw new CliError(EXIT.usage, problem.message, problem.next);
  const store = (await loadStores()).openStore(settings, { environment, named: flagName });
  const retryForMs = 1000 * (flags.s3RetryFor ?? RETRY_FOR_SECONDS);
  return new RetryingStore(store, { ...controls, retryForMs, now: () => performance.now(), sleep });
}

/** A repository's directory is created by its first write, and is empty until then. */
export function createdOnWrite(store: ObjectStore): ObjectStore {
  const { location } = store;
  if (isBucket(location) || existsSync(location)) return store;
  let created: Promise<void> | null = null;
  const create = async (): Promise<void> =>
    (await loadStores()).createDirectory(location).catch((cause: Error) => {
      const next = 'check the path, its permissions and the free space';
      throw new StoreError('failed', `cannot create ${location}: ${cause.message}`, next, { cause });
    });
  const isAbsent = (): boolean => !existsSync(location);
  return {
    location,
    get: (key, call) =>
      isAbsent() ? Promise.reject(new StoreError('missing', `${location} does not exist`)) : store.get(key, call),
    put: (key, bytes, call) => (created ??= create()).then(() => store.put(key, bytes, call)),
    list: (folder, call) =>
      isAbsent() ? Promise.resolve({ objects: [], folders: [], next: null }) : store.list(folder, call),
    delete: (key, call) => (isAbsent() ? Promise.resolve() : store.delete(key, call)),
  };
}
