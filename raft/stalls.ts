/**
 * Announced stalls postpone the timeouts that would end a leadership. They never delay an election once the leader is lost.
 * A node that renews its notice is running, so renewals do not add up: one silence is excused for the length of one stall.
 */
import { type Millis, millis, type NodeId } from './ids.ts';
import type { CoreState } from './state.ts';

/** Replaces the last notice of `node`. Its length is kept, because the notice that ends a stall has none. */
export function onExpectStall(state: CoreState, node: NodeId, until: Millis): void {
  const longest = millis(Math.max(0, until - state.now, state.stalls?.get(node)?.longest ?? 0));
  (state.stalls ??= new Map()).set(node, { until, longest });
}

/** `deadline`, or one election timeout after the stalls that could explain the silence. */
export function afterStalls({ stalls, role, config }: CoreState, deadline: Millis): Millis {
  if (stalls === null) return deadline;
  if (role.kind !== 'leader' && (role.kind !== 'follower' || role.leader === null)) return deadline;
  const timeout = role.kind === 'leader' ? config.electionTimeoutMax : role.electionTimeout;
  let latest: number = deadline;
  for (const [node, { until, longest }] of stalls)
    if (role.kind === 'leader' || node === role.leader || node === config.self.node)
      latest = Math.max(latest, Math.min(until + timeout, deadline + longest));
  return millis(latest);
}
