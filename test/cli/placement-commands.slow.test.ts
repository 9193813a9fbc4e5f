/** The placement and replacement commands against a simulated cluster. */
import { expect, it } from 'vitest';
import { finish } from '../../storage/index.ts';
import { checkHiddenTopics } from '../../src/cli/commands/doctor.ts';
import { replaceNode, toleranceFacts } from '../../src/cli/commands/membership.ts';
import {
  changeReplicationFactor,
  decommissionNode,
  drainNode,
  listMoves,
  movePartition,
  rebalance,
} from '../../src/cli/commands/placement.ts';
import { runMoves } from '../../src/cli/placement/moves.ts';
import { AdminClient, GroupAdmin, passwordLogin, ReassignmentAdmin } from '../../src/client/index.ts';
import { NodeCrypto } from '../../src/platform/runtime/index.ts';
import { NodeView } from '../../src/protocols/http/index.ts';
import { clusterHistory } from '../../src/protocols/http/inspection/inspection.ts';
import { Disaster } from '../node/rescue/rescue-rig.ts';
import { acl, passwordOf, SaslCluster } from '../security/sasl-cluster.ts';
import { heldBy, layoutOf, leaveOut, on, settle, statusOf } from '../cluster/controller/autopilot/autopilot-rig.ts';
import { tell } from '../rigs/story.ts';

/** A command resolves to its JSON output or its error message. */
function commandRunner(cluster, options = {}, name = 'cli') {
  const kafka = cluster.client(name, options);
  const view = () => new NodeView((cluster.node(cluster.controller() ?? 1) ?? cluster.nodes()[0]).node, () => true);
  const access = {
    kafka,
    admin: new AdminClient(kafka),
    status: async () => view().status(),
    api: async (_method, path) =>
      path === '/v1/history/cluster' ? clusterHistory(cluster.image()) : finish(view().topics()),
    leaderTimeoutMs: 1000,
    topicNames: async () => [...(await kafka.refresh(null)).topics.keys()],
    requireTopic: (name) => kafka.topic(name),
  };
  return async (command, ...args) => {
    let output = '';
    const context = {
      access,
      format: 'json',
      timeoutMs: 30_000,
      write: (text) => (output += text),
      note: () => undefined,
      onInterrupt: () => undefined,
      now: () => cluster.world.now(),
    };
    return cluster.wait(
      command(context, ...args).then(
        () => JSON.parse(output),
        (error) => error.message,
      ),
    );
  };
}

it('refuses, previews, drains and rebalances', async () => {
  await tell({}, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { partitions: 3, replicationFactor: 3 });
    const run = commandRunner(cluster);
    const hostedBy = (node) => [0, 1, 2].filter((index) => cluster.record('t', index).replicas.includes(node)).length;
    expect(await run(drainNode, 3, {})).toContain('no other node can take');
    expect(await run(changeReplicationFactor, 't', 2, {})).toMatchObject({ state: 'completed' });
    const { end } = cluster.image();
    expect(await run(drainNode, 3, { dryRun: true, throttle: 1 })).toMatchObject({ state: 'planned' });
    expect(cluster.image().end).toBe(end);
    await run(drainNode, 3, {});
    await run(rebalance, {});
    expect([1, 2, 3].map(hostedBy)).toEqual([3, 3, 0]);
    await run(drainNode, 3, { cancel: true });
    await cluster.run(100);
    await run(rebalance, {});
    expect([1, 2, 3].map(hostedBy)).toEqual([2, 2, 2]);
  });
});

it('moves what it can off a dead node, names a lost partition, and finishes once that is deleted', async () => {
  await tell({ nodes: 4 }, async (stage) => {
    const { cluster } = stage;
    const run = commandRunner(cluster);
    const admin = new AdminClient(cluster.client('operator'));
    await stage.topic('t', { assignments: [[1, 2, 4]] });
    await cluster.wait(admin.createTopic({ name: 'lost', assignments: [[4]], configs: {} }));
    cluster.kill(4);
    await cluster.run(5000);
    expect(await run(decommissionNode, 4, { dryRun: true })).toContain('lost-0: the partition has no leader');
    expect(cluster.record('t', 0).replicas).toEqual([1, 2, 4]);
    expect(await run(decommissionNode, 4, {})).toContain('lost-0: the partition has no leader');
    expect(cluster.record('t', 0).replicas).toEqual([1, 2, 3]);
    expect(cluster.image().brokers.has(4)).toBe(true);
    await cluster.wait(admin.deleteTopic('lost'));
    expect(await run(decommissionNode, 4, {})).toMatchObject({ unregistered: true });
  });
});

