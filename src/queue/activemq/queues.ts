/** Creates queues and topic subscriptions on first use, with ActiveMQ's behaviour as their policy. A queue that exists keeps its own. */
import { queueMode, topicConfig } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { DEAD_LETTER_QUEUE, JMS_DIALECT } from '../../message/index.ts';
import type { Security } from '../../security/index.ts';
import { topicOfQueue } from '../routing/index.ts';
import type {
  BindingDeclaration,
  CommitResult,
  QueueDeclaration,
  RoutedMessage,
  RoutedTransaction,
  RoutingResult,
  Session,
} from '../routing/index.ts';
import { following, ok, withOwnBytes } from '../service/index.ts';
import { exchangeOf, keyOf } from './destinations.ts';
import type { Destination } from './destinations.ts';
import { bindingKey, TOPIC_EXCHANGE, virtualTopicOf } from './names.ts';
import { QueueSends } from './queue-sends.ts';
import type { SendResult } from './queue-sends.ts';

const FILTER = 'x-filter-sql';
/** A slow topic subscriber loses its oldest messages, as in ActiveMQ's default configuration. It must not stop the publishers. */
const BACKLOG_LIMITS = { 'x-max-length': 20_000, 'x-max-length-bytes': 8 << 20, 'x-overflow': 'drop-head' };

/** Auto-delete needs a first consumer, and that one may be refused or lost. */
const NEVER_USED = { 'x-expires': 60_000 };

interface Host {
  readonly security: Pick<Security, 'crypto'>;
  image(): MetadataImage;
}

interface SubscriptionOptions {
  readonly selector: string | null;
  /** Waiting messages; 0: the default. */
  readonly backlogMax: number;
  /** A slow subscriber of a topic gets a backlog on disk, and an error beyond that, instead of losing messages. */
  readonly isLossless?: boolean;
}

type QueueName = Promise<RoutingResult<string>>;

const withoutDialect = (selector: unknown): string | null =>
  typeof selector === 'string' ? selector.replace(JMS_DIALECT, '') : null;

export function topicBinding(queue: string, pattern: string, selector: string | null = null): BindingDeclaration {
  return {
    source: TOPIC_EXCHANGE,
    destinationType: 'queue',
    destination: queue,
    routingKey: bindingKey(pattern),
    arguments: selector === null ? {} : { [FILTER]: selector },
  };
}

export class ActiveMqQueues {
  readonly #node: Host;
  readonly #session: Session;
  readonly #vhost: string;
  /** By queue, while any is in progress. */
  readonly #sends = new Map<string, QueueSends>();

  constructor(node: Host, session: Session, vhost: string) {
    this.#node = node;
    this.#session = session;
    this.#vhost = vhost;
  }

  topicOf(queue: string): string {
    return topicOfQueue(this.#node.security.crypto, this.#vhost, queue);
  }

  replicated(
    name: string,
    configs: Readonly<Record<string, string>> = {},
    autoDelete = false,
  ): Promise<RoutingResult<unknown>> {
    return this.#session.declareQueue(this.#declaration(name, configs, autoDelete));
  }

  #declaration(name: string, configs: Readonly<Record<string, string>>, autoDelete: boolean): QueueDeclaration {
    const deadLetters =
      name === DEAD_LETTER_QUEUE || this.#vhost !== '/'
        ? { 'queue.dead.letter': 'bury' }
        : { 'queue.dead.letter': 'topic', 'queue.dead.letter.topic': DEAD_LETTER_QUEUE };
    return {
      name,
      ifMissing: true,
      autoDelete,
      ...(autoDelete && { arguments: NEVER_USED }),
      configs: {
        ...deadLetters,
        'queue.delivery.limit': '-1',
        'queue.order': 'group',
        'queue.overflow': 'reject',
        ...configs,
      },
    };
  }

  /** Publishes to the queue, and by default creates it if it is missing. */
  send(name: string, given: RoutedMessage, mayCreate = true): Promise<SendResult> {
    const message = withOwnBytes(given);
    // A queue that is deleted during a hold is created again too.
    const unconfirmed =
      message.unconfirmed &&
      following(message.unconfirmed, (held) =>
        held.kind === 'ok' && held.value === 'unroutable' ? this.send(name, message, mayCreate) : held,
      );
    const sent = unconfirmed === undefined ? message : { ...message, unconfirmed };
    return (this.#sends.get(name) ?? this.#startSends(name)).send(sent, mayCreate);
  }

  /** Whether a send would now wait for the queue's creation. The publish buffer does not count it meanwhile, so read nothing behind it. */
  holdsSends(name: string): boolean {
    return this.#isMissing(name) || this.#sends.get(name)?.isHolding === true;
  }

  #isMissing(name: string, topic = this.topicOf(name)): boolean {
    const { topicsByName, routing } = this.#node.image();
    const exists = topicsByName.has(topic) || routing.queues.has(topic);
    // Names such as a direct reply address are not in the image, and no send can create them.
    return !(exists || name.startsWith('amq.'));
  }

