/** Handles the records of one partition in order: one message, or one batch, at a time. */
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { bytesOf } from '../../open-batches.ts';
import { PartitionRunner } from './partition-runner.ts';
import type { RunnerContext } from './runner-context.ts';

/** Of all partitions. Below it, a busy partition is fetched once ahead. */
const READ_AHEAD_BYTES = 16 << 20;

export class OrderedRunner extends PartitionRunner {
  readonly #batchMax: number;
  /** Fetches whose records are not all handled. */
  readonly #fetched: { readonly records: readonly LogRecord[]; readonly bytes: number }[] = [];

  constructor(context: RunnerContext, place: TopicPartition, batchMax: number) {
    super(context, place);
    this.#batchMax = batchMax;
  }

  get isIdle(): boolean {
    return this.#fetched.length === 0;
  }

  get isFull(): boolean {
    const { buffer } = this.context;
    return this.isIdle ? !buffer.admitsIdle : this.#fetched.length > 1 || buffer.bytes >= READ_AHEAD_BYTES;
  }

  push(records: readonly LogRecord[]): void {
    const bytes = records.reduce((sum, record) => sum + bytesOf(record), 0);
    this.context.buffer.add(bytes);
    if (this.#fetched.push({ records, bytes }) === 1) void this.#run();
  }

  async #run(): Promise<void> {
    for (let next = this.#fetched[0]; next !== undefined; next = this.#fetched[0]) {
      for (let at = 0; at < next.records.length; at += this.#batchMax) {
        const records = next.records.slice(at, at + this.#batchMax);
        if (!(await this.loop.handle(records, this))) break;
        this.finishAt((records.at(-1)?.offset ?? 0) + 1);
      }
      this.#fetched.shift();
      this.context.buffer.add(-next.bytes);
      this.context.onDrained();
    }
  }
}