it('decommissions a node right after it was stopped', async () => {
  await tell({ nodes: 4 }, async ({ cluster }) => {
    await cluster.wait(cluster.stop(4));
    expect(await commandRunner(cluster)(decommissionNode, 4, {})).toMatchObject({ unregistered: true });
  });
});

it.each([3, 4])('warns if the other machines are too few for default.replication.factor=%i', async (factor) => {
  await tell({ nodes: 4, settings: [`default.replication.factor=${factor}`] }, async ({ cluster }) => {
    const notes = [];
    const decommission = (context) => decommissionNode({ ...context, note: (line) => notes.push(line) }, 4, {});
    await commandRunner(cluster)(decommission);
    expect(notes.some((line) => line.includes(`default.replication.factor=${factor} needs more`))).toBe(factor === 4);
  });
});

it('keeps new partitions off a disk that filled while its node was idle', async () => {
  await tell({ nodes: 4 }, async (stage) => {
    const { cluster } = stage;
    await cluster.run(3000);
    const { disk } = cluster.machine(4);
    disk.capacityBytes = disk.usedBytes() + cluster.config(4).limits.freeBytesMin / 2;
    await cluster.run(3000);
    await stage.topic('t', { partitions: 4, replicationFactor: 3 });
    expect([0, 1, 2, 3].flatMap((index) => cluster.record('t', index).replicas)).not.toContain(4);
    disk.capacityBytes = Infinity;
  });
});

it('decommissions a replacement that died before it regained its vote', async () => {
  await tell({}, async ({ cluster }) => {
    const run = commandRunner(cluster);
    const { directory } = cluster.image().brokers.get(3);
    expect(await run(replaceNode, 3, { wait: 1 })).toContain('waiting for the new node to register');
    cluster.kill(3);
    cluster.machine(3).wipe();
    void cluster.start(3);
    await cluster.until(() => cluster.image().brokers.get(3).directory !== directory, 10_000, 'the new disk');
    cluster.kill(3);
    await cluster.run(3000);
    expect(await run(replaceNode, 1, {})).toContain('the metadata quorum would lose its majority');
    expect(await run(decommissionNode, 3, {})).toMatchObject({ unregistered: true });
    expect(cluster.image().assignedVoters).toEqual([1, 2]);
  });
});

it('drains and refills workers on three machines with three replicas, and counts machines', async () => {
  await tell({ nodes: 6, workers: 2 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { partitions: 6, replicationFactor: 3 });
    await stage.topic('q', { partitions: 2, replicationFactor: 3, configs: { replication: 'quorum' } });
    const writer = stage.writer({ topic: 't', idempotent: true, everyMs: 200 }).start();
    const run = commandRunner(cluster);
    const count = (holds) =>
      cluster.numbers().map(
        (node) =>
          cluster
            .image()
            .topicsByName.get('t')
            .partitions.filter((each) => holds(each, node)).length,
      );
    const spread = () =>
      [
        count(({ replicas }, node) => replicas.includes(node)),
        count(({ replicas }, node) => replicas[0] === node),
      ].join(' ');
    expect(spread()).toBe('3,3,3,3,3,3 1,1,1,1,1,1');
    expect(await run(drainNode, 4, { machine: true })).toContain('no other machine can take');
    expect(await run(changeReplicationFactor, 't', 4, {})).toContain('exceeds the 3 available machines');
    expect(await run(movePartition, { topic: 't', partition: 0 }, { to: [1, 4, 2] })).toContain(
      'both workers of machine 1',
    );
    for (const node of [4, 5, 6]) expect(await run(drainNode, node, {})).toMatchObject({ state: 'completed' });
    expect(spread()).toBe('6,6,6,0,0,0 2,2,2,0,0,0');
    for (const node of [4, 5, 6]) await run(drainNode, node, { cancel: true });
    await cluster.run(100);
    await run(rebalance, {});
    expect(spread()).toBe('3,3,3,3,3,3 1,1,1,1,1,1');
    const survives = () => toleranceFacts(new NodeView(cluster.node(1).node, () => true).status())[0][1];
    expect(survives()).toBe('1 more machine failure');
    cluster.powerLoss(3);
    await cluster.until(
      () => [3, 6].every((node) => cluster.node(1).node.image().brokers.get(node).fenced),
      10_000,
      'fenced',
    );
    expect(survives()).toBe('0 more machine failures');
    await stage.end();
    expect(writer.acked).toBeGreaterThan(5);
  });
});

