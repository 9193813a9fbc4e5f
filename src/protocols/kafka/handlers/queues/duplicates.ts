/** QueueDuplicates: tells a producer which of its messages were duplicates. */
import { API_TABLE } from '../../../../kafka-wire/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { NO_ERROR, statusOf } from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

export function duplicatesHandler(broker: QueueBroker): ApiHandler {
  return apiHandler(
    API_TABLE.queueDuplicates,
    async ({ topic, partition, offset, count }, { caller }) => {
      const range = { partition, offset, count };
      const result = await broker.operations.as(caller, 'QueueDuplicates').run('duplicates', { topic }, range);
      return respond(
        result.kind === 'ok'
          ? { ...NO_ERROR, ...result.value }
          : { ...statusOf(broker, topic, result), duplicates: [] },
      );
    },
    { pipelined: true },
  );
}
