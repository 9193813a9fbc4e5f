/**
 * Exchanges, bindings and queues as AMQP and STOMP see them, independent of either protocol. See docs/internals/routing.md.
 *
 * ```
 *  node.routing.as(caller, request) ─▶ Routing ─connect─▶ Owner (a connection) ─session─▶ Session (a channel)
 * ```
 * No promise rejects. A change resolves once every unfenced node has applied it.
 */
import type { Arguments, ExchangeType, Parameter, ParameterId, Policy } from '../../cluster/metadata/routing/index.ts';
import type { Caller } from '../../security/index.ts';
import type {
  CloseReport,
  CommitOutcome,
  ConsumerOptions,
  Delivery,
  NewMessage,
  QueueConsumer,
  Settlement,
  SourcedReceipt,
} from '../service/index.ts';
import type { RoutingError, RoutingResult } from './result.ts';

export type { QueueConsumer };

export interface RoutingService {
  /** Every call is authorized for `caller`. Quotas are left to the listener. Warnings name `protocol`, by default `request`. */
  as(caller: Caller, request: string, protocol?: string): Routing;
  readonly usage: RoutingUsage;
  /** A queue with `queue.transient` is not deleted while `topics` lists it on any node. */
  setReferences(topics: () => Iterable<string>): void;
  /**
   * The replicated targets of a queue's dead-letter exchange; null if it has none. Without a dead-letter routing key, those that are
   * bound to the exchange directly. Not authorized.
   */
  deadLetterTargets(topic: string): readonly string[] | null;
  /** Call before listing queues or bindings: nodes add and remove reply queues late. A node gets 1 s to respond. */
  syncTable(): Promise<void>;
  /** In the same order; null for a queue that is gone. `unavailable` if any is unknown. Not authorized. */
  statistics(queues: readonly QueueName[]): Promise<RoutingResult<readonly (QueueStatistics | null)[]>>;
  /** The holder name of each partition's single active consumer. Null if the queue serves all its consumers. Not authorized. */
  activeHolders(topic: string): Promise<RoutingResult<readonly string[] | null>>;
}

/** What this node holds in memory, and what it has discarded from there. */
export interface RoutingUsage {
  readonly owners: number;
  readonly temporaryQueues: number;
  readonly temporaryBytes: number;
  /** On disk. */
  readonly backlogBytes: number;
  /** Messages by reason, including those that went on to a dead-letter exchange. */
  readonly discarded: ReadonlyMap<string, number>;
  /** Through this node. */
  readonly queueChurn: Readonly<Record<'declared' | 'created' | 'deleted', number>>;
}

export interface Routing {
  /** For a queue that was declared as a topic: binds it to the virtual topic in its name, if there is one. */
  bindVirtualTopic(topic: string, isNew: boolean): Promise<RoutingResult>;
  /**
   * One per client connection. `not-found`: no such virtual host. `full`: the virtual host or the user has reached its connection
   * limit. `onEnd`: the owner is closed, because the virtual host was deleted, or a queue without a consumer has lost its backlog.
   */
  connect(vhost: string, onEnd?: (error: RoutingError) => void): RoutingResult<Owner>;

  /** Lists are sorted and hold what the caller may describe. Without `vhost` they cover all virtual hosts. */
  vhosts(): readonly string[];
  exchanges(vhost?: string): readonly ExchangeInfo[];
  /** Without the implicit bindings of the default exchange. */
  bindings(vhost?: string, ends?: BindingEnds): readonly BindingInfo[];
  /** Includes temporary queues, and in `/` the queues that other protocols created. */
  queues(vhost?: string): readonly RoutedQueueInfo[];
  /** The same list, made over many turns of the event loop. */
  listQueues(vhost?: string): Promise<readonly RoutedQueueInfo[]>;
  queue(vhost: string, name: string): RoutedQueueInfo | undefined;
  policies(vhost?: string, operator?: true): readonly (Policy & { readonly vhost: string })[];
  /** Of any queue, also another connection's. It does not count as a use for `x-expires`. */
  counts(vhost: string, queue: string): Promise<RoutingResult<QueueCounts>>;

  /** These need ALTER on the cluster, and succeed if there is nothing to do. */
  createVhost(vhost: string): Promise<RoutingResult>;
  /** Deletes its queues too. `/` cannot be deleted. */
  deleteVhost(vhost: string): Promise<RoutingResult>;
  /** Creates or replaces the policy, and updates the existing queues. */
  setPolicy(vhost: string, policy: Policy, operator?: true): Promise<RoutingResult>;
  deletePolicy(vhost: string, name: string, operator?: true): Promise<RoutingResult>;
  setParameter(parameter: Parameter): Promise<RoutingResult>;
  deleteParameter(id: ParameterId): Promise<RoutingResult>;
}