it('decommissions all workers of a machine', async () => {
  await tell({ nodes: 4, workers: 2 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[2], [4]] });
    expect(await commandRunner(cluster)(decommissionNode, 4, { machine: true })).toMatchObject({ state: 'completed' });
    expect([0, 1].map((index) => cluster.record('t', index).replicas)).toEqual([[1], [3]]);
    expect(cluster.image().assignedVoters).toEqual([1]);
  });
});

it('decommissions the second node of a single one, and grows again when another joins', async () => {
  await tell(on('balance', { voters: 1 }), async (stage) => {
    const { cluster, admin } = stage;
    const run = commandRunner(cluster);
    await leaveOut(cluster, admin, [2, 3]);
    await stage.topic('t', { partitions: 2, replicationFactor: null });
    const offsets = [{ topic: 't', partition: 0, offset: 0, metadata: '' }];
    await cluster.wait(new GroupAdmin(cluster.client('member')).commit('g', offsets));
    const writer = stage.writer({ topic: 't', partitions: 2, idempotent: true, everyMs: 200 }).start();
    const all = layoutOf(cluster).length;
    cluster.launch(2);
    await settle(cluster, 'two copies', () => heldBy(cluster, 2) === all);
    expect(await run(drainNode, 2, {})).toContain('no other node can take');
    expect(await run(decommissionNode, 2, {})).toMatchObject({ state: 'completed' });
    await cluster.run(2000);
    expect([heldBy(cluster, 1), heldBy(cluster, 2), statusOf(cluster).verdict]).toEqual([all, 0, 'healthy']);
    await leaveOut(cluster, admin, [2]);
    cluster.launch(3);
    await settle(cluster, 'two copies again', () => heldBy(cluster, 3) === all);
    await stage.end();
    expect(writer.acked).toBeGreaterThan(10);
  });
});

it('shrinks three nodes to two and to one, but no topic whose factor was requested, and not the last copy', async () => {
  await tell(on('repair'), async (stage) => {
    const { cluster, admin } = stage;
    const run = commandRunner(cluster);
    const shapes = {
      t: {},
      q: { configs: { replication: 'quorum' } },
      jobs: { configs: { 'queue.mode': 'queue' } },
      'jobs.dlq': { replicationFactor: 3, configs: { 'queue.mode': 'queue' } },
      asked: { replicationFactor: 3 },
      altered: {},
      strict: { configs: { 'min.insync.replicas': '2' } },
    };
    for (const [name, shape] of Object.entries(shapes))
      await cluster.wait(admin.createTopic({ name, partitions: 1, replicationFactor: null, configs: {}, ...shape }));
    await cluster.run(1000);
    await run(changeReplicationFactor, 'altered', 3, {});
    const before = layoutOf(cluster);
    expect(await run(decommissionNode, 3, {})).toMatch(/2 partitions cannot move\s+altered-0: .*\s+asked-0: /);
    expect(layoutOf(cluster)).toEqual(before);
    for (const name of ['asked', 'altered']) await cluster.wait(admin.deleteTopic(name));
    cluster.kill(3);
    await cluster.run(3000);
    expect(await run(decommissionNode, 3, {})).toMatchObject({ unregistered: true });
    expect([1, 2, 3].map((node) => heldBy(cluster, node))).toEqual([5, 5, 0]);
    expect(await run(decommissionNode, 2, {})).toMatch(/strict-0: .* below min.insync.replicas=2/);
    expect(heldBy(cluster, 2)).toBe(5);
    await cluster.wait(admin.deleteTopic('strict'));
    expect(await run(decommissionNode, 2, {})).toMatchObject({ state: 'completed' });
    expect(await run(drainNode, 1, {})).toContain('4 partitions cannot move');
    expect(layoutOf(cluster)).toEqual(['1', '1', '1', '1']);
  });
});

