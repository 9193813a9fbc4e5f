/** Autopilot beside nodes that fail without dying, moves that cannot end, and operators who change their mind. */
import { expect, it } from 'vitest';
import { ReassignmentAdmin } from '../../../../src/client/index.ts';
import { countReassignments, isPinned } from '../../../../src/cluster/metadata/index.ts';
import {
  change,
  CLUSTER,
  describe,
  goalOf,
  heldBy,
  layoutOf,
  leaveOut,
  on,
  partitionsOf,
  settle,
  statusOf,
} from './autopilot-rig.ts';
import { tell } from '../../../rigs/story.ts';

const [OWN_RATE, OPERATOR_RATE] = ['autopilot.throttled.rate', 'reassignment.throttled.rate'];
const set = ({ cluster, admin }, key, value) => cluster.wait(admin.alterConfigs(CLUSTER, [{ key, value }]));

let movers = 0;

async function move({ cluster }, topic, target, intent?, partitions = [0]) {
  const moves = partitions.map((partition) => ({ topic, partition, target }));
  expect(
    await cluster.wait(new ReassignmentAdmin(cluster.client(`mover${(movers += 1)}`)).alter(moves, intent)),
  ).toEqual([]);
}

/** An unpinned topic with a writer and some records in every partition. */
async function written(stage, name, shape, everyMs = 100) {
  await stage.topic(name, shape);
  await change(stage.cluster, { kind: 'unpin', topic: name, partition: null });
  stage.writer({ topic: name, partitions: shape.assignments?.length ?? 1, idempotent: true, everyMs }).start();
  await stage.cluster.run(2000);
}

it('replaces a node whose disk hangs, although it responds', async () => {
  await tell(on('repair', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await written(stage, 't', { assignments: [[4, 1, 2]] }, 400);
    cluster.machine(4).disk.stall();
    await cluster.until(() => cluster.image().brokers.get(4).fenced, 30_000, 'the fencing');
    expect(await goalOf(cluster, 'copies')).toMatchObject({ state: 'waiting' });
    await settle(cluster, 'the repair', () => heldBy(cluster, 4) === 0);
    await stage.end();
  });
});

it.each([
  ['replaces the unpinned replicas of a demoted node whose links stay broken', false, '3,1,2'],
  ['keeps the replicas of a demoted node whose links have healed', true, '4,1,2'],
])('%s', async (_name, heals, layout) => {
  await tell(on('repair', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await written(stage, 't', { assignments: [[4, 1, 2]] }, 400);
    await stage.topic('pinned', { assignments: [[4, 1, 2]] });
    for (const peer of [1, 2, 3].filter((node) => node !== cluster.controller()))
      cluster.world.network.block(cluster.machine(4), cluster.machine(peer));
    await cluster.until(() => cluster.image().brokers.get(4).demotion !== undefined, 30_000, 'the demotion');
    if (heals) stage.heal();
    await cluster.run(16_000);
    expect(layoutOf(cluster)).toEqual([layout, '4,1,2']);
    expect((await goalOf(cluster, 'copies')).obstacle).toEqual(heals ? null : expect.stringContaining('is pinned'));
    await stage.end();
  });
});

it('replaces a node that keeps crashing before it is stable', async () => {
  await tell(on('repair', { nodes: 4, voters: 3, settings: ['autopilot.stable.ms=2000'] }), async (stage) => {
    const { cluster } = stage;
    await written(stage, 't', { assignments: [[4, 1, 2]] }, 400);
    for (let crashes = 0; crashes < 4; crashes += 1) {
      cluster.kill(4);
      await cluster.run(3000);
      cluster.launch(4);
      await cluster.until(() => cluster.isReady(4), 20_000, 'the restart');
    }
    expect(layoutOf(cluster)).toEqual(['3,1,2']);
    await stage.end();
  });
});

it('gives a node that returns after the dead time as long again to start', async () => {
  await tell(on('repair', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    const stateOf4 = async () => (await describe(cluster, 'repair')).nodes.at(-1).state;
    cluster.kill(4);
    await cluster.run(10_000);
    expect(await stateOf4()).toBe('dead');
    cluster.launch(4);
    await cluster.until(() => cluster.isReady(4), 20_000, 'the restart');
    cluster.kill(4);
    await cluster.run(4000);
    expect(await stateOf4()).toBe('absent');
  });
});

it('relieves a disk that is so full that its replicas have fallen out of sync', async () => {
  await tell(on('repair', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await written(stage, 't', { assignments: [[4, 1, 2]] }, 400);
    Object.assign(cluster.machine(4).disk, { capacityBytes: 2 ** 30, foreignBytes: 2 ** 30 - 2 ** 24 });
    await cluster.until(() => !cluster.record('t', 0).isr.includes(4), 60_000, 'the ISR change');
    expect(await goalOf(cluster, 'copies')).toMatchObject({ obstacle: expect.stringContaining('node 4 is low') });
    await set(stage, 'autopilot', 'balance');
    await settle(cluster, 'the relief', () => heldBy(cluster, 4) === 0);
  });
});

