/**
 * How partitions reach the tier engine, which is a layer above them. A node has one `TierHooks`, in `Hosting.tierHooks`, and each
 * part of the engine fills its own slot.
 *
 * A slot is null until the engine has loaded, and always on a node without a store. `Partition.tier` does not depend on the
 * engine, so a tiered partition refuses with `tier-unavailable` whatever needs an empty slot.
 */
import type { Offset } from '../../raft/index.ts';
import type { PartitionTier } from '../cluster/metadata/index.ts';

export interface TierHooks {
  reader: TierReader | null;
}

export type TierReader = object;

/** A topic may have lost records to retention before it was tiered, so an empty tier says nothing about the disk. */
export function firstOffsetOf({ logStart, tieredEnd }: PartitionTier, localStart: Offset): Offset {
  return (logStart < tieredEnd ? logStart : Math.max(logStart, localStart)) as Offset;
}
