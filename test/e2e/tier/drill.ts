/**
 * `npm run task -- tier:s3 [--server minio|seaweedfs --disk-megabytes 32]`: a topic ten times the size of the disks, on three real
 * nodes and a real S3 server, with 50 ms added to each request. Needs `minio` or `weed` on the PATH, or its path in MINIO or WEED.
 *
 * Nodes are killed and the store goes down while the topic is written and read. Then all disks are destroyed, and `tier restore`
 * fills a new cluster of the same size, which uses the same location. The minute between an upload and its check is shortened.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Kafka, logLevel } from 'kafkajs';
import type { RealCluster } from '../../../chaos/live/real-cluster.ts';
import { connect } from '../../../src/client/connect.ts';
import { runCommand } from '../command.ts';
import type { CommandResult } from '../command.ts';
import { until } from '../deadline.ts';
import '../kafkajs-timer.ts';
import { inSync, leaderOf } from '../stock-client.ts';
import { withCluster } from '../with-cluster.ts';
import { isolateMounts, withSmallDisks } from './small-disks.ts';
import { LOCATION, tierMetric, withStore } from './with-store.ts';
import type { Store } from './with-store.ts';

const { values } = parseArgs({
  options: { server: { type: 'string', default: 'minio' }, 'disk-megabytes': { type: 'string', default: '32' } },
});
const DISK_BYTES = Number(values['disk-megabytes']) * 2 ** 20;
const [TOPIC, PARTITIONS, VALUE_BYTES] = ['events', 3, 16 << 10];
const RECORDS = Math.ceil((10 * DISK_BYTES) / VALUE_BYTES);
const SENT_TOGETHER = 96;
const PATIENCE_MS = 120_000;
const TIERED = ['--config', 'remote.storage.enable=true'];
const SMALL = {
  'autopilot.initial': 'off',
  'disk.free.min.bytes': '8MiB',
  'replica.inflight.max.bytes': '1MiB',
  'journal.file.bytes': '512KiB',
  'checkpoint.bytes': '2MiB',
  'offsets.topic.num.partitions': 1,
};

/** The acknowledged offset of each record. Record n is in partition n % PARTITIONS. */
const offsets: number[] = [];
const valueOf = (record: number): Buffer => Buffer.alloc(VALUE_BYTES, `${record} `);
const passed = (what: string): void => console.log(`ok at ${(performance.now() / 1000).toFixed(0)} s: ${what}`);

/** A reader may repeat records after a failure, but may not skip or change one. */
class Reading {
  count = 0;
  #failure: string | null = null;
  readonly #next = Array.from({ length: PARTITIONS }, (_, partition) => partition);

