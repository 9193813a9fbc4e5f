/**
 * The queue API of a node, for every protocol. Any node serves any queue: calls reach the partition's leader directly or through
 * the relay, and are retried across leader changes until they time out.
 */
import type { Partition } from '../../partition/index.ts';
import type { RequestCheck } from '../../replication/rpc/index.ts';
import type { Caller } from '../../security/index.ts';
import type { Mobility } from '../engine/index.ts';
import type { CloseReport } from './close-report.ts';
import type {
  Delivery,
  FailedParent,
  MessageId,
  NewMessage,
  Receipt,
  RecordRange,
  Settlement,
  Source,
  SourcedReceipt,
  StartPosition,
} from './messages.ts';
import type { Committed, Enlisting, QueueTransaction } from './commit/types.ts';
import type { Congestion } from './congestion.ts';
import type { CopyBudget } from './copy-budget.ts';
import type { HeldPublishes } from './held-publishes.ts';
import type { QueueError, Result } from './result.ts';

export interface QueueService {
  readonly held: Pick<HeldPublishes, 'backpressure' | 'bytes' | 'wake'>;
  /**
   * Every call is authorized for `caller`, and denials are audited under `request`. Cheap: make one per connection or request.
   * Quotas are left to the listener, which alone can stop reading.
   */
  as(caller: Caller, request: string): Queues;
  /** Without authorization, for the node's own work. */
  readonly internal: Queues;
  /** Removes `queue.transient` from a queue that a client now relies on. */
  readonly keep: (topicId: string) => void;
  readonly leaders: LeaderCalls;
  readonly publisher: { readonly copies: CopyBudget };
  /** The best `coordinator` for the identity of a commit on this node, if there is one yet. */
  readonly committer: { coordinator(): number | null };
}

export interface QueueDeclaration {
  /** Default 1. */
  readonly partitions?: number;
  readonly replicationFactor?: number;
  /** Only the broker writes to it. Never taken from a client's request. */
  readonly internal?: boolean;
  /** Topic configs, which hold the queue's policy. */
  readonly configs?: Readonly<Record<string, string>>;
}

export interface QueueInfo {
  readonly topic: string;
  readonly topicId: string;
  readonly partitions: number;
  /** Only those that were set. */
  readonly configs: ReadonlyMap<string, string>;
}

export interface Queues {
  /** Creates the queue if it is missing. An existing one is returned unchanged, for the caller to compare. Needs CREATE to create. */
  declare(topic: string, declaration?: QueueDeclaration): Promise<Result<QueueInfo & { readonly created: boolean }>>;
  /** From this node's metadata. Needs DESCRIBE. */
  describe(topic: string): Result<QueueInfo>;
  /** The queues that the caller may describe, by name. */
  list(): readonly QueueInfo[];

  /**
   * Appends to a queue or a plain topic and resolves once committed. Messages for one partition are appended in the order of the
   * calls, and those of one turn share a batch. Drops the headers that only the broker may write. Needs WRITE.
   * @param user who is charged for the publish buffer, if the node publishes for a client; default: the caller
   */
  publish(topic: string, message: NewMessage, user?: string | null): Promise<Result<MessageId>>;
  /** Null while the node's publish buffer has room for this caller. Otherwise stop reading from the client until the promise resolves. */
  backpressure(): Promise<void> | null;

  /** The calls from here on need READ on the topic, and on the group if there is one. */
  consume(options: ConsumerOptions): Result<Consumer>;
  /** The messages belong to no consumer: they stay locked until they are settled or their locks expire. */
  receive(source: Source, options: ReceiveOptions): Promise<Result<readonly Delivery[]>>;
  /** Resolves once committed. Calls of one turn share a request and a commit. Acking a finished message succeeds. */
  settle(source: Source, receipt: Receipt, settlement: Settlement): Promise<Result>;
  /** Applies all sends and settlements or none, with the permissions of `publish` and `settle`. */
  commit(transaction: QueueTransaction): Promise<Committed<readonly MessageId[]>>;
  /** Committed records of any topic, without control records. */
  read(topic: string, partition: number, range: ReadOptions): Promise<Result<RecordRange>>;
}

