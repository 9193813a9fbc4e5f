/** An AMQP channel that reports its publishes, deliveries and settlements to the ledger. */
import { tableOf, textField, textOf } from '../../../src/protocols/amqp/codec/field-table.ts';
import type { Field, Table } from '../../../src/protocols/amqp/codec/field-table.ts';
import type { Fields, Method, MethodName } from '../../../src/protocols/amqp/codec/methods.ts';
import type { AmqpClient, AmqpContent } from '../../wire/amqp-client.ts';
import type {
  SettlementKind,
  TrackedConsumer,
  TrackedDelivery,
  TrackedMessage,
  TrackedQueue,
  TrackedSettlement,
} from '../ledger/index.ts';
import type { ScenarioContext } from '../scenario.ts';

export type Arguments = Readonly<Record<string, string | number>>;
export type ChannelMode = 'confirm' | 'tx';
/** RabbitMQ 4.3 counts `reject-requeue` as a failed attempt, and `nack-requeue` not. */
export type Verdict = 'ack' | 'ack-multiple' | 'nack-requeue' | 'reject-requeue' | 'nack' | 'reject';

export interface Address {
  readonly exchange?: string;
  readonly routingKey: string;
  readonly mandatory?: boolean;
  readonly priority?: number;
  readonly headers?: Arguments;
}

export interface Received {
  readonly tag: number;
  readonly delivery: TrackedDelivery;
  readonly redelivered: boolean;
  readonly headers: Table;
}

const KINDS: Readonly<Record<Verdict, SettlementKind>> = {
  ack: 'ack',
  'ack-multiple': 'ack',
  'nack-requeue': 'return',
  'reject-requeue': 'requeue',
  nack: 'reject',
  reject: 'reject',
};

export function argumentTable(values: Arguments): Table {
  const fieldOf = (value: string | number): Field =>
    typeof value === 'string' ? textField(value) : { type: 'l', value: BigInt(value) };
  return tableOf(Object.fromEntries(Object.entries(values).map(([name, value]) => [name, fieldOf(value)])));
}

export class Channel {
  /** False once either side has begun to close it. */
  isOpen = true;
  /** The reply code with which the server closed it; 0 if it has not. */
  errorCode = 0;
  errorText = '';
  /** Reply codes that are no violation in a healthy cluster. */
  readonly expectedErrors = new Set<number>();
  readonly held = new Map<number, Received>();
  readonly ended: Promise<void>;
  readonly #context: ScenarioContext;
  readonly #client: AmqpClient;
  readonly #name: string;
  readonly #id: number;
  readonly #mode: ChannelMode;
  readonly #openedAt: number;
  readonly #calls: ((reply: Method | null, content: AmqpContent | null) => void)[] = [];
  readonly #consumers = new Map<string, { tracked: TrackedConsumer; onDelivery: (received: Received) => void }>();
  readonly #getters: TrackedConsumer[] = [];
  /** By publish number. */
  readonly #unconfirmed = new Map<number, { readonly message: TrackedMessage; readonly resolve: () => void }>();
  readonly #uncommitted: { readonly received: Received; readonly kind: SettlementKind }[] = [];
  readonly #unprocessed: TrackedSettlement[] = [];
  readonly #returned = new Set<TrackedMessage>();
  #published = 0;
  #isRecovering = false;
  #onEnded: () => void = () => undefined;
  /** The server cancelled a consumer. */
  onCancel: () => void = () => undefined;
  /** Says what a return means. */
  onReturn: (message: TrackedMessage) => void = (message) => message.unroutable();

