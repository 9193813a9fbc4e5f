/** One session of an owner. It orders its calls after its own writes, and keeps the consumers that it must close. */
import type { NodeId } from '../../../../raft/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import * as table from '../../../cluster/metadata/routing/index.ts';
import { DURATION_MAX_MS } from '../../../message/index.ts';
import { denied, ok, OK, REQUEST_TIMEOUT_MS, timedOut } from '../../service/index.ts';
import type { CloseReport, Consumer, Delivery, QueueError } from '../../service/index.ts';
import type * as api from '../api.ts';
import { changeBinding, checkExchange, declareExchange, deleteExchange } from './exchange-operations.ts';
import { DIRECT_REPLY, homeNode } from '../names.ts';
import type { OwnerParts } from '../parts.ts';
import { Presence } from '../lifecycle/presence.ts';
import {
  checkQueue,
  checkReplacement,
  declareQueue,
  deleteQueue,
  explain,
  findQueue,
  notForStreams,
  purgeQueue,
  selectorOf,
  statusOf,
  topicOf,
} from './queue-operations.ts';
import { routingError } from '../result.ts';
import type { RoutingError, RoutingResult } from '../result.ts';
import { HeldGets } from './held-gets.ts';
import { SessionCommit } from './session-commit.ts';
import { SessionPublishes } from './session-publishes.ts';
import { NO_CONTROLLER } from '../table/table-lease.ts';
import { TemporaryConsumer } from '../temporary/temporary-consumer.ts';
import type { TemporaryQueue } from '../temporary/temporary-queue.ts';
import { deniedBinding } from '../key-access.ts';

const CLOSED = routingError('stale', 'the session is closed');
const PLAIN_TRAITS = { isQuorum: false, showsDeliveryCount: false, hasNoTimeout: false, isStream: false };

export class OwnerSession extends SessionPublishes implements api.Session {
  readonly #parts: OwnerParts;
  readonly #onClosed: () => void;
  readonly #consumers = new Set<api.QueueConsumer>();
  /** The last settlement of each queue. Those of one queue commit in order. */
  readonly #settling = new Map<string, Promise<unknown>>();
  readonly #gets: HeldGets;
  #reply: TemporaryQueue | null = null;
  #closed = false;

  constructor(parts: OwnerParts, onClosed: () => void) {
    super(parts);
    this.#parts = parts;
    this.#onClosed = onClosed;
    this.#gets = new HeldGets(parts.context.ports.clock);
  }

  get replyAddress(): string | null {
    return this.#reply === null || this.#reply.ended ? null : this.#reply.name;
  }

  async declareExchange(exchange: api.ExchangeDeclaration): Promise<RoutingResult> {
    const { context, ignore, vhost } = this.#parts;
    const { name, arguments: given = {} } = exchange;
    const result = await this.#ordered(() => declareExchange(this.#parts, exchange));
    const declared = table.findExchange(context.image().routing, vhost, name);
    if (result.kind === 'ok' && declared !== undefined)
      ignore(table.ignoredExchangeArguments(declared, given), 'exchange', vhost, name);
    return result;
  }

