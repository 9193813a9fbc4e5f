/**
 * The memory for the fetched records of one consumer.
 *
 * Partitions keep whole fetches until the buffer is full. If it stays full, slow or failing partitions hold it. A partition with
 * nothing to do is then fetched all the same, and keeps as much as fits its share of a reserve.
 */
import { keptCopy } from '../../../../storage/batch/index.ts';
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import { bytesOf } from '../../open-batches.ts';

export const BUFFERED_BYTES_MAX = 128 << 20;
const RESERVE_BYTES = 32 << 20;
/** Handlers that keep up make room sooner, and then nothing is fetched twice. */
const CONGESTED_MS = 500;

const copyOf = (bytes: Uint8Array | null): Uint8Array | null => bytes && keptCopy(bytes);

/** Copies the first records, up to `bytesMax` and at least one. A fetched record would keep its whole response in memory. */
export function headOf(records: readonly LogRecord[], bytesMax: number): readonly LogRecord[] {
  const head: LogRecord[] = [];
  let bytes = 0;
  for (const record of records) {
    bytes += bytesOf(record);
    if (bytes > bytesMax && head.length > 0) break;
    const headers = record.headers.map(({ key, value }) => ({ key, value: copyOf(value) }));
    head.push({ ...record, key: copyOf(record.key), value: copyOf(record.value), headers });
  }
  return head;
}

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
    this.#fullSince = this.#bytes < BUFFERED_BYTES_MAX ? null : (this.#fullSince ?? this.#clock.now());
  }

  /** What each of `partitions` may keep of a fetch. Null: all of it. */
  share(partitions: number): number | null {
    return this.#isCongested() ? Math.ceil(RESERVE_BYTES / partitions) : null;
  }

  #isCongested(): boolean {
    return this.#fullSince !== null && this.#clock.now() - this.#fullSince >= CONGESTED_MS;
  }
}
