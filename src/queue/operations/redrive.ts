/**
 * Redrive: forwards dead letters back to their origin.
 *
 * The leader lists candidates, the caller's node authorizes their origins, and the leader then marks them by offset. Marking is
 * idempotent, so a retried call moves no further messages. The leader also remembers the result of each run's last step, for a
 * client that repeats it.
 */
import { millis } from '../../../raft/index.ts';
import type { LogRecord } from '../../../storage/batch/index.ts';
import { queueMode } from '../../cluster/metadata/index.ts';
import { compileSqlFilter, errorGroupKey, filterHeaders, readDeadLetter } from '../../message/index.ts';
import type { ErrorText } from '../../message/index.ts';
import { hasFields, isCount } from '../../replication/rpc/index.ts';
import type { RequestCheck } from '../../replication/rpc/index.ts';
import { notedProgress, noteProgress, QUEUE_GROUP } from '../engine/index.ts';
import type { Subscription } from '../engine/index.ts';
import {
  clientTopic,
  denied,
  LEADERSHIP_LOST,
  mapResult,
  notWithin,
  ok,
  payloadBytes,
  queueError,
} from '../service/index.ts';
import type { LeaderCall, MessageId, QueueError, Result } from '../service/index.ts';
import { newRunId } from './bulk-run.ts';
import type { Call, Operation, OperationContext } from './operation.ts';

export interface RedriveOptions {
  /** Most messages to move in this call, from 1 to 1,000. */
  readonly max: number;
  /** Only these, at most 1,000. */
  readonly ids?: readonly MessageId[] | undefined;
  /** Only those that match this SQL filter, such as `"flotilla-dead-letter-reason" = 'expired'`. */
  readonly filter?: string | undefined;
  /** Only those whose last error is in the same group. Without an error, the name is the reason for dead-lettering. */
  readonly error?: ErrorText | undefined;
  readonly cursor?: string | undefined;
  /** Chosen by the client, and the same when it repeats a step. */
  readonly step?: StepId | undefined;
}

interface StepId {
  readonly run: string;
  /** Rises with each step. */
  readonly number: number;
}

export interface RedriveProgress {
  /** Committed to be forwarded. The queue counts them as `forwarding` until they have arrived. */
  readonly redriven: number;
  /** Selected, but held by a consumer, not a dead letter, or from a topic that no longer exists. */
  readonly skipped: number;
  /** Null at the end. Messages that arrive after the first call are left alone. */
  readonly cursor: string | null;
}

const PAGE_MESSAGES = 1000;
const PAGE_BYTES = 4 << 20;
const RUN_ID_LENGTH_MAX = 32;
/** The longest wait for other steps, so that their timeouts do not add up while a partition has no leader. */
const TURN_WAIT = millis(1000);

/** What is left of one partition. */
type Range = readonly [partition: number, from: number, end: number];

interface ListRequest {
  readonly from: number;
  readonly end: number;
  readonly max: number;
  readonly offsets: readonly number[] | null;
  readonly filter: string;
  readonly errorKey?: string;
}

interface Candidate {
  readonly offset: number;
  /** Null if the message is not a dead letter. */
  readonly origin: string | null;
}

interface Page {
  readonly candidates: readonly Candidate[];
  /** Null at the end of the range. */
  readonly next: number | null;
}

/** What a step has done, and what it has left of its partition. */
type Marked = readonly [redriven: number, skipped: number, from: number, end: number];

interface MarkRequest extends StepId {
  readonly offsets: readonly number[];
  /** The candidates that are not among the offsets. */
  readonly skipped: number;
  readonly from: number;
  readonly end: number;
}

const isMarkRequest = hasFields({
  run: (run) => typeof run === 'string',
  offsets: (offsets) => Array.isArray(offsets) && offsets.every(isCount),
  ...{ number: isCount, skipped: isCount, from: isCount, end: isCount },
});

function errorKeyOf({ headers }: LogRecord): string | null {
  const letter = readDeadLetter(headers);
  return letter && errorGroupKey(letter.error ?? { name: letter.reason, message: '' });
}

