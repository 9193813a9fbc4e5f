/** One call of a consumer's handler with its retries, and the transactions that acknowledge its messages. */
import type { CommitPosition } from '../../queue/commit-call.ts';
import { RecordMessage } from '../message.ts';
import type { StoredRecord } from '../message.ts';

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
  /** Or why its messages cannot be acknowledged in a transaction. */
  readonly owner: PositionOwner | string;
}

export class HandlerCall {
  readonly source: CallSource;
  /** Transactions have committed the messages before this offset. */
  committedTo = 0;
  /** Of the last transaction, unless a later one has made up for it. The handler counts as failed even if it catches the error. */
  failure: (Failure & { readonly offset: number }) | null = null;
  open: PositionAck | null = null;
  isOver = false;

  constructor(source: CallSource) {
    this.source = source;
  }

  /** Before each attempt. */
  begin(): void {
    this.failure = null;
    this.isOver = false;
  }
}

/** A transaction's acknowledgement of a call's messages before `offset`. */
export class PositionAck {
  offset: number;
  readonly ended: Promise<void>;
  readonly #call: HandlerCall;
  readonly #owner: PositionOwner;
  #resolve = (): void => undefined;
  #hasBegun = false;

  constructor(call: HandlerCall, owner: PositionOwner, offset: number) {
    this.#call = call;
    this.#owner = owner;
    this.offset = offset;
    this.ended = new Promise((resolve) => (this.#resolve = resolve));
  }

  begin(): Promise<CommitPosition> {
    this.#hasBegun = true;
    return this.#owner.begin(this.offset);
  }

  end(failure: Failure | null): void {
    const [call, { offset }] = [this.#call, this];
    if (this.#hasBegun) this.#owner.end(offset, failure);
    const owed = call.failure?.offset ?? 0;
    if (failure !== null) call.failure = { ...failure, offset: Math.max(offset, owed) };
    else call.committedTo = offset;
    if (call.committedTo >= (call.failure?.offset ?? 0)) call.failure = null;
    call.open = null;
    this.#resolve();
  }
}

export class ConsumedMessage extends RecordMessage {
  readonly #call: HandlerCall;

  constructor(call: HandlerCall, record: StoredRecord) {
    super(call.source.topic, call.source.topicId, call.source.partition, record);
    this.#call = call;
  }

  /** Adds the message to `acks`, those of one transaction, which has one for each partition. */
  static enlist(message: ConsumedMessage, host: object, acks: Set<PositionAck>): void {
    const call = message.#call;
    const { owner } = call.source;
    const refuse = (reason: string): never => {
      throw new TypeError(`tx.ack cannot take message ${message.id}: ${reason}`);
    };
    if (call.source.host !== host) return refuse('another client has received it');
    if (typeof owner === 'string') return refuse(owner);
    if (call.isOver) return refuse('its handler has returned; await the transaction in the handler');
    if (message.offset < call.committedTo) return refuse('an earlier transaction has committed it');
    if (call.open !== null && !acks.has(call.open))
      return refuse('a transaction for its partition is still open; await one after the other');
    call.open ??= new PositionAck(call, owner, 0);
    call.open.offset = Math.max(call.open.offset, message.offset + 1);
    acks.add(call.open);
  }
}
