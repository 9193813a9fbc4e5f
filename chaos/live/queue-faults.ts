/**
 * Request and delivery faults for all queue protocols at once. They decorate what the queue and routing services hand to an
 * adapter, so each adapter reports a fault as it reports the real event. The product has no hook for them.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { MetadataImage } from '../../src/cluster/metadata/index.ts';
import { PROTOCOL_NAMES } from '../../src/config/index.ts';
import type { NodeServices } from '../../src/protocols/index.ts';
import { isTemporaryQueue } from '../../src/queue/activemq/index.ts';
import { topicOfQueue } from '../../src/queue/routing/index.ts';
import type { RoutedTransaction, Routing, Session } from '../../src/queue/routing/index.ts';
import { aborted, queueError, queueNameOfTopic } from '../../src/queue/service/index.ts';
import type {
  Consumer,
  ConsumerOptions,
  Delivery,
  QueueError,
  Queues,
  Result,
  Settlement,
  SourcedReceipt,
} from '../../src/queue/service/index.ts';
import type { Caller } from '../../src/security/index.ts';
import { INJECTED } from './request-faults.ts';
import type { RequestFaults } from './request-faults.ts';
import type { ClientProtocol, ClientRequest } from './request-rules.ts';

type Node = Pick<NodeServices, 'queues' | 'operations' | 'routing' | 'image' | 'security'>;
type Outcome = { readonly kind: 'ok' } | { readonly kind: 'error'; readonly code: string };

/** Does not count towards the delivery limit. */
const REDELIVER: Settlement = { kind: 'release', delayMs: 0, failed: false };
const EXPIRE: Settlement = { kind: 'renew', lockMs: 1 };
const EXPIRED = queueError('stale', `${INJECTED}: the lock has expired`);
/** The engine itself refuses older receipts, because their locks have long expired. */
const EXPIRED_MAX = 10_000;
const UNLOCK_POLL_MS = 10;

/** A topic's own name, and the name of its queue in the other protocols. */
export function namesOfTopic({ routing }: MetadataImage, topic: string): readonly string[] {
  return [topic, routing.queues.get(topic)?.name ?? queueNameOfTopic(topic) ?? topic];
}

/** Adapters name their calls after their protocol, HTTP after the route, and Kafka after the API. */
function protocolOf(request: string): ClientProtocol {
  return (
    PROTOCOL_NAMES.find((name) => name.replace('.', '-') === request) ?? (request.includes(' /') ? 'http' : 'kafka')
  );
}

export function injectQueueFaults(faults: RequestFaults, node: Node): void {
  const { queues, routing } = node;
  const [queuesAs, routingAs] = [queues.as.bind(queues), routing.as.bind(routing)];
  const expired = new Set<string>();
  const faultsOf = (caller: Caller, request: string): CallerFaults =>
    new CallerFaults(faults, node, expired, protocolOf(request), caller.remote ?? null);
  queues.as = (...args) => faultsOf(args[0], args[1]).decorateQueues(queuesAs(...args));
  routing.as = (...args) => faultsOf(args[0], args[1]).decorateRouting(routingAs(...args));
}

class CallerFaults {
  readonly #faults: RequestFaults;
  readonly #node: Node;
  /** The receipts on this node whose locks were expired, oldest first. */
  readonly #expired: Set<string>;
  readonly #protocol: ClientProtocol;
  readonly #remote: string | null;

  constructor(
    faults: RequestFaults,
    node: Node,
    expired: Set<string>,
    protocol: ClientProtocol,
    remote: string | null,
  ) {
    this.#faults = faults;
    this.#node = node;
    this.#expired = expired;
    this.#protocol = protocol;
    this.#remote = remote;
  }

  decorateRouting(routing: Routing): Routing {
    const connect = routing.connect.bind(routing);
    routing.connect = (...args) => {
      const connected = connect(...args);
      if (connected.kind === 'ok') {
        const session = connected.value.session.bind(connected.value);
        connected.value.session = (...options) => this.#decorateSession(session(...options), connected.value.vhost);
      }
      return connected;
    };
    return routing;
  }

