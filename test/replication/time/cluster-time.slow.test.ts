/** One machine's clock is wrong by days, and nothing expires by it. */
import { describe, expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import type { SimClusterOptions } from '../../../chaos/cluster/index.ts';
import { lastingCampaign } from '../../../chaos/lasting/index.ts';
import { TestCluster } from '../../../chaos/testing.ts';
import { openClient } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { NodeView } from '../../../src/protocols/http/index.ts';
import { tell } from '../../rigs/story.ts';

const DAY = 86_400_000;

async function start(options: Partial<SimClusterOptions> = {}): Promise<SimCluster> {
  const cluster = new SimCluster({ nodes: 3, seed: 1, ...options });
  await cluster.startAll();
  return cluster;
}

/** Cluster time minus true time, in whole seconds, on each ready node. */
function errors(cluster: SimCluster): readonly number[] {
  const time = cluster.clientMachine('reference').clock.wallNow();
  const ready = cluster.nodes().filter(({ node }) => cluster.isReady(node.options.config.node));
  return ready.map(({ node }) => Math.round(Math.abs(node.options.ports.clock.wallNow() - time) / 1000));
}

/** Checks after every event. */
async function keepsTime(cluster: SimCluster, ready: number, milliseconds = 5000): Promise<void> {
  await cluster.world.run(() => errors(cluster).some((error) => error !== 0), { milliseconds });
  expect(errors(cluster)).toEqual(Array.from({ length: ready }, () => 0));
}

describe.each([8 * DAY, -8 * DAY])('a clock that is wrong by %i ms', (skew) => {
  const setWrong = (cluster: SimCluster, machine: number): void => {
    for (const node of cluster.workersWith(machine)) cluster.machine(node).clock.setWallSkew(skew);
  };

  it('deletes and refuses no records, and is reported until it is corrected', () =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { partitions: 3 });
      stage.writer({ topic: 't', partitions: 3, everyMs: 100 }).start();
      await cluster.run(1000);
      setWrong(cluster, 2);
      await keepsTime(cluster, 3);
      expect(stage.history.failed).toBe(0);
      const views = cluster.nodes().map(({ node }) => new NodeView(node, () => true));
      for (const view of views) {
        const reasons = [`the clock of node 2 is 8.0 d ${skew > 0 ? 'ahead' : 'behind'}`];
        expect(view.status()).toMatchObject({ verdict: 'degraded', reasons });
        const metric = view.metrics().find(({ name }) => name === 'flotilla_clock_skew_max_seconds');
        expect(metric?.value).toBeCloseTo(8 * 86_400, 0);
      }
      cluster.heal();
      await keepsTime(cluster, 3, 2500);
      expect(views.flatMap((view) => view.status().reasons)).toEqual([]);
      await stage.end();
    }));

  it.each([
    { name: 'beside two running nodes', down: [2], absent: [] },
    { name: 'beside one running node', down: [2, 3], absent: [3] },
    { name: 'with the whole cluster', down: [1, 2, 3], absent: [] },
    { name: 'with one other node', down: [1, 2, 3], absent: [3] },
  ])('is not used by a node that boots $name', async ({ down, absent }) => {
    const cluster = await start({ settings: ['election.compare.wait.ms=500'] });
    for (const node of down) cluster.kill(node);
    setWrong(cluster, 2);
    cluster.startDead(absent);
    await keepsTime(cluster, 3 - absent.length);
  });

  it('is not used by the last survivor', async () => {
    const cluster = await start();
    for (const node of [1, 3]) cluster.kill(node);
    setWrong(cluster, 2);
    await keepsTime(cluster, 1);
  });

  it('counts once for all workers of its machine', async () => {
    const cluster = await start({ nodes: 9, workers: 3 });
    for (const node of [4, 7, 6, 9]) cluster.kill(node);
    setWrong(cluster, 2);
    await keepsTime(cluster, 5, 3000);
  });

  it('counts once for its rack, also when the rack boots beside one other node', async () => {
    const cluster = new SimCluster({ nodes: 4, voters: 3, seed: 1 });
    for (const node of cluster.numbers()) cluster.configure(node, [`rack=r${node % 3}`]);
    await cluster.startAll();
    cluster.kill(3);
    for (const node of [1, 4]) setWrong(cluster, node);
    await keepsTime(cluster, 3, 2000);
    for (const node of [1, 4]) cluster.kill(node);
    cluster.startDead([3]);
    await keepsTime(cluster, 3, 12_000);
  });

  it('moves nothing on half of the machines', async () => {
    const cluster = await start({ nodes: 4, voters: 3 });
    for (const node of [1, 4]) setWrong(cluster, node);
    await keepsTime(cluster, 4, 2000);
  });
});

it.each([1, 2, 3])('follows the clocks of %i machines when all are set, one after the other', async (nodes) => {
  const cluster = await start({ nodes, voters: nodes === 3 ? 3 : 1 });
  for (const node of cluster.numbers()) {
    cluster.machine(node).clock.setWallSkew(DAY);
    await cluster.run(2100);
  }
  expect(errors(cluster)).toEqual(cluster.numbers().map(() => 86_400));
});

