/**
 * A queue's replica is in sync once it has the log, but it can deliver only when its index has read that log. A planned handover
 * therefore asks first. A failover does not.
 */
import type { NodeId } from '../../../../raft/index.ts';
import { isName, isWhole } from '../../../../storage/index.ts';
import { defineMethod, hasFields } from '../../../replication/rpc/index.ts';
import type { RpcClient } from '../../../replication/rpc/index.ts';
import { queueMode } from '../../metadata/index.ts';
import type { MetadataImage, Partition } from '../../metadata/index.ts';

type Place = Pick<Partition, 'topicId' | 'index'>;

const PARTITIONS_MAX = 1000;
const isPlace = hasFields({ topicId: isName, index: isWhole });

/** Whether the node's index of any of these partitions is far behind its log, and is catching up. */
export const IS_BUILDING_INDEX = defineMethod<{ readonly partitions: readonly Place[] }, boolean>('queue.is-indexing', {
  timeoutMs: 2000,
  isRequest: hasFields({
    partitions: (value) => Array.isArray(value) && value.length <= PARTITIONS_MAX && value.every(isPlace),
  }),
});

export function isQueuePartition({ topicsById }: MetadataImage, { topicId }: Place): boolean {
  const topic = topicsById.get(topicId);
  return topic !== undefined && queueMode(topic) !== null;
}

/** A node that does not respond holds nothing up. */
export async function buildingIndexes(
  rpc: Pick<RpcClient, 'call'>,
  nodes: readonly NodeId[],
  partitionsOf: (node: NodeId) => readonly Place[],
): Promise<readonly NodeId[]> {
  const found = await Promise.all(
    nodes.map(async (node) => {
      const partitions = partitionsOf(node)
        .slice(0, PARTITIONS_MAX)
        .map(({ topicId, index }) => ({ topicId, index }));
      const result = await rpc.call(node, IS_BUILDING_INDEX, { partitions });
      return result.kind === 'ok' && result.value ? [node] : [];
    }),
  );
  return found.flat();
}
