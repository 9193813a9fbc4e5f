/** A second process that has taken over a node's id is checked like the node. */
import { expect, it } from 'vitest';
import { partitionGroup } from '../../src/partition/index.ts';
import { tell } from '../rigs/story.ts';

it('the commits of a twin that leads a partition are checked', async () => {
  await tell({}, async (stage) => {
    const { cluster, invariants } = stage;
    const number = cluster.numbers().find((node) => node !== cluster.controller());
    cluster.kill(number);
    cluster.launchTwin(number);
    const twin = () => cluster.twinOn(cluster.twin(number).index)?.node;
    const isRegistered = () => {
      const broker = cluster.image().brokers.get(number);
      return broker.incarnation === twin()?.options.incarnation && !broker.fenced;
    };
    await cluster.until(isRegistered, 60_000, 'the twin registers');
    await cluster.wait(stage.admin.createTopic({ name: 'orders', partitions: 3, replicationFactor: 3, configs: {} }));
    stage.writer({ topic: 'orders', partitions: 3 }).start();
    await cluster.run(2000);
    const led = twin()
      .hosting.all()
      .find(({ id, replica }) => id.topic === 'orders' && replica.leads);
    expect(led.highWatermark).toBeGreaterThan(0);
    expect(invariants.committedEnd(partitionGroup(led.id.topicId, led.id.index))).toBe(led.highWatermark);
  });
});
