/** How creation, failover, restart, idle CPU and memory grow with the number of partitions. */
import { setTimeout as sleep } from 'node:timers/promises';
import { AdminClient } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { untilAllSucceed } from '../../../src/client/leader-requests.ts';
import { listOffsets } from '../../../src/client/log-offsets.ts';
import { until } from '../../e2e/deadline.ts';
import type { RealCluster } from '../../../chaos/testing.ts';
import { startBenchCluster } from '../bench-cluster.ts';
import type { BenchCluster } from '../bench-cluster.ts';
import type { Figures } from '../figure.ts';
import { residentBytes, Stretch, writtenBytes } from '../node-processes.ts';
import { measureIdle } from './idle.ts';
import type { Workload } from './workload.ts';

interface Shape {
  readonly label: string;
  readonly topics: number;
  readonly partitions: number;
  readonly configs: Readonly<Record<string, string>>;
}

const SHAPES: readonly Shape[] = [
  { label: '1,000 partitions', topics: 10, partitions: 100, configs: {} },
  { label: '1,000 queues', topics: 1000, partitions: 1, configs: { 'queue.mode': 'queue' } },
  { label: '10,000 partitions', topics: 100, partitions: 100, configs: {} },
];
const TIMEOUT_MS = 120_000;
const PATIENCE = { requestTimeoutMs: 60_000 };
const CHECKPOINT_DELAY_MS = 30_000;

function range(length: number): readonly number[] {
  return Array.from({ length }, (_, index) => index);
}

function namesOf({ topics }: Shape): readonly string[] {
  return range(topics).map((number) => `t${number}`);
}

async function timed(figures: Figures, what: string, work: () => Promise<unknown>): Promise<void> {
  const started = performance.now();
  await work();
  figures.add(what, (performance.now() - started) / 1000, 's');
}

function largestResidentMiB(cluster: RealCluster): number {
  return Math.max(...cluster.nodes.map(({ id }) => residentBytes(cluster.pid(id)))) / 2 ** 20;
}

/** Resolves when every partition has `inSync` in-sync replicas and its leader has answered a request. */
async function untilServed(client: KafkaClient, topics: readonly string[], inSync: number): Promise<void> {
  const partitionsOf = (topic: string) => client.metadata.topics.get(topic)?.partitions ?? [];
  const isReady = (topic: string): boolean =>
    partitionsOf(topic).length > 0 &&
    partitionsOf(topic).every(({ leader, isr }) => leader !== null && isr.length === inSync);
  await until(`${inSync} in-sync replicas`, TIMEOUT_MS, async () => {
    // The last topic is usually the last to be ready, and polling all of them would load the nodes.
    await client.refresh(topics.slice(-1));
    if (!topics.slice(-1).every(isReady)) return false;
    await client.refresh(topics);
    return topics.every(isReady);
  });
  const all = topics.flatMap((topic) => partitionsOf(topic).map((_, partition) => ({ topic, partition })));
  await until('leaders that serve', TIMEOUT_MS, async () => {
    await untilAllSucceed(client, all, () => listOffsets(client, all, 'latest'));
    return true;
  });
}

async function create(bench: BenchCluster, figures: Figures, shape: Shape): Promise<void> {
  const { label, partitions, configs } = shape;
  const names = namesOf(shape);
  const client = bench.client(PATIENCE);
  const admin = new AdminClient(client);
  for (const [half, topics] of [
    ['first', names.slice(0, names.length / 2)],
    ['second', names.slice(names.length / 2)],
  ] as const) {
    const stretch = new Stretch(bench.pids());
    for (const name of topics) await admin.createTopic({ name, partitions, replicationFactor: 3, configs });
    await untilServed(client, topics, 3);
    const { seconds, nodesCpu } = stretch.end();
    figures.add(`${label}: create the ${half} half, one topic at a time`, seconds, 's');
    figures.add(`${label}: server CPU for that ${half} half`, nodesCpu, 's');
  }
}

async function measureFailures(bench: BenchCluster, figures: Figures, shape: Shape): Promise<void> {
  const { cluster } = bench;
  const { label } = shape;
  const names = namesOf(shape);
  const client = bench.client(PATIENCE);
  const { controller } = await new AdminClient(client).describeCluster();
  const victim = controller === 3 ? 2 : 3;
  await timed(figures, `${label}: kill -9 of a node until all are served`, async () => {
    await cluster.kill(victim);
    await untilServed(client, names, 2);
  });
  await timed(figures, `${label}: its restart until all are in sync`, async () => {
    await cluster.start(victim);
    await untilServed(client, names, 3);
  });
  await cluster.kill('all');
  await timed(figures, `${label}: restart after kill -9 of all nodes until all are in sync`, async () => {
    await cluster.start('all');
    await untilServed(bench.client(PATIENCE), names, 3);
  });
  await cluster.kill('all');
}

/** Waits for the checkpoint that follows the last change, which writes a file for every partition. */
async function untilCheckpointed(pids: readonly number[]): Promise<void> {
  await sleep(CHECKPOINT_DELAY_MS);
  await until('idle nodes', TIMEOUT_MS, async () => {
    const before = writtenBytes(pids);
    await sleep(2000);
    return writtenBytes(pids) === before;
  });
}

export const scale: Workload = {
  name: 'scale',
  about: '1,000 and 10,000 partitions and 1,000 queues, RF 3: creation, idle CPU, memory, failover and restart',
  run: async (flush, figures, { quick }) => {
    // One cluster for each shape. They run side by side, so that they share the wait for idleness.
    const running = new Map<Shape, BenchCluster>();
    try {
      for (const shape of quick ? SHAPES.slice(0, 1) : SHAPES) {
        const bench = await startBenchCluster(flush);
        running.set(shape, bench);
        await create(bench, figures, shape);
      }
      await untilCheckpointed([...running.values()].flatMap((bench) => bench.pids()));
      await Promise.all(
        [...running].map(([{ label }, bench]) =>
          measureIdle(bench.pids(), figures, `${label}: idle `, quick ? 10 : 60),
        ),
      );
      for (const [shape, bench] of running) {
        figures.add(`${shape.label}: RSS of the largest node`, largestResidentMiB(bench.cluster), 'MiB');
        await measureFailures(bench, figures, shape);
      }
    } finally {
      await Promise.all([...running.values()].map((bench) => bench.close()));
    }
  },
};
