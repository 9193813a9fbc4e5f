/** Adds up the statistics of a subscription's partitions. */
import type { SubscriptionStats } from '../../../../queue/index.ts';

export interface SummedStats extends Pick<SubscriptionStats, 'counts' | 'events' | 'finished' | 'bytes' | 'consumers'> {
  readonly forwarded: Readonly<Record<string, number>>;
  readonly oldestAppendedAt: number | null;
}

function sumByName<Counts extends Readonly<Record<string, number>>>(parts: readonly Counts[]): Counts {
  const sums: Record<string, number> = {};
  for (const part of parts) for (const [name, count] of Object.entries(part)) sums[name] = (sums[name] ?? 0) + count;
  return sums as Counts;
}

export function sumStats(partitions: readonly SubscriptionStats[]): SummedStats {
  const oldest = partitions.reduce((least, each) => Math.min(least, each.oldest?.appendedAt ?? Infinity), Infinity);
  return {
    counts: sumByName(partitions.map(({ counts }) => counts)),
    events: sumByName(partitions.map(({ events }) => events)),
    finished: sumByName(partitions.map(({ finished }) => finished)),
    forwarded: sumByName(partitions.map(({ forwarded }) => forwarded ?? {})),
    bytes: partitions.reduce((sum, { bytes }) => sum + bytes, 0),
    // A consumer attaches to every partition.
    consumers: partitions.reduce((most, { consumers }) => Math.max(most, consumers), 0),
    oldestAppendedAt: oldest === Infinity ? null : oldest,
  };
}
