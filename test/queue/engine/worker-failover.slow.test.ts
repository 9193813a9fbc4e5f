/** Who keeps a message through a failover, and for how long. The clients have their shipped timeouts. */
import { expect, it } from 'vitest';
import { User } from '../../../chaos/adapters/index.ts';
import { kafkaClient } from '../../../chaos/lasting/clients.ts';
import type { Stage } from '../../../chaos/workload/index.ts';
import { openClient, receiveMessages } from '../../../src/client/index.ts';
import { tell } from '../../rigs/story.ts';

const JOBS = { topic: 'jobs' };

/** One job, in a queue that node 1 leads. */
async function open(stage: Stage, configs = {}) {
  const { cluster } = stage;
  await stage.topic('jobs', { assignments: [[1, 2, 3]], configs: { 'queue.mode': 'queue', ...configs } });
  const kafka = kafkaClient(new User(stage, 'app'), [1, 2, 3]);
  const queue = await cluster.wait(openClient(kafka, () => {}).queue('jobs'));
  await cluster.wait(queue.send('job'));
  /** Resolves to the seconds until a rival gets the job, or to null. */
  const lostAfter = async (milliseconds: number): Promise<number | null> => {
    const since = cluster.world.now();
    let isLost = false;
    const rival = { sources: [JOBS], prefetch: 1, onDeliveries: () => (isLost = true), onEnd() {} };
    cluster.node(3).node.queues.internal.consume(rival);
    return (await cluster.world.run(() => isLost, { milliseconds }))
      ? Math.floor((cluster.world.now() - since) / 1000)
      : null;
  };
  const receive = (node: number, request: object) =>
    cluster.wait(receiveMessages(kafka, node, JOBS, { max: 1, waitMs: 100, ...request }));
  return { cluster, kafka, queue, lostAfter, receive };
}

it.each([
  ['a job that outlasts the silence', {}, {}, 60_000],
  ['a lock that is shorter than the reconnect', { 'queue.lock.ms': '3000' }, {}, 60_000],
  ['a longer lock than that of its queue', { 'queue.lock.ms': '1000' }, { lock: '10m' }, 60_000],
  ['an acknowledgement that goes to the silent node', { 'queue.lock.ms': '600000' }, {}, 10_500],
])('a worker whose node is silent for 18 s keeps %s', (_name, configs, options, jobMs) =>
  tell({}, async (stage) => {
    const { cluster, kafka, queue, lostAfter } = await open(stage, configs);
    let starts = 0;
    queue.work(() => ((starts += 1), kafka.sleep(jobMs)), { concurrency: 2, ...options });
    await cluster.run(500);
    cluster.machine(1).pause();
    cluster.world.after(18_000, () => cluster.machine(1).resume());
    expect([await lostAfter(35_000), starts]).toEqual([null, 1]);
  }),
);

it.each([
  ['a silent node', '6s', 60_000, true],
  ['a silent node, with a job that ends meanwhile', '6s', 5000, true],
  ['a cut from its node', '1s', 60_000, false],
  ['a cut from its node, with a job that ends meanwhile', '1s', 2000, false],
])('a worker renews a short lock elsewhere during %s', (_name, lock, jobMs, isPaused) =>
  tell({}, async (stage) => {
    const { cluster, kafka, queue, lostAfter } = await open(stage);
    const signals = [];
    queue.work(({ signal }) => (signals.push(signal), kafka.sleep(jobMs)), { concurrency: 2, lock });
    await cluster.run(500);
    if (isPaused) cluster.machine(1).pause();
    else cluster.world.network.block(cluster.world.machine('app'), cluster.machine(1));
    expect([await lostAfter(35_000), signals.map(({ aborted }) => aborted)]).toEqual([null, [false]]);
  }),
);

