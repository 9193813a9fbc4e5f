/** Checks an s3:// location and the `--s3-` options, and opens the store. */
import { isIP } from 'node:net';
import type { BackupStore } from '../../backup/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { awsCredentials, environmentCredentials } from './s3-credentials.ts';
import { S3Store } from './s3-store.ts';
import type { StoreControls } from './s3-store.ts';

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

export type Environment = Readonly<Record<string, string | undefined>>;

const IDLE_TIMEOUT_MS = 30_000;
const RETRY_FOR_SECONDS = 600;

export function s3StoreAt(
  location: string,
  flags: S3Flags,
  environment: Environment,
  controls: StoreControls,
): BackupStore {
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
  const virtualHost = flags.s3Addressing === 'virtual';
  if (
    virtualHost &&
    (isIP(endpoint.hostname) !== 0 ||
      endpoint.hostname.startsWith('[') ||
      !/^[a-z\d][a-z\d.-]{1,61}[a-z\d]$/.test(bucket))
  )
    throw new CliError(
      EXIT.usage,
      '--s3-addressing virtual needs an endpoint with a host name, and a bucket name that is valid in DNS',
    );
  if (virtualHost) endpoint.hostname = `${bucket}.${endpoint.hostname}`;
  return new S3Store({
    ...controls,
    endpoint,
    region,
    bucket,
    virtualHost,
    prefix: path.map((part) => `${part}/`).join(''),
    proxy: proxyOf(flags, endpoint, environment),
    putHeaders: encryptionHeaders(flags),
    credentials: flags.s3Credentials === 'aws' ? awsCredentials(region) : environmentCredentials(location, variable),
    idleTimeoutMs: IDLE_TIMEOUT_MS,
    retryForMs: 1000 * (flags.s3RetryFor ?? RETRY_FOR_SECONDS),
    now: () => performance.now(),
    sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  });
}

/** No message shows the URL, which may hold a password. */
function proxyOf({ s3Proxy }: S3Flags, endpoint: URL, environment: Environment): URL | undefined {
  if (s3Proxy === undefined) return undefined;
  const name = endpoint.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const address = s3Proxy === 'env' ? environment[name.toLowerCase()] || environment[name] : s3Proxy;
  if (address === undefined) throw new CliError(EXIT.config, `--s3-proxy env needs ${name}`);
  if (/^https?:\/\/[^/]+\/?$/i.test(address) && URL.canParse(address)) return new URL(address);
  throw new CliError(
    EXIT.usage,
    'the proxy must be an http or https URL without a path',
    'for example http://proxy.example.com:3128',
  );
}

function encryptionHeaders({
  s3SseKmsKeyId: key,
  s3Sse = key === undefined ? undefined : 'aws:kms',
}: S3Flags): Readonly<Record<string, string>> {
  if (key !== undefined && s3Sse === 'AES256')
    throw new CliError(EXIT.usage, '--s3-sse AES256 takes no --s3-sse-kms-key-id');
  if (key !== undefined && !/^[!-~]{1,2048}$/.test(key))
    throw new CliError(
      EXIT.usage,
      '--s3-sse-kms-key-id takes the id, alias or ARN of a key, of at most 2,048 characters',
    );
  return {
    ...(s3Sse !== undefined && { 'X-Amz-Server-Side-Encryption': s3Sse }),
    ...(key !== undefined && { 'X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id': key }),
  };
}
