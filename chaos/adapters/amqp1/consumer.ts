/**
 * An AMQP 1.0 consumer. It raises, lowers and drains its credit behind a small session window, and gives every outcome to ranges of
 * deliveries. It leaves with messages in hand by a detach, an end, a close or a reset.
 */
import type { Draft, DraftOf } from '../../../src/protocols/amqp/v1/codec/composites.ts';
import { checked } from '../../activity.ts';
import type { Amqp1Client, Amqp1Link } from '../../wire/index.ts';
import type { SettlementKind, TrackedConsumer, TrackedDelivery } from '../ledger/index.ts';
import { checkRefusal, reconnecting } from '../programs/index.ts';
import type { Source } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';
import { beginSession, connectorOf, describe, logIn, onClose } from './connection.ts';
import { receive } from './messages.ts';

export interface Amqp1Subscription {
  readonly source: Source;
  readonly terminus: Omit<DraftOf<'source'>, 'kind'>;
  /** The link's name, which identifies a subscription to a topic. */
  readonly name?: string;
  /** Closing the link deletes a durable subscription. Otherwise it is only detached. */
  readonly closes?: boolean;
  /** The conditions with which a healthy node may refuse or end the link. */
  readonly expected?: RegExp;
}

interface Held {
  readonly id: number;
  readonly delivery: TrackedDelivery;
}

type Outcome = readonly [SettlementKind, Draft];

const OUTCOMES: Readonly<Record<ReturnType<Source['drawAction']>, readonly [Outcome, ...Outcome[]]>> = {
  ack: [['ack', { kind: 'accepted' }]],
  requeue: [
    ['return', { kind: 'released' }],
    ['return', { kind: 'modified' }],
    ['requeue', { kind: 'modified', deliveryFailed: true }],
  ],
  reject: [
    ['reject', { kind: 'rejected' }],
    ['reject', { kind: 'modified', undeliverableHere: true }],
  ],
};
const CREDIT_MAX = 2 ** 31 - 1;
const THINK_MS = 60;
const WINDOW_MS = 60;
const RETRY_MS = 300;

export function consumeOverAmqp1(context: ScenarioContext, user: User, subscription: Amqp1Subscription): Promise<void> {
  return reconnecting(context, user, connectorOf(user), async (client) => {
    await logIn(context, user, client, user.oneIn(2));
    for (;;) {
      const receiver = await Receiver.attach(context, user, client, subscription);
      await receiver.run();
      if ((await receiver.leave()) === 'disconnected') return;
    }
  });
}

/** One link, in a session of its own. */
class Receiver {
  readonly #context: ScenarioContext;
  readonly #user: User;
  readonly #link: Amqp1Link;
  readonly #subscription: Amqp1Subscription;
  readonly #consumer: TrackedConsumer;
  readonly #since: number;
  /** In the order of delivery. */
  readonly #held: Held[] = [];
  #wake = (): void => undefined;

  static async attach(
    context: ScenarioContext,
    user: User,
    client: Amqp1Client,
    subscription: Amqp1Subscription,
  ): Promise<Receiver> {
    const { source, terminus, name } = subscription;
    const since = context.ledger.now();
    const keepsWindow = !source.misbehaves(user, 3);
    const session = beginSession(user, client, { incomingWindow: user.pick(1, 2, 5, 2048), keepsWindow });
    const link = await session.receiver(terminus, name === undefined ? {} : { name });
    const receiver = new Receiver(context, user, link, subscription, since);
    if (!keepsWindow) void receiver.#openWindowSlowly();
    return receiver;
  }

