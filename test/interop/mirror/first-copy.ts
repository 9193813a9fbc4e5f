/**
 * `npm run task -- mirror:first-copy`: five first copies of 48 partitions from a real Kafka broker, while a producer writes and
 * retention deletes. A quota slows each mirror until retention has overtaken it. The promoted copy must equal the source.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectClient } from '../../bench/bench-cluster.ts';
import { compareLogs, readAll } from '../../../chaos/mirror/index.ts';
import { startCluster } from '../../../chaos/testing.ts';
import {
  AdminClient,
  MirrorAdmin,
  refuseUnlessOk,
  resolveOffsets,
  TransactionalProducer,
} from '../../../src/client/index.ts';
import type { MirrorStatus } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { jarsOfPom } from '../client.ts';
import { KafkaCluster } from './kafka-cluster.ts';

const TRIES = 5;
const PATIENCE_MS = 120_000;
const topic = 'events';
const PARTITIONS = Array.from({ length: 48 }, (_, partition) => ({ topic, partition }));
/** Kafka prints the ratio as 1.0E-4, and the last two are outside Flotilla's ranges. */
const CONFIGS = {
  'segment.bytes': '1048576',
  'retention.bytes': '1048576',
  'file.delete.delay.ms': '5000',
  'min.cleanable.dirty.ratio': '0.0001',
  'max.message.bytes': '2147483647',
  'index.interval.bytes': '0',
};

const folder = mkdtempSync(join(tmpdir(), 'flotilla-mirror-'));
const jars = jarsOfPom(join(process.cwd(), 'test/interop', 'drivers', 'java', 'pom.xml'));
const cluster = await startCluster({ nodes: 1, faults: false });
const kafka = await KafkaCluster.start(folder, jars, 1);
const source = connectClient([kafka.bootstrap('plain')]);
const target = connectClient(cluster.bootstrap);
const mirrors = new MirrorAdmin(target);
const producer = new TransactionalProducer(source, { transactionalId: 'load' });
let round = 0;

async function write(): Promise<void> {
  round += 1;
  producer.begin();
  await Promise.all(
    PARTITIONS.map((place) => producer.send({ ...place, key: null, value: Buffer.alloc(50_000, `${round} `) })),
  );
  await (round % 5 === 0 ? producer.abort() : producer.commit());
}

async function limit(name: string, remove: boolean): Promise<void> {
  const entity = [{ entityType: 'client-id', entityName: `flotilla-mirror-${name}` }];
  const request = {
    entries: [{ entity, ops: [{ key: 'consumer_byte_rate', value: 2e6, remove }] }],
    validateOnly: false,
  };
  for (const { errorCode } of (await source.any(API_TABLE.alterClientQuotas.schema, request)).entries)
    refuseUnlessOk(errorCode, 'quota');
}

async function until(
  name: string,
  holds: (status: MirrorStatus) => boolean,
  meanwhile?: () => Promise<void>,
): Promise<MirrorStatus> {
  for (const deadline = Date.now() + PATIENCE_MS; ; await Promise.all([sleep(250), meanwhile?.()])) {
    const status = await mirrors.status(name);
    assert.deepEqual(status.failedTopics, []);
    if (holds(status)) return status;
    assert(Date.now() < deadline, JSON.stringify(status));
  }
}

const skippedOf = ({ topics }: MirrorStatus): number =>
  (topics[0]?.partitions ?? []).reduce((sum, { skipped = 0 }) => sum + skipped, 0);

async function copyOnce(name: string): Promise<string> {
  await limit(name, false);
  await mirrors.create({
    name,
    bootstrap: [kafka.bootstrap('plain')],
    topics: topic,
    ignoreConfigs: ['retention.bytes'],
  });
  await until(name, (status) => skippedOf(status) > 0, write);
  await limit(name, true);
  await until(name, ({ topics }) => topics[0]?.isFirstCopy === false, write);
  await mirrors.promote(name);
  const status = await until(name, ({ state }) => state === 'promoted');
  await target.refresh([topic]);
  let records = 0;
  for (const place of PARTITIONS) {
    const logs = {
      source: await readAll(source, place, 'committed'),
      target: await readAll(target, place, 'committed'),
    };
    const from = (await resolveOffsets(source, [place], 'earliest'))[0]?.offset ?? 0;
    assert(logs.source.size > 0);
    compareLogs({
      name: `${topic}-${place.partition}`,
      isolation: 'committed',
      ...logs,
      from,
      until: Infinity,
      compacted: false,
    });
    records += logs.source.size;
  }
  await mirrors.delete(name);
  await new AdminClient(target).deleteTopic(topic);
  return `${skippedOf(status)} offsets skipped, ${records} records equal`;
}

try {
  await source.retry(() => source.refresh([]), PATIENCE_MS);
  await new AdminClient(source).createTopic({
    name: topic,
    partitions: PARTITIONS.length,
    replicationFactor: 1,
    configs: CONFIGS,
  });
  await producer.init();
  while (round < 40) await write();
  for (let count = 1; count <= TRIES; count += 1)
    console.log(`copy ${count} of ${TRIES}: ${await copyOnce(`try${count}`)}`);
} catch (error) {
  console.error(error, `\nFlotilla's log:\n${cluster.log.slice(-4000)}`);
  process.exitCode = 1;
} finally {
  for (const client of [source, target]) client.close();
  await kafka.close();
  await cluster.stop();
  rmSync(folder, { recursive: true });
}
