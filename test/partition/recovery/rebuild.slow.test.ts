/** A replica whose log cannot be reopened is rebuilt, and wins no election until it has caught up. */
import { expect, it, vi } from 'vitest';
import type { Stage } from '../../../chaos/workload/index.ts';
import {
  counting,
  electUncleanly,
  fill,
  removeDirectory,
  segments,
  SMALL,
  stages,
  untilActive,
} from '../../rigs/damage.ts';
import { tell } from '../../rigs/story.ts';

const CLUSTER = { ...SMALL, nodes: 4, voters: 1 };

/** Restarts the node without its log directory, and keeps the leader's messages from it. */
async function halfRebuild(stage: Stage, node: number): Promise<void> {
  const { cluster } = stage;
  await cluster.wait(cluster.stop(node));
  removeDirectory(stage, node);
  void cluster.tryStart(node);
  await cluster.until(() => cluster.node(node) !== null, 5000, 'it runs');
  const { replicas } = cluster.node(node).node;
  const onMessage = replicas.onMessage.bind(replicas);
  vi.spyOn(replicas, 'onMessage').mockImplementation((from, group, ...rest) => {
    if (!group.includes(':')) onMessage(from, group, ...rest);
  });
  await cluster.until(() => cluster.replica(node, 't', 0)?.failed === null, 20_000, 'it is rebuilding');
  if (cluster.image().featureLevel >= 5) expect(stages(stage)).toContain('rebuilding');
}

it.each(['always', 'os'])('a half-rebuilt replica is not elected after a restart (flush=%s)', (flush) =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[2, 3]], configs: { flush, 'unclean.leader.election.enable': 'true' } });
    await fill(stage);
    await halfRebuild(stage, 3);
    cluster.kill(2);
    cluster.powerLoss(3, 'lose-all');
    cluster.startDead([2]);
    await cluster.run(4000);
    expect(await electUncleanly(stage, 't')).toMatchObject({ refusal: { reason: 'eligible-leaders-not-available' } });
    cluster.startDead();
    await untilActive(stage);
    await stage.end();
  }),
);

async function rebuildAndLead(stage: Stage): Promise<void> {
  const { cluster } = stage;
  await stage.topic('t', { assignments: [[2, 3]], configs: { 'min.insync.replicas': '1' } });
  await fill(stage);
  await cluster.wait(cluster.stop(3));
  removeDirectory(stage, 3);
  cluster.startDead();
  await untilActive(stage);
  cluster.kill(2);
  await cluster.until(() => cluster.leader('t', 0) === 3, 5000, 'it leads');
}

it('a rebuilt replica that crashes right after it joined the ISR stays eligible', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await rebuildAndLead(stage);
    cluster.kill(3);
    cluster.startDead();
    await untilActive(stage);
    await stage.end();
  }));

it('a half-rebuilt voter keeps its term, and elects nobody who lacks what it acknowledged', () =>
  tell({ ...CLUSTER, settings: [...SMALL.settings, 'election.compare.wait.ms=100'] }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[2, 3, 4]], configs: { replication: 'quorum' } });
    await cluster.run(500);
    cluster.kill(4);
    await fill(stage);
    const { term } = cluster.replica(3, 't', 0).replica;
    await halfRebuild(stage, 3);
    expect(cluster.replica(3, 't', 0).replica.term).toBeGreaterThanOrEqual(term);
    cluster.kill(2);
    cluster.powerLoss(3, 'lose-all');
    cluster.startDead([2]);
    await cluster.run(8000);
    expect([cluster.leader('t', 0), counting(stage)]).toEqual([null, []]);
    cluster.startDead();
    await untilActive(stage);
    await stage.end();
  }));

it.each([{ flush: 'os' }, { replication: 'quorum' }])('a failed sync deletes no segment (%j)', (configs) =>
  tell(SMALL, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { configs });
    await fill(stage);
    const leader = cluster.leader('t', 0);
    const { disk } = cluster.machine(leader);
    await cluster.wait(cluster.node(leader).store.checkpoint());
    const [path] = segments(stage, leader, 't');
    const file = disk.find(path);
    await fill(stage);
    disk.inject({ operation: 'datasync', path: /logs\/t-0\..*\.log$/ });
    await cluster.wait(cluster.node(leader).store.checkpoint());
    expect(stages(stage)).toContain('failed');
    await untilActive(stage);
    expect(disk.find(path) === file).toBe(true);
    cluster.powerLoss(leader, 'lose-all');
    await stage.end();
  }),
);

it.each(['isr', 'quorum'])(
  'an operator recovers a sole %s replica without its directory, and no offset is reused',
  (replication) =>
    tell(CLUSTER, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { assignments: [[2]], configs: { replication } });
      await fill(stage);
      const { logEnd } = cluster.replica(2, 't', 0);
      await cluster.wait(cluster.stop(2));
      removeDirectory(stage, 2);
      cluster.startDead();
      await cluster.untilReady();
      const outcome = await cluster.wait(cluster.node(2).node.losses.accept('t', 0));
      expect(outcome).toMatchObject({ accepted: { leader: 2, lost: { from: 0, to: logEnd } } });
      await untilActive(stage);
    }),
);

it('an operator can make a half-rebuilt replica lead', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[2, 3]] });
    await fill(stage);
    await halfRebuild(stage, 3);
    cluster.kill(2);
    await cluster.run(4000);
    const outcome = await cluster.wait(cluster.node(3).node.losses.accept('t', 0));
    expect([outcome, stages(stage)]).toMatchObject([{ accepted: { leader: 3, unasked: [2] } }, ['down', 'active']]);
  }));

it.each(['isr', 'quorum'])('a finished %s rebuild leaves nothing in the quarantine', (replication) =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[2, 3, 4]], configs: { replication } });
    await fill(stage);
    const node = cluster.leader('t', 0) === 3 ? 4 : 3;
    const entries = () => cluster.node(node).store.status().quarantine.length;
    removeDirectory(stage, node);
    const writer = stage.writer({ topic: 't', padding: 40_000 }).start();
    await cluster.until(() => entries() === 1, 20_000, 'the journal records are saved');
    writer.stop();
    await cluster.until(() => entries() === 0, 20_000, 'they are removed');
    expect(
      cluster
        .machine(node)
        .disk.paths()
        .filter((path) => path.includes('rescued')),
    ).toEqual([]);
    await stage.end();
  }),
);

it('a restarted voter does not wait for a failed one whose node runs', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[2, 3, 4]], configs: { replication: 'quorum' } });
    await fill(stage);
    for (const node of [2, 3, 4]) await cluster.wait(cluster.stop(node));
    removeDirectory(stage, 4);
    cluster.startDead();
    await cluster.until(() => cluster.leader('t', 0) !== null, 4000, 'a leader');
    await untilActive(stage);
    await stage.end();
  }));
