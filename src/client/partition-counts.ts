/** The partition count that `consume` stores in the metadata of its commits, so that a group can tell which partitions are new. */
import type { CommittedOffset } from './group-admin.ts';

export const countMetadata = (count: number): string => `flotilla.partitions=${count}`;

/** By topic, the highest count among its commits. */
export function storedCounts(commits: readonly CommittedOffset[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { topic, metadata } of commits) {
    const [, count] = /^flotilla\.partitions=(\d{1,9})(?: |$)/.exec(metadata ?? '') ?? [];
    if (count !== undefined) counts.set(topic, Math.max(counts.get(topic) ?? 0, Number(count)));
  }
  return counts;
}
