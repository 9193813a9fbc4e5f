/** Performs steps with amqplib on one connection, and observes their effects. */
import type { Channel, ChannelModel, Message, Options } from 'amqplib';
import { ListedDifferences } from './listed.ts';
import { ObservedChannel, shown } from './observed-channel.ts';
import type { Held } from './observed-channel.ts';
import { CHANNELS, DEAD_QUEUE, EXCHANGES, QUEUES } from './steps.ts';
import type { Step } from './steps.ts';

type StepOf<Op extends Step['op']> = Step & { readonly op: Op };

const NOT_FOUND = 404;
export const SKIPPED = 'skipped';
const BODY_BYTES = 8;
const TOPOLOGY: readonly Step['op'][] = ['declare', 'delete', 'exchange', 'delete-exchange', 'bind', 'unbind'];

export class Client {
  readonly #listed = new ListedDifferences();
  /** By the current step. */
  #requeued: Held[] = [];
  #hasClosed = false;
  #isCommitRefused = false;
  /** Counts what may have changed a route. */
  #version = 0;
  #isRoutedLate = false;
  /** Of the messages that the current step has rejected. */
  #rejectedHolders = 0;
  readonly #connection: ChannelModel;
  readonly #prefix: string;
  readonly #channels = new Map<number, ObservedChannel>();
  readonly #probes = new Map<string, ObservedChannel>();
  /** How many messages each stream has, as a consumer of its own sees them. */
  readonly #lengths = new Map<string, { seen: number }>();
  #nextId = 0;

  /** `prefix` replaces the `N.` of names. */
  constructor(connection: ChannelModel, prefix: string) {
    this.#connection = connection;
    this.#prefix = prefix;
  }

