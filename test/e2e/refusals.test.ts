/** Errors that only a cluster in trouble gives, as a stock client sees them: by their names, as worth another try, and not for ever. */
import { expect, it } from 'vitest';
import { withCluster } from './real-cluster.ts';
import type { RealCluster } from './real-cluster.ts';
import { controllerOf, inSync, kafkaOf, readAll, withAdmin, withProducer } from './stock-client.ts';

/** What kafkajs makes of the first answer to a record; null: it was taken. */
async function refusalOf(brokers: readonly string[], value: string, timeout = 5000): Promise<unknown> {
  const producer = kafkaOf(brokers).producer({ retry: { retries: 0 }, allowAutoTopicCreation: false });
  await producer.connect();
  try {
    await producer.send({ topic: 't', timeout, messages: [{ value }] });
    return null;
  } catch (error) {
    return error instanceof Error ? (error.cause ?? error) : error;
  } finally {
    await producer.disconnect();
  }
}

/** Makes the topic `t`, which the controller leads and one other node must have, too; answers that one, and whom clients may ask. */
async function pair(cluster: RealCluster): Promise<{ readonly follower: number; readonly brokers: readonly string[] }> {
  const leader = await controllerOf(cluster.brokers);
  const follower = 1 + (leader % 3);
  const brokers = [cluster.node(leader).kafka];
  const replicaAssignment = [{ partition: 0, replicas: [leader, follower] }];
  const configEntries = [{ name: 'min.insync.replicas', value: '2' }];
  await withAdmin(brokers, (admin) =>
    admin.createTopics({ topics: [{ topic: 't', replicaAssignment, configEntries }] }),
  );
  await send(brokers, 'before');
  return { follower, brokers };
}

function send(brokers: readonly string[], value: string): Promise<unknown> {
  return withProducer(brokers, true, (producer) => producer.send({ topic: 't', messages: [{ value }] }));
}

it('a record times out while a follower stands still, is refused while it is dead, and is taken when it is back', async () => {
  // Who stands still is not fenced meanwhile.
  await withCluster(
    { config: ['broker.session.timeout.ms=60000', 'replica.lag.time.max.ms=60000'] },
    async (cluster) => {
      const { follower, brokers } = await pair(cluster);
      cluster.signal(follower, 'SIGSTOP');
      expect(await refusalOf(brokers, 'late', 100)).toMatchObject({ type: 'REQUEST_TIMED_OUT', retriable: true });
      await cluster.kill(follower);
      await inSync(brokers, 't', 1);
      expect(await refusalOf(brokers, 'refused')).toMatchObject({ type: 'NOT_ENOUGH_REPLICAS', retriable: true });
      await Promise.all([send(brokers, 'patient'), cluster.restart(follower)]);
      expect((await readAll(brokers, 't')).map(({ value }) => value)).toEqual(['before', 'late', 'patient']);
    },
  );
});
