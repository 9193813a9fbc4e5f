/** The operations of child jobs: `children` pages through a parent's children, and `tree` says where jobs stand among their relatives. */
import { haveSameOrigin, queueMode } from '../../../cluster/metadata/index.ts';
import { WAIT_LIMITS } from '../../../message/index.ts';
import type { AttemptError, FailurePolicy } from '../../../message/index.ts';
import type { ChildBatch, JobStatus, Wait } from '../../engine/index.ts';
import { notWithin, ok, queueError, RESPONSE_BYTES_MAX } from '../../service/index.ts';
import type { MessageId, QueueError, Result } from '../../service/index.ts';
import type { Call, Operation } from '../operation.ts';
import { partitionOf } from '../partitions.ts';
import { deniedChildren, mayDescribe } from './access.ts';
import { NodeChildren } from './node-children.ts';
import { currentPlace } from './places.ts';
import { askClaim } from './wait-keeper.ts';

export interface Child {
  /** Its position in the list of `waitFor`. */
  readonly index: number;
  readonly id: string;
  readonly state: Exclude<JobStatus['state'], 'removed' | 'unknown'>;
  readonly cause: string;
  readonly attempts: number;
  readonly errors: readonly AttemptError[];
  /** As its worker sent it, in base64. */
  readonly result: string | null;
}

export interface ChildPage {
  readonly children: readonly Child[];
  /** Of the whole wait. */
  readonly total: number;
}

export interface TreeNode {
  readonly parent: string | null;
  /** Null unless it has waited. */
  readonly wait: {
    readonly stage: string;
    readonly onFailure: FailurePolicy;
    /** Null once the wait is over. */
    readonly deadline: number | null;
    readonly queues: readonly string[];
    /** Null if a leader of the children has not responded. */
    readonly children: Readonly<Record<'total' | 'unfinished' | 'completed' | 'failed', number>> | null;
  } | null;
}

export interface PageRequest extends MessageId {
  /** Names the wait. Default: the job's current one. */
  readonly token?: number | undefined;
  readonly from: number;
  readonly withResults: boolean;
}

export interface TreeRequest {
  readonly partition: number;
  readonly offsets: readonly number[];
}

const LOST = { state: 'failed', cause: 'lost', attempts: 0, errors: [], result: null } as const;
const ENDED = queueError('stale', 'the job has finished or gone on to another stage, so its children are forgotten');
const UNKNOWN_QUEUE = queueError('unavailable', "a child's queue is not known on this node yet, or is being restored");

function lostOutcome({ index }: Child): QueueError {
  return queueError(
    'conflict',
    `the outcome of the child at index ${index} is lost, because its queue was deleted or lost records: send the job again`,
  );
}

function checkJob({ topic }: Call, { partition, offset }: MessageId): QueueError | null {
  if (queueMode(topic) !== 'queue')
    return queueError('conflict', `topic ${topic.name} is not a queue, so it has no child jobs`);
  return notWithin('partition', partition, 0, 2 ** 31 - 1) ?? notWithin('offset', offset, 0, 2 ** 48);
}

function endingOf(status: JobStatus, withResults: boolean): Omit<Child, 'index' | 'id'> {
  const { state, cause, attempts, errors, result } = status;
  if (state === 'unknown') return LOST;
  const encoded = withResults && result !== null ? Buffer.from(result).toString('base64') : null;
  return { state: state === 'removed' ? 'failed' : state, cause: cause ?? '', attempts, errors, result: encoded };
}

/** For each batch, the children of one page: their indexes by offset. */
function pageOf({ batches, order }: Wait, from: number): readonly ReadonlyMap<number, number>[] {
  const next = batches.map(({ first }) => first);
  const wanted = batches.map(() => new Map<number, number>());
  for (const [index, at] of order.slice(0, from + WAIT_LIMITS.page).entries()) {
    const offset = next[at] ?? 0;
    next[at] = offset + 1;
    if (index >= from) wanted[at]?.set(offset, index);
  }
  return wanted;
}

async function readPage(call: Call, request: PageRequest, wait: Wait, service: NodeChildren): Promise<Result<Child[]>> {
  const { partition, offset, from, withResults } = request;
  const wanted = pageOf(wait, from);
  const count = wanted.reduce((sum, { size }) => sum + size, 0);
  const read = async (batch: ChildBatch, indexes: ReadonlyMap<number, number>): Promise<Result<Child[]>> => {
    const place = currentPlace(call.context.image(), batch, wait.knownAt) ?? UNKNOWN_QUEUE;
    if (place !== 'deleted' && 'kind' in place) return place;
    const offsets = [...indexes.keys()];
    const link = {
      caller: partitionOf(call, partition),
      offset,
      token: wait.token,
      first: batch.first,
      last: batch.last,
    };
    const bytesMax = Math.ceil((RESPONSE_BYTES_MAX / 2) * (indexes.size / count));
    const found =
      place === 'deleted' ? ok('missing' as const) : await service.outcomes(place, { ...link, offsets, bytesMax });
    if (found.kind === 'error') return found.code === 'not-found' ? UNKNOWN_QUEUE : found;
    const named = (at: number): Pick<Child, 'index' | 'id'> => ({
      index: indexes.get(at) ?? 0,
      id: `${batch.topic}:${batch.partition}:${at}`,
    });
    if (found.value === 'missing') return ok(offsets.map((at) => ({ ...named(at), ...LOST })));
    return ok(found.value.map((status) => ({ ...named(status.offset), ...endingOf(status, withResults) })));
  };
  const results = await Promise.all(
    wait.batches.flatMap((batch, at) => (wanted[at]?.size ? [read(batch, wanted[at])] : [])),
  );
  const all = results.flatMap((result) => (result.kind === 'ok' ? result.value : []));
  all.sort((left, right) => left.index - right.index);
  // A batch that has reached its share of the bytes ends the page.
  let bytes = 0;
  const fits = (child: Child, at: number): boolean => {
    const isFull = bytes > RESPONSE_BYTES_MAX;
    bytes += (child.result?.length ?? 0) + (child.errors.length > 0 ? JSON.stringify(child.errors).length : 0);
    return child.index === from + at && !isFull;
  };
  return results.find((result) => result.kind === 'error') ?? ok(all.filter(fits));
}

