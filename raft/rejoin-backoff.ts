/**
 * Keeps a replica that has left the ISR again and again out of it for a while. Each departure stalls commits for `lagMax`.
 *
 * The replica follows meanwhile, and joins at once if the ISR needs it. A restart, a new term or a long stay clears its count.
 */
import { type Millis, millis } from './ids.ts';
import type { Assignment, Member } from './input.ts';
import type { CoreState, LeaderRole } from './state.ts';

/** In units of `rejoinBackoff`: the wait after the first, second, … departure, the wait after any later one, and a long stay. */
const WAITS = [0, 0, 1, 2];
const WAIT_MAX = 4;
const STAY = 6;

/** Call it before `next`, of the same term, replaces the assignment. */
export function countDepartures(state: CoreState, leader: LeaderRole, next: Assignment): void {
  const { assignment } = state;
  if (assignment === null) return;
  for (const member of assignment.replicas)
    if (assignment.isr.includes(member.node) && !next.isr.includes(member.node)) countDeparture(state, leader, member);
}

/** Commits have waited for `member` in vain. */
export function countDeparture({ config, now }: CoreState, leader: LeaderRole, { node, incarnation }: Member): void {
  if (incarnation === null || config.rejoinBackoff === undefined) return;
  const last = leader.departures?.get(node);
  const continues = last?.incarnation === incarnation && now - last.until < STAY * config.rejoinBackoff + config.lagMax;
  const before = continues ? last.count : 0;
  const until = millis(now + (WAITS[before] ?? WAIT_MAX) * config.rejoinBackoff);
  (leader.departures ??= new Map()).set(node, { incarnation, count: before + 1, until });
}

/** Whether its wait is still running, even if the ISR needs it. */
export function isBackedOff({ now }: CoreState, leader: LeaderRole, member: Member): boolean {
  const last = leader.departures?.get(member.node);
  return last?.incarnation === member.incarnation && now < last.until;
}

/** Until when `member` stays out; null if it need not. An ISR needs its minimum, and a successor for the leader. */
export function backoffEnd({ assignment, now }: CoreState, leader: LeaderRole, member: Member): Millis | null {
  const last = leader.departures?.get(member.node);
  if (assignment === null || last?.incarnation !== member.incarnation || last.until <= now) return null;
  return assignment.isr.length < Math.max(2, assignment.minInsyncReplicas) ? null : last.until;
}
