/** A number that orders images even across a restore, where the metadata offset starts again. */
import type { MetadataImage } from './image.ts';

/**
 * Every record raises it. A restore raises the producer id counter above the clock of its backup, so the target cluster is past
 * every value that the restored logs contain.
 */
export function metadataClock({ end, nextProducerId }: MetadataImage): number {
  return end + nextProducerId;
}
