/** Calls to the coordinator of a group: the leader of its partition of `__consumer_offsets`, as for Kafka's groups. */
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import type { NodeOperations } from '../../queue/operations/index.ts';
import { queueError } from '../../queue/service/index.ts';
import type { LeaderHandler, QueueService, Result } from '../../queue/service/index.ts';
import type { RequestCheck } from '../../replication/rpc/index.ts';
import { OFFSETS_TOPIC } from '../groups/index.ts';
import type { GroupCoordinator } from '../groups/index.ts';

/** What pull groups need from their node. */
export interface GroupNode {
  readonly options: { readonly ports: Pick<Ports, 'clock' | 'log'>; readonly incarnation: string };
  readonly coordinators: { readonly groups: GroupCoordinator };
  readonly rpc: { readonly allowanceMs: number };
  readonly queues: QueueService;
  readonly operations: NodeOperations;
  image(): MetadataImage;
  untilApplied(applied: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean>;
}

const CREATION_MS = 10_000;

export type CoordinatorCall<Request, Response> = (
  group: string,
  request: Request,
  timeoutMs?: number,
) => Promise<Result<Response>>;

/** The name, and the fields of the request and the response, are wire format between nodes. */
export function defineCoordinatorCall<Request, Response>(
  node: GroupNode,
  name: string,
  handler: LeaderHandler<Request, Response>,
  isRequest?: RequestCheck,
): CoordinatorCall<Request, Response> {
  const call = node.queues.leaders.define(`rocketmq-${name}`, handler, isRequest);
  return async (group, request, timeoutMs) => {
    // Asking for the partition has a missing topic created.
    if (node.coordinators.groups.partitionOf(group) === null)
      await node.untilApplied((image) => image.topicsByName.has(OFFSETS_TOPIC), CREATION_MS);
    const topicId = node.image().topicsByName.get(OFFSETS_TOPIC)?.id;
    const partition = node.coordinators.groups.partitionOf(group);
    if (topicId === undefined || partition === null)
      return queueError('unavailable', `topic ${OFFSETS_TOPIC} could not be created yet`);
    return await call({ topicId, partition }, request, timeoutMs);
  };
}
