/** A consumer's place in one partition, and the calls of its handler. Subclasses decide which records run when. */
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { ConsumedMessage, HandlerCall } from './handler-call.ts';
import type { CallSource } from './handler-call.ts';
import type { HandlerSlots } from './handler-slots.ts';
import type { Pacer } from '../pacer.ts';
import type { ErrorListener, Message } from './topic-types.ts';
import type { Wakeup } from '../wakeup.ts';

const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 5000;
/** A shorter pause keeps the fetched records. A longer one drops them, so that other partitions can use the memory. */
const HOLD_MS = 1000;
/** Of the fetched records of all partitions. Only a partition with nothing to do is fetched up to this. */
export const BUFFERED_BYTES_MAX = 128 << 20;

/** What the partitions of one consumer share. */
export interface RunnerContext {
  readonly host: object;
  /** Gets one message, or one batch. */
  readonly handle: (messages: readonly Message[]) => unknown;
  readonly onError: ErrorListener;
  readonly pacer: Pacer;
  readonly wakeup: Wakeup;
  readonly slots: HandlerSlots;
  bufferedBytes: number;
  /** A stop or a rebalance is due, so no handler may start. */
  isInterrupted(): boolean;
  isPaused(partition: TopicPartition): boolean;
  /** The runner is idle, or has room for another fetch. */
  onDrained(): void;
}

export abstract class PartitionRunner {
  readonly topic: string;
  readonly partition: number;
  /** The topic that `position` belongs to. Null before the first assignment. */
  topicId: string | null = null;
  /** The group's offset, as last read or written by this member. */
  committed: number | null = null;
  protected readonly context: RunnerContext;
  /** Every record before it has been handled. */
  protected handledTo = 0;
  /** Replaces `handledTo` at the next start, so that the handlers that still run cannot undo a move. */
  #target: number | null = null;
  #source: CallSource;
  #isCancelled = true;
  #wasLost = false;

  constructor(context: RunnerContext, { topic, partition }: TopicPartition) {
    this.context = context;
    this.topic = topic;
    this.partition = partition;
    this.#source = { topic, topicId: '', partition, host: context.host, owner: 'it has not started' };
  }

  /** No handler is running, and no record waits. */
  abstract get isIdle(): boolean;

  /** It should not be fetched now. */
  abstract get isFull(): boolean;

  abstract push(records: readonly LogRecord[]): void;

  /** The next offset to handle, and the one to commit. */
  get position(): number {
    return this.#target ?? this.handledTo;
  }

  /** Its running handlers belong to an earlier position. */
  get isMoved(): boolean {
    return this.#target !== null;
  }

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** Nothing before `offset` is left to fetch. Once all is handled, that passes the markers and records of transactions. */
  skipTo(offset: number): void {
    if (this.isIdle && !this.#isCancelled) this.advanceTo(offset);
  }

  advanceTo(offset: number): void {
    this.handledTo = Math.max(this.handledTo, offset);
  }

  moveTo(offset: number): void {
    this.#target = offset;
    this.cancel();
  }

  /** Another member may have the partition, so the next start handles every record from `position` on. */
  onLost(): void {
    this.#wasLost = true;
  }

  /** Drops all records that have not started, also those that are pushed later. */
  cancel(): void {
    this.#isCancelled = true;
  }

  /** Call it while it is idle, and then push the records from `position` on. */
  start(owner: CallSource['owner']): void {
    if (this.#target !== null || this.#wasLost) this.forgetFinished();
    this.#wasLost = false;
    this.handledTo = this.position;
    this.#target = null;
    this.#source = { ...this.#source, topicId: this.topicId ?? '', owner };
    this.#isCancelled = false;
  }

  protected forgetFinished(): void {
    // Only a runner that finishes records out of order has anything to forget.
  }

  /** It stays true until the next start: handling a record behind a dropped one would commit both. */
  protected mustStop(): boolean {
    return (this.#isCancelled ||= this.context.isInterrupted());
  }

  /**
   * Retries until the handler succeeds. Resolves to false if it must stop first.
   * @param lane identifies the caller among the loops that take turns
   */
  protected async handle(records: readonly LogRecord[], lane: object): Promise<boolean> {
    const { handle, onError, pacer, wakeup, slots } = this.context;
    const call = new HandlerCall(this.#source);
    let left = records.map((record) => new ConsumedMessage(call, record));
    for (let pauseMs = RETRY_MIN_MS; !this.mustStop();) {
      const slot = slots.take();
      if (slot !== null) await slot;
      if (!pacer.hasTurn(lane)) await pacer.turn(lane);
      if (this.mustStop() || this.context.isPaused(this)) {
        slots.release();
        if (!(await wakeup.until(() => this.mustStop() || !this.context.isPaused(this), HOLD_MS))) this.cancel();
        continue;
      }
      call.begin();
      const [first] = left;
      try {
        await handle(left);
        call.isOver = true;
        if (call.open !== null) await call.open.ended;
        if (call.failure === null) return true;
        onError(call.failure.error, first);
      } catch (error) {
        call.isOver = true;
        onError(error, first);
        await call.open?.ended;
      } finally {
        slots.release();
        pacer.finished();
      }
      left = left.filter(({ offset }) => offset >= call.committedTo);
      if (left.length === 0) return true;
      await wakeup.until(() => this.mustStop(), pauseMs);
      pauseMs = Math.min(RETRY_MAX_MS, pauseMs * 2);
    }
    return false;
  }
}