it.each([
  ['node 1 is silent', (cluster) => cluster.machine(1).pause()],
  ['node 2 is silent', (cluster) => cluster.machine(2).pause()],
  ['the disk of a leader hangs', (cluster) => (cluster.machine(1).disk.syncDelay = 25_000)],
  ['the disk of a follower hangs', (cluster) => (cluster.machine(3).disk.syncDelay = 25_000)],
])('a worker keeps short locks on two partitions while %s', (_name, fail) =>
  tell({ settings: ['disk.stall.timeout.ms=20000'] }, async (stage) => {
    const { cluster } = stage;
    const assignments = [1, 2].map((leader) => [leader, 3 - leader, 3]);
    await stage.topic('jobs', { assignments, configs: { 'queue.mode': 'queue' } });
    const kafka = kafkaClient(new User(stage, 'app'), [1, 2, 3]);
    const client = openClient(kafka, () => {});
    for (const partition of [0, 1])
      for (const jobMs of ['2000', '90000']) await cluster.wait(client.produce('jobs', jobMs, { partition }));
    const queue = await cluster.wait(client.queue('jobs'));
    let starts = 0;
    queue.work((job) => ((starts += 1), kafka.sleep(Number(job.text()))), { concurrency: 8, lock: '2s' });
    await cluster.run(1000);
    fail(cluster);
    await cluster.run(25_000);
    cluster.heal();
    await cluster.run(12_000);
    expect(starts).toBe(4);
  }),
);

it.each([
  ['a worker that does not return', {}, { consumerId: 'w.1' }, 30],
  ['a worker, with an explicit grace period', { 'queue.failover.grace.ms': '5000' }, { consumerId: 'w.1' }, 5],
  ['a receipt', {}, { lockMs: 12_000 }, 12],
  ['a receipt with a short lock', {}, { lockMs: 1000 }, 5],
  ['a receipt with a long lock', { 'queue.lock.ms': '600000' }, {}, 60],
])('a new leader waits for %s', (_name, configs, request, seconds) =>
  tell({}, async (stage) => {
    const { cluster, receive, lostAfter } = await open(stage, configs);
    expect(await receive(1, request)).toHaveLength(1);
    cluster.kill(1);
    expect(await lostAfter(70_000)).toBe(seconds);
  }),
);

it.each([1, 2])('a delivery that is tied to a connection returns 5 s after node %i fails', (node) =>
  tell({}, async (stage) => {
    const { cluster, lostAfter } = await open(stage);
    let isHeld = false;
    const holder = { sources: [JOBS], prefetch: 1, onDeliveries: () => (isHeld = true), onEnd() {} };
    cluster.node(node).node.queues.internal.consume(holder);
    await cluster.until(() => isHeld, 1000, 'a delivery');
    await cluster.run(100);
    cluster.kill(node);
    expect(await lostAfter(40_000)).toBe(5);
  }),
);

it('a leader waits for a worker whose relay has failed, also beyond its lock', () =>
  tell({}, async (stage) => {
    const { cluster, receive, lostAfter } = await open(stage);
    await receive(2, { consumerId: 'w.1', lockMs: 3000 });
    cluster.kill(2);
    expect(await lostAfter(40_000)).toBe(30);
  }));

it.each([1, 2])('what a worker does not claim after leaving node %i is not held for long', (node) =>
  tell({}, async (stage) => {
    const { cluster, receive } = await open(stage);
    await receive(node, { consumerId: 'w.63' });
    cluster.kill(node);
    expect(await receive(3, { consumerId: 'w.64', waitMs: 6000 })).toHaveLength(1);
  }),
);

it('a worker outlasts a node that has restarted alone, and still ends when its queue is deleted', () =>
  tell({}, async (stage) => {
    const { cluster, queue } = await open(stage);
    const handled = [];
    const ended = queue.work((job) => void handled.push(job.text())).done.catch((error) => error);
    await cluster.run(500);
    for (const node of cluster.numbers()) cluster.kill(node);
    cluster.launch(1);
    await cluster.run(45_000);
    await expect(cluster.wait(cluster.client('new').topic('jobs'))).rejects.toMatchObject({
      code: 'LEADER_NOT_AVAILABLE',
    });
    cluster.startDead();
    await cluster.wait(queue.send('after'));
    await cluster.until(() => handled.includes('after'), 10_000, 'the worker runs');
    await cluster.wait(cluster.node(1).node.operations.internal.run('delete', JOBS));
    expect((await cluster.wait(ended)).message).toMatch(/deleted/);
  }));
