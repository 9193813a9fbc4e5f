/**
 * The reads that any node asks of a partition's leader for consumers that keep their own offsets: pulls, offsets, single messages
 * and searches by key. RocketMQ's remoting protocol loads this module.
 */
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { QueueEngine } from '../../engine/index.ts';
import {
  errorOfRead,
  LEADERSHIP_LOST,
  ok,
  payloadBytes,
  queueError,
  readPageInTurn,
  storedMessage,
} from '../../service/index.ts';
import type { LeaderCall, LeaderCalls, LeaderHandler, QueueError, Result, StoredMessage } from '../../service/index.ts';
import { LeaderPull } from './leader-pull.ts';
import type { Pulled, PullRequest, Selector } from './leader-pull.ts';
import { LeaderStatistics } from './statistics.ts';
import type { Progress, ProgressRequest, RecentTraffic } from './statistics.ts';

export type { Pulled, PullRequest } from './leader-pull.ts';
export { RollingCount } from './rolling-count.ts';
export { SharedWaits } from './shared-waits.ts';
export type { RecentTraffic } from './statistics.ts';

/** How the protocol sees records. The leader applies it, so that skipped records never cross the network. */
export interface LogFormat<Pull> {
  selector(request: Pull, partition: number): Selector | QueueError;
  hasKey(record: LogRecord, search: KeySearch): boolean;
  /** The offset that a client's message id means, in a log with this end. */
  offsetOf(id: number, end: number): number;
}

export interface Extent {
  readonly start: number;
  readonly end: number;
  readonly bytes: number;
}

export interface KeySearch {
  readonly key: string;
  /** The key is a message's id, not one of its lookup keys. */
  readonly isId: boolean;
  readonly begin: number;
  readonly end: number;
  readonly max: number;
  /** About this many of the newest bytes in the time range are searched. */
  readonly searchedBytesMax: number;
  readonly foundBytesMax: number;
}

export interface LogCalls<Pull = PullRequest> {
  readonly pull: LeaderCall<Pull, Pulled>;
  readonly extent: LeaderCall<null, Extent>;
  /** The first message stored at or after the time. If there is none: the end, and the timestamp -1. */
  readonly atTime: LeaderCall<number, { readonly offset: number; readonly timestamp: number }>;
  /** By {@link LogFormat.offsetOf}. */
  readonly message: LeaderCall<number, StoredMessage | null>;
  /** The newest matches, oldest first. */
  readonly search: LeaderCall<KeySearch, readonly StoredMessage[]>;
  readonly progress: LeaderCall<ProgressRequest, Progress>;
  readonly stored: LeaderCall<null, RecentTraffic>;
  stop(): void;
}

function extentOf(partition: Partition): Result<Extent> {
  const end = partition.latest('committed');
  if (typeof end !== 'number') return LEADERSHIP_LOST;
  return ok({
    start: partition.firstOffset,
    end,
    bytes: partition.totalBytes,
  });
}

async function atTime(partition: Partition, time: number): ReturnType<LogCalls['atTime']> {
  const extent = extentOf(partition);
  if (extent.kind === 'error') return extent;
  const { end } = extent.value;
  const found = await partition.findTimestamp(Math.max(time, 0), end);
  if (found !== null && 'kind' in found) return errorOfRead(found);
  return ok({ offset: found?.offset ?? end, timestamp: found?.timestamp ?? -1 });
}

async function message(
  memory: QueueEngine['memory'],
  partition: Partition,
  id: number,
  format: LogFormat<never>,
): ReturnType<LogCalls['message']> {
  const extent = extentOf(partition);
  if (extent.kind === 'error') return extent;
  const offset = format.offsetOf(id, extent.value.end);
  const page = await readPageInTurn(memory, partition, offset, 'lookups');
  if (page.kind === 'error') return page;
  const record = page.value?.records[0];
  return ok(record?.offset === offset ? storedMessage(partition.id.index, record) : null);
}

async function search(
  memory: QueueEngine['memory'],
  partition: Partition,
  request: KeySearch,
  format: LogFormat<never>,
): ReturnType<LogCalls['search']> {
  const [first, last] = [await atTime(partition, request.begin), await atTime(partition, request.end + 1)];
  if (first.kind === 'error') return first;
  if (last.kind === 'error') return last;
  const recordBytes = Math.max(1, partition.totalBytes / Math.max(1, partition.logEnd - partition.firstOffset));
  const wanted = Buffer.from(request.key);
  const found: StoredMessage[] = [];
  let foundBytes = 0;
  let from = Math.max(first.value.offset, last.value.offset - Math.ceil(request.searchedBytesMax / recordBytes));
  while (from < last.value.offset) {
    const page = await readPageInTurn(memory, partition, Math.max(from, partition.firstOffset), 'lookups', wanted);
    if (page.kind === 'error') return page;
    if (page.value === null || page.value.next <= from) break;
    for (const record of page.value.records) {
      if (record.timestamp < request.begin || record.timestamp > request.end || !format.hasKey(record, request))
        continue;
      found.push(storedMessage(partition.id.index, record));
      foundBytes += payloadBytes(record);
      while (found.length > 1 && (found.length > request.max || foundBytes > request.foundBytesMax))
        foundBytes -= payloadBytes(found.shift() ?? record);
    }
    from = page.value.next;
  }
  return ok(found);
}

/** The names, and the fields of requests and responses, are wire format between nodes. */
export function defineLogCalls<Pull extends PullRequest>(
  leaders: LeaderCalls,
  clock: Clock,
  memory: QueueEngine['memory'],
  format: LogFormat<Pull>,
): LogCalls<Pull> {
  const pulls = new LeaderPull(clock, memory);
  const statistics = new LeaderStatistics(clock);
  const define = <Request, Response>(
    name: string,
    handler: LeaderHandler<Request, Response>,
  ): LeaderCall<Request, Response> =>
    leaders.define(`rocketmq-${name}`, (partition, request: Request) =>
      // The log reports its own failure, and another replica takes over.
      handler(partition, request).catch((error: unknown) =>
        queueError('unavailable', `the leader cannot read its log: ${String(error)}`),
      ),
    );
  return {
    pull: define('pull', async (partition, request: Pull) => {
      const select = format.selector(request, partition.id.index);
      const pulled = 'kind' in select ? select : await pulls.serve(partition, request, select);
      if (pulled.kind === 'ok' && request.group !== undefined && request.max > 0)
        statistics.onPulled(partition, request.group, pulled.value);
      return pulled;
    }),
    extent: define('extent', (partition) => Promise.resolve(extentOf(partition))),
    atTime: define('at-time', atTime),
    message: define('message', (partition, id: number) => message(memory, partition, id, format)),
    search: define('search', (partition, request: KeySearch) => search(memory, partition, request, format)),
    progress: define('progress', (partition, request: ProgressRequest) => statistics.progress(partition, request)),
    stored: define('stored', (partition) => statistics.stored(partition)),
    stop: () => pulls.stop(),
  };
}