  constructor(context: ScenarioContext, client: AmqpClient, name: string, id: number, mode: ChannelMode) {
    this.#context = context;
    this.#client = client;
    this.#name = `${name}/${id}`;
    this.#id = id;
    this.#mode = mode;
    this.#openedAt = context.ledger.now();
    this.ended = new Promise((resolve) => (this.#onEnded = resolve));
    client.listeners.set(id, (method, content) => this.#onMethod(method, content));
    client.send(id, 'channel.open');
    this.#calls.push(() => undefined);
  }

  /** Null if the channel closed first. */
  call<Name extends MethodName>(name: Name, fields: Partial<Fields<Name>> = {}): Promise<Method | null> {
    return new Promise((resolve) => this.#call(name, fields, resolve));
  }

  /** Resolves when the message has an outcome. In a transaction, that takes a commit or a rollback. */
  publish(message: TrackedMessage, address: Address): Promise<void> {
    if (!this.isOpen) return Promise.resolve(message.refused(''));
    this.send(message, address);
    return new Promise((resolve) => void this.#unconfirmed.set(++this.#published, { message, resolve }));
  }

  /** For a transaction whose caller reports the outcome. */
  send(message: TrackedMessage, { exchange = '', routingKey, mandatory = false, priority, headers }: Address): void {
    const delay = message.delayMs > 0 ? { 'x-delay': message.delayMs } : {};
    const expiration = message.ttlMs === null ? undefined : Buffer.from(String(message.ttlMs));
    const properties = { headers: argumentTable({ ...message.headers, ...delay, ...headers }), priority, expiration };
    this.#client.send(
      this.#id,
      'basic.publish',
      { exchange, routingKey, mandatory },
      { properties, body: message.body },
    );
  }

  /** Resolves to the consumer tag, or null. */
  async consume(
    queue: TrackedQueue,
    prefetch: number,
    onDelivery: (received: Received) => void,
    values: Arguments = {},
  ): Promise<string | null> {
    const consumerTag = `consumer${this.#consumers.size + 1}`;
    const tracked = queue.consumer(this.#name, { prefetch: prefetch || Infinity });
    this.#consumers.set(consumerTag, { tracked, onDelivery });
    if (!this.isOpen) tracked.close();
    void this.call('basic.qos', { prefetchCount: prefetch });
    const reply = await this.call('basic.consume', {
      queue: queue.name,
      consumerTag,
      arguments: argumentTable(values),
    });
    return reply && consumerTag;
  }

  /** Null if the queue is empty or the channel closed. */
  get(queue: TrackedQueue): Promise<Received | null> {
    if (!this.isOpen) return Promise.resolve(null);
    const tracked = queue.consumer(this.#name);
    this.#getters.push(tracked);
    return new Promise((resolve) =>
      this.#call('basic.get', { queue: queue.name }, (reply, content) => {
        if (reply?.name === 'basic.get-empty') tracked.close();
        resolve(reply?.name === 'basic.get-ok' && content !== null ? this.#receive(tracked, reply, content) : null);
      }),
    );
  }

  /** Does nothing if the delivery is no longer held. */
  settle({ tag }: Received, verdict: Verdict): void {
    if (!this.isOpen || !this.held.has(tag)) return;
    const multiple = verdict === 'ack-multiple';
    for (const received of [...this.held.values()].filter((each) => each.tag === tag || (multiple && each.tag < tag))) {
      this.held.delete(received.tag);
      if (this.#mode === 'tx') this.#uncommitted.push({ received, kind: KINDS[verdict] });
      else this.#unprocessed.push(received.delivery.settle(KINDS[verdict]));
    }
    const requeue = verdict.endsWith('requeue');
    if (verdict.startsWith('ack')) this.#client.send(this.#id, 'basic.ack', { deliveryTag: tag, multiple });
    else if (verdict.startsWith('nack')) this.#client.send(this.#id, 'basic.nack', { deliveryTag: tag, requeue });
    else this.#client.send(this.#id, 'basic.reject', { deliveryTag: tag, requeue });
  }

  /** Not in a transaction. Deliveries that cross it are requeued too, so they are ignored. */
  recover(): Promise<void> {
    if (!this.isOpen) return Promise.resolve();
    for (const { delivery } of this.held.values()) delivery.settle('requeue');
    this.held.clear();
    this.#isRecovering = true;
    return new Promise((resolve) =>
      this.#call('basic.recover', { requeue: true }, () => {
        this.#isRecovering = false;
        resolve();
      }),
    );
  }

  async commit(): Promise<boolean> {
    if (!this.isOpen) return false;
    const settlements = this.#uncommitted.splice(0).map(({ received, kind }) => received.delivery.settle(kind));
    const published = this.#takeUnconfirmed(Infinity, true);
    const isCommitted = (await this.call('tx.commit')) !== null;
    for (const settlement of isCommitted ? settlements : []) settlement.committed();
    for (const { message, resolve } of published) {
      if (isCommitted) this.#confirm(message);
      else message.unknown();
      resolve();
    }
    return isCommitted;
  }

  /** The deliveries that were settled in it are held again. */
  async rollback(): Promise<void> {
    this.#dropUncommitted();
    const undone = this.#uncommitted.splice(0);
    for (const { received } of undone) this.held.set(received.tag, received);
    await this.call('tx.rollback');
  }

  async close(): Promise<void> {
    const closed = this.call('channel.close', { replyCode: 200 });
    this.abandon();
    await closed;
    this.end();
  }

  /** Makes the server close the channel. */
  provokeError(how: 'missing exchange' | 'unknown tag' | 'missing queue'): Promise<void> {
    if (!this.isOpen) return this.ended;
    this.expectedErrors.add(how === 'unknown tag' ? 406 : 404);
    const content = { properties: {}, body: Buffer.alloc(1) };
    if (how === 'missing exchange') this.#client.send(this.#id, 'basic.publish', { exchange: 'missing' }, content);
    else if (how === 'unknown tag') this.#client.send(this.#id, 'basic.ack', { deliveryTag: 2 ** 40 });
    // A node whose routing table may be stale holds the publish back.
    if (how !== 'unknown tag') void this.call('queue.declare', { queue: 'missing', passive: true });
    this.abandon();
    return this.ended;
  }

  /** Nothing more is sent, and the server may requeue what is held. Confirms still count. */
  abandon(): void {
    this.isOpen = false;
    this.#dropUncommitted();
    for (const tracked of [...this.#getters, ...[...this.#consumers.values()].map((each) => each.tracked)])
      tracked.close();
  }

  /** The channel or its connection is gone. */
  end(): void {
    this.abandon();
    this.#client.listeners.delete(this.#id);
    for (const { message, resolve } of this.#takeUnconfirmed(Infinity, true)) {
      message.unknown();
      resolve();
    }
    for (const onReply of this.#calls.splice(0)) onReply(null, null);
    this.#onEnded();
  }

  #call<Name extends MethodName>(
    name: Name,
    fields: Partial<Fields<Name>>,
    onReply: (reply: Method | null, content: AmqpContent | null) => void,
  ): void {
    if (!this.isOpen) return onReply(null, null);
    const earlier = this.#unprocessed.splice(0);
    this.#client.send(this.#id, name, fields);
    this.#calls.push((reply, content) => {
      for (const settlement of reply === null ? [] : earlier) settlement.processed();
      onReply(reply, content);
    });
  }

  #dropUncommitted(): void {
    for (const { message, resolve } of this.#mode === 'tx' ? this.#takeUnconfirmed(Infinity, true) : []) {
      message.refused('');
      resolve();
    }
  }

  #takeUnconfirmed(
    tag: number,
    multiple: boolean,
  ): readonly { readonly message: TrackedMessage; readonly resolve: () => void }[] {
    const taken = [...this.#unconfirmed].filter(([each]) => each === tag || (multiple && each < tag));
    for (const [each] of taken) this.#unconfirmed.delete(each);
    return taken.map(([, entry]) => entry);
  }

  #confirm(message: TrackedMessage): void {
    if (this.#returned.delete(message)) this.onReturn(message);
    else message.confirmed();
  }

  #receive(
    consumer: TrackedConsumer,
    { deliveryTag: tag, redelivered }: Fields<'basic.get-ok'> | Fields<'basic.deliver'>,
    { properties, body }: AmqpContent,
  ): Received | null {
    if (!this.isOpen || this.#isRecovering) return null;
    const { headers = new Map<string, Field>() } = properties;
    const delivery = consumer.received(body, { check: textOf(headers.get('check')) ?? undefined });
    if (delivery === null) return null;
    const received = { tag, delivery, redelivered, headers };
    this.held.set(tag, received);
    return received;
  }

  #onMethod(method: Method, content: AmqpContent | null): void {
    if (method.name === 'basic.deliver' && content !== null) {
      const consumer = this.#consumers.get(method.consumerTag);
      const received = consumer && this.#receive(consumer.tracked, method, content);
      if (received) consumer.onDelivery(received);
    } else if (method.name === 'basic.return' && content !== null) {
      const message = this.#context.ledger.find(content.body);
      if (message !== null) this.#returned.add(message);
    } else if (method.name === 'basic.ack' || method.name === 'basic.nack') this.#onConfirm(method);
    else if (method.name === 'basic.cancel') this.onCancel();
    else if (method.name === 'channel.close') this.#onError(method);
    else this.#calls.shift()?.(method, content);
  }

  #onConfirm({ name, deliveryTag, multiple }: Method<'basic.ack' | 'basic.nack'>): void {
    if (deliveryTag <= this.#published && !this.#unconfirmed.has(deliveryTag))
      this.#context.ledger.report(
        'A7',
        `${this.#name} got ${name} for publish ${deliveryTag}, which was not waiting for one`,
      );
    for (const { message, resolve } of this.#takeUnconfirmed(deliveryTag, multiple)) {
      if (name === 'basic.ack') this.#confirm(message);
      else message.failed('basic.nack');
      resolve();
    }
  }

  #onError({ replyCode, replyText }: Fields<'channel.close'>): void {
    const { ledger, health } = this.#context;
    if (!this.expectedErrors.has(replyCode) && health.isCalm(this.#openedAt, ledger.now()))
      ledger.report('A7', `a healthy cluster closed ${this.#name}: ${replyText}`);
    this.errorCode = replyCode;
    this.errorText = replyText;
    this.#client.send(this.#id, 'channel.close-ok');
    this.end();
  }
}
