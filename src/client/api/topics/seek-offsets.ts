/** Turns the target of a `seek` into an offset for each partition. */
import { ClientError } from '../../client-error.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { partitionName } from '../../leader-requests.ts';
import type { PartitionOffset, TopicPartition } from '../../leader-requests.ts';
import { resolveOffsets } from '../../log-offsets.ts';
import type { OffsetPlace } from '../../log-offsets.ts';
import { integer } from '../arguments.ts';
import { offsetPlace } from './topic-selection.ts';
import type { PartitionSelector } from './topic-types.ts';

export function seekTarget(to: unknown, { partition }: PartitionSelector): OffsetPlace | number {
  if (typeof to !== 'number') return offsetPlace('the target of seek', to);
  if (partition === undefined) throw new TypeError('a seek to an offset needs a partition; for a time, pass a Date');
  return integer('offset', to, 0, Number.MAX_SAFE_INTEGER);
}

/** In the order of `partitions`. An offset outside a log is refused. */
export async function seekOffsets(
  kafka: KafkaClient,
  partitions: readonly TopicPartition[],
  target: OffsetPlace | number,
): Promise<readonly PartitionOffset[]> {
  if (typeof target !== 'number') return resolveOffsets(kafka, partitions, target, { isolation: 'committed' });
  const [starts, ends] = await Promise.all([
    resolveOffsets(kafka, partitions, 'earliest'),
    resolveOffsets(kafka, partitions, 'latest'),
  ]);
  return starts.map((start, at) => {
    const end = ends[at]?.offset ?? 0;
    if (target >= start.offset && target <= end) return { ...start, offset: target };
    const message = `cannot seek to offset ${target}: ${partitionName(start)} goes from ${start.offset} to ${end}`;
    throw new ClientError('refused', message, { code: 'OFFSET_OUT_OF_RANGE' });
  });
}
