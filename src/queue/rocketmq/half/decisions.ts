/**
 * Commits or rolls back a half message, at the leader. The first decision wins.
 *
 * The engine forgets a finished message, so recent decisions are kept in a ring of notes. A note commits together with its decision.
 */
import type { Subscription } from '../../engine/index.ts';

export type Decision = 'commit' | 'rollback';

/** A decision is known at least until a message this many offsets away is decided. */
const REMEMBERED_OFFSETS = 16_384;

function recorded({ notes }: Subscription, key: string, offset: number): Decision | null {
  const [noted, decision] = Buffer.from(notes.get(key) ?? [])
    .toString()
    .split(' ');
  return noted === String(offset) ? (decision as Decision) : null;
}

/** Returns the winning decision, or null if it is not known. It holds once the subscription has committed. */
export function decide(subscription: Subscription, offset: number, decision: Decision): Decision | null {
  const key = `half/${offset % REMEMBERED_OFFSETS}`;
  const message = subscription.info(offset);
  const earlier = recorded(subscription, key, offset);
  if (message === null) return earlier;
  if (message.state === 'forwarding') return 'commit';
  // An unfinished message that was decided before was committed, and its target refused it. Another commit tries again.
  if (decision === 'rollback' && (earlier !== null || message.cause === 'refused')) return 'commit';
  void (decision === 'commit' ? subscription.forward([offset], 'commit') : subscription.delete([offset]));
  subscription.putNote(key, Buffer.from(`${offset} ${decision}`));
  return decision;
}
