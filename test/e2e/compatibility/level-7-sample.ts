/**
 * What feature level 7 adds: preferred racks, the replication factor that Autopilot grows topics to, and a group's position that a
 * queue transaction committed. At this level, the earlier samples write each node's settings and the matched terms of replicas.
 * Committed fixtures hold this sample, so its values must not change.
 */
import assert from 'node:assert/strict';
import { until } from '../deadline.ts';
import { withAdmin } from '../stock-client.ts';
import { drain } from './level-5-sample.ts';
import type { Part } from './level-5-sample.ts';
import { TIMEOUT_MS } from './mixed-cluster.ts';
import type { MixedCluster } from './mixed-cluster.ts';
import { withClient } from './queue-sample.ts';

const configs: Part = {
  async write(cluster, cli) {
    await cli('topic create racked -p 1');
    await cli('config set topic racked leader.preferred.racks=east,west');
    await cli('config set cluster autopilot.replication.factor=3');
  },
  async verify(cluster, cli) {
    assert.match(await cli('config show topic racked -o json'), /east,west/);
    assert.match(await cli('config show cluster'), /autopilot\.replication\.factor\s+3/);
  },
};

const consumedOnce: Part = {
  write: (cluster, cli) =>
    withClient(cluster, async (client) => {
      await cli('topic create consumed-once -p 1');
      const queue = await client.queue('sent-once');
      await client.produce('consumed-once', 'only');
      let isCommitted = false;
      const handle = async (message) => {
        await client.atomically((tx) => {
          tx.send(queue, message.text());
          tx.ack(message);
        });
        isCommitted = true;
      };
      const consumer = await client.consume('consumed-once', handle, { group: 'once', commit: 'transaction' });
      await until('the transaction commits', TIMEOUT_MS, () => isCommitted);
      await consumer.stop();
    }),
  async verify(cluster) {
    const [{ partitions }] = await withAdmin(cluster.brokers, (admin) =>
      admin.fetchOffsets({ groupId: 'once', topics: ['consumed-once'] }),
    );
    // The record is at offset 0.
    assert.equal(partitions[0].offset, '1');
    await withClient(cluster, async (client) =>
      assert.deepEqual(await drain(await client.queue('sent-once'), 1), ['only']),
    );
  },
};

const PARTS = [configs, consumedOnce];

export async function writeLevel7Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.write(cluster, cluster.succeeding(build))));
}

/** Consumes the sample, so it can run only once on a cluster. */
export async function verifyLevel7Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.verify(cluster, cluster.succeeding(build))));
}
