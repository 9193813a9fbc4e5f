/** Endpoints for jobs: one job by its id, its changes, a list, and the failed ones grouped by error. */
import { Type } from 'typebox';
import { messageId } from '../../../../client/index.ts';
import type { TreeNode } from '../../../../client/index.ts';
import { decodeReport, labelOf, LISTED_STATES, readDeadLetter } from '../../../../message/index.ts';
import { FAILURE_SAMPLE, FAILURE_STATES, groupFailures, reportJson, walkTree } from '../../../../operations/index.ts';
import type { SampledMessage, TreeReader } from '../../../../operations/index.ts';
import { deadLetterQueuesOf } from '../../../../operations/queue-state/index.ts';
import { sleep } from '../../../../platform/ports/index.ts';
import type { Operations } from '../../../../queue/operations/index.ts';
import { mapResult, ok, payloadBytes } from '../../../../queue/service/index.ts';
import type { Job as FoundJob, MessageId as Position, Result, Source } from '../../../../queue/service/index.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { accountOf, forOperation, operationsOf, sourceOf, valueOf, viewOf } from '../queue-calls.ts';
import {
  Done,
  Failures,
  input,
  Job,
  JOB_REF,
  JobList,
  JobTree,
  Page,
  PEEK_STATES,
  SubscriptionGroup,
} from '../schemas/index.ts';
import { shownErrors } from '../shown-errors.ts';
import { childQueue } from './job-relatives.ts';
import { milliseconds, shown } from './messages.ts';

const WAIT_MS_MAX = 30_000;
const RETURN_POLL_MS = 250;
const DEAD_LETTER_QUEUES_MAX = 5;
const IN_GROUP = input({ group: SubscriptionGroup });

async function positionOf(
  operations: Operations,
  source: Source,
  { partition, offset, jobId }: Partial<Position> & { readonly jobId?: string },
  { withFailed = true } = {},
): Promise<Position & { readonly isReturning?: true }> {
  if (jobId === undefined) {
    if (partition !== undefined && offset !== undefined) return { partition, offset };
    throw new ApiError(400, `${partition === undefined ? 'partition' : 'offset'} is required without jobId`);
  }
  if (partition !== undefined || offset !== undefined)
    throw new ApiError(400, 'give either jobId, or partition and offset');
  const found = valueOf(await operations.run('findJob', source, { jobId, withFailed }));
  if (found === null) throw new ApiError(404, 'no job has this id: a finished one is kept only for queue.results.ms');
  return found;
}

/** @param keeper the topic that has its message */
function jobJson(call: ApiCall, partition: number, found: FoundJob, keeper?: string) {
  const { offset, state, cause, attempts, dueAt, finishedAt, errors } = found;
  const [progress, result] = [decodeReport(found.progress), decodeReport(found.result)];
  const letter = readDeadLetter(found.message?.headers ?? []);
  const isOwn =
    letter?.origin.topic === call.param('topic') &&
    letter.origin.partition === partition &&
    letter.origin.offset === offset;
  return {
    hasDeadLetter: found.letter === 'unknown' && state === 'failed' ? null : isOwn || found.letter === 'found',
    origin:
      letter === null || isOwn
        ? null
        : { id: messageId(letter.origin), group: letter.group, ...(found.isOrphan && { deleted: true }) },
    ...{ partition, offset, state, cause: cause ?? '', attempts, dueAt, finishedAt, errors: shownErrors(call, errors) },
    ...(found.label ?? labelOf(found.message?.headers ?? [])),
    inTree: found.isInTree === true,
    progress: reportJson('value' in progress ? progress.value : undefined),
    result: reportJson('value' in result ? result.value : undefined),
    resultDropped: result.kind === 'dropped' ? result.reason : null,
    message: shown(call, found.message === null ? [] : [found.message], () => ({}), keeper).messages[0] ?? null,
  };
}

