/** Finds the local topic that a mirror writes to. A mirror's entry can outlive that topic. */
import type { MetadataImage, Topic } from './image.ts';
import type { Mirror } from './mirrors.ts';

/** Null if there is none: it could not be created, was deleted, or has been promoted. */
export function mirrorCopyOf(image: MetadataImage, mirror: Mirror, topic: string): Topic | null {
  const copy = image.topicsById.get(mirror.topics.get(topic)?.topicId ?? '');
  return copy?.importing?.kind === 'mirror' && copy.importing.name === mirror.name ? copy : null;
}
