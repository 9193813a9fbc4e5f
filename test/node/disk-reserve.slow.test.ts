/** Below disk.free.min.bytes records are refused, but an operator can still free space. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';

const RESERVE = 64 << 20;
const record = (topic, bytes) => ({ topic, partition: 0, key: null, value: Buffer.alloc(bytes) });

const REMEDIES = {
  'deleting a topic': (admin) => admin.deleteTopic('big'),
  'lowering retention': (admin) =>
    admin.alterConfigs({ kind: 'topic', name: 'big' }, [{ key: 'retention.ms', value: '1000' }]),
};

describe.each(Object.keys(REMEDIES))('%s frees space', (remedy) => {
  it.each(['a single node', 'a restarted node', 'all nodes', 'one follower', 'both followers'])(
    'on %s',
    async (where) => {
      const settings = { 'log.retention.check.interval.ms': 300_000 };
      const cluster = await startCluster({ nodes: where.endsWith('node') ? 1 : 3, clock: 'virtual', settings });
      const { simulation } = cluster;
      await cluster.createTopic('big');
      await cluster.createTopic('other');
      const producer = cluster.producer();
      for (let count = 0; count < 10; count += 1) await cluster.until(producer.send(record('big', 20_000)));
      const followers = simulation.numbers().filter((node) => node !== cluster.leader('big', 0));
      const full = { 'one follower': followers.slice(1), 'both followers': followers }[where] ?? simulation.numbers();
      await cluster.pass(2000);
      await cluster.until(producer.send(record('big', 1)));
      for (const { disk } of full.map((node) => simulation.machine(node)))
        disk.capacityBytes = disk.usedBytes() + RESERVE - 100_000;
      if (where === 'a restarted node') {
        cluster.kill(1);
        await cluster.start(1);
      }
      const isFull = (node) => simulation.replica(node, 'other', 0).replica.log.failure?.kind === 'full';
      await cluster.until(() => full.every(isFull), 3000);
      // Full followers fall behind, and with both of them this record stays uncommitted.
      void Promise.allSettled([producer.send(record('big', 1))]);
      await cluster.pass(4000);

      await cluster.until(REMEDIES[remedy](cluster.admin), 5000);

      await cluster.until(() => !full.some(isFull), 10_000);
      await cluster.until(cluster.producer().send(record('other', 1)), 10_000);
      expect(simulation.ends).toEqual([]);
    },
  );
});
