/**
 * Sizes a worker's prefetch by its speed. A fast handler needs enough messages to bridge the round trip of an acknowledgement;
 * a slow one must not hoard messages that other workers could take, or that a more urgent one should overtake.
 */
import { QUEUE_LIMITS } from '../../../kafka-wire/index.ts';

const WINDOW_MIN_MS = 100;
const WINDOW_MAX_MS = 2000;
/** Freeing a place takes a settlement, an acquisition and a delivery. */
const ROUND_TRIPS = 4;
const EXTRA_MAX = 4096;
const EXTRA_BYTES_MAX = 16 << 20;

export class AdaptivePrefetch {
  #since: number;
  #count = 0;
  #bytes = 0;
  #lastWindow = 0;

  constructor(now: number) {
    this.#since = now;
  }

  finished(bytes: number): void {
    this.#count += 1;
    this.#bytes += bytes;
  }

  current(concurrency: number, now: number, roundTripMs: number): number {
    const windowMs = Math.min(WINDOW_MAX_MS, Math.max(WINDOW_MIN_MS, ROUND_TRIPS * roundTripMs));
    const affordable = (EXTRA_BYTES_MAX * this.#count) / Math.max(1, this.#bytes);
    const elapsed = now - this.#since;
    const thisWindow = Math.min(EXTRA_MAX, affordable, (this.#count * windowMs) / Math.max(windowMs, elapsed));
    if (elapsed >= windowMs) [this.#lastWindow, this.#since, this.#count, this.#bytes] = [thisWindow, now, 0, 0];
    const extra = Math.max(this.#lastWindow, thisWindow);
    // Powers of two keep the value steady.
    return Math.min(QUEUE_LIMITS.messages, concurrency + (extra < 1 ? 0 : 2 ** Math.floor(Math.log2(extra))));
  }
}
