/** AMQP connections that take the nodes in turn, and the queues of one shape. */
import { randomInt, randomUUID } from 'node:crypto';
import { connect } from 'amqplib';
import type { Channel, ChannelModel, ConfirmChannel, ConsumeMessage } from 'amqplib';
import { QUEUE_ARGUMENTS } from '../workloads/amqp.ts';
import { stampedBody, times } from './load.ts';
import type { Load } from './load.ts';

export function publishConfirmed(channel: ConfirmChannel, key: string, exchange = ''): Promise<void> {
  const properties = { persistent: true, messageId: randomUUID(), headers: { tenant: 'a' } };
  return new Promise((resolve, reject) => {
    channel.publish(exchange, key, stampedBody(), properties, (error: Error | null) =>
      error ? reject(error) : resolve(),
    );
  });
}

export class AmqpClients {
  readonly prefix = `flotilla-bench-${Date.now()}`;
  readonly #urls: readonly string[];
  readonly #load: Load;
  readonly #connections: ChannelModel[] = [];
  readonly #queues: string[] = [];
  #dialed = 0;

  constructor(urls: readonly string[], load: Load) {
    this.#urls = urls;
    this.#load = load;
  }

  /** The caller closes it. */
  async dial(): Promise<ChannelModel> {
    const connection = await connect(this.#urls[this.#dialed++ % this.#urls.length] ?? '', { noDelay: true });
    connection.on('error', this.#load.fail);
    return connection;
  }

  async #open(): Promise<ChannelModel> {
    const connection = await this.dial();
    this.#connections.push(connection);
    return connection;
  }

  async channel(): Promise<Channel> {
    return (await this.#open()).createChannel();
  }

  async declare(count: number): Promise<readonly string[]> {
    const channels = await Promise.all(this.#urls.map(() => this.channel()));
    await times(count, (index) => {
      const name = `${this.prefix}-${index}`;
      this.#queues.push(name);
      return channels[index % channels.length]?.assertQueue(name, { arguments: QUEUE_ARGUMENTS });
    });
    return this.#queues;
  }

  async fill(queue: string): Promise<void> {
    const channel = await (await this.#open()).createConfirmChannel();
    await this.#load.fill(1, () => publishConfirmed(channel, queue));
  }

  senders(count: number, keys: readonly string[], periodMs = 0, exchange = ''): Promise<void> {
    return times(count, async () => {
      const channel = await (await this.#open()).createConfirmChannel();
      this.#load.repeat(() => publishConfirmed(channel, keys[randomInt(keys.length)] ?? '', exchange), periodMs);
    });
  }

  /** Handles one message at a time. */
  async handle(
    channel: Channel,
    queue: string,
    prefetch: number,
    handler: (message: ConsumeMessage) => unknown,
  ): Promise<void> {
    const load = this.#load;
    let last: Promise<unknown> = Promise.resolve();
    await channel.prefetch(prefetch);
    await channel.consume(queue, (message) => {
      if (message === null) return load.fail(new Error(`queue ${queue} was deleted`));
      last = last.then(() => load.isRunning && handler(message)).catch(load.fail);
    });
  }

  async consume(queue: string, prefetch: number, shared?: Channel): Promise<void> {
    const channel = shared ?? (await this.channel());
    await this.handle(channel, queue, prefetch, (message) => {
      this.#load.received(message.content);
      channel.ack(message);
    });
  }

  /** One consumer for each queue, on a node that is unrelated to its leader. */
  async consumeAll(): Promise<void> {
    const channels = await Promise.all(this.#urls.map(() => this.channel()));
    for (const [index, queue] of this.#queues.entries())
      await this.consume(queue, 30, channels[Math.floor(index / channels.length) % channels.length]);
  }

  async close(): Promise<void> {
    await Promise.all(this.#connections.map((connection) => connection.close()));
    const connection = await this.dial();
    const channel = await connection.createChannel();
    for (const queue of this.#queues) await channel.deleteQueue(queue);
    await connection.close();
  }
}
