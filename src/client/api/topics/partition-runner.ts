/** A consumer's place in one partition, and the calls of its handler. Subclasses decide which records run when. */
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import type { OffsetPlace } from '../../log-offsets.ts';
import { CommitError } from '../../queue/commit-error.ts';
import { isCausedBy } from '../job-timeout.ts';
import type { Pacer } from '../pacer.ts';
import type { Wakeup } from '../wakeup.ts';
import type { AckPolicy } from './ack-policy.ts';
import type { DeadLetters } from './dead-letters.ts';
import type { FetchBuffer } from './fetch-buffer.ts';
import { HandlerCall } from './handler-call.ts';
import type { CallSource, Failure } from './handler-call.ts';
import type { HandlerSlots } from './handler-slots.ts';
import type { RunningCalls } from './running-calls.ts';
import type { Start } from './start-offsets.ts';
import type { ErrorListener } from './topic-types.ts';

const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 5000;
/** A shorter pause keeps the fetched records. A longer one drops them, so that other partitions can use the memory. */
const HOLD_MS = 1000;

export const retryPauseMs = (failures: number): number => Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** failures);

const isQueueFull = (error: unknown): boolean => error instanceof CommitError && error.code === 'POLICY_VIOLATION';

/** An outage or a full queue says nothing about the message, and must not make it a dead letter. */
function usesAttempt({ error }: Failure): boolean {
  if (!(error instanceof CommitError)) return true;
  return !(error.retriable || error.outcome === 'unknown' || isQueueFull(error));
}

/** What the partitions of one consumer share. */
export interface RunnerContext {
  readonly host: object;
  readonly handle: (call: HandlerCall) => unknown;
  readonly onError: ErrorListener;
  readonly pacer: Pacer;
  readonly wakeup: Wakeup;
  readonly slots: HandlerSlots;
  readonly buffer: FetchBuffer;
  readonly running: RunningCalls;
  readonly acks: AckPolicy;
  readonly deadLetters: DeadLetters | null;
  /** The timer ends with the consumer. */
  readonly setTimer: (delayMs: number, callback: () => void) => Timer;
  /** A stop or a rebalance is due, so no handler may start. */
  isInterrupted(): boolean;
  /** The partition is paused, or the member cannot be sure that it still has it. */
  isHeld(partition: TopicPartition): boolean;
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
  /** Set while its start is unknown. It then has no position. */
  lookup: OffsetPlace | null = null;
  /** How often it was moved. */
  moves = 0;
  protected readonly context: RunnerContext;
  /** Every record before it has been handled. */
  protected handledTo = 0;
  /** Replaces `handledTo` at the next start, so that the handlers that still run cannot undo a move. */
  #target: number | null = null;
  #source: CallSource;
  /** Failed attempts, by the first offset of their call. They outlast a pause, and a rebalance that leaves the partition here. */
  readonly #failures = new Map<number, number>();
  #isCancelled = true;
  #wasLost = false;

  constructor(context: RunnerContext, { topic, partition }: TopicPartition) {
    this.context = context;
    this.topic = topic;
    this.partition = partition;
    this.#source = {
      topic,
      topicId: '',
      partition,
      host: context.host,
      acks: context.acks,
      owner: 'it has not started',
    };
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

