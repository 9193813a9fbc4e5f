/**
 * `npm run task -- tier:speed [--server minio|seaweedfs --megabytes 1400 --rate 50 --seconds 5]`: the requests, rates and latency of
 * tiered storage, on four nodes and a real S3 server with 50 ms added to each request. All of them share this machine. Needs `minio`
 * or `weed` on the PATH, or its path in MINIO or WEED. Linux only.
 *
 * An upload is checked after 5 s instead of a minute, so that checks run beside the producer. The time of a move
 * depends only on the bytes on disk.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { RealCluster } from '../../chaos/live/real-cluster.ts';
import { connect } from '../../src/client/connect.ts';
import { AdminClient, ReassignmentAdmin } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { until } from '../e2e/deadline.ts';
import { tierMetric, withStore } from '../e2e/tier/with-store.ts';
import type { Store } from '../e2e/tier/with-store.ts';
import { withCluster } from '../e2e/with-cluster.ts';
import { batchOf, connectClient, fetchFrom, leaderOf, makeTopic, produceTo } from './bench-cluster.ts';
import { percentile } from './figure.ts';
import { cpuSeconds, Stretch } from './node-processes.ts';
import { p99During } from './workloads/bystander.ts';

const { values } = parseArgs({
  options: {
    server: { type: 'string', default: 'minio' },
    megabytes: { type: 'string', default: '1400' },
    rate: { type: 'string', default: '50' },
    seconds: { type: 'string', default: '5' },
  },
});
const BATCH_RECORDS = 64;
const BATCH = batchOf(BATCH_RECORDS, 4000);
const BATCHES = Math.ceil((Number(values.megabytes) * 1e6) / BATCH.length);
const BYTES = BATCHES * BATCH.length;
/** Local retention keeps up to a segment more than its limit, so about 128 MiB of the default size stay on disk. */
const SEGMENT_BYTES = Math.min(64 << 20, Math.ceil(BYTES / 8));
const LOCAL_BYTES = Math.ceil(1.5 * SEGMENT_BYTES);
const WIDE = { partitions: 100, batches: 100 * Math.ceil(BATCHES / 160) };
const FETCH = { maxWaitMs: 500, partitionBytes: 1 << 20, bytes: 50 << 20 };
const PATIENCE_MS = 120_000;
const BYSTANDER_RATE = 50;

interface Bench {
  readonly cluster: RealCluster;
  readonly client: KafkaClient;
  readonly store: Store;
}

