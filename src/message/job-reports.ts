/** What workers report about a job, as clients, nodes and dead letters represent it: errors, results and progress. */
import { keptCopy } from '../../storage/batch/index.ts';

export const REPORT_LIMITS = {
  /** Encoded bytes. */
  result: 64 << 10,
  progress: 4 << 10,
  state: 64 << 10,
  /** An error as a client sends it. */
  error: 64 << 10,
  /** Of all reports in one request. */
  request: 4 << 20,
  /** Bytes of UTF-8. Longer text is truncated. */
  name: 128,
  message: 1024,
  stack: 4096,
  worker: 256,
  /** Kept for each message. */
  errors: 10,
  /** Of a message's errors as JSON. */
  errorList: 16 << 10,
} as const;

/** How long results are kept if they are reported while `queue.results.ms` is not set, and what `result()` sets it to. */
export const DEFAULT_RESULTS_MS = 3_600_000;

export interface ErrorDetails {
  readonly name: string;
  readonly message: string;
  readonly stack: string | null;
  /** The client id and address of the worker. Null if no worker reported the error. */
  readonly worker: string | null;
}

/** Why one attempt failed. */
export interface AttemptError extends ErrorDetails {
  /** 1 for the first delivery. */
  readonly attempt: number;
  /** Milliseconds since 1970. */
  readonly time: number;
}

/** The first byte of a result or of progress. `dropped` is followed by the reason. Positions are stored on disk. */
const VALUE_KINDS = ['undefined', 'json', 'bytes', 'dropped'] as const;

export type ReportedValue =
  | { readonly kind: 'undefined' }
  | { readonly kind: 'json'; readonly value: unknown }
  | { readonly kind: 'bytes'; readonly value: Buffer }
  | { readonly kind: 'dropped'; readonly reason: string };

const UNDEFINED = Buffer.of(0);

const view = (bytes: ArrayBufferView): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
const tagged = (kind: ReportedValue['kind'], text: string): Buffer =>
  keptCopy(String.fromCharCode(VALUE_KINDS.indexOf(kind)) + text);

/** Never splits a character. */
export function truncated(text: string, bytesMax: number): string {
  const bytes = Buffer.from(text.slice(0, bytesMax + 1));
  if (bytes.length <= bytesMax) return bytes.toString();
  let end = bytesMax - 3;
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return `${bytes.toString('utf8', 0, end)}...`;
}

/** Undefined if it is not JSON. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Bytes stay bytes, and anything else is JSON. Throws if the value has no JSON form or exceeds its limit. */
export function encodeReport(field: 'result' | 'progress' | 'state', value: unknown): Uint8Array {
  if (value === undefined) return UNDEFINED;
  const bytes = ArrayBuffer.isView(value) ? view(value) : null;
  const body = bytes ?? (JSON.stringify(value) as string | undefined);
  if (body === undefined) throw new TypeError(`${field} must be bytes or a JSON value, got ${typeof value}`);
  const size = Buffer.byteLength(body);
  if (size > REPORT_LIMITS[field])
    throw new TypeError(`${field} must have at most ${REPORT_LIMITS[field]} bytes, got ${size}`);
  return typeof body === 'string'
    ? tagged('json', body)
    : keptCopy(Buffer.concat([Buffer.of(VALUE_KINDS.indexOf('bytes')), body]));
}

/** Stands in for a result that cannot be stored. */
export const droppedReport = (reason: string): Uint8Array =>
  tagged('dropped', truncated(reason, REPORT_LIMITS.message));

/** Takes any bytes, since nodes store them as a client sent them. */
export function decodeReport(report: Uint8Array | null): ReportedValue {
  const kind = VALUE_KINDS[report?.[0] ?? 0];
  if (report === null || kind === 'undefined') return { kind: 'undefined' };
  const body = view(report).subarray(1);
  if (kind === 'bytes') return { kind, value: body };
  if (kind === 'dropped') return { kind, reason: body.toString() };
  const value = kind === 'json' ? parsed(body.toString()) : undefined;
  return value === undefined
    ? { kind: 'dropped', reason: 'the worker sent a malformed value' }
    : { kind: 'json', value };
}

/** Keeps the fields that are text, within their limits. */
export function errorDetails(fields: { readonly [Field in keyof ErrorDetails]?: unknown }): ErrorDetails {
  const text = (field: keyof ErrorDetails): string | null => {
    const value = fields[field];
    return typeof value === 'string' ? truncated(value, REPORT_LIMITS[field]) : null;
  };
  return {
    name: text('name') ?? 'Error',
    message: text('message') ?? '',
    stack: text('stack'),
    worker: text('worker'),
  };
}

/** Null unless the report is a JSON object. */
export function readErrorReport(report: Uint8Array, worker: string): ErrorDetails | null {
  const fields = parsed(view(report).toString());
  return typeof fields === 'object' && fields !== null ? errorDetails({ ...fields, worker }) : null;
}

/** One line, such as `TypeError: x is not a function`. */
export function errorSummary({ name, message }: Pick<ErrorDetails, 'name' | 'message'>): string {
  return (message === '' ? name : `${name}: ${message}`).replaceAll(/[\s\p{Cc}]+/gu, ' ');
}

/** Fits errors, oldest first, into {@link REPORT_LIMITS.errorList}. The oldest lose their stacks first, and are then left out. */
export function boundedErrors(errors: readonly AttemptError[]): readonly AttemptError[] {
  const kept = [...errors];
  const isTooLarge = (): boolean => Buffer.byteLength(JSON.stringify(kept)) > REPORT_LIMITS.errorList;
  for (const [at, error] of errors.entries()) {
    if (!isTooLarge()) return kept;
    kept[at] = { ...error, stack: null };
  }
  while (isTooLarge()) kept.shift();
  return kept;
}

/** Reads a JSON list of errors. A stored header may have come from a client, so anything else is ignored. */
export function readErrors(json: string | null): readonly AttemptError[] {
  const list = json === null ? [] : parsed(json);
  if (!Array.isArray(list)) return [];
  return list.slice(-REPORT_LIMITS.errors).flatMap((item: Partial<Record<keyof AttemptError, unknown>> | null) => {
    const { attempt, time } = item ?? {};
    const isValid = typeof attempt === 'number' && typeof time === 'number' && time >= 0 && time < 8.64e15;
    return isValid ? [{ attempt, time, ...errorDetails(item ?? {}) }] : [];
  });
}
