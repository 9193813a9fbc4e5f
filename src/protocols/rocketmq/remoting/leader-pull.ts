/** Serves a pull at the partition's leader: waits for messages, filters them and encodes them for the client. */
import { millis } from '../../../../raft/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import { ok, queueError } from '../../../queue/service/index.ts';
import type { Result } from '../../../queue/service/index.ts';
import { fromRecord } from '../message.ts';
import { NOT_LEADING, PageRemainders, readPage } from './log-pages.ts';
import type { Page } from './log-pages.ts';
import { MessageEncoder } from './message-codec.ts';
import type { Envelope, PlacedMessage } from './message-codec.ts';
import type { Expression, Filters, MessageFilter } from './subscription.ts';

/** Pages without a match before the client is told how far the search got. */
const PAGES_MAX = 8;
const MESSAGE_OVERHEAD = 256;

export interface PullRequest {
  readonly envelope: Envelope;
  readonly expression: Expression;
  readonly offset: number;
  readonly max: number;
  /** The first message is returned whatever its size. */
  readonly bytesMax: number;
  readonly waitMs: number;
}

export interface Pulled {
  readonly status: 'found' | 'no-new' | 'no-match' | 'moved';
  readonly next: number;
  readonly start: number;
  readonly end: number;
  readonly count: number;
  readonly body: Uint8Array | null;
}

function select(page: Page, partition: number, filter: MessageFilter, request: PullRequest): [PlacedMessage[], number] {
  const selected: PlacedMessage[] = [];
  let room = request.bytesMax;
  let examined = 0;
  for (const record of page.records) {
    if (selected.length === request.max) break;
    const message = fromRecord(record);
    if (filter(message)) {
      room -= MESSAGE_OVERHEAD + message.body.length;
      for (const value of message.properties.values()) room -= value.length;
      if (room < 0 && selected.length > 0) break;
      selected.push({ message, partition, offset: record.offset, timestamp: record.timestamp });
    }
    examined += 1;
  }
  return [selected, examined];
}

export class LeaderPull {
  readonly #clock: Clock;
  readonly #filters: Filters;
  readonly #remainders: PageRemainders;
  readonly #encoder = new MessageEncoder();
  readonly #waiting = new Set<() => void>();
  #isStopped = false;

  constructor(clock: Clock, filters: Filters) {
    this.#clock = clock;
    this.#filters = filters;
    this.#remainders = new PageRemainders(clock);
  }

  async serve(partition: Partition, request: PullRequest): Promise<Result<Pulled>> {
    const filter = this.#filters.compile(request.expression);
    if (typeof filter === 'string') return queueError('invalid', filter);
    const deadline = this.#clock.now() + request.waitMs;
    const pulled = (status: Pulled['status'], next: number, count = 0, body: Buffer | null = null): Result<Pulled> =>
      ok({ status, next, start: partition.logStart, end: partition.highWatermark, count, body });
    let from = request.offset;
    let hasSkipped = false;
    for (let pages = 0; pages < PAGES_MAX;) {
      if (this.#isStopped || typeof partition.latest('committed') !== 'number') return NOT_LEADING;
      const { moves } = partition;
      const kept = this.#remainders.take(partition, from);
      const read = kept === null ? await readPage(partition, from) : ok(kept);
      if (read.kind === 'error') return read;
      const page = read.value;
      if (page === null)
        return pulled('moved', from < partition.logStart ? partition.logStart : partition.highWatermark);
      if (page.next === from) {
        const leftMs = deadline - this.#clock.now();
        if (leftMs <= 0) return pulled(hasSkipped ? 'no-match' : 'no-new', from);
        if (partition.moves === moves) await this.#untilMoved(partition, leftMs);
        continue;
      }
      const [selected, examined] = select(page, partition.id.index, filter, request);
      from = page.records[examined]?.offset ?? page.next;
      if (examined < page.records.length)
        this.#remainders.keep(partition, from, { ...page, records: page.records.slice(examined) });
      if (selected.length > 0)
        return pulled('found', from, selected.length, this.#encoder.encode(request.envelope, selected));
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