const job = endpoint({
  method: 'GET',
  path: '/queues/:topic/job',
  summary: 'The state, errors, progress and result of a message, finished or not',
  requires: forOperation('jobs'),
  waits: true,
  query: input({
    ...JOB_REF,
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
    let [position, leftMs] = [await positionOf(operations, source, call.query), waitMs];
    for (; position.isReturning === true; position = await positionOf(operations, source, call.query)) {
      if (leftMs < RETURN_POLL_MS)
        throw new ApiError(503, 'the job was retried, and its queue has not taken it back yet');
      await sleep(call.node.options.ports.clock, RETURN_POLL_MS);
      leftMs -= RETURN_POLL_MS;
    }
    const [{ partition }, offsets] = [position, [position.offset]];
    if (leftMs > 0) valueOf(await operations.run('jobs', source, { partition, offsets, waitMs: leftMs }));
    const [found] = valueOf(
      await operations.run('jobs', source, { partition, offsets, waitMs: null, findsLetters: true }),
    ).jobs;
    if (found === undefined || found.cause === null)
      throw new ApiError(404, `no such message: a finished one is kept only for queue.results.ms`);
    return jobJson(call, partition, found);
  },
});

const tree = endpoint({
  method: 'GET',
  path: '/queues/:topic/tree',
  summary: "A job's parent, and its children level by level",
  requires: forOperation('tree'),
  needs: 'read on the topic, and on the queues of the children to include those',
  query: input(JOB_REF),
  returns: JobTree,
  async handle(call) {
    const [operations, source] = [await operationsOf(call), { topic: call.param('topic') }];
    const position = await positionOf(operations, source, call.query);
    const orNull = <Value>(result: Result<Value>): Value | null => (result.kind === 'ok' ? result.value : null);
    const nodeAt = async (topic: string, { partition, offset }: typeof position): Promise<Result<TreeNode>> =>
      mapResult(
        await operations.run('tree', { topic }, { partition, offsets: [offset] }),
        ([node]) => node as TreeNode,
      );
    const reader: TreeReader = {
      node: ({ topic, ...place }) => nodeAt(topic, place).then(orNull),
      children: ({ topic, ...place }, from) =>
        operations.run('children', { topic }, { ...place, from, withResults: false }).then(orNull),
      queue: (name) => childQueue(call, name),
    };
    const root = valueOf(await nodeAt(source.topic, position));
    return walkTree(reader, `${source.topic}:${position.partition}:${position.offset}`, root);
  },
});

const list = endpoint({
  method: 'GET',
  path: '/queues/:topic/jobs',
  summary: 'Page through the jobs of any states, finished or not',
  requires: forOperation('list'),
  needs: 'read on the topic; for failed jobs, also on its dead-letter queues',
  query: input({
    group: SubscriptionGroup,
    state: Type.Optional(
      Type.String({ description: `Any of ${LISTED_STATES.join(', ')}, with commas. Default: the unfinished ones.` }),
    ),
    tag: Type.Optional(Type.String()),
    limit: Page.limit,
    cursor: Type.Optional(Type.String()),
  }),
  returns: JobList,
  async handle(call) {
    const { state, tag, limit: max, cursor } = call.query;
    const states = state?.split(',').map((name) => {
      const known = LISTED_STATES.find((each) => each === name);
      if (known === undefined)
        throw new ApiError(400, `state: "${name.slice(0, 100)}" is not one of ${LISTED_STATES.join(', ')}`);
      return known;
    });
    const operations = await operationsOf(call, ['consumer_byte_rate', 0]);
    const page = valueOf(await operations.run('list', sourceOf(call), { states, tag, max, cursor }));
    return {
      jobs: page.jobs.map((each) => jobJson(call, each.partition, each, each.keeper.name)),
      cursor: page.cursor,
    };
  },
});

const cancel = endpoint({
  method: 'POST',
  path: '/queues/:topic/cancel',
  summary: 'Discard an unfinished message',
  requires: forOperation('cancel'),
  query: IN_GROUP,
  body: input({ ...JOB_REF, running: Type.Optional(Type.Boolean({ description: 'Also if a consumer holds it.' })) }),
  returns: Done,
  async handle(call) {
    const [operations, source] = [await operationsOf(call), sourceOf(call)];
    const states = call.body.running === true ? PEEK_STATES : undefined;
    valueOf(
      await operations.run('cancel', source, {
        ...(await positionOf(operations, source, call.body, { withFailed: false })),
        states,
      }),
    );
    return { ok: true } as const;
  },
});

const promote = endpoint({
  method: 'POST',
  path: '/queues/:topic/promote',
  summary: 'Make a delayed job ready',
  requires: forOperation('promoteJobs'),
  query: IN_GROUP,
  body: input(JOB_REF),
  returns: Type.Object({ promoted: Type.Boolean({ description: 'False if it is not delayed.' }) }),
  async handle(call) {
    const [operations, source] = [await operationsOf(call), sourceOf(call)];
    const { partition, offset } = await positionOf(operations, source, call.body);
    const [promoted = false] = valueOf(await operations.run('promoteJobs', source, { partition, offsets: [offset] }));
    return { promoted };
  },
});

const retry = endpoint({
  method: 'POST',
  path: '/queues/:topic/retry',
  summary: 'Run a buried or dead-lettered job again, or the buried children of a waiting one',
  requires: forOperation('retryJobs'),
  needs: 'read and write on the topic, and read on its dead-letter queues',
  query: IN_GROUP,
  body: input(JOB_REF),
  returns: Type.Object({ retried: Type.Boolean({ description: 'False if there was nothing to run again.' }) }),
  async handle(call) {
    const [operations, source] = [await operationsOf(call), sourceOf(call)];
    const { partition, offset } = await positionOf(operations, source, call.body);
    const send = async (cursor?: string) =>
      valueOf(await operations.run('retryJobs', source, { partition, offsets: [offset], cursor }));
    let step = await send();
    while (step.cursor !== null) step = await send(step.cursor);
    return { retried: step.retried.length > 0 };
  },
});

const remove = endpoint({
  method: 'POST',
  path: '/queues/:topic/remove',
  summary: 'Forget a finished job, and discard its dead letter',
  requires: forOperation('removeJobs'),
  needs: 'as a purge, and delete on its dead-letter queues',
  query: IN_GROUP,
  body: input(JOB_REF),
  returns: Type.Object({
    removed: Type.Boolean({ description: 'False if it is unfinished or unknown, or a parent needs its outcome.' }),
  }),
  async handle(call) {
    const [operations, source] = [await operationsOf(call), sourceOf(call)];
    const { partition, offset } = await positionOf(operations, source, call.body);
    const [removed = false] = valueOf(await operations.run('removeJobs', source, { partition, offsets: [offset] }));
    return { removed };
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

export const JOB_ENDPOINTS = [job, tree, list, cancel, promote, retry, remove, failures];
