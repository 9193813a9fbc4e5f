/** Three simulated nodes that hold a shape. Their caches are so small that the backlog at size N does not fit. */
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { optionHeaders } from '../../../src/message/index.ts';
import type { Consumer, ConsumerOptions, Delivery, Queues } from '../../../src/queue/service/index.ts';
import type { Shape } from './dimensions.ts';

const SETTINGS = [
  'checkpoint.bytes=67108864',
  'journal.file.bytes=4194304',
  'log.retention.check.interval.ms=300000',
  'log.level=warn',
];
const MEMORY_BUDGET = 4 << 20;
export const DAY_MS = 86_400_000;
export const ACK = { kind: 'ack' } as const;
/** Messages that each of the shape's consumers holds. */
const HELD = 20;
/** From the first send until the first due time, and from there until the last. */
const DUE_AFTER_MS = 20_000;
const DUE_SPAN_MS = 1000;
/** The index has written its checkpoint by then. */
export const REST_MS = 10_000;

export interface Holder {
  readonly consumer: Consumer;
  readonly held: Delivery[];
}

export function valueOf(result) {
  if (result.kind !== 'ok') throw new Error(JSON.stringify(result));
  return result.value;
}

export class Rig {
  readonly cluster: SimCluster;
  readonly shape: Shape;
  readonly holders: Holder[] = [];
  /** The leader of the first partition of `jobs`, and the other nodes. */
  leader = 0;
  followers: number[] = [];
  #sent = 0;
  #firstDue = 0;

  constructor(shape: Shape) {
    this.shape = shape;
    const settings = [...SETTINGS, `tail.max.bytes=${shape.tailBytes}`];
    this.cluster = new SimCluster({ nodes: 3, seed: 1, settings, sizes: { memoryBudget: MEMORY_BUDGET } });
  }

  /** From the files and the index stores of all nodes, since the last call. */
  takeBytesRead(): number {
    const disks = this.cluster.numbers().map((node) => this.cluster.machine(node).disk);
    const bytes = disks.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
    for (const disk of disks) disk.bytesRead = 0;
    return bytes;
  }

  async start(): Promise<void> {
    const { cluster, shape } = this;
    await cluster.startAll();
    await this.declare('jobs', shape.partitions, shape.keys > 0 ? { 'queue.order': 'key' } : {});
    await this.declare('empty', shape.partitions);
    await cluster.run(200);
    this.leader = Number(cluster.leader('jobs', 0));
    this.followers = cluster.numbers().filter((node) => node !== this.leader);
    await this.#addQueues();
    await this.#addConsumers();
    const dueAt = cluster.world.now() + DUE_AFTER_MS;
    this.#firstDue = cluster.machine(this.leader).clock.wallNow() + DUE_AFTER_MS;
    for (let sent = 0; sent < shape.backlog; sent += shape.batch) await this.send(this.leader, shape.batch);
    await cluster.run(dueAt - cluster.world.now() - 10);
  }

  node(number: number) {
    const running = this.cluster.node(number);
    if (running === null) throw new Error(`node ${number} has ended: ${JSON.stringify(this.cluster.ends)}`);
    return running.node;
  }

  on(node: number): Queues {
    return this.node(node).queues.internal;
  }

  async call(pending: Promise<unknown>) {
    return valueOf(await this.cluster.wait(pending));
  }

  declare(name: string, partitions = 1, configs = {}): Promise<unknown> {
    return this.call(this.#declaring(name, partitions, configs));
  }

  /** One batch of the shape's messages to `jobs`. */
  async send(node: number, count: number): Promise<void> {
    const sends = Array.from({ length: count }, () => this.on(node).publish('jobs', this.#message(this.#sent++)));
    (await this.cluster.wait(Promise.all(sends))).forEach(valueOf);
  }

  consume(node: number, topic: string, options: Partial<ConsumerOptions>): Holder {
    const held: Delivery[] = [];
    const started = this.on(node).consume({
      sources: [{ topic }],
      prefetch: HELD,
      onDeliveries: (deliveries) => held.push(...deliveries),
      onEnd: (error) => this.cluster.world.fail(new Error(error.message)),
      ...options,
    });
    return { consumer: valueOf(started), held };
  }

  /** A consumer that acknowledges at once, and then reports the message. */
  work(node: number, topic: string, options: Partial<ConsumerOptions>, onDone: (delivery: Delivery) => void): Consumer {
    const onDeliveries = (deliveries: readonly Delivery[]): void => {
      for (const each of deliveries)
        void consumer
          .settle(each, ACK)
          .then(valueOf)
          .then(() => onDone(each));
    };
    const { consumer } = this.consume(node, topic, { ...options, onDeliveries });
    return consumer;
  }

  /** Called when a message of the queue `empty` is acknowledged. */
  onPassed = (_delivery: Delivery): void => undefined;

  until(holds: () => boolean, what: string): Promise<number> {
    return this.cluster.until(holds, 60_000, what);
  }

  #declaring(name: string, partitions = 1, configs = {}): Promise<unknown> {
    return this.on(1).declare(name, { partitions, configs: { 'queue.lock.ms': String(DAY_MS), ...configs } });
  }

  #message(index: number) {
    const { messageBytes, priorities, dueTimes, keys } = this.shape;
    const headers = optionHeaders({
      priority: priorities > 1 ? index % priorities : undefined,
      deliverAt: dueTimes > 0 ? this.#firstDue + Math.floor(((index % dueTimes) * DUE_SPAN_MS) / dueTimes) : undefined,
    });
    return { value: Buffer.alloc(messageBytes), key: keys > 0 ? Buffer.from(`key ${index % keys}`) : null, headers };
  }

  async #sendPlain(topic: string, count: number): Promise<void> {
    const message = { value: Buffer.alloc(10), headers: optionHeaders({ ttl: DAY_MS }) };
    const sends = Array.from({ length: count }, () => this.on(this.leader).publish(topic, message));
    (await this.cluster.wait(Promise.all(sends))).forEach(valueOf);
  }

  async #addQueues(): Promise<void> {
    const names = Array.from({ length: this.shape.queues }, (_, index) => `other-${index}`);
    (await this.cluster.wait(Promise.all(names.map((name) => this.#declaring(name))))).forEach(valueOf);
    await this.cluster.run(200);
    const holders = names.map((name, index) => this.consume(this.followers[index % 2], name, {}));
    for (const name of names) await this.#sendPlain(name, 1);
    await this.until(() => holders.every(({ held }) => held.length === 1), 'each other queue has delivered');
  }

  /** They use the followers, so that they outlive the leader. */
  async #addConsumers(): Promise<void> {
    const { consumers, selectors } = this.shape;
    for (let index = 0; index < consumers; index += 1) {
      this.holders.push(this.consume(this.followers[index % 2], 'jobs', { credit: HELD }));
      this.work(this.followers[index % 2], 'empty', {}, (delivery) => this.onPassed(delivery));
    }
    for (let left = consumers * HELD; left > 0; left -= 500) await this.#sendPlain('jobs', Math.min(left, 500));
    await this.until(() => this.holders.every(({ held }) => held.length === HELD), 'the consumers hold messages');
    for (let index = 0; index < selectors; index += 1)
      for (const topic of ['jobs', 'empty'])
        this.consume(this.followers[index % 2], topic, { selector: `tenant = 'tenant ${index}'` });
  }
}