export interface ReceiveOptions extends Pick<ConsumerOptions, 'mobility' | 'failsOnExpiry'> {
  readonly max: number;
  /** How long to wait for the first message. */
  readonly waitMs: number;
  readonly lockMs?: number;
  /** As in {@link ConsumerOptions}. */
  readonly independent?: boolean;
}

export interface ReadOptions {
  /** Clamped to the log's start and end. */
  readonly from: number;
  readonly max: number;
  /** Default 1 MiB. The first record is returned whatever its size. */
  readonly bytesMax?: number;
}

export interface ConsumerOptions {
  /** It leaves `queue.transient` set on its sources. */
  readonly transient?: boolean;
  /** All their partitions share the prefetch and the credit. */
  readonly sources: readonly Source[];
  /** Most unsettled deliveries. */
  readonly prefetch: number;
  /** Deliveries until the next `setCredit`. Default: unlimited. */
  readonly credit?: number;
  readonly lockMs?: number;
  /** Consumers with a lower one get messages only while this one has no room. Default 0. */
  readonly priority?: number | undefined;
  /**
   * With a single active consumer. `exempt`: gets messages beside the active one. `eager`: does not wait for a
   * cancelled one's messages. `exclusive`: on any queue, only one such consumer gets messages.
   */
  readonly singleActive?: 'exempt' | 'eager' | 'exclusive' | undefined;
  /** With `queue.order=group`, a message that is scheduled or that its selector refuses does not hold back its group. */
  readonly looksAhead?: boolean | undefined;
  /** An expired lock does not count towards the delivery limit. */
  readonly requeueOnExpiry?: boolean | undefined;
  /** An expired lock is a failure of its message, whatever else the consumer holds. */
  readonly failsOnExpiry?: boolean | undefined;
  /** From their second attempt on, messages that it loses by a disconnect or an expired lock wait for their retry delay. */
  readonly delaysLost?: boolean | undefined;
  /** Absent if its deliveries end with the client's connection. Otherwise they wait longer for it after a failover. */
  readonly mobility?: Mobility | undefined;
  /** Its messages fail independently of each other, so every lost one counts, and none is delivered alone. */
  readonly independent?: boolean | undefined;
  /** Among partitions whose next messages are equally urgent, takes the oldest message instead of rotating. */
  readonly oldestFirst?: boolean | undefined;
  /** A SQL-92 condition on headers. Other messages stay queued for other consumers. */
  readonly selector?: string;
  /** Creates missing subscriptions. */
  readonly start?: StartPosition;
  /** A source that does not exist is no error, and is consumed once it does. */
  readonly waitForSources?: boolean;
  /** Locks that expired or were lost. They keep their place in the prefetch until they are settled or forgotten. */
  onRevoked?(receipts: readonly SourcedReceipt[]): void;
  /** For a worker. Each goes to one of the queue's workers that want it. */
  onFailedParent?(parent: FailedParent): void;
  /** Never called from inside a call to the service. */
  onDeliveries(deliveries: readonly Delivery[]): void;
  /** A source was deleted or is no longer permitted. The consumer is closed. Not called after `cancel`. */
  onEnd(error: QueueError): void;
  /** A further permission that it needs. Called at the start and whenever the ACLs change; an error ends the consumer. */
  readonly authorize?: (() => QueueError | null) | undefined;
  readonly session?: SessionHooks;
}

/** Routing's session, which follows its consumers without standing between them and the adapter. */
export interface SessionHooks {
  /** Not called for an ack that may linger: it makes no message ready. */
  onSettling(settled: Promise<Result>): void;
  /** `cancel` resolves with this. */
  onCancel(): Promise<void>;
  onClosed(): void;
}

