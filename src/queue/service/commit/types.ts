/** A queue transaction as callers see it, and what the queue service needs from the transaction coordinator. */
import type { CommitProducer } from '../../engine/index.ts';
import type { NewMessage, Settlement, SourcedReceipt } from '../messages.ts';
import type { QueueError, Result } from '../result.ts';

/**
 * `aborted`: nothing was or will be applied. `unknown`: everything or nothing.
 * `partial`: some of it may be, which happens only with temporary queues or below feature level 4.
 */
export type CommitOutcome = 'aborted' | 'unknown' | 'partial';

export type Committed<Value = null> =
  | { readonly kind: 'ok'; readonly value: Value }
  | (QueueError & { readonly outcome: CommitOutcome });

export function aborted<Failure extends object>(error: Failure): Failure & { readonly outcome: 'aborted' } {
  return { ...error, outcome: 'aborted' };
}

export function unknownOutcome({ message }: QueueError): Committed<never> {
  return { kind: 'error', code: 'unavailable', message, outcome: 'unknown' };
}

/** A delivery whose settlement is part of a commit. */
export interface Enlistment {
  readonly topicId: string;
  /** After a failure, the consumer still holds the delivery. */
  end(isCommitted: boolean): void;
}

export interface Enlisting {
  /** Null: its queue has been deleted, so nothing is left to settle. */
  enlist(receipt: SourcedReceipt): Result<Enlistment | null>;
}

export interface QueueTransaction {
  readonly sends: readonly (NewMessage & { readonly topic: string; readonly timestamp?: number })[];
  readonly settlements: readonly {
    readonly consumer?: Enlisting | undefined;
    readonly receipt: SourcedReceipt;
    readonly settlement: Settlement;
  }[];
}

export interface Participant {
  readonly topicId: string;
  readonly topic: string;
  readonly index: number;
}

export interface OpenTransaction {
  readonly transactionalId: string;
  readonly producer: CommitProducer;
  /** Call it once. Resolves to whether the transaction is committed, after its markers. An error means that this is unknown. */
  end(commits: boolean): Promise<Result<boolean>>;
}

export interface TransactionPort {
  begin(participants: readonly Participant[], timeoutMs: number): Promise<Result<OpenTransaction>>;
  /** Whether the transaction is open and includes the partition. */
  verify(transactionalId: string, producer: CommitProducer, participant: Participant): Promise<Result<boolean>>;
}
