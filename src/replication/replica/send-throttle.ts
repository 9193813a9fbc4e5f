/** Token buckets that limit what leaders send to replicas that are catching up. */
import { byteCount, millis } from '../../../raft/index.ts';
import type { ByteCount, GroupId, NodeId } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';

const RETRY_INTERVAL = millis(20);
/** Unused budget is kept for this long, which makes up for late timers. */
const BURST_SECONDS = 0.2;
/** One append takes at most this much of the budget, unless a single batch is larger. */
const APPEND_SECONDS = 0.02;
/** Limits of the credit for a burst of writes. The time runs only while nothing is to be sent. */
const CREDIT_BYTES_MAX = 1 << 30;
const CREDIT_LIFETIME_MS = 1000;
/** A timer that is this late has waited for other work, or for a core. */
const BUSY_LATENESS_MS = 5;
/** The share of its rate that a yielding limit always has, and what each punctual timer adds. A late one halves the share. */
const SHARE_MIN = 1 / 16;
const SHARE_STEP = 1 / 512;

export interface RateLimit {
  /** Limits with the same key share one budget. */
  readonly key: string;
  readonly bytesPerSecond: number;
  /** What is appended meanwhile is added to the budget, so that a copy gains on a log that grows faster than the rate. */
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
  /** Exempt writes that the balance had no room for. */
  credit: number;
  refilledAt: number;
  /** A send that had to wait is expected back until then: for ever until its retry, and briefly after that. */
  awaitedUntil: number;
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

  /** Null if a budget is used up. `retry` is then called a little later. `written`: the log's growth since the stream's last call. */
  reserve(limits: readonly RateLimit[], wanted: ByteCount, written = 0): Reservation | null {
    const buckets = limits.map((limit) => this.#refill(limit, written));
    const mustWait = buckets.some(({ balance }) => balance < 0);
    for (const bucket of buckets) bucket.awaitedUntil = mustWait ? Infinity : -Infinity;
    if (mustWait) {
      this.#retryLater();
      return null;
    }
    // The timer also measures the load.
    if (limits.some(({ yields }) => yields === true)) this.#retryLater();
    const bytesMax = byteCount(
      Math.min(wanted, ...limits.map((limit) => Math.ceil(this.#rateOf(limit) * APPEND_SECONDS))),
    );
    const charge = (bytes: number): void => {
      for (const bucket of buckets) bucket.balance -= bytes;
    };
    charge(bytesMax);
    return { bytesMax, settle: (sentBytes) => charge(sentBytes - bytesMax) };
  }

  #rateOf({ bytesPerSecond, yields }: RateLimit): number {
    return yields === true ? this.#share * bytesPerSecond : bytesPerSecond;
  }

  #refill(limit: RateLimit, written: number): Bucket {
    const [{ key, exemptsWrites }, bytesPerSecond] = [limit, this.#rateOf(limit)];
    const now = this.#clock.now();
    const bucket = this.#buckets.get(key) ?? { balance: 0, credit: 0, refilledAt: now, awaitedUntil: -Infinity };
    const earned = (bytesPerSecond * (now - bucket.refilledAt)) / 1000;
    const burst = bytesPerSecond * BURST_SECONDS;
    // While this node had nothing to send, the other senders had its share of the receiver's rate.
    const wasIdle = now > bucket.awaitedUntil && earned > burst;
    bucket.balance = Math.min(bucket.balance + earned, wasIdle ? 0 : burst);
    if (exemptsWrites === true && burst >= 1) {
      const saved = now - bucket.refilledAt < CREDIT_LIFETIME_MS ? bucket.credit : 0;
      const credit = Math.min(saved + written, CREDIT_BYTES_MAX);
      const spent = Math.min(credit, burst - bucket.balance);
      bucket.balance += spent;
      bucket.credit = credit - spent;
    }
    bucket.refilledAt = now;
    this.#buckets.set(key, bucket);
    return bucket;
  }

  #retryLater(): void {
    if (this.#waiting) return;
    this.#waiting = true;
    const dueAt = this.#clock.now() + RETRY_INTERVAL;
    this.#clock.setTimer(RETRY_INTERVAL, () => {
      const isBusy = this.#clock.now() - dueAt > BUSY_LATENESS_MS;
      this.#share = isBusy ? Math.max(SHARE_MIN, this.#share / 2) : Math.min(1, this.#share + SHARE_STEP);
      const returnsBy = this.#clock.now() + 1000 * BURST_SECONDS;
      for (const bucket of this.#buckets.values()) bucket.awaitedUntil = Math.min(bucket.awaitedUntil, returnsBy);
      this.#waiting = false;
      this.#retry();
    });
  }
}
