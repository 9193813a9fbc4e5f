/** Handlers for Flotilla's own queue requests: a thin layer on the node's queue service. */
import type { MessageService } from '../../../../queue/message-service/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { controlHandler } from './control.ts';
import { historyHandlers } from './history.ts';
import { duplicatesHandler } from './duplicates.ts';
import { inspectHandlers } from './inspect.ts';
import { messageGetHandler } from './job-reports.ts';
import { halfMessageHandlers, lookupHandlers } from './message-handlers.ts';
import type { QueueBroker } from './queue-responses.ts';
import { receiveAndSettleHandlers } from './receive-and-settle.ts';
import { scheduleHandlers } from './schedule-handlers.ts';

export function queueHandlers(broker: QueueBroker, messages: MessageService): readonly ApiHandler[] {
  return [
    ...receiveAndSettleHandlers(broker),
    ...inspectHandlers(broker),
    messageGetHandler(broker),
    controlHandler(broker),
    duplicatesHandler(broker, messages),
    ...lookupHandlers(broker, messages),
    ...historyHandlers(broker, messages),
    ...halfMessageHandlers(broker, messages),
    ...scheduleHandlers(broker, messages),
  ];
}
