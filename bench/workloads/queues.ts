/** Queues through `flotilla/client`: one partition with three replicas. `--quick` runs a tenth of each workload. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '../../src/client/api/client-types.ts';
import type { Queue } from '../../src/client/api/jobs/queue-types.ts';
import { connect } from '../../src/client/connect.ts';
import { until } from '../../test/e2e/deadline.ts';
import { leaderOf, startBenchCluster } from '../bench-cluster.ts';
import type { BenchCluster } from '../bench-cluster.ts';
import type { Figures } from '../figure.ts';
import { residentBytes, Stretch } from '../node-processes.ts';
import { diskMiB } from '../resource-samples.ts';
import type { Workload } from './workload.ts';

const NAME = 'jobs';
const KIB = Buffer.alloc(1024, 'flotilla ');
const SMALL = Buffer.alloc(32, 'flotilla ');
/** Sends in flight are so many groups of so many messages. */
const [LANES, GROUP] = [8, 500];
const WORKER = { concurrency: 256, prefetch: 4000 };

interface QueueBench {
  readonly bench: BenchCluster;
  readonly client: Client;
  readonly queue: Queue;
  readonly figures: Figures;
  /** 1, or 0.1 with `--quick`. */
  readonly scale: number;
}

function workload(name: string, about: string, run: (parts: QueueBench) => Promise<void>): Workload {
  return {
    name,
    about,
    run: async (flush, figures, { quick }) => {
      const bench = await startBenchCluster(flush);
      try {
        const client = await connect(bench.cluster.bootstrap.join());
        try {
          await run({ bench, client, queue: await client.queue(NAME), figures, scale: quick ? 0.1 : 1 });
        } finally {
          await client.close({ timeout: 1000 });
        }
      } finally {
        await bench.close();
      }
    },
  };
}

async function sendAll(count: number, send: (number: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) {
      const first = next;
      next = Math.min(count, first + GROUP);
      await Promise.all(Array.from({ length: next - first }, (_, index) => send(first + index)));
    }
  };
  await Promise.all(Array.from({ length: LANES }, lane));
}

/** Sends `count` messages while a worker acknowledges as many. Returns messages per second. */
async function sendAndWork(queue: Queue, count: number, value: Buffer): Promise<number> {
  const started = performance.now();
  let handled = 0;
  const worker = queue.work(() => void (handled += 1), WORKER);
  await sendAll(count, () => queue.send(value));
  while (handled < count) await sleep(2);
  await worker.stop();
  return count / ((performance.now() - started) / 1000);
}

async function killLeader(bench: BenchCluster): Promise<void> {
  const kafka = bench.client();
  await kafka.refresh([NAME]);
  await bench.cluster.kill(leaderOf(kafka, NAME, 0));
}

function largestResidentMiB(bench: BenchCluster): number {
  return Math.max(...bench.pids().map(residentBytes)) / 2 ** 20;
}

async function throughput({ bench, queue, figures, scale }: QueueBench): Promise<void> {
  await sendAndWork(queue, 200_000 * scale, KIB);
  const count = 600_000 * scale;
  const stretch = new Stretch(bench.pids());
  figures.add('sent, delivered and acknowledged', await sendAndWork(queue, count, KIB), '/s');
  const { nodesCpu, ownCpu } = stretch.end();
  figures.add('server CPU per million', (nodesCpu / count) * 1e6, 's');
  figures.add('client CPU per million', (ownCpu / count) * 1e6, 's');
}

async function latency({ queue, figures, scale }: QueueBench): Promise<void> {
  const [warm, count] = [15_000 * scale, 30_000 * scale];
  const started = performance.now() + 500;
  const times: number[] = [];
  queue.work((message) => {
    const number = message.value?.readUInt32BE(0) ?? 0;
    if (number >= warm) times.push(performance.now() - (started + number));
  }, WORKER);
  const sent: Promise<unknown>[] = [];
  while (sent.length < count) {
    while (sent.length < count && started + sent.length <= performance.now()) {
      const value = Buffer.from(KIB);
      value.writeUInt32BE(sent.length);
      sent.push(queue.send(value));
    }
    await sleep(1);
  }
  await Promise.all(sent);
  await until('all deliveries', 30_000, () => Promise.resolve(times.length >= count - warm));
  figures.latencies('due to delivered', times);
}

async function backlog({ bench, queue, figures, scale }: QueueBench): Promise<void> {
  const count = 200_000 * scale;
  await sendAndWork(queue, count, SMALL);
  const empty = await sendAndWork(queue, count, SMALL);
  figures.add('empty queue', empty, '/s');
  let filled = 0;
  for (const size of [1e6 * scale, 1e7 * scale]) {
    await sendAll(size - filled, (number) => queue.send(SMALL, number % 10 === 0 ? { delay: '1d' } : {}));
    filled = size;
    figures.add(`backlog of ${size}: largest node`, largestResidentMiB(bench), 'MiB');
    figures.add(`backlog of ${size}: throughput`, (await sendAndWork(queue, count, SMALL)) / empty, 'x empty');
  }
  let [last, gap] = [0, 0];
  queue.work(() => {
    const now = performance.now();
    if (last > 0) gap = Math.max(gap, now - last);
    last = now;
  }, WORKER);
  await sleep(500);
  await killLeader(bench);
  const killed = performance.now();
  await until('deliveries after the kill', 120_000, () => Promise.resolve(last > killed + 2000));
  figures.add('longest gap after kill -9 of the leader', gap, 'ms');
}

async function reclaim({ bench, queue, figures, scale }: QueueBench): Promise<void> {
  await queue.send('stuck');
  const [stuck] = await queue.receive({ wait: '5s' });
  if ((await stuck?.bury()) !== true) throw new Error('could not bury the first message');
  const value = Buffer.alloc(10_000, 'flotilla ');
  await sendAndWork(queue, (5e9 * scale) / value.length, value);
  await sleep(5000);
  const largest = (part: string): number =>
    Math.max(...bench.cluster.nodes.map(({ dataDir }) => diskMiB(join(dataDir, part))));
  for (const part of ['logs', 'queue-index', 'journal']) figures.add(`disk in ${part}/`, largest(part), 'MiB');
  figures.add('buried', (await queue.counts()).buried, 'messages');
}

export const QUEUE_WORKLOADS: readonly Workload[] = [
  workload('queue', '1-KiB messages sent, delivered and acknowledged, pipelined', throughput),
  workload('queue-latency', '1,000 messages of 1 KiB a second: due to delivered', latency),
  workload('queue-backlog', '1 million, then 10 million messages of 32 B, a tenth delayed; then kill -9', backlog),
  workload('queue-reclaim', 'one buried message, then 5 GB of finished ones', reclaim),
];
