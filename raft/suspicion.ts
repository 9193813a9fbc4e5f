/**
 * Hints that a peer's process is dead (connection refused, or another incarnation answered).
 *
 * A hint makes things earlier and decides nothing: a voter that followed the suspect forgets its contact, so that it may
 * grant pre-votes, and asks for one itself after a pause. Terms and votes stay the authority. Hints about one
 * incarnation are worth less each time (a firewall's REJECT looks the same and must not make a cluster flap).
 */
import { type Incarnation, type Millis, millis, type NodeId } from './ids.ts';
import { electionPause } from './election.ts';
import { type CoreState, votersOf } from './state.ts';

/** Notes the hint; false while the last one about this incarnation is too recent. */
function accept(state: CoreState, peer: NodeId, incarnation: Incarnation | null): boolean {
  const last = state.suspicions.get(peer);
  const again = last !== undefined && last.incarnation === incarnation;
  if (again && state.now < last.notBefore) return false;
  const count = again ? last.count + 1 : 0;
  const { electionTimeoutMin, electionTimeoutMax } = state.config;
  const wait = count === 0 ? electionTimeoutMin : electionTimeoutMax * 2 ** Math.min(count, 6);
  state.suspicions.set(peer, { incarnation, count, notBefore: millis(state.now + wait) });
  return true;
}

/** Takes the hint if this node follows `peer` as its leader; ignored by everybody else, and in isr groups. */
export function onSuspect(state: CoreState, peer: NodeId): void {
  const { role } = state;
  if (state.config.policy === 'isr' || (role.kind !== 'follower' && role.kind !== 'observer') || role.leader !== peer)
    return;
  if (!accept(state, peer, state.peers.get(peer)?.incarnation ?? null)) return;
  role.leader = null;
  role.contactAt = null;
  if (role.kind === 'follower') role.electionAt = pauseAfter(state, peer, role.electionAt);
}

/** Two random pauses can be close enough to split the vote, which costs several vote writes. Fixed turns are not. */
function pauseAfter(state: CoreState, leader: NodeId, timeoutAt: Millis | null): Millis {
  const { campaignSpacing, self } = state.config;
  if (campaignSpacing === undefined) return electionPause(state);
  const before = (votersOf(state) ?? []).filter(({ node }) => node !== leader && node < self.node).length;
  // The first waits a little too: a voter that has not had the hint yet would refuse its pre-vote.
  return millis(Math.min(state.now + before * campaignSpacing + campaignSpacing / 5, timeoutAt ?? Infinity));
}
