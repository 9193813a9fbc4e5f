/**
 * What a partition's leader knows about its traffic, for admin tools.
 *
 * What was stored comes from the log's time index, so it covers every protocol and survives failovers. What a group has pulled is
 * counted in the leader's memory.
 */
import { byteCount } from '../../../../raft/index.ts';
import { BATCH_HEADER_SIZE, readBatchHeader } from '../../../../storage/batch/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import { errorOfRead, LEADERSHIP_LOST, ok, VIEW } from '../../service/index.ts';
import type { Result } from '../../service/index.ts';
import type { Pulled } from './leader-pull.ts';
import { RollingCount } from './rolling-count.ts';
import type { Traffic } from './rolling-count.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** Pairs of partition and group on one node, of about 1 KiB each. */
const READERS_MAX = 16_384;

export type RecentTraffic = Readonly<Record<'minute' | 'hour' | 'day', Traffic>>;

export interface ProgressRequest {
  readonly group: string | null;
  /** The group's committed offset. Null: the end of the log. */
  readonly offset: number | null;
}

export interface Progress {
  readonly start: number;
  readonly end: number;
  /** Of the batch before the request's offset. Null if the log does not have it. */
  readonly timestamp: number | null;
  /** Null unless the group has pulled from this leader. */
  readonly pulled: (RecentTraffic & { readonly next: number }) | null;
}

interface Reader extends Readonly<Record<keyof RecentTraffic, RollingCount>> {
  next: number;
}

const keyOf = ({ id }: Partition, group: string): string => `${id.topicId}/${id.index}/${group}`;

async function timestampAt(partition: Partition, offset: number): Promise<Result<number | null>> {
  const read = offset < 0 ? null : await partition.read(offset, byteCount(1), true, VIEW);
  if (read === null || read.kind === 'offset-out-of-range') return ok(null);
  if (read.kind !== 'read') return errorOfRead(read);
  if (read.run === null) return ok(null);
  const { maxTimestamp } = readBatchHeader(Buffer.concat(read.run.buffers, BATCH_HEADER_SIZE));
  read.run.release();
  return ok(maxTimestamp);
}

export class LeaderStatistics {
  readonly #clock: Clock;
  /** The least recently used is first. */
  readonly #readers = new Map<string, Reader>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  onPulled(partition: Partition, group: string, { next, count }: Pulled): void {
    const key = keyOf(partition, group);
    const reader = this.#readers.get(key) ?? {
      next,
      minute: new RollingCount(MINUTE_MS / 6, MINUTE_MS),
      hour: new RollingCount(HOUR_MS / 6, HOUR_MS),
      day: new RollingCount(HOUR_MS, DAY_MS),
    };
    this.#readers.delete(key);
    this.#readers.set(key, reader);
    if (this.#readers.size > READERS_MAX) this.#readers.delete(this.#readers.keys().next().value ?? key);
    const now = this.#clock.wallNow();
    reader.next = next;
    reader.minute.add(now, count);
    reader.hour.add(now, count);
    reader.day.add(now, count);
  }

  async progress(partition: Partition, { group, offset }: ProgressRequest): Promise<Result<Progress>> {
    const end = partition.latest('committed');
    if (typeof end !== 'number') return LEADERSHIP_LOST;
    const timestamp = await timestampAt(partition, (offset ?? end) - 1);
    if (timestamp.kind === 'error') return timestamp;
    const reader = group === null ? undefined : this.#readers.get(keyOf(partition, group));
    const now = this.#clock.wallNow();
    const pulled = reader && {
      next: reader.next,
      minute: reader.minute.over(now, MINUTE_MS),
      hour: reader.hour.over(now, HOUR_MS),
      day: reader.day.over(now, DAY_MS),
    };
    return ok({ start: partition.firstOffset, end, timestamp: timestamp.value, pulled: pulled ?? null });
  }

  /** Counts offsets, so control records too. */
  async stored(partition: Partition): Promise<Result<RecentTraffic>> {
    const end = partition.latest('committed');
    if (typeof end !== 'number') return LEADERSHIP_LOST;
    const now = Math.floor(this.#clock.wallNow());
    const over = async (windowMs: number): Promise<Result<Traffic>> => {
      const first = await partition.findTimestamp(Math.max(0, now - windowMs), end);
      if (first !== null && 'kind' in first) return errorOfRead(first);
      const count = end - (first?.offset ?? end);
      return ok({ count, perSecond: (1000 * count) / windowMs });
    };
    const [minute, hour, day] = await Promise.all([over(MINUTE_MS), over(HOUR_MS), over(DAY_MS)]);
    if (minute.kind === 'error') return minute;
    if (hour.kind === 'error') return hour;
    return day.kind === 'error' ? day : ok({ minute: minute.value, hour: hour.value, day: day.value });
  }
}
