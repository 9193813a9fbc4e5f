/** The queue index store is reopened while it serves, and emptied after its last queue has gone. */
import { expect, it } from 'vitest';
import { QueueRig } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';

it('deletes the index of a last queue that was deleted while the node was down', async () => {
  await tell({ settings: ['metadata.snapshot.bytes=4096'], sizes: { metadataSegment: 1024 } }, async (stage) => {
    const { cluster, admin } = stage;
    await (await QueueRig.create(stage, {})).publish(['a', 'b']);
    await cluster.run(2000);
    const stored = () => cluster.machine(3).disk.find('/data/queue-index').store.sizeBytes;
    expect(stored()).toBeGreaterThan(0);
    cluster.kill(3);
    await cluster.run(3000);
    await cluster.wait(admin.deleteTopic('q'));
    stage.topics.length = 0;
    await cluster.startAll();
    await cluster.run(2000);
    expect(stored()).toBe(0);
  });
});

it('keeps serving during a reopen, and loads the checkpoint again if a read comes meanwhile', async () => {
  await tell({ nodes: 1, sizes: { memoryBudget: 4 << 20 } }, async (stage) => {
    const { cluster } = stage;
    const { disk, log } = cluster.machine(1);
    const rig = await QueueRig.create(stage, {});
    const served = rig.queue;
    disk.reopenAfterBatches = 1;
    await rig.publish(Array.from({ length: 400 }, (_, id) => ({ text: `${id}`, priority: id % 2 })));
    await cluster.run(3000);
    expect(served.closed).toBe(false);

    await rig.publish(['last']);
    await cluster.until(() => cluster.node(1).node.queueEngine.indexBytes === 0, 5000, 'the reopen');
    served.info(200);
    expect(served.closed).toBe(true);
    await cluster.run(1000);
    expect(rig.queue.stats().counts.ready).toBe(401);
    expect(log.lines.join('\n')).not.toContain('rebuilding the queue index');
  });
});

it('reports no rebuild when the log start passes the checkpoint of a follower', async () => {
  await tell({ segmentBytes: 4096 }, async (stage) => {
    const { cluster } = stage;
    const rig = await QueueRig.create(stage);
    const work = async () => {
      await rig.publish(['a'.repeat(600)]);
      await rig.settle(await rig.take(1), 'ack');
    };
    await work();
    await cluster.run(3000);
    const checkpointed = rig.leader.partition.logEnd;
    const [stopped] = cluster.numbers().filter((node) => node !== rig.leaderNode);
    cluster.kill(stopped);
    for (let round = 0; round < 40; round += 1) await work();
    await rig.publish(['kept']);
    await cluster.until(() => rig.leader.partition.firstOffset > checkpointed, 20_000, 'the log start moves');
    await cluster.startAll();
    await cluster.run(3000);

    expect(cluster.replica(stopped, 'q', 0).firstOffset).toBeGreaterThan(checkpointed);
    for (const [{ messages }] of await rig.replicaStates()) expect(messages).toHaveLength(1);
    for (const node of cluster.numbers())
      expect(cluster.machine(node).log.lines.filter((line) => line.includes('rebuilding the queue index'))).toEqual([]);
  });
});
