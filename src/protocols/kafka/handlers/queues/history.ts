/** QueueHistory, QueueReplay and QueueEraseHistory: each is one queue operation. */
import { API_TABLE } from '../../../../kafka-wire/index.ts';
import type { Decoded } from '../../../../kafka-wire/index.ts';
import type { HistoryOptions } from '../../../../queue/operations/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { NO_ERROR, sourceOf, statusOf, topicIdOf } from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

function optionsOf({
  from,
  to,
  causes,
  maxMessages: max,
  cursor,
}: Decoded<typeof API_TABLE.queueHistory.schema.request>): HistoryOptions {
  return {
    from: from === -1 ? undefined : from,
    to: to === -1 ? undefined : to,
    causes,
    max,
    cursor: cursor ?? undefined,
  };
}

export function historyHandlers(broker: QueueBroker): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.queueHistory, async (request, { caller }) => {
      const topicId = topicIdOf(broker, request.topic);
      const result = await broker.operations
        .as(caller, 'QueueHistory')
        .run('history', sourceOf(request), optionsOf(request));
      return respond(
        result.kind === 'ok'
          ? { ...NO_ERROR, ...result.value, topicId }
          : { ...statusOf(broker, request.topic, result), messages: [] },
      );
    }),
    apiHandler(API_TABLE.queueReplay, async (request, { caller }) => {
      const options = {
        ...optionsOf(request),
        ids: request.only ?? undefined,
        again: request.again,
        dryRun: request.dryRun,
      };
      const result = await broker.operations.as(caller, 'QueueReplay').run('replay', sourceOf(request), options);
      return respond(result.kind === 'ok' ? { ...NO_ERROR, ...result.value } : statusOf(broker, request.topic, result));
    }),
    apiHandler(API_TABLE.queueEraseHistory, async (request, { caller }) => {
      const result = await broker.operations.as(caller, 'QueueEraseHistory').run('eraseHistory', sourceOf(request), {
        validateOnly: request.validateOnly,
        beforePurge: request.beforePurge,
      });
      return respond(result.kind === 'ok' ? NO_ERROR : statusOf(broker, request.topic, result));
    }),
  ];
}
