/** Looks up messages by id, finished or not, with retries. */
import { API_TABLE, ZERO_UUID } from '../../kafka-wire/index.ts';
import type { Decoded } from '../../kafka-wire/index.ts';
import { refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { sourceName } from './queue-requests.ts';
import type { QueueSource } from './queue-requests.ts';
import { onQueueNode, untilDeleted } from './queue-route.ts';

export type JobsResponse = Decoded<typeof API_TABLE.messageGet.schema.response>;
export type FoundJob = JobsResponse['messages'][number];

/** With `waitMs` of at least 0 it is a long poll, which needs a {@link KafkaClient.fork}. `onTopicId` also sees failed attempts. */
export function getJobs(
  kafka: KafkaClient,
  source: QueueSource,
  partition: number,
  offsets: readonly number[],
  waitMs = -1,
  onTopicId?: (id: string) => void,
): Promise<JobsResponse> {
  const { topic, group = '' } = source;
  const { schema } = API_TABLE.messageGet;
  const request = async (node: number): Promise<JobsResponse> => {
    const response = await kafka.on(
      node,
      schema,
      { topic, group, partition, offsets, waitMs },
      waitMs + kafka.requestTimeoutMs,
    );
    if (response.topicId !== ZERO_UUID) onTopicId?.(response.topicId);
    refuseUnlessOk(response.errorCode, `look up a job of ${sourceName(source)}`, response.errorMessage);
    return response;
  };
  return onQueueNode(kafka, topic, request, Math.max(0, waitMs), untilDeleted(kafka));
}
