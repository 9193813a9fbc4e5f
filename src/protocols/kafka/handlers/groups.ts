/** The group APIs: each request goes to the coordinator's function for it. */
import {
  consumerGroupDescribe,
  consumerGroupHeartbeat,
  deleteGroups,
  describeGroups,
  findCoordinator,
  heartbeat,
  joinGroup,
  leaveGroup,
  listGroups,
  offsetCommit,
  offsetDelete,
  offsetFetch,
  syncGroup,
  txnOffsetCommit,
} from '../../../coordinators/groups/index.ts';
import type { GroupCoordinator, GroupRequestContext } from '../../../coordinators/groups/index.ts';
import { hostOf } from '../../../security/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler, RequestContext } from '../server/index.ts';
import type { TransactionCoordinator } from '../../../coordinators/transactions/index.ts';
import { API_TABLE } from '../../../kafka-wire/index.ts';

export function contextOf(context: RequestContext): GroupRequestContext {
  const { access } = context;
  return {
    version: context.version,
    clientId: context.clientId,
    clientHost: `/${hostOf(context.remote)}`,
    receivedAt: context.receivedAt,
    topicFilter: access && { stamp: access.stamp, allows: (name) => access.allows('describe', 'topic', name) },
  };
}

export function groupHandlers(groups: GroupCoordinator, transactions: TransactionCoordinator): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.findCoordinator, (request, context) => {
      const found = findCoordinator(groups, request, contextOf(context), transactions.topic, context.listener?.name);
      // librdkafka looks its coordinator up on another connection. Unless that closes too, a node that is cut off keeps naming itself.
      if (context.work?.isRefused === false) {
        const topic = request.keyType === 0 ? groups.topic : transactions.topic;
        const index = topic.partitionOf(request.coordinatorKeys[0] ?? request.key);
        if (index === null) context.work.refuse();
        else context.work.reads = [{ name: topic.name, topicId: null, index }];
      }
      return respond(found);
    }),
    apiHandler(API_TABLE.joinGroup, async (request, context) =>
      respond(await joinGroup(groups, request, contextOf(context))),
    ),
    apiHandler(API_TABLE.syncGroup, async (request, context) =>
      respond(await syncGroup(groups, request, contextOf(context))),
    ),
    apiHandler(API_TABLE.heartbeat, async (request) => respond(await heartbeat(groups, request))),
    apiHandler(API_TABLE.leaveGroup, async (request, context) =>
      respond(await leaveGroup(groups, request, contextOf(context))),
    ),
    apiHandler(API_TABLE.offsetCommit, async (request, context) =>
      respond(await offsetCommit(groups, request, contextOf(context))),
    ),
    apiHandler(API_TABLE.txnOffsetCommit, async (request, context) =>
      respond(await txnOffsetCommit(groups, request, contextOf(context))),
    ),
    apiHandler(API_TABLE.offsetFetch, async (request, context) =>
      respond(await offsetFetch(groups, request, contextOf(context))),
    ),
    apiHandler(API_TABLE.describeGroups, (request, context) =>
      respond(describeGroups(groups, request, contextOf(context))),
    ),
    apiHandler(API_TABLE.listGroups, (request) => respond(listGroups(groups, request))),
    apiHandler(API_TABLE.deleteGroups, async (request) => respond(await deleteGroups(groups, request))),
    apiHandler(API_TABLE.consumerGroupHeartbeat, async (request, context) =>
      respond(await consumerGroupHeartbeat(groups, request, contextOf(context))),
    ),
    apiHandler(API_TABLE.consumerGroupDescribe, (request) => respond(consumerGroupDescribe(groups, request))),
    apiHandler(API_TABLE.offsetDelete, async (request) => respond(await offsetDelete(groups, request))),
  ];
}
