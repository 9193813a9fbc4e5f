/**
 * Where a member starts in the partitions of a new assignment, and the partition counts that it stores with its commits.
 *
 * A partition beyond its topic's stored count is new, and is read from its beginning. The count rises only over partitions that
 * have a commit. Otherwise one member's commit would make a new partition look old before its owner has seen it.
 */
import type { CommittedOffset } from '../../group-admin.ts';
import { partitionName } from '../../leader-requests.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { storedCounts } from '../../partition-counts.ts';
import type { ConsumerPlan } from './consumer-plan.ts';
import type { Start } from './start-offsets.ts';
import type { AssignedPartition } from './topic-types.ts';

/** What kafkajs's `resetOffsets` commits for the end of a partition. For its beginning, it commits -2. */
const RESET_TO_END = -1;

export interface GroupStart extends AssignedPartition {
  readonly start: Start;
  /** The count to store. */
  readonly count: number;
  /** The group has this start and this count already. */
  readonly isStored: boolean;
}

export function groupStarts(
  assigned: readonly AssignedPartition[],
  commits: readonly CommittedOffset[],
  { starts, ends }: Pick<ConsumerPlan, 'starts' | 'ends'>,
): readonly GroupStart[] {
  const stored = storedCounts(commits);
  const offsets = new Map(commits.map((commit) => [partitionName(commit), commit.offset]));
  const own = new Set(assigned.map(partitionName));
  const getsCommit = (place: TopicPartition): boolean =>
    offsets.has(partitionName(place)) || own.has(partitionName(place));
  const counts = new Map<string, number>();
  return assigned.map((place) => {
    const { topic, topicId, partition } = place;
    const known = stored.get(topic) ?? starts.countOf(topicId);
    let count = counts.get(topic) ?? known;
    while (getsCommit({ topic, partition: count })) count += 1;
    counts.set(topic, count);
    const offset = offsets.get(partitionName(place));
    if (offset === undefined)
      return { ...place, count, isStored: false, start: partition < known ? starts.of(topicId, partition) : 0 };
    if (offset >= 0) return { ...place, count, isStored: count === stored.get(topic), start: offset };
    return { ...place, count, isStored: false, start: offset === RESET_TO_END ? ends.of(topicId, partition) : 0 };
  });
}
