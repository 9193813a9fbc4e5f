/** What busy clients and operators do to one node, in this order. Each runs once to load its code, and is then measured. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../e2e/deadline.ts';
import type { RealCluster } from '../../../chaos/testing.ts';
import { AdminClient } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { optionHeaders } from '../../../src/message/index.ts';
import { buildBatch } from '../../../storage/batch/index.ts';
import { fetchFrom, produceTo } from '../bench-cluster.ts';
import { amqpPublisher, BUSY_TOPIC, clicksBatch, IN_FLIGHT_MAX } from './busy-clients.ts';

export interface Site {
  readonly cluster: RealCluster;
  readonly kafka: KafkaClient;
  /** Of the operations that have no end of their own. */
  readonly durationMs: number;
}

interface Operation {
  readonly prepare?: (site: Site) => Promise<unknown>;
  /** @param round 0 or 1 */
  readonly run: (site: Site, round: number) => Promise<unknown>;
}

const QUEUE = { 'queue.mode': 'queue' };
const QUEUES = 2000;
const KEYS_PER_BATCH = 10_000;
const SETTLE_MS = 2000;
const TIMEOUT_MS = 120_000;

async function get(url: string): Promise<string> {
  const response = await fetch(url, {
    headers: url.includes('/api/queues') ? { authorization: `Basic ${btoa('guest:guest')}` } : {},
  });
  if (!response.ok) throw new Error(`${url}: ${response.status}`);
  return response.text();
}

const admin = ({ cluster }: Site, path: string): Promise<string> => get(`${cluster.nodes[0]?.admin}${path}`);

async function create(site: Site, name: string, configs = {}, partitions = 1): Promise<void> {
  await new AdminClient(site.kafka).createTopic({ name, partitions, replicationFactor: 1, configs });
  await until(`topic ${name}`, TIMEOUT_MS, async () => {
    await site.kafka.refresh([name]);
    await fetchFrom(site.kafka, 1, name, partitions - 1, 0, { maxWaitMs: 0, partitionBytes: 1, bytes: 1 });
    return true;
  });
}

async function send({ kafka, durationMs }: Site, topic: string, records: Uint8Array): Promise<void> {
  const end = performance.now() + durationMs;
  const loop = async (): Promise<void> => {
    while (performance.now() < end) await produceTo(kafka, 1, topic, [{ partition: 0, records }]);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT_MAX }, loop));
}

function batch(count: number, fieldsOf: (index: number) => object): Uint8Array {
  const record = { key: null, value: Buffer.alloc(20), timestamp: Date.now() };
  return buildBatch({ records: Array.from({ length: count }, (_, index) => ({ ...record, ...fieldsOf(index) })) });
}

const jobs = (topic: string, configs = {}): Operation => ({
  prepare: (site) => create(site, topic, { ...QUEUE, ...configs }),
  run: (site) =>
    send(
      site,
      topic,
      batch(1000, (index) => ({ headers: optionHeaders({ priority: index % 10 }) })),
    ),
});

async function compact(site: Site, round: number): Promise<void> {
  const topic = `keys-${round}`;
  await create(site, topic, { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' });
  const keys = (from: number): Uint8Array =>
    batch(KEYS_PER_BATCH, (index) => ({ key: Buffer.from(`key ${from + index}`) }));
  const froms = Array.from({ length: round === 0 ? 5 : 100 }, (_, index) => index * KEYS_PER_BATCH);
  for (const from of [...froms, 0]) await produceTo(site.kafka, 1, topic, [{ partition: 0, records: keys(from) }]);
  await until('the compaction', TIMEOUT_MS, async () => {
    const { records } = JSON.parse(
      await admin(site, `/api/v1/topics/${topic}/records?partition=0&order=oldest&limit=1`),
    );
    return records[0]?.offset > 0;
  });
}

async function createQueues({ kafka }: Site): Promise<void> {
  const configs = [{ name: 'queue.mode', value: 'queue' }];
  const topics = Array.from({ length: QUEUES }, (_, index) => ({
    name: `jobs-${index}`,
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs,
  }));
  await kafka.any(API_TABLE.createTopics.schema, { topics, timeoutMs: TIMEOUT_MS, validateOnly: false }, TIMEOUT_MS);
  await sleep(5 * SETTLE_MS);
}

export const SURVEY: Readonly<Record<string, Operation>> = {
  'jobs with priorities': jobs('priorities'),
  'jobs with a length limit': jobs('limited', { 'queue.max.length': '100000000' }),
  'AMQP without confirms': {
    async run({ cluster, durationMs }) {
      const load = await amqpPublisher(cluster);
      await sleep(durationMs);
      await load.stop();
    },
  },
  'gzip batches of 100,000 records': { run: (site) => send(site, BUSY_TOPIC, clicksBatch('gzip', 100_000)) },
  'zstd batches of 25,000 records': { run: (site) => send(site, BUSY_TOPIC, clicksBatch('zstd', 25_000)) },
  'a search in the console': {
    run: (site) => admin(site, `/api/v1/topics/${BUSY_TOPIC}/records?partition=0&contains=absent`),
  },
  'compacting a million keys': { run: compact },
  'creating 1,000 partitions': {
    run: (site, round) => create(site, `wide-${round}`, {}, 1000).then(() => sleep(SETTLE_MS)),
  },
  'deleting 1,000 partitions': {
    run: ({ kafka }, round) => new AdminClient(kafka).deleteTopic(`wide-${round}`).then(() => sleep(SETTLE_MS)),
  },
  'a scrape with 2,000 queues': { prepare: createQueues, run: (site) => admin(site, '/metrics') },
  "the console's lists": {
    async run(site) {
      for (const path of ['cluster', 'topics?sort=bytes', 'queues?sort=ready']) await admin(site, `/api/v1/${path}`);
    },
  },
  "the management API's list": { run: ({ cluster }) => get(`${cluster.nodes[0]?.management}/api/queues`) },
  "Kafka's metadata for all topics": { run: ({ kafka }) => kafka.refresh(null) },
  'a metadata snapshot': {
    // Each change is larger than `metadata.snapshot.bytes` here.
    run: (site, round) => create(site, `snapshot-${round}`, {}, 100).then(() => sleep(SETTLE_MS)),
  },
};
