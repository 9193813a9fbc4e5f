/**
 * The queue engine as its users on the same node see it.
 *
 * Every call takes effect immediately, in call order. Its promise resolves once the effect is committed, or to null if
 * this node lost the partition first; the effect may then have been committed or not. No promise rejects.
 */
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { AttemptError, ErrorDetails, FinishedState, JobLabel } from '../../../message/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { ProposedBatch, ProposeResult } from '../../../replication/replica/index.ts';
import type { LastingDamage } from '../../../replication/repair/index.ts';
import type { SubscriptionFlow } from '../flow/index.ts';
import type { DedupeLink, Deduplicator } from '../dedupe/index.ts';
import type {
  Change,
  ClosedDelivery,
  CommitProducer,
  ConsumerStatus,
  ForwardCause,
  GroupSettlements,
  Head,
  MachineConsumerOptions,
  MessageInfo,
  MessageState,
  OffsetPage,
  Outcome,
  PagedState,
  PagePosition,
  Receipt,
  ReturningMessage,
  Settlement,
  SubscriptionPolicy,
  SubscriptionState,
  SubscriptionStats,
} from '../machine/index.ts';
import type { BulkSteps } from './bulk-api.ts';
import type { EndedPage, JobQuery, JobStatus } from './job-status.ts';
import type { SealableLeader } from './seal.ts';
import type { DeliveryMemory } from './delivery-memory.ts';
import type { GrowableLeader } from './growth.ts';
import type { SubscriptionEvents } from './events-api.ts';
import type { ForwardCheck } from './forward-check.ts';
import type { PartitionHistory } from './history-api.ts';
import type { ReportIndex } from './report-index.ts';
import type { RetentionHolds } from './retention-holds.ts';
import type { TransientQueues } from './transient-queues.ts';
import type { Waits } from './waits-api.ts';

/** The group name of a queue's only subscription. */
export const QUEUE_GROUP = '';

export interface StoredMessage {
  /** `timestamp` is the append time, `storedTimestamp` the producer's. */
  readonly record: LogRecord;
  /** The stored batch that contains the record at its offset, or only its header. Consecutive messages of it share the object. */
  readonly batch: Uint8Array;
}

export interface Delivery extends Receipt, StoredMessage {
  /** 1 for the first delivery. */
  readonly attempts: number;
  readonly priority: number;
  readonly lockMs: number;
  /** Earlier deliveries that ended without a failure. */
  readonly requeues: number;
  /** It must be the only message that the consumer holds. */
  readonly isSuspect: boolean;
  /** Of a suspect: how often its wait for being alone has doubled. */
  readonly doublings: number;
  /** The first message that this consumer gets of its message group. */
  readonly opensGroup: boolean;
  /** 0: no limit. */
  readonly maxAttempts: number;
  /** A failure of this delivery dead-letters the message. */
  readonly isLastAttempt: boolean;
}

export interface PeekedMessage extends MessageInfo, StoredMessage {
  /** Of its last failed attempts, oldest first. */
  readonly errors?: readonly AttemptError[] | undefined;
}

/** A parent that was dead-lettered, dropped or buried while it waited for its children. */
export interface FailedParent extends Pick<Delivery, 'record' | 'attempts' | 'priority' | 'maxAttempts'> {
  readonly error: ErrorDetails;
}

export interface ConsumerOptions extends MachineConsumerOptions {
  /** A delivery of all messages of a batch has the whole stored batch, if that was read. */
  readonly keepsBatches?: boolean | undefined;
  /** Calls back once the deliveries so far have left the node, which ends their charge. Default: when they have been handed over. */
  readonly afterSent?: ((callback: () => void) => void) | undefined;
  /** Pushed messages, once their acquisition is committed. */
  readonly onDeliveries?: ((deliveries: readonly Delivery[]) => void) | undefined;
  /** Messages that were taken away: the lock expired, or they were deleted or forwarded by offset. */
  readonly onRevoked?: ((receipts: readonly Receipt[]) => void) | undefined;
  /** One of the consumers whose status asks for them hears of each. */
  readonly onFailedParent?: ((parent: FailedParent) => void) | undefined;
  /** With the isolation `on-request`: pushing has stopped at a suspect. It may be called repeatedly. */
  readonly onSuspect?: (() => void) | undefined;
  /** Not called after `detach`. `not-leader` also covers an index rebuild: attach again to the current subscription. */
  readonly onClosed?: ((reason: 'not-leader' | 'deleted' | 'replaced') => void) | undefined;
}

