/** Importing topics in a cluster, through the requests of a restore. */
import { expect, it } from 'vitest';
import { readLoggedRecords } from '../../../chaos/checkers/replica-log.ts';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { byteCount } from '../../../raft/index.ts';
import { AdminClient, ImportAdmin, importingTopics, Producer } from '../../../src/client/index.ts';
import { decodeImage, encodeImage } from '../../../src/cluster/metadata/index.ts';
import { API_TABLE, errorCode } from '../../../src/kafka-wire/index.ts';
import { importedProducerId } from '../../../src/partition/index.ts';
import { UNDECIDED_OWNER } from '../../../src/queue/engine/machine/run.ts';
import { buildBatch } from '../../../storage/batch/index.ts';
import { Rig } from '../../rigs/forwarding-rig.ts';
import { QueueRig, texts } from '../../queue/queue-rig.ts';
import { tell } from '../../rigs/story.ts';

const TOPIC_ID = Buffer.alloc(16, 7).toString('base64url');
const START = 2 ** 33;

async function start(nodes: number, settings: readonly string[] = []): Promise<SimCluster> {
  const cluster = new SimCluster({ seed: 1, nodes, settings });
  await cluster.startAll();
  await cluster.untilReady();
  return cluster;
}

const batchAt = (baseOffset: number): Uint8Array =>
  buildBatch({ baseOffset, records: [{ key: null, value: Buffer.from(String(baseOffset)), timestamp: 1 }] });

it('keeps pipelined runs with gaps through a failover and a restart of all nodes', async () => {
  const cluster = await start(3);
  const admin = new ImportAdmin(cluster.client('restore'), 'r');
  await cluster.wait(
    admin.create([{ name: 't', partitions: 1, topicId: TOPIC_ID, termAbove: 40, configs: { 'retention.ms': '1' } }]),
  );
  expect(cluster.record('t', 0)).toMatchObject({ topicId: TOPIC_ID, leaderTerm: 41 });
  const partition = { topic: 't', topicId: TOPIC_ID, partition: 0 };
  const offsets = Array.from({ length: 20 }, (_, at) => START + at * 10);
  await cluster.wait(admin.append({ ...partition, from: 0, end: START, logStart: START }));
  const runs = offsets.map((from) => admin.append({ ...partition, from, records: batchAt(from + 3), end: from + 10 }));
  await cluster.run(1);
  cluster.kill(cluster.leader('t', 0) ?? 0);
  expect((await cluster.wait(Promise.all(runs))).at(-1)).toBe(START + 200);
  await cluster.wait(admin.endPartition({ ...partition, commit: [], logStart: START }));
  for (const node of cluster.numbers().filter((each) => !cluster.dead().includes(each))) cluster.kill(node);
  cluster.startDead();
  await cluster.until(
    () => cluster.numbers().every((node) => cluster.replica(node, 't', 0)?.highWatermark === START + 200),
    30_000,
    'replicated',
  );
  for (const node of cluster.numbers()) {
    const { replica, firstOffset } = cluster.replica(node, 't', 0);
    const { records } = await cluster.wait(readLoggedRecords(replica));
    expect([firstOffset, [...records.keys()]]).toEqual([START, offsets.map((from) => from + 3)]);
  }
});

it('waits for a node to place a topic on', async () => {
  const cluster = await start(1);
  const admin = new ImportAdmin(cluster.client('restore'), 'r');
  const broker = cluster.image().brokers.get(1);
  Object.assign(broker, { leaving: true });
  cluster.world.after(300, () => Object.assign(broker, { leaving: false }));
  expect(await cluster.wait(admin.create([{ name: 't', partitions: 1 }]))).toHaveLength(1);
  const wide = admin.create([{ name: 'u', partitions: 1, replicationFactor: 2 }]);
  await expect(cluster.wait(wide)).rejects.toMatchObject({ code: 'INVALID_REPLICATION_FACTOR' });
});

