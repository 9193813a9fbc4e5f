/** Checks the arguments of `consume`, and finds where the consumer starts. */
import { HEADER_LIMITS } from '../../../message/index.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { checkFunction, checkOptions, durationWithin, integer, invalid, oneOf, text } from '../arguments.ts';
import type { DeadLetterPlan } from './dead-letters.ts';
import { KeyedRunner } from './keyed-runner.ts';
import { OrderedRunner } from './ordered-runner.ts';
import type { Hooks } from './partition-hooks.ts';
import type { PartitionRunner } from './partition-runner.ts';
import type { RunnerContext } from './runner-context.ts';
import { StartOffsets } from './start-offsets.ts';
import { offsetPlace, TopicSelection } from './topic-selection.ts';
import type { BatchHandler, ConsumeOptions, ErrorListener, Handler } from './topic-types.ts';

const CONCURRENCY_MAX = 10_000;
const BATCH_MAX = 100_000;
const OPTIONS = [
  'group',
  'from',
  'concurrency',
  'batch',
  'commit',
  'timeout',
  'maxAttempts',
  'deadLetterTopic',
  'onDeadLetter',
  'onAssigned',
  'onRevoked',
  'onError',
];

export interface ConsumerPlan {
  readonly selection: TopicSelection;
  readonly group: string | null;
  readonly starts: StartOffsets;
  /** For partitions that were reset to their end. */
  readonly ends: StartOffsets;
  readonly concurrency: number;
  /** Only `tx.ack` finishes a message. */
  readonly needsAck: boolean;
  readonly timeoutMs: number | undefined;
  readonly deadLetters: DeadLetterPlan | null;
  readonly hooks: Hooks;
  /** A partition's messages finish out of order. */
  readonly isKeyed: boolean;
  readonly handle: RunnerContext['handle'];
  readonly onError: ErrorListener;
  newRunner(context: RunnerContext, place: TopicPartition): PartitionRunner;
}

function deadLetterPlan({ maxAttempts, deadLetterTopic }: ConsumeOptions, group: string | null): DeadLetterPlan | null {
  const queue = deadLetterTopic === undefined ? null : text('deadLetterTopic', deadLetterTopic);
  if (queue !== null && !/^(?!\.\.?$)[\w.-]{1,249}$/.test(queue))
    throw invalid('deadLetterTopic', 'a topic name', queue);
  if (maxAttempts === undefined && queue !== null) throw new TypeError('deadLetterTopic needs maxAttempts');
  if (maxAttempts === undefined || maxAttempts === Infinity) return null;
  if (group === null) throw new TypeError('maxAttempts needs a group, which owns the dead-letter queue');
  return { group, queue, maxAttempts: integer('maxAttempts', maxAttempts, 1, HEADER_LIMITS.attempts) };
}

/** A consumer that read dead-letter queues would fail their letters again, without end. */
function selectTopics(topics: unknown, deadLetters: DeadLetterPlan | null): TopicSelection {
  const queue = deadLetters?.queue ?? null;
  const selection = new TopicSelection(
    topics,
    (name) => deadLetters !== null && (name === queue || name.endsWith('.dlq')),
  );
  if (queue !== null && selection.includes(queue))
    throw invalid('deadLetterTopic', 'a topic that is not consumed', queue);
  return selection;
}

export async function consumerPlan(
  kafka: KafkaClient,
  topics: unknown,
  handler: Handler<never> | BatchHandler<never>,
  options: ConsumeOptions & { readonly batch?: number | undefined },
  defaultListener: ErrorListener,
): Promise<ConsumerPlan> {
  checkFunction('handler', handler);
  checkOptions('consume', options, OPTIONS);
  const group = options.group === undefined ? null : text('group', options.group);
  const deadLetters = deadLetterPlan(options, group);
  const selection = selectTopics(topics, deadLetters);
  const { onAssigned, onRevoked, onDeadLetter } = options;
  if (onDeadLetter !== undefined) checkFunction('onDeadLetter', onDeadLetter);
  if (onDeadLetter !== undefined && options.maxAttempts === undefined)
    throw new TypeError('onDeadLetter needs maxAttempts');
  if (onAssigned !== undefined) checkFunction('onAssigned', onAssigned);
  if (onRevoked !== undefined) checkFunction('onRevoked', onRevoked);
  const timeoutMs = durationWithin('timeout', options.timeout);
  const { from = group === null ? 'latest' : 'earliest', onError = defaultListener } = options;
  const batch = options.batch === undefined ? null : integer('batch', options.batch, 1, BATCH_MAX);
  const limit =
    options.concurrency === undefined ? null : integer('concurrency', options.concurrency, 1, CONCURRENCY_MAX);
  const isKeyed = batch === null && limit !== null && limit > 1;
  const needsAck = oneOf('commit', options.commit ?? 'handler', ['handler', 'transaction']) === 'transaction';
  if (needsAck && group === null) throw new TypeError("commit: 'transaction' needs a group");
  if (needsAck && isKeyed)
    throw new TypeError(
      "commit: 'transaction' cannot run keys in parallel; leave out concurrency, or use it with batch",
    );
  const place = offsetPlace('from', from);
  const findOffsets = async (): Promise<readonly [StartOffsets, StartOffsets]> => {
    const found = await selection.find(kafka);
    const starts = StartOffsets.find(kafka, found, place);
    return Promise.all([
      starts,
      group === null || place === 'latest' ? starts : StartOffsets.find(kafka, found, 'latest'),
    ]);
  };
  const [starts, ends] = await kafka.within(findOffsets());
  const call = handler as (given: unknown) => unknown;
  return {
    selection,
    group,
    starts,
    ends,
    needsAck,
    timeoutMs,
    deadLetters,
    hooks: { onAssigned, onRevoked, onDeadLetter },
    concurrency: limit ?? Infinity,
    isKeyed,
    handle:
      batch === null ? ({ messages }): unknown => call(messages[0]) : ({ messages }): unknown => call([...messages]),
    onError,
    newRunner: (context, at) =>
      isKeyed ? new KeyedRunner(context, at, limit) : new OrderedRunner(context, at, batch ?? 1),
  };
}
