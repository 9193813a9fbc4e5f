/**
 * Converts between a message's delivery options and its record headers.
 *
 * `readOptions` reports the first fault and skips every faulty header. A sender refuses the message on a fault. A reader of
 * stored records ignores it, because a topic may opt in after the record was written.
 */
import { keptCopy } from '../../storage/batch/index.ts';
import type { RecordHeader } from '../../storage/batch/index.ts';
import { invalidDedupe } from './dedupe-headers.ts';
import { BACKOFF } from './backoff.ts';
import type { Backoff } from './backoff.ts';
import { DURATION_MAX_MS, HEADER_LIMITS, HEADER_PREFIX, HEADERS } from './header-names.ts';
import { ATTEMPTS, DELAY, DELAY_LEVEL, INSTANT, KEY, KEYS, POSITIVE_DURATION, PRIORITY, TAG } from './header-values.ts';
import type { ValueFormat } from './header-values.ts';

/** Milliseconds, or text such as `10m`. */
export type Duration = number | string;

export interface MessageOptions {
  /** A date, milliseconds since 1970, or ISO 8601 with a time zone. */
  readonly deliverAt?: { getTime(): number } | number | string | undefined;
  readonly delay?: Duration | undefined;
  readonly delayLevel?: number | undefined;
  readonly priority?: number | undefined;
  readonly ttl?: Duration | undefined;
  readonly lock?: Duration | undefined;
  readonly attempts?: number | undefined;
  /** Such as `exponential:1s,max=1h,jitter=0.5`. */
  readonly backoff?: string | undefined;
  readonly tag?: string | undefined;
  readonly orderKey?: string | undefined;
  readonly keys?: readonly string[] | undefined;
  readonly dedupeId?: string | undefined;
  readonly dedupeWindow?: Duration | undefined;
  readonly debounce?: Duration | undefined;
  readonly jobId?: string | undefined;
}

/** Times and durations are in milliseconds, `delayLevel` too. */
export interface ParsedOptions {
  deliverAt?: number;
  delay?: number;
  delayLevel?: number;
  priority?: number;
  ttl?: number;
  lock?: number;
  attempts?: number;
  backoff?: Backoff;
  tag?: string;
  orderKey?: string;
  keys?: readonly string[];
  dedupeId?: string;
  dedupeWindow?: number;
  debounce?: number;
  jobId?: string;
}

export interface ReadOptions {
  readonly options: Readonly<ParsedOptions>;
  /** Starts with the name of the header. */
  readonly fault: string | null;
}

type OptionName = keyof ParsedOptions;

const FORMATS: { readonly [Name in OptionName]-?: ValueFormat<NonNullable<ParsedOptions[Name]>> } = {
  deliverAt: INSTANT,
  delay: DELAY,
  delayLevel: DELAY_LEVEL,
  priority: PRIORITY,
  ttl: POSITIVE_DURATION,
  lock: POSITIVE_DURATION,
  attempts: ATTEMPTS,
  backoff: BACKOFF,
  tag: TAG,
  orderKey: KEY,
  keys: KEYS,
  dedupeId: KEY,
  dedupeWindow: POSITIVE_DURATION,
  debounce: POSITIVE_DURATION,
  jobId: KEY,
};
const OPTION_NAMES = Object.keys(FORMATS) as readonly OptionName[];
const OPTION_OF_HEADER = new Map<string, OptionName>(OPTION_NAMES.map((name) => [HEADERS[name], name]));
const KNOWN_HEADERS = new Set<string>(Object.values(HEADERS));
/** No valid value is longer. */
const VALUE_BYTES_MAX = HEADER_LIMITS.lookupKeys * (HEADER_LIMITS.keyBytes + 1);
const QUOTED_MAX = 48;
/** ASCII up to this length, such as a priority, is decoded faster without a native call. */
const SHORT_BYTES_MAX = 8;