  checkExchange(name: string): RoutingResult {
    return checkExchange(this.#parts, name);
  }

  checkSubscription(source: string, routingKey: string): QueueError | null {
    const { context, access, vhost } = this.#parts;
    return deniedBinding(context, access, { vhost, source, routingKey });
  }

  checkReplacement(queue: api.QueueDeclaration): RoutingError | null {
    return checkReplacement(this.#parts, queue);
  }

  deleteExchange(name: string, { ifUnused = false } = {}): Promise<RoutingResult> {
    return this.#ordered(() => deleteExchange(this.#parts, name, ifUnused));
  }

  async declareQueue(queue: api.QueueDeclaration): Promise<RoutingResult<api.QueueStatus>> {
    const result = await this.#ordered(() => this.#withEntry(queue.name, () => declareQueue(this.#parts, queue)));
    if (result.kind === 'ok') this.#reportIgnored(result.value.name, queue.arguments ?? {});
    return result;
  }

  checkQueue(name: string): Promise<RoutingResult<api.QueueStatus>> {
    return this.#onQueue(name, () => checkQueue(this.#parts, name));
  }

  deleteQueue(name: string, options: api.DeleteQueueOptions = {}): Promise<RoutingResult<number>> {
    return this.#onQueue(name, () => deleteQueue(this.#parts, name, options));
  }

  purge(queue: string): Promise<RoutingResult<number>> {
    return this.#onQueue(queue, () => purgeQueue(this.#parts, queue));
  }

  async bind(binding: api.BindingDeclaration): Promise<RoutingResult> {
    const { context, ignore, vhost } = this.#parts;
    const result = await this.#onQueue(binding.destination, () => changeBinding(this.#parts, 'bind', binding));
    const source = table.findExchange(context.image().routing, vhost, binding.source);
    if (result.kind === 'ok' && source !== undefined)
      ignore(
        table.ignoredBindingArguments(source, binding.arguments ?? {}),
        'a binding of exchange',
        vhost,
        source.name,
      );
    return result;
  }

  unbind(binding: api.BindingDeclaration): Promise<RoutingResult> {
    return this.#onQueue(binding.destination, () => changeBinding(this.#parts, 'unbind', binding));
  }

  commit(transaction: api.RoutedTransaction): ReturnType<api.Session['commit']> {
    const commit = new SessionCommit(this.#parts, this, transaction);
    return this.#parts.context.queues.committer.admit(() => commit.run(), true);
  }

  splits({ mayBeSplit = false }: api.RoutedTransaction): boolean {
    return mayBeSplit && this.#parts.context.lacksCoordinator();
  }

  async flush(): Promise<void> {
    const settling = [...this.#settling];
    await Promise.all([this.flushPublishes(), ...settling.map(([, settled]) => settled)]);
    for (const [topic, settled] of settling) if (this.#settling.get(topic) === settled) this.#settling.delete(topic);
  }

  traitsOf(name: string): api.QueueTraits {
    const { routing, topicsByName } = this.#parts.context.image();
    const queue = this.#entryOf(name);
    if (queue === undefined) return { ...PLAIN_TRAITS, isTemporary: name === DIRECT_REPLY };
    const isQuorum = table.isQuorum(queue.arguments);
    const hasDefaultLock =
      table.queueSettings(routing, queue).lockMs === null &&
      topicsByName.get(queue.topic)?.configs.get('queue.lock.ms') === String(table.DEFAULT_LOCK_MS);
    return {
      isQuorum,
      showsDeliveryCount: isQuorum || queue.arguments['x-delivery-limit'] !== undefined,
      hasNoTimeout: !isQuorum && hasDefaultLock,
      isTemporary: queue.home !== null,
      isStream: table.isStream(queue.arguments),
    };
  }

  consume(queue: string, options: api.ConsumeOptions): Promise<RoutingResult<api.QueueConsumer>> {
    return this.#onQueue(queue, () => this.#consume(queue, options));
  }

  get(queue: string, options: api.GetOptions = {}): Promise<RoutingResult<api.Fetched | null>> {
    return this.#onQueue(queue, () => this.#get(queue, options));
  }

  reportClose(report: CloseReport): void {
    for (const consumer of this.#consumers) consumer.reportClose?.(report);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#onClosed();
    this.#gets.reportNeighbours();
    const consumers = [...this.#consumers];
    for (const consumer of consumers) consumer.close();
    await Promise.all(consumers.map((consumer) => consumer.cancel()));
  }

  async #ordered<Value>(call: () => Promise<RoutingResult<Value>>): Promise<RoutingResult<Value>> {
    await this.flush();
    if (!(await this.#parts.lease.whenCurrent())) return NO_CONTROLLER;
    await this.#parts.temporaries.whenDeleted(this.#parts.owned);
    return this.#closed ? CLOSED : call();
  }

  #onQueue<Value>(name: string, call: () => Promise<RoutingResult<Value>>): Promise<RoutingResult<Value>> {
    return this.#ordered(() => (this.#parts.owned.has(name) ? call() : this.#withEntry(name, call)));
  }

  /** Calls `call` once the table tells whether the queue exists. */
  async #withEntry<Value>(name: string, call: () => Promise<RoutingResult<Value>>): Promise<RoutingResult<Value>> {
    const node = homeNode(name) as NodeId | null;
    if (node !== null && !(await this.#parts.temporaries.deferred.sync(node, REQUEST_TIMEOUT_MS)))
      return timedOut(REQUEST_TIMEOUT_MS, `node ${node} did not tell whether queue '${name}' exists`);
    return this.#closed ? CLOSED : call();
  }

  #entryOf(name: string): table.DeclaredQueue | undefined {
    const { context, owned } = this.#parts;
    return context.image().routing.queues.get(topicOf(this.#parts, name)) ?? owned.get(name)?.entry;
  }

  #reportIgnored(name: string, given: table.Arguments): void {
    const { context, ignore, vhost } = this.#parts;
    const { routing } = context.image();
    const queue = this.#entryOf(name);
    const ignored =
      queue === undefined ? table.ignoredForeignArguments(given) : table.ignoredQueueArguments(routing, queue, given);
    ignore(ignored, 'queue', vhost, name);
  }

  /** Shortens a lock to the longest that is valid. */
  #withValidLock(options: api.ConsumeOptions): api.ConsumeOptions {
    return (options.lockMs ?? 0) > DURATION_MAX_MS ? { ...options, lockMs: DURATION_MAX_MS } : options;
  }

  #inExclusiveUse(name: string): RoutingError {
    return routingError('exclusive', `queue '${name}' in vhost '${this.#parts.vhost}' in exclusive use`);
  }

  async #consume(name: string, options: api.ConsumeOptions): Promise<RoutingResult<api.QueueConsumer>> {
    const filter = selectorOf(options.selector);
    if (filter.kind === 'error') return filter;
    if (name === DIRECT_REPLY && options.stream === undefined) {
      if (this.replyAddress !== null) return routingError('conflict', 'reply consumer already set');
      this.#reply = this.#parts.temporaries.createReply(this.#parts.vhost, this.#parts.access.user);
      return this.#attach(this.#reply, options);
    }
    const found = findQueue(this.#parts, name, 'read');
    if (found.kind === 'error') return found;
    if (found.kind === 'stream') return this.#readStream(name, found.topic, options);
    if (options.stream !== undefined)
      return routingError(
        'invalid',
        `invalid arg 'x-stream-offset' for queue '${name}' in vhost '${this.#parts.vhost}': not a stream`,
      );
    if (found.kind === 'temporary') return this.#attach(found.owned.queue, options);
    const presence = new Presence(this.#parts.context.queues.leaders, found.topic.id, options.exclusive === true, () =>
      this.#settling.get(found.topic.name),
    );
    const joined = await presence.joined;
    const started =
      joined.kind === 'error' ? this.#explain(name, joined) : this.#start(name, found.topic.name, presence, options);
    if (started.kind === 'error') void presence.leave();
    return started;
  }

  async #readStream(
    name: string,
    topic: Topic,
    options: api.ConsumeOptions,
  ): Promise<RoutingResult<api.QueueConsumer>> {
    const { streams, access, vhost } = this.#parts;
    const { stream } = options;
    if (stream === undefined)
      return routingError(
        'invalid',
        `queue '${name}' in vhost '${vhost}' is a stream: read it over AMQP, or its topic with a Kafka client`,
      );
    const consumer = streams.consume(topic, {
      ...options,
      stream,
      authorize: () => denied(access, 'read', topic.name),
      onEnd: (error) => options.onEnd(explain(this.#parts, name, error)),
      onClosed: () => this.#consumers.delete(consumer),
    });
    this.#consumers.add(consumer);
    await consumer.started;
    if (consumer.failure !== null) return explain(this.#parts, name, consumer.failure);
    return this.#closed ? CLOSED : ok(consumer);
  }

  #explain(name: string, error: QueueError): RoutingError {
    return error.code === 'conflict' ? this.#inExclusiveUse(name) : explain(this.#parts, name, error);
  }

  #start(name: string, topic: string, presence: Presence | null, options: api.ConsumeOptions): RoutingResult<Consumer> {
    if (this.#closed) return CLOSED;
    const { boundTo, boundKey = '#' } = options;
    let consumer: Consumer | null = null;
    const onEnd = (error: QueueError): void => {
      consumer?.close();
      void consumer?.cancel();
      options.onEnd(this.#explain(name, error));
    };
    const started = this.#parts.queues.consume({
      ...this.#withValidLock(options),
      sources: [{ topic }],
      onEnd,
      authorize: boundTo === undefined ? undefined : () => this.checkSubscription(boundTo, boundKey),
      session: {
        onSettling: (settled) => this.#settling.set(topic, settled),
        onCancel: () => presence?.leave() ?? Promise.resolve(),
        onClosed: () => {
          if (consumer) this.#forget(consumer);
          const last = this.#settling.get(topic);
          void last?.then(() => this.#settling.get(topic) === last && this.#settling.delete(topic));
        },
      },
    });
    if (started.kind === 'error') return explain(this.#parts, name, started);
    consumer = started.value;
    this.#consumers.add(consumer);
    if (presence !== null) presence.onLost = onEnd;
    return started;
  }

  #forget(consumer: api.QueueConsumer): void {
    this.#consumers.delete(consumer);
    this.#gets.onClosed(consumer);
  }

  #temporaryConsumer(queue: TemporaryQueue, options: api.ConsumeOptions): TemporaryConsumer {
    const filter = selectorOf(options.selector);
    const onDone = (): void => this.#forget(consumer);
    const consumer = new TemporaryConsumer(queue, options, filter.kind === 'ok' ? filter.value : null, onDone);
    this.#consumers.add(consumer);
    return consumer;
  }

  #attach(queue: TemporaryQueue, options: api.ConsumeOptions): RoutingResult<api.QueueConsumer> {
    const consumer = this.#temporaryConsumer(queue, options);
    if (queue.attach(consumer)) return ok(consumer);
    this.#consumers.delete(consumer);
    return this.#inExclusiveUse(queue.name);
  }

  async #get(name: string, { isolates = false, ...lock }: api.GetOptions): Promise<RoutingResult<api.Fetched | null>> {
    const found = findQueue(this.#parts, name, 'read');
    if (found.kind === 'error') return found;
    if (found.kind === 'stream') return notForStreams(this.#parts, name, 'basic.get');
    if (found.kind === 'temporary') await found.owned.queue.loadNext();
    const status = await statusOf(this.#parts, name, found);
    if (status.kind === 'error') return status;
    if (status.value.messages === 0 || this.#closed || this.#gets.isIsolating(name)) return OK;
    const deliveries: Delivery[] = [];
    const onDeliveries = (taken: readonly Delivery[]): void => void deliveries.push(...taken);
    const options = {
      ...lock,
      singleActive: 'exempt' as const,
      prefetch: 1,
      credit: 1,
      onDeliveries,
      onEnd: () => undefined,
    };
    const started =
      found.kind === 'temporary'
        ? ok(this.#takeOne(found.owned.queue, options))
        : this.#start(name, found.topic.name, null, options);
    if (started.kind === 'error') return started;
    const consumer = started.value;
    const isAnswered = consumer instanceof TemporaryConsumer || (await this.#drain(consumer, deliveries));
    void consumer.cancel();
    // The consumer lives until the settlement, and must not keep the body.
    const [delivery] = deliveries.splice(0);
    if (delivery === undefined) return isAnswered ? OK : timedOut(REQUEST_TIMEOUT_MS, 'the leader did not respond');
    if (isolates && !this.#gets.admit(name, consumer, delivery)) {
      // If this fails, the consumer's close releases it.
      await consumer.settle(delivery, { kind: 'release', uncounted: true });
      return OK;
    }
    return ok({
      delivery,
      remaining: status.value.messages - 1,
      settle: (receipt, settlement) => consumer.settle(receipt, settlement),
      enlist: consumer instanceof TemporaryConsumer ? undefined : (receipt) => consumer.enlist(receipt),
    });
  }

  /** A leader that is slow or being replaced must not make the queue look empty. False if it never responded. */
  async #drain(consumer: Consumer, deliveries: readonly Delivery[]): Promise<boolean> {
    const { clock } = this.#parts.context.ports;
    const deadline = clock.now() + REQUEST_TIMEOUT_MS;
    while (!(await consumer.drain()) && deliveries.length === 0) {
      if (clock.now() >= deadline) return false;
      consumer.setCredit(1);
    }
    return true;
  }

  #takeOne(queue: TemporaryQueue, options: api.ConsumeOptions): TemporaryConsumer {
    const consumer = this.#temporaryConsumer(queue, options);
    queue.offer(consumer);
    consumer.deliver();
    return consumer;
  }
}
