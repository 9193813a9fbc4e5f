/** Keeps a leadership while a node's event loop is blocked. Only timeouts move: nothing here commits an entry or confirms a read. */
import { type Millis, millis, type NodeId } from './ids.ts';
import { type CoreState, diskSilentSince } from './state.ts';
import { noteLeader } from './transitions.ts';

/** Counts as contact with `peer`. It never restores a leader that was given up. */
export function onPeerAlive(state: CoreState, peer: NodeId): void {
  const { role } = state;
  if (role.kind === 'leader') {
    const progress = role.progress.get(peer);
    if (progress !== undefined) progress.lastContact = state.now;
  } else if ((role.kind === 'follower' || role.kind === 'observer') && role.leader === peer) noteLeader(state, role);
}

/** The time in which this node could not listen is not silence of its peers, or of its disk. */
export function onStalled(state: CoreState, duration: Millis): void {
  const { role, now } = state;
  const later = (at: number, latest: number = now): Millis => millis(Math.min(at + duration, latest));
  if (role.kind === 'leader') {
    for (const progress of role.progress.values()) progress.lastContact = later(progress.lastContact);
    state.persistedAt = later(diskSilentSince(state) ?? state.persistedAt);
  } else if ((role.kind === 'follower' || role.kind === 'observer') && role.contactAt !== null) {
    role.contactAt = later(role.contactAt);
    if (role.electionAt !== null) role.electionAt = later(role.electionAt, now + role.electionTimeout);
  }
}
