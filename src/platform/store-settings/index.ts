/** Checks a store's location and S3 options, for a node and for the CLI. No message repeats a URL, which may hold a password. */
import { Buffer } from 'node:buffer';
import { isBucket } from '../ports/index.ts';
import type { S3Settings, StoreSettings } from '../ports/index.ts';

/** How the user writes an option, with a value if one is given: as a flag, or as a node setting. */
export type OptionName = (option: keyof S3Settings | 'location', value?: string) => string;
export type Environment = Readonly<Record<string, string | undefined>>;

export interface SettingsProblem {
  readonly message: string;
  readonly next?: string;
}

export const S3_SETTING_KEYS = {
  endpoint: 'remote.storage.s3.endpoint',
  region: 'remote.storage.s3.region',
  addressing: 'remote.storage.s3.addressing',
  credentials: 'remote.storage.s3.credentials',
  sse: 'remote.storage.s3.sse',
  kmsKeyId: 'remote.storage.s3.kms.key.id',
  proxy: 'remote.storage.s3.proxy',
} as const satisfies Record<keyof S3Settings, string>;

export const settingName: OptionName = (option, value) =>
  (option === 'location' ? 'remote.storage.location' : S3_SETTING_KEYS[option]) +
  (value === undefined ? '' : `=${value}`);

const EXAMPLE_ENDPOINT = 'https://s3.eu-west-1.amazonaws.com';

export function splitBucket(location: string): { readonly bucket: string; readonly path: readonly string[] } {
  const [bucket = '', ...path] = location.slice('s3://'.length).replace(/\/$/, '').split('/');
  return { bucket, path };
}

export const isProxyUrl = (text: string): boolean => /^https?:\/\/[^/]+\/?$/i.test(text) && URL.canParse(text);

/** Fills in the endpoint and the region. */
export function withDefaults(s3: S3Settings, environment: Environment): S3Settings {
  const endpoint = s3.endpoint ?? (environment['AWS_ENDPOINT_URL_S3'] || environment['AWS_ENDPOINT_URL'] || undefined);
  const host = endpoint !== undefined && URL.canParse(endpoint) ? new URL(endpoint).hostname : '';
  const regionInHost = /^s3\.(?:dualstack\.)?([a-z\d-]+)\.amazonaws\.com/.exec(host)?.[1];
  return { ...s3, endpoint, region: s3.region ?? regionInHost ?? (environment['AWS_REGION'] || 'us-east-1') };
}

/** Without an environment, only the given values are checked. */
export function storeProblem(
  { location, s3: given }: StoreSettings,
  named: OptionName,
  environment?: Environment,
): SettingsProblem | null {
  if (!isBucket(location))
    return /^([/\\]|[a-z]:[/\\])/i.test(location)
      ? null
      : { message: `${named('location')} must be an absolute path or s3://BUCKET/PREFIX` };
  const { bucket, path } = splitBucket(location);
  if (
    !/^[a-z\d][\w.-]{1,254}$/i.test(bucket) ||
    path.some((part) => /^\.{0,2}$|\p{Cc}/u.test(part)) ||
    Buffer.byteLength(location) > 900
  )
    return {
      message: `${named('location')} must be s3://BUCKET/PREFIX, of at most 900 bytes and without empty, . or .. parts`,
    };
  const s3 = environment === undefined ? given : withDefaults(given, environment);
  if (s3.endpoint === undefined && environment !== undefined)
    return {
      message: `${location} needs ${named('endpoint')} or AWS_ENDPOINT_URL`,
      next: `for example ${named('endpoint', EXAMPLE_ENDPOINT)}`,
    };
  return endpointProblem(s3, bucket, named) ?? optionsProblem(s3, named);
}

function endpointProblem(
  { endpoint, addressing }: S3Settings,
  bucket: string,
  named: OptionName,
): SettingsProblem | null {
  if (endpoint === undefined) return null;
  const url = URL.canParse(endpoint) ? new URL(endpoint) : null;
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`)
    return {
      message: 'the S3 endpoint must be an http or https URL without a path or credentials',
      next: `for example ${named('endpoint', EXAMPLE_ENDPOINT)}`,
    };
  const isAddress = /^(\[|[\d.]+$)/.test(url.hostname);
  if (addressing !== 'virtual' || (!isAddress && /^[a-z\d][a-z\d.-]{1,61}[a-z\d]$/.test(bucket))) return null;
  return {
    message: `${named('addressing', 'virtual')} needs an endpoint with a host name, and a bucket name that is valid in DNS`,
  };
}

function optionsProblem({ region, sse, kmsKeyId, proxy }: S3Settings, named: OptionName): SettingsProblem | null {
  if (region !== undefined && !/^[\w-]{1,64}$/.test(region)) return { message: `"${region}" is not an S3 region` };
  if (kmsKeyId !== undefined && sse === 'AES256')
    return { message: `${named('sse', 'AES256')} takes no ${named('kmsKeyId')}` };
  if (kmsKeyId !== undefined && !/^[!-~]{1,2048}$/.test(kmsKeyId))
    return { message: `${named('kmsKeyId')} takes the id, alias or ARN of a key, of at most 2,048 characters` };
  if (proxy === undefined || proxy === 'env' || isProxyUrl(proxy)) return null;
  return {
    message: 'the proxy must be an http or https URL without a path',
    next: `for example ${named('proxy', 'http://proxy.example.com:3128')}`,
  };
}
