/** What the metadata records of an index, both after an upload and when a listing has found one. */
import type { MetadataImage, TierRange } from '../../cluster/metadata/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import { digestSum, rangeBytes } from '../format/index.ts';
import type { RangeIndex } from '../format/index.ts';

export function rangeOf(index: RangeIndex, indexDigest: string, indexBytes: number, image: MetadataImage): TierRange {
  const { start: base, end, createdMs: startedAt, chunks } = index;
  const maxTimestamp = chunks.reduce((most, chunk) => Math.max(most, chunk.maxTimestamp), -1);
  const range = { base, end, indexDigest, indexBytes, bytes: rangeBytes(index), maxTimestamp, startedAt };
  const sum = image.featureLevel >= FeatureLevel.V10 ? digestSum(chunks) : 0;
  return sum === 0 ? range : { ...range, digestSum: sum };
}
