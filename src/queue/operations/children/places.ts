/** Finds the partition that a wait or a claim names, also after a restore has changed topic ids. */
import { haveSameOrigin, metadataClock } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import type { NamedPartition } from '../../engine/index.ts';
import type { PartitionRef } from '../../service/index.ts';

/** Null: this image is too old to tell, or the topic is still being restored. */
export function currentPlace(
  image: MetadataImage,
  { topicId, topic: name, partition }: NamedPartition,
  knownAt: number,
): PartitionRef | 'deleted' | null {
  const named = image.topicsByName.get(name);
  const isCurrent = metadataClock(image) >= knownAt;
  const successor = isCurrent && named !== undefined && haveSameOrigin(topicId, named.id) ? named : undefined;
  const topic = image.topicsById.get(topicId) ?? successor;
  if (topic?.partitions[partition] === undefined) return isCurrent ? 'deleted' : null;
  return topic.importing === undefined ? { topicId: topic.id, partition } : null;
}

/** Whether `named` means the caller, and not a restored copy beside it or its original. Null: this image cannot tell. */
export function meansCaller(
  image: MetadataImage,
  named: NamedPartition,
  knownAt: number,
  caller: PartitionRef,
): boolean | null {
  if (named.partition !== caller.partition) return false;
  if (named.topicId === caller.topicId) return true;
  const place = image.topicsById.has(caller.topicId) ? currentPlace(image, named, knownAt) : null;
  return place === null ? null : place !== 'deleted' && place.topicId === caller.topicId;
}
