/** Endpoints for what became of jobs: one job by its id, and the failed ones grouped by error. */
import { Type } from '@sinclair/typebox';
import { decodeReport } from '../../../../message/index.ts';
import { FAILURE_SAMPLE, FAILURE_STATES, groupFailures, reportJson } from '../../../../operations/index.ts';
import type { SampledMessage } from '../../../../operations/index.ts';
import { deadLetterQueuesOf } from '../../../../operations/queue-state/index.ts';
import type { Operations } from '../../../../queue/operations/index.ts';
import { ok, payloadBytes } from '../../../../queue/service/index.ts';
import type { MessageId as Position, Result, Source } from '../../../../queue/service/index.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { accountOf, forOperation, operationsOf, sourceOf, valueOf, viewOf } from '../queue-calls.ts';
import { Failures, input, Job, MessageId, SubscriptionGroup } from '../schemas/index.ts';
import { milliseconds } from './messages.ts';

const WAIT_MS_MAX = 30_000;
const DEAD_LETTER_QUEUES_MAX = 5;

async function positionOf(
  operations: Operations,
  source: Source,
  { partition, offset, jobId }: Partial<Position> & { readonly jobId?: string },
): Promise<Position> {
  if (jobId === undefined) {
    if (partition !== undefined && offset !== undefined) return { partition, offset };
    throw new ApiError(400, `${partition === undefined ? 'partition' : 'offset'} is required without jobId`);
  }
  if (partition !== undefined || offset !== undefined)
    throw new ApiError(400, 'give either jobId, or partition and offset');
  const found = valueOf(await operations.run('findJob', source, { jobId }));
  if (found === null) throw new ApiError(404, 'no job has this id: a finished one is kept only for queue.results.ms');
  return found;
}

const job = endpoint({
  method: 'GET',
  path: '/queues/:topic/job',
  summary: 'The state, errors, progress and result of a message, finished or not',
  requires: forOperation('jobs'),
  waits: true,
  query: input({
    ...Type.Partial(MessageId).properties,
    jobId: Type.Optional(
      Type.String({ description: 'Instead of partition and offset: the last job that took this id.' }),
    ),
    group: SubscriptionGroup,
    wait: Type.String({
      default: '0s',
      description: 'How long to wait for its outcome, with queue.results.ms; at most 30s.',
    }),
  }),
  returns: Job,
  async handle(call) {
    const { wait } = call.query;
    const waitMs = milliseconds('wait', wait);
    if (waitMs > WAIT_MS_MAX) throw new ApiError(400, `wait: ${wait} is longer than 30s`);
    const [operations, source] = [await operationsOf(call), sourceOf(call)];
    const { partition, offset } = await positionOf(operations, source, call.query);
    const offsets = [offset];
    if (waitMs > 0) valueOf(await operations.run('jobs', source, { partition, offsets, waitMs }));
    const [found] = valueOf(await operations.run('jobs', source, { partition, offsets, waitMs: null })).jobs;
    if (found === undefined || found.cause === null)
      throw new ApiError(404, `no such message: a finished one is kept only for queue.results.ms`);
    const { state, cause, attempts, dueAt, finishedAt, errors } = found;
    const [progress, result] = [decodeReport(found.progress), decodeReport(found.result)];
    const values = {
      progress: reportJson('value' in progress ? progress.value : undefined),
      result: reportJson('value' in result ? result.value : undefined),
      resultDropped: result.kind === 'dropped' ? result.reason : null,
    };
    return { partition, offset, state, cause, attempts, dueAt, finishedAt, errors: [...errors], ...values };
  },
});

async function sample(
  call: ApiCall,
  operations: Operations,
  source: Source,
): Promise<Result<{ messages: SampledMessage[]; isAll: boolean }>> {
  const counts = await operations.run('counts', source);
  if (counts.kind === 'error') return counts;
  const [messages, { topic }] = [[] as SampledMessage[], source];
  let isAll = true;
  for (const state of FAILURE_STATES) {
    const count = counts.value.reduce((sum, each) => sum + each.counts[state], 0);
    const peeked = count === 0 ? ok([]) : await operations.run('peek', source, { state, max: FAILURE_SAMPLE });
    if (peeked.kind === 'error') return peeked;
    accountOf(call).charge(
      'consumer_byte_rate',
      peeked.value.reduce((sum, each) => sum + payloadBytes(each), 0),
    );
    messages.push(...peeked.value.map((each) => ({ ...each, topic })));
    isAll &&= peeked.value.length >= count;
  }
  return ok({ messages, isAll });
}

const failures = endpoint({
  method: 'GET',
  path: '/queues/:topic/failures',
  summary: 'Group the messages that are being retried, buried or dead-lettered by their last error',
  requires: forOperation('peek'),
  needs: 'read on the topic, and on its dead-letter queues to include those',
  query: input({ group: SubscriptionGroup }),
  returns: Failures,
  async handle(call) {
    const [operations, source] = [await operationsOf(call, ['consumer_byte_rate', 0]), sourceOf(call)];
    let { messages, isAll: complete } = valueOf(await sample(call, operations, source));
    // One that the caller may not describe is never named, but makes the result incomplete.
    const view = { ...viewOf(call), mayDescribe: () => true };
    const targets = deadLetterQueuesOf(view, source.topic, source.group ?? '').filter((each) => each !== source.topic);
    for (const [at, topic] of targets.entries()) {
      const letters =
        at < DEAD_LETTER_QUEUES_MAX && call.allows('read', 'topic', topic)
          ? await sample(call, operations, { topic })
          : null;
      complete &&= letters?.kind === 'ok' && letters.value.isAll;
      if (letters?.kind === 'ok') messages = messages.concat(letters.value.messages);
    }
    return { groups: [...groupFailures(source, messages)], examined: messages.length, complete };
  },
});

export const JOB_ENDPOINTS = [job, failures];