/** Owns exclusive queues. */
export interface Owner {
  readonly vhost: string;
  readonly ownsQueues: boolean;
  /** `messages` includes the unacknowledged ones. */
  exclusiveQueues(): readonly { readonly name: string; readonly topic: string; readonly messages: number }[];
  /** Cheap. */
  session(): Session;
  /** An error if the user has reached its limit of AMQP channels. */
  checkChannel(): RoutingError | null;
  /** Before `close`: who ends the connection. Without it, its consumers are lost. */
  reportClose(report: CloseReport): void;
  /** Closes its sessions and deletes its exclusive queues. It need not be awaited. */
  close(): Promise<void>;
}

/**
 * A session reads its own writes: every asynchronous call but `publish` first waits for its earlier publishes and settlements.
 * Await such a call before making one that depends on it.
 */
export interface Session {
  declareExchange(exchange: ExchangeDeclaration): Promise<RoutingResult>;
  /** A passive declare. */
  checkExchange(name: string): RoutingResult;
  /** Null if the caller may read what a binding with this key would get. */
  checkSubscription(exchange: string, bindingKey: string): RoutingError | null;
  /** Null if the caller could declare, bind and consume the queue after deleting the one that has its name. */
  checkReplacement(queue: QueueDeclaration): RoutingError | null;
  /** Deleting or unbinding what is missing succeeds. */
  deleteExchange(name: string, options?: { readonly ifUnused?: boolean }): Promise<RoutingResult>;
  declareQueue(queue: QueueDeclaration): Promise<RoutingResult<QueueStatus>>;
  /** A passive declare. Succeeds for `amq.rabbitmq.reply-to`. */
  checkQueue(name: string): Promise<RoutingResult<QueueStatus>>;
  /** Returns the number of ready messages that it had. Its consumers end with `not-found`. */
  deleteQueue(name: string, options?: DeleteQueueOptions): Promise<RoutingResult<number>>;
  purge(queue: string): Promise<RoutingResult<number>>;
  bind(binding: BindingDeclaration): Promise<RoutingResult>;
  unbind(binding: BindingDeclaration): Promise<RoutingResult>;

  /**
   * `routed`: every target has committed it. An error is a refusal by the exchange (`not-found`, `denied`) or by at least one target
   * (`full`, `unavailable`, `too-large`, `invalid`). Each queue gets messages in call order, but promises may resolve out of order.
   * The message's buffers must not change afterwards.
   * @param isWanted is asked each time the message is about to be routed. If it returns false, the result is `unroutable`.
   */
  publish(message: RoutedMessage, isWanted?: () => boolean): Promise<RoutingResult<'routed' | 'unroutable'>>;
  /**
   * Applies all of it or nothing, and tells for each send whether it was routed. Temporary queues get their part after the decision.
   * After an error, the consumers still hold their deliveries.
   */
  commit(transaction: RoutedTransaction): Promise<CommitResult<readonly ('routed' | 'unroutable')[]>>;
  /** Whether `commit` would publish and then settle instead, for lack of a coordinator. */
  splits(transaction: RoutedTransaction): boolean;
  /** The error that `publish` would give for this exchange now, if any. For transactions, and to close a channel without delay. */
  checkPublish(exchange: string, routingKey: string): RoutingError | null;
  /** Null while the node's publish buffers have room. Otherwise stop reading from the client until the promise resolves. */
  backpressure(): Promise<void> | null;
  /** Resolves once the earlier publishes and settlements of this session have their results. */
  flush(): Promise<void>;

  /** From this node's table. A queue that is missing, or that another protocol created, is a classic one. */
  traitsOf(queue: string): QueueTraits;
  /** Nothing is delivered before the code that awaits the result has run. Consuming `amq.rabbitmq.reply-to` sets `replyAddress`. */
  consume(queue: string, options: ConsumeOptions): Promise<RoutingResult<QueueConsumer>>;
  /** Null if no message is ready. */
  get(queue: string, options?: GetOptions): Promise<RoutingResult<Fetched | null>>;
  /** Replaces `amq.rabbitmq.reply-to` in a request's reply-to. As a key of the default exchange, it works on every node. */
  readonly replyAddress: string | null;