export interface Consumer {
  readonly holder: string;
  /** The receipts of `reclaim` that were no longer valid. */
  readonly lost: readonly Receipt[];
  readonly credit: number;
  /** Includes messages whose acquisition is not committed yet. */
  held(): readonly Receipt[];
  readonly heldCount: number;
  /**
   * Calls `announce` when there may be a message for it, until this is called with null. It returns whether it has told its
   * client of one. Of many watching consumers, only enough for the ready messages are called.
   */
  watch(announce: (() => boolean) | null): void;
  addCredit(count: number): void;
  /** Sets the credit to 0 and returns what was unused. Messages that already used credit still arrive. */
  drainCredit(): number;
  setPrefetch(prefetch: number): void;
  setStatus(status: ConsumerStatus): void;
  /** Becomes the holder of messages that were acquired for another consumer. Returns the receipts that are not valid. */
  adopt(receipts: readonly Receipt[]): readonly Receipt[];
  /** The message that `take` would acquire, ignoring filters; null if there is none or delivery is held back. */
  head(): Head | null;
  /**
   * Acquires up to `count` ready messages without using credit. The first may exceed `bytesMax`.
   * It waits only for its turn in the node's memory, and gets nothing if `drainCredit` is called meanwhile.
   */
  take(count: number, bytesMax?: number, acceptsSuspect?: boolean): Promise<readonly Delivery[] | null>;
  /** Acquires one ready, delayed or buried message. Empty if there is no such message. */
  takeOffset(offset: number): Promise<readonly Delivery[] | null>;
  /** Before `detach`: releases these deliveries, in the order in which it got them, because its client has closed it. */
  releaseClosed(deliveries: readonly ClosedDelivery[]): void;
  /**
   * `release` and `return` settle what it holds. `grace` keeps that for the grace period, `keep` until the locks expire.
   * `release` gives the messages in `settling` the grace period.
   */
  detach(held: 'release' | 'return' | 'grace' | 'keep', settling?: readonly Receipt[]): void;
}

/** One subscription on one partition, at its leader, for one term. */
export interface Subscription {
  readonly partition: Partition;
  readonly group: string;
  /** Differs between a deleted subscription and a later one of the same group. */
  readonly id: number;
  readonly policy: SubscriptionPolicy;
  /** Links the partitions that share its rate and concurrency limits. */
  readonly flow: Pick<SubscriptionFlow, 'join' | 'useRelay' | 'isThrottled'>;
  readonly closed: boolean;

  attach(options: ConsumerOptions): Consumer;
  /** The attached consumers, without those whose holder name is `exceptPrefix` up to its first dot. */
  countHolders(exceptPrefix?: string): number;
  /** How many messages the waiting consumers can take now. */
  readonly waitingRoom: number;
  /** Of the consumer that is chosen when only one may be active. */
  activeHolder(): string | null;
  /** Whether a consumer's acks and credit may arrive a few milliseconds late, without holding back a delivery. */
  readonly acksMayWait: boolean;
  /** Commits unawaited acks now. */
  commitAcks(): void;
  /** Needs no consumer: the token is the proof. */
  settle(receipts: readonly Receipt[], settlement: Settlement): Promise<readonly Outcome[] | null>;

  /** Finishes messages without a token. `states` defaults to ready, delayed, buried, waiting and acquired; `['delayed']` cancels. */
  delete(offsets: readonly number[], states?: readonly MessageState[]): Promise<readonly Outcome[] | null>;
  /** Makes buried or delayed messages ready. */
  kickOffsets(offsets: readonly number[]): Promise<readonly Outcome[] | null>;
  /** Delays ready, delayed or acquired messages until `delayMs` from now. Their last delivery does not count. */
  postpone(offsets: readonly number[], delayMs: number): Promise<readonly Outcome[] | null>;
  /** Purges and kicks, in steps that can be repeated. */
  readonly bulk: BulkSteps;
  /** Child jobs. Only a queue has any. */
  readonly waits: Waits;
  readonly events: SubscriptionEvents;
  /** Delivers nothing for this long. Not replicated. */
  pause(durationMs: number): void;

