/**
 * How much a producer with a strict timeout sends to a slow partition, judged by the time from a batch's first attempt to its
 * acknowledgement. Records that stay in the queue can still be withheld. Once they are sent, the node may store them too late.
 *
 * Under overload, the latency keeps rising. The partition is then paced: it gets one batch at a time. Batches double until that raises
 * the latency above a target, and are then cut back. Pacing ends only when the queue has been worked off, because a node serves a
 * small batch quickly even while it is overloaded.
 *
 * Sending less would not help against other delays, and none of them keeps rising. A failover or a stall delays the batches in flight
 * once, and a slow disk delays all alike. A distant leader is not slow at all: its lowest latency counts as the link's.
 */

/** After this long without records, the last latencies mean nothing. */
const IDLE_MS = 5000;
/** A partition is slow when its latency exceeds the link's by this, or by this share of the timeout. */
const SLOW = { ms: 1000, share: 1 / 4 };
/** Pacing begins at this many times the first slow latency. */
const OVERLOAD = 1.5;
/** The target exceeds the link's latency by this many times the threshold of slowness. */
const TARGET = 1.5;
const GROWTH = 2;
/** A latency has risen if it is this many times the previous one. */
const RISE = 1.25;
/** A producer that starts on an overloaded node never sees the link's latency alone. */
const LINK_MS_MAX = 1000;
/**
 * A record needs this many times the expected latency, but never more than a share of its timeout: a new record is always sent. The
 * share is lower for a latency that two round trips have not both shown.
 */
const NEEDED = { latencies: 1.5, shareMax: 0.9, guessedShareMax: 1 / 3 };

export class SendPace {
  /** The most records in flight, as one batch. Infinity unless the partition is paced. */
  recordsMax = Infinity;
  readonly #timeoutMs: number;
  readonly #slowMs: number;
  /** The records of the last round trip, and their longest latency. */
  readonly #last = { records: 0, ms: 0 };
  #previousMs = 0;
  #firstSlowMs = 0;
  /** A batch that is sent from this time on belongs to the next round trip. */
  #roundEndedAt = -Infinity;
  #sampledAt = -Infinity;
  #leader: number | null = null;
  #linkMs = 0;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#slowMs = Math.min(SLOW.ms, SLOW.share * timeoutMs);
  }

  /** Whether records may have to be withheld. */
  get isOverloaded(): boolean {
    return this.recordsMax < Infinity || this.#isSlow(Math.min(this.#last.ms, this.#previousMs));
  }

  /** The time that a record must have left to be sent to an overloaded partition, when `queued` records wait. */
  neededMs(queued: number): number {
    const { records, ms } = this.#last;
    const shownMs = Math.min(NEEDED.latencies * Math.min(ms, this.#previousMs), NEEDED.shareMax * this.#timeoutMs);
    if (this.recordsMax === Infinity) return shownMs;
    const growth = Math.max(1, Math.min(queued, this.recordsMax) / records);
    const guessedMs = NEEDED.latencies * growth * Math.max(ms, this.#previousMs);
    return Math.max(shownMs, Math.min(guessedMs, NEEDED.guessedShareMax * this.#timeoutMs));
  }

  onAcknowledged(records: number, leader: number | null, sentAt: number, now: number): void {
    this.#linkMs = Math.min(leader === this.#leader ? this.#linkMs : LINK_MS_MAX, now - sentAt);
    this.#leader = leader;
    this.#sample(records, sentAt, now);
  }

  /** A batch has timed out. On a partition that was not slow, that is an outage, and says nothing about the next batch. */
  onExpired(records: number, sentAt: number, now: number): void {
    if (this.recordsMax < Infinity || this.#isSlow(this.#last.ms)) this.#sample(records, sentAt, now);
  }

  /** Call it when a record finds the queue empty. */
  onFirstRecord(now: number): void {
    if (now - this.#sampledAt <= IDLE_MS) return;
    this.#last.ms = 0;
    this.recordsMax = Infinity;
  }

  #sample(records: number, sentAt: number, now: number): void {
    const [last, ms] = [this.#last, now - sentAt];
    const isFirstSlow = this.#isSlow(ms) && !this.#isSlow(last.ms) && this.recordsMax === Infinity;
    if (isFirstSlow) this.#firstSlowMs = ms;
    if (isFirstSlow || sentAt >= this.#roundEndedAt) {
      this.#previousMs = last.ms;
      last.ms = last.records = 0;
      this.#roundEndedAt = now;
    }
    this.#sampledAt = now;
    last.records += records;
    last.ms = Math.max(last.ms, ms);
    const isPaced =
      this.recordsMax === Infinity
        ? this.#isSlow(ms) && ms > OVERLOAD * this.#firstSlowMs
        : this.#isSlow(last.ms) || last.records >= this.recordsMax;
    this.recordsMax = isPaced ? Math.ceil(last.records * this.#growth) : Infinity;
  }

  get #growth(): number {
    const targetMs = this.#linkMs + TARGET * this.#slowMs;
    return this.#last.ms > Math.max(targetMs, RISE * this.#previousMs) ? targetMs / this.#last.ms : GROWTH;
  }

  #isSlow(latencyMs: number): boolean {
    return latencyMs - this.#linkMs >= this.#slowMs;
  }
}
