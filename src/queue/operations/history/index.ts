/** Lists, replays and erases the history of a queue or subscription, over all its partitions. See docs/internals/job-features.md. */
import type { Topic } from '../../../cluster/metadata/index.ts';
import { HISTORY_CAUSES } from '../../../message/index.ts';
import { QUEUE_GROUP, subscriptionPolicy } from '../../engine/index.ts';
import type { HistoryFilter, HistoryPosition } from '../../engine/index.ts';
import { mapResult, notWithin, ok, OK, queueError, RESPONSE_BYTES_MAX } from '../../service/index.ts';
import type { MessageId, QueueError, Result } from '../../service/index.ts';
import { payloadBytes } from '../../engine/message/index.ts';
import { isCursor, isRunId, newRunId } from '../bulk-run.ts';
import { READ } from '../operation.ts';
import type { Call, Operation, OperationContext } from '../operation.ts';
import { onPartitions } from '../partitions.ts';
import { defineHistoryCalls } from './leader-calls.ts';
import type { HistoryCalls, HistoryMessage } from './leader-calls.ts';

export type { HistoryMessage } from './leader-calls.ts';

export interface HistoryOptions {
  /** Finish times in milliseconds since 1970, both inclusive. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** Default: all. A replay leaves out `forwarded`, because those messages still exist in another topic. */
  readonly causes?: readonly string[] | undefined;
  /** From 1 to 1,000. */
  readonly max: number;
  /** From the previous call with the same options. */
  readonly cursor?: string | undefined;
}

export interface HistoryListing {
  readonly messages: readonly HistoryMessage[];
  /** Null at the end. A page before that may be empty. */
  readonly cursor: string | null;
}

export interface ReplayOptions extends HistoryOptions {
  /** Only these, at most 1,000. */
  readonly ids?: readonly MessageId[] | undefined;
  /** Also the copies of an earlier replay that have been handled. */
  readonly again?: boolean | undefined;
  /** Only counts. */
  readonly dryRun?: boolean | undefined;
}

export interface ReplayProgress {
  readonly replayed: number;
  /** Handled copies of an earlier replay. */
  readonly skipped: number;
  /** Null at the end. The first call only fixes the range, so that later messages are left alone and every call can be retried. */
  readonly cursor: string | null;
  /** How far back the history reaches. */
  readonly historyMs: number;
}

/** What is left of one partition: a range of offsets, the latest finish time, and the replay's id. */
type Range = readonly [partition: number, start: number, end: number, newest: number, run: number];
type Place = HistoryPosition & { readonly partition: number };

const PAGE_MESSAGES = 1000;
const TIME_MAX = 10 ** 15 - 1;
const BAD_CURSOR = queueError('invalid', 'cursor must be the one that the previous call returned');

/** Lists of numbers. */
const encodeCursor = (rows: readonly (readonly number[])[]): string | null =>
  rows.map((row) => row.join(':')).join(',') || null;

function decodeCursor(cursor: string, width: number): readonly (readonly number[])[] | null {
  const rows = cursor.split(',').map((row) => row.split(':'));
  const isValid = rows.every((row) => row.length === width && row.every((cell) => /^\d{1,15}$/.test(cell)));
  return isValid ? rows.map((row) => row.map(Number)) : null;
}

const placeOf = ({ finishedAt: time, offset, partition }: HistoryMessage): Place => ({ time, offset, partition });
const newestFirst = (left: Place, right: Place): number =>
  right.time - left.time || right.offset - left.offset || right.partition - left.partition;

function filterOf(
  { from = 0, to = TIME_MAX, causes = [], max }: HistoryOptions,
  isReplay: boolean,
): Result<HistoryFilter> {
  const known = HISTORY_CAUSES.filter((cause) =>
    causes.length > 0 ? causes.includes(cause) : !isReplay || cause !== 'forwarded',
  );
  if (causes.some((cause) => !known.some((each) => each === cause)))
    return queueError('invalid', `cause must be one of ${HISTORY_CAUSES.join(', ')}`);
  const invalid =
    notWithin('max', max, 1, PAGE_MESSAGES) ?? notWithin('from', from, 0, TIME_MAX) ?? notWithin('to', to, 0, TIME_MAX);
  return (
    invalid ?? (from > to ? queueError('invalid', 'from must not be later than to') : ok({ from, to, causes: known }))
  );
}

