/**
 * Keeps a voter whose disk was rolled back from electing a leader that lacks committed records.
 *
 * Raft assumes that a voter remembers what it acknowledged. A restarted voter cannot know that it does. Until it has
 * caught up with a leader, it supports a candidate (itself included) only if the candidate is up to date with enough
 * other voters to include a second member of every majority: both others of three, three others of five. Leaderless
 * voters broadcast their log positions in pre-votes, so this needs no extra message.
 *
 * Two exceptions keep the group available:
 * - A witness speaks for the absent voters. It was caught up when a process exit cost the group its leader, and still runs.
 * - After `compareWait` with a majority present, the plain Raft rule applies. The candidate then skips at least
 *   `uncomparedTermMargin` terms.
 *
 * A voter whose replica is offline on a running node is not absent: its node reports a position for it (`offlinePosition`).
 */
import type { LogPosition } from './batch-position.ts';
import { millis, type NodeId, type Offset } from './ids.ts';
import { isUpToDate, lastPosition, termBefore } from './log-view.ts';
import type { Append, PreVote } from './message.ts';
import { majoritySize } from './quorum.ts';
import { type CoreState, isBelowFloor, isSelf, type RestartGuard, votersOf } from './state.ts';
import { isVoter } from './voters.ts';

export function createRestartGuard(restarted: boolean): RestartGuard {
  return { unverified: restarted, preVotes: new Map(), wait: null, caughtUpAt: null, witness: false };
}

type Candidacy = Pick<PreVote, 'candidate' | 'term' | 'log'>;

/** Whether this voter may vote for the candidate. */
export function maySupport(state: CoreState, candidacy: Candidacy): boolean {
  const wait = state.guard?.wait ?? null;
  return (wait !== null && wait.lastHeard >= wait.until) || isCompared(state, candidacy);
}

/** Whether this voter may vote for `candidate`, which campaigns in `term` with `log`, without waiting for absent voters. */
export function isCompared(state: CoreState, { candidate, term, log }: Candidacy): boolean {
  const { guard } = state;
  if (guard === null || !guard.unverified) return true;
  const voters = votersOf(state) ?? [];
  const others = voters.filter((voter) => !isSelf(state, voter));
  if (others.length === 0) return true;
  let compared = 0;
  let witnessed = false;
  let outdated = false;
  for (const { node, directory } of others) {
    const report = guard.preVotes.get(node);
    // A replaced disk has nothing to compare.
    const replaced = (state.peers.get(node)?.directory ?? directory) !== directory;
    // The term matters because this voter may also have forgotten a vote.
    const covered = report !== undefined && term >= report.term && isUpToDate(log, report.log);
    if (node === candidate.node || replaced || covered) {
      compared += 1;
      witnessed ||= report?.witness === true;
    } else outdated ||= report !== undefined;
  }
  return compared > voters.length - majoritySize(voters.length) || (witnessed && !outdated);
}

/** Records another voter's log position. The wait starts once a majority is present, and again after a long silence. */
export function notePreVote(state: CoreState, from: NodeId, preVote: PreVote): void {
  const { guard, now, config } = state;
  const voters = votersOf(state);
  if (guard === null || !guard.unverified || voters === null) return;
  // A longer log may name other voters. Its owner then knows better who votes, and whether a majority is present.
  const isBehind = !isUpToDate(lastPosition(state.log), preVote.log);
  if (!isBehind && !isVoter(voters, from, preVote.candidate.directory)) return;
  guard.preVotes.set(from, preVote);
  if (!isBehind && guard.preVotes.size + 1 < majoritySize(voters.length)) return;
  const limit = config.compareWait ?? 0;
  if (guard.wait === null || now - guard.wait.lastHeard > limit + 2 * config.electionTimeoutMax)
    guard.wait = { until: millis(now + limit), lastHeard: now };
  else guard.wait.lastHeard = now;
}

/**
 * Whether a voter that has lost records may report the rest as its position. Of three voters, both others then take part in the
 * election. In a larger group, an absent one may have those records.
 */
export function mayReportShortLog(state: CoreState): boolean {
  return (votersOf(state)?.length ?? 0) <= 3;
}

/**
 * The log that a candidate must match for a stopped voter to count as compared: all that it may have acknowledged. `reached`
 * replaces a log that could not be read. A voter that `isGone` can never supply records, so only its high watermark counts.
 */
export function offlinePosition(
  state: CoreState,
  reached: LogPosition | null | undefined,
  isGone: boolean,
): LogPosition | null {
  const { log } = state;
  const at = (end: Offset): LogPosition =>
    end <= log.start ? { end: log.start, term: log.startTerm } : { end, term: termBefore(log, end) };
  if (isGone && mayReportShortLog(state)) return at(state.highWatermark);
  const position = reached === undefined ? at(state.durableEnd) : reached;
  const isShort = position !== null && isBelowFloor(state, position) && !mayReportShortLog(state);
  return isShort ? state.electionFloor : position;
}

/** The log matches the leader's up to `verified`. A new leader's high watermark may lag, so its term start counts too. */
export function noteVerified(state: CoreState, append: Append, verified: Offset): void {
  if (verified >= append.highWatermark && verified >= append.termStart) noteComplete(state);
}

/** This voter holds every committed record: it has caught up with the leader, or it leads. */
export function noteComplete(state: CoreState): void {
  const { guard } = state;
  if (guard === null) return;
  if (guard.unverified) guard.preVotes.clear();
  guard.unverified = false;
  guard.caughtUpAt = state.now;
  if (guard.witness && reachesMajority(state, null)) guard.witness = false;
}

/** The process of `peer` has exited. If it was the leader or the quorum needed it, a caught-up voter becomes a witness. */
export function notePeerExit(state: CoreState, peer: NodeId): void {
  const { guard } = state;
  if (guard === null || guard.caughtUpAt === null) return;
  const recent = state.now - guard.caughtUpAt < state.config.electionTimeoutMin;
  if (recent && (state.senderInTerm === peer || !reachesMajority(state, peer))) guard.witness = true;
}

function reachesMajority(state: CoreState, without: NodeId | null): boolean {
  const voters = votersOf(state) ?? [];
  const reachable = [...state.peers.values()].filter(
    ({ node, directory, connected }) => connected && node !== without && isVoter(voters, node, directory),
  );
  return 2 * (reachable.length + 1) > voters.length;
}
