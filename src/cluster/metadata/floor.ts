/** Where an image stands towards the floor, the lowest feature level at which clients are served. */
import { FLOOR_LEVEL } from '../../platform/feature-level/index.ts';
import type { MetadataImage } from './image.ts';

export function hasReachedFloor({ featureLevel }: MetadataImage): boolean {
  return featureLevel >= FLOOR_LEVEL;
}

/** False for an image that names no cluster yet: it has no level. */
export function isBelowFloor(image: MetadataImage): boolean {
  return image.clusterId !== null && !hasReachedFloor(image);
}
