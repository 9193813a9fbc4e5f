/**
 * Chooses how a log's batches become durable: copied into the journal, or synced in their segment (`segment-references.ts`).
 *
 * A small round is quickest as one write and one sync. In a large round, a log's share is referenced if a sync of its own costs
 * less than writing that share twice. The cost of a sync is the shortest of the last minute or two: the others include waiting for a
 * thread and for the event loop, which a copy would not save.
 */
import type { Clock } from '../../clock.ts';
import type { Journal } from '../../journal/journal.ts';
import { LATENCY_BOUNDS_MS } from '../../latency-histogram.ts';
import type { LatencyHistogram } from '../../latency-histogram.ts';

/** What a disk of 200 MB/s writes in a millisecond, divided by the four syncs that run at once. */
const BYTES_PER_SYNC_MS = 50_000;
/** A sync also rewrites a page and an inode, so a share below this part of a large round never pays. */
const SHARE_MIN = 1 / 8;
const WINDOW_MS = 60_000;

export interface ReferencePolicyOptions {
  readonly journal: Pick<Journal, 'counters'>;
  readonly clock: Pick<Clock, 'now'>;
  /** Without it, syncs count as fast. */
  readonly syncLatency: LatencyHistogram | undefined;
}

/** One per store. */
export class ReferencePolicy {
  /** From this size on a round is large. Infinite while the directory's format has no references. */
  roundBytesMin = Number.POSITIVE_INFINITY;
  readonly #options: ReferencePolicyOptions;
  /** The histogram's counts at the start of the previous window, and of the current one. */
  #previous: readonly number[] = [];
  #current: readonly number[] = [];
  #windowStart: number;

  constructor(options: ReferencePolicyOptions) {
    this.#options = options;
    this.#windowStart = options.clock.now();
  }

  /** Whether a log that adds `bytes` of batches to the next round should sync its segment for them. */
  prefersSync(bytes: number): boolean {
    if (bytes < this.roundBytesMin * SHARE_MIN) return false;
    if (bytes >= this.roundBytesMin) return true;
    const isLargeRound = this.#options.journal.counters.waitingBytes + bytes >= this.roundBytesMin;
    return isLargeRound && bytes >= this.#syncMs() * BYTES_PER_SYNC_MS;
  }

  /** The lower bound of the fastest bucket that has grown. */
  #syncMs(): number {
    const { clock, syncLatency } = this.#options;
    if (syncLatency === undefined) return 0;
    const now = clock.now();
    if (now - this.#windowStart >= WINDOW_MS) {
      this.#previous = this.#current;
      this.#current = [...syncLatency.counts];
      this.#windowStart = now;
    }
    const fastest = syncLatency.counts.findIndex((count, bucket) => count > (this.#previous[bucket] ?? 0));
    return LATENCY_BOUNDS_MS[fastest - 1] ?? 0;
  }
}
