/** How a lack of disk space shows in the status before the disk is full. */
import { queueReserveBytes } from '../../partition/index.ts';
import type { ObservedNode } from './observed-node.ts';

/** Null unless this node leads queue partitions that keep the remaining space for acknowledgements. */
export function refusedSends({ options: { config, store }, hosting }: ObservedNode): string | null {
  const spareBytes = (store.status().freeBytes ?? Infinity) - config.limits.freeBytesMin;
  const { length } = hosting
    .all()
    .filter((each) => each.queueHooks !== null && each.leading !== null && spareBytes < queueReserveBytes(each));
  return length === 0
    ? null
    : `queue partitions that refuse sends for lack of disk space on node ${config.node}: ${length}`;
}
