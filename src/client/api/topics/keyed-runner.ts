/**
 * Handles the records of one partition side by side, and those with equal keys in order.
 *
 * The window holds every record from the oldest unfinished one on. The position is its start, so only a finished prefix is
 * committed, and its size is bounded, so a slow key stops the fetching. Each running key has a lane, which takes that key's
 * later records. A free lane takes the oldest record whose key is not running.
 */
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { bytesOf } from '../../open-batches.ts';
import { BUFFERED_BYTES_MAX } from './fetch-buffer.ts';
import { PartitionRunner } from './partition-runner.ts';
import type { RunnerContext } from './runner-context.ts';

const WINDOW_BYTES = 16 << 20;
/** Of all partitions. The rest is kept for those that have nothing to do. */
const WINDOWS_BYTES = BUFFERED_BYTES_MAX / 2;

interface Entry {
  readonly record: LogRecord;
  readonly bytes: number;
  isFinished: boolean;
  next: Entry | null;
  nextOfKey: Entry | null;
}

/** Records without a key have no order, so each gets a lane of its own. */
function laneKey({ key, offset }: LogRecord): string | number {
  return key === null ? offset : Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

export class KeyedRunner extends PartitionRunner {
  readonly #lanesMax: number;
  /** The last entry that each lane has been given. */
  readonly #lanes = new Map<string | number, Entry>();
  /** Offsets that were finished in a dropped window. A pause, or a rebalance that leaves the partition here, repeats none. */
  readonly #finished = new Set<number>();
  #oldest: Entry | null = null;
  #newest: Entry | null = null;
  /** The first entry that no lane has been given. */
  #unassigned: Entry | null = null;
  #bytes = 0;

  constructor(context: RunnerContext, place: TopicPartition, lanesMax: number) {
    super(context, place);
    this.#lanesMax = lanesMax;
  }

  get isIdle(): boolean {
    return this.#oldest === null;
  }

  get isFull(): boolean {
    const { buffer } = this.context;
    return this.isIdle ? !buffer.admitsIdle : this.#bytes >= WINDOW_BYTES || buffer.bytes >= WINDOWS_BYTES;
  }

  push(records: readonly LogRecord[]): void {
    // After a dropped window, finished records among these would move the position past the unfinished ones.
    if (this.isCancelled) return;
    for (const record of records) {
      const isFinished = this.#finished.delete(record.offset);
      const entry = { record, bytes: bytesOf(record), isFinished, next: null, nextOfKey: null };
      if (this.#newest === null) this.#oldest = entry;
      else this.#newest.next = entry;
      this.#newest = entry;
      this.#unassigned ??= entry;
      this.#count(entry.bytes);
    }
    this.#step();
  }

  protected override forgetFinished(): void {
    this.#finished.clear();
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    this.context.buffer.add(bytes);
  }

  #step(): void {
    const wasFull = this.isFull;
    if (!this.mustStop()) this.#assign();
    this.#advance();
    if (this.isCancelled && this.#lanes.size === 0) this.#dropWindow();
    if (this.isIdle || (wasFull && !this.isFull)) this.context.onDrained();
  }

  #assign(): void {
    for (let entry = this.#unassigned; entry !== null && this.#lanes.size < this.#lanesMax; entry = entry.next) {
      this.#unassigned = entry.next;
      if (entry.isFinished) continue;
      const key = laneKey(entry.record);
      const last = this.#lanes.get(key);
      this.#lanes.set(key, entry);
      if (last === undefined) void this.#runLane(key, { entry });
      else last.nextOfKey = entry;
    }
  }

  #advance(): void {
    for (let entry = this.#oldest; entry?.isFinished === true; entry = entry.next) {
      this.finishAt(entry.record.offset + 1);
      this.#oldest = entry.next;
      this.#count(-entry.bytes);
    }
    if (this.#oldest === null) this.#newest = this.#unassigned = null;
  }

  #dropWindow(): void {
    for (let entry = this.#oldest; entry !== null; entry = entry.next)
      if (entry.isFinished) this.#finished.add(entry.record.offset);
    this.#oldest = this.#newest = this.#unassigned = null;
    this.#count(-this.#bytes);
  }

  async #runLane(key: string | number, lane: { entry: Entry }): Promise<void> {
    while (await this.loop.handle([lane.entry.record], lane)) {
      lane.entry.isFinished = true;
      if (lane.entry.nextOfKey === null) break;
      lane.entry = lane.entry.nextOfKey;
      this.#step();
    }
    this.#lanes.delete(key);
    this.#step();
  }
}
