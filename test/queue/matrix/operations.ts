/** The rows of the cost matrix. They run in this order on one cluster, and each says how many items it has handled. */
import { millis } from '../../../raft/index.ts';
import type { StoredMessage } from '../../../src/queue/service/index.ts';
import { ACK, DAY_MS, REST_MS } from './rig.ts';
import type { Holder, Rig } from './rig.ts';

const JOBS = { topic: 'jobs' };
const REPEATS = 10;

export interface Meter {
  /** Discards what was counted so far. */
  restart(): void;
  /** Charges the buffers that the message keeps alive. */
  hold(message: StoredMessage): void;
}

type Operation = (rig: Rig, meter: Meter) => Promise<number>;

/** Consumers on the leader and on a follower in turn, each started when the one before it has a message. */
async function attach(rig: Rig): Promise<Holder[]> {
  const holders: Holder[] = [];
  for (let index = 0; index < REPEATS; index += 1) {
    const holder = rig.consume(index % 2 === 0 ? rig.leader : rig.followers[0], 'jobs', { prefetch: 1 });
    await rig.until(() => holder.held.length === 1, 'a new consumer has a message');
    holders.push(holder);
  }
  return holders;
}

async function takeOne(rig: Rig): Promise<void> {
  let isDone = false;
  const consumer = rig.work(rig.followers[0], 'jobs', { credit: 1 }, () => (isDone = true));
  await rig.until(() => isDone, 'a message is delivered and acknowledged');
  consumer.close();
}

export const OPERATIONS: Record<string, Operation> = {
  /** Half of the backlog, with its acknowledgements. */
  async deliver(rig, meter) {
    const count = rig.shape.backlog / 2;
    let done = 0;
    const consumers = [rig.leader, rig.followers[0]].map((node) =>
      rig.work(node, 'jobs', { prefetch: 25, credit: count / 2 }, (delivery) => {
        meter.hold(delivery);
        done += 1;
      }),
    );
    await rig.until(() => done === count, 'half of the backlog is done');
    for (const consumer of consumers) consumer.close();
    // Its changes to the index are written later.
    await rig.cluster.run(REST_MS);
    return count;
  },

  async peek(rig, meter) {
    const messages = await rig.call(
      rig.node(rig.leader).operations.internal.run('peek', JOBS, { state: 'ready', max: rig.shape.peeked }),
    );
    for (const message of messages) meter.hold(message);
    return messages.length;
  },

  async send(rig) {
    for (let round = 0; round < 2 * REPEATS; round += 1) await rig.send(1 + (round % 3), 5);
    return 10 * REPEATS;
  },

  /** One message at a time through a queue whose consumers all wait. */
  async pass(rig) {
    let passed = 0;
    rig.onPassed = () => (passed += 1);
    for (let sent = 1; sent <= 2 * REPEATS; sent += 1) {
      await rig.call(rig.on(rig.leader).publish('empty', { value: Buffer.alloc(rig.shape.messageBytes) }));
      await rig.until(() => passed === sent, 'the message has passed');
    }
    return passed;
  },

  async settle(rig) {
    const { consumer, held } = rig.holders[0];
    for (const delivery of held) await rig.call(consumer.settle(delivery, ACK));
    return held.length;
  },

  /** A consumer attaches to each partition. */
  async attach(rig) {
    for (const holder of await attach(rig)) rig.holders.push(holder);
    return REPEATS * rig.shape.partitions;
  },

  async close(rig) {
    for (const { consumer } of rig.holders.splice(-REPEATS)) {
      consumer.close();
      await rig.cluster.run(5);
    }
    return REPEATS * rig.shape.partitions;
  },

  /** The item is a second. It lasts for whole periods of the nodes' maintenance. */
  async wait(rig, meter) {
    await rig.cluster.run(REST_MS);
    meter.restart();
    await rig.cluster.run(30_000);
    return 30;
  },

  async declare(rig) {
    for (let index = 0; index < 3; index += 1) await rig.declare(`new-${index}`);
    return 3;
  },

  /** A new TTL on each partition, up to the next delivery. */
  async policy(rig) {
    const changes = [{ key: 'queue.ttl.ms', operation: 'set', value: String(DAY_MS) }];
    const resources = [{ resource: { kind: 'topic', name: 'jobs' }, replaceAll: false, changes }];
    const command = { kind: 'alter-configs', resources, validateOnly: false };
    await rig.cluster.wait(rig.node(rig.leader).commands().submit(command, millis(10_000)));
    const isApplied = ({ node }): boolean => node.image().topicsByName.get('jobs').configs.has('queue.ttl.ms');
    await rig.until(() => rig.cluster.nodes().every(isApplied), 'the nodes have the policy');
    await takeOne(rig);
    return rig.shape.partitions;
  },

  /**
   * Up to the next delivery. Each partition may change its leader and each consumer may attach again. With selectors, the new leader
   * has to read each waiting message once.
   */
  async failover(rig, meter) {
    const { backlog, consumers, selectors, partitions, queues } = rig.shape;
    await rig.cluster.run(REST_MS);
    meter.restart();
    rig.cluster.kill(rig.leader);
    await takeOne(rig);
    await rig.cluster.run(500);
    return 2 * partitions * (1 + consumers + selectors) + 2 * queues + (selectors > 0 ? backlog / 2 : 0);
  },
};
