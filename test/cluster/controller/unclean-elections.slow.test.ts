/**
 * Stories about elections that may lose records: what was acknowledged before may be gone, what is acknowledged afterwards must stay,
 * whoever comes back with a log of the time before.
 */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import type { TestCluster } from '../../../chaos/testing.ts';
import { offset, present } from '../../../raft/index.ts';

const TOPIC = 't';

async function write(cluster: TestCluster, from: number, until: number): Promise<void> {
  const producer = cluster.producer({ acks: 'all' });
  for (let value = from; value < until; value += 1)
    await cluster.until(producer.send({ topic: TOPIC, key: null, value: Buffer.from(`${value}`) }));
}

/** All values of the partition, from the beginning of the leader's log on. */
async function values(cluster: TestCluster): Promise<readonly number[]> {
  const leader = present(cluster.leader(TOPIC, 0), 'a leader');
  const { highWatermark, firstOffset } = present(cluster.simulation.replica(leader, TOPIC, 0), 'its replica');
  const consumer = cluster.consumer({ assignments: [{ topic: TOPIC, partition: 0, from: { offset: firstOffset } }] });
  const found: number[] = [];
  while (found.length < highWatermark - firstOffset)
    for (const { records } of (await cluster.until(consumer.poll())) ?? [])
      for (const { value } of records) found.push(Number(String(value)));
  return found;
}

/** Node 3 has the first five records, was away when 45 more were written, and leads now; 1 and 2 are down. */
async function uncleanly(seed: string, deletedBelow: number): Promise<TestCluster> {
  const cluster = await startCluster({ nodes: 5, clock: 'virtual', seed });
  const { admin, simulation } = cluster;
  const configs = { 'min.insync.replicas': '2' };
  await cluster.until(
    admin.createTopic({ name: TOPIC, partitions: null, replicationFactor: null, assignments: [[1, 2, 3]], configs }),
  );
  await cluster.pass(500);
  await write(cluster, 0, 5);
  await cluster.pass(500);
  cluster.kill(3);
  await write(cluster, 5, 50);
  await cluster.pass(1000);
  const leader = present(cluster.leader(TOPIC, 0), 'a leader');
  simulation.replica(leader, TOPIC, 0)?.replica.input({ kind: 'advance-log-start', to: offset(deletedBelow) });
  await cluster.pass(2000);
  cluster.kill(1);
  cluster.kill(2);
  await cluster.start(3);
  await cluster.pass(4000);
  await cluster.until(admin.electLeader(TOPIC, 0, 'unclean'));
  await cluster.pass(500);
  expect(cluster.leader(TOPIC, 0)).toBe(3);
  return cluster;
}

async function isWhole(cluster: TestCluster): Promise<void> {
  await cluster.until(() => cluster.simulation.record(TOPIC, 0)?.isr.length === 3, 60_000);
}

const NEW = Array.from({ length: 10 }, (_, index) => 100 + index);

describe.each([0, 40])('after an unclean election, of a log that began at %i elsewhere', (deletedBelow) => {
  it('who comes back takes everything from the new leader, and may lead then', async () => {
    const cluster = await uncleanly(`back ${deletedBelow}`, deletedBelow);
    await cluster.start(1);
    await cluster.until(() => (cluster.simulation.record(TOPIC, 0)?.isr.length ?? 0) > 1, 60_000);
    await write(cluster, 100, 110);
    // Leadership goes back to the first of the replicas.
    await cluster.until(() => cluster.leader(TOPIC, 0) === 1, 60_000);
    expect(await values(cluster)).toEqual([0, 1, 2, 3, 4, ...NEW]);
    await cluster.start(2);
    await isWhole(cluster);
    cluster.close();
  });

  it('so does who comes back when another election, a clean one, has followed', async () => {
    const cluster = await uncleanly(`later ${deletedBelow}`, deletedBelow);
    await cluster.start(2);
    await cluster.until(() => (cluster.simulation.record(TOPIC, 0)?.isr.length ?? 0) > 1, 60_000);
    await write(cluster, 100, 110);
    cluster.kill(3);
    await cluster.until(() => cluster.leader(TOPIC, 0) === 2, 60_000);
    await cluster.start(1);
    await cluster.start(3);
    await isWhole(cluster);
    await cluster.until(() => cluster.leader(TOPIC, 0) === 1, 60_000);
    expect(await values(cluster)).toEqual([0, 1, 2, 3, 4, ...NEW]);
    cluster.close();
  });
});

/** Writes `key=value` for each, one batch after the other. */
async function put(cluster: TestCluster, ...entries: readonly string[]): Promise<void> {
  const producer = cluster.producer({ acks: 'all' });
  for (const entry of entries)
    await cluster.until(
      producer.send({ topic: TOPIC, key: Buffer.from(entry.slice(0, 1)), value: Buffer.from(entry) }),
    );
}

/** What a reader is given from the beginning to the end of a log that has gaps. */
async function entriesOf(cluster: TestCluster): Promise<readonly string[]> {
  const consumer = cluster.consumer({ assignments: [{ topic: TOPIC, partition: 0, from: { offset: 0 } }] });
  const found: string[] = [];
  do {
    for (const { records } of (await cluster.until(consumer.poll())) ?? [])
      for (const { value } of records) found.push(String(value));
  } while (!consumer.caughtUp);
  return found;
}

describe('after an unclean election in a compacted topic', () => {
  /** Segments are closed, and cleaners come by. */
  const CLEANED_MS = 40_000;

  /** Both have a=1 and b=1; node 1 has `lost`, too, for so long, and is down; node 2 leads. */
  async function parted(lost: readonly string[], milliseconds: number): Promise<TestCluster> {
    const cluster = await startCluster({ nodes: 5, clock: 'virtual', seed: lost.join() });
    const { admin } = cluster;
    const configs = {
      'min.insync.replicas': '1',
      'cleanup.policy': 'compact',
      'segment.ms': '10000',
      'min.cleanable.dirty.ratio': '0',
    };
    await cluster.until(
      admin.createTopic({ name: TOPIC, partitions: null, replicationFactor: null, assignments: [[1, 2]], configs }),
    );
    await cluster.pass(500);
    await put(cluster, 'a=1', 'b=1');
    cluster.kill(2);
    await put(cluster, ...lost);
    await cluster.pass(milliseconds);
    await cluster.stop(1);
    await cluster.start(2);
    await cluster.until(admin.electLeader(TOPIC, 0, 'unclean'));
    await cluster.pass(500);
    return cluster;
  }

  async function expectOfBoth(cluster: TestCluster, entries: readonly string[]): Promise<void> {
    expect(await entriesOf(cluster)).toEqual(entries);
    await cluster.start(1);
    await cluster.until(() => cluster.leader(TOPIC, 0) === 1, 60_000);
    expect(await entriesOf(cluster)).toEqual(entries);
    cluster.close();
  }

  it.each([[[]], [['c=3']]])('who had dropped a record for one that is lost gets it back (then: %j)', async (later) => {
    const cluster = await parted(['a=2', 'x=2'], CLEANED_MS);
    await put(cluster, ...later);
    await expectOfBoth(cluster, ['a=1', 'b=1', ...later]);
  });

  it('what is lost does not stay where compaction has left a gap in the log of the new leader', async () => {
    const cluster = await parted(['x=2', 'y=2'], 0);
    await put(cluster, 'c=3', 'c=4', 'c=5');
    await cluster.pass(CLEANED_MS);
    await expectOfBoth(cluster, ['a=1', 'b=1', 'c=5']);
  });
});
