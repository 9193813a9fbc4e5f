/**
 * The consuming side of a channel: consumers, `basic.get`, prefetch and acknowledgements.
 * Routing enforces each consumer's prefetch. The channel's shared prefetch, congestion and quotas act through the consumers' credit.
 */
import { millis } from '../../../raft/index.ts';
import { eventTime } from '../../../storage/index.ts';
import { DIRECT_REPLY, readEnvelope, topicOfQueue } from '../../queue/routing/index.ts';
import type { QueueConsumer, QueueTraits, RoutedTransaction, RoutingError } from '../../queue/routing/index.ts';
import type { Delivery, Settlement, SourcedReceipt } from '../../queue/service/index.ts';
import { CONSUMER_BYTES, noSessionMemory, shownFields, UNACKNOWLEDGED_BYTES } from '../../server/index.ts';
import type { ChannelDetails, ConsumerDetails, ConsumerInfo } from '../../server/index.ts';
import { amqpErrorOf } from './channel-context.ts';
import type { ChannelContext, Outcome } from './channel-context.ts';
import { AmqpError } from './codec/amqp-error.ts';
import { COPY_BYTES_MAX } from './codec/frame-writer.ts';
import type { Fields } from './codec/methods.ts';
import { consumerOptions, lockOptions } from './consumer-options.ts';
import { argumentsOf } from './header-values.ts';
import { propertiesOf } from './record-mapping.ts';
import { OFFSET_ARGUMENT, refuseUnpaced, streamOptions } from './stream-options.ts';
import { Unacked } from './unacked.ts';
import type { Held } from './unacked.ts';

/** No client waits for its result, so it may share a later commit. */
export const ACK: Settlement = { kind: 'ack', mayLinger: true, isUnawaited: true };
/** It has waited in the channel already. */
const COLLECTED_ACK: Settlement = { kind: 'ack', mayLinger: true };
export const COMMITTED_ACK: Settlement = { kind: 'ack' };
/** On a quorum queue, `basic.nack` and `basic.recover` do not count towards the delivery limit. `basic.reject` does. */
export const REQUEUE: Settlement = { kind: 'release', delayMs: 0, failed: false };
export const FAIL: Settlement = { kind: 'release', delayMs: 0 };
export const REJECT: Settlement = { kind: 'reject' };

const CONSUMERS_MAX = 10_000;
/** Estimate of the three frames around a body. */
const DELIVERY_OVERHEAD = 160;
/** Acks are collected only while each consumer has at least so many deliveries left to work on, and at most so long. */
const COLLECT_ABOVE = 32;
const COLLECT_MS = millis(5);
/** So many bytes of deliveries are written at once, so that congestion can stop the next ones. */
const FLUSH_BYTES = 256 << 10;
/** Reserved for a `basic.get` until its message has arrived: the largest one by default. */
const GET_BYTES = 1 << 20;
const EMPTY = Buffer.alloc(0);

const keyOf = ({ source, partition, offset, token }: SourcedReceipt): string =>
  `${source.topic} ${partition} ${offset} ${token}`;

const settlementOf = ({ isQuorum }: Held, asked: Settlement): Settlement =>
  asked === REQUEUE && !isQuorum ? FAIL : asked;

interface ChannelConsumer {
  readonly tag: string;
  readonly queue: string;
  readonly noAck: boolean;
  readonly traits: QueueTraits;
  readonly handle: QueueConsumer;
  readonly shown: Pick<ConsumerDetails, 'isExclusive' | 'arguments' | 'lockMs'>;
}

export class Consuming {
  readonly #channel: ChannelContext;
  readonly #consumers = new Map<string, ChannelConsumer>();
  readonly #unacked = new Unacked();
  #uncommitted: { readonly taken: readonly Held[]; readonly settlement: Settlement }[] = [];
  #prefetch = Infinity;
  #sharedPrefetch = Infinity;
  /** Deliveries that count against `#sharedPrefetch`. */
  #outstanding = 0;
  #isLimited = false;
  #collected: Held[] = [];
  #isCollectTimerSet = false;

  constructor(channel: ChannelContext) {
    this.#channel = channel;
  }

  get isActive(): boolean {
    return this.#consumers.size > 0 || this.#uncommitted.length > 0 || this.#unacked.find(() => true) !== undefined;
  }

  list(): ConsumerInfo[] {
    const { node, vhost } = this.#channel;
    return [...this.#consumers.values()].map(({ queue, tag, noAck, handle }) => {
      const prefetch = noAck ? Infinity : Math.min(handle.prefetch, this.#sharedPrefetch);
      const topic = topicOfQueue(node.security.crypto, vhost, queue);
      return {
        queue,
        topic,
        tag,
        prefetch: prefetch === Infinity ? null : prefetch,
        unacknowledged: handle.unacknowledged,
      };
    });
  }

