/** Which replicas should lead a partition. The preference never reorders replicas, so removing it restores the assigned leaders. */
import type { NodeId } from '../../../raft/index.ts';
import { listOf } from './config-definition.ts';
import type { MetadataImage, Partition, Topic } from './image.ts';
import { hasOtherSettings } from './node-settings.ts';
import { PREFERRED_RACKS } from './rack-list.ts';

const NO_RACKS: readonly string[] = [];

/** The topic's own list, even an empty one, or else the cluster's. */
export function preferredRacks(image: MetadataImage, topic: Pick<Topic, 'configs'> | undefined): readonly string[] {
  const value = topic?.configs.get(PREFERRED_RACKS) ?? image.clusterConfigs.get(PREFERRED_RACKS);
  return value === undefined ? NO_RACKS : listOf(value);
}

export function isInRacks(
  { brokers }: Pick<MetadataImage, 'brokers'>,
  racks: readonly string[],
  node: NodeId,
): boolean {
  return racks.some((rack) => rack === brokers.get(node)?.rack);
}

/**
 * The replicas in the preferred racks, or else the first replica. The first of them is the preferred leader. A replica does not count
 * if a move removes it, or if its node joined with other settings.
 */
export function preferredReplicas(
  image: MetadataImage,
  { topicId, replicas, reassignment }: Pick<Partition, 'topicId' | 'replicas' | 'reassignment'>,
): readonly NodeId[] {
  const racks = preferredRacks(image, image.topicsById.get(topicId));
  const inRacks = replicas.filter(
    (node) =>
      isInRacks(image, racks, node) && !hasOtherSettings(image, node) && reassignment?.target.includes(node) !== false,
  );
  return inRacks.length > 0 ? inRacks : replicas.slice(0, 1);
}
