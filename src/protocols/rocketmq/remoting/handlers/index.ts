/** The handler of each request code, and what its bytes count against. */
import type { Handler } from '../client.ts';
import { REQUEST } from '../codes.ts';
import { checkFilter, consumerList, heartbeat, lockQueues, unregister } from './membership.ts';
import { pull, queryOffset, queueBound, searchByTime, updateOffset } from './pull.ts';
import { clusterInfo, createGroup, createTopic, deleteRoute, deleteTopic, route, topicList } from './routes.ts';
import { endTransaction, reply, send } from './send.ts';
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
  [REQUEST.deleteRoute, [deleteRoute]],
  [REQUEST.createGroup, [createGroup]],
]);
