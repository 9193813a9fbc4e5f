/** SUBSCRIBE and UNSUBSCRIBE, and the MESSAGE frames of a connection's subscriptions. */
import { readOrigin } from '../../message/index.ts';
import { bindingKey, readEnvelope, topicOfQueue } from '../../queue/routing/index.ts';
import type { ConsumeOptions } from '../../queue/routing/index.ts';
import { queueNameOfTopic } from '../../queue/service/index.ts';
import type { Congestion, Delivery } from '../../queue/service/index.ts';
import { CONSUMER_BYTES, noSessionMemory } from '../../server/index.ts';
import type { ChannelDetails, ConsumerInfo } from '../../server/index.ts';
import {
  exchangeOf,
  formatDestination,
  isRabbitMq,
  publishedDestination,
  TOPIC_EXCHANGE,
  virtualTopicOf,
} from './destination.ts';
import type { Destination } from './destination.ts';
import { memoryOfFrame, missingHeader, quoted, refusal } from './frame.ts';
import type { Frame, Header, ServerFrame } from './frame.ts';
import { addMessageHeaders, endsGroup, hasExpired } from './message-mapping.ts';
import type { SessionContext } from './session-context.ts';
import { DONE } from './step.ts';
import type { Outcome } from './step.ts';
import { deleteDurable, queueOf } from './subscription-queues.ts';
import { DURABLE_NAME, readSubscription } from './subscription-request.ts';
import { LINGERING_ACK, messageIdOf, RETURN } from './unacknowledged.ts';
import type { Subscription, Unacknowledged } from './unacknowledged.ts';

const SUBSCRIPTIONS_MAX = 1000;
/** ActiveMQ has no acknowledgement timeout. This is the longest lock, about 24 days. */
const LOCK_MS = 2 ** 31 - 1;

/** `destination`, and `original-destination` for a dead letter or a message from a virtual topic. */
function destinationHeaders({ destination, queue }: Subscription, { headers }: Delivery): Header[] {
  const { exchange, routingKey } = readEnvelope(headers, queue);
  if (isRabbitMq(destination)) return [['destination', publishedDestination(exchange, routingKey)]];
  const topic = exchange === TOPIC_EXCHANGE ? `/topic/${routingKey}` : null;
  const own: Header = ['destination', formatDestination(destination)];
  if (destination.kind === 'topic') return [topic === null ? own : ['destination', topic]];
  const origin = readOrigin(headers)?.topic;
  const original = topic ?? (origin === undefined ? null : `/queue/${queueNameOfTopic(origin) ?? origin}`);
  return original === null ? [own] : [own, ['original-destination', original]];
}

/** The exchange and the keys that a subscription reads, if any. */
function sourceOf(destination: Destination): Pick<ConsumeOptions, 'boundTo' | 'boundKey'> {
  const { kind, name } = destination;
  if (kind !== 'queue' && kind !== 'topic') return { boundTo: exchangeOf(destination) || undefined, boundKey: name };
  const topic = kind === 'topic' ? name : virtualTopicOf(name);
  return topic === null ? {} : { boundTo: TOPIC_EXCHANGE, boundKey: bindingKey(topic) };
}

export class Subscriptions {
  readonly #context: SessionContext;
  readonly #unacknowledged: Unacknowledged;
  readonly #byId = new Map<string, Subscription>();
  #isFlowing = true;
  #credit = Infinity;
  #congestion: Congestion = 'none';

  constructor(context: SessionContext, unacknowledged: Unacknowledged) {
    this.#context = context;
    this.#unacknowledged = unacknowledged;
  }