  /** The first ready message, whichever consumer may get it; null if there is none or delivery is held back. */
  head(): Head | null;
  stats(): SubscriptionStats;
  /** The unfinished messages that have come back from their consumers most often. */
  returning(): readonly ReturningMessage[];
  /** Null if it is finished. May show state that is not committed yet. */
  info(offset: number): MessageInfo | null;
  /** Its share of its batch; 0 if it is finished. */
  storedBytes(offset: number): number;
  /** The same for all ready messages. */
  readyBytes(): number;
  /** In the order in which they leave that state: by priority, due time, time of burial, or offset. */
  next(state: MessageState, count: number): readonly MessageInfo[];
  /** By offset, from `from`. Null lists all states. */
  list(state: MessageState | null, from: number, count: number): readonly MessageInfo[];
  /** The same order as `next`, from any position. */
  page(state: PagedState, from: PagePosition, count: number): OffsetPage;
  /** The kept outcomes in one state below the offset `before`, until they cover `count` messages. */
  outcomes(state: FinishedState, before: number, count: number): Promise<EndedPage | null>;
  /** The unfinished ones among `offsets` with their records, in the same order. The first may exceed `bytesMax`. */
  peek(offsets: readonly number[], bytesMax?: number): Promise<readonly PeekedMessage[] | null>;
  /** The id of the topic from which an unfinished message was forwarded. Null if its batch does not tell. */
  forwardedFrom(offset: number): Promise<string | null>;
  /** The committed state and reports of messages, finished or not. It may stop early, after 4 MiB. */
  jobs(query: JobQuery): Promise<readonly JobStatus[] | null>;
  /** From the records of these messages, while those are in the log. It may stop early. Empty below feature level 10. */
  labels(offsets: readonly number[]): Promise<readonly JobLabel[]>;
  /** Removes finished messages from the outcomes and the history. `stale`: one is unfinished, or a parent needs its outcome. */
  removeFinished(offsets: readonly number[]): Promise<readonly Outcome[] | null>;
  /** Whether the query needs a batch that repairs have failed to bring back. */
  isDamaged(query: JobQuery): boolean;
  /** Calls `listener` after each turn that changed the state, and when the subscription closes. Returns the undo. */
  watch(listener: () => void): () => void;

  /** Starts forwarding messages irrevocably. Of competing `forward` and `delete` calls, the first wins. */
  forward(offsets: readonly number[], cause: ForwardCause): Promise<readonly Outcome[] | null>;
  /** The next forwarding messages, oldest first. Each is returned once per `Subscription` object. */
  takeForwarding(count: number): readonly MessageInfo[];
  /** Makes `takeForwarding` start again from the oldest message that is not parked. */
  rewindForwarding(): void;
  /** Moves a forwarding message into a backlog (1 to 2^32 - 1), where `takeForwarding` skips it. */
  park(offset: number, backlog: number): void;
  /** The offsets in a backlog, ascending from `from`. */
  parked(backlog: number, from: number, count: number): readonly number[];
  /** Null unless the message is parked. */
  backlogOf(offset: number): number | null;
  /** Grows whenever messages are purged. */
  readonly purgedCount: number;
  /** Ends forwarding. `refused` buries the messages. */
  settleForwarded(
    offsets: readonly number[],
    result: 'forwarded' | 'dropped' | 'refused',
  ): Promise<readonly Outcome[] | null>;

  /** Small replicated keyed state, kept in memory. All notes together must stay below 4 MiB. */
  readonly notes: ReadonlyMap<string, Uint8Array>;
  /** Commits atomically with the calls made just before and after it in the same synchronous block. Null deletes. */
  putNote(key: string, value: Uint8Array | null): void;
  /** Resolves to true once everything done so far is committed. */
  commit(): Promise<boolean>;
}

/** A queue partition that this node leads. */
export interface QueueLeader extends SealableLeader, GrowableLeader {
  readonly partition: Partition;
  /** The state reflects the log below this offset. */
  readonly applied: number;
  /** Like a subscription's notes, for state that belongs to none. */
  readonly notes: ReadonlyMap<string, Uint8Array>;
  putNote(key: string, value: Uint8Array | null): void;
  /** Resolves to true once everything done so far is committed. */
  commit(): Promise<boolean>;
  /** Those of these messages that are still held stay locked for at least `durationMs`. Nothing is logged. */
  extendLocks(settlements: GroupSettlements, durationMs: number): void;
  /**
   * Settles all of these messages in one record, or none. With a `producer` they are prepared, and its next marker decides.
   * `finished`: none of them is left. Null: try again.
   */
  settleTogether(settlements: GroupSettlements, producer: CommitProducer | null): Promise<Outcome | null>;
  /** Appends the producer's batch and settles the messages, or does neither. The result has the batch's offsets. Null: try again. */
  appendAndSettle(
    batch: ProposedBatch,
    producer: CommitProducer,
    settlements: GroupSettlements,
  ): ProposeResult | 'stale' | null;
  readonly history: PartitionHistory;
  /** Null until a message has had a deduplication id. */
  readonly dedupe: Deduplicator | null;
  /** Call it before the leader's first turn. */
  linkDedupe(link: DedupeLink): void;
  startDedupe(): Deduplicator;
  /** Null if the group has no subscription, or while its index is being built. */
  subscription(group: string): Subscription | null;
  subscriptions(): readonly Subscription[];
  /** Includes subscriptions whose index is being built. */
  groups(): readonly string[];
  /** Whether a length limit refuses this many more messages. Internal appends are not checked. */
  isFull(count?: number, bytes?: number): boolean;
  /**
   * Returns the group's subscription, after creating it at offset `start` if there is none. Only for topics with
   * `queue.mode=subscriptions`. `too-many`: the partition has reached its limit of subscriptions.
   */
  subscribe(
    group: string,
    start: number,
    notes?: ReadonlyMap<string, Uint8Array>,
  ): Promise<Subscription | 'too-many' | null>;
  /** Resolves to whether the group had a subscription. */
  unsubscribe(group: string): Promise<boolean | null>;
}

