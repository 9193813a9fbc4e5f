import type { Partition } from '../../../partition/index.ts';

/** Whether offsets above the tiered end are on no disk, although the store has earlier ones. Only lost metadata or files cause it. */
export function hasMissingOffsets({ tier, localStart }: Partition): boolean {
  return tier !== null && tier.logStart < tier.tieredEnd && tier.tieredEnd < localStart;
}

/** A replica leads only after its log was compared with the tiered end (`src/partition/tier`), so any leader may trim. */
export function mayUpload(partition: Partition): boolean {
  return partition.leading !== null && !partition.awaitsMarkers && !hasMissingOffsets(partition);
}
