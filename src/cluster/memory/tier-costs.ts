/** What the metadata of tiered storage is charged, for each partition and each uploaded range. */
import { tierEntries } from '../metadata/index.ts';
import type { PartitionTier, Tiers } from '../metadata/index.ts';
import { STATE_KINDS } from './kinds.ts';

export function partitionTierBytes(tier: PartitionTier): number {
  const { partition, entry } = STATE_KINDS.tiers.costs;
  return partition + tierEntries(tier) * entry;
}

export function tierBytes({ partitions, retired, entries }: Tiers): number {
  const { partition, entry } = STATE_KINDS.tiers.costs;
  return (partitions.size + retired.size) * partition + entries * entry;
}
