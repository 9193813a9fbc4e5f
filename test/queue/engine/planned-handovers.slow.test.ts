/** A queue's leadership waits for the index of the node that is to take over, as long as that index gains. */
import { describe, expect, it } from 'vitest';
import { ReassignmentAdmin } from '../../../src/client/index.ts';
import { tell } from '../../rigs/story.ts';

/** Makes the index on `node` report a lag of `lag()` records, as soon as the node has a replica. */
function slowIndex(cluster, node, lag) {
  const { hosting } = cluster.node(node).node;
  const find = hosting.partition.bind(hosting);
  hosting.partition = (topicId, index) => {
    const partition = find(topicId, index);
    if (partition?.queueHooks && !Object.hasOwn(partition.queueHooks, 'indexedEnd'))
      Object.defineProperty(partition.queueHooks, 'indexedEnd', { get: () => partition.highWatermark - lag() });
    return partition;
  };
}

describe.each(['isr', 'quorum'])('with %s replication', (replication) => {
  const queue = { assignments: [[1, 2, 3]], configs: { replication, 'queue.mode': 'queue' } };
  const move = (cluster, target) =>
    cluster.wait(new ReassignmentAdmin(cluster.client('mover')).alter([{ topic: 'q', partition: 0, target }]));

  it.each([
    ['has caught up', 20_000, (ms) => Math.max(0, 210_000 - 10 * ms)],
    ['has stalled', 10_000, () => 500_000],
  ])('a move keeps its leader until the new index %s', (_, waitMs, lagAfter) =>
    tell({ nodes: 4, voters: 3 }, async (stage) => {
      const { cluster } = stage;
      await stage.topic('q', queue);
      const began = cluster.world.now();
      slowIndex(cluster, 4, () => lagAfter(cluster.world.now() - began));
      await move(cluster, [4, 2, 3]);
      await cluster.run(waitMs - 1000);
      expect(cluster.record('q', 0)).toMatchObject({ leader: 1, isr: expect.arrayContaining([4]) });
      await cluster.until(() => cluster.record('q', 0).reassignment === undefined, 5000, 'the move');
    }),
  );

  it('a preferred leader takes over when its index has caught up', () =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await stage.topic('q', queue);
      const began = cluster.world.now();
      slowIndex(cluster, 2, () => Math.max(0, 210_000 - 10 * (cluster.world.now() - began)));
      await move(cluster, [2, 1, 3]);
      await cluster.run(19_000);
      expect(cluster.leader('q', 0)).toBe(1);
      await cluster.until(() => cluster.leader('q', 0) === 2, 30_000, 'the preferred leader');
    }));
});
