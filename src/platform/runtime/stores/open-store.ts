/** Opens the directory or the bucket that the settings name. */
import { isBucket, StoreError } from '../../ports/index.ts';
import type { ObjectStore, S3Settings, StoreSettings } from '../../ports/index.ts';
import { isProxyUrl, splitBucket, storeProblem, withDefaults } from '../../store-settings/index.ts';
import type { Environment, OptionName } from '../../store-settings/index.ts';
import { NameResolver } from '../name-resolver.ts';
import { DirectoryStore } from './directory-store.ts';
import { awsCredentials, environmentCredentials } from './s3-credentials.ts';
import { S3Store } from './s3-store.ts';

export interface StoreContext {
  readonly environment: Environment;
  readonly named: OptionName;
  /** Given only by a node, which shares its thread pool between the store and its own disk. */
  readonly node?: { readonly warn: (message: string) => void };
}

const IDLE_TIMEOUT_MS = 30_000;

export function openStore(settings: StoreSettings, context: StoreContext): ObjectStore {
  const problem = storeProblem(settings, context.named, context.environment);
  if (problem !== null) throw new StoreError('misconfigured', problem.message, problem.next);
  if (isBucket(settings.location)) return openBucket(settings, context);
  const isNode = context.node !== undefined;
  return new DirectoryStore(settings.location, { threads: isNode ? 1 : 16, cleansUp: isNode });
}

function openBucket({ location, s3: given }: StoreSettings, context: StoreContext): S3Store {
  const { environment, named, node } = context;
  const s3 = withDefaults(given, environment);
  const { bucket, path } = splitBucket(location);
  const [endpoint, region] = [new URL(s3.endpoint ?? ''), s3.region ?? ''];
  const virtualHost = s3.addressing === 'virtual';
  if (virtualHost) endpoint.hostname = `${bucket}.${endpoint.hostname}`;
  return new S3Store({
    named,
    endpoint,
    region,
    bucket,
    virtualHost,
    prefix: path.map((part) => `${part}/`).join(''),
    proxy: proxyOf(s3, endpoint, context),
    putHeaders: encryptionHeaders(s3),
    credentials:
      s3.credentials === 'aws' ? awsCredentials(region, named) : environmentCredentials(location, environment, named),
    idleTimeoutMs: IDLE_TIMEOUT_MS,
    lookup: node && new NameResolver(node.warn).lookup,
  });
}

function proxyOf({ proxy }: S3Settings, endpoint: URL, { environment, named }: StoreContext): URL | undefined {
  if (proxy !== 'env') return proxy === undefined ? undefined : new URL(proxy);
  const name = endpoint.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const address = environment[name.toLowerCase()] || environment[name];
  if (address !== undefined && isProxyUrl(address)) return new URL(address);
  const next = 'it must be an http or https URL without a path';
  throw new StoreError('misconfigured', `${named('proxy', 'env')} needs ${name}`, next);
}

function encryptionHeaders({
  kmsKeyId,
  sse = kmsKeyId === undefined ? undefined : 'aws:kms',
}: S3Settings): Readonly<Record<string, string>> {
  return {
    ...(sse !== undefined && { 'X-Amz-Server-Side-Encryption': sse }),
    ...(kmsKeyId !== undefined && { 'X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id': kmsKeyId }),
  };
}