it('follows advanceTime on a node that reaches no other', async () => {
  const cluster = await start();
  for (const node of [1, 3]) cluster.kill(node);
  await new TestCluster(cluster).advanceTime('1d');
  expect(errors(cluster)).toEqual([86_400]);
});

it('treats what is sent right after a sleep as new', async () => {
  const shape = { nodes: 3, faults: ['sleep'], clients: [], latecomer: null, milliseconds: 0 };
  expect((await lastingCampaign({ seed: '1', shape })).failure?.text).toBeUndefined();
});

it.each([
  {
    name: 'until a slow peer has the new time too',
    stepped: [1, 2, 3],
    pausedMs: 1300,
    waitMs: [1300, 1500],
    error: 86_400,
  },
  { name: 'for one round if only its own clock has stepped', stepped: [1], pausedMs: 0, waitMs: [0, 20], error: 0 },
])('holds requests $name', async ({ stepped, pausedMs, waitMs, error }) => {
  const cluster = await start();
  const since = cluster.world.now();
  cluster.machine(3).pause();
  cluster.world.after(pausedMs, () => cluster.machine(3).resume());
  for (const node of stepped) cluster.machine(node).clock.setWallSkew(DAY);
  await cluster.wait(cluster.node(1).node.options.ports.clock.settling());
  expect(cluster.world.now() - since).toBeGreaterThan(waitMs[0]);
  expect(cluster.world.now() - since).toBeLessThan(waitMs[1]);
  expect(errors(cluster)).toEqual([error, error, error]);
});

it.each([
  [3000, DAY],
  [250, -DAY],
])('holds requests for at most %i ms after a step of %i ms on a node that reaches no other', async (waitMs, step) => {
  const cluster = await start();
  for (const node of [2, 3]) cluster.kill(node);
  const { clock } = cluster.node(1).node.options.ports;
  cluster.machine(1).clock.setWallSkew(step);
  await cluster.wait(clock.settling(), waitMs + 1);
  expect(clock.settling()).toBeNull();
});

it('keeps the results of jobs that finish while the clock steps back', async () => {
  const cluster = await start({ nodes: 1 });
  const queues = await cluster.wait(
    Promise.all(
      Array.from({ length: 12 }, (_, index) =>
        openClient(cluster.client(`w${index}`), () => undefined).queue('q', { keepResults: '1h' }),
      ),
    ),
  );
  const sent = await cluster.wait(Promise.all(queues.map((queue) => queue.send('job'))));
  const finish: ((result: string) => void)[] = [];
  for (const queue of queues) queue.work(() => new Promise((resolve) => finish.push(resolve)), { concurrency: 1 });
  await cluster.until(() => finish.length === queues.length, 5000, 'all jobs run');
  for (const [index, resolve] of finish.entries()) {
    cluster.machine(1).clock.setWallSkew(-index * DAY);
    resolve('done');
    await cluster.run(1.5);
  }
  await cluster.run(100);
  const jobs = await cluster.wait(Promise.all(sent.map(({ id }) => queues[0].get(id))));
  expect(jobs.filter((job) => job?.result == null)).toEqual([]);
});

it('serves most of the time while its clock keeps stepping', async () => {
  const cluster = await start();
  for (const node of [2, 3]) cluster.kill(node);
  const { clock } = cluster.node(1).node.options.ports;
  const held: boolean[] = [];
  for (let step = 1; step <= 120; step += 1) {
    cluster.machine(1).clock.setWallSkew(step * 1000);
    held.push(clock.settling() !== null);
    await cluster.run(500);
  }
  expect(held.filter(Boolean).length).toBeLessThan(40);
  expect(held.slice(60)).toContain(true);
});

it.each([DAY, -DAY])('resumes a held request on an idle node after a step of %i ms', async (step) => {
  const cluster = await start();
  const client = cluster.client('app');
  const ask = () => client.on(1, API_TABLE.metadata.schema, { topics: [] });
  await cluster.wait(client.refresh([]).then(ask));
  await cluster.run(1500);
  for (const node of cluster.numbers()) cluster.machine(node).clock.setWallSkew(step);
  expect((await cluster.wait(ask(), 100)).brokers).toHaveLength(3);
});

it.each([DAY, -DAY])('accepts records with either time until the peers have judged a step of %i ms', (step) =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1]], configs: { 'message.timestamp.before.max.ms': '3600000' } });
    const client = openClient(cluster.client('app'), () => undefined);
    const now = Math.floor(cluster.machine(1).clock.wallNow());
    const send = (offset: number) => cluster.wait(client.produce('t', 'record', { timestamp: now + offset }));
    await send(0);
    for (const node of [2, 3]) cluster.kill(node);
    cluster.machine(1).clock.setWallSkew(step);
    await cluster.run(5000);
    for (const offset of [step, 0]) await send(offset);
    cluster.startDead();
    await cluster.run(5000);
    await expect(send(step)).rejects.toMatchObject({ code: 'INVALID_TIMESTAMP' });
  }),
);
