/**
 * What feature level 8 adds to a healthy cluster: a commit with its own expiry, and the commits of a topic consumer, which name the
 * topic's partition count. `rescue-sample.ts` has what a loss leaves. Committed fixtures hold this sample, so its values must not change.
 */
import assert from 'node:assert/strict';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { until } from '../deadline.ts';
import { withAdmin } from '../stock-client.ts';
import type { Part } from './level-5-sample.ts';
import { NODES, TIMEOUT_MS } from './mixed-cluster.ts';
import type { MixedCluster } from './mixed-cluster.ts';
import { withClient } from './queue-sample.ts';
import { withKafkaClient } from './share-client.ts';

const CENTURY_MS = 100 * 365 * 86_400_000;
/** Later versions have no retention time. */
const COMMIT_V4 = { ...API_TABLE.offsetCommit.schema, versions: [2, 4] };

export const committedOffset = (cluster: MixedCluster, groupId: string, topic: string): Promise<number> =>
  withAdmin(cluster.brokers, async (admin) => {
    const [{ partitions }] = await until('the coordinator answers', TIMEOUT_MS, () =>
      admin.fetchOffsets({ groupId, topics: [topic] }),
    );
    return Number(partitions[0].offset);
  });

const expiringCommit: Part = {
  async write(cluster, cli) {
    await cli('topic create expiring-commit -p 1');
    await withClient(cluster, (client) => client.produce('expiring-commit', 'only'));
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }];
    const topics = [{ name: 'expiring-commit', partitions }];
    const commit = { groupId: 'expiring', memberId: '', retentionTimeMs: CENTURY_MS, topics };
    await withKafkaClient(cluster, async (client) => {
      await client.topic('expiring-commit');
      await until('a coordinator stores the commit', TIMEOUT_MS, async () => {
        const responses = await Promise.all(NODES.map((node) => client.on(node, COMMIT_V4, commit)));
        return responses.some((response) => response.topics[0].partitions[0].errorCode === 0);
      });
    });
  },
  verify: async (cluster) => assert.equal(await committedOffset(cluster, 'expiring', 'expiring-commit'), 1),
};

/** The group reads a partition that was added after its commits from the start. */
const widenedTopic: Part = {
  write: (cluster, cli) =>
    withClient(cluster, async (client) => {
      await cli('topic create widened -p 1');
      await client.produce('widened', 'read');
      const texts = [];
      const options = { group: 'widened', from: 'earliest' };
      const consumer = await client.consume('widened', (message) => void texts.push(message.text()), options);
      await until('the first record', TIMEOUT_MS, () => texts.length === 1);
      await consumer.stop();
      await withAdmin(cluster.brokers, (admin) =>
        admin.createPartitions({ topicPartitions: [{ topic: 'widened', count: 2 }] }),
      );
      await until('the new partition takes a record', TIMEOUT_MS, () =>
        withClient(cluster, (other) => other.produce('widened', 'unread', { partition: 1 })).then(() => true),
      );
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      const texts = [];
      const options = { group: 'widened', from: 'latest' };
      const consumer = await client.consume('widened', (message) => void texts.push(message.text()), options);
      await until('the record of the new partition', TIMEOUT_MS, () => texts.length > 0);
      await consumer.stop();
      assert.deepEqual(texts, ['unread']);
    }),
};

const PARTS = [expiringCommit, widenedTopic];

export async function writeLevel8Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.write(cluster, cluster.succeeding(build))));
}

/** Consumes the sample, so it can run only once on a cluster. */
export async function verifyLevel8Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.verify(cluster, cluster.succeeding(build))));
}
