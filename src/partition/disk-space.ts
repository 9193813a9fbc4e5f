/** What a lack of disk space, on this node or on others, means for partitions. See docs/internals/disk-space.md. */
import type { NodeId } from '../../raft/index.ts';
import type { Store } from '../../storage/index.ts';
import { queueMode, requiredReplicas } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import type { Partition } from './partition.ts';

/** A topic with subscriptions copies no messages when it frees space, so its reserve need not grow with its segments. */
const SUBSCRIPTIONS_RESERVE_MAX = 32 << 20;
/** Above this, one queue with large segments must not move the leaderships of all other topics. */
const LOW_BYTES_MAX = 128 << 20;

/** Free space beyond `disk.free.min.bytes` that a queue keeps for acknowledgements and for reclaiming its log. */
export function queueReserveBytes({ settings }: Partition): number {
  return Math.min(2 * settings.log.segmentBytesMax, settings.queue === 'queue' ? Infinity : SUBSCRIPTIONS_RESERVE_MAX);
}

/** Call it regularly: only this makes a store that writes nothing notice that space was freed, or taken by another program. */
export function isLowOnSpace(
  store: Pick<Store, 'space' | 'status' | 'watchSpace'>,
  hosting: { all(): readonly Partition[] },
): boolean {
  store.watchSpace();
  if (store.status().isFull) return true;
  const { spareBytes } = store.space;
  if (spareBytes >= LOW_BYTES_MAX) return false;
  return hosting.all().some((each) => each.queueHooks !== null && spareBytes < queueReserveBytes(each));
}

/** Whether a queue partition refuses sends, because its leader or too many of its followers are short of space. */
export function refusesSends(partition: Partition): boolean {
  return partition.replica.log.space.spareBytes < queueReserveBytes(partition) || partition.lacksReplicasForSends;
}

/** Whether `nodes` include replicas of a queue partition, and it cannot commit without them. */
export function dependsOn(image: MetadataImage, topicId: string, index: number, nodes: readonly NodeId[]): boolean {
  const topic = image.topicsById.get(topicId);
  const partition = topic?.partitions[index];
  if (topic === undefined || partition === undefined || queueMode(topic) === null) return false;
  if (!partition.replicas.some((node) => nodes.includes(node))) return false;
  const others = partition.isr.filter((node) => !nodes.includes(node));
  return others.length < requiredReplicas(image, topic, partition);
}
