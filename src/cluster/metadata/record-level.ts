/** The feature level that each metadata record needs. An older node exits on a kind that it does not know. */
import { FeatureLevel, FLOOR_LEVEL } from '../../platform/feature-level/index.ts';
import type { MetadataRecord } from './record.ts';

/** The kinds that the last release does not read. */
const ABOVE_FLOOR: Partial<Record<MetadataRecord['kind'], number>> = {
  'tier-set': FeatureLevel.V9,
  'tier-changed': FeatureLevel.V9,
  'tier-store-set': FeatureLevel.V9,
  'tier-forgotten': FeatureLevel.V9,
  'tier-barred': FeatureLevel.V9,
};

/** Whether the controller may append `record` while the cluster is at `level`. */
export function isAllowedAtLevel(record: MetadataRecord, level: number): boolean {
  if (record.kind === 'partition-changed' && record.lossy?.some((each) => each.eligibleDirectory) === true)
    return level >= FeatureLevel.V9;
  return level >= (ABOVE_FLOOR[record.kind] ?? FLOOR_LEVEL);
}
