/** A caller's own job ids: checks one, and finds the job that has it. */
import { API_TABLE } from '../../kafka-wire/index.ts';
import { HEADER_LIMITS } from '../../message/index.ts';
import { ClientError, refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { onQueueNode } from '../queue/queue-route.ts';
import { invalid, text } from './arguments.ts';
import type { MessagePlace } from './message.ts';

export function checkedJobId(value: unknown): string {
  const jobId = text('jobId', value);
  // UTF-8 has one replacement for all lone surrogates, so different ids would become one.
  if (/\p{Surrogate}/u.test(jobId) || Buffer.byteLength(jobId) > HEADER_LIMITS.keyBytes)
    throw invalid('jobId', `well-formed text of at most ${HEADER_LIMITS.keyBytes} bytes`, jobId);
  return jobId;
}

/** The last job that took the id. Callers go on with its position, so that a retried cancel cannot hit its successor. */
export function findJob(kafka: KafkaClient, topic: string, jobId: string): Promise<MessagePlace | null> {
  const { schema } = API_TABLE.queueFindJob;
  return onQueueNode(kafka, topic, async (node) => {
    if ((await kafka.link(node)).version(schema) === null)
      throw new ClientError('refused', `node ${node} is too old for job ids: upgrade the cluster`, {
        code: 'UNSUPPORTED_VERSION',
      });
    const { errorCode, errorMessage, partition, offset } = await kafka.on(node, schema, { topic, jobId });
    refuseUnlessOk(errorCode, `find a job of ${topic}`, errorMessage);
    return offset < 0 ? null : { topic, partition, offset };
  });
}
