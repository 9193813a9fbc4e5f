/**
 * Many AMQP clients: 5,000 connections consume 1,000 queues, and each sends a message. Then 200 temporary queues a second are declared,
 * bound, used and dropped, each on a new connection. Afterwards everything is closed and deleted, and what is left is counted.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'amqplib';
import type { ChannelModel, ConfirmChannel } from 'amqplib';
import { startCluster } from '../../chaos/testing.ts';
import type { RealCluster } from '../../chaos/testing.ts';
import { Figures } from '../figure.ts';
import { residentBytes, Stretch } from '../node-processes.ts';
import type { Workload } from './workload.ts';

const CONNECTIONS = 5000;
const QUEUES = 1000;
const TEMPORARY_PER_SECOND = 200;
const AT_ONCE = 50;
const BODY = Buffer.alloc(1024);
const SETTLE_MS = 60_000;

interface Client {
  readonly connection: ChannelModel;
  readonly channel: ConfirmChannel;
}

async function open(cluster: RealCluster, index: number): Promise<Client> {
  const connection = await connect(`amqp://${cluster.node((index % 3) + 1).amqp}`);
  return { connection, channel: await connection.createConfirmChannel() };
}

async function inBatches<Value>(count: number, work: (index: number) => Promise<Value>): Promise<Value[]> {
  const results: Value[] = [];
  for (let from = 0; from < count; from += AT_ONCE)
    results.push(
      ...(await Promise.all(Array.from({ length: Math.min(AT_ONCE, count - from) }, (_, at) => work(from + at)))),
    );
  return results;
}

interface Use {
  /** With the opening of its connection. */
  readonly totalMs: number;
  readonly declaredMs: number;
}

/** As an RPC client without direct reply-to. Closing the connection deletes the queue and its binding. */
async function useTemporaryQueue(
  cluster: RealCluster,
  index: number,
  publisher: ConfirmChannel,
  exchange: string,
): Promise<Use> {
  const started = performance.now();
  const { connection, channel } = await open(cluster, index);
  const connected = performance.now();
  const { queue } = await channel.assertQueue('', { exclusive: true });
  if (exchange !== '') await channel.bindQueue(queue, exchange, queue);
  const received = new Promise(
    (resolve, reject) => void channel.consume(queue, resolve, { noAck: true }).catch(reject),
  );
  publisher.publish(exchange, queue, BODY);
  await received;
  await connection.close();
  return { totalMs: performance.now() - started, declaredMs: performance.now() - connected };
}

/** With the default exchange, the queues get no binding. */
async function churn(cluster: RealCluster, seconds: number, figures: Figures, exchange = 'replies'): Promise<void> {
  const { connection, channel } = await open(cluster, 0);
  await channel.assertExchange('replies', 'direct');
  const stretch = new Stretch(cluster.nodes.map(({ id }) => cluster.pid(id)));
  const start = performance.now();
  const uses: Promise<Use>[] = [];
  for (let index = 0; index < seconds * TEMPORARY_PER_SECOND; index += 1) {
    const early = start + (index * 1000) / TEMPORARY_PER_SECOND - performance.now();
    if (early > 0) await sleep(early);
    await uses[index - TEMPORARY_PER_SECOND];
    uses.push(useTemporaryQueue(cluster, index, channel, exchange));
  }
  const times = await Promise.all(uses);
  figures.latencies(
    'life of a temporary queue',
    times.map(({ totalMs }) => totalMs),
  );
  figures.latencies(
    'from declaring to deleting',
    times.map(({ declaredMs }) => declaredMs),
  );
  const used = stretch.end();
  figures.add('temporary queues', uses.length / used.seconds, '/s');
  figures.add('server CPU', (used.nodesCpu / used.seconds) * 100, '% of a core');
  figures.add('other work on the machine', used.otherCores * 100, '% of a core');
  await channel.waitForConfirms();
  await connection.close();
}

