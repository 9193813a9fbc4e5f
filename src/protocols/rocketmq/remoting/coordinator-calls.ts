/** Calls to the coordinator of a group: the leader of its partition of `__consumer_offsets`, as for Kafka's groups. */
import { OFFSETS_TOPIC } from '../../../coordinators/groups/index.ts';
import { queueError } from '../../../queue/service/index.ts';
import type { LeaderHandler, Result } from '../../../queue/service/index.ts';
import type { NodeServices } from '../../index.ts';

const CREATION_MS = 10_000;

export type CoordinatorCall<Request, Response> = (
  group: string,
  request: Request,
  timeoutMs?: number,
) => Promise<Result<Response>>;

export function defineCoordinatorCall<Request, Response>(
  node: NodeServices,
  name: string,
  handler: LeaderHandler<Request, Response>,
): CoordinatorCall<Request, Response> {
  const call = node.queues.leaders.define(`rocketmq-${name}`, handler);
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
