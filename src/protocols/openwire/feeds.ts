/** Finds or creates the queues that a consumer reads: one for each part of its destination, and each queue that a wildcard matches. */
import { DEFAULT_VHOST } from '../../cluster/metadata/routing/index.ts';
import { consumeOptions, durableQueueName, isDurableQueue, isQueueWildcard } from '../../queue/activemq/index.ts';
import type { RoutedQueueInfo, RoutingResult } from '../../queue/routing/index.ts';
import type { Delivery, SourcedReceipt } from '../../queue/service/index.ts';
import { CONSUMER_BYTES, noSessionMemory } from '../../server/index.ts';
import type { CommandOf, Destination } from './codec/index.ts';
import type { SessionContext } from './context.ts';
import { describe, isSendable, isTopic, keyOf, matchesWildcard } from './destination.ts';
import { DONE, refusal } from './outcome.ts';
import type { Outcome, Refusal } from './outcome.ts';
import type { Feed } from './unacknowledged.ts';

export interface FeedListener {
  /** It has no credit yet. */
  onOpened(feed: Feed): void;
  onDeliveries(feed: Feed, deliveries: readonly Delivery[]): void;
  onRevoked(feed: Feed, receipts: readonly SourcedReceipt[]): void;
}

export class Feeds {
  readonly open = new Set<Feed>();
  readonly #context: SessionContext;
  readonly #info: CommandOf<'ConsumerInfo'>;
  readonly #listener: FeedListener;
  readonly #unlisten: (() => void)[] = [];
  /** The ids of the queues that are open or opening. */
  readonly #queueIds = new Set<string>();
  readonly #privateQueues: string[] = [];
  /** Of one feed. A compiled selector takes many times the memory of its text. */
  readonly #bytes: number;
  #isClosed = false;

  constructor(context: SessionContext, info: CommandOf<'ConsumerInfo'>, listener: FeedListener) {
    this.#context = context;
    this.#info = info;
    this.#listener = listener;
    this.#bytes = CONSUMER_BYTES + 64 * (info.selector?.length ?? 0);
  }

  async add(part: Destination): Promise<Outcome> {
    if (this.#isClosed) return DONE;
    if (isQueueWildcard(part)) return this.#addWildcard(part.name);
    const queue = await this.#queueOf(part);
    return queue.kind === 'error' ? queue : this.#consume(part, queue.value, false);
  }

  /** Stops deliveries at once. What was delivered can still be settled. A queue that cannot be deleted ends with the connection. */
  close(): Promise<unknown> {
    const { session, memory } = this.#context;
    this.#isClosed = true;
    for (const unlisten of this.#unlisten) unlisten();
    const cancelled = [...this.open].map(({ consumer }) => consumer.cancel());
    memory.remove(this.open.size * this.#bytes);
    this.open.clear();
    return Promise.all([...cancelled, ...this.#privateQueues.map((queue) => session.deleteQueue(queue))]);
  }

  async #queueOf(part: Destination): Promise<RoutingResult<string>> {
    const { queues, client } = this.#context;
    const { subscriptionName, selector, pendingLimit: backlogMax } = this.#info;
    if (subscriptionName !== null)
      return queues.durable(durableQueueName(client.clientId, subscriptionName), keyOf(part), selector);
    const created = await queues.queueOf(part, { selector, backlogMax });
    if (created.kind === 'ok' && isTopic(part)) this.#privateQueues.push(created.value);
    return created;
  }

  async #addWildcard(pattern: string): Promise<Outcome> {
    const { routing, watch } = this.#context;
    const onCreated = (name: string): void =>
      void this.#addMatch(pattern, routing.queue(DEFAULT_VHOST, name)).then(
        (outcome) => outcome.kind === 'error' && this.#fail(outcome),
      );
    this.#unlisten.push(watch.listen({ onCreated }));
    for (const queue of await routing.listQueues(DEFAULT_VHOST)) {
      const outcome = await this.#addMatch(pattern, queue);
      if (outcome.kind === 'error') return outcome;
    }
    return DONE;
  }

  /** Leaves out what is no queue to a JMS client, and what it may not read. */
  async #addMatch(pattern: string, queue: RoutedQueueInfo | undefined): Promise<Outcome> {
    if (queue === undefined || queue.exclusive || !matchesWildcard(pattern, queue.name)) return DONE;
    const { name } = queue;
    const destination = { kind: 'queue', name } as const;
    if (isDurableQueue(name) || this.#context.session.traitsOf(name).isStream || !isSendable(destination)) return DONE;
    const outcome = await this.#consume(destination, name, true);
    return outcome.kind === 'error' && (outcome.code === 'not-found' || outcome.code === 'denied') ? DONE : outcome;
  }

  async #consume(destination: Destination, queue: string, isMatch: boolean): Promise<Outcome> {
    const { session, memory, node, queues } = this.#context;
    const { selector, priority, exclusive, subscriptionName } = this.#info;
    const queueId =
      node.image().topicsByName.get(queues.topicOf(queue))?.id ?? node.security.crypto.randomBytes(12).toString('hex');
    if (this.#queueIds.has(queueId) || this.#isClosed) return DONE;
    if (!memory.add(this.#bytes)) return refusal('full', noSessionMemory('another consumer'));
    this.#queueIds.add(queueId);
    const forget = (): void => {
      if (this.#queueIds.delete(queueId)) memory.remove(this.#bytes);
    };
    const started = await session.consume(queue, {
      prefetch: 1,
      credit: 0,
      priority,
      exclusive: subscriptionName !== null,
      singleActive: exclusive ? 'exclusive' : undefined,
      ...consumeOptions(destination, queue, selector),
      onDeliveries: (deliveries) => this.#listener.onDeliveries(feed, deliveries),
      onRevoked: (receipts) => this.#listener.onRevoked(feed, receipts),
      onEnd: (error) => {
        if (!isMatch || error.code !== 'not-found') return this.#fail(error);
        for (const each of this.open) if (each.queueId === queueId && this.open.delete(each)) forget();
      },
    });
    if (started.kind === 'error' || this.#isClosed) {
      forget();
      if (started.kind === 'ok') await started.value.cancel();
      return started;
    }
    const feed: Feed = { destination, queue, queueId, consumer: started.value, seen: 0 };
    this.open.add(feed);
    this.#listener.onOpened(feed);
    return DONE;
  }

  #fail({ message }: Refusal): void {
    if (!this.#isClosed)
      this.#context.connection.fail(`the consumer of ${describe(this.#info.destination)} has ended: ${message}`);
  }
}