  /** As for its owner. */
  reportClose(report: CloseReport): void;
  /** Cancels its consumers and requeues all that is unsettled. It need not be awaited. */
  close(): Promise<void>;
}

export interface ExchangeDeclaration {
  readonly name: string;
  /** An {@link ExchangeType}, or the result is `invalid`. `x-delayed-message` needs the argument `x-delayed-type`. */
  readonly type: string;
  /** Default true. It is only compared: every exchange survives restarts. */
  readonly durable?: boolean;
  readonly autoDelete?: boolean;
  readonly internal?: boolean;
  readonly arguments?: Arguments;
}

export interface QueueDeclaration {
  /** Empty: the server chooses a name. */
  readonly name: string;
  /** Default true. It is only compared: every queue that is not exclusive is replicated. */
  readonly durable?: boolean;
  /** A temporary queue: it lives on this node, only its owner consumes it, and it ends with the owner. */
  readonly exclusive?: boolean;
  readonly autoDelete?: boolean;
  /** RabbitMQ's `x-` arguments. */
  readonly arguments?: Arguments;
  /** Accepts an existing queue however it was declared, and reports counts of 0. */
  readonly ifMissing?: boolean;
  /** Topic configs of a new replicated queue. They replace the defaults; arguments and policies override them. */
  readonly configs?: Readonly<Record<string, string>>;
  /** For an exclusive queue: an SQL-92 condition on headers. Other messages are not enqueued. */
  readonly selector?: string;
  /** For an exclusive queue with `drop-head`: it also drops messages for lack of memory, instead of keeping a backlog on disk. */
  readonly isLossy?: boolean;
}

export interface DeleteQueueOptions {
  readonly ifUnused?: boolean;
  readonly ifEmpty?: boolean;
}

export interface BindingDeclaration {
  readonly source: string;
  readonly destinationType: 'queue' | 'exchange';
  /** In `/`, a queue destination may also name a plain topic or one with subscriptions. */
  readonly destination: string;
  readonly routingKey: string;
  /** A headers exchange compares `String(value)` with the record header's text. Null matches any value. */
  readonly arguments?: Arguments;
}

/** `headers` may hold the `flotilla-*` options, for every kind of queue. Those that only the broker may write are dropped. */
export interface RoutedMessage extends Omit<NewMessage, 'placeBy' | 'partition' | 'transient'> {
  /** Empty: the default exchange, which routes to the queue or topic that the key names. */
  readonly exchange: string;
  readonly routingKey: string;
  /** Further routing keys. Both are used again for dead-lettering, and `bcc` is not shown to consumers. */
  readonly cc?: readonly string[] | undefined;
  readonly bcc?: readonly string[] | undefined;
  /** The publisher's name, which the adapter has compared with its login. */
  readonly userId?: Uint8Array | undefined;
  /** Set if a JMS producer sent it. Becomes `routing.jms`. */
  readonly jmsTag?: string;
  /** The bytes around the body of an AMQP 1.0 message. Becomes `routing.amqp1`. */
  readonly amqp1?: Uint8Array | undefined;
  /** 0 to 255, highest first. Becomes `flotilla-priority` according to each target's `x-max-priority`. */
  readonly priority?: number | undefined;
  /** AMQP's `expiration`; may be 0. Becomes `flotilla-ttl`. */
  readonly ttlMs?: number | undefined;
  /** `x-delay`. Only `x-delayed-message` exchanges use it. */
  readonly delayMs?: number | undefined;
  /** Gets the result of each queue's copy, before `publish` resolves. The caller may lack the right to describe that queue. */
  readonly onCopy?:
    | ((queue: { readonly name: string; readonly topic: string }, result: RoutingResult<unknown>) => void)
    | undefined;
}

/** What a queue's declaration means for its consumers. */
export interface QueueTraits {
  /** A requeue that is no failure, and an expired lock, do not count towards its delivery limit. */
  readonly isQuorum: boolean;
  /** It is a quorum queue, or was declared with a delivery limit. */
  readonly showsDeliveryCount: boolean;
  /** It is a classic queue whose lock duration nobody has set. RabbitMQ never times out its consumers. */
  readonly hasNoTimeout: boolean;
  readonly isTemporary: boolean;
  /** A plain topic. Every consumer reads all of it from its own start, and settling changes nothing. */
  readonly isStream: boolean;
}

