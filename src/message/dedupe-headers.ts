/** The rules for the headers of deduplication and debounce, beyond the format of each. */
import type { RecordHeader } from '../../storage/batch/index.ts';
import { HEADERS } from './header-names.ts';

export const DEFAULT_DEDUPE_WINDOW_MS = 3_600_000;
/** Shows a consumer the id. It has no effect, and no `flotilla-` prefix, so that any client can send the message again. */
export const SPENT_DEDUPE_ID = 'original-dedupe-id';
export const DEDUPE_HEADERS: readonly string[] = [HEADERS.dedupeId, HEADERS.dedupeWindow, HEADERS.debounce];

export const isDedupeId = ({ key }: { readonly key: string }): boolean => key === HEADERS.dedupeId;

const isDebounce = ({ key }: RecordHeader): boolean => key === HEADERS.debounce;

/** Chooses the partition of a debounced message without a key. Only one log can tell which message of a burst was the last. */
export function debouncedId(headers: readonly RecordHeader[] | undefined): Uint8Array | null {
  return headers?.some(isDebounce) === true ? (headers.findLast(isDedupeId)?.value ?? null) : null;
}

/** The headers as a consumer or a forwarded copy gets them. Returns its input if there is no id. */
export function spendDedupeId(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  const id = headers.findLast(isDedupeId);
  if (id === undefined) return headers;
  const kept = headers.filter(({ key }) => key !== SPENT_DEDUPE_ID && !DEDUPE_HEADERS.includes(key));
  kept.push({ key: SPENT_DEDUPE_ID, value: id.value });
  return kept;
}

/** Why these options do not go together; null if they do. */
export function invalidDedupe(options: { dedupeId?: string; dedupeWindow?: number; debounce?: number }): string | null {
  const { dedupeId, dedupeWindow, debounce } = options;
  if (dedupeWindow === undefined && debounce === undefined) return null;
  if (dedupeWindow !== undefined && debounce !== undefined)
    return `${HEADERS.dedupeWindow} and ${HEADERS.debounce}: set only one of them`;
  const name = debounce === undefined ? HEADERS.dedupeWindow : HEADERS.debounce;
  return dedupeId === undefined ? `${name}: set ${HEADERS.dedupeId} too` : null;
}