  details(): Pick<ChannelDetails, 'prefetch' | 'unacknowledged' | 'uncommittedAcks' | 'consumers'> {
    const { node, vhost } = this.#channel;
    const limit = (prefetch: number): number | null => (prefetch === Infinity ? null : prefetch);
    const consumers = [...this.#consumers.values()].map(({ queue, tag, noAck, handle, shown }) => ({
      ...shown,
      queue,
      topic: topicOfQueue(node.security.crypto, vhost, queue),
      tag,
      prefetch: limit(handle.prefetch),
      requiresAck: !noAck,
      holders: handle.holders ?? [],
    }));
    const uncommittedAcks = this.#uncommitted.reduce((sum, { taken }) => sum + taken.length, 0);
    return { prefetch: limit(this.#prefetch), unacknowledged: this.#unacked.size, uncommittedAcks, consumers };
  }

  qos({ prefetchSize, prefetchCount, global }: Fields<'basic.qos'>): Outcome {
    if (prefetchSize !== 0) return new AmqpError('NOT_IMPLEMENTED', `prefetch_size!=0 (${prefetchSize})`);
    const prefetch = prefetchCount || Infinity;
    if (global) this.#sharedPrefetch = prefetch;
    else this.#prefetch = prefetch;
    if (!global && this.#channel.traits.changesRunningPrefetch)
      for (const { handle, noAck } of this.#consumers.values()) if (!noAck) handle.setPrefetch(prefetch);
    this.updateCredit();
    this.#channel.output.method(this.#channel.id, 'basic.qos-ok', {});
    return undefined;
  }

  async consume(queue: string, method: Fields<'basic.consume'>): Promise<Outcome> {
    const { session, output, id, isOpen, newConsumerTag, node, vhost } = this.#channel;
    const { noAck, exclusive } = method;
    const tag = method.consumerTag || newConsumerTag();
    const traits = session.traitsOf(queue);
    const isStream = traits.isStream || method.arguments.has(OFFSET_ARGUMENT);
    const parsed = isStream ? streamOptions(method, this.#channel.clock.wallNow()) : consumerOptions(method, traits);
    if (parsed instanceof AmqpError) return parsed;
    const refusal = this.#admitConsumer(tag, queue, method, traits);
    if (refusal !== undefined) return refusal;
    let consumer: ChannelConsumer | null = null;
    const { options, ignored } = parsed;
    const started = await session.consume(queue, {
      credit: 0,
      ...options,
      prefetch: noAck ? Infinity : this.#prefetch,
      exclusive,
      onDeliveries: (deliveries) => consumer && this.#deliver(consumer, deliveries),
      onRevoked: (receipts) => this.#onRevoked(receipts),
      onEnd: (error) => consumer && this.#onEnd(consumer, error),
    });
    if (started.kind === 'error') return amqpErrorOf(started);
    if (!isOpen()) return undefined;
    const resource = `a consumer of queue '${queue}' in vhost '${vhost}'`;
    for (const [option, effect] of ignored) node.ignoredOptions.report({ protocol: 'amqp', option, resource, effect });
    const given = shownFields(argumentsOf(method.arguments));
    const shown = { isExclusive: exclusive, arguments: given, lockMs: isStream ? 0 : (options.lockMs ?? null) };
    consumer = { tag, queue, noAck, traits: { ...traits, isStream }, handle: started.value, shown };
    this.#consumers.set(tag, consumer);
    if (!method.noWait) output.method(id, 'basic.consume-ok', { consumerTag: tag });
    this.updateCredit(consumer);
    return undefined;
  }

  async cancel({ consumerTag, noWait }: Fields<'basic.cancel'>): Promise<Outcome> {
    const { output, id, isOpen, memory } = this.#channel;
    const consumer = this.#consumers.get(consumerTag);
    if (this.#consumers.delete(consumerTag)) memory.remove(CONSUMER_BYTES);
    await consumer?.handle.cancel();
    if (!noWait && isOpen()) output.method(id, 'basic.cancel-ok', { consumerTag });
    return undefined;
  }

  async get(queue: string, noAck: boolean): Promise<Outcome> {
    const { session, output, id, clock, isOpen, memory, turns, reader, connection } = this.#channel;
    if (connection.isGone) return undefined;
    if (!noAck && memory.isOverdrawn) return new AmqpError('PRECONDITION_FAILED', noSessionMemory('another delivery'));
    const traits = session.traitsOf(queue);
    const result = await turns.run(reader, GET_BYTES, () =>
      session.get(queue, { ...lockOptions(traits), isolates: !noAck }),
    );
    if (result.kind === 'error') return amqpErrorOf(result);
    if (!isOpen() || connection.isGone) return undefined;
    const fetched = result.value;
    if (fetched === null) {
      output.method(id, 'basic.get-empty', {});
      return undefined;
    }
    const { delivery, remaining: messageCount, settle, enlist } = fetched;
    const { exchange, routingKey, deaths } = readEnvelope(delivery.headers, queue);
    const deliveryTag = noAck
      ? this.#unacked.nextTag()
      : this.#unacked.add(delivery, { settle, enlist }, true, eventTime(clock).now(), traits.isQuorum);
    const redelivered = delivery.attempts > 1;
    output.method(id, 'basic.get-ok', { deliveryTag, redelivered, exchange, routingKey, messageCount });
    output.content(id, propertiesOf(delivery, deaths, traits), delivery.value ?? EMPTY);
    if (noAck) void settle(delivery, ACK);
    else memory.force(CONSUMER_BYTES);
    this.#count(1, delivery.value?.length ?? 0);
    return undefined;
  }

  /** AMQP has no response to an acknowledgement. If one fails, the message is delivered again. */
  settle(tag: number, multiple: boolean, settlement: Settlement, isTransactional: boolean): Outcome {
    const taken = this.#unacked.take(tag, multiple);
    if (taken === null) return new AmqpError('PRECONDITION_FAILED', `unknown delivery tag ${tag}`);
    if (taken.length > 0) this.#channel.connection.noteConsuming();
    if (settlement === ACK) this.#collect(taken);
    else if (!isTransactional) this.#settleAll(taken, settlement);
    else if (taken.length > 0) this.#uncommitted.push({ taken, settlement });
    return undefined;
  }

  /** Call it before any method that could observe them. */
  flushAcks(): void {
    if (this.#collected.length === 0) return;
    const collected = this.#collected;
    this.#collected = [];
    this.#settleAll(collected, this.#isCollectTimerSet ? COLLECTED_ACK : ACK);
  }

  uncommitted(): RoutedTransaction['settlements'] {
    return this.#uncommitted.flatMap(({ taken, settlement }) =>
      taken.map((held) => ({ consumer: held.holder, receipt: held, settlement: settlementOf(held, settlement) })),
    );
  }

  onCommitted(): void {
    this.#forget(this.#uncommitted.splice(0).flatMap(({ taken }) => taken));
  }

  rollback(): void {
    this.#unacked.restore(this.#uncommitted.flatMap(({ taken }) => taken));
    this.#uncommitted = [];
  }

  /** Stops deliveries for good, ahead of closing the session. */
  stop(): void {
    this.flushAcks();
    for (const { handle } of this.#consumers.values()) handle.setCredit(0);
    this.#consumers.clear();
  }

  /** @param added a consumer that has no credit yet. The others keep theirs, unless a limit has begun or ended. */
  updateCredit(added?: ChannelConsumer): void {
    if (this.#consumers.size === 0) return;
    const { connection, admission, memory } = this.#channel;
    const unshared = !connection.hasHungUp && admission.mayDeliver() ? Infinity : 0;
    const shared = memory.isOverdrawn ? 0 : Math.min(unshared, Math.max(0, this.#sharedPrefetch - this.#outstanding));
    const isLimited = connection.isCongested || shared !== Infinity;
    if (!isLimited && !this.#isLimited && added === undefined) return;
    const affected = added !== undefined && isLimited === this.#isLimited ? [added] : this.#consumers.values();
    this.#isLimited = isLimited;
    for (const { handle, noAck } of affected) handle.setCredit(noAck ? unshared : shared, connection.congestion);
  }

  /** Charges the consumer unless it is refused. */
  #admitConsumer(tag: string, queue: string, method: Fields<'basic.consume'>, { isStream }: QueueTraits): Outcome {
    if (this.#consumers.has(tag)) return new AmqpError('NOT_ALLOWED', `attempt to reuse consumer tag '${tag}'`);
    if (this.#consumers.size >= CONSUMERS_MAX)
      return new AmqpError('NOT_ALLOWED', `reached maximum (${CONSUMERS_MAX}) of consumers per channel`);
    if (queue === DIRECT_REPLY && !method.noAck)
      return new AmqpError('PRECONDITION_FAILED', 'reply consumer cannot acknowledge');
    const prefetch = Math.min(this.#prefetch, this.#sharedPrefetch);
    const unpaced = isStream
      ? refuseUnpaced(method.noAck, prefetch, `queue '${queue}' in vhost '${this.#channel.vhost}'`)
      : undefined;
    if (unpaced !== undefined) return unpaced;
    return this.#channel.memory.add(CONSUMER_BYTES)
      ? undefined
      : new AmqpError('PRECONDITION_FAILED', noSessionMemory('another consumer'));
  }

  #deliver({ tag: consumerTag, queue, noAck, traits, handle }: ChannelConsumer, deliveries: readonly Delivery[]): void {
    const { output, id, clock, isOpen, memory, connection } = this.#channel;
    // They return to their queue when the session closes.
    if (!isOpen() || connection.hasHungUp) return;
    const now = eventTime(clock).now();
    let bytes = 0;
    let copied = 0;
    for (const { value } of deliveries) {
      const length = value?.length ?? 0;
      bytes += length;
      copied += DELIVERY_OVERHEAD + (length > COPY_BYTES_MAX ? 0 : length);
    }
    output.writer.reserve(copied);
    for (const delivery of deliveries) {
      const { exchange, routingKey, deaths } = readEnvelope(delivery.headers, queue);
      const deliveryTag = noAck
        ? this.#unacked.nextTag()
        : this.#unacked.add(delivery, handle, false, now, traits.isQuorum);
      const redelivered = delivery.attempts > 1;
      output.method(id, 'basic.deliver', { consumerTag, deliveryTag, redelivered, exchange, routingKey });
      output.content(id, propertiesOf(delivery, deaths, traits), delivery.value ?? EMPTY);
      if (noAck) void handle.settle(delivery, ACK);
    }
    if (!noAck) {
      this.#outstanding += deliveries.length;
      memory.force(deliveries.length * UNACKNOWLEDGED_BYTES);
    }
    this.#count(deliveries.length, bytes);
  }

  #count(messages: number, bytes: number): void {
    const { connection, admission, output } = this.#channel;
    connection.countDelivered(messages);
    admission.chargeDelivery(bytes);
    if (bytes >= FLUSH_BYTES) output.flush();
    this.updateCredit();
  }

  /** Most clients ack each message alone. Refilling their prefetch one by one would cost a replication round per message. */
  #collect(taken: readonly Held[]): void {
    for (const held of taken) this.#collected.push(held);
    const left = this.#outstanding - this.#collected.length;
    if (left <= COLLECT_ABOVE * this.#consumers.size || left < 3 * this.#collected.length) return this.flushAcks();
    if (this.#isCollectTimerSet) return;
    this.#isCollectTimerSet = true;
    this.#channel.clock.setTimer(COLLECT_MS, () => {
      this.flushAcks();
      this.#isCollectTimerSet = false;
    });
  }

  #settleAll(taken: readonly Held[], settlement: Settlement): void {
    for (const held of taken) void held.holder.settle(held, settlementOf(held, settlement));
    this.#forget(taken);
  }

  #forget(taken: readonly Held[]): void {
    let bytes = 0;
    for (const held of taken) {
      if (!held.isFetched) this.#outstanding -= 1;
      // Each `basic.get` has a consumer of its own.
      bytes += held.isFetched ? CONSUMER_BYTES : UNACKNOWLEDGED_BYTES;
    }
    this.#channel.memory.remove(bytes);
    if (this.#isLimited) this.updateCredit();
  }

  /** An expired lock is RabbitMQ's consumer timeout. A lock that was lost in a failover ends early, and only causes a redelivery. */
  #onRevoked(receipts: readonly SourcedReceipt[]): void {
    const { clock, id, fail } = this.#channel;
    const now = clock.now();
    const revoked = new Set(receipts.map(keyOf));
    const expired = this.#unacked.find(
      (held) => now - held.deliveredAt >= held.lockMs * 0.9 && revoked.has(keyOf(held)),
    );
    if (expired === undefined) return;
    // Closing the channel would count as a failure of its other messages.
    this.stop();
    this.rollback();
    const others = this.#unacked.take(0, true)?.filter((held) => held.isQuorum && !revoked.has(keyOf(held)));
    this.#settleAll(others ?? [], REQUEUE);
    const text = `delivery acknowledgement on channel ${id} timed out. Timeout value used: ${expired.lockMs} ms`;
    fail(new AmqpError('PRECONDITION_FAILED', text), null);
  }

  #onEnd(consumer: ChannelConsumer, error: RoutingError): void {
    const { output, id, traits, isOpen, fail, memory } = this.#channel;
    if (this.#consumers.get(consumer.tag) !== consumer || !isOpen()) return;
    this.#consumers.delete(consumer.tag);
    memory.remove(CONSUMER_BYTES);
    if (error.code === 'denied' || error.code === 'full') fail(amqpErrorOf(error), null);
    else if (traits.acceptsCancel) output.method(id, 'basic.cancel', { consumerTag: consumer.tag, noWait: true });
  }
}
