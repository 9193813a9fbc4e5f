/** Autopilot in simulated clusters with short periods: each goal, and each safety rule that needs a whole cluster. */
import { expect, it } from 'vitest';
import { AdminClient, Producer, ReassignmentAdmin } from '../../../../src/client/index.ts';
import { decide } from '../../../../src/cluster/controller/index.ts';
import {
  applyRecords,
  autopilotMode,
  decodeImage,
  encodeImage,
  isPinned,
  QUEUE_MODE,
} from '../../../../src/cluster/metadata/index.ts';
import { shortfallsOf } from '../../../../src/protocols/http/autopilot-view.ts';
import { checkNode } from '../../../../src/protocols/http/inspection/node-checks.ts';
import {
  change,
  CLUSTER,
  controllerOf,
  describe,
  goalOf,
  heldBy,
  layoutOf,
  leaveOut,
  on,
  partitionsOf,
  settle,
  statusOf,
  votersOf,
} from './autopilot-rig.ts';
import { tell } from '../../../rigs/story.ts';

it('grows voters and default topics from one node to three, and keeps a requested single replica', async () => {
  await tell(on('repair', { voters: 1, settings: ['autopilot.stable.ms=2500'] }), async (stage) => {
    const { cluster } = stage;
    const admin = new AdminClient(cluster.client('operator'));
    await leaveOut(cluster, admin, [2, 3]);
    const create = (name, replicationFactor, configs = {}) =>
      cluster.wait(admin.createTopic({ name, partitions: 1, replicationFactor, configs }));
    await create('t', null);
    await create('q', null, { replication: 'quorum' });
    await create('one', 1);
    await create('lowered', null);
    await create('jobs', null, { 'queue.mode': 'queue' });
    await create('jobs.dlq', 1, { 'queue.mode': 'queue' });
    const resize = [{ topic: 'lowered', partition: 0, target: [1] }];
    await cluster.wait(new ReassignmentAdmin(cluster.client('resizer')).alter(resize, 'resize'));
    const sizes = () =>
      ['t', 'q', 'one', 'lowered', 'jobs.dlq'].map((name) => cluster.record(name, 0).replicas.length).join();
    expect(statusOf(cluster).verdict).toBe('healthy');
    cluster.launch(2);
    await settle(cluster, 'two copies', () => sizes() === '2,1,1,1,2');
    expect(votersOf(cluster)).toEqual([1]);
    cluster.launch(3);
    await cluster.until(() => cluster.isReady(3), 10_000, 'node 3');
    expect(statusOf(cluster).reasons.join()).toMatch(/1 of 3 wanted voters.*fewer replicas than wanted/);
    await settle(cluster, 'three copies', () => sizes() === '3,3,1,1,3' && statusOf(cluster).verdict === 'healthy');
    expect(votersOf(cluster)).toEqual([1, 2, 3]);
    // A script that adds the voters itself still works, and a removal is not undone.
    await cluster.wait(admin.addVoter(3));
    await cluster.wait(admin.removeVoter(3));
    await cluster.run(5000);
    expect([votersOf(cluster), statusOf(cluster).verdict]).toEqual([[1, 2], 'healthy']);
  });
});

