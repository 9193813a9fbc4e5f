/** The memory limit of the tiers' metadata. An upload that only extends a range in the same term is never refused. */
import { clusterLimit, noMemoryFor, partitionTierBytes, STATE_KINDS, tierBytes } from '../../memory/index.ts';
import type { MetadataImage, PartitionTier } from '../../metadata/index.ts';
import { memoryRefusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';

function refuseTierBytes(image: MetadataImage, added: number): Refusal | null {
  const limit = clusterLimit(image, 'tiers');
  if (added <= 0 || tierBytes(image.tiers) + added <= limit) return null;
  return memoryRefusal('invalid-config', noMemoryFor('tiers', limit));
}

export function refuseTierGrowth(image: MetadataImage, before: PartitionTier, after: PartitionTier): Refusal | null {
  return refuseTierBytes(image, partitionTierBytes(after) - partitionTierBytes(before));
}

export function refuseNewTier(image: MetadataImage, partitions: number): Refusal | null {
  return refuseTierBytes(image, partitions * STATE_KINDS.tiers.costs.partition);
}