/** `last` is the newest message, and `next` the end. A number is an offset, and `time` is in milliseconds since 1970. */
export type StreamStart = 'first' | 'last' | 'next' | number | { readonly time: number };

/** On the header `x-stream-filter-value`. */
export interface StreamFilter {
  readonly values: readonly string[];
  /** Messages without the header match too. */
  readonly matchesUnfiltered: boolean;
}

export interface StreamOptions {
  readonly start: StreamStart;
  readonly filter: StreamFilter | null;
}

export type LockOptions = Pick<ConsumeOptions, 'lockMs' | 'requeueOnExpiry'>;

export interface GetOptions extends LockOptions {
  /** An application works on the message, and may fail on it. The session's gets of one queue are then neighbours (held-gets.ts). */
  readonly isolates?: boolean;
}

/**
 * A queue that was declared here locks for 30 minutes, and a temporary one has no locks. `readEnvelope` gives a delivery's exchange,
 * routing key and deaths.
 */
export interface ConsumeOptions extends Pick<ConsumerOptions, SharedOption> {
  readonly exclusive?: boolean;
  /** Required for a stream, and refused for any other queue. */
  readonly stream?: StreamOptions;
  /** On a temporary queue: messages with an order key go only to the oldest consumer that accepts them. */
  readonly keepsGroups?: boolean;
  /** It is a subscription to this exchange, and ends with the permission to read that. */
  readonly boundTo?: string | undefined;
  /** The binding key of that subscription. Default: all keys. */
  readonly boundKey?: string;
  /** The queue was deleted (`not-found`), has lost its backlog (`full`) or may no longer be consumed. Settling afterwards is harmless. */
  onEnd(error: RoutingError): void;
}

type SharedOption =
  | 'prefetch'
  | 'credit'
  | 'selector'
  | 'lockMs'
  | 'requeueOnExpiry'
  | 'priority'
  | 'singleActive'
  | 'looksAhead'
  | 'onDeliveries'
  | 'onRevoked';

export type Settling = Pick<QueueConsumer, 'settle' | 'enlist'>;

export interface RoutedTransaction {
  /**
   * It must succeed wherever separate sends would. In a cluster that cannot have a transaction coordinator, it sends and then settles.
   * While a consumer is waiting, it may exceed a length limit.
   */
  readonly mayBeSplit?: boolean;
  /** `mustRoute`: the commit fails if the message has no target. */
  readonly sends: readonly (RoutedMessage & { readonly mustRoute?: boolean })[];
  readonly settlements: readonly {
    readonly consumer: Settling;
    readonly receipt: SourcedReceipt;
    readonly settlement: Settlement;
  }[];
}

/** `unroutable` has the indexes of the sends that failed by `mustRoute`. */
export type CommitResult<Value> =
  | { readonly kind: 'ok'; readonly value: Value }
  | (RoutingError & { readonly outcome: CommitOutcome; readonly unroutable?: readonly number[] });

export interface Fetched extends Settling {
  readonly delivery: Delivery;
  /** Ready messages that are left. */
  readonly remaining: number;
}

export interface QueueCounts {
  /** Ready messages. */
  readonly messages: number;
  readonly unacknowledged: number;
  readonly consumers: number;
}

/** With totals since the queue was created. */
export interface QueueStatistics extends QueueCounts {
  readonly published: number;
  readonly delivered: number;
  readonly acknowledged: number;
  /** Its partitions whose totals an accepted loss may have lowered. */
  readonly incomplete?: number;
}

export interface QueueStatus extends QueueCounts {
  readonly name: string;
}

export interface ExchangeInfo extends Required<ExchangeDeclaration> {
  readonly vhost: string;
  readonly type: ExchangeType;
  readonly policy: string | null;
}

export interface BindingInfo extends Required<BindingDeclaration> {
  readonly vhost: string;
}

/** Selects bindings within one virtual host. */
export interface BindingEnds {
  readonly source?: string;
  readonly destination?: { readonly type: BindingDeclaration['destinationType']; readonly name: string };
}

export type QueueName = Pick<RoutedQueueInfo, 'vhost' | 'name' | 'topic'>;

export interface RoutedQueueInfo {
  readonly vhost: string;
  readonly name: string;
  /** Null for a temporary queue. */
  readonly topic: string | null;
  /** The node that holds a temporary queue. */
  readonly node: number | null;
  readonly durable: boolean;
  readonly exclusive: boolean;
  readonly autoDelete: boolean;
  readonly arguments: Arguments;
  readonly policy: string | null;
}
