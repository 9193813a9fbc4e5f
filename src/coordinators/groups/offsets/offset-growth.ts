/** Which offsets of a commit are refused for lack of memory. An offset that only replaces another never is. */
import type { CoordinatorPartition } from '../coordinator-partition.ts';
import { offsetCost, textCost, topicCost } from '../group-costs.ts';

/** Clients vary short metadata from commit to commit, so up to this length it does not count as growth. */
const SHORT_METADATA_LENGTH = 64;

interface CommittedPlace {
  readonly topic: string;
  readonly index: number;
  readonly metadata: string;
}

/** The keys of all offsets that need more memory, if together they do not fit. */
export function offsetsWithoutMemory(
  { image, options }: CoordinatorPartition,
  groupId: string,
  offsets: ReadonlyMap<string, CommittedPlace>,
  age: 'new' | 'existing',
): readonly string[] {
  const growing: string[] = [];
  const newTopics = new Set<string>();
  let bytes = 0;
  for (const [key, { topic, index, metadata }] of offsets) {
    const stored = image.offset(groupId, topic, index);
    if (stored !== null && metadata.length <= Math.max(stored.metadata.length, SHORT_METADATA_LENGTH)) continue;
    growing.push(key);
    bytes += stored === null ? offsetCost(metadata) : textCost(metadata) - textCost(stored.metadata);
    if (!image.hasTopic(groupId, topic)) newTopics.add(topic);
  }
  for (const topic of newTopics) bytes += topicCost(groupId, topic);
  return growing.length === 0 || options.memory.admits(groupId, bytes, age) ? [] : growing;
}
