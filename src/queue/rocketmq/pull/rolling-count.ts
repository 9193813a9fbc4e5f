/** Counts events in buckets of wall time, for rates over the recent past. It needs no timer. */

export interface Traffic {
  readonly count: number;
  readonly perSecond: number;
}

export class RollingCount {
  total = 0;
  readonly #bucketMs: number;
  /** A ring. */
  readonly #counts: number[];
  #newest = 0;

  /** @param spanMs the longest window that will be asked for */
  constructor(bucketMs: number, spanMs: number) {
    this.#bucketMs = bucketMs;
    this.#counts = new Array<number>(spanMs / bucketMs + 1).fill(0);
  }

  add(now: number, count: number): void {
    this.#advance(now);
    const at = this.#newest % this.#counts.length;
    this.#counts[at] = (this.#counts[at] ?? 0) + count;
    this.total += count;
  }

  /** The window is extended to the start of its first bucket. */
  over(now: number, windowMs: number): Traffic {
    this.#advance(now);
    const first = Math.floor((now - windowMs) / this.#bucketMs);
    let count = 0;
    for (let bucket = Math.max(first, this.#newest - this.#counts.length + 1); bucket <= this.#newest; bucket += 1)
      count += this.#counts[bucket % this.#counts.length] ?? 0;
    return { count, perSecond: (1000 * count) / Math.max(1, now - first * this.#bucketMs) };
  }

  /** After the clock was set back, events go to the newest bucket. */
  #advance(now: number): void {
    const bucket = Math.floor(now / this.#bucketMs);
    for (let each = Math.max(this.#newest + 1, bucket - this.#counts.length + 1); each <= bucket; each += 1)
      this.#counts[each % this.#counts.length] = 0;
    this.#newest = Math.max(this.#newest, bucket);
  }
}
