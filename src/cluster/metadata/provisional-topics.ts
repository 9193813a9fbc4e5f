/**
 * A Metadata request does not say whether its client reads or writes, so the topic that it creates is provisional: a queue or stream
 * may replace it. Its leaders append no record until the controller has made it an ordinary topic, so a replacement loses none.
 */
import type { MetadataImage, Topic } from './image.ts';

/** A config or a binding shows that somebody wants the topic as it is. */
export function isReplaceable({ topicsByName, routing }: MetadataImage, name: string): boolean {
  const topic = topicsByName.get(name);
  return topic?.provisional === true && topic.configs.size === 0 && !routing.byDestination.has(name);
}

/** The topic of this name, unless a new queue would replace it. */
export function lastingTopic(image: MetadataImage, name: string): Topic | undefined {
  return isReplaceable(image, name) ? undefined : image.topicsByName.get(name);
}