it('replaces the copies and the vote of a dead node, but not during its maintenance', async () => {
  await tell(on('balance', { nodes: 5, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { partitions: 5, replicationFactor: 3 });
    await stage.topic('q', { partitions: 5, replicationFactor: 3, configs: { replication: 'quorum' } });
    await stage.topic('pinned', { assignments: [[1, 2, 3]] });
    const writers = ['t', 'q'].map((topic) => stage.writer({ topic, idempotent: true, everyMs: 400 }).start());
    const before = layoutOf(cluster);
    const until = Math.floor(controllerOf(cluster).options.ports.clock.wallNow()) + 14_000;
    await change(cluster, { kind: 'maintenance', node: 3, until });
    cluster.kill(3);
    await cluster.run(12_000);
    expect(layoutOf(cluster)).toEqual(before);
    expect(await goalOf(cluster, 'copies')).toMatchObject({ state: 'waiting', obstacle: 'node 3 is in maintenance' });
    await settle(cluster, 'the repair', () => heldBy(cluster, 3) === 0 && votersOf(cluster).join() === '1,2,4');
    const { autopilot, topicsByName } = decodeImage(encodeImage(cluster.image())).image;
    expect([autopilot, topicsByName.get('pinned').placement]).toEqual([
      { initialMode: 'balance', wantedVoters: 0, promoted: [4], maintenance: [{ machine: 3, until }] },
      { wantedReplicas: 0, pinned: [0] },
    ]);
    expect(cluster.record('pinned', 0).replicas.slice(0, 2)).toEqual([1, 2]);
    expect(statusOf(cluster).membership.toleratedFailures).toBe(1);
    expect(cluster.image().events.map(({ cause }) => cause)).toEqual(
      expect.arrayContaining(['voter-dead', 'autopilot-copies']),
    );
    await stage.end();
    for (const { acked } of writers) expect(acked).toBeGreaterThan(10);
  });
});

it('starts nothing while more than 40% of the machines are absent, and reports a partition without a leader', async () => {
  await tell(on('repair', { nodes: 6, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', {
      assignments: [
        [1, 2, 4],
        [2, 3, 5],
        [1, 3, 6],
      ],
    });
    await stage.topic('lost', { assignments: [[4]] });
    const before = layoutOf(cluster);
    for (const node of [4, 5, 6]) cluster.kill(node);
    await cluster.run(12_000);
    expect([(await describe(cluster)).paused, layoutOf(cluster)]).toEqual([expect.stringContaining('3 of 6'), before]);
    cluster.launch(6);
    await settle(cluster, 'the repair', () => heldBy(cluster, 4) === 1 && heldBy(cluster, 5) === 0);
    await cluster.run(2000);
    expect(await goalOf(cluster, 'copies')).toMatchObject({
      state: 'blocked',
      obstacle: expect.stringContaining('lost-0 has no leader'),
    });
  });
});

it('balances onto a new node, leaves pinned partitions, and moves nothing for restarts', async () => {
  await tell(on('balance', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    const admin = new AdminClient(cluster.client('operator'));
    await leaveOut(cluster, admin, [4]);
    await stage.topic('t', { partitions: 8, replicationFactor: 3 });
    await stage.topic('pinned', {
      assignments: [
        [1, 2, 3],
        [2, 3, 1],
      ],
    });
    cluster.launch(4);
    await settle(cluster, 'the balance', () => heldBy(cluster, 4) >= 6);
    await cluster.run(3000);
    const settled = layoutOf(cluster);
    expect([0, 1].map((index) => cluster.record('pinned', index).replicas.join())).toEqual(['1,2,3', '2,3,1']);
    for (const node of cluster.numbers()) {
      await cluster.wait(cluster.stop(node));
      await cluster.run(3000);
      cluster.launch(node);
      await cluster.until(() => cluster.isWhole(), 20_000, 'the restart');
    }
    await cluster.run(3000);
    expect(layoutOf(cluster)).toEqual(settled);
    expect((await describe(cluster)).goals.map(({ state }) => state)).toEqual(Array(6).fill('met'));
    expect(await change(cluster, { kind: 'unpin', topic: 'pinned', partition: 1 })).toMatchObject({
      answer: { value: 1 },
    });
    expect([0, 1].map((index) => isPinned(cluster.image().topicsByName.get('pinned'), index))).toEqual([true, false]);
  });
});

