/** Large clusters and long repetition: commands stay fast, and resources level off. `--quick` runs a twentieth of each. */
import { present } from '../../raft/index.ts';
import { BrokerLink } from '../../src/client/broker-link.ts';
import { AdminClient, ClientError, findCoordinator, parseAddress } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { untilAllSucceed } from '../../src/client/leader-requests.ts';
import { listOffsets } from '../../src/client/log-offsets.ts';
import { API_TABLE, WireCodec } from '../../src/kafka-wire/index.ts';
import { runCommand } from '../../test/e2e/command.ts';
import { until } from '../../test/e2e/deadline.ts';
import { batchOf, leaderOf, makeTopic, produceTo, startBenchCluster } from '../bench-cluster.ts';
import type { BenchCluster } from '../bench-cluster.ts';
import { percentile } from '../figure.ts';
import type { Figures } from '../figure.ts';
import { residentBytes, Stretch } from '../node-processes.ts';
import { sampleResources, STEPS } from '../resource-samples.ts';
import type { Workload } from './workload.ts';

const PARTITIONS_PER_TOPIC = 250;
/** With the default of 256 MiB, the journal would still be growing towards its bound when a run ends. */
const SMALL_JOURNAL = 'checkpoint.bytes=16MiB';

function workload(
  name: string,
  about: string,
  size: number,
  config: readonly string[],
  run: (bench: BenchCluster, figures: Figures, size: number) => Promise<void>,
): Workload {
  return {
    name,
    about: [about, ...config].join('; '),
    run: async (flush, figures, { quick }) => {
      const bench = await startBenchCluster(flush, config);
      try {
        const stretch = new Stretch(bench.pids());
        await run(bench, figures, quick ? size / 20 : size);
        const { nodesCpu, ownCpu } = stretch.end();
        figures.add('server CPU', nodesCpu, 's');
        figures.add('client CPU', ownCpu, 's');
      } finally {
        await bench.close();
      }
    },
  };
}

function range(length: number): readonly number[] {
  return Array.from({ length }, (_, index) => index);
}

async function repeat(count: number, concurrency: number, work: (index: number) => Promise<unknown>): Promise<void> {
  const queue = range(count).values();
  await Promise.all(
    range(concurrency).map(async () => {
      for (const index of queue) await work(index);
    }),
  );
}

/** Resolves when the leaders have opened all its logs. */
async function createTopic(client: KafkaClient, topic: string, partitions: number): Promise<void> {
  await new AdminClient(client).createTopic({ name: topic, partitions, replicationFactor: 3, configs: {} });
  const all = range(partitions).map((partition) => ({ topic, partition }));
  await untilAllSucceed(client, all, () => listOffsets(client, all, 'latest'));
}

function writeTwoRecords(client: KafkaClient, topic: string, partition: number): Promise<void> {
  return produceTo(client, leaderOf(client, topic, partition), topic, [{ partition, records: batchOf(2, 100) }]);
}

/** Commits for one group, and looks the coordinator up again after a failure. */
function committer(
  client: KafkaClient,
  groupId: string,
): (topic: string, partitions: readonly number[], offset: number) => Promise<void> {
  let coordinator: number | null = null;
  return (name, indexes, committedOffset) =>
    client.retry(async () => {
      coordinator ??= await findCoordinator(client, 'group', groupId);
      const partitions = indexes.map((partitionIndex) => ({ partitionIndex, committedOffset, committedMetadata: '' }));
      const topics = [{ name, topicId: client.metadata.topics.get(name)?.id ?? '', partitions }];
      const response = await client.on(coordinator, API_TABLE.offsetCommit.schema, {
        groupId,
        generationIdOrMemberEpoch: -1,
        memberId: '',
        topics,
      });
      const failed = response.topics[0]?.partitions.find(({ errorCode }) => errorCode !== 0);
      if (failed === undefined) return;
      coordinator = null;
      throw new ClientError('unreachable', `offset commit: error ${failed.errorCode}`);
    });
}

