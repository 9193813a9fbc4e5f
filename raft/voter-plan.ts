/**
 * Plans the way from the voters in force to a target set, one voter at a time.
 *
 * - A voter is added only when it has caught up (thesis 4.2.1).
 * - A node with a new directory takes two steps: the old directory is removed, then the new one is added. Swapping both
 *   at once would allow two disjoint majorities if the old directory returned.
 * - A vote moves within a machine so that the machine never has two, and a commit never needs fewer machines. Of an odd number
 *   of voters it takes the same two steps, and of an even number one. A sole voter is joined first: a majority then needs both.
 *   The single step for an even number is safe because the old and new majorities overlap: together they hold n + 2 votes of n + 1 voters.
 * - An addition that is ready comes before a removal, and the leader is removed last.
 * - No step is taken unless a majority of the resulting voters has caught up.
 */
import type { Voter } from './batch-position.ts';
import { committedInTerm } from './commit.ts';
import type { Millis, NodeId, Offset } from './ids.ts';
import { changeInProgress } from './membership.ts';
import { type CoreState, isSelf, votersOf } from './state.ts';
import { includesVoter } from './voters.ts';

/** A replica has caught up when it acknowledges `end` after `startedAt`. Older acknowledgements may be from a deleted log. */
export interface CatchUpRound {
  readonly startedAt: Millis;
  readonly end: Offset;
}

/** A round lasts one election timeout: a replica that needs longer is still too far behind to vote. */
export function currentRound(state: CoreState, previous: CatchUpRound | undefined, now: Millis): CatchUpRound {
  if (previous !== undefined && now < previous.startedAt + state.config.electionTimeoutMax) return previous;
  return { startedAt: now, end: state.highWatermark };
}

/** The voters, if this replica leads and knows that they are committed. */
export function committedVoters(state: CoreState): readonly Voter[] | null {
  const { role } = state;
  return role.kind === 'leader' && committedInTerm(state, role) && !changeInProgress(state) ? votersOf(state) : null;
}

/** Always false unless this replica leads. */
export function isCaughtUp(state: CoreState, voter: Voter, round: CatchUpRound): boolean {
  if (state.role.kind !== 'leader') return false;
  if (isSelf(state, voter)) return true;
  const peer = state.peers.get(voter.node);
  const progress = state.role.progress.get(voter.node);
  if (peer?.connected !== true || peer.directory !== voter.directory || progress?.kind !== 'replicate') return false;
  return progress.markAt > round.startedAt && progress.match >= round.end;
}

/**
 * The voters after the next step towards `target`. Null when no step is needed, or none is safe yet.
 *
 * @param keptWhileCopying how many voters stay while the new nodes of a smaller target catch up
 */
export function nextVoters(
  state: CoreState,
  target: readonly Voter[],
  round: CatchUpRound,
  machineOf: (node: NodeId) => NodeId = (node) => node,
  mayJoin: (node: NodeId) => boolean = () => true,
  keptWhileCopying = 0,
): readonly Voter[] | null {
  const voters = votersOf(state) ?? [];
  const ready = (voter: Voter): boolean => isCaughtUp(state, voter, round);
  const without = (voter: Voter): readonly Voter[] => voters.filter(({ node }) => node !== voter.node);
  const joining = target.filter((voter) => !includesVoter(voters, voter) && ready(voter) && mayJoin(voter.node));
  const siblingsOf = ({ node }: Voter): readonly Voter[] =>
    voters.filter((other) => other.node !== node && machineOf(other.node) === machineOf(node));
  const sharing = voters.filter((voter) => siblingsOf(voter).length > 0);
  const mayAdd = (voter: Voter): boolean =>
    sharing.length === 0 && (siblingsOf(voter).length === 0 || (voters.length === 1 && target.length === 1));
  const rank = (voter: Voter): number => Number(ready(voter)) + Number(isSelf(state, voter));
  const unwanted = (group: readonly Voter[]): readonly Voter[] =>
    group.filter((voter) => !hasNode(target, voter)).sort((left, right) => rank(left) - rank(right));
  const added = joining.filter((voter) => !hasNode(voters, voter));
  const successorOf = (old: Voter): readonly Voter[] =>
    voters.length % 2 === 0 ? added.filter((voter) => siblingsOf(voter).includes(old)).slice(0, 1) : [];
  // One machine at a time is without its vote.
  const replaced = voters.length < target.length ? [] : unwanted(added.flatMap(siblingsOf));
  // A voter that is ready to join may need a dead one removed first.
  const isCopying = joining.length === 0 && !target.every((voter) => includesVoter(voters, voter));
  const fewest = Math.max(target.length, isCopying ? keptWhileCopying : 0);
  const steps = [
    ...added.filter(mayAdd).map((voter) => [...voters, voter]),
    ...joining.filter((voter) => hasNode(voters, voter)).map(without),
    ...replaced.map((old) => [...without(old), ...successorOf(old)]),
    ...unwanted(voters.length > fewest ? voters : sharing).map(without),
  ];
  return steps.find((next) => 2 * next.filter(ready).length > next.length) ?? null;
}

function hasNode(voters: readonly Voter[], { node }: Voter): boolean {
  return voters.some((voter) => voter.node === node);
}