it.each(['nothing', 'a power loss', 'late metadata'])(
  'gives a quorum topic its ISR as first voters, and survives %s',
  (fault) =>
    tell({ nodes: 4, voters: 1 }, async (stage) => {
      const { cluster } = stage;
      const admin = new ImportAdmin(cluster.client('restore'), 'r');
      const topic = { name: 't', partitions: 2, replicationFactor: 4, configs: { replication: 'quorum', flush: 'os' } };
      const [topicId] = await stage.wait(admin.create([topic]));
      cluster.kill(4);
      await stage.wait(admin.append({ topic: 't', topicId, partition: 0, from: 0, records: batchAt(0) }));
      cluster.kill(3);
      await cluster.run(300);
      const finished = admin.finish([topicId]);
      await cluster.run(300);
      expect(cluster.record('t', 0).replication).toBe('isr');
      cluster.startDead([4]);
      await cluster.until(
        () => [0, 1].every((index) => cluster.record('t', index).isr.length === 3),
        5000,
        'a majority',
      );
      const { hosting } = cluster.node(2).node;
      if (fault === 'late metadata') hosting.apply = () => undefined;
      await stage.wait(finished);
      expect(new Set(cluster.record('t', 0).voters.map(({ node }) => node))).toEqual(new Set([1, 2, 3]));
      expect(decodeImage(encodeImage(cluster.image())).image.topicsById.get(topicId).partitions[0]).toEqual(
        cluster.record('t', 0),
      );
      if (fault === 'a power loss') for (const node of [1, 2, 3]) cluster.powerLoss(node, 'lose-all');
      await cluster.run(2000);
      delete hosting.apply;
      cluster.startDead();
      await cluster.until(() => cluster.isWhole(), 15_000, 'all vote');
      await cluster.run(200);
      for (const node of cluster.numbers()) {
        const { replica } = cluster.replica(node, 't', 0);
        expect([...(await stage.wait(readLoggedRecords(replica))).records.keys()]).toEqual([0]);
        expect([replica.core.config.policy, replica.status().voters.length]).toEqual(['quorum', 4]);
      }
    }),
);

it('is read-only until it is finished, and refuses what cannot be imported', async () => {
  const cluster = await start(1);
  const client = cluster.client('restore');
  const admin = new ImportAdmin(client, 'r');
  const create = (topic: object, by = admin) => cluster.wait(by.create([{ name: 't', partitions: 1, ...topic }]));
  const [topicId] = await create({});
  expect(await create({})).toEqual([topicId]);
  const owner = { kind: 'restore', name: 'r' };
  expect(await cluster.wait(importingTopics(client))).toEqual([{ topic: 't', topicId, partitions: 1, owner }]);
  expect(decodeImage(encodeImage(cluster.image())).image.topicsById.get(topicId).importing).toEqual(owner);
  await expect(create({}, new ImportAdmin(client, 'other'))).rejects.toThrow('already exists');
  await expect(create({ name: 'u', topicId })).rejects.toThrow('already exists');
  await expect(create({ name: 'u', termAbove: 2 ** 30 })).rejects.toThrow('first term');
  await expect(create({ name: '__consumer_offsets' })).rejects.toThrow('internal topic');
  await expect(create({ name: 'u' }, new ImportAdmin(client, 'a\nb'))).rejects.toThrow('name of a restore');

  const partition = { topic: 't', topicId, partition: 0 };
  await expect(cluster.wait(admin.append({ ...partition, from: 1 }))).rejects.toThrow('the log ends at offset 0');
  await cluster.wait(admin.append({ ...partition, from: 0, records: batchAt(5) }));
  const send = () =>
    cluster.wait(new Producer(client, { acks: 'all' }).send({ topic: 't', partition: 0, key: null, value: null }));
  await expect(send()).rejects.toThrow('topic t is read-only until restore r has finished');
  await expect(cluster.wait(new AdminClient(client).createPartitions('t', 2))).rejects.toThrow('read-only');
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 1 }] }];
  const deleted = await cluster.wait(client.on(1, API_TABLE.deleteRecords.schema, { topics, timeoutMs: 1000 }));
  expect(deleted.topics[0].partitions[0].errorCode).toBe(errorCode('OFFSET_NOT_AVAILABLE'));

  expect([await cluster.wait(admin.finish([topicId])), await cluster.wait(admin.finish([topicId]))]).toEqual([
    ['t'],
    [],
  ]);
  expect(await send()).toMatchObject({ offset: 6 });
  await expect(cluster.wait(admin.append({ ...partition, from: 7, records: batchAt(7) }))).rejects.toThrow(
    'not being imported',
  );
});

