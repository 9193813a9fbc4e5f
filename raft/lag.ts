/**
 * When a follower is too far behind to count as in sync.
 *
 * Ordinarily that is `lagMax` after it last had all that the leader had. A follower that makes progress may stay longer:
 *
 * 1. if commits need it, because without it they would stop;
 * 2. if the link to it is full, unless it trails the fastest follower by `lagMax`. Waiting in the leader's queue is no fault of the
 *    follower, and commits that wait for it slow the producers that fill the link.
 */
import { type Millis, millis, type NodeId, type Offset } from './ids.ts';
import type { Progress } from './progress.ts';
import type { CoreState, LeaderRole } from './state.ts';

/** The link to `peer` is full and moving, and the last `queuedAppends` that were sent have not left this node. */
export function onLinkFull(state: CoreState, leader: LeaderRole, peer: NodeId, queuedAppends: number): void {
  const progress = leader.progress.get(peer);
  if (progress === undefined) return;
  progress.fullLink ??= { at: state.now, leadEnd: progress.match, leadAt: null, trail: null };
  progress.fullLink.at = state.now;
  updateTrails(state, leader);
  if (progress.hasMissed || progress.inflights.appends.length > queuedAppends) return;
  // It has acknowledged all that could reach it.
  progress.advancedAt = state.now;
  progress.lastContact = state.now;
  if (progress.unansweredSince !== null) progress.unansweredSince = state.now;
}

/** Times how long each follower behind a full link takes to reach a position of the fastest. Call it when a match has risen. */
export function updateTrails({ now, highWatermark }: CoreState, leader: LeaderRole): void {
  for (const { fullLink, match } of leader.progress.values()) {
    if (fullLink === null || match < fullLink.leadEnd) continue;
    let leadEnd: Offset = highWatermark;
    for (const other of leader.progress.values()) if (other.match > leadEnd) leadEnd = other.match;
    if (match >= leadEnd) fullLink.trail = millis(0);
    else if (fullLink.leadAt !== null) fullLink.trail = millis(now - fullLink.leadAt);
    fullLink.leadEnd = leadEnd;
    fullLink.leadAt = match >= leadEnd ? null : now;
  }
}

/** Behind a full link, it is about as far as the fastest follower. */
export function trailsClosely({ config }: CoreState, { fullLink }: Progress, now: Millis): boolean {
  if (fullLink === null || fullLink.trail === null || now - fullLink.at >= config.lagMax) return false;
  return 2 * Math.max(fullLink.trail, now - (fullLink.leadAt ?? now)) < config.lagMax;
}

/** When it lags unless it makes further progress, however much it is needed. */
export function stallsAt({ config }: CoreState, { lastCaughtUp, advancedAt }: Progress): Millis {
  return millis(Math.max(lastCaughtUp, advancedAt ?? lastCaughtUp) + config.lagMax);
}

/** When it lags, if commits do not need it. */
export function lagsAt({ config }: CoreState, { lastCaughtUp, advancedAt, fullLink }: Progress): Millis {
  const excused =
    fullLink === null || advancedAt === null
      ? lastCaughtUp
      : Math.min(advancedAt, fullLink.at, fullLink.leadAt ?? Infinity);
  return millis(Math.max(lastCaughtUp, excused) + config.lagMax);
}
