/** Sends an operation to the leaders of its topic's partitions. */
import { ok } from '../service/index.ts';
import type { PartitionRef, Result } from '../service/index.ts';
import type { Call } from './operation.ts';

export function partitionOf({ topic }: Call, partition: number): PartitionRef {
  return { topicId: topic.id, partition };
}

/** Resolves to the values by partition, or to the first error. */
export async function onPartitions<Value>(
  { topic }: Pick<Call, 'topic'>,
  send: (to: PartitionRef) => Promise<Result<Value>>,
): Promise<Result<readonly Value[]>> {
  const results = await Promise.all(topic.partitions.map(({ topicId, index }) => send({ topicId, partition: index })));
  const failed = results.find((result) => result.kind === 'error');
  return failed ?? ok(results.flatMap((result) => (result.kind === 'ok' ? [result.value] : [])));
}
