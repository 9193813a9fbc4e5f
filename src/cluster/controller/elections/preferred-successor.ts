/** Where leadership returns to. Each move goes to an earlier entry of one list, so moves end. */
import type { NodeId } from '../../../../raft/index.ts';
import { hasOtherSettings, isInRacks, preferredRacks, preferredReplicas } from '../../metadata/index.ts';
import type { MetadataImage, Partition } from '../../metadata/index.ts';
import { mayReturnTo } from '../../serving/index.ts';
import type { Facts } from './partition-change.ts';

/**
 * The in-sync replicas that should lead rather than the present leader, best first.
 * @param racks a pass over all partitions finds them once for each topic
 */
export function returningReplicas(
  image: MetadataImage,
  partition: Partition,
  racks = preferredRacks(image, image.topicsById.get(partition.topicId)),
): readonly NodeId[] {
  const { replicas, leader, isr } = partition;
  if (leader === null || (racks.length === 0 && leader === replicas[0])) return [];
  const preferred = preferredReplicas(image, partition);
  const isNear = (node: NodeId): boolean => isInRacks(image, racks, node) && !hasOtherSettings(image, node);
  // While the preferred racks are out of sync, the assigned order keeps the leaders spread over the others.
  const isAvailable = preferred.some((node) => isr.includes(node));
  const order = isAvailable ? preferred : replicas.slice(0, 1);
  const before = order.includes(leader) ? order.slice(0, order.indexOf(leader)) : order;
  // A leader that a move removes stays in its preferred rack for as long as it can.
  return before.filter((node) => isr.includes(node) && (isNear(node) || !isNear(leader)));
}

/** The replica that should take over now, if any. */
export function preferredSuccessor(
  facts: Facts,
  partition: Partition,
  excluded: readonly NodeId[] = [],
  racks?: readonly string[],
): NodeId | undefined {
  const { leader } = partition;
  if (leader === null) return undefined;
  return returningReplicas(facts.image, partition, racks).find(
    (node) => !excluded.includes(node) && mayReturnTo(facts, leader, node),
  );
}

/** A requested election moves leadership only to a preferred replica. */
export function requestedSuccessor(facts: Facts, partition: Partition): NodeId | undefined {
  const successor = preferredSuccessor(facts, partition);
  return preferredReplicas(facts.image, partition).find((node) => node === successor);
}

/** Whether a preferred replica leads, and no better one can take over. */
export function hasPreferredLeader(facts: Facts, partition: Partition): boolean {
  const isPreferred = preferredReplicas(facts.image, partition).some((node) => node === partition.leader);
  return isPreferred && requestedSuccessor(facts, partition) === undefined;
}