async function timeCommands(bench: BenchCluster, figures: Figures, partitions: number): Promise<void> {
  const client = bench.client({ requestTimeoutMs: 60_000 });
  const commit = committer(client, 'wide');
  for (const number of range(partitions / PARTITIONS_PER_TOPIC)) {
    await createTopic(client, `t${number}`, PARTITIONS_PER_TOPIC);
    await Promise.all(
      range(PARTITIONS_PER_TOPIC / 10).map((partition) => writeTwoRecords(client, `t${number}`, partition)),
    );
    await commit(`t${number}`, range(PARTITIONS_PER_TOPIC), 0);
  }
  const run = (command: string) =>
    runCommand([...command.split(' '), '--bootstrap', bench.cluster.bootstrap.join()], { milliseconds: 60_000 });
  await until('a healthy cluster', 60_000, async () => (await run('cluster status')).code === 0);
  for (const command of ['cluster status', 'group describe wide', 'explain partition t0 0']) {
    const times: number[] = [];
    await repeat(5, 1, async () => {
      const started = performance.now();
      const { code, stdout, stderr } = await run(command);
      times.push(performance.now() - started);
      if (code !== 0) throw new Error(`${command} exited with ${code}: ${stdout}${stderr}`);
    });
    figures.add(
      command,
      percentile(times, 0.5),
      'ms',
      `${partitions} partitions; median of ${times.map(Math.round).join(' ')}`,
    );
  }
}

function churnTopics(bench: BenchCluster, figures: Figures, rounds: number): Promise<void> {
  const client = bench.client();
  return sampleResources(bench, figures, (step) =>
    repeat(rounds / STEPS, 25, async (index) => {
      await createTopic(client, `t${step}-${index}`, 1);
      await writeTwoRecords(client, `t${step}-${index}`, 0);
      await new AdminClient(client).deleteTopic(`t${step}-${index}`);
    }),
  );
}

async function churnConnections(bench: BenchCluster, figures: Figures, connections: number): Promise<void> {
  const [{ kafka }, pid] = [bench.cluster.node(1), bench.cluster.pid(1)];
  const options = {
    ports: bench.client().ports,
    codec: new WireCodec(),
    address: present(parseAddress(kafka), kafka),
    clientId: 'bench',
    connectTimeoutMs: 30_000,
    onClosed: () => undefined,
    onOpening: () => undefined,
  };
  let peak = 0;
  await sampleResources(bench, figures, async () => {
    const links: BrokerLink[] = [];
    try {
      await repeat(connections, 100, async () => links.push(await BrokerLink.open(options)));
      await repeat(connections, 100, async (index) =>
        links[index]?.request(API_TABLE.metadata.schema, { topics: [] }, 30_000),
      );
      peak = Math.max(peak, residentBytes(pid));
    } finally {
      for (const link of links) link.close();
    }
  });
  figures.add(`resident memory with ${connections} connections`, peak / 2 ** 20, 'MiB');
}

async function commitOffsets(bench: BenchCluster, figures: Figures, commits: number): Promise<void> {
  await makeTopic(bench.client(), 'orders', 10);
  const clients = range(32).map(() => bench.client());
  for (const client of clients) await client.topic('orders');
  const committers = clients.map((client) => committer(client, 'billing'));
  let offset = 0;
  await sampleResources(bench, figures, () =>
    repeat(commits / STEPS / 10, 256, async (index) =>
      committers[index % committers.length]?.('orders', range(10), (offset += 1)),
    ),
  );
}

export const ENDURANCE: readonly Workload[] = [
  workload('wide', 'CLI commands at 10,000 partitions, all with commits, a tenth with lag', 10_000, [], timeCommands),
  workload('topic-churn', '2,000 rounds of create, produce and delete', 2000, [SMALL_JOURNAL], churnTopics),
  workload('connections', '8,000 connections to one node, opened and closed 10 times', 8000, [], churnConnections),
  workload(
    'commits',
    '1 million offsets committed in one group, 10 per request',
    1_000_000,
    [SMALL_JOURNAL],
    commitOffsets,
  ),
];
