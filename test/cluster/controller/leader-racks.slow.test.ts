/** Where leaders go: to the preferred racks, and back to a node only after its catch-up. */
import { describe, expect, it } from 'vitest';
import { Stage } from '../../../chaos/workload/index.ts';
import { readLayout } from '../../../src/cli/placement/layout.ts';
import { planFor } from '../../../src/cli/placement/plans.ts';
import { AdminClient, ReassignmentAdmin } from '../../../src/client/index.ts';
import { rackProblems } from '../../../src/protocols/http/inspection/rack-checks.ts';
import { on, settle } from './autopilot/autopilot-rig.ts';
import { tell } from '../../rigs/story.ts';

const KEY = 'leader.preferred.racks';
const CLUSTER = { kind: 'broker', node: null };

/** Nodes 1 and 2 are in rack a, 3 in b and 4 in c. */
async function inRacks(options = {}) {
  const stage = new Stage({ seed: 1, nodes: 4, voters: 3, ...options });
  for (const [at, rack] of [...'aabc'].entries()) stage.cluster.configure(at + 1, [`rack=${rack}`]);
  return stage.open();
}

const prefer = (stage, value, resource = CLUSTER) =>
  stage.wait(stage.admin.alterConfigs(resource, [{ key: KEY, value }]));
const partitionsOf = ({ cluster }, name) => cluster.image().topicsByName.get(name).partitions;
const leadersOf = (stage, name) =>
  partitionsOf(stage, name)
    .map(({ leader }) => leader)
    .toSorted();
const untilLeader = ({ cluster }, node, ms, name = 't') =>
  cluster.until(() => cluster.leader(name, 0) === node, ms, `${node} leads`);

describe.each(['isr', 'quorum'])('with %s replication', (replication) => {
  it('new partitions are led in the preferred racks, evenly', async () => {
    const stage = await inRacks();
    await prefer(stage, 'a');
    await stage.topic('t', { partitions: 4, replicationFactor: 3, configs: { replication } });
    await stage.topic('own', { partitions: 2, replicationFactor: 1, configs: { replication, [KEY]: 'c' } });
    await stage.topic('free', { partitions: 4, replicationFactor: 1, configs: { replication, [KEY]: '' } });
    await stage.topic('named', { assignments: [[4, 3, 2]], configs: { replication } });
    await stage.wait(stage.admin.createPartitions('t', 6));
    await stage.cluster.run(500);
    expect(['t', 'own', 'free', 'named'].map((name) => leadersOf(stage, name).join(''))).toEqual([
      '111222',
      '44',
      '1234',
      '2',
    ]);
  });

  it('leaders follow the config, fail over at once, and come back', async () => {
    const stage = await inRacks();
    const { cluster, admin } = stage;
    await stage.topic('t', { assignments: [[3, 2, 4]], configs: { replication } });
    stage.writer({ topic: 't', idempotent: true, everyMs: 200 }).start();
    await prefer(stage, 'c');
    await untilLeader(stage, 4, 11_000);
    await expect(stage.wait(admin.electLeader('t', 0, 'preferred'))).rejects.toThrow('node 4 is already the leader');
    cluster.kill(4);
    await cluster.until(() => [2, 3].includes(cluster.leader('t', 0)), 2000, 'a failover');
    await expect(stage.wait(admin.electLeader('t', 0, 'preferred'))).rejects.toThrow('node 4 is not live');
    cluster.startDead();
    await untilLeader(stage, 4, 12_000);
    await prefer(stage, 'c, a');
    await stage.wait(cluster.stop(4));
    await untilLeader(stage, 2, 500);
    cluster.startDead();
    await prefer(stage, '', { kind: 'topic', name: 't' });
    await stage.wait(admin.electLeader('t', 0, 'preferred'));
    await untilLeader(stage, 3, 500);
    await stage.end();
  });

  it('a leader stays in its rack during a move within that rack', async () => {
    const stage = await inRacks();
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[3, 1, 4]], configs: { replication, [KEY]: 'a' } });
    const writer = stage.writer({ topic: 't', padding: 40_000 }).start();
    await cluster.until(() => writer.acked >= 30, 10_000, 'written');
    writer.stop();
    await stage.wait(stage.admin.alterConfigs(CLUSTER, [{ key: 'reassignment.throttled.rate', value: '80000' }]));
    await stage.wait(
      new ReassignmentAdmin(cluster.client('mover')).alter([{ topic: 't', partition: 0, target: [3, 2, 4] }]),
    );
    await cluster.run(11_000);
    expect(cluster.record('t', 0)).toMatchObject({ leader: 1, reassignment: expect.anything() });
    await untilLeader(stage, 2, 30_000);
  });

  it.each([
    ['nearly ends', 200_000, true],
    ['makes no headway', 30_000, false],
  ])('leadership returns when the catch-up %s', (_how, bytesPerSecond, isNearEnd) =>
    tell({ nodes: 4, voters: 1 }, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { assignments: [[4, 1, 3]], configs: { replication } });
      await stage.topic('bulk', { assignments: [[2, 3, 4]], configs: { replication } });
      await stage.wait(cluster.stop(4));
      const writer = stage.writer({ topic: 'bulk', padding: 200_000 }).start();
      await cluster.until(() => writer.acked >= 60, 20_000, 'written');
      writer.stop();
      cluster.world.network.trouble(cluster.machine(2), cluster.machine(4), { bytesPerSecond });
      cluster.startDead();
      await cluster.run(12_000);
      expect(cluster.record('t', 0)).toMatchObject({
        isr: expect.arrayContaining([4]),
        leader: expect.toBeOneOf([1, 3]),
      });
      await untilLeader(stage, 4, 45_000);
      expect(cluster.replica(4, 'bulk', 0).logEnd >= 40).toBe(isNearEnd);
    }),
  );
});

