/** A number that orders images even across a restore, where the metadata offset starts again. */
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import type { MetadataImage } from './image.ts';

/**
 * Every record raises it. A restore raises the producer id counter above the clock of its backup, so the target cluster is past
 * every value that the restored logs contain. Below level 3, older nodes compare such values with the offset alone.
 */
export function metadataClock({ end, featureLevel, nextProducerId }: MetadataImage): number {
  return featureLevel >= FeatureLevel.V3 ? end + nextProducerId : end;
}
