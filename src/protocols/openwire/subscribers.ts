/** The consumers and browsers of a connection, by id. Unsupported options are refused here, by name. */
import type { Congestion } from '../../queue/service/index.ts';
import { compileSqlFilter, FILTER_LIMITS } from '../../message/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import { filterText, isQueueWildcard } from '../../queue/activemq/index.ts';
import { noSessionMemory } from '../../server/index.ts';
import { Advisories, isAdvisory, isTemporaryAdvisory } from './advisories.ts';
import { Browser } from './browser.ts';
import type { CommandOf, ConsumerId, Destination } from './codec/index.ts';
import { Consumer } from './consumer.ts';
import type { SessionContext } from './context.ts';
import { describe, isTopic, partsOf } from './destination.ts';
import { DONE, quoted, refusal, unsupported } from './outcome.ts';
import type { Outcome, Refusal } from './outcome.ts';
import { Redeliveries } from './redeliveries.ts';
import type { Subscriber, SubscriberContext } from './subscriber.ts';

const SUBSCRIBERS_MAX = 1000;
const MEMORY_RETRY_MS = 1000;

const keyOf = ({ session, value }: ConsumerId): string => `${session}:${value}`;

function refuseOptions(info: CommandOf<'ConsumerInfo'>, parts: readonly Destination[]): Refusal | null {
  const isOne = (kind: Destination['kind']): boolean => parts.length === 1 && parts[0]?.kind === kind;
  const name = describe(info.destination);
  if (info.networkSubscription) return unsupported('a network of brokers');
  if (info.retroactive && parts.some(isTopic)) return unsupported('a retroactive consumer');
  if (parts.some(isAdvisory) && !parts.every(isTemporaryAdvisory)) return unsupported(`the advisory topic ${name}`);
  if (info.subscriptionName !== null && !isOne('topic'))
    return unsupported(`a durable subscription to ${name}, which is not one topic,`);
  if (info.browser && (!isOne('queue') || parts.some(isQueueWildcard)))
    return unsupported(`browsing ${name}, which is not one replicated queue,`);
  return /^\s*(XPATH|XQUERY)\s+'/i.test(info.selector ?? '')
    ? refusal('selector', 'XPATH and XQUERY are not supported')
    : null;
}

export class Subscribers {
  readonly #context: SubscriberContext;
  readonly #byId = new Map<string, { readonly subscriber: Subscriber; readonly bytes: number }>();
  readonly #advisories = new Set<Advisories>();
  readonly #mayDeliver: () => boolean;
  #isFlowing = true;
  #congestion: Congestion = 'none';
  #awaitsMemory = false;

  constructor(context: SessionContext) {
    // Above those of the client's earlier connections, which it may still name.
    let sequence = Math.floor(context.clock.wallNow()) * 1000;
    this.#mayDeliver = () => context.mayDeliver() && !context.memory.isOverdrawn;
    this.#context = {
      ...context,
      mayDeliver: () => this.#isFlowing,
      nextSequence: () => (sequence += 1),
      announce: (replyTo) => this.#advisories.forEach((each) => each.announce(replyTo)),
      redeliveries: new Redeliveries(),
      onMemory: () => this.onFlow(),
    };
  }

  get(id: ConsumerId): Subscriber | undefined {
    return this.#byId.get(keyOf(id))?.subscriber;
  }

  /** Of one JMS session, or of all. */
  list(session?: number): Subscriber[] {
    return [...this.#byId.values()]
      .map(({ subscriber }) => subscriber)
      .filter(({ id }) => id.session === (session ?? id.session));
  }

  onFlow(): void {
    if (this.#context.memory.isOverdrawn && !this.#awaitsMemory) void this.#awaitMemory();
    const isFlowing = this.#mayDeliver();
    const { congestion } = this.#context.connection;
    if (isFlowing === this.#isFlowing && congestion === this.#congestion) return;
    this.#congestion = congestion;
    this.#isFlowing = isFlowing;
    for (const subscriber of this.list()) subscriber.onFlow?.();
  }

  async add(info: CommandOf<'ConsumerInfo'>): Promise<Outcome> {
    const { consumerId, selector, destination } = info;
    // The `failover:` transport can both restore a consumer and repeat its request.
    if (this.#byId.has(keyOf(consumerId))) return DONE;
    if (this.#byId.size >= SUBSCRIBERS_MAX)
      return refusal('full', `a connection can have at most ${SUBSCRIBERS_MAX} consumers`);
    const subscriber = this.#create({ ...info, clientId: null, selector: filterText(selector) });
    if ('kind' in subscriber) return subscriber;
    const bytes = 1024 + 4 * destination.name.length + (info.browser ? 64 : 2) * (selector?.length ?? 0);
    if (!this.#context.memory.add(bytes)) return refusal('full', noSessionMemory('another consumer'));
    this.#byId.set(keyOf(consumerId), { subscriber, bytes });
    if (subscriber instanceof Advisories) this.#advisories.add(subscriber);
    this.onFlow();
    const outcome = await subscriber.open();
    if (outcome.kind === 'error') await this.remove(consumerId, -1);
    return outcome;
  }

  async remove(id: ConsumerId, lastDelivered: number, hasReportedAll = false): Promise<Outcome> {
    const entry = this.#byId.get(keyOf(id));
    if (entry === undefined) return DONE;
    this.#byId.delete(keyOf(id));
    if (entry.subscriber instanceof Advisories) this.#advisories.delete(entry.subscriber);
    this.#context.memory.remove(entry.bytes);
    await entry.subscriber.close(lastDelivered, hasReportedAll);
    this.onFlow();
    return DONE;
  }

  /** A client that acknowledges in batches frees nothing until it gets more messages, but other connections may. */
  async #awaitMemory(): Promise<void> {
    const { clock, memory, connection } = this.#context;
    this.#awaitsMemory = true;
    await sleep(clock, MEMORY_RETRY_MS);
    if (connection.isClosed) return;
    this.#awaitsMemory = false;
    memory.remove(0);
    this.onFlow();
  }

  #create(info: CommandOf<'ConsumerInfo'>): Subscriber | Refusal {
    const context = this.#context;
    const parts = partsOf(info.destination);
    if ('kind' in parts) return parts;
    const refused = refuseOptions(info, parts);
    if (refused !== null) return refused;
    if (info.subscriptionName !== null && this.list().some((each) => each.subscriptionName === info.subscriptionName))
      return refusal('conflict', `the durable subscription ${quoted(info.subscriptionName)} is in use`);
    const bytesMax = info.subscriptionName === null ? FILTER_LIMITS.selectorBytes : FILTER_LIMITS.bytes;
    const filter = compileSqlFilter(info.selector ?? '', bytesMax);
    if (filter.kind === 'invalid') return refusal('selector', `invalid selector: ${filter.reason}`);
    if (parts.some(isAdvisory))
      return info.selector === null
        ? new Advisories(context, info.consumerId, parts)
        : unsupported('a selector on an advisory topic');
    if (info.browser) return new Browser(context, info, parts[0] ?? info.destination, filter);
    return new Consumer(context, info, parts);
  }
}