export const children: Operation<PageRequest, ChildPage, NodeChildren> = {
  fields: {
    partition: Number.isSafeInteger,
    offset: Number.isSafeInteger,
    token: (value) => value === undefined || Number.isSafeInteger(value),
    from: Number.isSafeInteger,
    withResults: (value) => typeof value === 'boolean',
  },
  permission: { topic: 'read', withoutVhostGrants: true },
  check: (call, request) => checkJob(call, request) ?? notWithin('from', request.from, 0, WAIT_LIMITS.children),
  service: NodeChildren,
  async run(call, request, service) {
    const waitWith = async (token: number | undefined): Promise<Result<Wait | null>> => {
      const found = await service.relatives(partitionOf(call, request.partition), { offset: request.offset, token });
      if (found.kind === 'error') return found;
      return token === undefined || found.value.wait?.token === token ? ok(found.value.wait) : ENDED;
    };
    const found = await waitWith(request.token);
    if (found.kind === 'error') return found;
    const wait = found.value;
    if (wait === null) return ok({ children: [], total: 0 });
    const denial = wait.batches.map(({ topic }) => deniedChildren(call, 'read', topic)).find(Boolean);
    const page = denial ?? (await readPage(call, request, wait, service));
    if (page.kind === 'error') return page;
    // The claims go with the wait, which is no loss.
    const lost = page.value.find(({ cause }) => cause === 'lost');
    const current = lost === undefined ? found : await waitWith(wait.token);
    if (current.kind === 'error') return current;
    // Only a resumed job has a token. Unless it continues on failure, its handler counts on every child having completed.
    if (lost !== undefined && request.token !== undefined && wait.onFailure !== 'continue') return lostOutcome(lost);
    return ok({ children: page.value, total: wait.order.length });
  },
  audit: null,
};

async function treeNode(
  call: Call,
  { partition, offset }: MessageId,
  service: NodeChildren,
): Promise<Result<TreeNode>> {
  const caller = partitionOf(call, partition);
  const found = await service.relatives(caller, { offset });
  if (found.kind === 'error') return found;
  const { wait, deadline, parent: above } = found.value;
  // In a queue that was created again, the parent's id means another job.
  const named = above && call.context.image().topicsByName.get(above.topic);
  const isReplaced = above !== null && named != null && !haveSameOrigin(above.topicId, named.id);
  const parent =
    above !== null && !isReplaced && mayDescribe(call, above.topic)
      ? `${above.topic}:${above.partition}:${above.offset}`
      : null;
  if (wait === null) return ok({ parent, wait });
  const { stage, onFailure, batches, order } = wait;
  const answers = await Promise.all(
    batches.map((batch) => askClaim(call.context, service.calls, { caller, offset }, wait, batch)),
  );
  const sum = (field: 'unfinished' | 'completed'): number =>
    answers.reduce((all, answer) => all + (answer === 'missing' ? 0 : (answer?.[field] ?? 0)), 0);
  const [total, unfinished, completed] = [order.length, sum('unfinished'), sum('completed')];
  const counts = answers.includes(null)
    ? null
    : { total, unfinished, completed, failed: total - unfinished - completed };
  const queues = [...new Set(batches.map(({ topic }) => topic))].filter((topic) => mayDescribe(call, topic));
  return ok({ parent, wait: { stage, onFailure, deadline, queues, children: counts } });
}

/** One node for each offset. */
export const tree: Operation<TreeRequest, readonly TreeNode[], NodeChildren> = {
  fields: {
    partition: Number.isSafeInteger,
    offsets: (offsets) => Array.isArray(offsets) && offsets.every(Number.isSafeInteger),
  },
  permission: { topic: 'read', withoutVhostGrants: true },
  check: (call, { partition, offsets }) =>
    notWithin('the number of jobs', offsets.length, 1, WAIT_LIMITS.relatives) ??
    offsets.map((offset) => checkJob(call, { partition, offset })).find(Boolean) ??
    null,
  service: NodeChildren,
  async run(call, { partition, offsets }, service) {
    const nodes = await Promise.all(offsets.map((offset) => treeNode(call, { partition, offset }, service)));
    return (
      nodes.find((node) => node.kind === 'error') ?? ok(nodes.flatMap((node) => (node.kind === 'ok' ? node.value : [])))
    );
  },
  audit: null,
};
