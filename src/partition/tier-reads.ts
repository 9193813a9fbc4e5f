/** A leader's reads, searches and terms below its local start. They give what the disk gave before it was trimmed. */
import { byteCount, offset as toOffset } from '../../raft/index.ts';
import type { LogPosition, Term } from '../../raft/index.ts';
import { BATCH_HEADER_SIZE } from '../../storage/batch/index.ts';
import { firstRecordInBatches } from '../../storage/index.ts';
import type { BatchRun, TimestampedOffset } from '../../storage/index.ts';
import type { PartitionTier } from '../cluster/metadata/index.ts';
import type { PartitionRead, PartitionRefusal, TierUnavailable } from './outcome.ts';
import type { TierReader, TierSearch } from './tier-hooks.ts';
import type { WrittenPartition } from './writes/partition-writes.ts';
import type { RunSteps } from './writes/repeated-batch.ts';

export const NO_ENGINE: TierUnavailable = {
  kind: 'tier-unavailable',
  reason: 'tiered storage has not started on this node',
};

export type Search = TimestampedOffset | PartitionRefusal | null;

interface TieredPartition extends Pick<WrittenPartition, 'replica' | 'leading' | 'firstOffset' | 'notServing'> {
  readonly id: { readonly topic: string; readonly index: number };
  readonly tier: PartitionTier | null;
  readonly localStart: number;
}

export interface Searching<Partition> {
  readonly partition: Partition;
  readonly reader: TierReader<Partition> | null;
  readonly runSteps: RunSteps;
}

/** The first record with a timestamp of at least `timestamp`, below `end`. Rejects with the log's failure. */
export async function findInTiers<Partition extends TieredPartition>(
  searching: Searching<Partition>,
  timestamp: number,
  end: number,
): Promise<Search> {
  const { partition, runSteps } = searching;
  for (let start = 0; ;) {
    const { localStart, firstOffset } = partition;
    const search = { timestamp, start: Math.max(start, firstOffset), end: Math.min(localStart, end) };
    const inBatches = async (batches: Buffer): Promise<TimestampedOffset | null> =>
      runSteps(firstRecordInBatches(batches, timestamp, { start: search.start, end }));
    const stored = await inStore(searching, search, (reader, tier) =>
      reader.findTimestamp({ partition, tier }, search, inBatches),
    );
    if (stored !== null && 'kind' in stored) return stored;
    if (stored !== null && stored.offset < partition.firstOffset) continue;
    if (stored !== null) return stored;
    const local = await partition.replica.log.findTimestamp(timestamp, toOffset(end), partition.firstOffset);
    // A trim during the search has moved records to where it had already looked.
    if (partition.localStart === localStart) return local;
    start = localStart;
  }
}

/** The first record with the largest timestamp, below `end`. Rejects with the log's failure. */
export async function findLargestInTiers<Partition extends TieredPartition>(
  searching: Searching<Partition>,
  end: number,
): Promise<Search> {
  const { partition } = searching;
  const local = await partition.replica.log.findMaxTimestamp(toOffset(end), partition.firstOffset);
  const search = {
    timestamp: local?.timestamp ?? 0,
    start: partition.firstOffset,
    end: Math.min(partition.localStart, end),
  };
  const largest = await inStore(searching, search, (reader, tier) =>
    reader.largestTimestamp({ partition, tier }, search),
  );
  if (largest === null) return local;
  return typeof largest === 'number' ? findInTiers(searching, largest, end) : largest;
}

/** Needs neither the engine nor the store if the metadata shows that no range can match. */
async function inStore<Partition extends TieredPartition, Found>(
  { partition, reader }: Searching<Partition>,
  { timestamp, start, end }: TierSearch,
  search: (reader: TierReader<Partition>, tier: PartitionTier) => Promise<Found | TierUnavailable | null>,
): Promise<Found | PartitionRefusal | null> {
  const { tier, id } = partition;
  if (tier === null || start >= end) return null;
  if (partition.leading === null) return partition.notServing();
  const mayMatch = tier.ranges.some(
    (range) => range.end > start && range.base < end && range.maxTimestamp >= timestamp,
  );
  if (tier.tieredEnd < end)
    return {
      kind: 'tier-unavailable',
      reason: `the metadata lists no upload of ${id.topic}-${id.index} at offset ${tier.tieredEnd}`,
    };
  if (!mayMatch) return null;
  return reader === null ? NO_ENGINE : search(reader, tier);
}

/** Like `endOfTerm` of the core, for a term that has no record at or above the local start. */
export function endOfTieredTerm(
  { terms }: PartitionTier,
  term: number,
  firstOffset: number,
  localStart: number,
): LogPosition {
  const below = terms.filter(({ start }) => start < localStart);
  const at = below.findLastIndex((each) => each.term <= term);
  const end = Math.max(firstOffset, below[at + 1]?.start ?? localStart);
  return { term: (below[at]?.term ?? term) as Term, end: toOffset(end) };
}

/** Where a client's read must go on because it has only empty batches (see read-past-empty.ts); otherwise null. */
export function endOfEmptyRun({ positions, bytes }: BatchRun, end: number): number | null {
  const last = positions.at(-1)?.end ?? end;
  return last < end && bytes === positions.length * BATCH_HEADER_SIZE ? last : null;
}

export function prependRun(empty: BatchRun, read: PartitionRead): PartitionRead {
  const next = read.run;
  if (next === null) return { ...read, run: empty };
  const run = {
    positions: [...empty.positions, ...next.positions],
    buffers: [...empty.buffers, ...next.buffers],
    bytes: byteCount(empty.bytes + next.bytes),
    release: () => next.release(),
  };
  return { ...read, run };
}

/** About how many bytes of the log lie only in the store. */
export function bytesOnlyInStore({ tier, firstOffset, localStart }: TieredPartition): number {
  let bytes = 0;
  for (const { base, end, bytes: all } of tier?.ranges ?? [])
    bytes += (all * Math.max(0, Math.min(end, localStart) - Math.max(base, firstOffset))) / (end - base);
  return Math.round(bytes);
}