  async start(): Promise<void> {
    await (await this.#probe()).assertQueue(this.#named(DEAD_QUEUE));
    this.#listed.onDeclared(this.#named(DEAD_QUEUE), { arguments: {} });
  }

  /** A channel that no step uses. Each queue has its own, because asking for a missing queue closes it. */
  async #probe(queue = this.#named(DEAD_QUEUE)): Promise<Channel> {
    const known = this.#probes.get(queue);
    const probe = known?.isClosed === false ? known : await ObservedChannel.open(this.#connection);
    this.#probes.set(queue, probe);
    return probe.channel;
  }

  /** Resolves to the response, or to the error that closed the channel. */
  async perform(generated: Step): Promise<unknown> {
    const step = this.#named(generated);
    this.#requeued = [];
    if (this.#listed.skips(step)) return SKIPPED;
    const id = this.#actor(step);
    if ('pick' in step && (this.#channels.get(id)?.held.length ?? 0) === 0) return SKIPPED;
    const actor = await this.#channel(id);
    if (TOPOLOGY.includes(step.op)) this.#version += 1;
    this.#isRoutedLate = step.op === 'commit' && (actor.publishedAt ?? this.#version) !== this.#version;
    if (this.#isRoutedLate) return null;
    let result: unknown;
    try {
      result = await this.#call(step, actor, id);
      // A method without a response has taken effect once a later one is answered.
      if (!actor.isClosed) await actor.channel.checkQueue(this.#named(DEAD_QUEUE));
    } catch (error) {
      if (actor.error === null) throw error;
    }
    this.#hasClosed = actor.isClosed;
    this.#isCommitRefused = actor.isClosed && step.op === 'commit' && actor.mode === 'tx';
    if (actor.isClosed) {
      this.#requeued.push(...actor.uncommitted.flatMap(({ held }) => held), ...actor.held);
      [actor.held, actor.uncommitted, actor.consumer] = [[], [], null];
    }
    return actor.error === null ? (result ?? 'ok') : { closed: actor.error };
  }

  /** The listed difference that the last step has reached, if any. It ends the sequence. */
  listedAfter(step: Step): string | null {
    const consumed = [...this.#channels.values()].flatMap(({ consumer }) => consumer?.queue ?? []);
    if (this.#listed.reorders(step, this.#requeued)) return 'listed: order of requeued messages';
    if (this.#listed.regroups(step, this.#requeued, consumed)) return 'listed: order of a requeued batch';
    if (this.#listed.expiresDuringRetry(this.#requeued)) return 'listed: expiry during a delayed retry';
    if (this.#rejectedHolders > 1) return 'listed: order of the dead letters of a multiple nack';
    if (this.#isRoutedLate) return 'listed: a transaction is routed at its commit';
    if (this.#isCommitRefused) return 'listed: a refused commit applies nothing';
    if (this.#hasClosed && this.#listed.mayStayHeld(this.#requeued)) return 'listed: single active consumer';
    if (this.#hasClosed && this.#listed.sparesNeighbours(step, this.#requeued))
      return 'listed: delivery limit of a closed channel';
    return this.#listed.dropsRequeued(this.#requeued, consumed) ? 'listed: requeue at the length limit' : null;
  }

  /** The queues' counts, and what the channels have received since `endStep`. */
  async observe(): Promise<object> {
    const queues: Record<string, readonly number[]> = {};
    await Promise.all(
      this.#listed.queues.map(async (name) => {
        const counts = await this.#counts(name);
        if (counts === null) this.#onDeleted(name);
        else queues[name] = counts;
      }),
    );
    const consuming = [...this.#channels.values()].filter(({ consumer }) => consumer !== null);
    await Promise.all(consuming.map(({ channel }) => channel.checkExchange('amq.direct')));
    const received = [...this.#channels].flatMap(([id, { events, returns }]): [string, unknown][] => [
      ...(events.length > 0 ? [[`channel ${id}`, [...events]] as [string, unknown]] : []),
      ...(returns.length > 0 ? [['returns', [...returns]] as [string, unknown]] : []),
    ]);
    return { ...queues, ...Object.fromEntries(received) };
  }

  endStep(): void {
    this.#listed.onStepEnd();
    for (const channel of this.#channels.values()) [channel.events, channel.returns] = [[], []];
  }

  /** Takes all ready messages. Dead letters are sorted, because two queues may send them at once. */
  async drain(): Promise<object> {
    const left: Record<string, unknown[]> = {};
    const probe = await this.#probe();
    for (const queue of this.#listed.queues) {
      if (this.#listed.skips({ op: 'get', channel: 0, queue })) continue;
      const messages: Message[] = [];
      for (let next; (next = await probe.get(queue, { noAck: true })) !== false;) messages.push(next);
      const order = ({ content, properties }: Message): string =>
        `${content.toString()} ${String(properties.headers?.['x-last-death-queue'])}`;
      if (queue === this.#named(DEAD_QUEUE)) messages.sort((a, b) => order(a).localeCompare(order(b)));
      left[queue] = messages.map((message) => shown({ ...message, fields: { ...message.fields, messageCount: 0 } }));
    }
    return left;
  }

  async cleanUp(): Promise<void> {
    for (const { channel, isClosed } of this.#channels.values()) if (!isClosed) await channel.close();
    const probe = await this.#probe();
    for (const queue of [...QUEUES, DEAD_QUEUE]) await probe.deleteQueue(this.#named(queue));
    for (const exchange of EXCHANGES) await probe.deleteExchange(this.#named(exchange));
    await this.#connection.close();
  }

  /** As JSON, with the names that the steps use. */
  anonymous(value: unknown): unknown {
    return JSON.parse(JSON.stringify(value).replaceAll(this.#prefix, 'N.'));
  }

  #named<Value>(value: Value): Value {
    return JSON.parse(JSON.stringify(value).replaceAll('"N.', `"${this.#prefix}`)) as Value;
  }

  async #counts(queue: string): Promise<readonly number[] | null> {
    const probe = await this.#probe(queue);
    try {
      const { messageCount, consumerCount } = await probe.checkQueue(queue);
      if (!this.#listed.countsMessages(queue)) return [await this.#streamLength(queue, probe)];
      return this.#listed.countsConsumers(queue) ? [messageCount, consumerCount] : [messageCount];
    } catch (error) {
      if (this.#probes.get(queue)?.error?.[0] === NOT_FOUND) return null;
      throw error;
    }
  }

  async #streamLength(queue: string, probe: Channel): Promise<number> {
    const known = this.#lengths.get(queue);
    if (known !== undefined) return known.seen;
    const length = { seen: 0 };
    this.#lengths.set(queue, length);
    await probe.prefetch(1000);
    await probe.consume(queue, () => (length.seen += 1), { arguments: { 'x-stream-offset': 'first' } });
    return length.seen;
  }

  #onDeleted(queue: string): void {
    this.#lengths.delete(queue);
    this.#listed.onDeleted(queue);
    this.#version += 1;
    // Their tags stay valid, but they belong to no later queue of this name.
    for (const channel of this.#channels.values())
      channel.held = channel.held.map((held) => (held.queue === queue ? { ...held, queue: '' } : held));
  }

  /** The step's channel, or the next one that can do more with it. */
  #actor(step: Step): number {
    const suits = (channel?: ObservedChannel): boolean => {
      if (step.op === 'consume') return (channel?.consumer ?? null) === null;
      if (step.op === 'cancel') return (channel?.consumer ?? null) !== null;
      return !('pick' in step) || (channel?.held.length ?? 0) > 0;
    };
    const ids = CHANNELS.map((offset) => (step.channel + offset) % CHANNELS.length);
    return ids.find((id) => suits(this.#channels.get(id))) ?? step.channel;
  }

  /** All but the last start in confirm mode. */
  async #channel(id: number): Promise<ObservedChannel> {
    const known = this.#channels.get(id);
    if (known?.isClosed === false) return known;
    const opened = await ObservedChannel.open(this.#connection);
    if (id !== CHANNELS.at(-1)) await opened.call('confirm');
    this.#channels.set(id, opened);
    return opened;
  }

  async #call(step: Step, actor: ObservedChannel, id: number): Promise<unknown> {
    const { channel } = actor;
    switch (step.op) {
      case 'declare': {
        const { messageCount } = await channel.assertQueue(step.queue, { ...step, durable: step.exclusive !== true });
        this.#listed.onDeclared(step.queue, step);
        return this.#shownCount(step.queue, messageCount);
      }
      case 'check':
        return (await channel.checkQueue(step.queue)).messageCount;
      case 'purge':
        return (await channel.purgeQueue(step.queue)).messageCount;
      case 'delete':
        return this.#shownCount(step.queue, (await channel.deleteQueue(step.queue, step)).messageCount);
      case 'exchange':
        return void (await channel.assertExchange(step.exchange, step.type, step.options));
      case 'delete-exchange':
        return void (await channel.deleteExchange(step.exchange, step));
      case 'bind':
      case 'unbind': {
        const kind = this.#named<readonly string[]>(EXCHANGES).includes(step.destination) ? 'Exchange' : 'Queue';
        return void (await channel[`${step.op}${kind}`](step.destination, step.source, step.key, step.arguments));
      }
      case 'publish':
        return this.#publish(step, actor);
      case 'get': {
        const message = await channel.get(step.queue, step);
        if (message !== false)
          this.#hold(actor, { message, queue: step.queue, holder: `get ${this.#nextId++}` }, step.noAck);
        return message === false ? 'empty' : shown(message);
      }
      case 'consume':
        return actor.consumer === null ? this.#consume(step, actor, id) : SKIPPED;
      case 'cancel':
        await channel.cancel(actor.consumer?.tag ?? 'unknown');
        return void (actor.consumer = null);
      case 'qos':
        return void (await channel.prefetch(step.prefetch));
      case 'ack':
      case 'nack':
      case 'reject':
        return this.#settle(step, actor);
      case 'ack-unknown':
        return channel.ack({ fields: { deliveryTag: 9999 } } as Message);
      case 'recover':
        this.#requeued.push(...actor.held.splice(0));
        return void (await channel.recover());
      case 'close':
        return channel.close();
      case 'confirm':
      case 'tx':
        return actor.call(step.op);
      case 'commit':
      case 'rollback':
        return this.#endTransaction(step.op, actor);
    }
  }

  #shownCount(queue: string, count: number): number | null {
    return this.#listed.countsMessages(queue) ? count : null;
  }

  #hold(actor: ObservedChannel, held: Held, noAck = false): void {
    this.#listed.onDelivered(held);
    if (!noAck) actor.held.push(held);
  }

  #publish({ exchange, key, count, options }: StepOf<'publish'>, actor: ObservedChannel): Promise<unknown> | undefined {
    if (actor.mode === 'tx') actor.publishedAt ??= this.#version;
    const confirms = actor.mode === 'confirm' ? actor.nextConfirms(count) : undefined;
    for (let index = 0; index < count; index += 1) {
      const body = Buffer.from(String(this.#nextId++).padStart(BODY_BYTES, '0'));
      actor.channel.publish(exchange, key, body, options as Options.Publish);
    }
    return confirms;
  }

  async #consume(step: StepOf<'consume'>, actor: ObservedChannel, id: number): Promise<void> {
    const { queue, prefetch, noAck = false, exclusive = false } = step;
    const consumerTag = `consumer ${this.#nextId++}`;
    const onMessage = (message: Message | null): void => {
      actor.events.push(message === null ? 'cancelled' : shown(message));
      if (message === null) actor.consumer = null;
      else this.#hold(actor, { message, queue, holder: consumerTag }, noAck);
    };
    // RabbitMQ's quorum queues pace a consumer without acknowledgements by its prefetch, so its share would depend on timing.
    if (noAck || prefetch !== undefined) await actor.channel.prefetch(noAck ? 0 : (prefetch ?? 0));
    await actor.channel.consume(queue, onMessage, {
      consumerTag,
      noAck,
      exclusive,
      arguments: step.arguments ?? this.#listed.consumerArguments(queue, id),
    });
    this.#listed.onConsumer(queue);
    actor.consumer = { tag: consumerTag, queue };
  }

  #settle(
    { op, pick, multiple = false, requeue = false }: StepOf<'ack' | 'nack' | 'reject'>,
    actor: ObservedChannel,
  ): unknown {
    const index = pick % actor.held.length;
    const message = actor.held[index]?.message;
    if (message === undefined) return SKIPPED;
    const held = multiple ? actor.held.splice(0, index + 1) : actor.held.splice(index, 1);
    if (op === 'nack' && !requeue) this.#rejectedHolders = new Set(held.map(({ holder }) => holder)).size;
    if (actor.mode === 'tx') actor.uncommitted.push({ held, requeue });
    else if (requeue) this.#requeued.push(...held);
    if (op === 'ack') actor.channel.ack(message, multiple);
    else if (op === 'nack') actor.channel.nack(message, multiple, requeue);
    else actor.channel.reject(message, requeue);
    return held.map((each) => each.message.content.toString());
  }

  async #endTransaction(op: 'commit' | 'rollback', actor: ObservedChannel): Promise<void> {
    await actor.call(op);
    actor.publishedAt = null;
    for (const { held, requeue } of actor.uncommitted.splice(0))
      if (op === 'rollback') actor.held.push(...held);
      else if (requeue) this.#requeued.push(...held);
    actor.held.sort((a, b) => a.message.fields.deliveryTag - b.message.fields.deliveryTag);
  }
}
