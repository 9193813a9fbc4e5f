/**
 * kill -9 of real processes under two producers with acks=all, one of them idempotent: nothing acknowledged is missing, order holds,
 * and the idempotent producer leaves no duplicates.
 */
import { describe, expect, it } from 'vitest';
import { until } from './deadline.ts';
import { complaints, NumberedProducer } from './numbered-producer.ts';
import type { RealCluster } from '../../chaos/live/real-cluster.ts';
import { withCluster } from './with-cluster.ts';
import { controllerOf, createTopic, inSync, leaderOf, readAll } from './stock-client.ts';

const TOPICS = ['idempotent', 'plain'];
const PARTITIONS = 3;

/** Produces while `hurt` does its work, until all goes on again, and checks what was kept. */
function produceThrough(
  hurt: (cluster: RealCluster, progress: () => Promise<unknown>) => Promise<void>,
): Promise<void> {
  return withCluster({}, async (cluster) => {
    const brokers = cluster.bootstrap;
    for (const topic of TOPICS) await createTopic(brokers, topic, PARTITIONS);
    const producers = TOPICS.map((topic) => new NumberedProducer(brokers, topic, PARTITIONS, topic === 'idempotent'));
    const progress = () => Promise.all(producers.map((producer) => producer.progress(20)));
    await Promise.all(producers.map((producer) => producer.start()));
    try {
      await progress();
      await hurt(cluster, progress);
      for (const topic of TOPICS) await inSync(brokers, topic, 3);
      await progress();
    } finally {
      await Promise.all(producers.map((producer) => producer.stop()));
    }
    const kept = await Promise.all(TOPICS.map((topic) => readAll(brokers, topic)));
    for (const [at, { total, acknowledged }] of producers.entries()) {
      expect(total).toBeGreaterThan(100);
      expect(complaints(kept[at], acknowledged, TOPICS[at] === 'idempotent'), TOPICS[at]).toEqual([]);
    }
  });
}

/** A node that leads a partition of each topic. */
function commonLeader({ bootstrap }: RealCluster): Promise<number> {
  const leadersOf = (topic: string) =>
    Promise.all(Array.from({ length: PARTITIONS }, (_, partition) => leaderOf(bootstrap, topic, partition)));
  return until('a node leads in both topics', 60_000, async () => {
    const [first, second] = await Promise.all(TOPICS.map(leadersOf));
    return first.find((node) => second.includes(node));
  });
}

describe('kill -9 under acks=all', () => {
  it('the leader, twice, each time back in the ISR: nothing acknowledged is lost', () =>
    produceThrough(async (cluster, progress) => {
      for (let round = 0; round < 2; round += 1) {
        const leader = await commonLeader(cluster);
        await cluster.kill(leader);
        await progress();
        await cluster.start(leader);
        for (const topic of TOPICS) await inSync(cluster.bootstrap, topic, 3);
      }
    }));

  it('the controller: nothing acknowledged is lost, and there is another controller', () =>
    produceThrough(async (cluster, progress) => {
      const controller = await controllerOf(cluster.bootstrap);
      await cluster.kill(controller);
      await progress();
      const survivors = cluster.nodes.filter(({ id }) => id !== controller).map(({ kafka }) => kafka);
      expect(await controllerOf(survivors)).not.toBe(controller);
      await cluster.start(controller);
    }));

  it('all three at once: nothing acknowledged is lost, and the cluster goes on when they are back', () =>
    produceThrough(async (cluster) => {
      const ids = cluster.nodes.map(({ id }) => id);
      await cluster.kill(ids);
      await Promise.all(ids.map((id) => cluster.start(id)));
    }));
});