function invalidIds({ name, partitions }: Topic, ids: readonly MessageId[] | undefined): QueueError | null {
  const invalid = ids?.map(
    ({ partition, offset }) =>
      notWithin(`the partition of a message of ${name}`, partition, 0, partitions.length - 1) ??
      notWithin('offset', offset, 0, TIME_MAX),
  );
  return (
    notWithin('the number of ids', ids?.length ?? 0, 0, PAGE_MESSAGES) ??
    invalid?.find((error) => error !== null) ??
    null
  );
}

export class HistoryService {
  readonly #calls: HistoryCalls;

  constructor(context: OperationContext) {
    this.#calls = defineHistoryCalls(context);
  }

  async list({ topic, group }: Call, options: HistoryOptions): Promise<Result<HistoryListing>> {
    const filter = filterOf(options, false);
    if (filter.kind === 'error') return filter;
    const cursor = options.cursor === undefined ? [[TIME_MAX + 1, 0, 0]] : decodeCursor(options.cursor, 3);
    if (cursor?.length !== 1) return BAD_CURSOR;
    const [time = 0, offset = 0, last = 0] = cursor[0] ?? [];
    const request = {
      ...filter.value,
      group,
      max: options.max,
      bytesMax: Math.ceil(RESPONSE_BYTES_MAX / topic.partitions.length),
    };
    const pages = await onPartitions({ topic }, (to) =>
      this.#calls.list(to, { ...request, before: { time, offset: offset + Number(to.partition < last) } }),
    );
    if (pages.kind === 'error') return pages;
    // Beyond the place at which a partition has stopped, the order is not known yet.
    const [horizon] = pages.value
      .flatMap(({ rest }, partition) => (rest === null ? [] : [{ ...rest, partition }]))
      .sort(newestFirst);
    const known = pages.value
      .flatMap(({ messages }) => messages)
      .filter((message) => horizon === undefined || newestFirst(placeOf(message), horizon) <= 0)
      .sort((left, right) => newestFirst(placeOf(left), placeOf(right)));
    let room = RESPONSE_BYTES_MAX;
    const cut = known.findIndex((message, at) => at >= options.max || ((room -= payloadBytes(message)) < 0 && at > 0));
    const lastShown = known[cut - 1];
    const next = lastShown === undefined ? horizon : placeOf(lastShown);
    return ok({
      messages: cut < 0 ? known : known.slice(0, cut),
      cursor: next === undefined ? null : encodeCursor([[next.time, next.offset, next.partition]]),
    });
  }

  async replay({ context, topic, group }: Call, options: ReplayOptions): Promise<Result<ReplayProgress>> {
    const { ids, max, again = false, dryRun = false } = options;
    const filter = invalidIds(topic, ids) ?? filterOf(options, true);
    if (filter.kind === 'error') return filter;
    const { historyMs = 0 } = subscriptionPolicy(context.image(), topic, group);
    if (options.cursor === undefined) {
      const run = Buffer.from(context.random.bytes(6)).readUIntBE(0, 6);
      const ranges = await this.#ranges(topic, group, run);
      return ranges.kind === 'error'
        ? ranges
        : ok({ replayed: 0, skipped: 0, cursor: encodeCursor(ranges.value), historyMs });
    }
    const [[partition = -1, start = 0, end = 0, newest = 0, run = 0] = [], ...rest] =
      decodeCursor(options.cursor, 5) ?? [];
    if (topic.partitions[partition] === undefined) return BAD_CURSOR;
    const offsets =
      ids?.flatMap((id) => (id.partition === partition ? [id.offset] : [])).sort((left, right) => left - right) ?? null;
    const range = { ...filter.value, to: Math.min(filter.value.to, newest), start, end, offsets, max, dryRun };
    const step = await this.#calls.replay({ topicId: topic.id, partition }, { ...range, group, again, run });
    if (step.kind === 'error') return step;
    const { replayed, skipped, next } = step.value;
    return ok({
      replayed,
      skipped,
      cursor: encodeCursor(next === null ? rest : [[partition, next, end, newest, run], ...rest]),
      historyMs,
    });
  }