export function decodeHeader(value: Uint8Array): string {
  if (value.length <= SHORT_BYTES_MAX) {
    let text = '';
    for (const byte of value) if (byte < 0x80) text += String.fromCharCode(byte);
    if (text.length === value.length) return text;
  }
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('utf8');
}

function quote(text: string): string {
  return JSON.stringify(text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}...` : text);
}

/** The text of the last header with this name, as in Kafka's `lastHeader`. */
export function headerText(headers: readonly RecordHeader[], name: string): string | null {
  const value = headers.findLast(({ key }) => key === name)?.value ?? null;
  return value === null ? null : decodeHeader(value);
}

export function textHeader(key: string, value: string | number): RecordHeader {
  return { key, value: keptCopy(String(value)) };
}

/** Stores the header's value in `options`, or returns its fault. */
function readHeader({ key, value }: RecordHeader, options: ParsedOptions): string | null {
  const name = OPTION_OF_HEADER.get(key);
  if (name === undefined) {
    return KNOWN_HEADERS.has(key)
      ? null
      : `${quote(key)}: unknown header; expected one of ${[...OPTION_OF_HEADER.keys()].join(', ')}`;
  }
  const isTooLong = value !== null && value.length > VALUE_BYTES_MAX;
  const text = value === null ? '' : decodeHeader(isTooLong ? value.subarray(0, VALUE_BYTES_MAX + 1) : value);
  const parsed = isTooLong ? null : FORMATS[name].parse(text);
  if (parsed === null) return `${key}: invalid value ${quote(text)}; expected ${FORMATS[name].expected}`;
  (options as Record<OptionName, unknown>)[name] = parsed;
  return null;
}

/** If a header is repeated, the last one counts. */
export function readOptions(headers: readonly RecordHeader[]): ReadOptions {
  const options: ParsedOptions = {};
  let fault: string | null = null;
  for (const header of headers) {
    if (!header.key.startsWith(HEADER_PREFIX)) continue;
    const found = readHeader(header, options);
    fault ??= found;
  }
  return { options, fault };
}

/** When a message that was appended at `appendTime` is due; null if it has no delay. */
export function dueTime(options: Readonly<ParsedOptions>, appendTime: number): number | null {
  const { deliverAt, delay, delayLevel, debounce } = options;
  const due = deliverAt ?? appendTime + (delay ?? delayLevel ?? debounce ?? 0);
  return due > appendTime ? due : null;
}

/** Why a message with these headers cannot be sent at `now`; null if it can. The text starts with the name of the header. */
export function invalidHeaders(headers: readonly RecordHeader[], now: number): string | null {
  const { options, fault } = readOptions(headers);
  if (fault !== null) return fault;
  const delays = (['deliverAt', 'delay', 'delayLevel', 'debounce'] as const).filter(
    (name) => options[name] !== undefined,
  );
  if (delays.length > 1) return `${delays.map((name) => HEADERS[name]).join(' and ')}: set only one of them`;
  const delay = (dueTime(options, now) ?? now) - now;
  if (delay > DURATION_MAX_MS)
    return `${HEADERS.deliverAt}: ${options.deliverAt} is more than ${HEADER_LIMITS.durationDays} days ahead`;
  if (options.ttl !== undefined && options.ttl <= delay)
    return `${HEADERS.ttl}: the message would expire after ${options.ttl} ms, before its delay of ${Math.ceil(delay)} ms is over`;
  return invalidDedupe(options);
}

function optionText(value: NonNullable<MessageOptions[OptionName]>): string {
  if (typeof value !== 'object') return String(value);
  return 'getTime' in value ? String(value.getTime()) : value.join(' ');
}

/** The headers for these options. Check the result with {@link invalidHeaders}. */
export function optionHeaders(options: MessageOptions): RecordHeader[] {
  const headers: RecordHeader[] = [];
  for (const name of OPTION_NAMES) {
    const value = options[name];
    if (value === undefined) continue;
    headers.push(textHeader(HEADERS[name], optionText(value)));
  }
  return headers;
}
