/**
 * Keeps the producers of all replicas on a node within its memory limit. No producer is refused: the partitions that hold most
 * forget their least recent ones. See docs/internals/state-memory.md.
 */
import { levelWithin, memoryRemedy, STATE_KINDS } from '../../cluster/memory/index.ts';
import type { UsageSource } from '../../cluster/memory/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';

const COST = STATE_KINDS.producers.costs.producer;
/** The part of the limit that one sweep frees, so that sweeps are rare. */
const SWEPT = 0.05;

export interface ProducerHolder {
  readonly topic: string;
  size(): number;
  /** Forgets the least recent producers until `size` are left. Returns how many of them might still retry a batch. */
  shrinkTo(size: number): number;
}

export class ProducerMemory implements UsageSource {
  readonly #producersMax: number;
  readonly #sink: Pick<LogSink, 'log'>;
  readonly #holders = new Set<ProducerHolder>();
  /** Producers that can be added before the next sweep. Those that expire are only noticed by a sweep. */
  #room: number;

  /** `sink` must limit its rate. */
  constructor(limitBytes: number, sink: Pick<LogSink, 'log'>) {
    this.#room = this.#producersMax = Math.floor(limitBytes / COST);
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
    if (recent === 0) return;
    this.#sink.log('warn', 'no memory for more producers; forgot recent ones, whose retries may be stored twice', {
      forgotten: recent,
      held: this.describe(),
      remedy: memoryRemedy('producers'),
    });
  }
}