/** Null: leadership was lost or the controller did not respond, and the call may be repeated. */
export type Subscribed = Subscription | 'too-many' | null;
/** An offset applies to the leader's partition only. */
export type SubscribeFrom = 'earliest' | 'latest' | number;

export interface SubscriptionRegistry {
  /** Returns the group's subscription, after creating it if there is none. */
  subscribe(leader: QueueLeader, group: string, start: SubscribeFrom): Promise<Subscribed>;
  /** Like `subscribe`, for a subscription that the caller has registered in `version`. */
  follow(leader: QueueLeader, group: string, start: SubscribeFrom, version: number): Promise<Subscribed | 'removed'>;
  /** Discards the group's state on this partition, and starts again at `offset`. Its configs stay. */
  reset(leader: QueueLeader, group: string, offset: number): Promise<Subscribed>;
  /** Removes the subscription from the metadata and from this partition. Resolves to whether the partition had it. */
  unsubscribe(leader: QueueLeader, group: string): Promise<boolean | null>;
}

/** Follows every replica's committed records. After a restart or an index rebuild, a part of them is reported again. */
export interface QueueObserver {
  /** A batch of messages, in offset order. */
  onMessages?(partition: Partition, records: readonly LogRecord[]): void;
  /** `position` is the offset of the control record, `time` its wall time. */
  onChanges?(partition: Partition, group: string, changes: readonly Change[], position: number, time: number): void;
}

/** The state of one replica, for checkers. Replicas with the same `applied` have the same state. Do not change it. */
export interface ReplicaQueueState {
  readonly applied: number;
  readonly subscriptions: ReadonlyMap<
    number,
    {
      readonly group: string;
      /** Not null while its index is being built. */
      readonly cursor: number | null;
      readonly state: Pick<SubscriptionState, 'runs' | 'count' | 'totals' | 'at'>;
      readonly reports: Pick<ReportIndex, 'below'>;
      readonly notes: ReadonlyMap<string, Uint8Array>;
    }
  >;
}

/** All queue partitions of a node. */
export interface QueueEngine {
  /** Creates and deletes the subscriptions of groups, on all partitions of their topic. */
  readonly registry: SubscriptionRegistry;
  readonly forwardCheck: ForwardCheck;
  readonly transient: Pick<TransientQueues, 'has' | 'keep'>;
  readonly retention: Pick<RetentionHolds, 'holds' | 'discards'>;
  /** The size of the index store on disk. */
  readonly indexBytes: number;
  /** The size of the decompressed messages that are cached on disk. */
  readonly spillBytes: number;
  readonly memory: Pick<
    DeliveryMemory,
    'waiting' | 'consumerBytesMax' | 'readLog' | 'keepsTooMuch' | 'noteKept' | 'lockAccount'
  >;
  /** Null unless this node leads the partition, it is a queue partition, and its state is loaded. */
  leader(partition: Partition): QueueLeader | null;
  leaders(): readonly QueueLeader[];
  /** Like `leader`, but waits while the state is loading, unless that stops at a hole. */
  whenLeader(partition: Partition): Promise<QueueLeader | null>;
  lastingDamage(partition: Partition): LastingDamage;
  /** Every subscription that this node serves. */
  subscriptions(): readonly Subscription[];
  /** Brings the node's `Discards` up to date. */
  countDiscards(): void;
  /** Calls `listener` whenever this node starts to serve a subscription. Use `watch` and `closed` for its end. */
  onSubscription(listener: (subscription: Subscription) => void): void;
  /** Calls `listener` whenever this node starts to lead a queue partition, before its first turn. */
  onLeader(listener: (leader: QueueLeader) => void): void;
  /** `wants` is asked before each read of a partition's log. */
  observe(wants: (partition: Partition) => boolean, observer: QueueObserver): void;
  /** Null unless the partition is a queue partition whose state is loaded. */
  inspect(partition: Partition): ReplicaQueueState | null;
}
