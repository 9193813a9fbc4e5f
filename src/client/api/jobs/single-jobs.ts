/** The calls on single jobs of a queue or subscription. Those of one turn share a request for each partition. */
import { MESSAGE_BATCH_MAX } from '../../../kafka-wire/index.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { QueueAdmin } from '../../queue/queue-admin.ts';
import { queueOperation } from '../../queue/queue-operation.ts';
import type { QueueSource } from '../../queue/queue-requests.ts';
import { TurnBatches } from '../../turn-batches.ts';
import type { BatchPlan } from '../../turn-batches.ts';
import type { MessagePlace } from '../message.ts';
import { findJobs, findJobsWithFailed } from './job-ids.ts';
import type { JobPlace } from './job-ids.ts';
import { getPlacedJobs } from './job-results.ts';
import type { JobInTree } from './result-types.ts';

type Places = readonly [MessagePlace, ...MessagePlace[]];

const RETRIES_MAX = 200;
const REMOVALS_MAX = 200;

const named = (places: Places): { readonly partition: number; readonly offsets: readonly number[] } => ({
  partition: places[0].partition,
  offsets: places.map(({ offset }) => offset),
});

/** One job goes by the request that every release serves. */
async function cancel(
  kafka: KafkaClient,
  source: QueueSource,
  places: Places,
  running: boolean,
): Promise<readonly boolean[]> {
  if (places.length === 1) return [await new QueueAdmin(kafka).cancel(source, places[0], running)];
  return queueOperation(kafka, 'cancelJobs', source, { ...named(places), running });
}

/** Each step has its own timeout and retries. */
async function retry(kafka: KafkaClient, source: QueueSource, places: Places): Promise<readonly boolean[]> {
  const retried = new Set<number>();
  let cursor: string | undefined;
  do {
    const step: { readonly retried: readonly number[]; readonly cursor: string | null } = await queueOperation(
      kafka,
      'retryJobs',
      source,
      { ...named(places), cursor },
    );
    for (const offset of step.retried) retried.add(offset);
    cursor = step.cursor ?? undefined;
  } while (cursor !== undefined);
  return places.map(({ offset }) => retried.delete(offset));
}

export class SingleJobs {
  readonly find: TurnBatches<string, JobPlace | null>;
  readonly findWithFailed: TurnBatches<string, JobPlace | null>;
  readonly get: TurnBatches<MessagePlace, JobInTree | null>;
  readonly cancel: TurnBatches<MessagePlace, boolean>;
  readonly cancelRunning: TurnBatches<MessagePlace, boolean>;
  readonly promote: TurnBatches<MessagePlace, boolean>;
  readonly retry: TurnBatches<MessagePlace, boolean>;
  readonly remove: TurnBatches<MessagePlace, boolean>;

  constructor(kafka: KafkaClient, source: QueueSource) {
    const byPartition = <Output>(
      plan: Partial<BatchPlan<MessagePlace, Output>> & Pick<BatchPlan<MessagePlace, Output>, 'send'>,
    ): TurnBatches<MessagePlace, Output> =>
      new TurnBatches(kafka, { keyOf: ({ partition }) => partition, itemsMax: MESSAGE_BATCH_MAX, ...plan });
    const byJobId = (find: typeof findJobs): TurnBatches<string, JobPlace | null> =>
      new TurnBatches(kafka, {
        itemsMax: MESSAGE_BATCH_MAX,
        bytesOf: (jobId) => Buffer.byteLength(JSON.stringify(jobId)) + 1,
        send: (jobIds) => find(kafka, source.topic, jobIds),
      });
    this.find = byJobId(findJobs);
    this.findWithFailed = byJobId(findJobsWithFailed);
    this.get = byPartition({ send: (places) => kafka.within(getPlacedJobs(kafka, source, named(places))) });
    this.cancel = byPartition({ send: (places) => cancel(kafka, source, places, false) });
    this.cancelRunning = byPartition({ send: (places) => cancel(kafka, source, places, true) });
    this.promote = byPartition<boolean>({
      send: (places) => queueOperation(kafka, 'promoteJobs', source, named(places)),
    });
    this.remove = byPartition<boolean>({
      send: (places) => queueOperation(kafka, 'removeJobs', source, named(places)),
      itemsMax: REMOVALS_MAX,
    });
    this.retry = byPartition({ send: (places) => retry(kafka, source, places), itemsMax: RETRIES_MAX });
  }
}
