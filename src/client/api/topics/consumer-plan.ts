/** Checks the arguments of `consume`, and finds where the consumer starts. */
import type { KafkaClient } from '../../kafka-client.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { checkFunction, checkOptions, integer, text } from '../arguments.ts';
import { KeyedRunner } from './keyed-runner.ts';
import { OrderedRunner } from './ordered-runner.ts';
import type { PartitionRunner, RunnerContext } from './partition-runner.ts';
import { offsetPlace, TopicSelection } from './topic-selection.ts';
import type { StartOffsets } from './topic-selection.ts';
import type { BatchHandler, ConsumeOptions, ErrorListener, Handler } from './topic-types.ts';

const CONCURRENCY_MAX = 10_000;
const BATCH_MAX = 100_000;

export interface ConsumerPlan {
  readonly selection: TopicSelection;
  readonly group: string | null;
  readonly starts: StartOffsets;
  readonly concurrency: number;
  /** A partition's messages finish out of order. */
  readonly isKeyed: boolean;
  readonly handle: RunnerContext['handle'];
  readonly onError: ErrorListener;
  newRunner(context: RunnerContext, place: TopicPartition): PartitionRunner;
}

export async function consumerPlan(
  kafka: KafkaClient,
  topics: unknown,
  handler: Handler<never> | BatchHandler<never>,
  options: ConsumeOptions & { readonly batch?: number | undefined },
  defaultListener: ErrorListener,
): Promise<ConsumerPlan> {
  checkFunction('handler', handler);
  checkOptions('consume', options, ['group', 'from', 'concurrency', 'batch', 'onError']);
  const selection = new TopicSelection(topics);
  const group = options.group === undefined ? null : text('group', options.group);
  const { from = group === null ? 'latest' : 'earliest', onError = defaultListener } = options;
  const batch = options.batch === undefined ? null : integer('batch', options.batch, 1, BATCH_MAX);
  const limit =
    options.concurrency === undefined ? null : integer('concurrency', options.concurrency, 1, CONCURRENCY_MAX);
  const isKeyed = batch === null && limit !== null && limit > 1;
  const call = handler as (given: unknown) => unknown;
  return {
    selection,
    group,
    starts: await kafka.within(selection.startOffsets(kafka, offsetPlace('from', from))),
    concurrency: limit ?? Infinity,
    isKeyed,
    handle: batch === null ? (messages): unknown => call(messages[0]) : (messages): unknown => call([...messages]),
    onError,
    newRunner: (context, place) =>
      isKeyed ? new KeyedRunner(context, place, limit) : new OrderedRunner(context, place, batch ?? 1),
  };
}
