/**
 * A start whose offset is unknown until its partition has a leader, and the text in which members store and exchange starts.
 *
 * Producers choose timestamps, but not leader terms. A record that is appended later has the current term or a higher one.
 */

/** The start is the lowest of these places, within the log. */
export interface StartBound {
  readonly offset?: number | undefined;
  /** The first record of this term or a later one. Term 0 is the start of the log. */
  readonly term?: number | undefined;
  /** The first record with this timestamp or a later one. */
  readonly time?: number | undefined;
}

export type Start = number | StartBound;

const FIELDS = ['offset', 'term', 'time'] as const;
const TEXT = /^(?:offset:(\d{1,16}),?)?(?:term:(\d{1,10}),?)?(?:time:(\d{1,16}))?$/;

const lowest = (left: number | undefined, right: number | undefined): number | undefined =>
  left === undefined || right === undefined ? (left ?? right) : Math.min(left, right);

const boundOf = (start: Start): StartBound => (typeof start === 'number' ? { offset: start } : start);

/** A start that skips nothing that either would read. */
export function earlierStart(left: Start, right: Start): Start {
  if (typeof left === 'number' && typeof right === 'number') return Math.min(left, right);
  const [one, other] = [boundOf(left), boundOf(right)];
  return Object.fromEntries(FIELDS.map((field) => [field, lowest(one[field], other[field])]));
}

/** Such as `17` or `term:3,time:1700000000000`. */
export function formatStart(start: Start): string {
  if (typeof start === 'number') return String(start);
  return FIELDS.flatMap((field) => (start[field] === undefined ? [] : `${field}:${start[field]}`)).join();
}

/** Null for any other text. */
export function parseStart(text: string): Start | null {
  if (/^\d{1,16}$/.test(text)) return Number(text);
  const found = text === '' ? null : TEXT.exec(text);
  if (found === null) return null;
  return Object.fromEntries(FIELDS.flatMap((field, at) => (found[at + 1] ? [[field, Number(found[at + 1])]] : [])));
}
