/** A caller's own job ids: checks one, and finds the job that has it. */
import { HEADER_LIMITS } from '../../../message/index.ts';
import { ClientError } from '../../client-error.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { queueOperation } from '../../queue/queue-operation.ts';
import { untilDeleted } from '../../queue/queue-route.ts';
import { invalid, text } from '../arguments.ts';
import type { MessagePlace } from '../message.ts';

export interface JobPlace extends MessagePlace {
  /** It was retried, and its copy has not arrived yet. */
  readonly isReturning?: true;
}

type Found = Omit<JobPlace, 'topic'> | null;

export function checkedJobId(value: unknown): string {
  const jobId = text('jobId', value);
  // UTF-8 has one replacement for all lone surrogates, so different ids would become one.
  if (/\p{Surrogate}/u.test(jobId) || Buffer.byteLength(jobId) > HEADER_LIMITS.keyBytes)
    throw invalid('jobId', `well-formed text of at most ${HEADER_LIMITS.keyBytes} bytes`, jobId);
  return jobId;
}

/** The last job that took the id. Callers go on with its position, so that a retried cancel cannot hit its successor. */
export async function findJob(kafka: KafkaClient, topic: string, jobId: string): Promise<JobPlace | null> {
  const found = await queueOperation<Found>(kafka, 'findJob', { topic }, { jobId }, untilDeleted(kafka));
  return found && { topic, ...found };
}

/** As `findJobs`, but it also tells whether a failed job is being retried, if the node can. */
export async function findJobsWithFailed(
  kafka: KafkaClient,
  topic: string,
  jobIds: readonly [string, ...string[]],
): Promise<readonly (JobPlace | null)[]> {
  try {
    const input = { jobIds, withFailed: true };
    const all = await queueOperation<readonly Found[]>(kafka, 'findJobs', { topic }, input, untilDeleted(kafka));
    return all.map((found) => found && { topic, ...found });
  } catch (error) {
    if (error instanceof ClientError && error.code === 'UNSUPPORTED_VERSION') return findJobs(kafka, topic, jobIds);
    throw error;
  }
}

/** One id goes by the operation that every release serves. */
export async function findJobs(
  kafka: KafkaClient,
  topic: string,
  jobIds: readonly [string, ...string[]],
): Promise<readonly (JobPlace | null)[]> {
  if (jobIds.length === 1) return [await findJob(kafka, topic, jobIds[0])];
  const all = await queueOperation<readonly Found[]>(kafka, 'findJobs', { topic }, { jobIds }, untilDeleted(kafka));
  return all.map((found) => found && { topic, ...found });
}
