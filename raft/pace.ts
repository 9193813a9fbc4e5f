/**
 * Whether a follower keeps pace with a leader that never stops writing.
 *
 * An acknowledgement is one round trip old, so a distant follower is always behind the high watermark. Time tells more. A *round*
 * lasts from one acknowledgement until the follower has all that the leader had then (thesis 4.2.1). Rounds get shorter while it
 * catches up, and then settle at its round trip.
 */
import { type Millis, millis } from './ids.ts';
import type { Progress } from './progress.ts';
import type { CoreState } from './state.ts';

/** A round that is shorter than this share of the one before shows a follower that is still catching up. */
const STEADY_SHARE = 0.9;

/** Call it before the next round starts. */
export function endRound(state: CoreState, progress: Progress): void {
  const took = millis(state.now - progress.markAt);
  progress.isSteady = progress.roundTime !== null && took >= STEADY_SHARE * progress.roundTime;
  progress.roundTime = took;
}

/** How far the follower is behind, in time. Infinite until it has finished a round in this connection. */
export function timeBehind({ roundTime, markAt }: Progress, now: Millis): number {
  return roundTime === null ? Infinity : Math.max(roundTime, now - markAt);
}

/** It is as close as it gets, and close enough to stay in sync: its lag reaches two rounds just before one ends. */
export function keepsPace(state: CoreState, progress: Progress, now = state.now): boolean {
  return progress.isSteady && progress.kind === 'replicate' && 2 * timeBehind(progress, now) < state.config.lagMax;
}
