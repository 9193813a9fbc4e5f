/** Copies stop at the disk reserve, decisions at its floor, and a purge always gets the cluster out. */
import { describe, expect, it } from 'vitest';
import { Invariants } from '../../chaos/checkers/index.ts';
import { SimCluster } from '../../chaos/cluster/sim-cluster.ts';
import { TestCluster } from '../../chaos/cluster/test-cluster.ts';
import { NodeView } from '../../src/protocols/http/node-view.ts';

const RESERVE = 2 << 20;
const FLOOR = RESERVE / 4;
const JOB = Buffer.alloc(20_000);
const JOBS = 120;

async function start({ nodes = 3, replication = 'isr', configs = {}, segmentBytes = 64 << 10 } = {}) {
  const settings = [`disk.free.min.bytes=${RESERVE}`];
  const simulation = new SimCluster({ seed: 1, nodes, settings, segmentBytes });
  new Invariants(simulation).watch();
  await simulation.startAll();
  const cluster = new TestCluster(simulation);
  const shape = { 'queue.mode': 'queue', replication };
  await cluster.createTopic('dead', 1, shape);
  await cluster.createTopic('quiet', 1, shape);
  const deadLetters = { 'queue.dead.letter': 'topic', 'queue.dead.letter.topic': 'dead' };
  await cluster.createTopic('jobs', 1, { ...shape, ...deadLetters, ...configs });
  const run = (work) => cluster.until(work, 40_000);
  const client = cluster.connect();
  const [jobs, dead, quiet] = await run(Promise.all(['jobs', 'dead', 'quiet'].map((name) => client.queue(name))));
  await run(quiet.send('important'));
  await run(jobs.send('tomorrow', { delay: '1d' }));
  for (let count = 0; count < JOBS; count += 3)
    await run(jobs.sendBulk([{ value: JOB }, { value: JOB }, { value: JOB }]));
  await cluster.pass(3000);
  const disk = (node) => simulation.machine(node).disk;
  const led = (name) => {
    const node = cluster.leader(name, 0);
    return simulation
      .node(node)
      .node.queueEngine.leader(simulation.replica(node, name, 0))
      .subscription('');
  };
  return {
    cluster,
    run,
    jobs,
    dead,
    quiet,
    led,
    free: (node) => disk(node).capacityBytes - disk(node).usedBytes(),
    leave: (list, bytes) => list.forEach((node) => (disk(node).capacityBytes = disk(node).usedBytes() + bytes)),
    /** The leader of `jobs` comes last. */
    some: (count) =>
      simulation
        .numbers()
        .toSorted((left, right) => (left === cluster.leader('jobs', 0)) - (right === cluster.leader('jobs', 0)))
        .slice(0, count),
    take: async (count) => {
      const taken = [];
      while (taken.length < count) taken.push(...(await run(jobs.receive({ max: count - taken.length, wait: '20s' }))));
      return taken;
    },
    waiting: (node) => simulation.node(node).node.options.store.space.waiting(),
  };
}

const settleAll = ({ run }, taken, how) => run(Promise.all(taken.map((job) => job[how]())));

