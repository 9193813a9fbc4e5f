/** A link that consumes a queue, a stream or a subscription. The link's credit is the consumer's, and there is no prefetch. */
import { DURATION_MAX_MS } from '../../../message/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import { endsGroup, EXPIRED, hasExpired, isTopic } from '../../../queue/activemq/index.ts';
import { DIRECT_REPLY, memoryOf } from '../../../queue/routing/index.ts';
import type { ConsumeOptions, RoutingError, Session } from '../../../queue/routing/index.ts';
import { CLOSED_BY_BROKER, CLOSED_BY_CLIENT } from '../../../queue/service/index.ts';
import type { Delivery, Settlement } from '../../../queue/service/index.ts';
import { UNACKNOWLEDGED_BYTES } from '../../../server/index.ts';
import type { ConsumerDetails, ConsumerInfo } from '../../../server/index.ts';
import { COPY_BYTES_MAX } from '../codec/frame-writer.ts';
import { ACK, REJECT, REQUEUE } from '../consuming.ts';
import { queueAddress } from './addresses.ts';
import { readSections } from './codec/sections.ts';
import { caught, Fault, numberOf } from './codec/values.ts';
import type { Fields } from './codec/values.ts';
import { faultOf, unsupported } from './faults.ts';
import { encodeDelivery } from './delivered-message.ts';
import type { Receiver } from './delivered-message.ts';
import { readFilters } from './filters.ts';
import type { Filters } from './filters.ts';
import type { Ending, Reply } from './link.ts';
import { OutgoingLink } from './outgoing-link.ts';
import { findFeed, refuseStreamFilters } from './sources.ts';
import type { Feed } from './sources.ts';
import type { Payload } from './transfers.ts';
import { UNSEEN, verdictOf } from './unsettled.ts';
import type { Holder } from './unsettled.ts';

const FILTERED: Settlement = { kind: 'ack', mayLinger: true, filtered: true };
const PRIORITY_MAX = 2 ** 31 - 1;
/** Estimate of a transfer frame and the sections around a body. */
const DELIVERY_OVERHEAD = 160;
/** So many bytes of deliveries are written at once, so that congestion can stop the next ones. */
const FLUSH_BYTES = 256 << 10;

interface Open extends Holder, Receiver {
  readonly filters: Filters;
  readonly options: Partial<ConsumeOptions>;
}

type LinkOptions = Pick<ConsumeOptions, 'priority' | 'lockMs'>;

const LINK_PROPERTIES = [
  ['rabbitmq:priority', 'priority', -PRIORITY_MAX, PRIORITY_MAX],
  ['rabbitmq:consumer-timeout', 'lockMs', 1, DURATION_MAX_MS],
] as const;

function linkOptions(properties: Fields | null): LinkOptions | Fault {
  let options: LinkOptions = {};
  for (const [name, option, least, most] of LINK_PROPERTIES) {
    const given = properties?.get(name) ?? null;
    if (given === null) continue;
    const value = numberOf(given) ?? NaN;
    if (!(Number.isInteger(value) && value >= least && value <= most))
      return new Fault('invalid-field', `${name} must be an integer from ${least} to ${most}`);
    options = { ...options, [option]: value };
  }
  return options;
}

export class ConsumerLink extends OutgoingLink<Delivery> {
  #feed: Feed | null = null;
  #open: Open | null = null;
  /** A routing session has one direct reply address, so such a link has a session of its own. */
  #replySession: Session | null = null;
  /** Of `waiting`. */
  #chargedBytes = 0;
  /** Counts the deliveries that were settled instead of sent. */
  #skipped = 0;
  #now = 0;

