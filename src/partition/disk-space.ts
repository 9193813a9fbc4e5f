/** When a node has too little disk space to lead partitions. The controller then moves its leaderships elsewhere. */
import type { StoreStatus } from '../../storage/index.ts';
import type { Partition } from './partition.ts';

/** Free space beyond `disk.free.min.bytes` that a queue keeps for acknowledgements and for reclaiming its log. */
export function queueReserveBytes(partition: Partition): number {
  return 2 * partition.settings.log.segmentBytesMax;
}

export function isLowOnSpace(
  { isFull, freeBytes }: StoreStatus,
  freeBytesMin: number,
  hosted: readonly Partition[],
): boolean {
  if (isFull || freeBytes === null) return isFull;
  return hosted.some((each) => each.queueHooks !== null && freeBytes - freeBytesMin < queueReserveBytes(each));
}