  moveTo(start: Start): void {
    [this.#target, this.lookup] = typeof start === 'number' ? [start, null] : [0, start];
    this.moves += 1;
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
    if (this.#target !== null || this.#wasLost) {
      this.forgetFinished();
      this.#failures.clear();
    }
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
   * Retries until each record is finished or in the dead-letter queue. Resolves to false if it must stop first.
   * @param lane identifies the caller among the loops that take turns
   */
  protected async handle(records: readonly LogRecord[], lane: object): Promise<boolean> {
    const { handle, pacer, wakeup, slots, running, acks } = this.context;
    let call = new HandlerCall(this.#source, records);
    let left = records;
    for (let retries = 0; !this.mustStop();) {
      const slot = slots.take();
      if (slot !== null) await slot;
      if (!pacer.hasTurn(lane)) await pacer.turn(lane);
      if (this.mustStop() || this.context.isHeld(this)) {
        slots.release();
        if (!(await wakeup.until(() => this.mustStop() || !this.context.isHeld(this), HOLD_MS))) this.cancel();
        continue;
      }
      call.begin(this.#failures.size === 0 ? 1 : this.#takeFailures(left) + 1);
      running.add(call);
      let thrown: Failure | null = null;
      try {
        await handle(call);
      } catch (error) {
        thrown = { error };
        this.#report(call, thrown);
      }
      call.isOver = true;
      if (call.open !== null) await call.open.ended;
      running.delete(call);
      slots.release();
      pacer.finished();
      if (thrown === null) call.finishDuplicates();
      const last = call.messages[call.messages.length - 1];
      if (last === undefined || last.offset < call.committedTo) return true;
      if (thrown === null && !acks.isRequired && call.failure === null && call.aborts?.wasInterrupted !== true) {
        acks.onUnacknowledged(last);
        return true;
      }
      const { committedTo } = call;
      const count = left.length;
      left = left.filter(({ offset }) => offset >= committedTo);
      const hasAdvanced = left.length < count;
      const next = this.#afterFailure(call, left, thrown, hasAdvanced);
      if (typeof next === 'object') return this.#giveUp(call, left, next);
      retries = hasAdvanced ? 0 : retries;
      if (next !== 'continue') await wakeup.until(() => this.mustStop(), retryPauseMs(retries++));
      if (next === 'divide') return this.#handleHalves(left, lane);
      // An aborted call may still run, and must not acknowledge for its successor.
      if (call.aborts?.reason) call = new HandlerCall(this.#source, left);
      else call.messages = call.messages.slice(-left.length);
    }
    return false;
  }

  #takeFailures([first]: readonly LogRecord[]): number {
    const failures = this.#failures.get(first?.offset ?? -1) ?? 0;
    this.#failures.delete(first?.offset ?? -1);
    return failures;
  }

  /** A handler that gives up at a stop or a lost partition has not failed. */
  #report({ aborts, messages }: HandlerCall, { error }: Failure): void {
    const reason = aborts?.wasInterrupted === true ? aborts.reason : null;
    if (reason === null || !isCausedBy(error, reason)) this.context.onError(error, messages[0]);
  }

  /** Counts the attempt, and decides how to go on with `left`. A `Failure` means that it was the last attempt. */
  #afterFailure(
    call: HandlerCall,
    left: readonly LogRecord[],
    thrown: Failure | null,
    hasAdvanced: boolean,
  ): 'continue' | 'retry' | 'divide' | Failure {
    const { acks, deadLetters } = this.context;
    const isInterrupted = call.aborts?.wasInterrupted === true;
    const known = thrown ?? call.failure;
    if (known === null && hasAdvanced) return 'continue';
    const failure = known ?? {
      error: new Error(`the handler returned without a tx.ack of message ${call.messages[0]?.id}, so it gets it again`),
    };
    if (thrown === null && (known !== null || !isInterrupted)) this.#report(call, failure);
    if (hasAdvanced) return 'retry';
    const counts = !isInterrupted && !this.mustStop() && usesAttempt(failure);
    const divides = counts ? deadLetters !== null : acks.isRequired && isQueueFull(failure.error);
    if (divides && left.length > 1) return 'divide';
    this.#failures.set(left[0]?.offset ?? -1, counts ? call.attempts : call.attempts - 1);
    return counts && call.attempts >= (deadLetters?.maxAttempts ?? Infinity) ? failure : 'retry';
  }

  async #handleHalves(records: readonly LogRecord[], lane: object): Promise<boolean> {
    const middle = Math.ceil(records.length / 2);
    if (!(await this.handle(records.slice(0, middle), lane))) return false;
    this.advanceTo(records[middle]?.offset ?? 0);
    return this.handle(records.slice(middle), lane);
  }

  /** Resolves to true only once the dead-letter queue has the record. */
  async #giveUp(call: HandlerCall, left: readonly LogRecord[], failure: Failure): Promise<boolean> {
    const [{ deadLetters, wakeup }, [record]] = [this.context, left];
    for (let retries = 0; deadLetters !== null && record !== undefined && !this.mustStop(); retries += 1) {
      const refusal = await deadLetters.store(call.source, record, call.attempts, failure);
      if (refusal === null) {
        this.#takeFailures(left);
        return true;
      }
      this.#report(call, refusal);
      await wakeup.until(() => this.mustStop(), retryPauseMs(retries));
    }
    return false;
  }
}
