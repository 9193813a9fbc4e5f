/** What the queue engine needs to know of a stored record, derived from its key, headers and append time. */
import { crc32c } from '../../../../storage/batch/index.ts';
import type { LogRecord } from '../../../../storage/batch/index.ts';
import { DEFAULT_PRIORITY, dueTime, HEADER_LIMITS, HEADERS, headerText, readOptions } from '../../../message/index.ts';
import type { Backoff } from '../../../message/index.ts';

/** Counted for each header, since an empty one takes space too. */
const HEADER_BYTES = 16;

/** Times are milliseconds since 1970 on the leader's clock. Null means not set. */
export interface MessageAttributes {
  readonly dueAt: number | null;
  /** 0 is the most urgent. */
  readonly priority: number;
  readonly expiresAt: number | null;
  readonly lockMs: number | null;
  /** A dead letter keeps the headers of these two for a redrive, but is not subject to them. */
  readonly attemptsMax: number | null;
  readonly backoff: Backoff | null;
  /** A redriven message: every other group skips it. */
  readonly onlyGroup: string | null;
}

/** Returned, as this same object, for every record without headers. */
export const PLAIN_ATTRIBUTES: MessageAttributes = {
  dueAt: null,
  priority: DEFAULT_PRIORITY,
  expiresAt: null,
  lockMs: null,
  attemptsMax: null,
  backoff: null,
  onlyGroup: null,
};

/** Ignores malformed headers: they are refused when sent, unless the topic opted in later. */
export function readAttributes(headers: LogRecord['headers'], appendTime: number): MessageAttributes {
  if (headers.length === 0) return PLAIN_ATTRIBUTES;
  const { options } = readOptions(headers);
  const retries =
    (options.attempts ?? options.backoff) !== undefined && headerText(headers, HEADERS.deadLetterReason) === null;
  return {
    dueAt: dueTime(options, appendTime),
    priority: options.priority ?? DEFAULT_PRIORITY,
    expiresAt: options.ttl === undefined ? null : appendTime + options.ttl,
    lockMs: options.lock ?? null,
    attemptsMax: retries ? (options.attempts ?? null) : null,
    backoff: retries ? (options.backoff ?? null) : null,
    onlyGroup: headerText(headers, HEADERS.onlyGroup),
  };
}

/**
 * The ordering header, else the record key, with one character per byte. A long key is shortened to a prefix and a checksum.
 * Two keys that collide are only ordered more strictly than they need to be.
 */
export function orderKeyOf({ key, headers }: Pick<LogRecord, 'key' | 'headers'>): string | null {
  const bytes = headers.findLast((header) => header.key === HEADERS.orderKey)?.value ?? key;
  if (bytes === null) return null;
  const prefix = Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, HEADER_LIMITS.keyBytes));
  return prefix.toString('latin1') + (bytes.length > prefix.length ? crc32c(bytes).toString(16) : '');
}

/** What a record counts against a byte quota. */
export function contentBytes({ key, value, headers }: Pick<LogRecord, 'key' | 'value' | 'headers'>): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
  return bytes;
}

/** What a record counts against the size limits of reads and deliveries. */
export function payloadBytes(record: Pick<LogRecord, 'key' | 'value' | 'headers'>): number {
  return contentBytes(record) + HEADER_BYTES * record.headers.length;
}