it('completes a repair of a partition that is written faster than the copy rate', async () => {
  await tell(on('repair', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await written(stage, 't', { assignments: [[1, 2, 3]] });
    const writeRate = cluster.replica(1, 't', 0).replica.log.sizeBytes / 2;
    await set(stage, OWN_RATE, String(Math.floor(0.7 * writeRate)));
    cluster.kill(3);
    // Ten seconds of writes are there before the copy starts, and the rate still applies to them.
    await cluster.run(18_000);
    expect(cluster.record('t', 0).reassignment?.goal).toBe('copies');
    await settle(cluster, 'the repair', () => heldBy(cluster, 3) === 0);
  });
});

it('spreads the preferred leaders of a single node that grows to three', async () => {
  await tell(on('balance', { voters: 1 }), async (stage) => {
    const { cluster, admin } = stage;
    await leaveOut(cluster, admin, [2, 3]);
    await stage.topic('t', { partitions: 9, replicationFactor: null });
    cluster.launch(2);
    await settle(cluster, 'two copies', () => heldBy(cluster, 2) === 9);
    cluster.launch(3);
    await settle(cluster, 'three copies', () => heldBy(cluster, 3) === 9);
    await cluster.run(2000);
    const preferred = layoutOf(cluster).map(([first]) => Number(first));
    expect(preferred.sort((a, b) => a - b).join('')).toBe('111222333');
  });
});

it('never grows a quorum partition to two replicas', async () => {
  await tell(on('repair', { voters: 1, settings: ['autopilot.stable.ms=3000'] }), async (stage) => {
    const { cluster, admin } = stage;
    await leaveOut(cluster, admin, [2, 3]);
    const configs = { replication: 'quorum' };
    await cluster.wait(admin.createTopic({ name: 'q', partitions: 1, replicationFactor: null, configs }));
    cluster.launch(2);
    await cluster.run(5000);
    cluster.launch(3);
    await cluster.run(2500);
    cluster.kill(3);
    await cluster.run(5000);
    expect(layoutOf(cluster)).toEqual(['1']);
  });
});

it('keeps the copy that has caught up when it gives up on another', async () => {
  await tell(on('repair', { voters: 1 }), async (stage) => {
    const { cluster, admin } = stage;
    await leaveOut(cluster, admin, [2, 3]);
    await set(stage, 'autopilot', 'off');
    await written(stage, 't', { partitions: 1, replicationFactor: null }, 400);
    for (const node of [2, 3]) cluster.launch(node);
    await cluster.run(3000);
    await cluster.wait(admin.alterConfigs({ kind: 'broker', node: 3 }, [{ key: OWN_RATE, value: '1' }]));
    await set(stage, 'autopilot', 'repair');
    await cluster.until(() => cluster.record('t', 0).isr.includes(2), 10_000, 'the first copy');
    cluster.kill(3);
    await cluster.until(() => !cluster.record('t', 0).replicas.includes(3), 30_000, 'the cancellation');
    expect(cluster.record('t', 0)).toMatchObject({ replicas: [1, 2], isr: [1, 2] });
  });
});

/** Node 4 receives four slow copies for balance. Returns their partitions. */
async function balancing(stage, replicas) {
  const { cluster } = stage;
  await stage.topic('t', { assignments: Array(8).fill(replicas) });
  const writer = stage.writer({ topic: 't', partitions: 8, idempotent: true, everyMs: 10 }).start();
  await cluster.run(3000);
  writer.stop();
  await set(stage, OWN_RATE, '300');
  await change(cluster, { kind: 'unpin', topic: 't', partition: null });
  await cluster.until(() => heldBy(cluster, 4) === 4, 20_000, 'the moves');
  return partitionsOf(cluster).filter((partition) => partition.replicas.includes(4));
}

it('cancels the copies for balance that a repair waits for', async () => {
  await tell(on('balance', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await balancing(stage, [1, 2]);
    await stage.topic('small', { assignments: [[1, 2, 3]] });
    await stage.wait(stage.admin.alterConfigs({ kind: 'broker', node: 3 }, [{ key: 'cordoned.log.dirs', value: '*' }]));
    await cluster.run(3000);
    expect(cluster.record('small', 0).replicas).toEqual([1, 2, 4]);
  });
});

