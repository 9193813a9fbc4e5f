/** Subtracts a set of offset ranges, which may overlap, from any number of others. Pure. */
import { present } from '../raft/index.ts';
import { firstAbove } from './batch-list/list-entries.ts';

export interface Span {
  readonly base: number;
  readonly end: number;
}

/** Returns a function that gives the parts of a span that none of `others` covers. */
export function without(others: readonly Span[]): (span: Span) => readonly Span[] {
  const free = [{ base: -Infinity, end: Infinity }];
  for (const { base, end } of others.toSorted((left, right) => left.base - right.base)) {
    const last = present(free.pop(), 'the offsets after the others');
    if (last.base < base) free.push({ base: last.base, end: base });
    free.push({ base: Math.max(last.base, end), end: Infinity });
  }
  const indexAt = (at: number): number => firstAbove(free.length, (index) => free[index]?.end ?? 0, at);
  return (span) =>
    free
      .slice(indexAt(span.base), indexAt(span.end) + 1)
      .map(({ base, end }) => ({ base: Math.max(base, span.base), end: Math.min(end, span.end) }))
      .filter(({ base, end }) => base < end);
}
