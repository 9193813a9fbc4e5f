/** How long a few busy partitions wait at a failover and a restart, among many idle ones that hold one record each. */
import { setTimeout as sleep } from 'node:timers/promises';
import { AdminClient } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { until } from '../../test/e2e/deadline.ts';
import { batchOf, leaderOf, produceTo, startBenchCluster } from '../bench-cluster.ts';
import type { BenchCluster } from '../bench-cluster.ts';
import type { Figures } from '../figure.ts';
import { cpuSeconds } from '../node-processes.ts';
import { PATIENCE, range, TIMEOUT_MS, untilCheckpointed, untilServed } from './scale.ts';
import type { Workload } from './workload.ts';

const TOPIC_PARTITIONS = 100;
const BUSY_TOPIC = 'busy';
const RECORD = batchOf(1, 100);
const WARM_UP_ROUNDS = 20;
const PAUSE_MS = 50;
const IDLE_CORES = 0.25;

async function writeOnce(client: KafkaClient, topic: string): Promise<void> {
  await client.refresh([topic]);
  const batches = range(TOPIC_PARTITIONS).map((partition) => ({ partition, records: RECORD }));
  const leaders = batches.map(({ partition }) => leaderOf(client, topic, partition));
  const ledBy = (node: number): typeof batches => batches.filter(({ partition }) => leaders[partition] === node);
  await Promise.all([...new Set(leaders)].map((node) => produceTo(client, node, topic, ledBy(node))));
}

/** Resolves when each partition has acknowledged a new record with acks=all. A growing backoff would add to the measured time. */
async function writeToAll(client: KafkaClient, topic: string): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    const [result] = await Promise.allSettled([writeOnce(client, topic)]);
    if (result.status === 'fulfilled') return;
    if (performance.now() > deadline) throw new Error(`${topic} accepts no writes`, { cause: result.reason });
    await sleep(PAUSE_MS);
  }
}

async function create(client: KafkaClient, topics: readonly string[]): Promise<void> {
  const admin = new AdminClient(client);
  for (const name of topics) {
    await admin.createTopic({ name, partitions: TOPIC_PARTITIONS, replicationFactor: 3, configs: {} });
  }
  await untilServed(client, topics, 3);
  for (const name of topics) await writeToAll(client, name);
}

async function warmUp(client: KafkaClient): Promise<void> {
  for (let round = 0; round < WARM_UP_ROUNDS; round += 1) {
    await writeToAll(client, BUSY_TOPIC);
    await sleep(PAUSE_MS);
  }
}

function untilIdle(pids: readonly number[]): Promise<unknown> {
  return until('idle nodes', TIMEOUT_MS, async () => {
    const before = cpuSeconds(pids);
    await sleep(1000);
    return cpuSeconds(pids) - before < IDLE_CORES;
  });
}

async function measure(bench: BenchCluster, figures: Figures, topics: readonly string[]): Promise<void> {
  const { cluster } = bench;
  const client = bench.client(PATIENCE);
  const report = (what: string, since: number, cpu: number): void => {
    const label = `${(topics.length * TOPIC_PARTITIONS).toLocaleString('en')} partitions: ${what}`;
    figures.add(label, (performance.now() - since) / 1000, 's');
    figures.add(`${label}, server CPU`, cpu, 's');
  };
  const { controller } = await new AdminClient(client).describeCluster();
  const victim = controller === 3 ? 2 : 3;
  const survivors = bench.pids().filter((pid) => pid !== cluster.pid(victim));
  await warmUp(client);
  const cpuBefore = cpuSeconds(survivors);
  const killed = performance.now();
  await cluster.kill(victim);
  await writeToAll(client, BUSY_TOPIC);
  report('kill -9 of a node until the busy ones are served', killed, cpuSeconds(survivors) - cpuBefore);
  await untilServed(client, topics, 2);
  report('kill -9 of a node until all are served', killed, cpuSeconds(survivors) - cpuBefore);

  await cluster.start(victim);
  await untilServed(client, topics, 3);
  await warmUp(client);
  await cluster.kill('all');
  const restarted = performance.now();
  const served = writeToAll(client, BUSY_TOPIC).then(() =>
    report('restart of all nodes until the busy ones are served', restarted, cpuSeconds(bench.pids())),
  );
  await Promise.all([cluster.start('all'), served]);
  await untilServed(client, topics, 3);
  report('restart of all nodes until all are in sync', restarted, cpuSeconds(bench.pids()));
  await untilIdle(bench.pids());
  report('restart of all nodes until their background work ends', restarted, cpuSeconds(bench.pids()));
  await cluster.kill('all');
}

export const mostlyIdle: Workload = {
  name: 'mostly-idle',
  about: '10,000 partitions (or --partitions), RF 3, 100 of them busy: failover and restart until those accept writes',
  run: async (flush, figures, { quick, partitions }) => {
    const count = (partitions ?? (quick ? 1000 : 10_000)) / TOPIC_PARTITIONS;
    // The busy topic is created last, so that the order of the metadata does not favour it.
    const topics = [...range(count - 1).map((number) => `idle${number}`), BUSY_TOPIC];
    const bench = await startBenchCluster(flush);
    try {
      await create(bench.client(PATIENCE), topics);
      await untilCheckpointed(bench.pids());
      await measure(bench, figures, topics);
    } finally {
      await bench.close();
    }
  },
};