it('spreads replicas and votes over racks, and empties a drained node', async () => {
  await tell(on('repair', { nodes: 5, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    const admin = new AdminClient(cluster.client('operator'));
    await stage.topic('t', { partitions: 5, replicationFactor: 3 });
    const racks = { 1: 'a', 2: 'a', 3: 'b', 4: 'b', 5: 'c' };
    for (const node of cluster.numbers()) {
      cluster.configure(node, [`rack=${racks[node]}`]);
      await cluster.wait(cluster.stop(node));
      cluster.launch(node);
      await cluster.until(() => cluster.isReady(node), 20_000, 'the restart');
    }
    const isSpread = (nodes) => nodes.length === 3 && new Set(nodes.map((node) => racks[node])).size === 3;
    await settle(cluster, 'the spread', () =>
      [votersOf(cluster), ...partitionsOf(cluster).map(({ replicas }) => replicas)].every(isSpread),
    );
    await cluster.wait(admin.alterConfigs({ kind: 'broker', node: 4 }, [{ key: 'cordoned.log.dirs', value: '*' }]));
    await settle(cluster, 'the drain', () => heldBy(cluster, 4) === 0 && statusOf(cluster).verdict === 'healthy');
  });
});

it('throttles its moves, cancels a repair whose node returns, and pins what an operator cancels', async () => {
  await tell(on('repair', { nodes: 4, voters: 4 }), async (stage) => {
    const { cluster } = stage;
    const kafka = cluster.client('operator');
    const [admin, moves] = [new AdminClient(kafka), new ReassignmentAdmin(kafka)];
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    await change(cluster, { kind: 'unpin', topic: 't', partition: null });
    stage.writer({ topic: 't', idempotent: true, everyMs: 50 }).start();
    await cluster.wait(admin.alterConfigs(CLUSTER, [{ key: 'autopilot.throttled.rate', value: '1' }]));
    const untilMoving = (goal) => cluster.until(() => cluster.record('t', 0).reassignment?.goal === goal, 20_000, goal);
    cluster.kill(3);
    await untilMoving('copies');
    cluster.launch(3);
    await settle(cluster, 'the cancellation', () => cluster.record('t', 0).replicas.join() === '1,2,3');
    await cluster.wait(admin.alterConfigs({ kind: 'broker', node: 3 }, [{ key: 'cordoned.log.dirs', value: '*' }]));
    await untilMoving('drains');
    await cluster.wait(moves.alter([{ topic: 't', partition: 0, target: null }]));
    expect(isPinned(cluster.image().topicsByName.get('t'), 0)).toBe(true);
    await stage.end();
  });
});

it('stays off and healthy until it is turned on', async () => {
  await tell(on('off', { voters: 1 }), async (stage) => {
    const { cluster } = stage;
    const admin = new AdminClient(cluster.client('operator'));
    const turnOn = () => cluster.wait(admin.alterConfigs(CLUSTER, [{ key: 'autopilot', value: 'repair' }]));
    await cluster.run(4000);
    expect([autopilotMode(cluster.image()), votersOf(cluster), statusOf(cluster).verdict]).toEqual([
      'off',
      [1],
      'healthy',
    ]);
    expect((await describe(cluster, 'repair')).voters.next).toEqual([1, 2, 3]);
    await turnOn();
    await settle(cluster, 'three voters', () => votersOf(cluster).length === 3);
    await cluster.wait(admin.alterConfigs(CLUSTER, [{ key: 'default.replication.factor', value: '4' }]));
    await cluster.run(500);
    expect(statusOf(cluster).reasons).toEqual([]);
    expect(shortfallsOf(cluster.node(1).node)).toMatchObject([
      { message: expect.stringContaining('default.replication.factor=4'), degrades: false },
    ]);
  });
});

it('hands the vote of a decommissioned node to an observer, also when it is off', async () => {
  await tell({ nodes: 4, voters: 3 }, async ({ cluster }) => {
    const admin = new AdminClient(cluster.client('operator'));
    await cluster.wait(admin.alterConfigs({ kind: 'broker', node: 3 }, [{ key: 'cordoned.log.dirs', value: '*' }]));
    await cluster.wait(admin.removeVoter(3));
    expect(votersOf(cluster)).toEqual([1, 2, 4]);
  });
});

it('leaves the votes with the survivors of a recovery when the lost nodes are removed', async () => {
  await tell({ nodes: 5, voters: 3 }, async ({ cluster }) => {
    const { brokers } = cluster.image();
    const voters = [3, 4, 5].map((node) => ({ node, directory: brokers.get(node).directory }));
    let image = { ...cluster.image(), voters };
    for (const node of [1, 2]) {
      const { records } = decide(image, { kind: 'change-voter', change: 'remove', node, directory: null }, {});
      image = applyRecords(image, records, image.end, image.term);
    }
    expect(image.assignedVoters).toEqual([3, 4, 5]);
  });
});

it('moves replicas off a disk that is nearly full, and only to disks with room', async () => {
  await tell(on('balance', { nodes: 4, voters: 3, settings: ['disk.free.min.bytes=0'] }), async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 3]] });
    await change(cluster, { kind: 'unpin', topic: 't', partition: null });
    stage.writer({ topic: 't', idempotent: true, everyMs: 50 }).start();
    await cluster.run(1000);
    for (const [node, share] of [
      [1, 0.9],
      [2, 0.8],
    ]) {
      const { disk } = cluster.machine(node);
      const usedBytes = disk.usedBytes.bind(disk);
      disk.capacityBytes = 2 ** 34;
      disk.usedBytes = () => usedBytes() + Math.floor(share * 2 ** 34);
    }
    await settle(cluster, 'the relief', () => heldBy(cluster, 1) === 0);
    expect(layoutOf(cluster)).toEqual(['4,3']);
    expect(await goalOf(cluster, 'disks')).toMatchObject({
      state: 'blocked',
      obstacle: expect.stringContaining('machine 1'),
    });
    await stage.end();
  });
});

