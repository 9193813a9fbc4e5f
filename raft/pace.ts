/**
 * Whether a follower keeps pace with a leader that never stops writing.
 *
 * An acknowledgement is one round trip old, so a distant follower is always behind the high watermark. Time tells more. A *round*
 * lasts from one acknowledgement until the follower has all that the leader had then (thesis 4.2.1). Rounds get shorter while it
 * catches up, and longer while it falls behind. Without a backlog, they stay at its round trip.
 */
import { type Millis, millis } from './ids.ts';
import { trailsClosely } from './lag.ts';
import type { Progress } from './progress.ts';
import type { CoreState } from './state.ts';

/** Rounds are compared by the shortest of so many, which filters out jitter. */
const SERIES_ROUNDS = 4;
/** Two series that differ by no more than this share, or this time, count as equal. */
const TOLERANCE_SHARE = 0.05;
const TOLERANCE_MS = 10;
/** So do two that differ by this share, if the time goes up and down. */
const JITTER_SHARE = 1 / 4;

/** Call it before the next round starts. */
export function endRound(state: CoreState, progress: Progress): void {
  const took = millis(state.now - progress.markAt);
  const shortest = millis(Math.min(took, progress.seriesTime ?? took));
  const last = progress.lastSeriesTime;
  progress.roundTime = took;
  progress.seriesTime = shortest;
  progress.seriesRounds = (progress.seriesRounds + 1) % SERIES_ROUNDS;
  if (progress.seriesRounds > 0) return;
  const change = shortest - (last ?? shortest);
  const isJitter = change * progress.seriesChange < 0 && Math.abs(progress.seriesChange) <= JITTER_SHARE * shortest;
  const share = isJitter ? JITTER_SHARE : TOLERANCE_SHARE;
  progress.isSteady = last !== null && Math.abs(change) <= Math.max(share * last, TOLERANCE_MS);
  progress.seriesChange = change;
  progress.lastSeriesTime = shortest;
  progress.seriesTime = null;
}

/** How far the follower is behind, in time. Infinite until it has finished a round in this connection. */
export function timeBehind({ roundTime, markAt }: Progress, now: Millis): number {
  return roundTime === null ? Infinity : Math.max(roundTime, now - markAt);
}

/**
 * It is as close as it gets, and close enough to stay in sync: its lag reaches two rounds just before one ends. On a full link, a
 * round includes the leader's queue, so the follower is compared with the others.
 */
export function keepsPace(state: CoreState, progress: Progress, now = state.now): boolean {
  if (progress.kind !== 'replicate') return false;
  if (!progress.isSteady) return trailsClosely(state, progress, now);
  const behind = timeBehind(progress, now);
  const isClose = behind <= 2 * (progress.lastSeriesTime ?? 0) + TOLERANCE_MS && 2 * behind < state.config.lagMax;
  return isClose || trailsClosely(state, progress, now);
}
