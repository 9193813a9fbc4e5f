/** Announced stalls postpone the timeouts that would end a leadership. They never delay an election once the leader is lost. */
import { type Millis, millis } from './ids.ts';
import type { CoreState } from './state.ts';

/** `deadline`, or one election timeout after the stalls that could explain the silence. */
export function afterStalls({ stalls, role, config }: CoreState, deadline: Millis): Millis {
  if (stalls === null) return deadline;
  if (role.kind === 'leader')
    return millis(Math.max(deadline, Math.max(...stalls.values()) + config.electionTimeoutMax));
  if (role.kind !== 'follower' || role.leader === null) return deadline;
  const end = Math.max(stalls.get(role.leader) ?? -Infinity, stalls.get(config.self.node) ?? -Infinity);
  return millis(Math.max(deadline, end + role.electionTimeout));
}
