/**
 * The last term in which an isr replica matched its leader, like the last normal view of Viewstamped Replication.
 *
 * An isr leader commits the records that it inherited without writing one of its own, so the term of a log's last batch does not
 * rank it (Raft's figure 8). The matched term does, because of three rules:
 *
 * 1. A replica stores term T only when its disk has the leader's log up to the start of T, and nothing that this leader lacks.
 * 2. It stores T before it acknowledges that offset. The leader stores T when it opens the term.
 * 3. The leader commits nothing in T until every member of the maximal ISR has reached that offset.
 *
 * So a replica with T holds all that earlier terms committed, and a member of the ISR or ELR has the term of every commit.
 */
import type { LogPosition } from './batch-position.ts';
import type { Offset } from './ids.ts';
import type { CoreState, LeaderRole } from './state.ts';

/** The next persist stores the current term, which starts at `termStart`. */
export function recordMatch(state: CoreState, termStart: Offset): void {
  state.matched = { term: state.term, end: termStart };
}

/** Whether a follower must store the current term before it acknowledges `verified`. */
export function needsMatch(state: CoreState, termStart: Offset, verified: Offset): boolean {
  return state.matched?.term !== state.term && verified >= termStart && state.config.policy === 'isr';
}

/** A persist writes the hard state first, so a crash could leave the term without the batches or the truncation behind it. */
export function mayRecordMatch({ durableEnd, output: { draft }, pending }: CoreState, termStart: Offset): boolean {
  const truncates = draft !== null && (draft.truncateTo !== null || draft.reset !== null);
  return durableEnd >= termStart && !truncates && pending.every(({ cut }) => cut === null);
}

/** Whether committing up to `end` would break rule 3. A sole replica is never compared with another. */
export function isBeforeMatch(state: CoreState, leader: LeaderRole, end: Offset): boolean {
  if (leader.openSequence === null && end >= leader.termStart) return false;
  return state.config.policy === 'isr' && state.assignment?.replicas.length !== 1;
}

/**
 * Call it before a leader shortens the log to `end`. What it removes was not committed, so the matched term stays true. A log that
 * ends below `matched.end` has therefore lost records in another way.
 */
export function noteTruncation(state: CoreState, end: Offset): void {
  const { matched, log } = state;
  if (matched !== null && end < matched.end && matched.end <= log.end) state.matched = { term: matched.term, end };
}

export function sameMatch(one: LogPosition | null, other: LogPosition | null): boolean {
  return one === other || (one?.term === other?.term && one?.end === other?.end);
}
