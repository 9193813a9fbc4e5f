/** Finds the schedules whose last copy may be a replica's queue index. See "Derived state" in docs/internals/gaps.md. */
import type { NodeId } from '../../../../raft/index.ts';
import { isName } from '../../../../storage/index.ts';
import { defineMethod, hasFields } from '../../../replication/rpc/index.ts';
import type { RpcClient } from '../../../replication/rpc/index.ts';

interface DamagedSchedules {
  /** How far the index has read. Null: the replica is offline, or its index is being loaded. */
  readonly end: number | null;
  readonly names: readonly string[];
}

/** Of partition 0, which holds a queue's schedules. */
export const DAMAGED_SCHEDULES = defineMethod<{ readonly topicId: string }, DamagedSchedules>('loss.schedules', {
  timeoutMs: 5000,
  isRequest: hasFields({ topicId: isName }),
});

/** The furthest index comes first, since it knows of later changes. Equal ones keep the order of `nodes`. */
export async function damagedSchedules(
  rpc: Pick<RpcClient, 'call'>,
  topicId: string,
  nodes: readonly NodeId[],
): Promise<readonly (DamagedSchedules & { readonly node: NodeId })[]> {
  const indexes = await Promise.all(
    nodes.map(async (node) => {
      const result = await rpc.call(node, DAMAGED_SCHEDULES, { topicId });
      if (result.kind === 'ok') return { node, ...result.value };
      return { node, end: null, names: [] };
    }),
  );
  return indexes.sort((left, right) => (right.end ?? 0) - (left.end ?? 0));
}
