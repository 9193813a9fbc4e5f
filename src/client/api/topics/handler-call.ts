/**
 * One call of a consumer's handler with its retries, and the transactions that acknowledge its messages.
 *
 * A position covers all earlier messages, so a transaction is checked before it is sent. It must name every message that it
 * passes, except those that `deduplicate` has skipped.
 */
import { ClientError } from '../../client-error.ts';
import type { CommitPosition } from '../../queue/commit-call.ts';
import { CommitError } from '../../queue/commit-error.ts';
import { ATTEMPT } from '../attempt.ts';
import type { Attempt } from '../attempt.ts';
import { HandlerAbort } from '../handler-abort.ts';
import type { JobAbortedError } from '../job-aborted-error.ts';
import { RecordMessage } from '../message.ts';
import type { StoredRecord } from '../message.ts';
import type { TopicMessage } from './topic-types.ts';

/** Commits one partition's position in transactions, for as long as its member has the partition. */
export interface PositionOwner {
  /** Rejects with a `CommitError` if the partition was lost. */
  begin(offset: number): Promise<CommitPosition>;
  /** Call it once for each `begin`. `failure` is null after a commit. */
  end(offset: number, failure: Failure | null): void;
}

export interface Failure {
  readonly error: unknown;
}

export interface CallSource {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  /** What the tasks of its client share. */
  readonly host: object;
  /** Set by `commit: 'transaction'`. */
  readonly needsAck: boolean;
  /** Ends the consumer with this error. */
  readonly endWith: (error: Error) => void;
  /** Or why its messages cannot be acknowledged in a transaction. */
  readonly owner: PositionOwner | string;
}

const ADD_OPTION = 'The consumer ends. Pass that option, and acknowledge every message';

export function positionRefused(reason: string): CommitError {
  return new CommitError('aborted', new ClientError('refused', reason, { code: 'INVALID_RECORD_STATE' }));
}

export class HandlerCall {
  readonly source: CallSource;
  /** Those of the current attempt. */
  messages: readonly ConsumedMessage[];
  attempts = 1;
  /** The messages before this offset were committed by transactions, or are duplicates. */
  committedTo = 0;
  /** The offsets that `deduplicate` has skipped in the current attempt. */
  duplicates: Set<number> | null = null;
  /** By their last offsets, the failed transactions that no later one has made up for. They count even if they are caught. */
  failures: Map<number, Failure> | null = null;
  open: PositionAck | null = null;
  isOver = false;
  aborts: HandlerAbort | null = null;
  /** Links of `RunningCalls`. */
  previous: HandlerCall | null = null;
  next: HandlerCall | null = null;

  constructor(source: CallSource, records: readonly StoredRecord[]) {
    this.source = source;
    this.messages = records.map((record) => new ConsumedMessage(this, record));
  }

  /** The first of `failures`. */
  get failure(): Failure | null {
    return this.failures?.values().next().value ?? null;
  }

  /** Before each attempt. */
  begin(attempts: number): void {
    this.attempts = attempts;
    this.failures = null;
    this.duplicates = null;
    this.aborts = null;
    this.isOver = false;
  }

  /** After the handler has returned: finishes the duplicates that directly follow the committed messages. */
  finishDuplicates(): void {
    if (this.duplicates === null || this.failure !== null || this.aborts?.wasInterrupted === true) return;
    for (const { offset } of this.messages) {
      if (offset < this.committedTo) continue;
      if (!this.duplicates.has(offset)) return;
      this.committedTo = offset + 1;
    }
  }

  abort(reason: JobAbortedError): void {
    if (reason.kind === 'timeout') {
      this.isOver = true;
      this.open?.abandon(reason);
    }
    (this.aborts ??= new HandlerAbort()).abort(reason);
  }

  fail(offset: number, failure: Failure): void {
    (this.failures ??= new Map()).set(offset, failure);
  }
}

/** A transaction's acknowledgement of a call's messages before `offset`. */
export class PositionAck {
  readonly ended: Promise<void>;
  readonly #call: HandlerCall;
  readonly #owner: PositionOwner;
  readonly #named = new Set<number>();
  #offset = 0;
  #resolve = (): void => undefined;
  #state: 'open' | 'committing' | 'ended' = 'open';

