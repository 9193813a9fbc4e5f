/** The reads that any node asks of a partition's leader: pulls, offsets, single messages and searches by key. */
import { offset as toOffset } from '../../../../raft/index.ts';
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { ok, queueError } from '../../../queue/service/index.ts';
import type { LeaderCalls, LeaderHandler, PartitionRef, Result, StoredMessage } from '../../../queue/service/index.ts';
import { fromRecord, PROPERTY } from '../message.ts';
import type { LeaderPull, Pulled, PullRequest } from './leader-pull.ts';
import { NOT_LEADING, readPage } from './log-pages.ts';
import { unwrapOffset } from './message-id.ts';

export interface Extent {
  readonly start: number;
  readonly end: number;
  readonly bytes: number;
}

export interface KeySearch {
  readonly key: string;
  /** The key is a message's `UNIQ_KEY`, not one of its `KEYS`. */
  readonly isId: boolean;
  readonly begin: number;
  readonly end: number;
  readonly max: number;
  /** About this many of the newest bytes in the time range are searched. */
  readonly searchedBytesMax: number;
  readonly foundBytesMax: number;
}

type Call<Request, Response> = (
  target: PartitionRef,
  request: Request,
  timeoutMs?: number,
) => Promise<Result<Response>>;

export interface LogCalls {
  readonly pull: Call<PullRequest, Pulled>;
  readonly extent: Call<null, Extent>;
  /** The first message stored at or after the time. If there is none: the end, and the timestamp -1. */
  readonly atTime: Call<number, { readonly offset: number; readonly timestamp: number }>;
  /** By the offset of a packed location. */
  readonly message: Call<number, StoredMessage | null>;
  /** The newest matches, oldest first. */
  readonly search: Call<KeySearch, readonly StoredMessage[]>;
}

function stored({ id }: Partition, { offset, timestamp, key, value, headers }: LogRecord): StoredMessage {
  return { partition: id.index, offset, timestamp, key, value, headers };
}

function extentOf(partition: Partition): Result<Extent> {
  const end = partition.latest('committed');
  if (typeof end !== 'number') return NOT_LEADING;
  return ok({ start: partition.logStart, end, bytes: partition.replica.log.sizeBytes });
}

async function atTime(partition: Partition, time: number): ReturnType<LogCalls['atTime']> {
  const extent = extentOf(partition);
  if (extent.kind === 'error') return extent;
  const { end } = extent.value;
  return partition.replica.log.findTimestamp(Math.max(time, 0), toOffset(end)).then(
    (found) => ok({ offset: found?.offset ?? end, timestamp: found?.timestamp ?? -1 }),
    // The log reports its own failure, and another replica takes over.
    () => NOT_LEADING,
  );
}

async function message(partition: Partition, wrapped: number): ReturnType<LogCalls['message']> {
  const extent = extentOf(partition);
  if (extent.kind === 'error') return extent;
  const offset = unwrapOffset(wrapped, extent.value.end);
  const page = await readPage(partition, offset);
  if (page.kind === 'error') return page;
  const record = page.value?.records[0];
  return ok(record?.offset === offset ? stored(partition, record) : null);
}

function matches(record: LogRecord, { key, isId, begin, end }: KeySearch): boolean {
  if (record.timestamp < begin || record.timestamp > end) return false;
  const { properties } = fromRecord(record);
  return isId ? properties.get(PROPERTY.id) === key : properties.get(PROPERTY.keys)?.split(' ').includes(key) === true;
}

async function search(partition: Partition, request: KeySearch): ReturnType<LogCalls['search']> {
  const [first, last] = [await atTime(partition, request.begin), await atTime(partition, request.end + 1)];
  if (first.kind === 'error') return first;
  if (last.kind === 'error') return last;
  const recordBytes = Math.max(1, partition.replica.log.sizeBytes / Math.max(1, partition.logEnd - partition.logStart));
  const wanted = Buffer.from(request.key);
  const found: StoredMessage[] = [];
  let foundBytes = 0;
  let from = Math.max(first.value.offset, last.value.offset - Math.ceil(request.searchedBytesMax / recordBytes));
  while (from < last.value.offset) {
    const page = await readPage(partition, Math.max(from, partition.logStart), wanted);
    if (page.kind === 'error') return page;
    if (page.value === null || page.value.next <= from) break;
    for (const record of page.value.records.filter((each) => matches(each, request))) {
      found.push(stored(partition, record));
      foundBytes += record.value?.length ?? 0;
      while (found.length > 1 && (found.length > request.max || foundBytes > request.foundBytesMax))
        foundBytes -= found.shift()?.value?.length ?? 0;
    }
    from = page.value.next;
  }
  return ok(found);
}

export function defineLogCalls(leaders: LeaderCalls, pulls: LeaderPull): LogCalls {
  const define = <Request, Response>(
    name: string,
    handler: LeaderHandler<Request, Response>,
  ): Call<Request, Response> =>
    leaders.define(`rocketmq-${name}`, (partition, request: Request) =>
      // The log reports its own failure, and another replica takes over.
      handler(partition, request).catch((error: unknown) =>
        queueError('unavailable', `the leader cannot read its log: ${String(error)}`),
      ),
    );
  return {
    pull: define('pull', (partition, request: PullRequest) => pulls.serve(partition, request)),
    extent: define('extent', (partition) => Promise.resolve(extentOf(partition))),
    atTime: define('at-time', atTime),
    message: define('message', message),
    search: define('search', search),
  };
}
