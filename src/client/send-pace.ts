/**
 * How much a producer with a strict timeout sends to a slow partition, judged by the time from a batch's first attempt to its
 * acknowledgement. Records that stay in the queue can still be withheld. Once they are sent, the node may store them too late.
 *
 * A slow partition gets one batch at a time. Batches grow until that raises the latency above a target, and are then cut back to
 * what fits into the target. So they keep growing where the latency does not depend on their size. Pacing ends only when the queue has
 * been worked off, because a node serves a small batch quickly even while it is overloaded.
 *
 * A failover or a stall delays all batches in flight once, so it takes two slow round trips to withhold a record. A distant leader is
 * not slow: its lowest latency counts as the link's, and sending less would not shorten that.
 */

/** After this long without records, the last latencies mean nothing. */
const IDLE_MS = 5000;
/** A partition is slow when its latency exceeds the link's by this, or by this share of the timeout. */
const SLOW = { ms: 1000, share: 1 / 4 };
/** The target exceeds the link's latency by this many times that threshold. */
const TARGET = 1.5;
/** For each round trip. */
const GROWTH = { slow: 2, afterStall: 4 };
/** A latency has risen if it is this many times the previous one. */
const RISE = 1.25;
/** A producer that starts on an overloaded node never sees the link's latency alone. */
const LINK_MS_MAX = 1000;
/** A record needs this many times the expected latency, but never more than this share of its timeout: a new record is always sent. */
const NEEDED = { latencies: 1.5, shareMax: 0.9 };

export class SendPace {
  /** The most records in flight, as one batch. Infinity unless the partition is paced. */
  recordsMax = Infinity;
  readonly #timeoutMs: number;
  readonly #slowMs: number;
  /** The records of the last round trip, and their longest latency. */
  readonly #last = { records: 0, ms: 0 };
  #previousMs = 0;
  /** A batch that is sent from this time on belongs to the next round trip. */
  #roundEndedAt = -Infinity;
  #sampledAt = -Infinity;
  /** A round trip before the last one has been slow since pacing began. */
  #wasSlow = false;
  #isOverloaded = false;
  #leader: number | null = null;
  #linkMs = 0;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#slowMs = Math.min(SLOW.ms, SLOW.share * timeoutMs);
  }

  /** The time that a record must have left to be sent, when `queued` records wait. */
  neededMs(queued: number): number {
    if (!this.#isOverloaded) return 0;
    const growth = Math.max(1, Math.min(queued, this.recordsMax) / this.#last.records);
    const latencyMs = growth * Math.max(this.#last.ms, this.#previousMs);
    return Math.min(NEEDED.latencies * latencyMs, NEEDED.shareMax * this.#timeoutMs);
  }

  onAcknowledged(records: number, leader: number | null, sentAt: number, now: number): void {
    this.#linkMs = Math.min(leader === this.#leader ? this.#linkMs : LINK_MS_MAX, now - sentAt);
    this.#leader = leader;
    this.#sample(records, sentAt, now);
  }

  /** A batch has timed out. On a partition that was not overloaded, that is an outage, and says nothing about the next batch. */
  onExpired(records: number, sentAt: number, now: number): void {
    if (this.#isOverloaded) this.#sample(records, sentAt, now);
  }

  /** Call it when a record finds the queue empty. */
  onFirstRecord(now: number): void {
    if (now - this.#sampledAt <= IDLE_MS) return;
    this.#last.ms = 0;
    this.#endPacing();
  }

  #sample(records: number, sentAt: number, now: number): void {
    this.#sampledAt = now;
    if (sentAt >= this.#roundEndedAt) {
      this.#wasSlow ||= this.#isSlow;
      this.#previousMs = this.#last.ms;
      this.#last.ms = this.#last.records = 0;
      this.#roundEndedAt = now;
    }
    const last = this.#last;
    last.records += records;
    last.ms = Math.max(last.ms, now - sentAt);
    if (this.#isSlow) this.#isOverloaded = this.#wasSlow;
    else if (last.records < this.recordsMax) return this.#endPacing();
    this.recordsMax = Math.ceil(last.records * this.#growth);
  }

  #endPacing(): void {
    this.recordsMax = Infinity;
    this.#wasSlow = this.#isOverloaded = false;
  }

  get #growth(): number {
    if (!this.#isSlow && !this.#isOverloaded) return GROWTH.afterStall;
    const targetMs = this.#linkMs + TARGET * this.#slowMs;
    return this.#last.ms > Math.max(targetMs, RISE * this.#previousMs) ? targetMs / this.#last.ms : GROWTH.slow;
  }

  get #isSlow(): boolean {
    return this.#last.ms - this.#linkMs >= this.#slowMs;
  }
}