it('does not call a node stable while it avoids it after a stalled copy', async () => {
  await tell(on('balance', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await balancing(stage, [1, 2, 3]);
    await set(stage, OWN_RATE, '1');
    await settle(cluster, 'the cancellation', () => heldBy(cluster, 4) === 0);
    expect((await describe(cluster)).nodes.at(-1).state).toBe('settling');
  });
});

it('deletes no replica for balance while one that stays is down', async () => {
  await tell(on('balance', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    const [{ index, reassignment }] = await balancing(stage, [1, 2, 3]);
    const down = reassignment.target.find((node) => node !== 4 && node !== cluster.controller());
    cluster.kill(down);
    // The admin client may be connected to that node, and sends a change only once.
    await cluster.run(10);
    await set(stage, OWN_RATE, null);
    await cluster.run(5000);
    expect(cluster.record('t', index).isr).toHaveLength(3);
    await settle(cluster, 'the repair', () => heldBy(cluster, down) === 0);
  });
});

it('repairs beside moves that cannot end, and names them', async () => {
  await tell(on('repair', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await written(stage, 'one', { assignments: [[3], [3], [3], [3]] }, 50);
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    await set(stage, OPERATOR_RATE, '1');
    await move(stage, 'one', [4], 'planned', [0, 1, 2, 3]);
    cluster.kill(3);
    await set(stage, OPERATOR_RATE, null);
    await cluster.until(() => cluster.record('t', 0).replicas.join() === '1,2,4', 30_000, 'the repair');
    expect(countReassignments(cluster.image())).toBe(4);
    const obstacle = expect.stringContaining('one-0 has no leader');
    expect(await goalOf(cluster, 'copies')).toMatchObject({ state: 'blocked', obstacle });
  });
});

it("names an operator's move to a dead node, and does not balance beside an operator", async () => {
  await tell(on('balance', { nodes: 5, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await written(stage, 't', { assignments: [[1, 2, 3]] }, 200);
    await set(stage, OPERATOR_RATE, '1');
    await move(stage, 't', [1, 2, 5], 'planned');
    await written(stage, 'uneven', { assignments: [[1], [1], [1], [1]] }, 400);
    expect(layoutOf(cluster).slice(1)).toEqual(['1', '1', '1', '1']);
    cluster.kill(5);
    await cluster.run(10_000);
    const obstacle = expect.stringMatching(/t-0 .* dead node 5.*--cancel/);
    expect(await goalOf(cluster, 'copies')).toMatchObject({ state: 'blocked', obstacle });
  });
});

it('does not undo a cancelled resize, and pins a partition where it is', async () => {
  await tell(on('repair'), async (stage) => {
    const { cluster } = stage;
    await written(stage, 't', { partitions: 1, replicationFactor: 1 });
    const before = layoutOf(cluster);
    await set(stage, OPERATOR_RATE, '1');
    await move(stage, 't', [1, 2, 3], 'resize');
    await move(stage, 't', null);
    await cluster.run(3000);
    expect([layoutOf(cluster), statusOf(cluster).verdict]).toEqual([before, 'healthy']);
    await move(stage, 't', cluster.record('t', 0).replicas);
    await cluster.run(500);
    expect(isPinned(cluster.image().topicsByName.get('t'), 0)).toBe(true);
  });
});

it('is not healthy with one copy after its growth was cancelled, until that is requested', async () => {
  await tell(on('repair', { voters: 1 }), async (stage) => {
    const { cluster, admin } = stage;
    await leaveOut(cluster, admin, [2, 3]);
    await written(stage, 't', { partitions: 1, replicationFactor: null });
    await set(stage, OWN_RATE, '1');
    for (const node of [2, 3]) cluster.launch(node);
    await cluster.until(() => cluster.record('t', 0).replicas.length === 3, 10_000, 'the growth');
    // As `cluster rebalance` does with the moves that it finds.
    await move(stage, 't', cluster.record('t', 0).reassignment.target, 'planned');
    await move(stage, 't', null);
    await cluster.run(3000);
    expect(layoutOf(cluster)).toEqual(['1']);
    expect(statusOf(cluster).reasons).toEqual([expect.stringContaining('a pin and fewer replicas than wanted (t)')]);
    await move(stage, 't', [1], 'resize');
    await cluster.run(500);
    expect(statusOf(cluster).verdict).toBe('healthy');
    // Fewer replicas by hand are requested too.
    await set(stage, OWN_RATE, null);
    await move(stage, 't', [1, 2, 3], 'resize');
    await settle(cluster, 'three copies', () => layoutOf(cluster)[0] === '1,2,3');
    await move(stage, 't', [1, 2]);
    await settle(cluster, 'two copies', () => layoutOf(cluster)[0] === '1,2');
    expect(statusOf(cluster).verdict).toBe('healthy');
  });
});