/** It reads `max` messages first, and twice as many each time that the filters have left too few. */
async function list(subscription: Subscription, request: ListRequest): Promise<Page | null> {
  const { from, end, max, errorKey } = request;
  const filter = compileSqlFilter(request.filter);
  if (filter.kind === 'invalid') return null;
  const unfinished = request.offsets ?? subscription.list(null, from, PAGE_MESSAGES).map(({ offset }) => offset);
  const offsets = unfinished.filter((offset) => offset >= from && offset < end);
  const isInQueue = (offset: number): boolean => (subscription.info(offset)?.state ?? 'forwarding') !== 'forwarding';
  const candidates: Candidate[] = [];
  let [unread, room, next] = [offsets, PAGE_BYTES, from];
  for (let count = max; unread.length > 0 && candidates.length < max && room > 0; count *= 2) {
    const read = unread.values().filter(isInQueue).take(count).toArray();
    const messages = await subscription.peek(read, room);
    if (messages === null) return null;
    if (messages.length === 0) next = (read.at(-1) ?? unread.at(-1) ?? next) + 1;
    for (const { offset, state, record } of messages) {
      [next, room] = [offset + 1, room - payloadBytes(record)];
      if (state === 'forwarding' || !filter.matches(filterHeaders(record))) continue;
      if (errorKey !== undefined && errorKeyOf(record) !== errorKey) continue;
      if (candidates.push({ offset, origin: readDeadLetter(record.headers)?.origin.topic ?? null }) === max) break;
    }
    unread = offsets.slice(offsets.findLastIndex((offset) => offset < next) + 1);
  }
  // A closed subscription looks empty.
  if (subscription.closed) return null;
  return { candidates, next: unread.length === 0 && offsets.length < PAGE_MESSAGES ? null : next };
}

async function markOnce(subscription: Subscription, request: MarkRequest, wallNow: number): Promise<Marked | null> {
  const { run, number, offsets, from, end } = request;
  const [noted = -1, ...earlier] = notedProgress(subscription, run) ?? [];
  // Nobody waits for a step that its successor has overtaken.
  if (noted > number) return [0, 0, end, end];
  if (noted === number) {
    const [redriven = 0, skipped = 0, next = end, earlierEnd = end] = earlier;
    return (await subscription.commit()) ? [redriven, skipped, next, earlierEnd] : null;
  }
  const states = offsets.map((offset) => subscription.info(offset)?.state);
  const free = offsets.filter((_offset, at) => ['ready', 'delayed', 'buried'].includes(states[at] ?? ''));
  const marked: Marked = [
    free.length,
    request.skipped + states.filter((state) => state === 'acquired').length,
    from,
    end,
  ];
  noteProgress(subscription, run, [number, ...marked], wallNow);
  return (await subscription.forward(free, 'redrive')) && marked;
}

function decodeCursor(cursor: string, topic: Call['topic']): Result<readonly Range[]> {
  const [text = '', topicId] = cursor.split('@', 2);
  const ranges = text.split(',').map((range) => /^(\d{1,9}):(\d{1,15})-(\d{1,15})$/.exec(range));
  if (topicId === undefined || ranges.includes(null))
    return queueError('invalid', 'cursor must be the one that the previous call returned');
  if (topicId !== topic.id) return queueError('conflict', `${topic.name} was deleted and created again meanwhile`);
  return ok(ranges.map((match) => [Number(match?.[1]), Number(match?.[2]), Number(match?.[3])]));
}

function encodeCursor(ranges: readonly Range[], topicId: string): string | null {
  if (ranges.length === 0) return null;
  const text = ranges.map(([partition, from, end]) => `${partition}:${from}-${end}`).join(',');
  return `${text}@${topicId}`;
}

function invalidOptions({ max, ids = [], filter = '', step }: RedriveOptions): QueueError | null {
  const compiled = compileSqlFilter(filter);
  if (compiled.kind === 'invalid') return queueError('invalid', `filter: ${compiled.reason}`);
  const badId = ids
    .map(({ offset }) => notWithin('offset', offset, 0, Number.MAX_SAFE_INTEGER))
    .find((error) => error !== null);
  return (
    notWithin('max', max, 1, PAGE_MESSAGES) ??
    notWithin('the number of ids', ids.length, 0, PAGE_MESSAGES) ??
    notWithin('the length of runId', step?.run.length ?? 1, 1, RUN_ID_LENGTH_MAX) ??
    notWithin('step', step?.number ?? 0, 0, Number.MAX_SAFE_INTEGER) ??
    badId ??
    null
  );
}

export class Redrive {
  readonly #context: OperationContext;
  readonly #end: LeaderCall<null, number>;
  readonly #list: LeaderCall<ListRequest, Page>;
  readonly #markOnce: LeaderCall<MarkRequest, Marked>;
  /** The last turn of each selection for which a step is running. */
  readonly #turns = new Map<string, Promise<void>>();