  info(): (ConsumerInfo & ConsumerDetails) | null {
    if (this.#open === null) return null;
    const { queue, consumer, options } = this.#open;
    return {
      queue,
      topic: this.context.queues.topicOf(queue),
      tag: this.attach.name.slice(0, 255),
      prefetch: null,
      unacknowledged: consumer.unacknowledged,
      requiresAck: !this.isSettled,
      isExclusive: options.exclusive === true,
      arguments: options.priority === undefined ? {} : { 'x-priority': options.priority },
      lockMs: options.stream === undefined ? (options.lockMs ?? null) : 0,
      holders: consumer.holders ?? [],
    };
  }

  override pump(): void {
    super.pump();
    // A stream cannot take them back, so there they wait for more credit.
    if (this.credit === 0 && this.waiting.length > 0 && this.#open?.traits.isStream === false)
      for (const delivery of this.waiting.splice(0)) void this.#open.consumer.settle(delivery, UNSEEN);
    this.#chargeWaiting();
  }

  protected async open(): Promise<Reply | Fault> {
    const { context, attach } = this;
    const filters = readFilters(
      attach.source?.kind === 'source' ? attach.source.filter : null,
      context.clock.wallNow(),
    );
    if (filters instanceof Fault) return filters;
    // Before anything is created or replaced.
    const own = linkOptions(attach.properties);
    if (own instanceof Fault) return own;
    const feed = await findFeed(context, attach, filters);
    if (feed instanceof Fault) return feed;
    this.#feed = feed;
    const fault = await this.#consume(feed, filters, own);
    if (fault !== null) return fault;
    const { noLocal, node, connection, containerId } = context;
    if (filters.noLocal) noLocal.onSubscribed(node.security.crypto, connection.login.caller.principal, containerId);
    const replyAddress = this.#replySession?.replyAddress ?? null;
    return {
      source: replyAddress === null ? feed.source : { ...feed.source, address: queueAddress(replyAddress) },
      maxMessageSize: attach.maxMessageSize,
      offeredCapabilities: attach.desiredCapabilities?.filter((each) => each === 'SHARED-SUBS'),
    };
  }

  protected encode(delivery: Delivery): Payload {
    return encodeDelivery(this.context.output.scratch, delivery, this.#open as Open, this.#now);
  }

  protected onSent(delivery: Delivery, deliveryId: number): void {
    const holder = this.#open as Open;
    const { source, partition, offset, token } = delivery;
    const isLast = holder.destination !== null && endsGroup(delivery);
    if (this.isSettled) void holder.consumer.settle(delivery, isLast ? { kind: 'ack', endsGroup: true } : ACK);
    else this.context.unsettled.add({ source, partition, offset, token, deliveryId, holder, endsGroup: isLast });
  }

  protected override onBatch(count: number, bytes: number): void {
    const { connection, admission, memory, output } = this.context;
    if (!this.isSettled) memory.force(count * UNACKNOWLEDGED_BYTES);
    connection.countDelivered(count);
    admission.chargeDelivery(bytes);
    if (bytes >= FLUSH_BYTES) output.flush();
  }

  protected demand(count: number): void {
    const { connection, admission, memory } = this.context;
    const mayDeliver = !connection.hasHungUp && !memory.isOverdrawn && admission.mayDeliver();
    this.#open?.consumer.setCredit(mayDeliver ? count : 0, connection.congestion);
  }

  /** It sees what the session has sent and released before. */
  protected async drainSource(): Promise<boolean> {
    const { session, clock } = this.context;
    const skipped = this.#skipped;
    await session.flush();
    await (this.#open?.consumer.drain?.() ?? sleep(clock, 1));
    return skipped === this.#skipped;
  }

  protected async release(ending: Ending): Promise<Fault | null> {
    const unsent = this.stopSending();
    this.#chargeWaiting();
    const wasRefused = this.#open === null;
    if (this.#open !== null) await this.#close(this.#open, unsent, ending);
    await this.#replySession?.close();
    const feed = this.#feed;
    if (feed === null) return null;
    const endsSubscription = wasRefused ? feed.isNew === true : feed.endsWith === 'close' && ending === 'closed';
    if (feed.endsWith !== 'link' && !endsSubscription) return null;
    const deleted = await this.context.session.deleteQueue(feed.queue, { ifUnused: endsSubscription });
    if (deleted.kind === 'ok') return null;
    return deleted.code === 'conflict' ? new Fault('resource-locked', deleted.message) : faultOf(deleted);
  }

  #optionsOf(
    { queue, options, destination }: Feed,
    filters: Filters,
    own: LinkOptions,
  ): Partial<ConsumeOptions> | Fault {
    const { session, reportIgnored } = this.context;
    const { isStream, isTemporary } = session.traitsOf(queue);
    const ignore = (option: string, effect: string): void =>
      reportIgnored(option, `a consumer of queue '${queue}'`, effect);
    if (own.lockMs !== undefined && (isStream || isTemporary))
      ignore('rabbitmq:consumer-timeout', 'its deliveries never time out');
    if (filters.noLocal && (destination === null || !isTopic(destination)))
      ignore('no-local', 'the consumer also gets what its own connection publishes');
    if (!isStream) return refuseStreamFilters(filters) ?? { singleActive: 'eager', ...options, ...own };
    if (own.priority !== undefined) ignore('rabbitmq:priority', 'every consumer of a stream gets every message');
    if (filters.selector !== null) return unsupported('a selector on a stream');
    return { stream: filters.stream ?? { start: 'next', filter: null } };
  }

  async #consume(feed: Feed, filters: Filters, own: LinkOptions): Promise<Fault | null> {
    const { context, attach } = this;
    const { queue, destination } = feed;
    const options = this.#optionsOf(feed, filters, own);
    if (options instanceof Fault) return options;
    if (queue === DIRECT_REPLY) this.#replySession = context.owner.session();
    const started = await (this.#replySession ?? context.session).consume(queue, {
      ...options,
      prefetch: Infinity,
      credit: 0,
      onDeliveries: (deliveries) => this.#onDeliveries(deliveries),
      onEnd: (error) => this.#onEnd(error),
    });
    if (started.kind === 'error') return faultOf(started);
    const defaultOutcome = attach.source?.kind === 'source' ? attach.source.defaultOutcome : null;
    this.#open = {
      consumer: started.value,
      queue,
      defaultVerdict: defaultOutcome && verdictOf(defaultOutcome, context.clock),
      release: context.isJms ? UNSEEN : REQUEUE,
      enlisted: 0,
      isOpen: true,
      isJms: context.isJms,
      destination,
      traits: { isQuorum: context.session.traitsOf(queue).isQuorum, isStream: options.stream !== undefined },
      filters,
      options,
    };
    return null;
  }

  #onDeliveries(deliveries: readonly Delivery[]): void {
    const { output, clock, connection } = this.context;
    const open = this.#open;
    // They return to their queue when the consumer closes.
    if (open === null || this.state !== 'attached' || connection.hasHungUp) return;
    this.#now = clock.wallNow();
    let copied = 0;
    for (const delivery of deliveries) {
      if (this.#skips(open, delivery)) this.#skipped += 1;
      else {
        const length = delivery.value?.length ?? 0;
        copied += DELIVERY_OVERHEAD + (length > COPY_BYTES_MAX ? 0 : length);
        this.waiting.push(delivery);
      }
    }
    output.writer.reserve(copied);
    this.pump();
  }

  /** Settles a delivery that the client must not get. */
  #skips({ consumer, destination, filters }: Open, delivery: Delivery): boolean {
    if (destination !== null && hasExpired(delivery, this.#now)) {
      void consumer.settle({ ...delivery, report: EXPIRED }, REJECT);
      return true;
    }
    const isOwn =
      filters.noLocal && destination !== null && isTopic(destination) && this.context.noLocal.isOwn(delivery);
    if (!isOwn && (filters.properties.length === 0 || this.#matches(filters, delivery))) return false;
    void consumer.settle(delivery, FILTERED);
    return true;
  }

  #matches({ properties }: Filters, delivery: Delivery): boolean {
    const { head } = this.encode(delivery);
    const sections = caught(() => readSections(head, 'before-body'));
    return !(sections instanceof Fault) && properties.every((matches) => matches(sections));
  }

  #chargeWaiting(): void {
    if (this.#chargedBytes === 0 && this.waiting.length === 0) return;
    const { memory } = this.context;
    const bytes = this.waiting.reduce((sum, delivery) => sum + memoryOf(delivery), 0);
    const change = bytes - this.#chargedBytes;
    this.#chargedBytes = bytes;
    if (change > 0) memory.force(change);
    else memory.remove(-change);
  }

  #onEnd(error: RoutingError): void {
    this.fail(error.code === 'not-found' ? new Fault('resource-deleted', error.message) : faultOf(error));
  }

  /** What a transaction holds stays with the consumer until the discharge. */
  async #close(open: Open, unsent: readonly Delivery[], ending: Ending): Promise<void> {
    const { unsettled, session, isJms } = this.context;
    const { consumer } = open;
    const held = unsettled.takeAllOf(open);
    open.isOpen = false;
    this.#open = null;
    consumer.setCredit(0);
    unsettled.free(held.length);
    for (const delivery of unsent) void consumer.settle(delivery, UNSEEN);
    // The end of a session may be the application's crash. With JMS it is not, but the application may have seen any of them.
    if (open.enlisted > 0 || (ending !== 'failed' && (isJms || ending !== 'ended')))
      for (const each of held) void consumer.settle(each, ending === 'ended' ? REQUEUE : open.release);
    if (open.enlisted === 0) {
      consumer.reportClose?.(ending === 'failed' ? CLOSED_BY_BROKER : CLOSED_BY_CLIENT);
      consumer.close();
    }
    await Promise.all([consumer.cancel(), held.length + unsent.length > 0 && session.flush()]);
  }
}
