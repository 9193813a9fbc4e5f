/**
 * How much a producer with a strict timeout sends to a slow partition, judged by the time from a batch's first attempt to its
 * acknowledgement. Records that stay in the queue can still be withheld. Once they are sent, the node may store them too late.
 *
 * A failover or a stall delays all batches in flight once. So only a batch that was sent after the last sample is a new sample, and
 * it takes two slow samples to withhold a record. A distant leader is not slow: its lowest latency counts as the link's, and sending
 * less would not shorten that.
 */

/** A sample counts for its own length, and this much longer. */
const IDLE_MS = 5000;
/** Batches grow until their latency is this share of the timeout, and slowly from then on. */
const TARGET_SHARE = 1 / 4;
const GROWTH_MIN = 1.25;
/** Nothing is limited while the latency exceeds the link's by less than this, and by less than the target. */
const SLOW_MS = 1000;
/** A producer that starts on an overloaded node never sees the link's latency alone. */
const LINK_MS_MAX = 1000;
/** A record needs this many times the latency, but never more than this share of its timeout: a new record is always sent. */
const NEEDED = { latencies: 1.5, shareMax: 0.9 };

export class SendPace {
  #lastMs = 0;
  #previousMs = 0;
  #records = 0;
  #sampledAt = -Infinity;
  #leader: number | null = null;
  #linkMs = 0;

  onAcknowledged(records: number, leader: number | null, sentAt: number, now: number): void {
    this.#linkMs = Math.min(leader === this.#leader ? this.#linkMs : LINK_MS_MAX, now - sentAt);
    this.#leader = leader;
    if (sentAt < this.#sampledAt) return;
    this.#previousMs = this.#latencyMs(sentAt);
    this.#lastMs = now - sentAt;
    this.#records = records;
    this.#sampledAt = now;
  }

  /** The most records in flight, as one batch. Infinity unless the partition is slow. */
  recordsMax(timeoutMs: number, now: number): number {
    const latencyMs = this.#latencyMs(now);
    const targetMs = TARGET_SHARE * timeoutMs;
    if (latencyMs - this.#linkMs < Math.min(SLOW_MS, targetMs)) return Infinity;
    return Math.ceil(this.#records * Math.max(GROWTH_MIN, targetMs / latencyMs));
  }

  /** The time that a record must have left to be sent. */
  neededMs(timeoutMs: number, now: number): number {
    return Math.min(NEEDED.latencies * Math.min(this.#latencyMs(now), this.#previousMs), NEEDED.shareMax * timeoutMs);
  }

  #latencyMs(now: number): number {
    return now - this.#sampledAt > this.#lastMs + IDLE_MS ? 0 : this.#lastMs;
  }
}
