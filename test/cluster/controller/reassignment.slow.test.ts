/** Partitions move between nodes while clients write. */
import { describe, expect, it } from 'vitest';
import { createCore, step } from '../../../raft/index.ts';
import { listMoves } from '../../../src/cli/commands/placement.ts';
import { Producer, ReassignmentAdmin } from '../../../src/client/index.ts';
import { partitionVoters } from '../../../src/cluster/metadata/index.ts';
import { segments, SMALL } from '../../rigs/damage.ts';
import { commandLine, flip, isIntact, write } from '../../replication/repair/scrub-rig.ts';
import { tell } from '../../rigs/story.ts';

const RATE = 'reassignment.throttled.rate';

function operator({ cluster, admin }) {
  const moves = new ReassignmentAdmin(cluster.client('mover'));
  const start = async (target, partition = 0) =>
    expect(await cluster.wait(moves.alter([{ topic: 't', partition, target }]))).toEqual([]);
  const arrive = (target, partition = 0) =>
    cluster.until(
      () => {
        const { replicas, reassignment } = cluster.record('t', partition);
        return reassignment === undefined && replicas.join() === target.join();
      },
      30_000,
      `t-${partition} on ${target}`,
    );
  const set = (resource, key, value) => cluster.wait(admin.alterConfigs(resource, [{ key, value }]));
  return {
    start,
    arrive,
    set,
    list: () => cluster.wait(moves.list()),
    throttle: (rate) => set({ kind: 'broker', node: null }, RATE, String(rate)),
    move: async (target, partition = 0) => {
      await start(target, partition);
      await arrive(target, partition);
    },
    fill: async (partition, batches) => {
      const producer = new Producer(cluster.client(`filler${partition}`), { acks: 'all', idempotent: false });
      for (let sent = 0; sent < batches; sent += 1)
        await cluster.wait(producer.send({ topic: 't', partition, key: null, value: Buffer.alloc(10_000) }));
    },
  };
}

describe.each(['isr', 'quorum'])('a partition with %s replication', (replication) => {
  const on = (...assignments) => ({ assignments, configs: { replication } });

  it('moves, shrinks, grows and returns to former nodes without losing a record', async () => {
    await tell({ nodes: 4, voters: 3 }, async (stage) => {
      await stage.topic('t', on([1, 2, 3]));
      const writer = stage.writer({ topic: 't', idempotent: true, everyMs: 100 }).start();
      const { move } = operator(stage);
      for (const target of [[2, 3, 4], [1], [4], [3, 2, 1]]) await move(target);
      await stage.end();
      expect(writer.acked).toBeGreaterThan(5);
    });
  });

  it('can be cancelled, and resumes under a new controller', async () => {
    await tell({ nodes: 4, voters: 3 }, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', on([1, 2, 3]));
      const { start, arrive, fill, throttle, list } = operator(stage);
      await fill(0, 8);
      await throttle(1);
      await start([4, 2, 3]);
      await cluster.run(300);
      expect(await list()).toEqual([{ topic: 't', partition: 0, target: [4, 2, 3], adding: [4], removing: [1] }]);
      await start(null);
      await arrive([1, 2, 3]);
      expect(cluster.image().clusterConfigs.has(RATE)).toBe(false);
      await throttle(50_000);
      await start([4, 2, 3]);
      cluster.kill(cluster.node(4).node.metadataLeader);
      await arrive([4, 2, 3]);
      expect(cluster.replica(4, 't', 0).replica.log.sizeBytes).toBeGreaterThan(80_000);
    });
  });
});

it('gives a new log to a node that was removed while it was down', async () => {
  await tell({}, async (stage) => {
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    stage.writer({ topic: 't', idempotent: true, everyMs: 100 }).start();
    await stage.cluster.run(300);
    stage.cluster.kill(3);
    await stage.cluster.run(1000);
    const { move } = operator(stage);
    await move([1, 2]);
    await stage.cluster.startAll();
    await move([3]);
    await stage.end();
  });
});

it('replaces a dead voter while another node of the target has not seen its earlier removal', async () => {
  await tell({ nodes: 6, voters: 3, settings: ['broker.session.timeout.ms=60000'] }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 5]], configs: { replication: 'quorum' } });
    stage.writer({ topic: 't', idempotent: true, everyMs: 100 }).start();
    const { move, start, arrive } = operator(stage);
    cluster.machine(5).pause();
    await move([1, 2, 6]);
    await start([1, 4, 5]);
    cluster.kill(5);
    cluster.kill(6);
    const voters = () => partitionVoters(cluster.record('t', 0)).map(({ node }) => node);
    await cluster.until(() => voters().join() === '1,2,4', 10_000, 'node 4 to vote in place of node 6');
    expect(cluster.record('t', 0).replicas).not.toContain(5);
    await cluster.startAll();
    await arrive([1, 4, 5]);
    await stage.end();
  });
});

