/**
 * Lets a distant follower reach the high watermark of a busy isr leader.
 *
 * A replica joins the ISR only with every committed record, but commits do not wait for it until it has joined. So the leader makes
 * them wait for one follower that keeps pace. That takes about one of its rounds, as every commit will once it is in the ISR. A
 * deletion waits for it too, so it needs only the log start of that moment. A follower that misses the deadline is
 * backed off like one that has left the ISR.
 */
import { millis } from './ids.ts';
import { whyNotJoining } from './in-sync.ts';
import type { Assignment, Member } from './input.ts';
import { keepsPace, timeBehind } from './pace.ts';
import type { Progress } from './progress.ts';
import { countDeparture, isBackedOff } from './rejoin-backoff.ts';
import type { CoreState, LeaderRole } from './state.ts';

/** Starts or ends the wait. Call it after the ISR has been proposed. True if commits have stopped waiting. */
export function updateJoining(state: CoreState, leader: LeaderRole): boolean {
  const { assignment, config, now } = state;
  const { joining } = leader;
  if (assignment === null || (joining === null && assignment.isr.length === assignment.replicas.length)) return false;
  if (joining === null) {
    for (const member of assignment.replicas) {
      const progress = trailingProgress(state, leader, assignment, member);
      if (progress === null || !keepsPace(state, progress) || isBackedOff(state, leader, member)) continue;
      const until = millis(now + Math.min(2 * timeBehind(progress, now), config.lagMax) + config.heartbeat);
      leader.joining = { node: member.node, until, logStart: state.log.start };
      break;
    }
    return false;
  }
  const member = assignment.replicas.find(({ node }) => node === joining.node);
  const progress = member === undefined ? null : trailingProgress(state, leader, assignment, member);
  if (progress !== null && now < joining.until) return false;
  leader.joining = null;
  if (member !== undefined && !isCounted(leader, assignment, member)) {
    countDeparture(state, leader, member);
    if (progress !== null) progress.isSteady = false;
    if (progress !== null && progress.fullLink !== null) progress.fullLink.trail = null;
  }
  return true;
}

function isCounted({ proposal }: LeaderRole, { isr }: Assignment, { node }: Member): boolean {
  return isr.includes(node) || proposal?.members.has(node) === true;
}

/** The progress of a replica that only the moving high watermark or log start keeps out of the ISR. */
function trailingProgress(
  state: CoreState,
  leader: LeaderRole,
  assignment: Assignment,
  member: Member,
): Progress | null {
  const progress = leader.progress.get(member.node);
  if (progress === undefined || isCounted(leader, assignment, member) || progress.match < leader.termStart) return null;
  const why = whyNotJoining(state, leader, member, progress);
  return why === 'below-high-watermark' || why === 'below-log-start' ? progress : null;
}
