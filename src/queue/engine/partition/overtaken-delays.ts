/**
 * Saves the delayed messages that retention is about to delete. A delay beyond retention is refused when it is sent, but a retry
 * delay, `retention.bytes` or a lowered `retention.ms` can still overtake a message that no consumer could have taken.
 */
import { unlessDamaged } from '../index-store/index.ts';
import type { IndexDamaged } from '../index-store/index.ts';
import type { LedSubscription } from './led-subscription.ts';
import type { PartitionLeader } from './partition-leader.ts';

/** Runs and offsets per step. */
const STEP = 2000;

/** Dead-letters the delayed messages below `end` as `expired`, if the subscription has a dead-letter topic. */
export async function deadLetterDelayed(
  leader: PartitionLeader,
  subscription: LedSubscription,
  end: number,
): Promise<void> {
  const { state } = subscription.stored;
  let from = 0;
  const nextOffsets = (): number[] => {
    const offsets: number[] = [];
    let runs = 0;
    for (const run of state.runs(from, end - 1)) {
      from = run.state === 'delayed' ? run.first : run.last + 1;
      for (; from <= run.last && offsets.length < STEP; from += 1) offsets.push(from);
      if ((runs += 1) === STEP || offsets.length === STEP) return offsets;
    }
    from = end;
    return offsets;
  };
  const onDamage = (error: IndexDamaged): number[] => {
    leader.onDamage(error);
    return [];
  };
  while (from < end && !subscription.closed && subscription.policy.deadLetter === 'topic' && state.count('delayed') > 0)
    await subscription.forward(unlessDamaged(nextOffsets, onDamage), 'expired');
}
