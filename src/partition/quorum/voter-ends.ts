/** Lets a follower of a quorum topic ask how far all voters have come, which only its leader knows. It keeps its tombstones until then. */
import { isName, isWhole } from '../../../storage/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import type { Partition, PartitionHooks, PartitionId } from '../partition.ts';

const VOTERS_END = defineMethod<Pick<PartitionId, 'topicId' | 'index'>, number | null>('partition.voters-end', {
  timeoutMs: 1000,
  requestBytesMax: 1024,
  isRequest: hasFields({ topicId: isName, index: isWhole }),
});

/** Serves the question on this node, and returns the function that asks others. */
export function exchangeVoterEnds(
  rpc: Pick<Rpc, 'serve' | 'call'>,
  partitionOf: (topicId: string, index: number) => Partition | null,
): NonNullable<PartitionHooks['askVotersEnd']> {
  rpc.serve(VOTERS_END, ({ topicId, index }) => {
    const partition = partitionOf(topicId, index);
    return Promise.resolve(partition?.leading == null ? null : partition.votersEnd);
  });
  return async (leader, { topicId, index }) => (await rpc.call(leader, VOTERS_END, { topicId, index })).value ?? null;
}
