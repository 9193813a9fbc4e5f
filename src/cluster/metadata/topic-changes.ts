/** The topics that differ between two images. Code that runs for every image uses this instead of iterating over all topics. */
import type { MetadataImage, Topic } from './image.ts';
import { PersistentMap } from './persistent-map.ts';
import type { Change } from './persistent-map.ts';

export type TopicChange = Change<Topic>;
type Topics = Pick<MetadataImage, 'topicsById'>;

/** Removed topics come first. Without `before`, every topic is new. */
export function topicChanges(before: Topics | null, after: Topics): readonly TopicChange[] {
  return PersistentMap.changes(before?.topicsById ?? PersistentMap.from(), after.topicsById);
}

/** Remembers the last image, for state that is derived from the topics. */
export class TopicChanges {
  #seen: Topics | null = null;

  /** The changes since the previous call. */
  upTo(image: Topics): readonly TopicChange[] {
    const changes = topicChanges(this.#seen, image);
    this.#seen = image;
    return changes;
  }
}
