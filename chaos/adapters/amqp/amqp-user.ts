/** An AMQP client program's connection, which it reopens on any node when it is lost, and its management requests. */
import type { Fields, MethodName } from '../../../src/protocols/amqp/codec/methods.ts';
import { AmqpClient } from '../../wire/amqp-client.ts';
import type { Operation, QueueOptions, TrackedQueue } from '../ledger/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';
import { argumentTable, Channel } from './channel.ts';
import type { Arguments, ChannelMode } from './channel.ts';

export const NOT_FOUND = 404;
export const PRECONDITION_FAILED = 406;

export function amqpScenario(start: Scenario['start']): Scenario {
  return { protocols: ['amqp'], settings: ['amqp.guest.loopback.only=false'], start };
}

interface Link {
  readonly client: AmqpClient;
  readonly channels: Channel[];
}

export class AmqpUser {
  readonly context: ScenarioContext;
  readonly user: User;
  #link: Promise<Link> | null = null;
  #control: Channel | null = null;

  constructor(context: ScenarioContext, user: User | string) {
    this.context = context;
    this.user = typeof user === 'string' ? context.user(user) : user;
  }

  /** A new, open channel. */
  async channel(mode: ChannelMode = 'confirm'): Promise<Channel> {
    for (;;) {
      const { client, channels } = await (this.#link ??= this.#connect());
      if (client.closed) continue;
      const channel = new Channel(this.context, client, this.user.name, channels.length + 1, mode);
      channels.push(channel);
      await channel.call(mode === 'tx' ? 'tx.select' : 'confirm.select');
      if (channel.isOpen) return channel;
      await channel.ended;
    }
  }

  /** Closes the connection. The next channel opens another. */
  async disconnect(how: 'close' | 'reset'): Promise<void> {
    const link = await this.#link;
    if (link === null) return;
    this.#link = null;
    for (const channel of link.channels) channel.abandon();
    if (how === 'close') link.client.send(0, 'connection.close', { replyCode: 200 });
    else link.client.destroy();
    await Promise.all(link.channels.map(({ ended }) => ended));
  }

  /** Stops reading the open connection, until the result is called. */
  async stopReading(): Promise<() => void> {
    const link = await this.#link;
    link?.client.setReading(false);
    return () => link?.client.setReading(true);
  }

  /** Sends a request once, and reports its outcome to the operation. */
  async attempt<Name extends MethodName>(
    operation: Operation | null,
    name: Name,
    fields: Partial<Fields<Name>>,
    expectedErrors: readonly number[] = [],
  ): Promise<'done' | 'refused' | 'unknown'> {
    const channel = this.#control?.isOpen === true ? this.#control : (this.#control = await this.channel());
    channel.expectedErrors.clear();
    for (const code of expectedErrors) channel.expectedErrors.add(code);
    if ((await channel.call(name, fields)) !== null) {
      operation?.done();
      return 'done';
    }
    if (channel.errorCode === 0) return 'unknown';
    operation?.refused();
    return 'refused';
  }

  /** Repeats a request that does no harm if it takes effect twice, or late. False: a healthy cluster refused it. */
  async ensure<Name extends MethodName>(name: Name, fields: Partial<Fields<Name>>): Promise<boolean> {
    const { ledger, health } = this.context;
    for (;;) {
      const since = ledger.now();
      const outcome = await this.attempt(null, name, fields);
      if (outcome === 'done') return true;
      if (outcome === 'refused' && health.isCalm(since, ledger.now())) return false;
      await this.user.pause(300);
    }
  }

  /** Declares the queue `SCENARIO.name`. `rules` must say what the arguments mean. */
  async queue(
    name: string,
    values: Arguments = {},
    rules: QueueOptions = {},
    flags: Partial<Fields<'queue.declare'>> = {},
  ): Promise<TrackedQueue> {
    const { name: scenario, lockMs, ledger } = this.context;
    const queue = `${scenario}.${name}`;
    await this.ensure('queue.declare', {
      queue,
      durable: true,
      arguments: argumentTable({ 'x-consumer-timeout': lockMs, ...values }),
      ...flags,
    });
    return ledger.queue(queue, rules);
  }

  /** Declares the exchange `SCENARIO.name`, and returns that name. */
  async exchange(name: string, type: string, values: Arguments = {}): Promise<string> {
    const exchange = `${this.context.name}.${name}`;
    await this.ensure('exchange.declare', { exchange, type, durable: true, arguments: argumentTable(values) });
    return exchange;
  }

  bind({ name: queue }: TrackedQueue, exchange: string, routingKey = ''): Promise<boolean> {
    return this.ensure('queue.bind', { queue, exchange, routingKey });
  }

  async #connect(): Promise<Link> {
    const { user, context } = this;
    for (;;) {
      const client = await user.connect(() => new AmqpClient(user.ports.clock), 'amqp');
      const since = context.ledger.now();
      const link: Link = { client, channels: [] };
      user.lastRequest = () => client.lastSent;
      await untilClosed(client.login());
      const own = this.#link;
      client.onClose = () => {
        if (this.#link === own) this.#link = null;
        for (const channel of link.channels) channel.end();
        if (client.error !== null && context.health.isCalm(since, context.ledger.now()))
          context.ledger.report(
            'A7',
            `a healthy cluster closed the connection of ${user.name}: ${client.error.replyText}`,
          );
      };
      if (!client.closed) return link;
      await user.pause(200);
    }
  }
}

/** The arguments and the rules of a queue that dead-letters to `target` through the default exchange. */
export function deadLettersTo(target: TrackedQueue): { readonly values: Arguments; readonly rules: QueueOptions } {
  return {
    values: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': target.name },
    rules: { deadLetter: [{ queue: target }] },
  };
}
