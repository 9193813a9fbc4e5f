/** Sends the generic request for a queue operation, with retries. Rejects with `ClientError`. */
import { API_TABLE } from '../../kafka-wire/index.ts';
import { ClientError, refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { sourceName } from './queue-requests.ts';
import type { QueueSource } from './queue-requests.ts';
import { onQueueNode } from './queue-route.ts';

/** A long poll passes its `waitMs`. */
export function queueOperation<Output>(
  kafka: KafkaClient,
  operation: string,
  source: QueueSource,
  input: object,
  givesUp?: (error: ClientError) => boolean,
  waitMs = 0,
): Promise<Output> {
  const [{ schema }, { topic, group = '' }] = [API_TABLE.queueOperation, source];
  const request = { topic, group, operation, input: Buffer.from(JSON.stringify(input)) };
  const kind = waitMs === 0 ? `${operation} ${sourceName(source)}` : undefined;
  const send = async (node: number): Promise<Output> => {
    const { errorCode, errorMessage, output } = await kafka.on(
      node,
      schema,
      request,
      waitMs + kafka.requestTimeoutMs,
      kind,
    );
    refuseUnlessOk(
      errorCode,
      `${operation.replace(/(Step|Jobs|ByState)$/, '')} on ${sourceName(source)}`,
      errorMessage,
    );
    if (output === null) throw new ClientError('protocol', 'empty QueueOperation response');
    return JSON.parse(Buffer.from(output).toString()) as Output;
  };
  return onQueueNode(kafka, topic, send, waitMs, givesUp);
}
