/** Compares logs by their terms, without their records. Two logs with the same term at an offset are equal up to there. */
import { includesVoter, offset, term as toTerm } from '../../../raft/index.ts';
import type { Voter } from '../../../raft/index.ts';
import { isHoleMark } from '../../../storage/batch/index.ts';
import type { StoredBatch } from '../../../storage/index.ts';
import { ID_MARGINS, majorityOf, TERM_JUMP } from '../../cluster/metadata/index.ts';
import type { ForcedQuorum } from '../../cluster/metadata/index.ts';
import { controlOf } from '../../replication/replica/index.ts';

const TERMS_MAX = 64;

export interface TermStart {
  readonly term: number;
  readonly start: number;
  /** Whether it begins with a forced voters entry. Absent if its first batch is damaged, or is a voters entry without the mark. */
  readonly isForced?: boolean;
}

export type TermStarts = readonly TermStart[];

/** For the first batch of a term. */
export function termStartOf({ position: { term, base: start }, bytes }: StoredBatch): TermStart {
  if (isHoleMark(bytes)) return { term, start };
  const control = controlOf(bytes);
  if (control?.kind !== 'voters') return { term, start, isForced: false };
  return { term, start, ...(control.isForced && { isForced: true }) };
}

/** Where the log does not say, the jump of the term does. */
function beginsForced({ term, isForced }: TermStart, termBefore: number): boolean {
  return isForced ?? term - termBefore >= TERM_JUMP;
}

export interface History {
  readonly end: number;
  /** Of the last record; 0 if there is none. */
  readonly term: number;
  /** The latest terms that have records, ascending. */
  readonly terms: TermStarts;
  /** It continues with the voters entry of a forced quorum that never ran. That entry is left out. */
  readonly isForced: boolean;
}

export function historyOf(all: TermStarts, logEnd: number): History {
  const terms = all.filter(({ start }) => start < logEnd);
  let end = logEnd;
  const endsInForcedEntry = (): boolean => {
    const [last, before] = [terms.at(-1), terms.at(-2)];
    return last !== undefined && last.start === end - 1 && beginsForced(last, before?.term ?? 0) && !isOnlyBase();
  };
  const isOnlyBase = (): boolean => terms.length === 1 && end > 1;
  for (; endsInForcedEntry(); end -= 1) terms.pop();
  return { end, term: terms.at(-1)?.term ?? 0, terms: terms.slice(-TERMS_MAX), isForced: end < logEnd };
}

/** Without the terms from `term` on. */
export function historyBefore(history: History, term: number): History {
  const cut = history.terms.find((each) => each.term >= term);
  return cut === undefined ? history : historyOf(history.terms, cut === history.terms[0] ? 0 : cut.start);
}

/** Negative if `left` is older, as in a Raft election. */
export function compareHistories(left: Pick<History, 'end' | 'term'>, right: Pick<History, 'end' | 'term'>): number {
  return left.term - right.term || left.end - right.end;
}

/** A log that ends before all that is known of the other counts as its prefix, unless its term is higher. */
export function isPrefix(one: History, other: History): boolean {
  if (one.end > other.end) return false;
  const there = other.terms.findLast(({ start }) => start < one.end);
  return there === undefined ? one.term <= (other.terms[0]?.term ?? 0) : there.term === one.term;
}

/** The last quorum that was forced within these terms. */
export function forcedQuorumIn(terms: TermStarts): ForcedQuorum | null {
  const at = terms.findLastIndex((each, index) => beginsForced(each, terms[index - 1]?.term ?? each.term));
  const [before, after] = [terms[at - 1], terms[at]];
  if (before === undefined || after === undefined) return null;
  return { end: offset(after.start), term: toTerm(before.term), newTerm: toTerm(after.term) };
}

export interface Elector {
  readonly self: Voter;
  readonly history: History;
  /** By its own log. */
  readonly voters: readonly Voter[];
}

/**
 * The newest log that can win an ordinary election among `electors`, and so has all committed records. Null if there is none.
 * A majority from before a jump to `latestTerm` does not count: another quorum has gone on without it.
 * Nor does one beside a forced voters entry, whose node would elect itself in a higher term.
 */
export function electable<Each extends Elector>(electors: readonly Each[], latestTerm: number): Each | null {
  if (electors.some(({ history }) => history.isForced)) return null;
  const canWin = ({ self, history, voters }: Each): boolean => {
    const votes = electors.filter(
      (other) => includesVoter(voters, other.self) && compareHistories(other.history, history) <= 0,
    );
    return includesVoter(voters, self) && votes.length >= majorityOf(voters);
  };
  const [newest] = electors.filter(canWin).sort((left, right) => compareHistories(right.history, left.history));
  return newest === undefined || latestTerm - newest.history.term >= ID_MARGINS.term ? null : newest;
}
