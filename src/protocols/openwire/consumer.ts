/** A JMS consumer: dispatches the messages of its feeds within its prefetch or on a pull, and applies its acknowledgements. */
import { millis } from '../../../raft/index.ts';
import { errorDetails } from '../../message/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { Timer } from '../../platform/ports/index.ts';
import { endsGroup, EXPIRED, hasExpired } from '../../queue/activemq/index.ts';
import { redeliveriesOf } from '../../queue/service/index.ts';
import type { Delivery, SourcedReceipt } from '../../queue/service/index.ts';
import type { ConsumerInfo } from '../../server/index.ts';
import { ACK, encodeFrame, FRAME_BYTES_MAX } from './codec/index.ts';
import type { CommandOf, ConsumerId, Destination } from './codec/index.ts';
import { describe, isTopic } from './destination.ts';
import { Feeds } from './feeds.ts';
import type { FeedListener } from './feeds.ts';
import { idKey, messageOf, positionId, producedId } from './message-mapping.ts';
import { DONE, firstRefusal, overlapping, refusal, unsupported } from './outcome.ts';
import type { Outcome, Step } from './outcome.ts';
import { isDuplicateReport, withRequeueMark } from './redeliveries.ts';
import { validPrefetch } from './subscriber.ts';
import type { Subscriber, SubscriberContext } from './subscriber.ts';
import { TopicWindow } from './topic-window.ts';
import type { Transaction } from './transactions.ts';
import { REQUEUE, Unacknowledged, UNSEEN } from './unacknowledged.ts';
import type { Feed, Pending } from './unacknowledged.ts';

const TIMER_MAX_MS = 2 ** 31 - 1;
const ACK_TYPES: readonly number[] = Object.values(ACK);
const TOO_LARGE = errorDetails({ message: `the message exceeds OpenWire's frame limit of ${FRAME_BYTES_MAX} bytes` });
export const UNMATCHED = refusal('stale', 'the consumer does not hold the acknowledged messages in that order');

interface Pull {
  timer: Timer | null;
}

export class Consumer implements Subscriber, FeedListener {
  readonly id: ConsumerId;
  readonly subscriptionName: string | null;
  readonly #context: SubscriberContext;
  readonly #info: CommandOf<'ConsumerInfo'>;
  readonly #parts: readonly Destination[];
  readonly #feeds: Feeds;
  readonly #unacknowledged: Unacknowledged;
  /** Takes the place of `#unacknowledged` for a subscriber that is not durable. */
  readonly #window: TopicWindow | null;
  #prefetch: number;
  #pull: Pull | null = null;
  #isOpen = false;

