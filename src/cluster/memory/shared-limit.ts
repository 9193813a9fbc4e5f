/** One limit for the entries of many partitions. Those that hold most give way first. */
import type { Clock } from '../../../storage/index.ts';
import type { UsageSource } from './state-memory.ts';

const RECOUNT_MS = 1000;

/** The highest cap on each size that keeps their sum within `total`; at least 1. Infinity if they fit. */
export function levelWithin(sizes: readonly number[], total: number): number {
  let left = total;
  for (const [index, size] of sizes.toSorted((a, b) => a - b).entries()) {
    const level = Math.floor(left / (sizes.length - index));
    if (size > level) return Math.max(level, 1);
    left -= size;
  }
  return Infinity;
}

export interface SharedLimitOptions {
  readonly limitBytes: number;
  readonly entryBytes: number;
  /** Such as `aborted transactions`. */
  readonly noun: string;
  readonly clock: Pick<Clock, 'now'>;
  readonly holders: () => readonly { readonly topic: string; readonly size: number }[];
}

export class SharedLimit implements UsageSource {
  readonly #options: SharedLimitOptions;
  #level = Infinity;
  #countedAt = -Infinity;

  constructor(options: SharedLimitOptions) {
    this.#options = options;
  }

  limit(): number {
    return this.#options.limitBytes;
  }

  /** How many entries one holder may have. It lags by up to {@link RECOUNT_MS}. */
  level(): number {
    const { limitBytes, entryBytes, clock, holders } = this.#options;
    if (limitBytes === Infinity || clock.now() - this.#countedAt < RECOUNT_MS) return this.#level;
    this.#countedAt = clock.now();
    const sizes = holders().flatMap(({ size }) => (size === 0 ? [] : size));
    this.#level = levelWithin(sizes, Math.floor(limitBytes / entryBytes));
    return this.#level;
  }

  bytes(): number {
    return this.#count() * this.#options.entryBytes;
  }

  describe(): string {
    const topics = new Map<string, number>();
    for (const { topic, size } of this.#options.holders()) topics.set(topic, (topics.get(topic) ?? 0) + size);
    const [topic, count] = [...topics].reduce((most, each) => (each[1] > most[1] ? each : most), ['', 0]);
    return `${this.#count()} ${this.#options.noun}, ${count} of them in ${topic}`;
  }

  #count(): number {
    return this.#options.holders().reduce((sum, { size }) => sum + size, 0);
  }
}
