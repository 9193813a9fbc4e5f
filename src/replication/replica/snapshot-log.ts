/** What every group with snapshots does with its log and its snapshot store: the metadata group, and each embedded log. */
import { byteCount, present } from '../../../raft/index.ts';
import type { ByteCount, Offset, RecoveredLog, SnapshotMeta, Term } from '../../../raft/index.ts';
import type { ReplicaLog, SnapshotStore, StoredBatch } from '../../../storage/index.ts';
import { positionOf } from './batch-bytes.ts';
import type { SnapshotSender } from './snapshot-transfer.ts';

const SCAN_BYTES = byteCount(1 << 20);

/** Visits the batches from `from` to the log end. Rejects with `RangeDamaged` at a hole. */
export async function scanLog(log: ReplicaLog, from: Offset, visit: (batch: StoredBatch) => void): Promise<void> {
  for (let next = from; next < log.logEnd;) {
    const run = await log.read(next, { end: log.logEnd, bytesMax: SCAN_BYTES, atLeastOne: true, failsAtHole: true });
    const all = Buffer.concat(run.buffers);
    let at = 0;
    for (const batch of run.positions) {
      const bytes = all.subarray(at, at + batch.bytes);
      visit({ position: positionOf(bytes), bytes });
      at += batch.bytes;
    }
    run.release();
    next = present(run.positions.at(-1), 'a batch below the log end').end;
  }
}

/** Makes the log begin and end where the snapshot ends. */
export function resetLog(log: ReplicaLog, { last }: SnapshotMeta, durable: () => void): void {
  log.persist({ hardState: null, truncateTo: null, reset: last, openTerms: [], append: [], logStart: null }, durable);
}

/** Term of the batch that ends at, or holds what precedes, `end`; null when the log does not reach there. */
export function recoveredTermBefore({ logStart, logStartTerm, logEnd, terms }: RecoveredLog, end: Offset): Term | null {
  if (end < logStart || end > logEnd) return null;
  return terms.findLast(({ start }) => start < end)?.term ?? logStartTerm;
}

/**
 * The log as it goes with the newest snapshot. A crash between the installation of a received snapshot and the reset of
 * the log leaves a log that does not reach the snapshot's end, or reaches it by another history: it begins anew there.
 */
export async function recoverLog(log: ReplicaLog, meta: SnapshotMeta | null): Promise<RecoveredLog> {
  const { recovered } = log;
  if (meta === null) return recovered;
  const { end, term } = meta.last;
  if (end < recovered.logStart) return recovered;
  if (recoveredTermBefore(recovered, end) === term) {
    return { ...recovered, highWatermark: end > recovered.highWatermark ? end : recovered.highWatermark };
  }
  await new Promise<void>((durable) => resetLog(log, meta, durable));
  return { ...recovered, logStart: end, logStartTerm: term, logEnd: end, terms: [], highWatermark: end };
}

/** See {@link SnapshotSender.read}. */
export async function readSnapshotChunk(
  snapshots: SnapshotStore,
  meta: SnapshotMeta | null,
  position: ByteCount,
  bytesMax: ByteCount,
): ReturnType<SnapshotSender['read']> {
  const newest = snapshots.newest();
  if (newest === null) return null;
  // A newer snapshot took the place of the one being sent: begin anew with it.
  const same = meta === null || meta.last.end === newest.last.end;
  const from = same ? position : byteCount(0);
  return { meta: newest, bytes: await snapshots.read(newest, from, bytesMax) };
}
