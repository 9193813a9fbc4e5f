/**
 * The record headers that control delivery, and their limits. All values are UTF-8 text, so any Kafka producer can set them.
 * They are read only on queues and on topics that opt in.
 */
export const HEADER_PREFIX = 'flotilla-';

export const HEADERS = {
  /** Milliseconds since 1970, or ISO 8601 with a time zone. */
  deliverAt: 'flotilla-deliver-at',
  /** A duration: milliseconds, or text such as `1h30m`. Counts from the append. */
  delay: 'flotilla-delay',
  /** 1 to 18 selects from {@link DELAY_LEVELS_MS}; 0 means no delay. */
  delayLevel: 'flotilla-delay-level',
  /** 0 is the most urgent. */
  priority: 'flotilla-priority',
  /** A duration. Counts from the append. */
  ttl: 'flotilla-ttl',
  /** A duration: how long a consumer may hold the message without renewing its lock. */
  lock: 'flotilla-lock',
  tag: 'flotilla-tag',
  /** Default: the record key. */
  orderKey: 'flotilla-order-key',
  /** Lookup keys, separated by spaces. The record key is always one. */
  keys: 'flotilla-keys',
  /** Deliveries before it is dead-lettered, instead of the queue's limit. */
  attempts: 'flotilla-attempts',
  /** The delays between its attempts (backoff.ts), instead of the queue's schedule. */
  backoff: 'flotilla-backoff',
  /** Later messages with this id are dropped for a time. */
  dedupeId: 'flotilla-dedupe-id',
  /** A duration. Counts from the append. */
  dedupeWindow: 'flotilla-dedupe-window',
  /** A duration: a delay, during which a later message with the same id replaces this one. */
  debounce: 'flotilla-debounce',
  /** The sender's own id. Later messages with it are dropped while this one is unfinished. */
  jobId: 'flotilla-job-id',

  // The broker sets the rest.
  /** On a redriven or replayed job: it takes this id again if that is free, and is delivered either way. */
  resumedJobId: 'flotilla-resumed-job-id',
  /** Where a forwarded message came from. */
  originTopic: 'flotilla-origin-topic',
  originPartition: 'flotilla-origin-partition',
  originOffset: 'flotilla-origin-offset',
  originGroup: 'flotilla-origin-group',
  deadLetterReason: 'flotilla-dead-letter-reason',
  deadLetterAttempts: 'flotilla-dead-letter-attempts',
  /** The last error on one line, and those of the last attempts as a JSON list. */
  deadLetterError: 'x-flotilla-error',
  deadLetterErrors: 'x-flotilla-errors',
  /** On a redriven message: every other group skips it. */
  onlyGroup: 'flotilla-only-group',
  /** The topics that a message has left since a consumer last failed it, separated by spaces. Detects cycles. */
  forwardPath: 'flotilla-forward-path',
  /** On the first record of a forwarded batch: its source and sequence. */
  forwardId: 'flotilla-forward-id',
  /** On a half message: `topic` or `topic:partition`, then the topic's instance. */
  halfTarget: 'flotilla-half-target',
  /** On a half message: the random part of its id. */
  halfNonce: 'flotilla-half-nonce',
  /** On a run of a schedule: its name, and when the run was due in milliseconds since 1970. */
  schedule: 'flotilla-schedule',
  scheduledAt: 'flotilla-scheduled-at',
} as const;

const SECOND = 1000;
const MINUTE = 60 * SECOND;

/** RocketMQ's delay levels 1 to 18. */
export const DELAY_LEVELS_MS: readonly number[] = [
  ...[1, 5, 10, 30].map((seconds) => seconds * SECOND),
  ...[1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 20, 30, 60, 120].map((minutes) => minutes * MINUTE),
];

/** Leaves room on both sides. beanstalkd calls everything below it urgent. */
export const DEFAULT_PRIORITY = 1024;

/** Where a forwarded message came from, and why. */
export const HISTORY_HEADERS: readonly string[] = [
  HEADERS.originTopic,
  HEADERS.originPartition,
  HEADERS.originOffset,
  HEADERS.originGroup,
  HEADERS.deadLetterReason,
  HEADERS.deadLetterAttempts,
  HEADERS.deadLetterError,
  HEADERS.deadLetterErrors,
];

/** The publisher, as AMQP's `user_id` names it. */
export const USER_ID_HEADER = 'amqp-user-id';
/** How a message reached its queue. Adapters do not show these headers to their clients. */
export const ROUTING_HEADER_PREFIX = 'routing.';

/** Kafka's admin tools write internal topics under this client id. With `alter` on the cluster, it may also write asserted headers. */
export const ADMIN_CLIENT_ID = '__admin_client';

const ASSERTED = new Set([
  USER_ID_HEADER,
  HEADERS.onlyGroup,
  HEADERS.forwardPath,
  HEADERS.forwardId,
  HEADERS.schedule,
  HEADERS.scheduledAt,
  ...HISTORY_HEADERS,
]);

/** Whether only the broker may write this header. */
export const isAsserted = ({ key }: { readonly key: string }): boolean =>
  ASSERTED.has(key) || key.startsWith(ROUTING_HEADER_PREFIX);

/** Returns its input if there is nothing to drop. */
export function withoutAsserted<Header extends { readonly key: string }>(
  headers: readonly Header[],
): readonly Header[] {
  return headers.some(isAsserted) ? headers.filter((header) => !isAsserted(header)) : headers;
}

export const HEADER_LIMITS = {
  /** Of a delay, a TTL and a lock. */
  durationDays: 3650,
  priority: 2 ** 32 - 1,
  attempts: 1_000_000,
  tagBytes: 128,
  /** Of an ordering key, a deduplication id, a job id and each lookup key. */
  keyBytes: 256,
  lookupKeys: 16,
} as const;

export const DURATION_MAX_MS = HEADER_LIMITS.durationDays * 24 * 60 * MINUTE;