it('copies a small partition to a disk that is more than 85% full', async () => {
  await tell(on('repair', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    Object.assign(cluster.machine(4).disk, { capacityBytes: 2 ** 34, foreignBytes: Math.floor(0.95 * 2 ** 34) });
    await cluster.run(2000);
    cluster.kill(3);
    await settle(cluster, 'the repair', () => heldBy(cluster, 3) === 0 && heldBy(cluster, 4) === 1);
    expect((await goalOf(cluster, 'copies')).state).not.toBe('blocked');
  });
});

it.each([
  ['go past 85%', 2 ** 29, 0.86, {}],
  ['leave a queue no room for two segments', 2 ** 29, 0.7, { [QUEUE_MODE]: 'queue' }],
])(
  'warns of a repair that would %s, and waits with it until there is space',
  async (_, capacityBytes, share, configs) => {
    await tell(on('repair', { nodes: 4, voters: 3 }), async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { assignments: [[1, 2, 3]], configs: { ...configs, 'segment.bytes': String(2 ** 26) } });
      // More than a tenth of the 7.7 MiB that the fuller disk has above its reserve.
      const producer = new Producer(cluster.client('producer'));
      await cluster.wait(producer.send({ topic: 't', key: null, value: Buffer.alloc(900_000) }));
      Object.assign(cluster.machine(4).disk, { capacityBytes, foreignBytes: Math.floor(share * capacityBytes) });
      await cluster.run(2000);
      const unrepairable = await cluster.wait(controllerOf(cluster).controller.autopilot.unrepairableLosses());
      const measured = { disk: { failure: '' }, eventLoopLagMs: 0, descriptorLimit: 1e6, unrepairable };
      expect(checkNode(controllerOf(cluster), measured).map(({ message }) => message)).toContain(
        'the other disks are too full to replace the replicas after a loss of node 1 (1 partition), node 2 (1 partition), node 3 (1 partition)',
      );
      cluster.kill(3);
      await cluster.run(15_000);
      expect(await goalOf(cluster, 'copies')).toMatchObject({
        state: 'blocked',
        obstacle: expect.stringContaining('85%'),
      });
      expect(heldBy(cluster, 4)).toBe(0);
      cluster.machine(4).disk.foreignBytes = 0;
      await settle(cluster, 'the repair', () => heldBy(cluster, 3) === 0);
    });
  },
);
