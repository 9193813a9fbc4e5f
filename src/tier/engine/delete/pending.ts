/** Lists the topics whose objects await deletion, and when they are due, for the status. */
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import type { NoticedTier, StoredNotice } from '../../format/index.ts';
import type { PendingDeletion } from '../../status.ts';
import { coverageOf, covers } from './coverage.ts';

const LISTED_MAX = 100;

/** `due` are those of the `standing` notices that have waited long enough. */
export function pendingDeletions(
  deletable: readonly NoticedTier[],
  standing: readonly StoredNotice[],
  due: readonly StoredNotice[],
  noticeMs: number,
): readonly PendingDeletion[] {
  const done = coverageOf(due);
  const coverages = standing.map((notice) => coverageOf([notice]));
  return deletable
    .filter((tier) => tier.retired || !covers(done.get(tier.id), tier))
    .slice(0, LISTED_MAX)
    .map((tier) => {
      const first = standing.find((_, at) => covers(coverages[at]?.get(tier.id), tier));
      const dueMs = first === undefined ? null : first.writtenMs + noticeMs;
      return { tierId: tier.id, topic: tier.topic, retired: tier.retired, dueMs };
    });
}

/** Brings the retired tiers up to date. */
export function withRetired(pending: readonly PendingDeletion[], { tiers }: MetadataImage): readonly PendingDeletion[] {
  const retired: PendingDeletion[] = [];
  for (const { id: tierId, topicName: topic } of tiers.retired.values()) {
    if (retired.length === LISTED_MAX) break;
    const known = pending.find((each) => each.retired && each.tierId === tierId);
    retired.push(known ?? { tierId, topic, retired: true, dueMs: null });
  }
  const live = pending.filter((each) => !each.retired && !tiers.retired.has(each.tierId));
  return [...retired, ...live].slice(0, LISTED_MAX);
}