const mebibytes = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(0)} MiB`;
const rateSince = (since: number, bytes: number): number => bytes / 1000 / (performance.now() - since);

/** Waits until `bytes` are due at `rate` MB/s. */
async function pace(since: number, bytes: number, rate: number): Promise<void> {
  const aheadMs = since + bytes / 1000 / rate - performance.now();
  if (aheadMs > 0) await sleep(aheadMs);
}

async function fill(
  client: KafkaClient,
  topic: string,
  partitions: number,
  batches: number,
  rate = Infinity,
): Promise<void> {
  const since = performance.now();
  let sent = 0;
  const lane = async (): Promise<void> => {
    while (sent < batches) {
      const partition = (sent += 1) % partitions;
      await pace(since, sent * BATCH.length, rate);
      await produceTo(client, leaderOf(client, topic, partition), topic, [{ partition, records: BATCH }]);
    }
  };
  await Promise.all(Array.from({ length: 8 }, lane));
}

/** The number of whole batches that one fetch returns. */
async function fetchBatches(client: KafkaClient, topic: string, from: number): Promise<number> {
  const { records } = await fetchFrom(client, leaderOf(client, topic, 0), topic, 0, from * BATCH_RECORDS, FETCH);
  return Math.floor(records.length / BATCH.length);
}

/** Prints the cores that the nodes and the server used. */
async function withCpu(bench: Bench, work: () => Promise<string>): Promise<void> {
  const stretch = new Stretch(bench.cluster.nodes.map(({ id }) => bench.cluster.pid(id)));
  const serverBefore = cpuSeconds([bench.store.pid]);
  const result = await work();
  const { seconds, nodesCpu, ownCpu } = stretch.end();
  const [nodes, server, own] = [nodesCpu, cpuSeconds([bench.store.pid]) - serverBefore, ownCpu].map((cpu) =>
    (cpu / seconds).toFixed(2),
  );
  console.log(`${result} (cores: nodes ${nodes}, server ${server}, clients and proxy ${own})`);
}

async function upload({ cluster, client }: Bench): Promise<string> {
  const since = performance.now();
  const lags: number[] = [];
  const state = { isDone: false };
  const watch = async (): Promise<void> => {
    while (!state.isDone) lags.push(await sleep(1000).then(() => tierMetric(cluster, 'upload_lag_bytes', 'long')));
  };
  const produced = fill(client, 'long', 1, BATCHES, Number(values.rate)).then(() => rateSince(since, BYTES));
  const [rate] = await Promise.all([produced.finally(() => (state.isDone = true)), watch()]);
  const halves = [lags.slice(0, lags.length >> 1), lags.slice(lags.length >> 1)].map((half) =>
    mebibytes(Math.max(0, ...half)),
  );
  return `producer: ${rate.toFixed(1)} MB/s; greatest upload lag ${halves[0]} in the first half, ${halves[1]} in the second`;
}

/** Resolves to the number of batches that are only in the store. */
async function countRequests({ cluster, store }: Bench): Promise<number> {
  const localBytes = (): Promise<number> => tierMetric(cluster, 'local_bytes', 'long');
  await until('the trim', PATIENCE_MS, async () => (await localBytes()) <= LOCAL_BYTES + SEGMENT_BYTES);
  const [uploaded, trimmed] = [await tierMetric(cluster, 'store_bytes', 'long'), BYTES - (await localBytes())];
  const { puts, gets } = store.proxy.counts();
  const perGiB = (count: number, bytes: number): string => ((count * 2 ** 30) / bytes).toFixed(0);
  console.log(
    `requests: ${perGiB(puts, uploaded)} PUTs for each GiB uploaded, ${perGiB(gets, trimmed)} GETs for each GiB checked`,
  );
  return Math.floor(trimmed / BATCH.length);
}

async function readStore({ client }: Bench, batches: number): Promise<string> {
  const since = performance.now();
  let read = 0;
  while (read === 0) read = await fetchBatches(client, 'long', 0);
  const [firstAt, first] = [performance.now(), read];
  while (read < batches) read += await fetchBatches(client, 'long', read);
  const rate = rateSince(firstAt, (read - first) * BATCH.length);
  return `one reader: first record in ${(firstAt - since).toFixed(0)} ms, then ${rate.toFixed(0)} MB/s`;
}

async function readSteadily(client: KafkaClient, topic: string, batches: number): Promise<void> {
  const since = performance.now();
  for (let read = 0; performance.now() - since < 1000 * Number(values.seconds);) {
    read += await fetchBatches(client, topic, read % batches);
    await pace(since, read * BATCH.length, BYSTANDER_RATE);
  }
}

/** The reader of the disk uses a topic with the same leader. */
async function bystander({ cluster, client }: Bench, batches: number): Promise<string> {
  const reader = connectClient(cluster.bootstrap);
  await reader.refresh(['long', 'local']);
  const [store, disk] = [[] as number[], [] as number[]];
  await p99During(client, sleep(2000));
  for (let round = 0; round < 3; round++) {
    store.push(await p99During(client, readSteadily(reader, 'long', batches)));
    disk.push(await p99During(client, readSteadily(reader, 'local', BATCHES >> 2)));
  }
  reader.close();
  const [beside, base] = [percentile(store, 0.5), percentile(disk, 0.5)];
  const times = `${beside.toFixed(2)} ms beside a reader of the store, ${base.toFixed(2)} ms beside one of the disk`;
  return `a producer's p99: ${times}, ${(beside / base).toFixed(2)} times (medians of 3)`;
}

