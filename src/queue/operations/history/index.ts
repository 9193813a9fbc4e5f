/** Lists, replays and erases the history of a queue or subscription, over all its partitions. See docs/internals/history.md. */
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import { HISTORY_CAUSES } from '../../../message/index.ts';
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import type { Operation, RequestAccess } from '../../../security/index.ts';
import { notWithin, permittedTopic } from '../../forwarding/access.ts';
import type { ForwardingContext } from '../../forwarding/index.ts';
import { QUEUE_GROUP, subscriptionPolicy } from '../../engine/index.ts';
import type { HistoryFilter, HistoryPosition } from '../../engine/index.ts';
import { OK, ok, queueError } from '../../service/index.ts';
import type { MessageId, QueueError, Result, Source } from '../../service/index.ts';
import { payloadBytes } from '../../engine/message/index.ts';
import { RESPONSE_BYTES_MAX } from '../../service/leader-read.ts';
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

/** What is left of one partition: a range of offsets, and the latest finish time. */
type Range = readonly [partition: number, start: number, end: number, newest: number];
type Place = HistoryPosition & { readonly partition: number };

const PAGE_MESSAGES = 1000;
const TIME_MAX = 10 ** 15 - 1;
const BAD_CURSOR = queueError('invalid', 'cursor must be the one that the previous call returned');
const NEEDS_LEVEL_3 = queueError(
  'unsupported',
  "a queue's history needs feature level 3: run `flotilla cluster upgrade`",
);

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