it.each([[[4]], [[2, 4]]])('keeps three voters until the new node of the smaller target %j votes', async (target) => {
  await tell({ nodes: 4, voters: 3 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]], configs: { replication: 'quorum' } });
    const { start, arrive, throttle } = operator(stage);
    const writer = stage.writer({ topic: 't', idempotent: true, everyMs: 100, padding: 10_000 }).start();
    await cluster.run(2000);
    await throttle(1);
    await start(target);
    await cluster.run(3000);
    expect(partitionVoters(cluster.record('t', 0))).toHaveLength(3);
    cluster.kill(cluster.leader('t', 0));
    const { acked } = writer;
    await cluster.until(() => writer.acked > acked + 3, 10_000, 'writes without the old leader');
    await cluster.startAll();
    await throttle(1e6);
    await arrive(target);
    await stage.end();
  });
});

it('drops a dead voter to make room for a smaller target on another worker', async () => {
  await tell({ nodes: 8, workers: 2, voters: 3 }, async (stage) => {
    await stage.topic('t', { assignments: [[1, 2, 4]], configs: { replication: 'quorum' } });
    await write(stage, 2);
    stage.cluster.kill(4);
    await operator(stage).move([1, 6]);
  });
});

it('drops the dead voters beyond three while a smaller target is copied', async () => {
  await tell({ nodes: 6, voters: 3 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3, 4, 5]], configs: { replication: 'quorum' } });
    const { start, fill, throttle } = operator(stage);
    await fill(0, 8);
    for (const node of [4, 5]) cluster.kill(node);
    await throttle(1);
    await start([1, 2, 6]);
    await cluster.run(3000);
    expect(partitionVoters(cluster.record('t', 0)).map(({ node }) => node)).toEqual([1, 2, 3]);
  });
});

it('derives min.insync.replicas from the replication factor of each partition', async () => {
  await tell({}, async (stage) => {
    await stage.topic('t', {
      assignments: [
        [1, 2, 3],
        [1, 2, 3],
      ],
    });
    await operator(stage).move([1]);
    await stage.cluster.run(100);
    expect([0, 1].map((index) => stage.cluster.replica(1, 't', index).settings.minInsyncReplicas)).toEqual([1, 2]);
  });
});

it.each([
  ['reassignment', [[1], [2]], [[3], [3]], null],
  ['follower.replication', [[1], [2]], [[3], [3]], '0:3,1:3'],
  ['leader.replication', [[1], [1]], [[2], [3]], '*'],
])('shares %s.throttled.rate between two moves', async (prefix, assignments, targets, listed) => {
  await tell({}, async (stage) => {
    await stage.topic('t', { assignments });
    const { start, arrive, fill, set } = operator(stage);
    for (const index of [0, 1]) await fill(index, 20);
    await set({ kind: 'broker', node: null }, `${prefix}.throttled.rate`, '100000');
    if (listed !== null) await set({ kind: 'topic', name: 't' }, `${prefix}.throttled.replicas`, listed);
    const began = stage.cluster.world.now();
    for (const index of [0, 1]) await start(targets[index], index);
    for (const index of [0, 1]) await arrive(targets[index], index);
    expect(Math.abs(stage.cluster.world.now() - began - 4000)).toBeLessThan(400);
  });
});

it('does not let an empty quorum replica follow a leader from before the last voter report', async () => {
  await tell({ nodes: 1 }, async (stage) => {
    await stage.topic('t', { replicationFactor: 1, configs: { replication: 'quorum' } });
    const { replica } = stage.cluster.replica(1, 't', 0);
    const leaderAfter = (term) => {
      const core = createCore(replica.core.config, { ...replica.log.recovered, initialVoters: null }, 0);
      step(core, { kind: 'election-floor', position: { term: 2, end: 5 } }, 0);
      const positions = { prevOffset: 0, prevTerm: 0, termStart: 0, highWatermark: 0, logStart: 0 };
      const message = { kind: 'append', term, progressId: 1, round: 0, terms: [], batches: [], ...positions };
      step(core, { kind: 'receive', from: 2, message }, 0);
      return core.role.leader;
    };
    expect([1, 2].map(leaderAfter)).toEqual([null, 2]);
  });
});

it('elects a leader after an outage although one survivor missed the last voter change', async () => {
  await tell({ nodes: 4, voters: 3, settings: ['election.compare.wait.ms=1000'] }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3, 4]], configs: { replication: 'quorum' } });
    await cluster.run(200);
    cluster.kill(2);
    await cluster.run(1500);
    await operator(stage).move([1, 2, 3]);
    for (const node of [1, 3]) cluster.kill(node);
    cluster.startDead([3]);
    await cluster.until(() => cluster.replica(1, 't', 0)?.replica.leads === true, 20_000, 'a leader');
    expect(cluster.node(3)).toBeNull();
  });
});

