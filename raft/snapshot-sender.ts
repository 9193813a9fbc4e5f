/**
 * The leader's side of installing a snapshot: one chunk at a time, each asked for by the answer to the one before.
 *
 *   send-snapshot {position 0, meta null} ─▶ driver chooses the newest, says which (`snapshot-sent`)
 *   snapshot-reply {position p} ─▶ send-snapshot {position p, same meta} … until p = bytes: the follower stands at meta.last.end
 *
 * A connection that breaks takes the progress with it: a fresh one starts again at 0, and the follower says how far it is (thesis 5).
 */
import { assert } from './assert.ts';
import { type ByteCount, byteCount, type Millis, millis } from './ids.ts';
import type { SnapshotMeta, SnapshotReply } from './message.ts';
import { emit } from './output.ts';
import { becomeReplicate, becomeSnapshot, type Progress } from './progress.ts';
import { type CoreState, type LeaderRole, nextProgressId } from './state.ts';

/** From now on this follower gets a snapshot instead of appends; nothing is asked for yet. */
export function startSnapshot(state: CoreState, progress: Progress): void {
  becomeSnapshot(progress);
  progress.progressId = nextProgressId(state);
}

/** Asks the driver for the chunk at `position`. */
export function requestChunk(state: CoreState, progress: Progress, position: ByteCount): void {
  const meta = progress.snapshot?.meta ?? null;
  progress.sending = true;
  progress.snapshot = { meta, position, askedAt: state.now, round: null, resends: progress.snapshot?.resends ?? 0 };
  emit(state, {
    kind: 'send-snapshot',
    peer: progress.peer,
    progressId: progress.progressId,
    term: state.term,
    meta,
    position,
    bytesMax: state.config.snapshotChunkBytesMax,
  });
}

/** The driver chose `meta` and sent a chunk of it; `meta.last.end` lies within the log. */
export function onSnapshotSent(state: CoreState, progress: Progress, meta: SnapshotMeta): void {
  assert(meta.last.end <= state.log.end, () => `snapshot at ${meta.last.end} beyond the log end ${state.log.end}`);
  if (progress.kind !== 'snapshot' || progress.snapshot === null) return;
  progress.sending = false;
  progress.snapshot = { ...progress.snapshot, meta, askedAt: state.now };
}

/**
 * The follower has everything below `reply.position`. True when the snapshot is installed and replication can go on.
 */
export function onSnapshotReply(state: CoreState, progress: Progress, reply: SnapshotReply): boolean {
  const meta = progress.snapshot?.meta ?? null;
  if (progress.kind !== 'snapshot' || meta === null) return false;
  if (reply.position < meta.bytes) {
    // A chunk that was sent twice may be answered twice, which would double all later ones.
    const isRepeated = progress.snapshot?.position === reply.position && progress.snapshot.resends > 0;
    if (!progress.sending && !isRepeated) requestChunk(state, progress, byteCount(reply.position));
    return false;
  }
  progress.match = meta.last.end;
  progress.verified = true;
  progress.next = meta.last.end;
  becomeReplicate(progress);
  // The heartbeats behind the last chunk will be refused, which says nothing about the appends behind them.
  progress.progressId = nextProgressId(state);
  return true;
}

/**
 * When an unanswered chunk needs attention; null: none does. It may be queued on a slow link, so it counts as lost only after the
 * follower has echoed a later round of heartbeats, and has had time to store it. That time grows if it was too short.
 */
export function chunkDue({ config }: CoreState, { kind, snapshot, sending, round }: Progress): Millis | null {
  if (kind !== 'snapshot' || snapshot === null || sending) return null;
  if (snapshot.round === null) return millis(snapshot.askedAt + config.heartbeat);
  if (round < snapshot.round) return null;
  return millis(snapshot.askedAt + config.electionTimeoutMax * 2 ** Math.min(snapshot.resends, 2));
}

/** Call before `progress.round` rises to `round`. */
export function noteEcho(state: CoreState, progress: Progress, round: number): void {
  const { snapshot } = progress;
  if (snapshot?.round != null && progress.round < snapshot.round && snapshot.round <= round)
    progress.snapshot = { ...snapshot, askedAt: state.now };
}

/** Time passed: a lost chunk is sent again. True: the caller must start a round of heartbeats. */
export function onSnapshotTick(state: CoreState, leader: LeaderRole, progress: Progress): boolean {
  const { snapshot } = progress;
  const due = chunkDue(state, progress);
  if (snapshot === null || due === null || state.now < due) return false;
  if (snapshot.round === null) {
    progress.snapshot = { ...snapshot, round: leader.round + 1 };
    return true;
  }
  progress.snapshot = { ...snapshot, resends: snapshot.resends + 1 };
  requestChunk(state, progress, snapshot.position);
  return false;
}