async function leftBehind(cluster: RealCluster): Promise<Record<string, number>> {
  const { nodes } = cluster;
  const get = async (url: string): Promise<string> => {
    const response = await fetch(url);
    if (!response.ok) throw new Error(`${url}: status ${response.status}`);
    return response.text();
  };
  const pages = await Promise.all(nodes.map(({ admin }) => get(`${admin}/metrics`)));
  const total = (name: string): number =>
    pages.reduce((sum, page) => sum + Number(new RegExp(`^flotilla_${name}\\S* (\\d+)$`, 'm').exec(page)?.[1]), 0);
  return {
    connections: total('protocol_connections'),
    bindings: (JSON.parse(await get(`${cluster.node(1).admin}/api/v1/bindings`)) as { total: number }).total,
    replicas: total('replicas'),
    directories: nodes.reduce(
      (sum, { dataDir }) => sum + readdirSync(join(dataDir, 'logs')).filter((name) => !name.startsWith('@')).length,
      0,
    ),
  };
}

export const amqpScale: Workload = {
  name: 'amqp-scale',
  about: '5,000 AMQP connections, 1,000 queues and 200 temporary queues a second: memory, and what is left behind',
  run: async (flush, figures, { quick }) => {
    const cluster = await startCluster({ faults: false, settings: { flush }, protocols: 'amqp' });
    let peak = 0;
    let sampler: NodeJS.Timeout | undefined;
    try {
      const { nodes } = cluster;
      const largest = (): number => Math.max(...nodes.map(({ id }) => residentBytes(cluster.pid(id)))) / 2 ** 20;
      sampler = setInterval(() => (peak = Math.max(peak, largest())), 200);
      const endPhase = (phase: string): void => {
        figures.add(`peak memory of a node, ${phase}`, peak, 'MiB');
        peak = 0;
      };
      const before = await leftBehind(cluster);
      const started = performance.now();
      let received = 0;
      const clients = await inBatches(CONNECTIONS, async (index) => {
        const client = await open(cluster, index);
        const { queue } = await client.channel.assertQueue(`queue-${index % QUEUES}`);
        await client.channel.prefetch(10);
        await client.channel.consume(queue, (message) => {
          if (message === null) return;
          received += 1;
          client.channel.ack(message);
        });
        return client;
      });
      figures.add('connecting and declaring', (performance.now() - started) / 1000, 's');
      endPhase('connecting');
      for (const [index, { channel }] of clients.entries()) channel.sendToQueue(`queue-${index % QUEUES}`, BODY);
      await Promise.all(clients.map(({ channel }) => channel.waitForConfirms()));
      endPhase('messages');
      await churn(cluster, quick ? 20 : 60, figures);
      endPhase('temporary queues');
      figures.add('messages not received', CONNECTIONS - received, 'messages');
      await inBatches(QUEUES, async (index) => clients[index]?.channel.deleteQueue(`queue-${index}`));
      await inBatches(CONNECTIONS, async (index) => clients[index]?.connection.close());
      endPhase('deleting and closing');
      const deadline = performance.now() + SETTLE_MS;
      const grown = async (): Promise<[string, number][]> =>
        Object.entries(await leftBehind(cluster)).map(([what, count]) => [what, count - (before[what] ?? 0)]);
      while ((await grown()).some(([, count]) => count > 0) && performance.now() < deadline) await sleep(2000);
      for (const [what, count] of await grown()) figures.add(`left behind: ${what}`, count, what);
    } finally {
      clearInterval(sampler);
      await cluster.stop();
    }
  },
};

function temporaryQueues(name: string, exchange: string): Workload {
  return {
    name,
    about: `200 temporary queues a second, ${exchange === '' ? 'without' : 'with'} a binding, on a cluster that has nothing else`,
    run: async (flush, figures, { quick }) => {
      const cluster = await startCluster({ faults: false, settings: { flush }, protocols: 'amqp' });
      try {
        await churn(cluster, quick ? 10 : 30, new Figures('warm-up', flush, () => undefined), exchange);
        await churn(cluster, quick ? 5 : 20, figures, exchange);
      } finally {
        await cluster.stop();
      }
    },
  };
}

export const TEMPORARY_WORKLOADS = [temporaryQueues('amqp-temporary', 'replies'), temporaryQueues('amqp-reply', '')];
