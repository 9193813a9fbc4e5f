/**
 * A replica that was away when a gap was planned may still have batches that the others had compacted away. If the gap held their
 * marker, the plan has none for them, and their producer's next marker would decide them. They are aborted or outdated, so they go.
 */
import { byteCount, offset } from '../../../raft/index.ts';
import { batchEndOffset, readBatchHeader } from '../../../storage/batch/index.ts';
import { batchesOf } from '../../../storage/index.ts';
import type { ReplicaLog } from '../../../storage/index.ts';
import type { Gap } from '../../cluster/metadata/index.ts';
import { endsSpan } from './transaction-spans.ts';

const READ_BYTES = byteCount(1 << 20);

/**
 * The gaps that replace such batches between `from` and `gap`, ascending. Rejects with `LogFailed`.
 *
 * @param from the end of the previous gap, which may have taken a marker that this gap's plan still saw
 */
export async function findOrphans(log: ReplicaLog, from: number, gap: Gap): Promise<readonly Gap[]> {
  const { openProducers, partition } = gap;
  if (openProducers === undefined) return [];
  const open = new Map<number, Gap[]>();
  const limit = { end: offset(gap.base), bytesMax: READ_BYTES, atLeastOne: true, failsAtHole: true };
  for (let at = Math.max(from, log.logStart); at < gap.base;) {
    const run = await log.read(offset(at), limit);
    for (const batch of batchesOf(run)) {
      const header = readBatchHeader(batch);
      const { producerId, baseOffset: base, term } = header;
      if (!header.transactional || openProducers.includes(producerId)) continue;
      const batches = open.get(producerId) ?? [];
      batches.push({ partition, base, end: batchEndOffset(batch), term, marker: null });
      if (endsSpan(batch, header)) open.delete(producerId);
      else open.set(producerId, batches);
    }
    at = run.positions.at(-1)?.end ?? gap.base;
    run.release();
    if (at < log.logStart) return findOrphans(log, from, gap);
    if (log.logEnd < gap.base) return [];
  }
  return [...open.values()].flat().sort((a, b) => a.base - b.base);
}
