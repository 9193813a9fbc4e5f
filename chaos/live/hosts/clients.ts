/**
 * The client programs of `--hosts`. Each library has its default timeouts, and no program has a watchdog: one leaves a node only
 * when its library does, or when the node closes the connection. They end with the round's process.
 */
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as amqplib from 'amqplib';
import type * as kafkajs from 'kafkajs';
import { connect } from '../../../src/client/connect.ts';
import type { Client } from '../../../src/client/index.ts';
import { KAFKA_PORT } from './host-cluster.ts';
import type { Role, Traffic } from './traffic.ts';

/** Settles when it has to be restarted, or has nothing more to send. */
type Program = (addresses: readonly string[], traffic: Traffic) => Promise<unknown>;

export interface HostClient extends Readonly<Record<Role, Program>> {
  readonly name: string;
  /** The package that it needs. */
  readonly library?: string;
  readonly isQueue: boolean;
}

const SEND_EVERY_MS = 500;
const RESTART_MS = 200;

const load = createRequire(import.meta.url);
const brokersAt = (addresses: readonly string[]): string[] => addresses.map((address) => `${address}:${KAFKA_PORT}`);

async function keepSending(
  traffic: Traffic,
  send: (body: string) => Promise<unknown>,
  isOpen: () => boolean = () => true,
): Promise<void> {
  for (; traffic.isSending && isOpen(); await sleep(SEND_EVERY_MS)) await traffic.send(send);
}

function openKafkajs(addresses: readonly string[]): kafkajs.Kafka {
  const { Kafka, logLevel } = load('kafkajs') as typeof kafkajs;
  return new Kafka({ brokers: brokersAt(addresses), logLevel: logLevel.NOTHING });
}

const overKafkajs: HostClient = {
  name: 'kafkajs',
  library: 'kafkajs',
  isQueue: false,
  async producer(addresses, traffic) {
    const producer = openKafkajs(addresses).producer();
    await producer.connect();
    await keepSending(traffic, (value) => producer.send({ topic: traffic.topic, acks: -1, messages: [{ value }] }));
  },
  async consumer(addresses, traffic) {
    const consumer = openKafkajs(addresses).consumer({ groupId: traffic.topic });
    const gaveUp = new Promise<void>((resolve) => {
      consumer.on(consumer.events.CRASH, ({ payload }) => {
        traffic.recordError('consumer', payload.error);
        if (!payload.restart) resolve();
      });
    });
    await consumer.connect();
    await consumer.subscribe({ topic: traffic.topic, fromBeginning: true });
    await consumer.run({ eachMessage: ({ message }) => Promise.resolve(traffic.receive(String(message.value))) });
    await gaveUp;
  },
};

function onChannel(
  role: Role,
  work: (channel: amqplib.ConfirmChannel, traffic: Traffic, isOpen: () => boolean) => Promise<unknown>,
): Program {
  return async ([address], traffic) => {
    const onError = (error: unknown): void => traffic.recordError(role, error);
    const connection = await (load('amqplib') as typeof amqplib).connect(`amqp://${address}`);
    connection.on('error', onError);
    const channel = await connection.createConfirmChannel();
    let isOpen = true;
    channel.on('error', onError).on('close', () => (isOpen = false));
    await work(channel, traffic, () => isOpen);
  };
}

const overAmqplib: HostClient = {
  name: 'amqplib',
  library: 'amqplib',
  isQueue: true,
  producer: onChannel('producer', (channel, traffic, isOpen) => {
    const send = (body: string): Promise<void> => {
      channel.sendToQueue(traffic.topic, Buffer.from(body), { persistent: true });
      return channel.waitForConfirms();
    };
    return keepSending(traffic, send, isOpen);
  }),
  consumer: onChannel(
    'consumer',
    (channel, traffic) =>
      new Promise<void>((resolve, reject) => {
        const onMessage = (message: amqplib.ConsumeMessage | null): void => {
          if (message === null) return resolve();
          traffic.receive(message.content.toString());
          channel.ack(message);
        };
        channel.on('close', resolve);
        channel.consume(traffic.topic, onMessage).catch(reject);
      }),
  ),
};

function onClient(role: Role, work: (client: Client, traffic: Traffic) => Promise<unknown>): Program {
  return async (addresses, traffic) => {
    const client = await connect(brokersAt(addresses), { onError: (error) => traffic.recordError(role, error) });
    try {
      await work(client, traffic);
    } finally {
      await client.close();
    }
  };
}

const overTopic: HostClient = {
  name: 'flotilla-topic',
  isQueue: false,
  producer: onClient('producer', (client, traffic) =>
    keepSending(traffic, (body) => client.produce(traffic.topic, body)),
  ),
  consumer: onClient('consumer', async (client, traffic) => {
    const options = { from: 'earliest', group: traffic.topic } as const;
    const runner = await client.consume(traffic.topic, (message) => traffic.receive(message.text()), options);
    await runner.done;
  }),
};

const overQueue: HostClient = {
  name: 'flotilla-queue',
  isQueue: true,
  producer: onClient('producer', async (client, traffic) => {
    const queue = await client.queue(traffic.topic);
    await keepSending(traffic, (body) => queue.send(body));
  }),
  consumer: onClient('consumer', async (client, traffic) => {
    const queue = await client.queue(traffic.topic);
    await queue.work((job) => traffic.receive(job.text())).done;
  }),
};

export const HOST_CLIENTS: readonly HostClient[] = [overKafkajs, overAmqplib, overTopic, overQueue];

export function isInstalled({ library }: HostClient): boolean {
  try {
    if (library !== undefined) load.resolve(library);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND') return false;
    throw error;
  }
}

/** Restarts a program that ends, each time with the next address first. */
async function supervise(program: Program, role: Role, addresses: readonly string[], traffic: Traffic): Promise<void> {
  for (let order = addresses; ; order = [...order.slice(1), ...order.slice(0, 1)]) {
    await program(order, traffic).catch((error: unknown) => traffic.recordError(role, error));
    if (role === 'producer' && !traffic.isSending) return;
    await sleep(RESTART_MS);
  }
}

export function startClient(client: HostClient, addresses: readonly string[], traffic: Traffic): void {
  for (const role of ['producer', 'consumer'] as const) void supervise(client[role], role, addresses, traffic);
}

/** Reads a topic again from its start. Its consumer cannot notice the loss of records that it has already read. */
export function startReread(addresses: readonly string[], traffic: Traffic): void {
  const found = traffic.beginReread();
  const reader = onClient('consumer', async (client) => {
    const runner = await client.consume(traffic.topic, (message) => found(message.text()), { from: 'earliest' });
    await runner.done;
  });
  void supervise(reader, 'consumer', addresses, traffic);
}
