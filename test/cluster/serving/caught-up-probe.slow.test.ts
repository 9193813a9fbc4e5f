/** The check behind `/readyz?include=caught-up`. */
import { expect, it } from 'vitest';
import { hasVote } from '../../../src/cluster/metadata/index.ts';
import { NodeView } from '../../../src/protocols/http/index.ts';
import { tell } from '../../rigs/story.ts';

const THROTTLED = { 'follower.replication.throttled.replicas': '*' };

/** Resolves when plain `/readyz` passes. */
async function restart(cluster, node, { wipes }) {
  cluster.kill(node);
  if (wipes) cluster.machine(node).wipe();
  const view = new NodeView((await cluster.wait(cluster.start(node))).node, () => true);
  await cluster.until(() => view.ready(), 20_000, 'ready');
  return view;
}

const untilCaughtUp = (cluster, view) => cluster.until(() => view.catchingUp() === null, 120_000, 'caught up');

async function backlog(stage, configs) {
  await stage.topic('t', { assignments: [[1, 2, 3]], configs: { ...THROTTLED, ...configs } });
  const writer = stage.writer({ topic: 't', everyMs: 20, padding: 20_000 }).start();
  await stage.cluster.run(3000);
  writer.stop();
  await stage.settle();
  const changes = [{ key: 'follower.replication.throttled.rate', value: '200000' }];
  await stage.cluster.wait(stage.admin.alterConfigs({ kind: 'broker', node: null }, changes));
}

it.each(['isr', 'quorum'])('paces the replacement of every disk, with replication=%s', (replication) =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await backlog(stage, { replication });
    for (const node of [3, 2, 1]) {
      const view = await restart(cluster, node, { wipes: true });
      expect(view.catchingUp()).toBe('this node is catching up: 1 replica is not in sync yet');
      await untilCaughtUp(cluster, view);
      expect(cluster.record('t', 0).isr).toHaveLength(3);
      expect(hasVote(cluster.image(), cluster.image().voters, node)).toBe(true);
    }
    await stage.end();
  }),
);

it('passes while a replica has nobody to copy from, and fails again when it has', () =>
  tell({ nodes: 4, voters: 3 }, async (stage) => {
    const { cluster } = stage;
    await backlog(stage, {});
    const view = await restart(cluster, 3, { wipes: true });
    await cluster.until(() => hasVote(cluster.image(), cluster.image().voters, 3), 5000, 'vote');
    expect(view.catchingUp()).not.toBeNull();
    for (const node of [1, 2]) cluster.kill(node);
    await cluster.run(8000);
    expect(view.catchingUp()).toBeNull();
    cluster.startDead();
    await cluster.until(() => view.catchingUp() !== null, 20_000, 'catching up again');
    await untilCaughtUp(cluster, view);
    expect(cluster.record('t', 0).isr).toContain(3);
  }));

it('passes after a cold start with a lost partition, and when a replica falls behind later', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    for (const replication of ['isr', 'quorum'])
      await stage.topic(replication, { assignments: [[3]], configs: { replication } });
    for (const node of [1, 2]) cluster.kill(node);
    for (const node of [1, 2]) cluster.launch(node);
    const view = await restart(cluster, 3, { wipes: true });
    await untilCaughtUp(cluster, view);
    expect(cluster.leader('isr', 0)).toBeNull();
    cluster.world.network.trouble(cluster.machine(cluster.leader('t', 0)), cluster.machine(3), { bytesMax: 1400 });
    stage.writer({ topic: 't', everyMs: 500, padding: 3000 }).start();
    await cluster.until(
      () => !cluster.node(3).node.image().topicsByName.get('t').partitions[0].isr.includes(3),
      60_000,
      'lag',
    );
    expect(view.catchingUp()).toBeNull();
  }));
