/** A compiled condition on record headers. Matching takes time linear in the size of the headers. */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import { JMS_DIALECT, KEY_PROPERTY } from '../jms-fields.ts';

/** A filter matches only messages for which `read` returns one of `values`. */
export interface FilterLookup {
  /** Lookups with the same field have the same `read`. */
  readonly field: string;
  readonly values: readonly string[];
  readonly read: (headers: readonly RecordHeader[]) => string | null;
}

/** What an index needs to know of a filter. Filters with the same text are equal. */
export interface FilterKey extends Pick<Filter, 'matches'> {
  readonly text: string;
  readonly lookup: FilterLookup | undefined;
}

export interface Filter {
  readonly kind: 'filter';
  readonly matches: (headers: readonly RecordHeader[]) => boolean;
  /** Of an SQL filter that is not empty. */
  readonly key?: FilterKey;
}

export interface InvalidFilter {
  readonly kind: 'invalid';
  readonly reason: string;
}

export const FILTER_LIMITS = {
  bytes: 8192,
  /** Of a consumer's selector, which is not stored. It fits the longest that OpenWire can carry. */
  selectorBytes: 65_535 + JMS_DIALECT.length,
  /** Names, values and operators that are evaluated for each message. A long selector may cost no more than a stored filter can. */
  terms: 8192,
  /** Nested parentheses, NOTs and signs. */
  depth: 32,
  /** LIKE, CONTAINS, STARTSWITH and ENDSWITH in one filter. Each may scan a whole header. */
  patterns: 16,
  patternCharacters: 255,
} as const;

export const MATCH_ALL: Filter = { kind: 'filter', matches: () => true };

export function invalidFilter(reason: string): InvalidFilter {
  return { kind: 'invalid', reason };
}

interface Filtered {
  readonly key?: Uint8Array | null | undefined;
  readonly headers?: readonly RecordHeader[] | undefined;
}

/** What a filter sees of a message: its headers and its key. */
export function filterHeaders({ key, headers = [] }: Filtered): readonly RecordHeader[] {
  return key == null ? headers : [...headers, { key: KEY_PROPERTY, value: key }];
}

export function oversizedFilter(text: string, max: number = FILTER_LIMITS.bytes): InvalidFilter | null {
  const bytes = Buffer.byteLength(text);
  return bytes > max ? invalidFilter(`${bytes} bytes; the limit is ${max}`) : null;
}
