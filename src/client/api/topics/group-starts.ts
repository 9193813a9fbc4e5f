/**
 * Where a member starts in the partitions of a new assignment, and the partition counts that it stores with its commits.
 *
 * A partition beyond its topic's stored count is new, and is read from its beginning. The count rises only over partitions that
 * have a commit. Otherwise one member's commit would make a new partition look old before its owner has seen it.
 */
import type { CommittedOffset } from '../../group-admin.ts';
import { partitionName } from '../../leader-requests.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { countMetadata, storedCounts } from '../../partition-counts.ts';
import type { ConsumerPlan } from './consumer-plan.ts';
import { formatStart, parseStart } from './start-bound.ts';
import type { Start } from './start-bound.ts';
import type { StartOffers } from './start-offers.ts';
import type { AssignedPartition } from './topic-types.ts';

/** Kafka's clients read it as no commit. kafkajs's `resetOffsets` commits it for the end of a partition. */
const NO_OFFSET = -1;
/** What `resetOffsets` commits for the beginning. A member that does not know bounds then skips nothing. */
const BEGINNING = -2;
const BOUND = ' flotilla.start=';

export interface GroupStart extends AssignedPartition {
  readonly start: Start;
  /** The count to store. */
  readonly count: number;
  /** The group has this start and this count already. */
  readonly isStored: boolean;
}

/** Null for a reset. */
function storedStart({ offset, metadata }: CommittedOffset): Start | null {
  return offset >= 0 ? offset : parseStart(metadata?.split(BOUND)[1] ?? '');
}

/** Null for a reset to the end. */
export function startOfCommit(commit: CommittedOffset): Start | null {
  return storedStart(commit) ?? (commit.offset === NO_OFFSET ? null : 0);
}

/** A bound goes into the metadata, so that no other client takes it for an offset. */
export function commitOfStart({ start, count }: GroupStart): { readonly offset: number; readonly metadata: string } {
  if (typeof start === 'number') return { offset: start, metadata: countMetadata(count) };
  const offset = start.term === 0 ? BEGINNING : NO_OFFSET;
  return { offset, metadata: countMetadata(count) + BOUND + formatStart(start) };
}

export function groupStarts(
  assigned: readonly AssignedPartition[],
  commits: readonly CommittedOffset[],
  { starts, ends }: Pick<ConsumerPlan, 'starts' | 'ends'>,
  offers: StartOffers,
): readonly GroupStart[] {
  const stored = storedCounts(commits);
  const byName = new Map(commits.map((commit) => [partitionName(commit), commit]));
  const own = new Set(assigned.map(partitionName));
  const getsCommit = (place: TopicPartition): boolean =>
    byName.has(partitionName(place)) || own.has(partitionName(place));
  const counts = new Map<string, number>();
  return assigned.map((place) => {
    const { topic, topicId, partition } = place;
    const known = stored.get(topic) ?? starts.countOf(topicId);
    let count = counts.get(topic) ?? known;
    while (getsCommit({ topic, partition: count })) count += 1;
    counts.set(topic, count);
    const commit = byName.get(partitionName(place));
    if (commit === undefined) {
      const start = partition < known ? offers.lower(place, starts.of(topicId, partition)) : 0;
      return { ...place, count, isStored: false, start };
    }
    const isStored = storedStart(commit) !== null && count === stored.get(topic);
    return { ...place, count, isStored, start: startOfCommit(commit) ?? ends.of(topicId, partition) };
  });
}
