/**
 * Token buckets that limit what leaders send to replicas that are catching up. See "Throttling" in docs/internals/reassignment.md.
 *
 * A bucket earns its rate, and a send waits while one of its buckets is in debt. An active bucket saves up to a burst. An idle one
 * saves nothing, because other senders have its share of the receiver's rate meanwhile.
 */
import { byteCount, millis } from '../../../raft/index.ts';
import type { ByteCount, GroupId, NodeId } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { WriteCredit } from './write-credit.ts';

const RETRY_INTERVAL = millis(20);
/** Unused budget is kept for this long, which makes up for late timers. */
const BURST_MS = 200;
/** One append takes at most this much of the budget, unless a single batch is larger. */
const APPEND_SECONDS = 0.02;
/** A timer that is this late has waited for other work, or for a core. */
const BUSY_LATENESS_MS = 5;
/** The share of its rate that a yielding limit always has, and what each punctual timer adds. A late one halves the share. */
const SHARE_MIN = 1 / 16;
const SHARE_STEP = 1 / 512;

export interface RateLimit {
  /** Limits with the same key share one budget. */
  readonly key: string;
  readonly bytesPerSecond: number;
  /** It does not count what the stream's `WriteCredit` pays for. */
  readonly exemptsWrites?: boolean;
  /** The copy is not urgent, so it starts slowly and slows down while this node is busy. */
  readonly yields?: boolean;
}

/** Reads are asynchronous, so the budget is reserved first and corrected afterwards. */
export interface Reservation {
  readonly bytesMax: ByteCount;
  settle(sentBytes: number): void;
}

interface Bucket {
  /** Negative after a batch that exceeded the budget. */
  balance: number;
  refilledAt: number;
  /** `BURST_MS` after the last send or its retry. Infinite while that retry is pending. */
  activeUntil: number;
}

export class SendThrottle {
  /** Undefined: not throttled. */
  readonly limitsOf: (group: GroupId, peer: NodeId) => readonly RateLimit[] | undefined;
  readonly #clock: Clock;
  readonly #retry: () => void;
  readonly #buckets = new Map<string, Bucket>();
  #waiting = false;
  #share = SHARE_MIN;

  constructor(clock: Clock, limitsOf: SendThrottle['limitsOf'], retry: () => void) {
    this.#clock = clock;
    this.limitsOf = limitsOf;
    this.#retry = retry;
  }

  /** Null if a budget is used up. `retry` is then called a little later. */
  reserve(limits: readonly RateLimit[], wanted: ByteCount, credit?: WriteCredit): Reservation | null {
    const now = this.#clock.now();
    const bytesMax = byteCount(
      Math.min(wanted, ...limits.map((limit) => Math.ceil(this.#rateOf(limit) * APPEND_SECONDS))),
    );
    const isOnCredit = credit?.covers(bytesMax) === true;
    const buckets = limits.map((limit) => this.#refill(limit, now));
    const paying = buckets.filter((_, at) => !isOnCredit || limits[at]?.exemptsWrites !== true);
    const mustWait = paying.some(({ balance }) => balance < 0);
    for (const bucket of buckets) bucket.activeUntil = mustWait ? Infinity : now + BURST_MS;
    // The timer also measures the load.
    if (mustWait || limits.some(({ yields }) => yields === true)) this.#retryLater();
    if (mustWait) return null;
    // A stream that collected at every send could live on credit alone, and never get its part of the rate.
    if (!isOnCredit) credit?.collect();
    for (const bucket of paying) bucket.balance -= bytesMax;
    const settle = (sentBytes: number): void => {
      const credited = credit?.onSent(sentBytes, isOnCredit) ?? 0;
      for (const bucket of buckets) bucket.balance -= sentBytes - (paying.includes(bucket) ? bytesMax : credited);
    };
    return { bytesMax, settle };
  }

  #rateOf({ bytesPerSecond, yields }: RateLimit): number {
    return yields === true ? this.#share * bytesPerSecond : bytesPerSecond;
  }

  #refill(limit: RateLimit, now: number): Bucket {
    const bucket = this.#buckets.get(limit.key) ?? { balance: 0, refilledAt: now, activeUntil: now };
    const earnedIn = (ms: number): number => (this.#rateOf(limit) * ms) / 1000;
    const capacity = now <= bucket.activeUntil ? earnedIn(BURST_MS) : 0;
    bucket.balance = Math.min(capacity, bucket.balance + earnedIn(now - bucket.refilledAt));
    bucket.refilledAt = now;
    this.#buckets.set(limit.key, bucket);
    return bucket;
  }

  #retryLater(): void {
    if (this.#waiting) return;
    this.#waiting = true;
    const dueAt = this.#clock.now() + RETRY_INTERVAL;
    this.#clock.setTimer(RETRY_INTERVAL, () => {
      const isBusy = this.#clock.now() - dueAt > BUSY_LATENESS_MS;
      this.#share = isBusy ? Math.max(SHARE_MIN, this.#share / 2) : Math.min(1, this.#share + SHARE_STEP);
      const returnsBy = this.#clock.now() + BURST_MS;
      for (const bucket of this.#buckets.values()) bucket.activeUntil = Math.min(bucket.activeUntil, returnsBy);
      this.#waiting = false;
      this.#retry();
    });
  }
}
