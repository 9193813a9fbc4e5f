/**
 * Writes and verifies a sample of everything that a cluster stores: plain, compacted and quorum topics, configs, group offsets,
 * and committed, aborted and open transactions. The committed fixtures hold this sample, so its values must not change.
 */
import assert from 'node:assert/strict';
import kafkajs from 'kafkajs';
import { until } from '../deadline.ts';
import { kafkaOf, readAll, withAdmin, withConsumer, withProducer } from '../stock-client.ts';
import { TIMEOUT_MS } from './mixed-cluster.ts';

const TOPICS = {
  plain: { 'max.message.bytes': '500000' },
  quorum: { replication: 'quorum' },
  compacted: { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0.01' },
  transactional: {},
};
const KEYS = 5;
const MESSAGES = Array.from({ length: 60 }, (_, index) => ({ key: `key-${index % KEYS}`, value: `value-${index}` }));
const STORED = MESSAGES.map((message, offset) => ({ partition: 0, offset, ...message }));
const GROUP_OFFSET = '17';

function configEntries(configs: Record<string, string>) {
  return Object.entries(configs).map(([name, value]) => ({ name, value }));
}

/** A new producer fences the previous one and aborts its open transaction. */
async function transact(brokers: string[], value: string, end: 'commit' | 'abort' | null): Promise<void> {
  const producer = kafkaOf(brokers).producer({ transactionalId: 'sample', transactionTimeout: 2 ** 31 - 1 });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'transactional', messages: [{ value }] });
  if (end !== null) await transaction[end]();
  await producer.disconnect();
}

export async function writeSample(brokers: string[]): Promise<void> {
  await withAdmin(brokers, async (admin) => {
    // Enough metadata for a snapshot.
    await admin.createTopics({ topics: [{ topic: 'deleted', numPartitions: 60, replicationFactor: 1 }] });
    await admin.deleteTopics({ topics: ['deleted'] });
    const topics = Object.entries(TOPICS).map(([topic, configs]) => ({ topic, configEntries: configEntries(configs) }));
    await admin.createTopics({ topics });
  });
  await withProducer(brokers, true, async (producer) => {
    for (const topic of ['compacted', 'plain', 'quorum']) {
      await producer.send({ topic, messages: MESSAGES.slice(0, 30) });
      await producer.send({ topic, messages: MESSAGES.slice(30), compression: kafkajs.CompressionTypes.GZIP });
    }
  });
  await until('compaction', TIMEOUT_MS, async () => (await readAll(brokers, 'compacted')).length === KEYS);
  await withAdmin(brokers, (admin) =>
    admin.setOffsets({ groupId: 'sample', topic: 'plain', partitions: [{ partition: 0, offset: GROUP_OFFSET }] }),
  );
  await transact(brokers, 'committed', 'commit');
  await transact(brokers, 'aborted', 'abort');
  await transact(brokers, 'open', null);
}

/** Appends to the sample, so it can run only once on a cluster. */
export async function verifySample(brokers: string[], changedConfigs: Record<string, string> = {}): Promise<void> {
  await withAdmin(brokers, async (admin) => {
    assert.ok(!(await admin.listTopics()).includes('deleted'));
    // Leaders still move after a start, and kafkajs does not follow NOT_COORDINATOR here.
    const [{ partitions }] = await until('the coordinator answers', TIMEOUT_MS, () =>
      admin.fetchOffsets({ groupId: 'sample', topics: ['plain'] }),
    );
    assert.equal(partitions[0].offset, GROUP_OFFSET);
    for (const [name, configs] of Object.entries(TOPICS)) {
      const { resources } = await admin.describeConfigs({
        resources: [{ type: kafkajs.ConfigResourceTypes.TOPIC, name }],
      });
      const found = new Map(resources[0].configEntries.map((entry) => [entry.configName, entry.configValue]));
      for (const [key, value] of Object.entries(configs)) assert.equal(found.get(key), changedConfigs[key] ?? value);
    }
  });
  await withProducer(brokers, true, async (producer) => {
    for (const topic of ['compacted', 'plain', 'quorum'])
      await producer.send({ topic, messages: [{ key: 'new', value: 'new' }] });
  });
  // This record becomes visible only if the coordinator still knows the open transaction and aborts it.
  await transact(brokers, 'new', 'commit');
  const { plain, quorum, compacted, transactional } = await readCommitted(brokers);
  const expected = [...STORED, { partition: 0, offset: STORED.length, key: 'new', value: 'new' }];
  const values = (records) => records.map(({ value }) => value);
  assert.deepEqual(plain, expected);
  // Elections take offsets in a quorum topic.
  assert.deepEqual(values(quorum), values(expected));
  // Each replica compacts on its own schedule.
  assert.deepEqual(compacted, expected.slice(-Math.max(compacted.length, KEYS + 1)));
  assert.deepEqual(values(transactional), ['committed', 'new']);
  assert.ok(transactional[1].offset >= 6, 'three records and their markers precede the new one');
}

function readCommitted(brokers: string[]) {
  return withConsumer(brokers, 'verifier', async (consumer) => {
    const read = Object.fromEntries(Object.keys(TOPICS).map((topic) => [topic, []]));
    await consumer.subscribe({ topics: Object.keys(TOPICS), fromBeginning: true });
    await consumer.run({
      eachMessage: ({ topic, partition, message: { offset, key, value } }) => {
        // kafkajs delivers a record again if it rejoins after a leader change.
        if (Number(offset) > (read[topic].at(-1)?.offset ?? -1))
          read[topic].push({ partition, offset: Number(offset), key: key?.toString(), value: value.toString() });
        return Promise.resolve();
      },
    });
    await until('the new record of each topic', TIMEOUT_MS, () =>
      Object.values(read).every((records) => records.at(-1)?.value === 'new'),
    );
    return read;
  });
}
