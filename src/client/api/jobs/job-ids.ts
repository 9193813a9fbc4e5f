/** A caller's own job ids: checks one, and finds the job that has it. */
import { HEADER_LIMITS } from '../../../message/index.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { queueOperation } from '../../queue/queue-operation.ts';
import { invalid, text } from '../arguments.ts';
import type { MessagePlace } from '../message.ts';

export function checkedJobId(value: unknown): string {
  const jobId = text('jobId', value);
  // UTF-8 has one replacement for all lone surrogates, so different ids would become one.
  if (/\p{Surrogate}/u.test(jobId) || Buffer.byteLength(jobId) > HEADER_LIMITS.keyBytes)
    throw invalid('jobId', `well-formed text of at most ${HEADER_LIMITS.keyBytes} bytes`, jobId);
  return jobId;
}

/** The last job that took the id. Callers go on with its position, so that a retried cancel cannot hit its successor. */
export async function findJob(kafka: KafkaClient, topic: string, jobId: string): Promise<MessagePlace | null> {
  const found = await queueOperation<Omit<MessagePlace, 'topic'> | null>(kafka, 'findJob', { topic }, { jobId });
  return found && { topic, ...found };
}
