/** Handlers for Flotilla's own queue requests: they convert fields for the node's queue service and operations. */
import type { ApiHandler } from '../../server/index.ts';
import { controlHandler } from './control.ts';
import { historyHandlers } from './history.ts';
import { duplicatesHandler } from './duplicates.ts';
import { inspectHandlers } from './inspect.ts';
import { messageGetHandler } from './job-reports.ts';
import { halfMessageHandlers, lookupHandlers } from './message-handlers.ts';
import { operationHandler } from './operation.ts';
import type { QueueBroker } from './queue-responses.ts';
import { receiveAndSettleHandlers } from './receive-and-settle.ts';
import { scheduleHandlers } from './schedule-handlers.ts';

export function queueHandlers(broker: QueueBroker): readonly ApiHandler[] {
  return [
    ...receiveAndSettleHandlers(broker),
    ...inspectHandlers(broker),
    messageGetHandler(broker),
    controlHandler(broker),
    operationHandler(broker),
    duplicatesHandler(broker),
    ...lookupHandlers(broker),
    ...historyHandlers(broker),
    ...halfMessageHandlers(broker),
    ...scheduleHandlers(broker),
  ];
}