it('shrinks nothing while a node that could take the replica is down', async () => {
  await tell(on('repair', { nodes: 4, voters: 1 }), async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { partitions: 1, replicationFactor: null });
    const { replicas } = cluster.record('t', 0);
    const spare = cluster.numbers().find((node) => !replicas.includes(node));
    await cluster.run(4000);
    cluster.kill(spare);
    await cluster.run(3000);
    expect(await commandRunner(cluster)(decommissionNode, Math.max(...replicas), {})).toContain(
      'no other node can take',
    );
    expect(cluster.record('t', 0).replicas).toEqual(replicas);
  });
});

it('a plan that was made before a partition grew takes no replica from it', () =>
  tell({}, async (stage) => {
    await stage.topic('t', { replicationFactor: 3 });
    const { replicas } = stage.cluster.record('t', 0);
    const stale = [{ topic: 't', partition: 0, from: [1], to: [2], bytes: 0 }];
    const follow = async (context) => context.write(JSON.stringify(await runMoves(context, stale, {}, 'planned')));
    expect(await commandRunner(stage.cluster)(follow)).toMatchObject({ state: 'completed' });
    expect(stage.cluster.record('t', 0).replicas).toEqual(replicas);
  }));

it('reports no success from a list of topics that ACLs have filtered', async () => {
  const cluster = await SaslCluster.start([], 4);
  const as = (username) => ({ sasl: passwordLogin(new NodeCrypto(), 'PLAIN', username, passwordOf(username)) });
  const admin = new AdminClient(cluster.client('operator', as('admin')));
  for (const [name, assignments] of Object.entries({ seen: [[1, 2]], hidden: [[3]] }))
    await cluster.wait(admin.createTopic({ name, assignments, configs: {} }));
  await cluster.setAcls([acl('all', 'cluster'), acl('all', 'topic', 'seen')]);
  await cluster.run(500);
  const checkHidden = async (context) => context.write(JSON.stringify(await checkHiddenTopics(context, 2)));
  const [run, runAsAdmin] = [commandRunner(cluster, as('alice')), commandRunner(cluster, as('admin'), 'root')];

  expect(await run(decommissionNode, 3, {})).toContain('cannot drain node 3: ACLs hide 1 partition');
  expect(await run(drainNode, 3, { dryRun: true })).toContain('such as those of hidden');
  expect(await run(rebalance, {})).toContain('cannot rebalance: ACLs hide');
  expect(await run(drainNode, 2, {})).toMatchObject({ state: 'completed' });
  const findings = async (runner) => (await runner(checkHidden)).map(({ message }) => message);
  expect(await findings(run)).toEqual([expect.stringContaining('were not checked, such as hidden')]);
  expect(await findings(runAsAdmin)).toEqual([]);

  const moves = new ReassignmentAdmin(cluster.client('mover', as('admin')));
  await cluster.wait(moves.list());
  cluster.machine(4).pause();
  expect(await cluster.wait(moves.alter([{ topic: 'hidden', partition: 0, target: [4] }]))).toEqual([]);
  expect(await run(listMoves, { wait: true })).toContain('cannot list every move');
  expect(await run(listMoves, { throttle: 1e9 })).toMatchObject({ throttle: 1e9 });
  expect(await run(drainNode, 3, { cancel: true })).toContain('cannot cancel the drain');
  cluster.machine(4).resume();
  await cluster.until(() => cluster.record('hidden', 0).replicas.join() === '4', 30_000, 'the move');

  cluster.kill(4);
  await cluster.run(5000);
  for (const command of [drainNode, decommissionNode])
    expect(await run(command, 4, {})).toContain('cannot drain node 4: ACLs hide 1 replica');
});

it('decommissions the nodes that a rescue has lost, also from a quorum topic', async () => {
  const disaster = await Disaster.ofThree();
  const { cluster } = disaster;
  for (const name of ['orders', 'ledger']) await cluster.wait(disaster.admin().deleteTopic(name));
  const topic = { name: 'votes', partitions: 1, replicationFactor: null, configs: { replication: 'quorum' } };
  await cluster.wait(disaster.admin().createTopic(topic));
  await disaster.send('votes', 'early');
  await disaster.stop();
  disaster.lose(2, 3);
  await disaster.rescue([1]);
  await disaster.start(1);
  await cluster.run(3000);
  const run = commandRunner(cluster);
  for (const node of [2, 3]) expect(await run(decommissionNode, node, {})).toMatchObject({ unregistered: true });
  await disaster.expectHealthy();
  await disaster.send('votes', 'late');
  expect(await disaster.values('votes')).toEqual(['early', 'late']);
});
