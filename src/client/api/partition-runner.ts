/** Calls a consumer's handler for the fetched records of one partition, in order and independently of the other partitions. */
import type { LogRecord } from '../../../storage/batch/index.ts';
import { RecordMessage } from './message.ts';
import type { Pacer } from './pacer.ts';
import type { ErrorListener, Handler } from './topic-types.ts';
import type { Wakeup } from './wakeup.ts';

const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 5000;
/** About the memory of a decoded record without its content. */
const RECORD_BYTES = 200;

/** What the partitions of one consumer share. */
export interface RunnerContext {
  readonly topic: string;
  readonly handler: Handler;
  readonly onError: ErrorListener;
  readonly pacer: Pacer;
  readonly wakeup: Wakeup;
  bufferedBytes: number;
  /** A stop or a rebalance is due, so no handler may start. */
  isInterrupted(): boolean;
  /** The records of one fetch were handled or dropped. */
  onDrained(): void;
}

function bytesOf(records: readonly LogRecord[]): number {
  let bytes = 0;
  for (const { key, value, headers } of records) {
    bytes += RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
    for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
  }
  return bytes;
}

export class PartitionRunner {
  readonly partition: number;
  /** Every record before it has been handled. */
  position = 0;
  /** The topic that `position` belongs to. Null before the first read. */
  topicId: string | null = null;
  /** The group's offset, as last read or written by this member. */
  committed: number | null = null;
  readonly #context: RunnerContext;
  readonly #fetched: { readonly records: readonly LogRecord[]; readonly bytes: number }[] = [];
  #isCancelled = false;

  constructor(context: RunnerContext, partition: number) {
    this.#context = context;
    this.partition = partition;
  }

  /** Fetches whose records are not all handled. 0 means that no handler is running. */
  get backlog(): number {
    return this.#fetched.length;
  }

  push(records: readonly LogRecord[]): void {
    const bytes = bytesOf(records);
    this.#context.bufferedBytes += bytes;
    if (this.#fetched.push({ records, bytes }) === 1) void this.#run();
  }

  /** Nothing before `offset` is left to fetch. Once all is handled, that passes the markers and records of transactions. */
  skipTo(offset: number): void {
    if (this.backlog === 0 && !this.#isCancelled) this.position = Math.max(this.position, offset);
  }

  /** Drops all records that have not started, also those that are pushed later. */
  cancel(): void {
    this.#isCancelled = true;
  }

  /** Call it without a backlog, and then push the records from `position` on. */
  restart(): void {
    this.#isCancelled = false;
  }

  /** It stays true until a restart: handling a record behind a dropped one would commit both. */
  #mustStop(): boolean {
    return (this.#isCancelled ||= this.#context.isInterrupted());
  }

  async #run(): Promise<void> {
    for (let next = this.#fetched[0]; next !== undefined; next = this.#fetched[0]) {
      for (const record of next.records) if (!(await this.#handle(record))) break;
      this.#fetched.shift();
      this.#context.bufferedBytes -= next.bytes;
      this.#context.onDrained();
    }
  }

  /** Retries until the handler succeeds. Resolves to false if it must stop first. */
  async #handle(record: LogRecord): Promise<boolean> {
    const { topic, handler, onError, pacer, wakeup } = this.#context;
    const message = new RecordMessage(topic, this.partition, record);
    for (let pauseMs = RETRY_MIN_MS; ; pauseMs = Math.min(RETRY_MAX_MS, pauseMs * 2)) {
      if (!pacer.hasTurn(this)) await pacer.turn(this);
      if (this.#mustStop()) return false;
      try {
        await handler(message);
        this.position = record.offset + 1;
        return true;
      } catch (error) {
        onError(error, message);
      } finally {
        pacer.finished();
      }
      await wakeup.until(() => this.#mustStop(), pauseMs);
    }
  }
}
