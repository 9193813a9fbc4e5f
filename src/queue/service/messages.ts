/** Messages as the queue service accepts, delivers and reports them. All of it is plain data that can cross the relay. */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import type { MessageInfo, MessageState, SubscriptionStats } from '../index.ts';

export type { MessageState };

/** Delay, priority, TTL, lock duration and tag are headers: see `src/message`. */
export interface NewMessage {
  readonly value: Uint8Array | null;
  readonly key?: Uint8Array | null;
  readonly headers?: readonly RecordHeader[];
  /** Default: by key as Kafka's clients do; without a key, one partition per batch in rotation. */
  readonly partition?: number;
}

/** A queue, or with `group` a subscription to a topic. Always a topic name: see `topicOfQueueName`. */
export interface Source {
  readonly topic: string;
  readonly group?: string;
}

export interface MessageId {
  readonly partition: number;
  readonly offset: number;
}

/** Proof of one acquisition. It is valid on every node. */
export interface Receipt extends MessageId {
  readonly token: number;
}

export interface StoredMessage extends MessageId {
  readonly timestamp: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

export interface SourcedReceipt extends Receipt {
  readonly source: Source;
}

export interface Delivery extends StoredMessage, SourcedReceipt {
  /** 1 on the first delivery. */
  readonly attempts: number;
  readonly priority: number;
  /** Duration of the lock. */
  readonly lockMs: number;
}

export type Settlement =
  /** `mayLinger`: the client is not waiting for the result, so the commit may wait up to 5 ms for other changes. */
  | { readonly kind: 'ack'; readonly mayLinger?: boolean }
  /** Without `delayMs` and `priority` the retry schedule applies. `uncounted`: the consumer never saw it, so it was no attempt. */
  | { readonly kind: 'release'; readonly delayMs?: number; readonly priority?: number; readonly uncounted?: boolean }
  | { readonly kind: 'reject' }
  | { readonly kind: 'bury'; readonly priority?: number }
  /** Restarts the lock. */
  | { readonly kind: 'renew'; readonly lockMs?: number };

/** An unfinished message. Its token is not shown, because that would let anyone settle it. */
export interface PeekedMessage extends StoredMessage, Omit<MessageInfo, 'lock'> {
  /** Set while it is acquired. */
  readonly lockLeftMs: number | null;
}

/** Of one partition. */
export type Counts = SubscriptionStats;

/** Where a new subscription starts. */
export type StartPosition = 'earliest' | 'latest';

export interface RecordRange {
  readonly records: readonly StoredMessage[];
  /** Where the next read starts. */
  readonly next: number;
  readonly logStart: number;
  readonly highWatermark: number;
}