describe.each(['isr', 'quorum'])('with replication=%s', (replication) => {
  it.each([1, 2, 3])('dead letters leave the reserve of %i tight disks to other queues and a purge', async (count) => {
    const rig = await start({ replication });
    const { cluster, run, jobs, dead, quiet, led } = rig;
    const tight = rig.some(count);
    rig.leave(tight, RESERVE + 300_000);
    await cluster.pass(2000);
    // The newest go first, so forwarding them frees no segment.
    for (const taken = await rig.take(JOBS); taken.length > 0;) {
      await settleAll(rig, taken.splice(-10), 'reject');
      await cluster.pass(300);
    }
    await cluster.pass(10_000);
    for (const node of tight) expect(rig.free(node)).toBeGreaterThan(RESERVE - FLOOR);
    const { forwarding } = led('jobs').stats().counts;
    expect(forwarding > 0).toBe(count > 1);
    expect(forwarding + (await run(dead.counts())).ready).toBe(JOBS);
    if (count > 1) expect(rig.waiting(cluster.leader('dead', 0))).toContain('forwarding');

    const [important] = await run(quiet.receive({ wait: '20s' }));
    expect(await run(important.ack())).toBe(true);
    const purged = await run(jobs.purge());
    expect(purged > 1).toBe(count > 1);
    expect(purged + (await run(dead.purge()))).toBe(JOBS + 1);
    await run(jobs.send('again'));
    await cluster.until(() => cluster.isr('jobs', 0).length === 3, 60_000);
    await cluster.pass(4000);
    expect([...led('jobs').notes.keys()]).toEqual(['runs/progress']);
    expect([1, 2, 3].flatMap(rig.waiting)).toEqual([]);
    expect(cluster.simulation.ends).toEqual([]);
  });

  it.each([
    [2, 20_000],
    [3, 20_000],
    [2, 150_000],
  ])('a purge frees %i disks that are below the floor, with %i bytes under way', async (count, bytes) => {
    const rig = await start({ replication, segmentBytes: Math.max(64 << 10, bytes + 1000) });
    const { cluster, run, jobs, quiet } = rig;
    const held = await rig.take(40);
    const full = rig.some(count);
    rig.leave(full, FLOOR - 50_000);
    // Only the followers have measured their disks, so the leader appends what they then drop.
    for (const node of rig.some(2)) await run(cluster.simulation.node(node).node.options.store.space.measure());
    const late = jobs.send(Buffer.alloc(bytes));
    await cluster.pass(8000);
    expect(await run(quiet.receive({ wait: '2s' }))).toEqual([]);

    const purged = await run(jobs.purge());
    expect(await settleAll(rig, held, 'ack')).not.toContain(false);
    // The late job is confirmed, and stored once: before the purge or after it.
    await run(late);
    expect(purged).toBeGreaterThanOrEqual(JOBS - 40 + 1);
    expect(purged + (await run(jobs.counts())).ready).toBe(JOBS - 40 + 2);
    expect(await run(quiet.receive({ wait: '20s' }))).toHaveLength(1);
    await run(jobs.send('again'));
    expect(cluster.simulation.ends).toEqual([]);
  });

  /** One follower is full and misses some jobs. Then the other one dies. */
  async function dependOnFullFollower(freeBytes: number, missed: number) {
    const rig = await start({ replication });
    const { cluster, run, jobs } = rig;
    const [full, other] = rig.some(2);
    rig.leave([full], freeBytes);
    await cluster.pass(2000);
    for (let count = 0; count < missed; count += 1) await run(jobs.send(JOB));
    await cluster.until(() => !cluster.isr('jobs', 0).includes(full), 60_000);
    expect(rig.free(full)).toBeGreaterThan(freeBytes - 3 * JOB.length);
    cluster.kill(other);
    await cluster.pass(8000);
    return { ...rig, full };
  }

  it.each([
    [RESERVE - 50_000, 20],
    [FLOOR + 200_000, 5],
    [FLOOR - 50_000, 5],
  ])('a purge commits on a follower that has %i bytes free and missed %i jobs', async (freeBytes, missed) => {
    const { run, jobs } = await dependOnFullFollower(freeBytes, missed);
    expect(await run(jobs.purge())).toBe(JOBS + 1 + missed);
    await run(jobs.send('again'));
  });

  it('a follower that has missed more than fits keeps room for the decisions of other queues', async () => {
    const { run, quiet, free, full } = await dependOnFullFollower(RESERVE - 50_000, 150);
    const [important] = await run(quiet.receive({ wait: '20s' }));
    expect(await run(important.ack())).toBe(true);
    expect(free(full)).toBeGreaterThan(FLOOR + 100_000);
  });

  it('consumers empty a queue in the reserve, after a restart of all nodes', async () => {
    const rig = await start({ replication });
    const { cluster } = rig;
    rig.leave([1, 2, 3], RESERVE - 200_000);
    for (const node of [1, 2, 3]) cluster.kill(node);
    cluster.simulation.startDead();
    await cluster.pass(10_000);
    expect(await settleAll(rig, await rig.take(JOBS), 'ack')).not.toContain(false);
    await rig.run(rig.jobs.send('again'));
    expect(await rig.run(rig.jobs.counts())).toMatchObject({ ready: 1, delayed: 1 });
  });
});