/** What adapters hold, for a replicated or a temporary queue. */
export interface QueueConsumer {
  readonly sources: readonly Source[];
  readonly prefetch: number;
  /** Deliveries that count against the prefetch. */
  readonly unacknowledged: number;
  /** Its names at the leaders of its partitions. Absent unless it consumes replicated queues. */
  readonly holders?: readonly string[];
  /** Frees a place in the prefetch whatever the result, except for `renew`. Requeue with `{ kind: 'release', delayMs: 0 }`. */
  settle(delivery: SourcedReceipt, settlement: Settlement): Promise<Result>;
  /** For commits. Absent unless it consumes replicated queues. */
  readonly enlist?: Enlisting['enlist'] | undefined;
  /** See {@link Consumer.drain}. Absent for a temporary queue, which delivers at the end of this turn. */
  drain?(): Promise<boolean>;
  setPrefetch(prefetch: number): void;
  /**
   * Replaces the remaining credit: 0 stops deliveries at once, Infinity leaves only the prefetch as a limit.
   * @param congestion of its connection; call again when it changes. Deliveries that are on their way may still arrive.
   */
  setCredit(credit: number, congestion?: Congestion): void;
  /** Stops deliveries at once, and closes when all that it holds is settled. Resolves after an auto-delete. */
  cancel(): Promise<void>;
  /** Before `close`. Without it the consumer is lost, and each of its deliveries shows a failure. */
  reportClose?(report: CloseReport): void;
  /** Before `close`: its client also had a message of the same queue from another consumer. */
  addNeighbour?(): void;
  /** Of a temporary queue: frees the memory of a delivery. It keeps its place in the prefetch, and any settlement finishes it. */
  dropContent?(delivery: SourcedReceipt): void;
  /** Releases the unsettled messages. */
  close(): void;
}

/** The consumer of replicated queues. Survives leader changes. If its node dies, its messages are released. */
export interface Consumer extends QueueConsumer {
  readonly enlist: Enlisting['enlist'];
  /** Frees the place of a delivery that was settled elsewhere or whose lock has expired. */
  forget(delivery: SourcedReceipt): void;
  /** Takes over a delivery of a consumer that has gone, outside the prefetch, so that closing this one releases it. */
  adopt(delivery: SourcedReceipt): void;
  /** Whether the leaders may choose it for `onFailedParent`. At first they may not. */
  setWantsFailedParents(wants: boolean): void;
  /** Deliveries from a source that is left out can still be settled. */
  setSources(sources: readonly Source[]): Result;
  /** Acquires one ready, delayed or buried message of any source, whatever the credit. Null if there is no such message. */
  acquire(source: Source, id: MessageId): Promise<Result<Delivery | null>>;
  /** Delivers what is ready now, within the limits, then sets the credit to 0. False if a leader did not respond in time. */
  drain(): Promise<boolean>;
  /** With `keep` the unsettled messages stay locked, for `Queues.settle`. */
  close(unsettled?: 'release' | 'keep'): void;
}

export interface PartitionRef {
  readonly topicId: string;
  readonly partition: number;
}

export type LeaderCall<Request, Response> = (
  to: PartitionRef,
  request: Request,
  timeoutMs?: number,
  /** An attempt has failed, and may have taken effect. */
  onRepeat?: () => void,
) => Promise<Result<Response>>;

/** `unavailable` makes the caller try again, possibly at another leader. */
export type LeaderHandler<Request, Response> = (partition: Partition, request: Request) => Promise<Result<Response>>;

/**
 * Calls to a partition's leader, wherever it is. Requests and responses are plain data: objects, arrays, strings, numbers,
 * booleans, null and Uint8Array, at most 32 MiB. Neither side may change them afterwards, because a local call copies nothing.
 */
export interface LeaderCalls {
  /**
   * Registers a method, on every node, and returns the function that calls it. The handler runs only while this node leads the
   * partition. A call is retried until `timeoutMs` (default 30 s), so the handler must tolerate repeats.
   */
  define<Request, Response>(
    method: string,
    handler: LeaderHandler<Request, Response>,
    isRequest?: RequestCheck,
    isUnawaited?: (request: Request) => boolean,
  ): LeaderCall<Request, Response>;
}
