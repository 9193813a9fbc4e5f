/** A batch's offsets and term lie outside its CRC, so they are compared with what is known of the log without its files. */
import type { Offset, Term, TermStart } from '../../raft/index.ts';
import type { BatchHeader } from './batch-header.ts';

/** Where the terms of a log begin. */
export interface KnownTerms {
  readonly logStart: Offset;
  readonly logStartTerm: Term;
  /** Ascending. */
  readonly terms: readonly TermStart[];
}

/**
 * Why a batch cannot lie there: it must lie between the batch before it and the end of the segment; `isExact`: at the
 * end of the one before it.
 */
export function misplaced(
  segment: { readonly end: Offset },
  header: BatchHeader,
  previousEnd: number,
  isExact: boolean,
): string | null {
  const fits = isExact ? header.base === previousEnd : header.base >= previousEnd;
  if (fits && header.end <= segment.end) return null;
  return `a batch of [${header.base}, ${header.end}) lies between ${previousEnd} and ${segment.end}`;
}

/** Why a batch cannot have its term; nothing is known any more of one that lies below the log start. */
export function misnamed(header: BatchHeader, known: KnownTerms): string | null {
  if (header.end <= known.logStart) return null;
  const term = termBefore(known, header.end);
  return header.term === term ? null : `batch has term ${header.term}, expected ${term}`;
}

/** The term of the batch that ends at `end`. */
export function termBefore({ logStartTerm, terms }: KnownTerms, end: number): Term {
  return terms.findLast(({ start }) => start < end)?.term ?? logStartTerm;
}