it('refuses bad values, and reports racks that cannot lead', async () => {
  const stage = await inRacks();
  await expect(prefer(stage, 'a,,b')).rejects.toThrow('a rack name is empty');
  await expect(prefer(stage, 'a,a')).rejects.toThrow('rack a is listed twice');
  await expect(prefer(stage, 'racks:a')).rejects.toThrow('without a prefix');
  await expect(prefer(stage, 'a', { kind: 'broker', node: 1 })).rejects.toThrow('only be set for the whole cluster');
  await stage.topic('t', { assignments: [[1], [3]], configs: { [KEY]: 'b' } });
  await prefer(stage, 'z');
  expect(rackProblems(stage.cluster.image()).map(({ problem, subjects }) => `${problem}: ${subjects}`)).toEqual([
    'no node is in rack z, which is preferred by: the cluster',
    'no replica is in a preferred rack: t-0',
  ]);
});

it('`cluster rebalance` evens out the leaders within the preferred racks', async () => {
  const stage = await inRacks();
  await stage.topic('t', { assignments: Array(4).fill([3, 1, 2]) });
  await prefer(stage, 'a');
  const kafka = stage.cluster.client('cli');
  const access = { kafka, admin: new AdminClient(kafka), leaderTimeoutMs: 1000 };
  const layout = await stage.wait(readLayout(access));
  const { steps } = planFor({ ...layout, nodes: layout.nodes.slice(0, 3) }, { goals: ['balance'] });
  expect(steps.map(({ target }) => target.join())).toEqual(['2,3,1', '2,3,1']);
});

it('Autopilot spreads the leaders of a topic that was created under a preference, once that is removed', async () => {
  const stage = await inRacks(on('balance'));
  await prefer(stage, 'c');
  await stage.topic('t', { partitions: 8, replicationFactor: 3 });
  expect(leadersOf(stage, 't').join('')).toBe('44444444');
  await prefer(stage, null);
  await settle(stage.cluster, 'even leaders', () => leadersOf(stage, 't').join('') === '11223344');
});
