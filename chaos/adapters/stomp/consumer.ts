/**
 * A STOMP consumer. It acknowledges one by one or cumulatively, with and without receipts, and in transactions that it commits, aborts
 * or abandons. It also requeues and rejects, and leaves with messages in hand by UNSUBSCRIBE, DISCONNECT, an error or an abrupt close.
 */
import type { StompClient, StompFrame, StompHeaders } from '../../wire/index.ts';
import type { TrackedConsumer, TrackedDelivery, TrackedSettlement } from '../ledger/index.ts';
import { checkRefusal, reconnecting } from '../programs/index.ts';
import type { Source } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { failureOf, STOMP } from './producer.ts';

export interface StompSubscription {
  readonly source: Source;
  /** For CONNECT. */
  readonly login?: StompHeaders;
  /** For SUBSCRIBE. */
  readonly headers?: StompHeaders;
  /** The shortest lock that a message may bring with it. */
  readonly lockMs?: number;
  /** Ends the program. */
  readonly goesOn?: () => boolean;
}

interface Held {
  readonly id: string;
  readonly delivery: TrackedDelivery;
}

const IN_TRANSACTION = { transaction: 'acks' };
const THINK_MS = 25;

export function consumeOverStomp(context: ScenarioContext, user: User, subscription: StompSubscription): Promise<void> {
  const { source, login, goesOn } = subscription;
  const work = async (client: StompClient): Promise<void> => {
    const since = context.ledger.now();
    const refusal = failureOf(await client.logIn(login));
    if (refusal !== null) return checkRefusal(context, since, `${user.name} could not connect (${refusal})`);
    for (let id = 1; !client.closed && !client.expectsClose; id += 1) {
      const session = new Session(context, user, client, subscription, `${id}`);
      await session.run();
      if (!source.misbehaves(user, 2) || goesOn?.() === false) return session.hangUp();
      await session.unsubscribe();
    }
  };
  return reconnecting(context, user, STOMP, work, goesOn);
}

/** One subscription on a connection. */
class Session {
  readonly #context: ScenarioContext;
  readonly #user: User;
  readonly #client: StompClient;
  readonly #subscription: StompSubscription;
  readonly #id: string;
  readonly #consumer: TrackedConsumer;
  readonly #isCumulative: boolean;
  readonly #usesTransactions: boolean;
  readonly #prefetch: number;
  /** In the order of delivery. */
  #held: Held[] = [];
  /** Sent without a receipt, since the last receipt. */
  #unconfirmed: TrackedSettlement[] = [];

  constructor(context: ScenarioContext, user: User, client: StompClient, subscription: StompSubscription, id: string) {
    const { source, lockMs = Infinity } = subscription;
    [this.#context, this.#user, this.#client, this.#subscription, this.#id] = [context, user, client, subscription, id];
    this.#isCumulative = user.oneIn(2);
    this.#usesTransactions = user.oneIn(2);
    this.#prefetch = user.pick(1, 3, 100);
    // What a transaction has acknowledged does not count against the prefetch.
    const prefetch = this.#usesTransactions ? Infinity : this.#prefetch;
    this.#consumer = source.queue.consumer(user.name, { prefetch, lockMs });
    client.onClose = () => this.#consumer.close();
    client.onFrame = (frame) => this.#onFrame(frame);
  }

  /** Returns when it wants to leave. */
  async run(): Promise<void> {
    const { source, headers, goesOn = () => true } = this.#subscription;
    await this.#request('SUBSCRIBE', {
      id: this.#id,
      destination: source.topic,
      ack: this.#isCumulative ? 'client' : 'client-individual',
      'activemq.prefetchSize': this.#prefetch,
      ...(source.tag !== undefined && { selector: `tag = '${source.tag}'` }),
      ...headers,
    });
    while (!this.#client.closed && goesOn()) {
      if (this.#held.length === 0) await this.#client.nextFrame();
      await this.#user.pause(source.misbehaves(this.#user, 8) ? 8 * THINK_MS : THINK_MS);
      if (source.misbehaves(this.#user, 12)) return;
      await this.#settleSome();
    }
  }

  async unsubscribe(): Promise<void> {
    this.#consumer.close();
    await this.#request('UNSUBSCRIBE', { id: this.#id });
  }

  async hangUp(): Promise<void> {
    this.#consumer.close();
    const way = this.#user.pick('DISCONNECT', 'error', 'close');
    this.#client.expectsClose = true;
    if (way === 'error') await this.#client.request('SUBSCRIBE');
    if (way === 'DISCONNECT') await this.#request('DISCONNECT');
  }

  #onFrame(frame: StompFrame): void {
    const { command, headers, body } = frame;
    if (command === 'ERROR') return this.#refused(this.#consumer.since, frame);
    const delivery = this.#subscription.source.received(this.#consumer, Buffer.from(body), headers);
    if (delivery !== null) this.#held.push({ id: headers['ack'] ?? '', delivery });
  }

  #refused(since: number, { body }: StompFrame): void {
    this.#client.destroy();
    checkRefusal(this.#context, since, `${this.#user.name} got an ERROR (${body})`);
  }

  /** Resolves to whether it succeeded. */
  async #request(command: string, headers: StompHeaders = {}): Promise<boolean> {
    const earlier = this.#unconfirmed.splice(0);
    const response = await this.#client.request(command, headers);
    if (failureOf(response) !== null) this.#refused(this.#consumer.since, response);
    else for (const settlement of earlier) settlement.processed();
    return failureOf(response) === null;
  }

  async #settleSome(): Promise<void> {
    const [user, client, { source }] = [this.#user, this.#client, this.#subscription];
    const index = this.#context.isBusy() ? user.random.below(Math.max(1, this.#held.length)) : this.#held.length - 1;
    const chosen = this.#held[index];
    if (chosen === undefined) return;
    const action = source.drawAction(user);
    const isRabbitMq = /^\/(exchange|amq\/queue)\//.test(source.topic);
    const covered = (action === 'ack' || isRabbitMq) && this.#isCumulative ? this.#held.slice(0, index + 1) : [chosen];
    const command = action === 'ack' ? 'ACK' : 'NACK';
    // Each convention's default needs no header.
    const needsHeader = action === (isRabbitMq ? 'reject' : 'requeue');
    const headers = { id: chosen.id, ...(needsHeader && { requeue: action === 'requeue' }) };
    const isTransactional = this.#usesTransactions && source.misbehaves(user, 2);
    if (isTransactional) {
      client.send('BEGIN', IN_TRANSACTION);
      client.send(command, { ...headers, ...IN_TRANSACTION });
      await user.pause(THINK_MS);
      if (user.oneIn(10)) return client.destroy();
      if (user.oneIn(3)) return client.send('ABORT', IN_TRANSACTION);
    }
    if (client.closed) return;
    this.#held = this.#held.filter((each) => !covered.includes(each));
    const settlements = covered.map(({ delivery }) => delivery.settle(action));
    if (!isTransactional && user.oneIn(2)) {
      this.#unconfirmed.push(...settlements);
      return client.send(command, headers);
    }
    if (await (isTransactional ? this.#request('COMMIT', IN_TRANSACTION) : this.#request(command, headers)))
      for (const settlement of settlements) settlement.committed();
  }
}