  decorateQueues(queues: Queues): Queues {
    const [publish, consume] = [queues.publish.bind(queues), queues.consume.bind(queues)];
    const [receive, settle] = [queues.receive.bind(queues), queues.settle.bind(queues)];
    const expire = (delivery: Delivery): Promise<Result> => settle(delivery.source, delivery, EXPIRE);
    queues.publish = (topic, ...rest) =>
      this.#intercept(
        'publish',
        () => namesOfTopic(this.#node.image(), topic),
        () => publish(topic, ...rest),
      );
    queues.settle = (source, receipt, settlement) =>
      this.#settle({ ...receipt, source }, settlement, (how) => settle(source, receipt, how), null);
    const commit = queues.commit.bind(queues);
    queues.commit = async (transaction) => {
      const { sends, settlements } = transaction;
      if (settlements.some(({ receipt }) => this.#isExpired(receipt))) return aborted(EXPIRED);
      return commit({ ...transaction, settlements: settlements.map((each) => this.#inCommit(each, sends)) });
    };
    queues.consume = (options) => {
      const started = consume(this.#withExpiry(options, expire));
      if (started.kind === 'ok') this.#decorateConsumer(started.value, expire);
      return started;
    };
    // `receive` is built on `consume`. Its client may settle on any node, so the response waits for the expiry.
    queues.receive = async (source, options) => {
      const received = await receive(source, options);
      const deliveries = received.kind === 'ok' ? received.value : [];
      const expiring = deliveries.filter((each) => this.#expired.has(this.#receiptKey(each)));
      await Promise.all(expiring.map((each) => untilUnlocked(this.#node, each)));
      return received;
    };
    return queues;
  }

  #decorateSession(session: Session, vhost: string): Session {
    // These adapters create a missing queue and try again. A fault is meant for the attempt that stores the message.
    const lacksQueue = ({ exchange, routingKey }: RoutedTransaction['sends'][number]): boolean => {
      if (!['stomp', 'openwire'].includes(this.#protocol) || exchange !== '' || isTemporaryQueue(routingKey))
        return false;
      const { topicsByName, routing } = this.#node.image();
      const topic = topicOfQueue(this.#node.security.crypto, vhost, routingKey);
      return !topicsByName.has(topic) && !routing.queues.has(topic);
    };
    const publish = session.publish.bind(session);
    session.publish = (message) =>
      lacksQueue(message)
        ? publish(message)
        : this.#intercept(
            'publish',
            () => [message.routingKey, message.exchange],
            () => publish(message),
          );
    const commit = session.commit.bind(session);
    // A split commit is made of the calls that are decorated already.
    session.commit = (transaction) =>
      session.splits(transaction) || transaction.sends.some((send) => send.mustRoute === true && lacksQueue(send))
        ? commit(transaction)
        : this.#commit(transaction, commit);
    return session;
  }

  /** A commit counts as one publish and one ack, and fails whole. */
  async #commit(transaction: RoutedTransaction, commit: Session['commit']): ReturnType<Session['commit']> {
    const { sends, settlements } = transaction;
    const locked = new Set(settlements.filter(({ consumer }) => consumer.enlist !== undefined));
    if ([...locked].some(({ receipt }) => this.#isExpired(receipt))) return aborted(EXPIRED);
    const sources = [...locked].flatMap(({ receipt, settlement }) =>
      settlement.kind === 'ack' ? namesOfTopic(this.#node.image(), receipt.source.topic) : [],
    );
    const targets = sends.flatMap(({ routingKey, exchange }) => [routingKey, exchange]);
    type Step = () => ReturnType<Session['commit']>;
    const through =
      (api: 'publish' | 'ack', names: readonly string[], step: Step): Step =>
      async () => {
        const result = await (names.length === 0 ? step() : this.#intercept(api, () => names, step));
        return result.kind === 'ok' ? result : { outcome: 'aborted', ...result };
      };
    const execute: Step = () =>
      commit({
        ...transaction,
        settlements: settlements.map((each) => (locked.has(each) ? this.#inCommit(each, sends) : each)),
      });
    return through('publish', targets, through('ack', sources, execute))();
  }

  /** No real fault redelivers a message whose transaction has stored its sends. */
  #inCommit<Each extends { readonly receipt: SourcedReceipt; readonly settlement: Settlement }>(
    each: Each,
    sends: readonly unknown[],
  ): Each {
    const repeats =
      sends.length === 0 && each.settlement.kind === 'ack' && this.#redelivers('deliver-twice', each.receipt);
    return repeats ? { ...each, settlement: REDELIVER } : each;
  }

  #isExpired(receipt: SourcedReceipt): boolean {
    return this.#expired.size > 0 && this.#expired.has(this.#receiptKey(receipt));
  }

  #decorateConsumer(consumer: Consumer, expire: (delivery: Delivery) => unknown): void {
    const [settle, acquire] = [consumer.settle.bind(consumer), consumer.acquire.bind(consumer)];
    consumer.settle = (receipt, settlement) =>
      this.#settle(receipt, settlement, (how) => settle(receipt, how), consumer);
    consumer.acquire = async (...args) => {
      const acquired = await acquire(...args);
      if (acquired.kind === 'ok' && acquired.value !== null && this.#expires(acquired.value)) expire(acquired.value);
      return acquired;
    };
  }

  /** The consumer hears of the expiry at once, so the outcome does not depend on how fast its handler is. */
  #withExpiry(options: ConsumerOptions, expire: (delivery: Delivery) => unknown): ConsumerOptions {
    const onDeliveries = (deliveries: readonly Delivery[]): void => {
      const expiring = new Set(deliveries.filter((each) => this.#expires(each)));
      for (const each of expiring) expire(each);
      // The AMQP adapter closes the channel only for a lock that has run its full time.
      const isTimed = this.#protocol === 'amqp';
      options.onDeliveries(deliveries.map((each) => (isTimed && expiring.has(each) ? { ...each, lockMs: 0 } : each)));
      if (expiring.size > 0) options.onRevoked?.([...expiring]);
    };
    return { ...options, onDeliveries };
  }

  #expires(delivery: Delivery): boolean {
    if (!this.#redelivers('expire-lock', delivery)) return false;
    this.#expired.add(this.#receiptKey(delivery));
    const [oldest = ''] = this.#expired;
    if (this.#expired.size > EXPIRED_MAX) this.#expired.delete(oldest);
    return true;
  }

  async #settle(
    receipt: SourcedReceipt,
    settlement: Settlement,
    settle: (settlement: Settlement) => Promise<Result>,
    consumer: Consumer | null,
  ): Promise<Result> {
    const refuse = (error: QueueError): QueueError => {
      if (settlement.kind !== 'renew') consumer?.forget(receipt);
      return error;
    };
    // If a closing consumer forgot the message before its lock has run out, the leader would not count the delivery.
    if (this.#isExpired(receipt) && settlement.kind === 'release' && settlement.uncounted === true)
      return settle({ kind: 'release', delayMs: 0 }).then(() => EXPIRED);
    if (this.#isExpired(receipt)) return refuse(EXPIRED);
    if (settlement.kind !== 'ack' || settlement.filtered === true) return settle(settlement);
    const ack = (): Promise<Result> => settle(this.#redelivers('deliver-twice', receipt) ? REDELIVER : settlement);
    return this.#intercept('ack', () => namesOfTopic(this.#node.image(), receipt.source.topic), ack, refuse);
  }

  #redelivers(api: 'deliver-twice' | 'expire-lock', receipt: SourcedReceipt): boolean {
    const request: ClientRequest = {
      protocol: this.#protocol,
      apis: [api],
      queues: () => namesOfTopic(this.#node.image(), receipt.source.topic),
      message: this.#messageKey(receipt),
    };
    if (this.#faults.rules.take(request) === null) return false;
    this.#faults.trace(request, Date.now(), 'redelivered');
    return true;
  }

  /** Kafka's and HTTP's requests are intercepted at their ports. */
  async #intercept<Response extends Outcome>(
    api: 'publish' | 'ack',
    queues: () => readonly string[],
    execute: () => Promise<Response>,
    refuse = (error: QueueError): QueueError => error,
  ): Promise<Response | QueueError> {
    const protocol = this.#protocol;
    if (protocol === 'kafka' || protocol === 'http') return execute();
    return this.#faults.intercept<Response | QueueError>({
      protocol,
      apis: [api],
      queues,
      remote: this.#remote,
      execute,
      fail: ({ kind, code }) => refuse(queueError(kind === 'queue-error' ? code : 'unavailable', INJECTED)),
      outcomeOf: (result: Outcome) => (result.kind === 'ok' ? 'ok' : result.code),
    });
  }

  #messageKey({ source: { topic, group }, partition, offset }: SourcedReceipt): string {
    return JSON.stringify([this.#node.image().topicsByName.get(topic)?.id, group, partition, offset]);
  }

  #receiptKey(receipt: SourcedReceipt): string {
    return `${this.#messageKey(receipt)} ${receipt.token}`;
  }
}

async function untilUnlocked({ operations }: Node, { source, partition, offset, attempts }: Delivery): Promise<void> {
  for (;;) {
    const peeked = await operations.internal.run('peek', source, { partition, offset });
    const [message] = peeked.kind === 'ok' ? peeked.value : [];
    if (message === undefined || message.lockLeftMs === null || message.attempts !== attempts) return;
    await sleep(UNLOCK_POLL_MS);
  }
}
