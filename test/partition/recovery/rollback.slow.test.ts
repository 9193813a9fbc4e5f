/** One node returns from an older copy of its disk after all nodes were killed. */
import { describe, expect, it } from 'vitest';
import type { Stage } from '../../../chaos/workload/index.ts';
import { API_TABLE, errorCode } from '../../../src/kafka-wire/index.ts';
import { tell } from '../../rigs/story.ts';

const ORDERS = [
  [1, 2, 3],
  [1, 3, 2],
  [2, 1, 3],
  [2, 3, 1],
  [3, 1, 2],
  [3, 2, 1],
];

async function write(stage: Stage, topics: readonly string[]) {
  const writers = topics.map((topic) => stage.writer({ topic, partitions: 3, everyMs: 20 }).start());
  await stage.cluster.until(() => writers.every(({ acked }) => acked >= 12), 30_000, 'acknowledgements');
  for (const writer of writers) writer.stop();
  await stage.quiet();
}

/** Node 1 loses the second half of the records and the topic `later`. A lagging node 2 never had them. */
async function rollBack(stage: Stage, lagging: boolean) {
  const { cluster } = stage;
  const topics = ['isr', 'min1', 'quorum'];
  await stage.topic('isr', { partitions: 3 });
  await stage.topic('min1', { partitions: 3, configs: { 'min.insync.replicas': '1' } });
  await stage.topic('quorum', { partitions: 3, configs: { replication: 'quorum' } });
  await write(stage, topics);
  const { disk } = cluster.machine(1);
  const snapshot = disk.snapshot();
  if (lagging) cluster.kill(2);
  await cluster.run(500);
  await stage.topic('later', { partitions: 3 });
  await write(stage, [...topics, 'later']);
  for (const node of lagging ? [1, 3] : [1, 2, 3]) cluster.kill(node);
  disk.restore(snapshot);
}

describe('a node that was rolled back', () => {
  describe.each([false, true])('(another node lags: %s)', (lagging) => {
    it.each(ORDERS)('loses nothing when nodes start in the order %i, %i, %i', async (...order) => {
      await tell({ seed: order.join('') }, async (stage) => {
        const { cluster } = stage;
        await rollBack(stage, lagging);
        for (const node of order) {
          await cluster.run(4000);
          await cluster.wait(cluster.start(node));
        }
        await stage.end();
        expect(cluster.image()?.topicsByName.has('later')).toBe(true);
        expect(cluster.image()?.uncleanElections).toBe(0);
        expect(cluster.image()?.schemas.nextId).toBe(1);
      });
    });
  });

  it('wins after the wait if the only complete node stays down, which later quarantines what was lost', async () => {
    await tell({ settings: ['election.compare.wait.ms=1000'] }, async (stage) => {
      const { cluster } = stage;
      await rollBack(stage, true);
      // Three faults at once: the loss is expected.
      stage.invariants.isResting = true;
      cluster.startDead([3]);
      await cluster.run(10_000);
      cluster.startDead();
      await cluster.run(5000);
      const entries = cluster.node(3)?.node.options.store.status().quarantine ?? [];
      const logs = new Set(entries.map(({ log }) => log?.split('-')[0]));
      // Only node 3 was eligible for `min1`, which waited for it.
      expect(logs).toEqual(new Set(['@metadata', 'isr', 'quorum', 'later']));
    });
  });

  it('reuses no id, even if the first controller dies before it decides', async () => {
    await tell({ settings: ['election.compare.wait.ms=1000'] }, async (stage) => {
      const { cluster } = stage;
      await stage.topic('fan', { partitions: 1, configs: { 'queue.mode': 'subscriptions' } });
      await rollBack(stage, true);
      stage.invariants.isResting = true;
      cluster.startDead([3]);
      const hasJumped = () => cluster.nodes().some(({ node }) => node.image().mustSkipIds === true);
      await cluster.until(hasJumped, 10_000, 'an election');
      for (const node of [1, 2]) cluster.powerLoss(node);
      // This election compares all three logs.
      cluster.startDead();
      await cluster.run(8000);
      const image = cluster.image();
      expect(image?.term).toBeLessThan(2000);
      expect(image?.nextProducerId).toBeGreaterThanOrEqual(50_000_000);
      expect(image?.schemas.nextId).toBe(10_001);
      expect(image?.topicsByName.get('fan')?.subscriptions).toEqual({ version: 1_000_001, byGroup: new Map() });
      expect(cluster.record('isr', 0)?.leaderTerm).toBeGreaterThan(1000);
      expect(image?.uncomparedElections).toBe(1);
    });
  });

  it('reuses no id if a lagging voter that kept running is elected with its vote', async () => {
    await tell({ settings: ['election.compare.wait.ms=1000'] }, async (stage) => {
      const { cluster } = stage;
      const lagging = cluster.controller() === 2 ? 3 : 2;
      const { disk } = cluster.machine(1);
      const snapshot = disk.snapshot();
      await stage.topic('seen');
      cluster.machine(lagging).pause();
      await cluster.run(5000);
      stage.invariants.isResting = true;
      for (const node of [1, 5 - lagging]) cluster.powerLoss(node);
      cluster.machine(lagging).resume();
      await cluster.run(5000);
      disk.restore(snapshot);
      cluster.startDead([5 - lagging]);
      await cluster.untilReady();
      expect(cluster.controller()).toBe(lagging);
      expect(cluster.image()?.nextProducerId).toBeGreaterThanOrEqual(50_000_000);
    });
  });

  it('does not call a topic unknown while it waits for a controller', async () => {
    await tell({}, async (stage) => {
      const { cluster } = stage;
      await rollBack(stage, false);
      cluster.startDead([2, 3]);
      await cluster.run(11_000);
      const request = { topics: [{ name: 'later' }], allowAutoTopicCreation: false };
      const { topics } = await cluster.wait(cluster.client('late').any(API_TABLE.metadata.schema, request));
      expect(topics).toMatchObject([{ errorCode: errorCode('LEADER_NOT_AVAILABLE') }]);
    });
  });

  it('is compared with one intact node when the third stays down', async () => {
    await tell({ settings: ['election.compare.wait.ms=3000'] }, async (stage) => {
      const { cluster } = stage;
      await rollBack(stage, false);
      cluster.startDead([3]);
      await cluster.run(2900);
      expect(cluster.controller()).toBeNull();
      const leaders = () => [0, 1, 2].map((index) => cluster.leader('isr', index));
      await cluster.until(() => cluster.isReady(2) && leaders().every((node) => node === 2), 5000, 'node 2 leads');
      await stage.end();
    });
  });
});

describe('a voter that kept running while the quorum was lost', () => {
  it.each([
    [1, 2],
    [2, 3],
    [3, 1],
  ])('spares node %i the wait for node %i', async (back, absent) => {
    await tell({}, async (stage) => {
      const { cluster } = stage;
      cluster.kill(back);
      cluster.kill(absent);
      await cluster.run(3000);
      cluster.startDead([absent]);
      await cluster.run(3000);
      expect(cluster.isReady(back)).toBe(true);
    });
  });
});