  list(): ConsumerInfo[] {
    const { node, vhost } = this.#context;
    return [...this.#byId.values()].map(({ id, destination, queue, prefetch, consumer }) => ({
      queue: destination.kind === 'queue' || isRabbitMq(destination) ? queue : formatDestination(destination),
      topic: topicOfQueue(node.security.crypto, vhost, queue),
      tag: id,
      prefetch,
      unacknowledged: consumer.unacknowledged,
    }));
  }

  details(): Pick<ChannelDetails, 'unacknowledged' | 'consumers'> {
    const { node, vhost } = this.#context;
    const all = [...this.#byId.values()];
    const consumers = all.map(({ id, queue, prefetch, ack, durableName, priority, consumer }) => ({
      queue,
      topic: topicOfQueue(node.security.crypto, vhost, queue),
      tag: id,
      prefetch,
      requiresAck: ack !== 'auto',
      isExclusive: durableName !== null,
      arguments: priority === 0 ? {} : { 'x-priority': priority },
      lockMs: LOCK_MS,
      holders: consumer.holders ?? [],
    }));
    return { unacknowledged: all.reduce((sum, { consumer }) => sum + consumer.unacknowledged, 0), consumers };
  }

  updateCredit(isFlowing = this.#isFlowing): void {
    this.#isFlowing = isFlowing;
    const credit = isFlowing && !this.#context.memory.isOverdrawn ? Infinity : 0;
    const { congestion } = this.#context.connection;
    if (credit === this.#credit && congestion === this.#congestion) return;
    this.#credit = credit;
    this.#congestion = congestion;
    for (const { consumer } of this.#byId.values()) consumer.setCredit(credit, congestion);
  }

  async subscribe(frame: Frame): Promise<Outcome> {
    const request = readSubscription(frame, this.#context.version);
    if ('kind' in request) return request;
    const { id, destination, prefetch, selector, durableName } = request;
    if (this.#byId.has(id)) return refusal(`id: the subscription ${quoted(id)} exists already`);
    if (this.#byId.size >= SUBSCRIPTIONS_MAX)
      return refusal(`a connection can have at most ${SUBSCRIPTIONS_MAX} subscriptions`);
    // A compiled selector takes many times the memory of its text.
    const memory = CONSUMER_BYTES + memoryOfFrame(frame) + 64 * (selector?.length ?? 0);
    if (!this.#context.memory.add(memory)) return refusal(noSessionMemory('another subscription'));
    const queue = await queueOf(this.#context, request);
    if (queue.kind === 'error') return queue;
    const consumer = await this.#context.session.consume(queue.value, {
      prefetch,
      priority: request.priority,
      credit: 0,
      lockMs: LOCK_MS,
      exclusive: durableName !== null,
      ...sourceOf(destination),
      // A topic's selector has been applied before its messages were queued.
      ...(selector !== null && destination.kind !== 'topic' && { selector }),
      onDeliveries: (deliveries) => this.#deliver(subscription, deliveries),
      onEnd: ({ message }) => this.#context.connection.fail(`the subscription ${quoted(id)} has ended: ${message}`),
    });
    if (consumer.kind === 'error') return consumer;
    const { isQuorum } = this.#context.session.traitsOf(queue.value);
    const state = { queue: queue.value, isQuorum, consumer: consumer.value, inTransactions: 0, isClosed: false };
    const subscription: Subscription = { ...request, ...state, memory, pending: new Set() };
    this.#byId.set(id, subscription);
    consumer.value.setCredit(this.#credit, this.#congestion);
    return DONE;
  }

  /** With the name of a durable subscription, that is deleted. */
  async unsubscribe(frame: Frame): Promise<Outcome> {
    const [id, destination] = [frame.headers.get('id'), frame.headers.get('destination')];
    const durableName = frame.headers.get(DURABLE_NAME);
    const matching = [...this.#byId.values()].filter(
      (each) =>
        each.durableName === durableName ||
        (id === undefined
          ? [each.id, formatDestination(each.destination)].includes(destination ?? '')
          : each.id === id),
    );
    if (matching.length === 0 && durableName === undefined) {
      const named = id ?? destination;
      return named === undefined ? missingHeader(frame, 'id') : refusal(`there is no subscription ${quoted(named)}`);
    }
    for (const subscription of matching) {
      const ended = await this.#end(subscription);
      if (ended.kind === 'error') return ended;
    }
    return durableName === undefined ? DONE : deleteDurable(this.#context, durableName);
  }

  /** What an open transaction has acknowledged stays held, so that it can still commit. */
  async #end(subscription: Subscription): Promise<Outcome> {
    const { id, consumer, destination, durableName, queue, pending } = subscription;
    this.#byId.delete(id);
    this.#context.memory.remove(subscription.memory);
    subscription.isClosed = true;
    const cancelled = consumer.cancel();
    const held = [...pending];
    pending.clear();
    // A message that cannot be released now is released when the connection closes.
    await Promise.all([cancelled, this.#unacknowledged.settle(held, RETURN)]);
    this.#context.creation.onUnsubscribed(destination);
    return destination.kind === 'topic' && durableName === null ? this.#context.session.deleteQueue(queue) : DONE;
  }

  #deliver(subscription: Subscription, deliveries: readonly Delivery[]): void {
    const { consumer, ack } = subscription;
    const now = this.#context.clock.wallNow();
    const live: Delivery[] = [];
    for (const delivery of deliveries) {
      if (hasExpired(delivery, now)) void consumer.settle(delivery, { kind: 'reject' });
      else live.push(delivery);
    }
    const acknowledge = (): void => {
      for (const delivery of live)
        void consumer.settle(delivery, { ...LINGERING_ACK, isUnawaited: true, endsGroup: endsGroup(delivery) });
    };
    const frames = live.map((delivery) => this.#frameOf(subscription, delivery));
    this.#context.deliver(frames, ack === 'auto' ? acknowledge : null);
  }

  #frameOf(subscription: Subscription, delivery: Delivery): ServerFrame {
    const { version } = this.#context;
    const needsAck = subscription.ack !== 'auto';
    const pending = needsAck ? this.#unacknowledged.add(subscription, delivery) : null;
    const id = pending?.id ?? messageIdOf(delivery);
    const headers = destinationHeaders(subscription, delivery);
    headers.push(['message-id', id]);
    if (subscription.hasId) headers.push(['subscription', subscription.id]);
    if (pending !== null && version === '1.2') headers.push(['ack', pending.ackId]);
    addMessageHeaders(headers, delivery, id, version);
    return { command: 'MESSAGE', headers, ...(delivery.value !== null && { body: delivery.value }) };
  }
}