  constructor(context: OperationContext) {
    this.#context = context;
    const define = <Request, Response>(
      method: string,
      work: (subscription: Subscription, request: Request) => Promise<Response | null>,
      isRequest?: RequestCheck,
    ): LeaderCall<Request, Response> =>
      context.queues.leaders.define(
        method,
        async (partition, request: Request) => {
          const subscription = (await context.engine.whenLeader(partition))?.subscription(QUEUE_GROUP) ?? null;
          const response = subscription && (await work(subscription, request));
          return response === null ? LEADERSHIP_LOST : ok(response);
        },
        isRequest,
      );
    // A new leader's high watermark may be behind what was committed. The list waits for the commit of what it returns.
    this.#end = define('redrive-end', ({ partition }) => Promise.resolve(partition.logEnd));
    this.#list = define('redrive-list', list);
    this.#markOnce = define(
      'redrive-mark-once',
      (subscription, request: MarkRequest) => markOnce(subscription, request, context.clock.wallNow()),
      isMarkRequest,
    );
  }

  async step({ topic, access }: Call, options: RedriveOptions): Promise<Result<RedriveProgress>> {
    const { error } = options;
    const { id: topicId, partitions } = topic;
    const wanted = [...new Set(options.ids?.map(({ partition }) => partition) ?? partitions.keys())];
    const ranges =
      options.cursor === undefined ? await this.#ranges(topicId, wanted) : decodeCursor(options.cursor, topic);
    if (ranges.kind === 'error') return ranges;
    const [range, ...rest] = ranges.value;
    if (range === undefined) return ok({ redriven: 0, skipped: 0, cursor: null });
    const [partition, from, end] = range;
    const offsets = options.ids?.flatMap((id) => (id.partition === partition ? [id.offset] : []));
    const sorted = offsets === undefined ? null : [...new Set(offsets)].sort((left, right) => left - right);
    const target = { topicId, partition };
    const selection = {
      offsets: sorted,
      filter: options.filter ?? '',
      ...(error && { errorKey: errorGroupKey(error) }),
    };
    const sent = await this.#inTurn(JSON.stringify([target, selection]), async () => {
      const page = await this.#list(target, { from, end, max: options.max, ...selection });
      if (page.kind === 'error') return page;
      const { candidates, next } = page.value;
      const movable = this.#movable(access, candidates);
      if (movable.kind === 'error') return movable;
      const step = options.step ?? { run: newRunId(this.#context), number: 0 };
      const left = { skipped: candidates.length - movable.value.length, from: next ?? end, end };
      // The leader gets the mark before the next list, so the turn need not wait for its commit.
      return ok(this.#markOnce(target, { ...step, ...left, offsets: movable.value }));
    });
    const marked = sent.kind === 'error' ? sent : await sent.value;
    return mapResult(marked, ([redriven, skipped, ...unread]) => ({
      redriven,
      skipped,
      cursor: encodeCursor(unread[0] >= unread[1] ? rest : [[partition, ...unread], ...rest], topicId),
    }));
  }

  /** Steps that select the same messages would all list the same ones, and only one could move them. Turns only save that work. */
  async #inTurn<Value>(selection: string, work: () => Promise<Value>): Promise<Value> {
    const [previous, turn] = [this.#turns.get(selection), Promise.withResolvers<void>()];
    this.#turns.set(selection, turn.promise);
    const timer = this.#context.clock.setTimer(TURN_WAIT, turn.resolve);
    try {
      await previous;
      return await work();
    } finally {
      timer.cancel();
      turn.resolve();
      if (this.#turns.get(selection) === turn.promise) this.#turns.delete(selection);
    }
  }

  async #ranges(topicId: string, partitions: readonly number[]): Promise<Result<readonly Range[]>> {
    const ranges: Range[] = [];
    for (const partition of partitions) {
      const end = await this.#end({ topicId, partition }, null);
      if (end.kind === 'error') return end;
      ranges.push([partition, 0, end.value]);
    }
    return ok(ranges);
  }

  #movable(access: Call['access'], candidates: Page['candidates']): Result<readonly number[]> {
    const offsets: number[] = [];
    for (const { offset, origin } of candidates) {
      if (origin === null) continue;
      const denial = denied(access, 'write', origin);
      if (denial !== null) return denial;
      if (clientTopic(this.#context.image(), origin).kind === 'ok') offsets.push(offset);
    }
    return ok(offsets);
  }
}

/** One call examines at most 1,000 messages: repeat it with the returned cursor. It also needs WRITE on each origin. */
export const redrive: Operation<RedriveOptions, RedriveProgress, Redrive> = {
  permission: { topic: 'read', withoutVhostGrants: true },
  check: ({ topic }, options) =>
    invalidOptions(options) ??
    (queueMode(topic) === 'queue'
      ? null
      : queueError('conflict', `topic ${topic.name} is not a queue, so it cannot be redriven`)),
  service: Redrive,
  run: (call, options, service) => service.step(call, options),
  audit: {
    change: (_options, done) => (done?.redriven === 0 ? null : `redrive ${done?.redriven ?? 'the'} messages from`),
  },
};
