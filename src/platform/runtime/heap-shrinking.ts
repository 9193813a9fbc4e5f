/**
 * Decides when the heap is shrunk: after minutes without traffic, or near the memory budget.
 *
 * A shrinking collection gives up the young generation's space and compacts the old one. It also drops the hidden classes that have no
 * live object, and with them the compiled code of most hot functions. V8's memory reducer would start one eight seconds into any pause.
 */
import type { Clock } from '../ports/index.ts';
import { watchRate } from './arrivals.ts';
import type { Arrivals } from './arrivals.ts';
import { startCollection } from './heap-watch.ts';

/** A node has traffic when this much arrives in a second. Heartbeats bring less than a tenth of it. */
const TRAFFIC_BYTES = 16 << 10;
/** A node that has had no traffic yet has no compiled code to lose. */
const IDLE_AFTER_MS = { start: 20_000, traffic: 180_000 };
const CROWDED_INTERVAL_MS = 60_000;
/** Without new traffic, the heap is shrunk again only when it has grown by this much. */
const GROWTH_BYTES = 16 << 20;

export const KEEP_CODE_FLAGS = [
  // 23 days, counted again from each full collection. A `--memory-reducer-gc-count` of 0 can abort a reducer that is running.
  '--memory-reducer-delay-ms=2000000000',
  '--gc-memory-reducer-start-delay-ms=2000000000',
  // By default, the third ordinary collection drops those hidden classes too. Only those that compiled code refers to are kept.
  '--retain-maps-for-n-gc=1000',
];

/** V8 reads the mode when a collection starts. */
export function startShrinkingCollection(): void {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  setFlagsFromString('--memory-saver-mode');
  startCollection();
  setFlagsFromString('--no-memory-saver-mode');
}

export class HeapShrinking {
  readonly #network: Arrivals;
  readonly #clock: Clock;
  #idleAt: number;
  #shrunkAt = -Infinity;
  /** The smallest size since the heap was last shrunk. */
  #leastBytes = -Infinity;
  #hasTraffic = false;
  #hadTraffic = false;

  constructor(network: Arrivals, clock: Clock) {
    this.#network = network;
    this.#clock = clock;
    this.#idleAt = clock.now() + IDLE_AFTER_MS.start;
    this.#watchTraffic();
  }

  /** Call it every few seconds, and shrink the heap if it returns true. */
  isDue(heapBytes: number, isCrowded: boolean): boolean {
    const now = this.#clock.now();
    if (this.#hasTraffic) {
      [this.#idleAt, this.#hasTraffic, this.#hadTraffic] = [now + IDLE_AFTER_MS.traffic, false, true];
      this.#watchTraffic();
    }
    this.#leastBytes = Math.min(this.#leastBytes, heapBytes);
    const hasGrown = heapBytes >= this.#leastBytes + GROWTH_BYTES;
    const isIdle = now >= this.#idleAt;
    const isDue = isIdle
      ? hasGrown || this.#hadTraffic
      : hasGrown && isCrowded && now - this.#shrunkAt >= CROWDED_INTERVAL_MS;
    if (isIdle) this.#hadTraffic = false;
    if (isDue) [this.#shrunkAt, this.#leastBytes] = [now, heapBytes];
    return isDue;
  }

  #watchTraffic(): void {
    watchRate(this.#network, this.#clock, TRAFFIC_BYTES, () => {
      this.#hasTraffic = true;
      return false;
    });
  }
}
