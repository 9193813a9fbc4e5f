/** A stream is a declared queue whose topic is a plain one. This file says what its arguments and policy mean, and which are valid. */
import type { RoutingTable } from './table.ts';
import type { Arguments, ArgumentValue, DeclaredQueue } from './types.ts';

const SEGMENT_BYTES = { min: 1 << 20, default: 500_000_000, max: 2 ** 31 - 1 };
const DAY_MS = 86_400_000;
const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  D: DAY_MS,
  M: 30 * DAY_MS,
  Y: 365 * DAY_MS,
};

/** A redeclaration must also repeat these. */
export const STREAM_ARGUMENTS: readonly string[] = [
  'x-max-age',
  'x-stream-max-segment-size-bytes',
  'x-stream-filter-size-bytes',
];

/** RabbitMQ refuses these on a stream. */
const QUEUE_ONLY_ARGUMENTS: readonly string[] = [
  'x-expires',
  'x-message-ttl',
  'x-dead-letter-exchange',
  'x-dead-letter-routing-key',
  'x-dead-letter-strategy',
  'x-max-length',
  'x-max-priority',
  'x-overflow',
  'x-single-active-consumer',
  'x-delivery-limit',
  'x-consumer-timeout',
];

export const isStream = (given: Arguments): boolean => given['x-queue-type'] === 'stream';

export function isStreamTopic(table: RoutingTable, topic: string): boolean {
  const queue = table.queues.get(topic);
  return queue !== undefined && isStream(queue.arguments);
}

/** Parses RabbitMQ's intervals, such as `7D`. Null if it is malformed. */
export function intervalMs(value: ArgumentValue | undefined): number | null {
  const [, amount, unit = ''] = (typeof value === 'string' && /^(\d+)([smhDMY])$/.exec(value)) || [];
  const milliseconds = Number(amount) * (UNIT_MS[unit] ?? NaN);
  return Number.isSafeInteger(milliseconds) ? milliseconds : null;
}

export function invalidStream(queue: DeclaredQueue, owner: string): string | null {
  const { name, durable, autoDelete, home, arguments: given, configs } = queue;
  if (configs['queue.mode'] !== undefined) return `${owner} is a stream, which cannot have queue.mode`;
  const properties = { 'auto-delete': autoDelete, 'exclusive-owner': home !== null, 'non-durable': !durable };
  const [property] = Object.entries(properties).find(([, isSet]) => isSet) ?? [];
  if (property !== undefined) return `invalid property '${property}' for ${owner}`;
  if (name.startsWith('amq.gen-')) return 'a stream cannot be server-named';
  const key = QUEUE_ONLY_ARGUMENTS.find((each) => given[each] !== undefined);
  return key === undefined ? null : `invalid arg '${key}' for ${owner}: a stream does not support it`;
}

function limitConfigs(valueOf: (key: string) => ArgumentValue | undefined): Readonly<Record<string, string>> {
  const segmentBytes = valueOf('stream-max-segment-size-bytes');
  const configs = {
    'retention.ms': intervalMs(valueOf('max-age')),
    'retention.bytes': valueOf('max-length-bytes'),
    'segment.bytes': typeof segmentBytes === 'number' ? heldSegmentBytes(segmentBytes) : null,
  };
  return Object.fromEntries(
    Object.entries(configs).flatMap(([key, value]) => (typeof value === 'number' ? [[key, String(value)]] : [])),
  );
}

/** An export has the configs that an operator changed, so they win over the arguments. The policy wins over both. */
export function streamConfigs(queue: DeclaredQueue, definition: Arguments): Readonly<Record<string, string>> {
  return {
    ...DEFAULT_CONFIGS,
    ...limitConfigs((key) => queue.arguments[`x-${key}`]),
    ...queue.configs,
    ...limitConfigs((key) => definition[key]),
  };
}

/** Without a limit, nothing is deleted, whatever the cluster's defaults are. */
const DEFAULT_CONFIGS: Readonly<Record<string, string>> = {
  'cleanup.policy': 'delete',
  'message.timestamp.type': 'LogAppendTime',
  'retention.bytes': '-1',
  'retention.ms': '-1',
  'segment.bytes': String(SEGMENT_BYTES.default),
};

const heldSegmentBytes = (bytes: number): number => Math.min(Math.max(bytes, SEGMENT_BYTES.min), SEGMENT_BYTES.max);

/** What happens instead, if a stream does not honour this argument or policy key as given. Undefined for other keys than its own. */
export function streamEffect(key: string, value: ArgumentValue | undefined): string | null | undefined {
  if (key === 'stream-filter-size-bytes') return 'filters are exact, and need no Bloom filter';
  if (key === 'max-age' || key === 'max-length-bytes') return null;
  if (key !== 'stream-max-segment-size-bytes') return undefined;
  const held = heldSegmentBytes(Number(value));
  return held === value ? null : `segments have ${held} bytes`;
}
