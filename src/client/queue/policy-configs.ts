/** Turns the policy options of the client and the CLI into `queue.*` configs. Throws `TypeError` for a bad value. */
import { flag, integer, invalid, milliseconds, oneOf, text } from '../api/arguments.ts';
import type { Backoff } from '../api/jobs/flow-types.ts';
import type { QueueOptions, SubscribeOptions } from '../api/jobs/queue-types.ts';
import { backoffText, rateConfigs } from './flow-configs.ts';

type Options = Omit<QueueOptions & SubscribeOptions, 'partitions' | 'replicationFactor' | 'config' | 'from'>;
type Conversion = readonly [config: string, convert: (field: string, value: unknown) => string | number | boolean];

function list(field: string, value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw invalid(field, 'an array', value);
  return value;
}

const limit = (field: string, value: unknown): number =>
  value === Infinity ? -1 : integer(field, value, 1, 0x7fff_ffff);

const CONVERSIONS: { readonly [Name in Exclude<keyof Options, 'rateLimit'>]-?: Conversion } = {
  lock: ['queue.lock.ms', milliseconds],
  retry: [
    'queue.retry.schedule',
    (field, value) =>
      list(field, value)
        .map((step) => milliseconds(field, step))
        .join(','),
  ],
  backoff: ['queue.retry.schedule', (_field, value) => backoffText(value as Backoff)],
  maxAttempts: ['queue.delivery.limit', limit],
  maxConcurrency: ['queue.concurrency', limit],
  maxConcurrencyPerKey: ['queue.concurrency.per.key', limit],
  deadLetter: ['queue.dead.letter', (field, value) => oneOf(field, value, ['topic', 'bury', 'drop'])],
  deadLetterTopic: ['queue.dead.letter.topic', text],
  ttl: ['queue.ttl.ms', milliseconds],
  history: ['queue.history', milliseconds],
  orderBy: ['queue.order', (field, value) => oneOf(field, value, ['none', 'key', 'strict'])],
  singleActiveConsumer: ['queue.single.active.consumer', flag],
  keepResults: ['queue.results.ms', milliseconds],
  maxLength: ['queue.max.length', limit],
  dedupeWindow: ['queue.dedupe.window.ms', milliseconds],
  overflow: ['queue.overflow', (field, value) => oneOf(field, value, ['reject', 'drop-head'])],
  tags: [
    'queue.filter.tags',
    (field, value) =>
      list(field, value)
        .map((tag) => text(field, tag))
        .join(' || '),
  ],
  where: ['queue.filter.sql', (field, value) => (value === '' ? '' : text(field, value))],
};

const SHARED = [
  'lock',
  'retry',
  'backoff',
  'maxAttempts',
  'rateLimit',
  'maxConcurrency',
  'maxConcurrencyPerKey',
  'deadLetter',
  'deadLetterTopic',
  'ttl',
  'history',
  'orderBy',
  'singleActiveConsumer',
  'keepResults',
];
export const QUEUE_OPTIONS = [
  ...SHARED,
  'maxLength',
  'overflow',
  'dedupeWindow',
  'partitions',
  'replicationFactor',
  'config',
];
export const SUBSCRIBE_OPTIONS = [...SHARED, 'from', 'tags', 'where'];

export function policyConfigs(options: Options): Record<string, string> {
  const { retry, maxAttempts = Array.isArray(retry) ? retry.length + 1 : undefined } = options;
  const given: Readonly<Record<string, unknown>> = { ...options, maxAttempts };
  if (retry !== undefined && options.backoff !== undefined) throw new TypeError('set only one of retry and backoff');
  const configs = Object.fromEntries(
    Object.entries(CONVERSIONS).flatMap(([field, [config, convert]]) =>
      given[field] === undefined ? [] : [[config, String(convert(field, given[field]))]],
    ),
  );
  return options.rateLimit === undefined ? configs : { ...configs, ...rateConfigs(options.rateLimit) };
}