  constructor(context: ScenarioContext, user: User, link: Amqp1Link, subscription: Amqp1Subscription, since: number) {
    const { source } = subscription;
    [this.#context, this.#user, this.#link, this.#subscription, this.#since] = [
      context,
      user,
      link,
      subscription,
      since,
    ];
    this.#consumer = source.queue.consumer(user.name);
    onClose(link.session.client, () => this.#consumer.close());
    link.onDetached = () => {
      this.#consumer.close();
      this.#wake();
    };
    link.onDelivery = (received) => {
      const delivery = receive(context, source, this.#consumer, received);
      if (delivery !== null) this.#held.push({ id: received.deliveryId, delivery });
      this.#wake();
    };
  }

  get #isOpen(): boolean {
    return this.#link.detached === null && !this.#link.session.client.closed;
  }

  /** Returns when it wants to leave, or the node has ended the link. */
  async run(): Promise<void> {
    const [user, link, { source }] = [this.#user, this.#link, this.#subscription];
    const credit = user.pick(1, 3, 20);
    // The node's delivery count starts at 0. Two drains take it to just below 2^32.
    if (source.misbehaves(user, 2)) for (const less of [0, user.random.below(3)]) await this.#drain(CREDIT_MAX - less);
    while (this.#isOpen) {
      if (source.misbehaves(user, 5)) await this.#drain(credit);
      else if (source.misbehaves(user, 8)) await link.flow(0);
      else {
        await link.flow(credit);
        if (this.#held.length === 0) await link.session.client.wait((resolve) => (this.#wake = resolve));
      }
      if (this.#context.isBusy()) await user.pause(source.misbehaves(user, 6) ? 6 * THINK_MS : THINK_MS);
      if (source.misbehaves(user, 20)) return;
      if (this.#isOpen) await this.#settleRange();
    }
  }

  async leave(): Promise<'connected' | 'disconnected'> {
    const [user, link, { closes = false, expected }] = [this.#user, this.#link, this.#subscription];
    const { session } = link;
    const way = link.detached === null ? user.pick('detach', 'detach', 'end', 'close', 'reset') : 'detach';
    this.#consumer.close();
    if (way === 'close') await session.client.close();
    if (way === 'close' || way === 'reset') return 'disconnected';
    const error = way === 'detach' ? await link.detach(closes) : null;
    if (error !== null && expected?.test(error.condition) !== true)
      checkRefusal(this.#context, this.#since, `the link of ${user.name} ended (${describe(error)})`);
    await session.end();
    if (error !== null) await user.pause(RETRY_MS);
    return 'connected';
  }

  /** Between two openings, a message may stop halfway. */
  async #openWindowSlowly(): Promise<void> {
    while (this.#isOpen) {
      await this.#user.pause(this.#context.isBusy() ? WINDOW_MS : 4 * WINDOW_MS);
      if (this.#isOpen) this.#link.session.flow();
      // A quiet cluster is cheap to simulate. The next connection keeps its window open.
      if (!this.#context.isBusy()) this.#link.session.client.destroy();
    }
  }

  /** The node must answer (A4), and advance its delivery count by exactly the credit (A16). */
  async #drain(credit: number): Promise<void> {
    const [context, link, { name }] = [this.#context, this.#link, this.#user];
    if (!this.#isOpen) return;
    const limit = (link.deliveryCount + credit) >>> 0;
    let hasEnded = false;
    const answered = untilClosed(link.flow(credit, { drain: true })).then(() => (hasEnded = true));
    await Promise.race([answered, context.expect(`the drain of ${name} is answered`, () => hasEnded)]);
    if (!hasEnded || !this.#isOpen) return;
    checked('A16');
    // What was sent on earlier credit may go beyond a lower limit.
    const beyond = (link.deliveryCount - limit) | 0;
    if (beyond < 0 || beyond > this.#held.length)
      context.ledger.report('A16', `${name} drained up to the delivery count ${limit}, and got ${link.deliveryCount}`);
  }

  /** The range may include deliveries that are already settled. */
  async #settleRange(): Promise<void> {
    const [user, link, held] = [this.#user, this.#link, this.#held];
    if (held.length === 0) return;
    const isBusy = this.#context.isBusy();
    const start = isBusy && user.oneIn(3) ? user.random.below(held.length) : 0;
    const range = held.splice(start, isBusy ? user.pick(1, 2, 3, held.length) : held.length);
    const [kind, outcome] = user.pick(...OUTCOMES[this.#subscription.source.drawAction(user)]);
    const settlements = range.map(({ delivery }) => delivery.settle(kind));
    const ids = range.map(({ id }) => id);
    link.session.settle(Math.min(...ids), outcome, Math.max(...ids));
    if (!isBusy || !user.oneIn(3)) return;
    await link.flow(link.credit, { echo: true });
    if (this.#isOpen) for (const settlement of settlements) settlement.processed();
  }
}
