/** Three simulated nodes with the default checkpoint size, and AMQP clients that each wait for one small message. */
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { AmqpClient } from '../../../chaos/wire/amqp-client.ts';
import { sleep as sleepOn } from '../../../src/platform/ports/index.ts';
import { StepCounter } from './step-counter.ts';

const SETTINGS = [
  'protocols=amqp',
  'amqp.guest.loopback.only=false',
  'checkpoint.bytes=67108864',
  'log.retention.check.interval.ms=300000',
  'transaction.state.log.num.partitions=12',
  'log.level=warn',
];
const MESSAGE = { properties: { deliveryMode: 2 }, body: Buffer.alloc(300) };
/** Far above the time of a disk, and below the timeouts between nodes. */
const ROUND_TRIP_MS = 80;

/** A connection with one channel. */
export class Channel {
  onDelivery = (deliveryTag: number, _isRedelivered: boolean): void => this.ack(deliveryTag);
  readonly #client: AmqpClient;
  readonly #waiting: (() => void)[] = [];

  constructor(client: AmqpClient) {
    this.#client = client;
    client.listeners.set(1, (method) => {
      if (method.name === 'basic.deliver') return this.onDelivery(method.deliveryTag, method.redelivered);
      if (method.name !== 'basic.ack' && !method.name.endsWith('-ok')) throw new Error(JSON.stringify(method));
      this.#waiting.shift()?.();
    });
  }

  call(name, fields = {}, content?): Promise<void> {
    this.#client.send(1, name, fields, content);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  ack(deliveryTag: number): void {
    this.#client.send(1, 'basic.ack', { deliveryTag });
  }

  publish(queue: string): void {
    this.#client.send(1, 'basic.publish', { routingKey: queue }, MESSAGE);
  }

  confirmed(queue: string, body = MESSAGE.body): Promise<void> {
    return this.call('basic.publish', { routingKey: queue }, { ...MESSAGE, body });
  }
}

/** @param utilization of each node's event loop, which the simulator cannot measure */
export async function startRig(utilization = 0) {
  const cluster = new SimCluster({ nodes: 3, seed: 1, settings: SETTINGS });
  const counter = new StepCounter(cluster, utilization);
  await cluster.startAll();
  const { clock, network, random } = cluster.clientPorts();
  const [{ port }] = cluster.config(1).protocols;
  const sleep = (ms) => sleepOn(clock, ms);

  async function connect(node: number, mode?: 'confirm.select' | 'tx.select'): Promise<Channel> {
    const client = await cluster.wait(new AmqpClient(clock).connect(network, cluster.host(node), port));
    await cluster.wait(client.login());
    const channel = new Channel(client);
    await cluster.wait(channel.call('channel.open'));
    if (mode !== undefined) await cluster.wait(channel.call(mode));
    return channel;
  }

  async function declare(count: number): Promise<string[]> {
    const channels = [await connect(1), await connect(2), await connect(3)];
    const queues = Array.from({ length: count }, (_, at) => `q${at}`);
    for (const [at, queue] of queues.entries())
      await cluster.wait(channels[at % 3].call('queue.declare', { queue, durable: true }));
    return queues;
  }

  async function consume(channel: Channel, queue: string, prefetchCount = 30): Promise<void> {
    await cluster.wait(channel.call('basic.qos', { prefetchCount }));
    await cluster.wait(channel.call('basic.consume', { queue, consumerTag: queue }));
  }

  /** Delays the links between nodes. The result tells how many of their round trips an action takes. */
  function slowLinks(): (action: () => Promise<unknown>) => Promise<number> {
    const latency = { least: ROUND_TRIP_MS / 2, tail: 0 };
    for (const from of cluster.numbers())
      for (const to of cluster.numbers())
        if (from !== to) cluster.world.network.setLatency(cluster.machine(from), cluster.machine(to), latency);
    return async (action) => {
      const since = cluster.world.now();
      await cluster.wait(action());
      return Math.round((2 * (cluster.world.now() - since)) / ROUND_TRIP_MS) / 2;
    };
  }

  return { cluster, counter, clock, random, sleep, connect, declare, consume, slowLinks };
}

export type Rig = Awaited<ReturnType<typeof startRig>>;
