/** Turns positions, such as `beginning` or a time, into the offsets of partitions. */
import { resolveOffsets } from '../client/index.ts';
import type { ConsumerAssignment, PartitionOffset, TopicPartition } from '../client/index.ts';
import type { OperationContext } from './operation-context.ts';
import { timeOrNull } from './typed-values.ts';

export type Position = ConsumerAssignment['from'];
export type Isolation = 'committed' | 'uncommitted';

export function positionOrNull(given: string, now: number): Position | null {
  const text = given.trim();
  if (text === 'beginning' || text === 'earliest' || text === 'start') return 'earliest';
  if (text === 'end' || text === 'latest') return 'latest';
  if (/^\d{1,15}$/.test(text)) return { offset: Number(text) };
  const time = timeOrNull(text, now);
  return time === null ? null : { time };
}

/** In the order of `partitions`. An explicit offset is returned unchanged, even if it is outside the log. */
export async function offsetsAt(
  { access }: OperationContext,
  partitions: readonly TopicPartition[],
  position: Position,
  isolation: Isolation = 'uncommitted',
): Promise<readonly PartitionOffset[]> {
  if (typeof position === 'object' && 'offset' in position)
    return partitions.map(({ topic, partition }) => ({ topic, partition, offset: position.offset }));
  return resolveOffsets(access.kafka, partitions, position, { isolation, timeoutMs: access.leaderTimeoutMs });
}

/** Half-open. */
export interface OffsetRange extends TopicPartition {
  readonly start: number;
  readonly end: number;
}

export interface Bounds {
  readonly from: Position;
  /** Null: no end. */
  readonly until: Position | null;
  readonly isolation: Isolation;
}

export const WHOLE_LOG: Bounds = { from: 'earliest', until: 'latest', isolation: 'uncommitted' };

/** In the order of `partitions`. A bounded range never extends beyond the current end of the log. */
export async function rangesOf(
  context: OperationContext,
  partitions: readonly TopicPartition[],
  { from, until, isolation }: Bounds,
): Promise<readonly OffsetRange[]> {
  const at = (position: Position): Promise<readonly PartitionOffset[]> =>
    offsetsAt(context, partitions, position, isolation);
  const starts = await at(from);
  const ends = until === null ? [] : await at('latest');
  const limits = until === null || until === 'latest' ? [] : await at(until);
  return starts.map(({ topic, partition, offset }, index) => ({
    topic,
    partition,
    start: offset,
    end: Math.min(ends[index]?.offset ?? Infinity, limits[index]?.offset ?? Infinity),
  }));
}
