/**
 * Writes again the markers that a log has lost above the tiered end. The store already tells readers the outcomes of these
 * transactions, so the producer's next marker must not decide them otherwise.
 *
 * The log is searched, because the producer state does not know transactions that began below the local start.
 */
import { byteCount, offset } from '../../../raft/index.ts';
import { readBatchHeader } from '../../../storage/batch/index.ts';
import { batchesOf, failureOf } from '../../../storage/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { PartitionTier, SpanningTransaction } from '../../cluster/metadata/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { Partition } from '../partition.ts';
import { endsSpan } from '../recovery/transaction-spans.ts';
import { markerBatch } from '../writes/partition-writes.ts';

const READ_BYTES = byteCount(1 << 20);
const RETRY_MS = 500;

/** Call it for a new leader whose writes are held. It releases them once its log has all the markers. */
export async function endSpanningTransactions(partition: Partition, tier: PartitionTier, clock: Clock): Promise<void> {
  const { leading, producers } = partition;
  const isCurrent = (): boolean => leading !== null && partition.leading === leading;
  for (; isCurrent(); await sleep(clock, RETRY_MS)) {
    const unended = await findUnended(partition, tier, isCurrent);
    producers.load();
    await new Promise<void>((resolve) => producers.whenReady(resolve));
    if (unended !== null && isCurrent() && appendMarkers(partition, unended, clock.wallNow()))
      return partition.releaseWrites();
  }
}

/** Null if the log cannot be read now. It reports the damage itself. */
async function findUnended(
  { replica: { log } }: Partition,
  { tieredEnd, spanning }: PartitionTier,
  isCurrent: () => boolean,
): Promise<readonly SpanningTransaction[] | null> {
  // Whatever ended them was deleted, and a new marker could hit a later transaction.
  if (log.logStart > tieredEnd) return [];
  const unended = new Map(spanning.map((each) => [each.producerId, each]));
  try {
    for (let at = offset(tieredEnd); at < log.logEnd && unended.size > 0 && isCurrent();) {
      const run = await log.read(at, { end: log.logEnd, bytesMax: READ_BYTES, atLeastOne: true, failsAtHole: true });
      for (const batch of batchesOf(run)) {
        const header = readBatchHeader(batch);
        if (header.transactional && endsSpan(batch, header)) unended.delete(header.producerId);
      }
      at = run.positions.at(-1)?.end ?? log.logEnd;
      run.release();
    }
  } catch (error) {
    if (failureOf(error) === null) throw error;
    return null;
  }
  return log.logStart > tieredEnd ? [] : [...unended.values()];
}

function appendMarkers(partition: Partition, unended: readonly SpanningTransaction[], wallNow: number): boolean {
  const markers = unended.map(({ producerId, producerEpoch, committed }) => {
    const known = partition.producers.state.get(producerId);
    const marker = {
      producerId,
      producerEpoch: Math.max(producerEpoch, known?.producerEpoch ?? 0),
      committed,
      coordinatorTerm: known?.coordinatorTerm ?? 0,
    };
    return { bytes: markerBatch(marker, partition.settings, wallNow), offsets: 1 };
  });
  return markers.length === 0 || partition.replica.propose(markers).kind === 'appended';
}
