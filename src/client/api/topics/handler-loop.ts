/** Calls the handler for some records of one partition until they are finished: it retries, divides batches and stores dead letters. */
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { isCausedBy } from '../job-timeout.ts';
import { decidingFailure, isQueueFull, usesAttempt } from './call-failure.ts';
import { HandlerCall } from './handler-call.ts';
import type { CallSource, Failure } from './handler-call.ts';
import type { PartitionState } from './partition-state.ts';
import type { RunnerContext } from './runner-context.ts';

const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 5000;
/** A shorter pause keeps the fetched records. A longer one drops them, so that other partitions can use the memory. */
const HOLD_MS = 1000;

export const retryPauseMs = (failures: number): number => Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** failures);

interface Runner extends TopicPartition, Pick<PartitionState, 'topicId' | 'cancel' | 'advanceTo'> {
  mustStop(): boolean;
}

export class HandlerLoop {
  readonly #context: RunnerContext;
  readonly #runner: Runner;
  #source: CallSource;
  /** Failed attempts, by the first offset of their call. They outlast a pause, and a rebalance that leaves the partition here. */
  readonly #failures = new Map<number, number>();

  constructor(context: RunnerContext, runner: Runner) {
    const [{ host, needsAck, endWith }, { topic, partition }] = [context, runner];
    this.#context = context;
    this.#runner = runner;
    this.#source = { topic, topicId: '', partition, host, needsAck, endWith, owner: 'it has not started' };
  }

  setOwner(owner: CallSource['owner']): void {
    this.#source = { ...this.#source, topicId: this.#runner.topicId ?? '', owner };
  }

  forgetAttempts(): void {
    this.#failures.clear();
  }

  /**
   * Retries until each record is finished or in the dead-letter queue. Resolves to false if it must stop first.
   * @param lane identifies the caller among the loops that take turns
   */
  async handle(records: readonly LogRecord[], lane: object): Promise<boolean> {
    const runner = this.#runner;
    const { handle, pacer, slots, running } = this.#context;
    let call = new HandlerCall(this.#source, records);
    let left = records;
    for (let retries = 0; !runner.mustStop();) {
      const slot = slots.take();
      if (slot !== null) await slot;
      if (!pacer.hasTurn(lane)) await pacer.turn(lane);
      if (runner.mustStop() || this.#context.isHeld(runner)) {
        slots.release();
        await this.#waitWhileHeld();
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
      if (this.#isFinished(call, thrown)) return true;
      const { committedTo } = call;
      const count = left.length;
      left = left.filter(({ offset }) => offset >= committedTo);
      const hasAdvanced = left.length < count;
      const next = this.#afterFailure(call, left, thrown, hasAdvanced);
      if (typeof next === 'object') return this.#giveUp(call, left, next);
      retries = hasAdvanced ? 0 : retries;
      if (next !== 'continue') await this.#pause(retries++);
      if (next === 'divide') return this.#handleHalves(left, lane);
      // An aborted call may still run, and must not acknowledge for its successor.
      if (call.aborts?.reason) call = new HandlerCall(this.#source, left);
      else call.messages = call.messages.slice(-left.length);
    }
    return false;
  }

  async #waitWhileHeld(): Promise<void> {
    const [context, runner] = [this.#context, this.#runner];
    if (!(await context.wakeup.until(() => runner.mustStop() || !context.isHeld(runner), HOLD_MS))) runner.cancel();
  }

  /** Resolves to true if it must stop. */
  #pause(retries: number): Promise<boolean> {
    return this.#context.wakeup.until(() => this.#runner.mustStop(), retryPauseMs(retries));
  }

  #isFinished(call: HandlerCall, thrown: Failure | null): boolean {
    const { needsAck } = this.#context;
    if (thrown === null) call.finishDuplicates();
    const last = call.messages[call.messages.length - 1];
    if (last === undefined || last.offset < call.committedTo) return true;
    return thrown === null && !needsAck && call.failure === null && call.aborts?.wasInterrupted !== true;
  }

  #takeFailures([first]: readonly LogRecord[]): number {
    const failures = this.#failures.get(first?.offset ?? -1) ?? 0;
    this.#failures.delete(first?.offset ?? -1);
    return failures;
  }

  /** A handler that gives up at a stop or a lost partition has not failed. */
  #report({ aborts, messages }: HandlerCall, { error }: Failure): void {
    const reason = aborts?.wasInterrupted === true ? aborts.reason : null;
    if (reason === null || !isCausedBy(error, reason)) this.#context.onError(error, messages[0]);
  }

  /** Counts the attempt, and decides how to go on with `left`. A `Failure` means that it was the last attempt. */
  #afterFailure(
    call: HandlerCall,
    left: readonly LogRecord[],
    thrown: Failure | null,
    hasAdvanced: boolean,
  ): 'continue' | 'retry' | 'divide' | Failure {
    const { needsAck, deadLetters } = this.#context;
    const isInterrupted = call.aborts?.wasInterrupted === true;
    const known = decidingFailure(call, thrown);
    if (known === null && hasAdvanced) return 'continue';
    const failure = known ?? {
      error: new Error(`the handler returned without a tx.ack of message ${call.messages[0]?.id}, so it gets it again`),
    };
    if (thrown === null && (known !== null || !isInterrupted)) this.#report(call, failure);
    if (hasAdvanced) return 'retry';
    const counts = !isInterrupted && !this.#runner.mustStop() && usesAttempt(failure);
    const divides = counts ? deadLetters !== null : needsAck && isQueueFull(failure.error);
    if (divides && left.length > 1) return 'divide';
    this.#failures.set(left[0]?.offset ?? -1, counts ? call.attempts : call.attempts - 1);
    return counts && call.attempts >= (deadLetters?.maxAttempts ?? Infinity) ? failure : 'retry';
  }

  async #handleHalves(records: readonly LogRecord[], lane: object): Promise<boolean> {
    const middle = Math.ceil(records.length / 2);
    if (!(await this.handle(records.slice(0, middle), lane))) return false;
    this.#runner.advanceTo(records[middle]?.offset ?? 0);
    return this.handle(records.slice(middle), lane);
  }

  /** Resolves to true only once the dead-letter queue has the record, and `onDeadLetter` has succeeded. */
  async #giveUp(call: HandlerCall, left: readonly LogRecord[], failure: Failure): Promise<boolean> {
    const [{ deadLetters }, [record]] = [this.#context, left];
    for (let retries = 0; deadLetters !== null && record !== undefined && !this.#runner.mustStop(); retries += 1) {
      const refusal = await deadLetters.store(call.source, record, call.attempts, failure);
      if (refusal === null) {
        this.#takeFailures(left);
        return this.#announceLetter(call, failure);
      }
      this.#report(call, refusal);
      await this.#pause(retries);
    }
    return false;
  }

  /** The hook runs once even if a stop is due, so that a clean stop repeats no letter. */
  async #announceLetter({ messages }: HandlerCall, { error }: Failure): Promise<boolean> {
    const message = messages.at(-1);
    for (let retries = 0; message !== undefined && !(await this.#context.onDeadLetter(message, error)); retries += 1)
      if (await this.#pause(retries)) return false;
    return true;
  }
}
