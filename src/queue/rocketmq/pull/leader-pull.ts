/** Serves a pull at the partition's leader: waits for messages, filters them and encodes them for the client. */
import { byteCount, millis } from '../../../../raft/index.ts';
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { QueueEngine } from '../../engine/index.ts';
import { LEADERSHIP_LOST, ok, PageRemainders, readPageInTurn, VIEW } from '../../service/index.ts';
import type { Page, Result } from '../../service/index.ts';

/** Pages without a match before the client is told how far the search got. */
const PAGES_MAX = 8;

export interface PullRequest {
  /** For statistics. */
  readonly group?: string;
  readonly offset: number;
  /** 0: only waits. The status is `no-match` once there is something to read. */
  readonly max: number;
  /** The first message is returned whatever its size. */
  readonly bytesMax: number;
  readonly waitMs: number;
}

/** Filters the first records of a page and encodes the matches. Without a match, it examines all of them. */
export type Selector = (records: readonly LogRecord[]) => {
  readonly examined: number;
  readonly count: number;
  readonly body: Uint8Array | null;
};

export interface Pulled {
  readonly status: 'found' | 'no-new' | 'no-match' | 'moved';
  readonly next: number;
  readonly start: number;
  readonly end: number;
  readonly count: number;
  readonly body: Uint8Array | null;
}

/** Reads nothing. Null if `from` is outside the log, and a `next` beyond `from` if it has records. */
async function probe(partition: Partition, from: number): Promise<Result<Page | null>> {
  const read = await partition.read(from, byteCount(0), false, VIEW);
  if (read.kind === 'offset-out-of-range') return ok(null);
  return read.kind === 'read' ? ok({ records: [], next: Math.max(from, read.end), bytes: 0 }) : LEADERSHIP_LOST;
}

export class LeaderPull {
  readonly #clock: Clock;
  readonly #memory: QueueEngine['memory'];
  readonly #remainders: PageRemainders;
  readonly #waiting = new Set<() => void>();
  #isStopped = false;

  constructor(clock: Clock, memory: QueueEngine['memory']) {
    this.#memory = memory;
    this.#clock = clock;
    this.#remainders = new PageRemainders(clock, memory);
  }

  async serve(partition: Partition, request: PullRequest, select: Selector): Promise<Result<Pulled>> {
    const deadline = this.#clock.now() + request.waitMs;
    const pulled = (status: Pulled['status'], next: number, count = 0, body: Pulled['body'] = null): Result<Pulled> =>
      ok({ status, next, start: partition.firstOffset, end: partition.highWatermark, count, body });
    let from = request.offset;
    let hasSkipped = false;
    for (let pages = 0; pages < PAGES_MAX;) {
      if (this.#isStopped || typeof partition.latest('committed') !== 'number') return LEADERSHIP_LOST;
      const { moves } = partition;
      const read = request.max === 0 ? await probe(partition, from) : await this.#page(partition, from, request.group);
      if (read.kind === 'error') return read;
      const page = read.value;
      if (page === null)
        return pulled('moved', from < partition.firstOffset ? partition.firstOffset : partition.highWatermark);
      if (page.next === from) {
        const leftMs = deadline - this.#clock.now();
        if (leftMs <= 0) return pulled(hasSkipped ? 'no-match' : 'no-new', from);
        if (partition.moves === moves) await this.#untilMoved(partition, leftMs);
        continue;
      }
      if (request.max === 0) break;
      const { examined, count, body } = select(page.records);
      from = page.records[examined]?.offset ?? page.next;
      if (examined < page.records.length)
        this.#remainders.keep(partition, from, { ...page, records: page.records.slice(examined) });
      if (count > 0) return pulled('found', from, count, body);
      hasSkipped ||= examined > 0;
      pages += 1;
    }
    return pulled('no-match', from);
  }

  stop(): void {
    this.#isStopped = true;
    this.#remainders.clear();
    for (const wake of this.#waiting) wake();
  }

  #page(partition: Partition, from: number, group = ''): Result<Page> | Promise<Result<Page | null>> {
    const kept = this.#remainders.take(partition, from);
    return kept === null ? readPageInTurn(this.#memory, partition, from, `pull ${group}`) : ok(kept);
  }

  #untilMoved(partition: Partition, timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        partition.unwatch(wake);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = this.#clock.setTimer(millis(Math.ceil(timeoutMs)), wake);
      partition.watch(wake);
      this.#waiting.add(wake);
    });
  }
}