it('holds dead letters back until their target is writable', async () => {
  await tell({ nodes: 1 }, async (stage) => {
    const rig = new Rig(stage);
    const admin = new ImportAdmin(stage.cluster.client('restore'), 'r');
    const topicIds = await stage.wait(admin.create([{ name: 'q.dlq', partitions: 1 }]));
    await rig.queue('q');
    await rig.ok(rig.send('q', 'expired', { ttl: 1 }));
    await stage.cluster.run(3000);
    expect(stage.cluster.replica(1, 'q.dlq', 0).logEnd).toBe(0);
    await stage.wait(admin.finish(topicIds));
    await stage.cluster.run(3000);
    expect(await rig.values('q.dlq')).toEqual(['expired']);
  });
});

it('compacts an importing topic across gaps that are wider than a segment', async () => {
  const cluster = await start(1);
  const client = cluster.client('restore');
  const admin = new ImportAdmin(client, 'r');
  await cluster.wait(
    new AdminClient(client).alterConfigs({ kind: 'broker', node: null }, [
      { key: 'log.cleaner.backoff.ms', value: '200' },
    ]),
  );
  const configs = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01', 'segment.ms': '1000' };
  const [topicId] = await cluster.wait(admin.create([{ name: 't', partitions: 1, configs }]));
  const keyed = (baseOffset: number, key: string): Uint8Array =>
    buildBatch({ baseOffset, records: [{ key: Buffer.from(key), value: Buffer.from(key), timestamp: 1 }] });
  const records = [keyed(0, 'kept'), keyed(9, 'replaced'), keyed(START, 'replaced')];
  await cluster.wait(admin.append({ topic: 't', topicId, partition: 0, from: 0, records, end: 2 * START }));
  await cluster.run(5000);
  await cluster.wait(cluster.stop(1));
  cluster.startDead();
  await cluster.until(() => cluster.replica(1, 't', 0)?.highWatermark === 2 * START, 20_000, 'recovered');
  expect([...(await cluster.wait(readLoggedRecords(cluster.replica(1, 't', 0).replica))).records.keys()]).toEqual([
    0,
    START,
  ]);
});

it.each(['isr', 'quorum'])(
  'starts the queue engine on the copy of a queue with replication=%s',
  async (replication) => {
    await tell({}, async (stage) => {
      const { cluster } = stage;
      const source = await QueueRig.create(stage, { replication });
      await source.publish(['acked', 'ready']);
      await source.settle(await source.take(1), 'ack');
      await source.publish(['committed'], { producer: { id: 7, epoch: 0, baseSequence: 0 }, transactional: true });
      // The queue engine reserves one producer id for its own use. Producer 0 must not be mapped to it.
      await source.publish(['aborted'], { producer: { id: 0, epoch: 0, baseSequence: 0 }, transactional: true });
      const { run } = await cluster.wait(
        Promise.resolve(
          source.leader.partition.read(0, byteCount(1 << 20), true, { term: null, lastFetchedTerm: null }),
        ),
      );
      const admin = new ImportAdmin(cluster.client('restore'), 'r');
      const [topicId] = await cluster.wait(
        admin.create([{ name: 'copy', partitions: 1, configs: { 'queue.mode': 'queue' } }]),
      );
      const partition = { topic: 'copy', topicId, partition: 0 };
      const end = await cluster.wait(admin.append({ ...partition, from: 0, records: run.buffers }));
      const copy = new QueueRig(stage, 'copy');
      await cluster.run(1000);
      expect([copy.leader, cluster.replica(copy.leaderNode, 'copy', 0).logEnd]).toEqual([null, end]);
      await cluster.wait(admin.endPartition({ ...partition, commit: [7], logStart: 0 }));
      await cluster.wait(admin.finish([topicId]));
      await copy.untilLeader();
      expect(importedProducerId(0)).not.toBe(UNDECIDED_OWNER);
      await copy.publish(['new']);
      expect(texts(await copy.take(10))).toEqual(['ready', 'committed', 'new']);
    });
  },
);
