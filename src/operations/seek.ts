/** Computes the offsets that a seek would commit for a group, within the bounds of each log. */
import { partitionName } from '../client/index.ts';
import type { CommittedOffset, PartitionOffset, TopicPartition } from '../client/index.ts';
import type { OperationContext } from './operation-context.ts';
import { offsetsAt, rangesOf, WHOLE_LOG } from './positions.ts';
import type { Position } from './positions.ts';

export interface SoughtOffset extends CommittedOffset {
  readonly previous: number | null;
  readonly lag: number;
  readonly clamped: boolean;
}

/** A shift leaves out the partitions that have no commit. */
export async function planSeek(
  context: OperationContext,
  candidates: readonly TopicPartition[],
  commits: readonly CommittedOffset[],
  to: Position | { readonly shift: number },
): Promise<readonly SoughtOffset[]> {
  if (typeof to !== 'object' || !('shift' in to))
    return planOffsets(context, await offsetsAt(context, candidates, to), commits);
  const current = new Map(commits.map((commit) => [partitionName(commit), commit.offset]));
  const targets = candidates.flatMap((each) => {
    const offset = current.get(partitionName(each));
    return offset === undefined ? [] : [{ ...each, offset: offset + to.shift }];
  });
  return planOffsets(context, targets, commits);
}

/** In the order of `targets`. */
export async function planOffsets(
  context: OperationContext,
  targets: readonly PartitionOffset[],
  commits: readonly CommittedOffset[],
): Promise<readonly SoughtOffset[]> {
  const current = new Map(commits.map((commit) => [partitionName(commit), commit]));
  return (await rangesOf(context, targets, WHOLE_LOG)).map(({ topic, partition, start, end }, at) => {
    const { offset: previous = null, metadata = null } = current.get(partitionName({ topic, partition })) ?? {};
    const target = targets[at]?.offset ?? start;
    const offset = Math.min(end, Math.max(start, target));
    return { topic, partition, previous, offset, lag: end - offset, clamped: offset !== target, metadata };
  });
}
