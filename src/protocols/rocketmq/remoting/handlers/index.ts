/** The handler of each request code, and what its bytes count against. */
import type { Handler } from '../client.ts';
import { REQUEST } from '../codes.ts';
import { adminHandler } from './admin-support.ts';
import { createGroup, deleteGroup, groupConfig, listGroups } from './group-configs.ts';
import { groupConnections, groupProgress, groupsOfTopic, resetOffsets } from './group-progress.ts';
import { checkFilter, consumerList, heartbeat, lockQueues, unregister } from './membership.ts';
import { pull, queryOffset, queueBound, searchByTime, updateOffset } from './pull.ts';
import { clusterInfo, createTopic, deleteFromNameServer, deleteTopic, route, topicList } from './routes.ts';
import { endTransaction, reply, send } from './send.ts';
import { brokerStatus, topicConfig, topicStatus, trafficStatistics } from './statistics.ts';
import { queryMessage, sendBack, viewMessage } from './stored-messages.ts';

export const HANDLERS: ReadonlyMap<number, readonly [handler: Handler, traffic?: 'produce' | 'consume']> = new Map([
  [REQUEST.send, [send, 'produce']],
  [REQUEST.sendCompact, [send, 'produce']],
  [REQUEST.sendBatch, [send, 'produce']],
  [REQUEST.reply, [reply, 'produce']],
  [REQUEST.replyCompact, [reply, 'produce']],
  [REQUEST.sendBack, [sendBack, 'produce']],
  [REQUEST.endTransaction, [endTransaction]],
  [REQUEST.pull, [pull, 'consume']],
  [REQUEST.litePull, [pull, 'consume']],
  [REQUEST.viewMessage, [viewMessage, 'consume']],
  [REQUEST.queryMessage, [queryMessage, 'consume']],
  [REQUEST.queryOffset, [queryOffset]],
  [REQUEST.updateOffset, [updateOffset]],
  [REQUEST.minOffset, [queueBound]],
  [REQUEST.maxOffset, [queueBound]],
  [REQUEST.searchOffset, [searchByTime]],
  [REQUEST.earliestStoreTime, [searchByTime]],
  [REQUEST.heartbeat, [heartbeat]],
  [REQUEST.unregister, [unregister]],
  [REQUEST.consumerList, [consumerList]],
  [REQUEST.lock, [lockQueues]],
  [REQUEST.unlock, [lockQueues]],
  [REQUEST.checkFilter, [checkFilter]],
  [REQUEST.route, [route]],
  [REQUEST.clusterInfo, [clusterInfo]],
  [REQUEST.topicList, [topicList]],
  [REQUEST.createTopic, [createTopic]],
  [REQUEST.deleteTopic, [deleteTopic]],
  [REQUEST.deleteRoute, [deleteFromNameServer]],
  [REQUEST.deleteKeyValue, [deleteFromNameServer]],
  [REQUEST.createGroup, [createGroup]],
  [REQUEST.groupConfig, [groupConfig]],
  [REQUEST.topicConfig, [topicConfig]],
  [REQUEST.brokerStatus, [brokerStatus]],
  [REQUEST.topicStatus, [adminHandler(topicStatus), 'consume']],
  [REQUEST.trafficStatistics, [adminHandler(trafficStatistics), 'consume']],
  [REQUEST.groupProgress, [adminHandler(groupProgress), 'consume']],
  [REQUEST.groupsOfTopic, [adminHandler(groupsOfTopic), 'consume']],
  [REQUEST.groupConnections, [adminHandler(groupConnections), 'consume']],
  [REQUEST.listGroups, [adminHandler(listGroups), 'consume']],
  [REQUEST.resetOffsets, [adminHandler(resetOffsets), 'consume']],
  [REQUEST.deleteGroup, [adminHandler(deleteGroup), 'consume']],
]);