function valuesOf<Value>(results: readonly Result<Value>[]): Result<readonly Value[]> {
  return (
    results.find((result) => result.kind === 'error') ??
    ok(results.flatMap((result) => (result.kind === 'ok' ? [result.value] : [])))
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
  readonly #context: ForwardingContext;
  readonly #calls: HistoryCalls;

  constructor(context: ForwardingContext) {
    this.#context = context;
    this.#calls = defineHistoryCalls(context);
  }

  async list(access: RequestAccess, source: Source, options: HistoryOptions): Promise<Result<HistoryListing>> {
    const { group = QUEUE_GROUP } = source;
    const topic = this.#withHistory(this.#permitted(access, source, ['read'], 'read'), group);
    if (topic.kind === 'error') return topic;
    const filter = filterOf(options, false);
    if (filter.kind === 'error') return filter;
    const cursor = options.cursor === undefined ? [[TIME_MAX + 1, 0, 0]] : decodeCursor(options.cursor, 3);
    if (cursor?.length !== 1) return BAD_CURSOR;
    const [time = 0, offset = 0, last = 0] = cursor[0] ?? [];
    const { id: topicId, partitions } = topic.value;
    const request = {
      ...filter.value,
      group,
      max: options.max,
      bytesMax: Math.ceil(RESPONSE_BYTES_MAX / partitions.length),
    };
    const calls = partitions.map(({ index }) =>
      this.#calls.list(
        { topicId, partition: index },
        { ...request, before: { time, offset: offset + Number(index < last) } },
      ),
    );
    const pages = valuesOf(await Promise.all(calls));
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

  async replay(access: RequestAccess, source: Source, options: ReplayOptions): Promise<Result<ReplayProgress>> {
    const { group = QUEUE_GROUP } = source;
    const { ids, max, again = false, dryRun = false } = options;
    const topic = this.#withHistory(
      this.#permitted(access, source, dryRun ? ['read'] : ['read', 'write'], 'read'),
      group,
    );
    if (topic.kind === 'error') return topic;
    const filter = invalidIds(topic.value, ids) ?? filterOf(options, true);
    if (filter.kind === 'error') return filter;
    const { historyMs = 0 } = subscriptionPolicy(this.#context.image(), topic.value, group);
    if (options.cursor === undefined) {
      const ranges = await this.#ranges(topic.value, group);
      return ranges.kind === 'error'
        ? ranges
        : ok({ replayed: 0, skipped: 0, cursor: encodeCursor(ranges.value), historyMs });
    }
    const [[partition = -1, start = 0, end = 0, newest = 0] = [], ...rest] = decodeCursor(options.cursor, 4) ?? [];
    if (topic.value.partitions[partition] === undefined) return BAD_CURSOR;
    const offsets =
      ids?.flatMap((id) => (id.partition === partition ? [id.offset] : [])).sort((left, right) => left - right) ?? null;
    const range = { ...filter.value, to: Math.min(filter.value.to, newest), start, end, offsets, max, dryRun };
    const step = await this.#calls.replay({ topicId: topic.value.id, partition }, { ...range, group, again });
    if (step.kind === 'error') return step;
    const { replayed, skipped, next } = step.value;
    return ok({
      replayed,
      skipped,
      cursor: encodeCursor(next === null ? rest : [[partition, next, end, newest], ...rest]),
      historyMs,
    });
  }

  /** Needs the permissions of a purge. `validateOnly` checks them and the feature level. */
  async erase(access: RequestAccess, source: Source, validateOnly: boolean): Promise<Result> {
    const { group = QUEUE_GROUP } = source;
    const topic = this.#permitted(access, source, [group === QUEUE_GROUP ? 'delete' : 'read'], 'delete');
    if (topic.kind === 'error') return topic;
    if (validateOnly) return OK;
    const calls = topic.value.partitions.map(({ topicId, index }) =>
      this.#calls.erase({ topicId, partition: index }, { group }),
    );
    return (await Promise.all(calls)).find((result) => result.kind === 'error') ?? OK;
  }

  async #ranges({ id: topicId, partitions }: Topic, group: string): Promise<Result<readonly Range[]>> {
    const bounds = valuesOf(
      await Promise.all(partitions.map(({ index }) => this.#calls.bounds({ topicId, partition: index }, { group }))),
    );
    if (bounds.kind === 'error') return bounds;
    return ok(
      bounds.value.flatMap(({ end, newest }, partition): Range[] =>
        newest === 0 ? [] : [[partition, 0, end, newest]],
      ),
    );
  }

  #permitted(access: RequestAccess, source: Source, onTopic: readonly Operation[], onGroup: Operation): Result<Topic> {
    const { topic: name, group = QUEUE_GROUP } = source;
    const image = this.#context.image();
    const missing = onTopic.find((operation) => access.denies(operation, 'topic', name));
    if (missing !== undefined) return queueError('denied', `not authorized to ${missing} topic ${name}`);
    if (group !== QUEUE_GROUP && access.denies(onGroup, 'group', group))
      return queueError('denied', `not authorized to ${onGroup} group ${group}`);
    const topic = permittedTopic(image, access, onTopic[0] ?? 'read', name);
    if (topic.kind === 'error') return topic;
    const mode = queueMode(topic.value);
    if (mode === null) return queueError('conflict', `topic ${name} is not a queue, so it has no history`);
    if ((mode === 'queue') !== (group === QUEUE_GROUP))
      return queueError(
        'conflict',
        `topic ${name} ${mode === 'queue' ? 'is a queue, which has no groups' : 'has subscriptions: name a group'}`,
      );
    return image.featureLevel < FeatureLevel.V3 ? NEEDS_LEVEL_3 : topic;
  }

  /** An empty answer would look as if nothing had been finished. */
  #withHistory(topic: Result<Topic>, group: string): Result<Topic> {
    if (topic.kind === 'error' || (subscriptionPolicy(this.#context.image(), topic.value, group).historyMs ?? 0) > 0)
      return topic;
    const name = group === QUEUE_GROUP ? topic.value.name : `${topic.value.name} (group ${group})`;
    return queueError(
      'conflict',
      `${name} keeps no history: set queue.history, such as queue.history=2h, to keep messages from now on`,
    );
  }
}
