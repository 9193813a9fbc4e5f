/** The rules for the headers of deduplication, debounce and job ids, beyond the format of each. */
import type { RecordHeader } from '../../storage/batch/index.ts';
import { HEADERS } from './header-names.ts';

export const DEFAULT_DEDUPE_WINDOW_MS = 3_600_000;
/** Shows a consumer the id. It has no effect, and no `flotilla-` prefix, so that any client can send the message again. */
export const SPENT_DEDUPE_ID = 'original-dedupe-id';
export const SPENT_JOB_ID = 'x-flotilla-job-id';
export const DEDUPE_HEADERS: readonly string[] = [HEADERS.dedupeId, HEADERS.dedupeWindow, HEADERS.debounce];

export const isDedupeId = ({ key }: { readonly key: string }): boolean => key === HEADERS.dedupeId;
export const isJobId = ({ key }: { readonly key: string }): boolean =>
  key === HEADERS.jobId || key === HEADERS.resumedJobId;
/** A message with such a header is delivered only after the verdict on its id. */
export const needsVerdict = (header: { readonly key: string }): boolean => isDedupeId(header) || isJobId(header);
export const isSpentId = ({ key }: RecordHeader): boolean => key === SPENT_DEDUPE_ID || key === SPENT_JOB_ID;

const isDebounce = ({ key }: RecordHeader): boolean => key === HEADERS.debounce;

/** Chooses the partition of a debounced message without a key. Only one log can tell which message of a burst was the last. */
export function debouncedId(headers: readonly RecordHeader[] | undefined): Uint8Array | null {
  return headers?.some(isDebounce) === true ? (headers.findLast(isDedupeId)?.value ?? null) : null;
}

function spendJobId(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  const id = headers.findLast(isJobId);
  if (id === undefined) return headers;
  const kept = headers.filter((header) => header.key !== SPENT_JOB_ID && !isJobId(header));
  return [...kept, { key: SPENT_JOB_ID, value: id.value }];
}

/** The headers of a job that returns to its queue. */
export function resumeJobId(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  return headers.map((header) => (header.key === SPENT_JOB_ID ? { ...header, key: HEADERS.resumedJobId } : header));
}

/** The headers as a consumer or a forwarded copy gets them. Returns its input if there is no id. */
export function spendDedupeId(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  const id = headers.findLast(isDedupeId);
  if (id === undefined) return spendJobId(headers);
  const kept = headers.filter(({ key }) => key !== SPENT_DEDUPE_ID && !DEDUPE_HEADERS.includes(key));
  kept.push({ key: SPENT_DEDUPE_ID, value: id.value });
  return spendJobId(kept);
}

/** Why these options do not go together; null if they do. */
export function invalidDedupe(options: {
  dedupeId?: string;
  dedupeWindow?: number;
  debounce?: number;
  jobId?: string;
}): string | null {
  const { dedupeId, dedupeWindow, debounce, jobId } = options;
  if (jobId !== undefined && (dedupeId ?? dedupeWindow ?? debounce) !== undefined)
    return `${HEADERS.jobId} cannot be combined with deduplication or debounce`;
  if (dedupeWindow === undefined && debounce === undefined) return null;
  if (dedupeWindow !== undefined && debounce !== undefined)
    return `${HEADERS.dedupeWindow} and ${HEADERS.debounce}: set only one of them`;
  const name = debounce === undefined ? HEADERS.dedupeWindow : HEADERS.debounce;
  return dedupeId === undefined ? `${name}: set ${HEADERS.dedupeId} too` : null;
}
