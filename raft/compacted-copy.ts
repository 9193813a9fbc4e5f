/**
 * Keeps a follower from missing a tombstone while it copies a compacted log.
 *
 *   first leader    [ k=1 ....................... k=null ... )     its cleaner is behind
 *   follower        [ k=1 ....... )
 *   second leader   [ ...................................... )     has removed both
 *
 * The follower would keep k=1 for ever, so it starts its copy again. It need not if its log reaches past every removed tombstone,
 * or if its sources had compacted that far, because it then holds no value that one of them deleted. After a restart, it knows
 * nothing of its sources.
 *
 * A voter never empties its log, unless it has lost that log already. Replicas keep their tombstones for a voter that lags.
 */
import type { Offset } from './ids.ts';
import { lastPosition } from './log-view.ts';
import type { Append } from './message.ts';
import { isBelowFloor, selfVotes } from './state.ts';
import type { CoreState } from './state.ts';

/** Whether the log below `kept` may hold a value whose tombstone the leader will not send, and may be given up. */
export function mustRestartCopy(state: CoreState, { removals }: Append, kept: Offset): boolean {
  if (removals === undefined || kept <= state.log.start) return false;
  if (removals.goneEnd <= Math.max(kept, state.copyCleanEnd)) return false;
  return state.config.policy === 'isr' || !selfVotes(state) || isBelowFloor(state, lastPosition(state.log));
}

/** Call it before the batches of `append` are written. */
export function noteCopySource(state: CoreState, { removals }: Append): void {
  const cleanEnd = removals?.cleanEnd ?? (0 as Offset);
  if (cleanEnd < state.copyCleanEnd || state.log.end === state.log.start) state.copyCleanEnd = cleanEnd;
}
