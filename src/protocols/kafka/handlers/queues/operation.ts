/** QueueOperation: the generic request, for the operations that have no request of their own. */
import { API_TABLE } from '../../../../kafka-wire/index.ts';
import { runGeneric } from '../../../../queue/operations/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { NO_ERROR, sourceOf, statusOf } from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

export function operationHandler(broker: QueueBroker): ApiHandler {
  return apiHandler(
    API_TABLE.queueOperation,
    async (request, { caller }) => {
      const operations = broker.operations.as(caller, 'QueueOperation');
      const result = await runGeneric(operations, request.operation, sourceOf(request), request.input);
      return respond(
        result.kind === 'ok' ? { ...NO_ERROR, output: result.value } : statusOf(broker, request.topic, result),
      );
    },
    { pipelined: true },
  );
}