  #startSends(name: string): QueueSends {
    const topic = this.topicOf(name);
    const sends = new QueueSends({
      session: this.#session,
      topicId: () => this.#node.image().topicsByName.get(topic)?.id,
      isMissing: () => this.#isMissing(name, topic),
      create: () => this.replicated(name),
      onEmpty: () => void this.#sends.delete(name),
    });
    this.#sends.set(name, sends);
    return sends;
  }

  /**
   * Creates the queues that the transaction's sends lack. They stay if the commit fails.
   * @param sent the destination of each send
   */
  async commit(
    transaction: RoutedTransaction,
    sent: readonly { readonly destination: { readonly kind: string; readonly name: string } }[],
  ): Promise<CommitResult<unknown>> {
    // The session orders a commit behind its publishes, but does not know of the sends that are held.
    const earlier = sent.flatMap(({ destination }) => this.#sends.get(destination.name)?.latest ?? []);
    if (earlier.length > 0) await Promise.all(new Set(earlier));
    const result = await this.#session.commit(transaction);
    if (result.kind === 'ok' || result.unroutable === undefined) return result;
    const missing = result.unroutable.flatMap((index) => sent[index]?.destination ?? []);
    if (missing.some(({ kind }) => kind !== 'queue')) return result;
    for (const name of new Set(missing.map((each) => each.name))) {
      const created = await this.replicated(name);
      if (created.kind === 'error') return { ...created, outcome: 'aborted' };
    }
    return this.#session.commit(transaction);
  }

  /** Whether the queue exists and does not keep message groups in order. */
  ignoresGroups(queue: string): boolean {
    const image = this.#node.image();
    const topic = image.topicsByName.get(this.topicOf(queue));
    return topic !== undefined && queueMode(topic) === 'queue' && topicConfig(image, topic, 'queue.order') === 'none';
  }

  async bind(binding: BindingDeclaration): QueueName {
    const result = await this.#session.bind(binding);
    return result.kind === 'error' ? result : ok(binding.destination);
  }

  /** Does nothing unless the queue's name says that a virtual topic feeds it. */
  async bindVirtualTopic(queue: string): QueueName {
    const topic = virtualTopicOf(queue);
    return topic === null ? ok(queue) : this.bind(topicBinding(queue, topic));
  }

  /** What a consumer reads unless it has a named subscription. For a topic that is a new queue, which the caller must delete. */
  async queueOf(destination: Destination, options: SubscriptionOptions): QueueName {
    const key = keyOf(destination);
    if (destination.kind === 'temp-queue') return ok(key);
    if (destination.kind === 'queue') {
      const created = await this.replicated(key);
      return created.kind === 'error' ? created : this.bindVirtualTopic(key);
    }
    const owned = destination.kind === 'temp-topic' ? await this.#session.checkQueue(key) : null;
    return owned?.kind === 'error' ? owned : this.subscription(key, options, exchangeOf(destination));
  }

  /** The topic or pattern of a named subscription. Null if there is no such subscription. */
  patternOf(queue: string): string | null {
    return this.#topicBindings(queue)[0]?.routingKey.replace(/(^|\.)#$/, '$1>') ?? null;
  }

  /** The selector of a named subscription, as a client writes it. Null if it has none. */
  selectorOf(queue: string): string | null {
    return withoutDialect(this.#topicBindings(queue)[0]?.arguments[FILTER]);
  }

  #topicBindings(queue: string): Pick<Required<BindingDeclaration>, 'routingKey' | 'arguments'>[] {
    const bindings = this.#node.image().routing.byDestination.get(this.topicOf(queue))?.values() ?? [];
    return [...bindings].filter(({ source }) => source === TOPIC_EXCHANGE);
  }

  /** The temporary queue of a subscription that is not durable. That of a temporary topic has only the limit that its client sets. */
  async subscription(
    pattern: string,
    { selector, backlogMax, isLossless = false }: SubscriptionOptions,
    source = TOPIC_EXCHANGE,
  ): QueueName {
    const isLossy = source === TOPIC_EXCHANGE && !isLossless;
    const lengthMax = isLossy ? Math.min(backlogMax, BACKLOG_LIMITS['x-max-length']) : backlogMax;
    const created = await this.#session.declareQueue({
      name: '',
      isLossy,
      durable: false,
      exclusive: true,
      arguments: { ...(isLossy && BACKLOG_LIMITS), ...(lengthMax > 0 && { 'x-max-length': lengthMax }) },
      ...(selector !== null && { selector }),
    });
    if (created.kind === 'error') return created;
    const bound = await this.bind({ ...topicBinding(created.value.name, pattern), source });
    // If this fails too, the queue ends with its connection.
    if (bound.kind === 'error') void this.#session.deleteQueue(created.value.name);
    return bound;
  }

  /**
   * As in JMS, subscribing with another topic or selector discards the old subscription.
   * @param autoDelete it is a shared subscription that ends with its last consumer
   */
  async durable(name: string, pattern: string, selector: string | null, autoDelete = false): QueueName {
    const binding = topicBinding(name, pattern, selector);
    // A refused subscription must neither discard the old one nor leave a queue behind.
    const denial = this.#session.checkSubscription(TOPIC_EXCHANGE, binding.routingKey);
    if (denial !== null) return denial;
    const existing = this.#topicBindings(name);
    const same = existing.find(
      (each) =>
        each.routingKey === binding.routingKey && withoutDialect(each.arguments[FILTER]) === withoutDialect(selector),
    );
    if (same === undefined && existing.length > 0) {
      const deleted =
        this.#session.checkReplacement(this.#declaration(name, {}, autoDelete)) ??
        (await this.#session.deleteQueue(name, { ifUnused: true }));
      if (deleted.kind === 'error') return deleted;
    }
    const created = await this.replicated(name, {}, autoDelete);
    return created.kind === 'error' ? created : this.bind({ ...binding, ...(same && { arguments: same.arguments }) });
  }
}