it.each([
  ['was truncated', 0, (disk, path) => disk.truncateAtRest(path, 1000)],
  ['got a bad first batch', 100, (disk, path) => disk.flipBit(path, 1000)],
])('an idle partition keeps its records when it shrinks to a replica that %s at rest', async (_, delay, damage) => {
  await tell({ sizes: { assignmentSlice: 1 } }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: Array(4).fill([1, 2, 3]) });
    const { fill, move } = operator(stage);
    await fill(0, 3);
    for (const node of [3, 2, 1]) await cluster.wait(cluster.stop(node));
    const { disk } = cluster.machine(1);
    const [path] = segments(stage, 1, 't');
    const written = Buffer.from(disk.cachedBytes(path));
    damage(disk, path);
    await cluster.startAll();
    await cluster.world.runFor(delay);
    await move([1]);
    await cluster.until(() => cluster.leader('t', 0) === 1, 10_000, 'node 1 leads');
    expect(written.equals(disk.cachedBytes(path))).toBe(true);
  });
});

describe.each(['isr', 'quorum'])('before it removes a %s replica, the controller', (replication) => {
  const story = (options, replicas, plot) =>
    tell({ ...SMALL, ...options }, async (stage) => {
      await stage.topic('t', { assignments: [replicas], configs: { replication } });
      await write(stage, 6);
      await plot(stage, operator(stage));
    });
  const waitingFor = async (stage) => (await commandLine(stage).run(listMoves, {})).moves[0]?.waitingFor;

  it('repairs the replica that stays, also after a failover', () =>
    story({ nodes: 5, voters: 3 }, [4, 5], async (stage, { start, arrive }) => {
      const { cluster } = stage;
      flip(stage, 5, 2);
      cluster.machine(5).disk.stall('read');
      await start([5]);
      await cluster.run(500);
      cluster.kill(cluster.controller());
      await cluster.run(3000);
      const { end } = cluster.image();
      await cluster.run(500);
      expect(cluster.image().end).toBe(end);
      expect(await waitingFor(stage)).toBe('verification on node 5 (0%)');
      cluster.machine(5).disk.unstall();
      await arrive([5]);
      expect(isIntact(stage, 5, 2)).toBe(true);
    }));

  it('waits for a leaving replica that is down and has the last good copy', () =>
    story({}, [1, 2, 3], async (stage, { start, arrive }) => {
      stage.cluster.kill(3);
      await stage.cluster.run(3000);
      for (const node of [1, 2]) flip(stage, node, 2);
      await start([1, 2]);
      await stage.cluster.run(2000);
      expect(await waitingFor(stage)).toMatch(/^repair of offsets .* node 3 could not be asked/);
      await stage.cluster.startAll();
      await arrive([1, 2]);
      expect([1, 2].map((node) => isIntact(stage, node, 2))).toEqual([true, true]);
    }));

  it('repairs from the new replica of a cancelled move', () =>
    story({ nodes: 2, voters: 1 }, [1], async (stage, { start, arrive, throttle }) => {
      await throttle(20_000);
      await start([2]);
      await stage.cluster.until(() => isIntact(stage, 2, 1), 5000, 'a part is copied');
      flip(stage, 1, 0);
      await start(null);
      await arrive([1]);
      expect(isIntact(stage, 1, 0)).toBe(true);
    }));

  it('repairs a new worker of the same machine', () =>
    story({ nodes: 2, workers: 2 }, [1], async (stage, { start, arrive, throttle }) => {
      await throttle(20_000);
      await start([2]);
      await stage.cluster.until(() => isIntact(stage, 2, 1), 5000, 'a part is copied');
      flip(stage, 2, 0);
      await arrive([2]);
      expect(isIntact(stage, 2, 0)).toBe(true);
    }));

  it('is not held up by damage that no replica can repair', () =>
    story({}, [1, 2], async (stage, { move }) => {
      for (const node of [1, 2]) flip(stage, node, 2);
      await move([2, 3]);
      expect([1, 2, 3].map((record) => isIntact(stage, 3, record))).toEqual([true, false, true]);
    }));
});

it('commits without a failed follower while a move between workers is being verified', async () => {
  await tell({ nodes: 6, workers: 2 }, async (stage) => {
    const { cluster } = stage;
    const { start, arrive } = operator(stage);
    await stage.topic('t', { assignments: [[1, 2, 6]] });
    await write(stage, 2);
    cluster.machine(5).disk.stall('read');
    await start([1, 5, 6]);
    await cluster.run(1000);
    cluster.kill(6);
    await write(stage, 2);
    await cluster.startAll();
    await cluster.until(() => cluster.record('t', 0).isr.join() === '1,6,2', 5000, 'node 6 is back');
    cluster.machine(5).disk.unstall();
    await arrive([1, 5, 6]);
  });
});

it('a move does not rely on the verification of a cancelled one', async () => {
  await tell({ nodes: 3 }, async (stage) => {
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    await write(stage, 3);
    const { start, move } = operator(stage);
    await start([1, 2]);
    await start(null);
    await stage.cluster.run(500);
    for (const node of [1, 2]) flip(stage, node, 1);
    await move([1, 2]);
    expect([1, 2].map((node) => isIntact(stage, node, 1))).toEqual([true, true]);
  });
});