  constructor(context: SubscriberContext, info: CommandOf<'ConsumerInfo'>, parts: readonly Destination[]) {
    this.id = info.consumerId;
    this.subscriptionName = info.subscriptionName;
    this.#context = context;
    this.#info = info;
    this.#parts = parts;
    this.#prefetch = validPrefetch(info.prefetch);
    this.#window = info.subscriptionName === null && parts.every(isTopic) ? new TopicWindow(parts.length) : null;
    this.#feeds = new Feeds(context, info, this);
    this.#unacknowledged = new Unacknowledged(context.memory, (feed) => {
      this.#applyPrefetch(feed);
      context.onMemory();
    });
  }

  async open(): Promise<Outcome> {
    for (const part of this.#parts) {
      const outcome = await this.#feeds.add(part);
      if (outcome.kind === 'error') return outcome;
    }
    const { noLocal, node, connection, client } = this.#context;
    if (this.#info.noLocal && this.subscriptionName !== null)
      noLocal.onSubscribed(node.security.crypto, connection.login.caller.principal, client.clientId);
    this.#isOpen = true;
    this.onFlow();
    return DONE;
  }

  close(lastDelivered: number, hasReportedAll: boolean): Promise<unknown> {
    this.#setPull(null);
    return Promise.all([this.#feeds.close(), this.#unacknowledged.close(lastDelivered, hasReportedAll)]);
  }

  onLost(): void {
    this.#unacknowledged.onLost();
  }

  list(): ConsumerInfo[] {
    return [...this.#feeds.open].map(({ destination: { kind, name }, queue, consumer }) => ({
      queue: kind === 'queue' ? name : `${kind}://${name}`,
      topic: this.#context.queues.topicOf(queue),
      tag: `${this.id.session}:${this.id.value}`,
      prefetch: this.#prefetch,
      unacknowledged: this.#window?.size ?? consumer.unacknowledged,
    }));
  }

  setPrefetch(prefetch: number): void {
    this.#prefetch = validPrefetch(prefetch);
    this.#setPull(null);
  }

  pull(timeoutMs: number): void {
    if (this.#prefetch > 0) return;
    const pull: Pull = { timer: null };
    this.#setPull(pull);
    if (timeoutMs < 0) void this.#endPull(pull);
    if (timeoutMs > 0)
      pull.timer = this.#context.clock.setTimer(
        millis(Math.min(timeoutMs, TIMER_MAX_MS)),
        () => void this.#endPull(pull),
      );
  }

  onFlow(): void {
    for (const feed of this.#feeds.open) this.onOpened(feed);
  }

  onOpened(feed: Feed): void {
    const room = this.#window === null ? Infinity : Math.max(0, this.#prefetch - this.#window.size);
    const wanted = this.#prefetch > 0 ? room : Number(this.#pull !== null);
    this.#applyPrefetch(feed);
    const { connection, mayDeliver } = this.#context;
    feed.consumer.setCredit(this.#isOpen && mayDeliver() ? wanted : 0, connection.congestion);
  }

  onDeliveries(feed: Feed, deliveries: readonly Delivery[]): void {
    const frames: Buffer[] = [];
    for (const delivery of deliveries) {
      const isWanted = this.#prefetch > 0 || (this.#pull !== null && frames.length === 0);
      const frame = isWanted ? this.#dispatch(feed, delivery) : void feed.consumer.settle(delivery, UNSEEN);
      if (frame !== undefined) frames.push(frame);
    }
    this.#context.deliver(frames);
    if (this.#prefetch === 0) this.#setPull(frames.length > 0 ? null : this.#pull);
    // A skipped message has used credit, but no ack will follow.
    else if (this.#window !== null && frames.length < deliveries.length) this.onOpened(feed);
  }

  /** The protocol cannot take a message back, and the client would dead-letter a second copy. A commit reports its own losses. */
  onRevoked(feed: Feed, receipts: readonly SourcedReceipt[]): void {
    const placeOf = ({ partition, offset }: SourcedReceipt): string => `${partition}:${offset}`;
    const lost = new Set(receipts.map(placeOf));
    const isLost = (each: Pending): boolean =>
      each.feed === feed && each.state !== 'committing' && lost.has(placeOf(each.receipt));
    if (this.#unacknowledged.values().some(isLost))
      this.#context.connection.fail(`the consumer of ${describe(feed.destination)} has lost the lock of a message`);
  }

  acknowledge(ack: CommandOf<'MessageAck'>, transaction: Transaction | null): Step {
    if (this.#window !== null) return this.#advance(this.#window, ack, transaction);
    const { ackType, responseRequired } = ack;
    const held = this.#unacknowledged;
    const { messages, isExact } = held.named(ack);
    held.hasInexactAck ||= !isExact;
    if (messages.length > 0 && (ackType === ACK.standard || ackType === ACK.individual))
      this.#context.connection.noteConsuming();
    if (ackType === ACK.delivered || ackType === ACK.redelivered) {
      for (const pending of messages) held.markSeen(pending);
      return DONE;
    }
    const isConsumed = ackType === ACK.standard || ackType === ACK.individual;
    if (!isConsumed && ackType !== ACK.poison && ackType !== ACK.expired)
      return unsupported(`the acknowledgement type ${ackType}`);
    if (isConsumed && transaction !== null)
      return isExact ? transaction.addAcks(messages, ack) : transaction.fail(UNMATCHED);
    const settled = messages
      .filter(({ state }) => state !== 'committing')
      .map((each) =>
        isConsumed
          ? held.settle(each, { kind: 'ack', mayLinger: !responseRequired, endsGroup: each.endsGroup })
          : this.#reject(each, ack, messages.at(-1)?.sequence === ack.last.brokerSequence),
      );
    if (isExact) return overlapping(firstRefusal(settled));
    // A stale ack is only logged, but no failover explains this one.
    const isReported =
      isConsumed && !this.#context.client.failoverReconnect && messages[0]?.feed.destination.kind === 'queue';
    return overlapping(
      firstRefusal([...settled, Promise.resolve(isReported ? refusal('invalid', UNMATCHED.message) : UNMATCHED)]),
    );
  }

  #advance(window: TopicWindow, ack: CommandOf<'MessageAck'>, transaction: Transaction | null): Outcome {
    const { ackType, last } = ack;
    if (ackType === ACK.unmatched || !ACK_TYPES.includes(ackType))
      return unsupported(`the acknowledgement type ${ackType}`);
    const size = window.size;
    if (window.advance(last.brokerSequence)) transaction?.onCurrentAck(ack);
    if (window.size < size) this.onFlow();
    return DONE;
  }

  /**
   * The client also gives up on messages that have not failed, and those are delivered again.
   * @param isCurrent the ack is not about a copy from an earlier connection
   */
  #reject(pending: Pending, { ackType, poisonCause }: CommandOf<'MessageAck'>, isCurrent: boolean): Promise<Outcome> {
    const [held, { client, redeliveries }] = [this.#unacknowledged, this.#context];
    if (ackType === ACK.expired) return held.settle(pending, { kind: 'reject' }, EXPIRED);
    const isDuplicate = isDuplicateReport(poisonCause?.message ?? '');
    if (isDuplicate) redeliveries.onDuplicate();
    if (isDuplicate || pending.isExcused || (client.failoverReconnect && !isCurrent))
      return held.settle(pending, REQUEUE);
    const cause = errorDetails({ name: poisonCause?.className, message: poisonCause?.message });
    return held.settle(pending, { kind: 'reject' }, cause);
  }

  #applyPrefetch({ consumer, seen }: Feed): void {
    const prefetch = this.#prefetch > 0 ? this.#prefetch + seen : Number.MAX_SAFE_INTEGER;
    if (prefetch !== consumer.prefetch) consumer.setPrefetch(prefetch);
  }

  #setPull(pull: Pull | null): void {
    if (pull !== this.#pull) this.#pull?.timer?.cancel();
    this.#pull = pull;
    this.onFlow();
  }

  /** However short the timeout was, the leaders are asked once. A temporary queue delivers within this turn. */
  async #endPull(pull: Pull): Promise<void> {
    const { clock, write } = this.#context;
    await Promise.all([...this.#feeds.open].map(({ consumer }) => consumer.drain?.() ?? sleep(clock, 1)));
    if (this.#pull === pull)
      write({ kind: 'MessageDispatch', consumerId: this.id, destination: this.#info.destination });
    this.#setPull(this.#pull === pull ? null : this.#pull);
  }

  /** Returns its frame, unless it is settled instead. */
  #dispatch(feed: Feed, delivery: Delivery): Buffer | undefined {
    const { clock, client, nextSequence, announce, noLocal, redeliveries } = this.#context;
    const { source, partition, offset, token, priority } = delivery;
    const receipt = { source, partition, offset, token };
    const [now, sequence] = [clock.wallNow(), nextSequence()];
    const produced = producedId(delivery, sequence);
    const skipsOwn = this.#info.noLocal && isTopic(feed.destination);
    if (skipsOwn && (produced?.producerId.connection === client.connectionId || noLocal.isOwn(delivery)))
      return void feed.consumer.settle(receipt, { kind: 'ack', mayLinger: true, filtered: true });
    if (hasExpired(delivery, now))
      return void feed.consumer.settle({ ...receipt, report: EXPIRED }, { kind: 'reject' });
    const usualId =
      produced !== null && !this.#unacknowledged.has(idKey(produced))
        ? produced
        : positionId(delivery, feed.queueId, sequence);
    const id = redeliveries.idOf(delivery, usualId);
    const message = messageOf(withRequeueMark(delivery), id, feed.destination, now);
    const { destination, replyTo } = message;
    const frame = encodeFrame({
      kind: 'MessageDispatch',
      consumerId: this.id,
      destination,
      message,
      redeliveries: redeliveriesOf(delivery),
    });
    if (frame.length > FRAME_BYTES_MAX)
      return void feed.consumer.settle({ ...receipt, report: TOO_LARGE }, { kind: 'reject' });
    if (replyTo !== null) announce(replyTo);
    // Beside a queue, a topic's messages keep their places, because an ack names a range of both.
    if (this.#window === null && isTopic(feed.destination)) feed.consumer.dropContent?.(receipt);
    this.#window?.add(sequence, this.#prefetch);
    if (this.#window !== null) void feed.consumer.settle(receipt, { kind: 'ack' });
    else
      this.#unacknowledged.add({ key: idKey(id), sequence, feed, receipt, priority, endsGroup: endsGroup(delivery) });
    return frame;
  }
}
