/**
 * Logs whose newest batches are in the journal and the tail, but not in their segments. One write of ten small batches costs as
 * much as a write of one, so they wait until the node is quiet, they take too much memory, or two seconds have passed.
 */
import { millis } from '../../raft/index.ts';
import { eventTime } from '../event-time.ts';
import type { Clock, Timer } from '../clock.ts';
import { DeferredWork } from '../deferred-work.ts';
import type { HostedLog } from '../log/log-environment.ts';
import type { StoreLimits } from '../open-store.ts';
import { Scheduler } from '../scheduler.ts';

const LAG_MS_MAX = 2000;
/** The tails cannot evict these batches. */
const BYTES_MAX = 4 << 20;

/** One per store. */
export class LaggingLogs {
  readonly #clock: Clock;
  readonly #quietMs: number;
  readonly #bytesMax: number;
  readonly #logs: DeferredWork<HostedLog>;
  /** Since the last flush. */
  #bytes = 0;
  #addedAt = 0;
  #timer: Timer | null = null;

  constructor(clock: Clock, { segmentLagMs, tailBytesMax, laggingBytesMax = BYTES_MAX }: StoreLimits) {
    this.#clock = clock;
    this.#quietMs = segmentLagMs;
    this.#bytesMax = Math.min(laggingBytesMax, tailBytesMax / 2);
    const flush = (log: HostedLog): void => {
      this.#bytes = 0;
      log.pipeline.flush();
    };
    this.#logs = new DeferredWork(clock, LAG_MS_MAX, flush, Scheduler.of(clock).background);
  }

  add(log: HostedLog, memoryBytes: number): void {
    this.#logs.add(log);
    this.#addedAt = eventTime(this.#clock).now();
    this.#timer ??= this.#clock.setTimer(millis(this.#quietMs), this.#flushIfQuiet);
    this.#bytes += memoryBytes;
    if (this.#bytes <= this.#bytesMax) return;
    this.#bytes = 0;
    this.#clock.defer(() => this.#logs.flush());
  }

  delete(log: HostedLog): void {
    this.#logs.delete(log);
  }

  close(): void {
    this.#timer?.cancel();
    this.#logs.close();
  }

  readonly #flushIfQuiet = (): void => {
    const leftMs = Math.floor(this.#addedAt + this.#quietMs - this.#clock.now());
    this.#timer = leftMs > 0 ? this.#clock.setTimer(millis(leftMs), this.#flushIfQuiet) : null;
    if (leftMs <= 0) this.#logs.flush();
  };
}