async function move({ cluster, client }: Bench): Promise<string> {
  const [admin, onDisk] = [new ReassignmentAdmin(client), await tierMetric(cluster, 'local_bytes', 'long')];
  const since = performance.now();
  const [refusal] = await admin.alter([{ topic: 'long', partition: 0, target: [4, 2, 3] }]);
  if (refusal !== undefined) throw refusal;
  await until('the move', PATIENCE_MS, async () => {
    await client.refresh(['long']);
    const isr: readonly number[] = client.metadata.topics.get('long')?.partitions[0]?.isr ?? [];
    return isr.includes(4) && !isr.includes(1);
  });
  return `moving ${mebibytes(BYTES)} with ${mebibytes(onDisk)} on disk: ${((performance.now() - since) / 1000).toFixed(1)} s`;
}

async function readWide({ cluster, store }: Bench, chunks: number): Promise<string> {
  const client = await connect(cluster.bootstrap);
  const [since, before] = [performance.now(), store.proxy.counts().chunkGets];
  let records = 0;
  await client.consume('wide', (messages) => void (records += messages.length), { from: 'earliest', batch: 10_000 });
  await until('every record', PATIENCE_MS, () => records === WIDE.batches * BATCH_RECORDS);
  const rate = rateSince(since, WIDE.batches * BATCH.length);
  await client.close();
  const downloads = (store.proxy.counts().chunkGets - before) / chunks;
  const each = `${downloads.toFixed(2)} downloads for each of ${chunks} chunks`;
  return `one consumer of ${WIDE.partitions} partitions: ${each}, ${rate.toFixed(0)} MB/s`;
}

async function createOnFirstNodes(
  client: KafkaClient,
  name: string,
  configs: Record<string, string> = {},
): Promise<void> {
  const assignments = [[1, 2, 3]];
  await new AdminClient(client).createTopic({ name, partitions: null, replicationFactor: null, configs, assignments });
  await until(`topic ${name}`, PATIENCE_MS, async () => {
    await client.refresh([name]);
    return (await fetchBatches(client, name, 0)) === 0;
  });
}

/** Resolves to the number of its chunks. */
async function tierWide({ cluster, client, store }: Bench): Promise<number> {
  await makeTopic(client, 'wide', WIDE.partitions);
  await fill(client, 'wide', WIDE.partitions, WIDE.batches);
  const before = store.proxy.counts().chunkPuts;
  await new AdminClient(client).alterConfigs({ kind: 'topic', name: 'wide' }, [
    { key: 'remote.storage.enable', value: 'true' },
    { key: 'local.retention.ms', value: '1' },
  ]);
  const bytes = WIDE.batches * BATCH.length;
  await until('the upload', PATIENCE_MS, async () => (await tierMetric(cluster, 'store_bytes', 'wide')) >= bytes);
  await until('the trim', PATIENCE_MS, async () => (await tierMetric(cluster, 'local_bytes', 'wide')) === 0);
  return store.proxy.counts().chunkPuts - before;
}

async function measure(bench: Bench): Promise<void> {
  const { client } = bench;
  const sizes = { 'segment.bytes': String(SEGMENT_BYTES), 'local.retention.bytes': String(LOCAL_BYTES) };
  await createOnFirstNodes(client, 'long', { 'remote.storage.enable': 'true', ...sizes });
  for (const name of ['local', 'other']) await createOnFirstNodes(client, name);
  await withCpu(bench, () => upload(bench));
  await fill(client, 'local', 1, BATCHES >> 2);
  const batches = await countRequests(bench);
  await withCpu(bench, () => readStore(bench, batches));
  await withCpu(bench, () => bystander(bench, batches));
  await withCpu(bench, () => move(bench));
  const chunks = await tierWide(bench);
  await withCpu(bench, () => readWide(bench, chunks));
}

process.env['FLOTILLA_TEST_THRESHOLDS'] = 'tierCheckMs=5000';
await withStore(values.server, (store) =>
  withCluster({ nodes: 4, settings: { ...store.settings, 'autopilot.initial': 'off' } }, async (cluster) => {
    const client = connectClient(cluster.bootstrap);
    await measure({ cluster, client, store }).finally(() => client.close());
  }),
);