  add(partition: number, offset: number, value: Buffer | null): void {
    const [record, next = 0] = [parseInt(value?.toString('latin1', 0, 12) ?? ''), this.#next[partition]];
    if (record > next || offsets[record] !== offset || value?.equals(valueOf(record)) !== true)
      this.#failure ??= `partition ${partition} has record ${record} at offset ${offset}; record ${next} was due`;
    if (record !== next) return;
    this.#next[partition] = next + PARTITIONS;
    this.count += 1;
  }

  async reach(share: number): Promise<void> {
    const what = `${share * RECORDS} records read`;
    await until(what, PATIENCE_MS, () => this.#failure !== null || this.count >= share * RECORDS);
    assert.equal(this.#failure, null);
  }
}

function run(args: readonly string[], cluster?: RealCluster): Promise<CommandResult> {
  const bootstrap = cluster === undefined ? [] : ['--bootstrap', cluster.bootstrap.join()];
  return runCommand([...args, ...bootstrap], { milliseconds: PATIENCE_MS });
}

async function flotilla(args: readonly string[], cluster?: RealCluster): Promise<void> {
  const { code, stdout, stderr } = await run(args, cluster);
  assert.equal(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
}

async function outage({ proxy }: Store, milliseconds: number): Promise<void> {
  proxy.setDown(true);
  await sleep(milliseconds);
  proxy.setDown(false);
}

async function killLeader(cluster: RealCluster, partition: number): Promise<void> {
  const node = await leaderOf(cluster.bootstrap, TOPIC, partition);
  await cluster.kill(node);
  await sleep(1500);
  await cluster.start(node);
  await inSync(cluster.bootstrap, TOPIC, 3, PATIENCE_MS);
}

async function refusals({ settings }: Store): Promise<void> {
  const secret = process.env['AWS_SECRET_ACCESS_KEY'] ?? '';
  for (const [location, key, cause] of [
    ['s3://no-such-bucket', secret, /NoSuchBucket.*create the bucket first/],
    [LOCATION, 'not-the-secret', /SignatureDoesNotMatch.*check the credentials/],
    [LOCATION, '', /needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY/],
  ] as const) {
    process.env['AWS_SECRET_ACCESS_KEY'] = key;
    await withCluster({ nodes: 1, settings: { ...settings, 'remote.storage.location': location } }, async (cluster) => {
      const { code, stderr } = await run(['topic', 'create', TOPIC, ...TIERED], cluster);
      assert.match(stderr, cause);
      assert.ok(code !== 0 && !stderr.includes(secret));
    });
  }
  process.env['AWS_SECRET_ACCESS_KEY'] = secret;
  passed('a missing bucket, a wrong key and a missing key are refused with the cause');
}

async function produce(cluster: RealCluster): Promise<void> {
  const client = await connect(cluster.bootstrap, { timeout: PATIENCE_MS });
  const send = async (record: number): Promise<number> =>
    (await client.produce(TOPIC, valueOf(record), { partition: record % PARTITIONS })).offset;
  while (offsets.length < RECORDS) {
    const length = Math.min(SENT_TOGETHER, RECORDS - offsets.length);
    offsets.push(...(await Promise.all(Array.from({ length }, (_, at) => send(offsets.length + at)))));
  }
  await client.close();
}

async function write(cluster: RealCluster, store: Store): Promise<void> {
  const configs = ['segment.bytes=2097152', 'local.retention.bytes=1', 'retention.ms=-1'].flatMap((each) => [
    '-c',
    each,
  ]);
  await flotilla(['topic', 'create', TOPIC, '--partitions', String(PARTITIONS), ...TIERED, ...configs], cluster);
  const reach = (share: number): Promise<boolean> =>
    until(`${share * RECORDS} records written`, PATIENCE_MS, () => offsets.length >= share * RECORDS);
  const faults = async (): Promise<void> => {
    await reach(0.15).then(() => killLeader(cluster, 0));
    await reach(0.4).then(() => outage(store, 4000));
    await reach(0.7).then(() => killLeader(cluster, 1));
  };
  await Promise.all([produce(cluster), faults()]);
  passed(
    `${(RECORDS * VALUE_BYTES) / 2 ** 20} MiB written to disks of ${DISK_BYTES / 2 ** 20} MiB, through two kills and an outage`,
  );
}

async function readWithKafkajs(cluster: RealCluster, fault: () => Promise<void>): Promise<void> {
  const reading = new Reading();
  const consumer = new Kafka({ brokers: cluster.bootstrap, logLevel: logLevel.NOTHING }).consumer({
    groupId: 'kafkajs',
  });
  await consumer.subscribe({ topic: TOPIC, fromBeginning: true });
  await consumer.run({
    eachMessage: ({ partition, message }) =>
      Promise.resolve(reading.add(partition, Number(message.offset), message.value)),
  });
  await reading.reach(0.3).then(fault);
  await reading.reach(1);
  await consumer.disconnect();
}

async function readWithClient(cluster: RealCluster, fault?: () => Promise<void>): Promise<void> {
  const reading = new Reading();
  const client = await connect(cluster.bootstrap);
  await client.consume(TOPIC, ({ partition, offset, value }) => reading.add(partition, offset, value), {
    from: 'earliest',
  });
  await reading.reach(0.3).then(fault);
  await reading.reach(1);
  await client.close();
}

async function drill(store: Store): Promise<void> {
  const options = { nodes: 3, settings: { ...SMALL, ...store.settings } };
  const from = ['--from', LOCATION, '--s3-endpoint', store.proxy.endpoint];
  await refusals(store);
  await withSmallDisks(DISK_BYTES, options, async (cluster) => {
    await write(cluster, store);
    await readWithKafkajs(cluster, () => outage(store, 1500));
    passed('kafkajs read every record through an outage');
    await readWithClient(cluster, () => killLeader(cluster, 2));
    passed('flotilla/client read every record through a kill');
    await until(
      'the last upload',
      PATIENCE_MS,
      async () => (await tierMetric(cluster, 'upload_lag_offsets', TOPIC)) === 0,
    );
    await cluster.kill('all');
  });
  await withSmallDisks(DISK_BYTES, options, async (cluster) => {
    await flotilla(['tier', 'restore', TOPIC, ...from], cluster);
    await readWithClient(cluster);
    passed('after the loss of all disks, a new cluster has every record');
  });
}

isolateMounts();
process.env['FLOTILLA_TEST_THRESHOLDS'] = 'tierCheckMs=200,tierUploadMs=2000';
await withStore(values.server, drill);