it('a purge frees a queue that has only one segment', async () => {
  const rig = await start({ configs: { 'segment.bytes': String(3 << 20) } });
  rig.leave([1, 2, 3], RESERVE - 200_000);
  await rig.cluster.pass(2000);
  await rig.run(rig.jobs.purge());
  await rig.run(rig.quiet.send('again'));
});

it.each([2, 3])('the reclaimer borrows from the reserve of %i disks to free a pinned log', async (count) => {
  const rig = await start({ configs: { 'segment.bytes': String(1 << 20) } });
  const tight = rig.some(count);
  const taken = await rig.take(JOBS);
  rig.leave(tight, RESERVE - 1);
  await rig.cluster.pass(2000);
  await settleAll(rig, taken.slice(30), 'ack');
  await rig.cluster.until(() => tight.every((node) => rig.free(node) > RESERVE), 15_000);
  expect(await settleAll(rig, taken.slice(0, 30), 'ack')).not.toContain(false);
});

it('the reclaimer begins no copy that the reserve cannot hold, and goes on when there is space', async () => {
  const rig = await start({ nodes: 1, configs: { 'segment.bytes': String(1 << 20) } });
  const taken = await rig.take(JOBS);
  rig.leave([1], 3 * FLOOR - 100_000);
  await rig.cluster.pass(2000);
  await settleAll(rig, taken.slice(40), 'ack');
  await rig.cluster.pass(5000);
  expect(rig.free(1)).toBeGreaterThan(3 * FLOOR - 200_000);
  expect(rig.waiting(1)).toEqual(['reclaim']);
  rig.leave([1], RESERVE + (1 << 20));
  await rig.cluster.until(() => rig.led('jobs').partition.firstOffset > 0, 5000);
});

it('a queue that keeps results delivers nothing in the reserve, and the status says so', async () => {
  const rig = await start({ nodes: 1, configs: { 'queue.results.ms': '60000' } });
  const { cluster, run, jobs } = rig;
  const [running] = await rig.take(1);
  rig.leave([1], RESERVE - 1);
  await cluster.pass(2000);
  expect(await run(running.ack({ result: 'done' }))).toBe(true);
  expect(await run(jobs.receive({ wait: '2s' }))).toEqual([]);
  const view = new NodeView(cluster.simulation.node(1).node, () => true);
  expect(view.status().health.reasons).toContain(
    'waiting for disk space on node 1: deliveries; grow the volume, purge a queue or delete a topic',
  );
  const receiving = jobs.receive({ wait: '10s' });
  await cluster.pass(1000);
  cluster.freeDisk(1);
  expect(await run(receiving)).toHaveLength(1);
});

it('a purge lets a dead letter arrive that is on its way', async () => {
  const rig = await start({ nodes: 1 });
  const [job] = await rig.take(1);
  const leader = rig.led('jobs');
  const rejected = job.reject();
  await rig.cluster.until(() => leader.stats().counts.forwarding === 1);
  expect(await rig.run(rig.jobs.purge())).toBe(JOBS);
  await rig.run(rejected);
  expect(await rig.run(rig.dead.counts())).toMatchObject({ ready: 1 });
});

it('a purge in the reserve leaves the messages of a redrive', async () => {
  const rig = await start({ nodes: 1 });
  const { cluster, run, jobs, dead } = rig;
  await settleAll(rig, (await rig.take(JOBS)).slice(-5), 'reject');
  await cluster.pass(2000);
  rig.leave([1], RESERVE / 2);
  await cluster.pass(2000);
  expect(await run(dead.redrive({ max: 4 }))).toMatchObject({ redriven: 4 });
  expect(await run(dead.purge())).toBe(1);
  cluster.freeDisk(1);
  await cluster.pass(4000);
  expect(await run(jobs.counts())).toMatchObject({ ready: 4 });
});

it('one purge removes the dead letters that have no space, after a restart at the floor', async () => {
  const rig = await start({ nodes: 1 });
  const { cluster, run, jobs } = rig;
  const taken = await rig.take(20);
  rig.leave([1], RESERVE / 2);
  await cluster.pass(2000);
  for (const job of taken) await run(job.reject());
  rig.leave([1], FLOOR / 2);
  cluster.kill(1);
  cluster.simulation.startDead();
  await cluster.pass(5000);
  expect(await run(jobs.purge())).toBe(JOBS + 1);
});
