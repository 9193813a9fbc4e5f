/**
 * The memory for the fetched records of one consumer.
 *
 * Partitions keep whole fetches until the buffer is full. If it stays full, slow or failing partitions hold it. A partition with
 * nothing to do is then fetched all the same, and decodes as much at a time as fits its share of a reserve.
 */
import type { Clock } from '../../../platform/ports/index.ts';
import { UNOPENED_BYTES_MAX } from '../../unopened-batches.ts';

export const BUFFERED_BYTES_MAX = 128 << 20;
const DECODED_BYTES_MAX = BUFFERED_BYTES_MAX - UNOPENED_BYTES_MAX;
const RESERVE_BYTES = 32 << 20;
/** Handlers that keep up make room sooner, and then no record is copied. */
const CONGESTED_MS = 500;

export class FetchBuffer {
  readonly #clock: Clock;
  #bytes = 0;
  #fullSince: number | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** A partition with nothing to do may be fetched. */
  get admitsIdle(): boolean {
    return this.#fullSince === null || this.#isCongested();
  }

  /** Negative bytes make room. */
  add(bytes: number): void {
    this.#bytes += bytes;
    this.#fullSince = this.#bytes < DECODED_BYTES_MAX ? null : (this.#fullSince ?? this.#clock.now());
  }

  /** What each of `partitions` may decode of a fetch at once. Null: all of it. */
  share(partitions: number): number | null {
    return this.#isCongested() ? Math.ceil(RESERVE_BYTES / partitions) : null;
  }

  #isCongested(): boolean {
    return this.#fullSince !== null && this.#clock.now() - this.#fullSince >= CONGESTED_MS;
  }
}