  constructor(call: HandlerCall, owner: PositionOwner) {
    this.#call = call;
    this.#owner = owner;
    this.ended = new Promise((resolve) => (this.#resolve = resolve));
  }

  add({ offset }: ConsumedMessage): void {
    this.#named.add(offset);
    this.#offset = Math.max(this.#offset, offset + 1);
  }

  /** Throws a `CommitError` if the transaction must not be sent. */
  check(): void {
    const { source } = this.#call;
    if (this.#state === 'ended') throw positionRefused(`its handler of ${source.topic} has timed out`);
    const [skipped] = this.#passed();
    if (skipped === undefined) return;
    throw positionRefused(`it would skip message ${skipped.id}, which has no tx.ack; acknowledge that message first`);
  }

  begin(): Promise<CommitPosition> {
    this.#state = 'committing';
    return this.#owner.begin(this.#offset);
  }

  /** Its callback may hang with the handler, so the call does not wait for it. */
  abandon(error: unknown): void {
    if (this.#state === 'open') this.end({ error });
  }

  end(failure: Failure | null): void {
    const call = this.#call;
    if (this.#state === 'ended') return;
    if (this.#state === 'committing') this.#owner.end(this.#offset, failure);
    this.#state = 'ended';
    if (failure === null) this.#onCommitted();
    else call.fail(this.#offset - 1, failure);
    call.open = null;
    this.#resolve();
  }

  #onCommitted(): void {
    const call = this.#call;
    call.committedTo = this.#offset;
    for (const offset of call.failures?.keys() ?? []) if (offset < this.#offset) call.failures?.delete(offset);
  }

  /** The messages that it covers without naming them, other than duplicates. */
  #passed(): readonly ConsumedMessage[] {
    const { messages, committedTo, duplicates, failures } = this.#call;
    const isFinished = (offset: number): boolean =>
      this.#named.has(offset) || (duplicates?.has(offset) === true && failures?.has(offset) !== true);
    return messages.filter(({ offset }) => offset >= committedTo && offset < this.#offset && !isFinished(offset));
  }
}

export class ConsumedMessage extends RecordMessage implements TopicMessage {
  readonly #call: HandlerCall;

  constructor(call: HandlerCall, record: StoredRecord) {
    super(call.source.topic, call.source.topicId, call.source.partition, record);
    this.#call = call;
  }

  get attempts(): number {
    return this.#call.attempts;
  }

  get signal(): AbortSignal {
    return (this.#call.aborts ??= new HandlerAbort()).signal;
  }

  get [ATTEMPT](): Attempt {
    const [call, { offset }] = [this.#call, this];
    const aborts = (call.aborts ??= new HandlerAbort());
    return {
      get isUnfinished(): boolean {
        const needsAck = call.source.needsAck || call.failure !== null;
        return offset >= call.committedTo && (needsAck || (aborts.usesSignal && aborts.reason !== null));
      },
      onAbort: (listener) => aborts.onAbort(listener),
      markDuplicate: () => void (call.duplicates ??= new Set()).add(offset),
    };
  }

  /** Adds the message to `acks`, those of one transaction, which has one for each partition. */
  static enlist(message: ConsumedMessage, host: object, acks: Set<PositionAck>): void {
    const call = message.#call;
    const { owner, needsAck, endWith } = call.source;
    const refusal = (reason: string): TypeError => new TypeError(`tx.ack cannot take message ${message.id}: ${reason}`);
    const failure = (reason: string): TypeError => {
      const error = refusal(reason);
      call.fail(message.offset, { error });
      return error;
    };
    if (!needsAck) {
      // A handler that caught a mere error would return, and so finish every message without its outputs.
      const obstacle = typeof owner === 'string' ? `${owner}, and ` : '';
      const error = failure(`${obstacle}consume was called without commit: 'transaction'. ${ADD_OPTION}`);
      endWith(error);
      throw error;
    }
    if (typeof owner === 'string') throw refusal(owner);
    if (call.aborts?.reason?.kind === 'timeout') throw refusal('its handler has timed out');
    if (call.isOver) throw refusal('its handler has returned; await the transaction in the handler');
    if (message.offset < call.committedTo) throw refusal('an earlier transaction has committed it');
    if (call.source.host !== host) throw failure('another client has received it');
    if (call.open !== null && !acks.has(call.open))
      throw failure('a transaction for its partition is still open; await one after the other');
    call.open ??= new PositionAck(call, owner);
    call.open.add(message);
    acks.add(call.open);
  }
}