  async erase(call: Call): Promise<Result> {
    const run = newRunId(call.context);
    for (;;) {
      const isRunning = await this.eraseStep(call, run);
      if (isRunning.kind === 'error' || !isRunning.value) return mapResult(isRunning, () => null);
    }
  }

  /** Resolves to whether the run goes on. */
  async eraseStep({ topic, group }: Call, run: string): Promise<Result<boolean>> {
    const outcomes = await onPartitions({ topic }, (to) => this.#calls.erase(to, { group, run }));
    return mapResult(outcomes, (each) => each.includes('running'));
  }

  async unblock({ topic, group }: Call): Promise<Result> {
    if (group !== QUEUE_GROUP) return OK;
    return mapResult(await onPartitions({ topic }, (to) => this.#calls.unblock(to, null)), () => null);
  }

  async #ranges(topic: Topic, group: string, run: number): Promise<Result<readonly Range[]>> {
    const bounds = await onPartitions({ topic }, (to) => this.#calls.bounds(to, { group }));
    if (bounds.kind === 'error') return bounds;
    return ok(
      bounds.value.flatMap(({ end, newest }, partition): Range[] =>
        newest === 0 ? [] : [[partition, 0, end, newest, run]],
      ),
    );
  }
}

/** An empty answer would look as if nothing had been finished. */
function withoutHistory({ context, topic, group }: Call): QueueError | null {
  if ((subscriptionPolicy(context.image(), topic, group).historyMs ?? 0) > 0) return null;
  const name = group === QUEUE_GROUP ? topic.name : `${topic.name} (group ${group})`;
  return queueError(
    'conflict',
    `${name} keeps no history: set queue.history, such as queue.history=2h, to keep messages from now on`,
  );
}

/** Finished and purged messages, newest first. Repeat it with the returned cursor. */
export const history: Operation<HistoryOptions, HistoryListing, HistoryService> = {
  permission: { ...READ, withoutVhostGrants: true },
  check: withoutHistory,
  service: HistoryService,
  run: (call, options, service) => service.list(call, options),
  audit: null,
};

/** Moves messages from the history back into the queue, each exactly once. Repeat it with the returned cursor. */
export const replay: Operation<ReplayOptions, ReplayProgress, HistoryService> = {
  permission: { ...READ, also: ({ dryRun }) => (dryRun === true ? null : 'write'), withoutVhostGrants: true },
  check: withoutHistory,
  service: HistoryService,
  run: (call, options, service) => service.replay(call, options),
  audit: {
    change: ({ dryRun }, done) =>
      dryRun === true || done?.replayed === 0 ? null : `replay ${done?.replayed ?? 'the'} messages to`,
  },
};

export interface EraseOptions {
  readonly validateOnly?: boolean;
  /** With `validateOnly`: a purge and the erasure follow, so lost messages that would stop them may be given up. */
  readonly beforePurge?: boolean;
}

const ERASE = { topic: 'delete', topicWithGroup: 'read', group: 'delete', withoutVhostGrants: true } as const;

/** Makes the finished messages unreadable. */
export const eraseHistory: Operation<EraseOptions, null, HistoryService> = {
  permission: ERASE,
  service: HistoryService,
  async run(call, { validateOnly, beforePurge }, service) {
    if (validateOnly !== true) return service.erase(call);
    return beforePurge === true ? service.unblock(call) : OK;
  },
  audit: { change: ({ validateOnly }) => (validateOnly === true ? null : 'erase the history of') },
};

/** The same in short requests. The first only names the run. Repeat it with the returned cursor until that is null. */
export const eraseStep: Operation<
  { readonly cursor?: string | undefined },
  { readonly cursor: string | null },
  HistoryService
> = {
  fields: { cursor: isCursor },
  permission: ERASE,
  service: HistoryService,
  async run(call, { cursor }, service) {
    const { topic, context } = call;
    if (cursor === undefined) return ok({ cursor: `${topic.id},${newRunId(context)}` });
    const [topicId, run] = cursor.split(',', 2);
    if (!isRunId(run)) return BAD_CURSOR;
    if (topicId !== topic.id) return queueError('conflict', `${topic.name} was deleted and created again meanwhile`);
    return mapResult(await service.eraseStep(call, run), (isRunning) => ({ cursor: isRunning ? cursor : null }));
  },
  audit: { change: ({ cursor }) => (cursor === undefined ? null : 'erase the history of') },
};
