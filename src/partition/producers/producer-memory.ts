/**
 * Keeps the producers of all replicas on a node within its memory limit. No producer is refused: the partitions that hold most
 * forget their least recent ones. See docs/internals/state-memory.md.
 */
import { memoryRemedy, STATE_KINDS } from '../../cluster/memory/index.ts';
import type { UsageSource } from '../../cluster/memory/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';

const COST = STATE_KINDS.producers.costs.producer;
/** The part of the limit that one sweep frees, so that sweeps are rare. */
const SWEPT = 0.05;
const WARN_EVERY_MS = 60_000;

export interface ProducerHolder {
  readonly topic: string;
  size(): number;
  /** Forgets the least recent producers until `size` are left. Returns how many of them might still retry a batch. */
  shrinkTo(size: number): number;
}

export class ProducerMemory implements UsageSource {
  readonly #producersMax: number;
  readonly #now: () => number;
  readonly #sink: Pick<LogSink, 'log'>;
  readonly #holders = new Set<ProducerHolder>();
  /** Producers that can be added before the next sweep. Those that expire are only noticed by a sweep. */
  #room: number;
  #warnedAt = -Infinity;

  constructor(limitBytes: number, now: () => number, sink: Pick<LogSink, 'log'>) {
    this.#room = this.#producersMax = Math.floor(limitBytes / COST);
    this.#now = now;
    this.#sink = sink;
  }

  onAdded(holder: ProducerHolder, producers: number): void {
    this.#holders.add(holder);
    this.#room -= producers;
    if (this.#room < 0) this.#sweep();
  }

  remove(holder: ProducerHolder): void {
    this.#holders.delete(holder);
  }

  bytes(): number {
    return this.#count() * COST;
  }

  describe(): string {
    const topics = new Map<string, number>();
    for (const holder of this.#holders) topics.set(holder.topic, (topics.get(holder.topic) ?? 0) + holder.size());
    const [topic, count] = [...topics].reduce((most, each) => (each[1] > most[1] ? each : most), ['', 0]);
    return `${this.#count()} producers, counted in each partition, ${count} of them in ${topic}`;
  }

  #count(): number {
    let count = 0;
    for (const holder of this.#holders) count += holder.size();
    return count;
  }

  #sweep(): void {
    const swept = Math.ceil(this.#producersMax * SWEPT);
    const sizes = Array.from(this.#holders, (holder) => holder.size());
    const level = levelWithin(sizes, this.#producersMax - swept);
    let recent = 0;
    for (const holder of this.#holders) if (holder.size() > level) recent += holder.shrinkTo(level);
    // Open transactions can keep the count above the limit.
    this.#room = Math.max(this.#producersMax - this.#count(), swept);
    if (recent === 0 || this.#now() - this.#warnedAt < WARN_EVERY_MS) return;
    this.#warnedAt = this.#now();
    this.#sink.log('warn', 'no memory for more producers; forgot recent ones, whose retries may be stored twice', {
      forgotten: recent,
      held: this.describe(),
      remedy: memoryRemedy('producers'),
    });
  }
}

/** The highest cap on each size that keeps their sum within `total`; at least 1. */
function levelWithin(sizes: readonly number[], total: number): number {
  let left = total;
  for (const [index, size] of sizes.toSorted((a, b) => a - b).entries()) {
    const level = Math.floor(left / (sizes.length - index));
    if (size > level) return Math.max(level, 1);
    left -= size;
  }
  return Infinity;
}
