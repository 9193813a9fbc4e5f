/** Pause, rate and concurrency limits across workers, partitions and failovers, and attempts and backoff per message. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { QueueAdmin } from '../../../src/client/index.ts';
import { optionHeaders } from '../../../src/message/index.ts';
import { queueMetrics } from '../../../src/protocols/http/node-metrics.ts';
import { finish } from '../../../storage/index.ts';
import { routingStory } from '../../rigs/routing-rig.ts';
import { ACCEPT, ShareMember } from '../../rigs/share-member.ts';

const upTo = (count) => Array.from({ length: count }, (_, index) => index);
const peak = (times, periodMs) =>
  Math.max(...times.map((from) => times.filter((at) => at >= from && at < from + periodMs).length));

const gauge = (cluster, name) =>
  finish(queueMetrics(cluster.simulation.node(1).node)).filter(
    (each) => each.name.endsWith(`queue_${name}`) && each.value === 1,
  ).length;

async function start(options, nodes: 1 | 3 = 1) {
  const cluster = await startCluster({ nodes, clock: 'virtual', seed: 1 });
  const connect = () => cluster.connect({ onError: () => undefined });
  const client = connect();
  const queue = await cluster.until(client.queue('q', options));
  const { clock } = cluster.client().ports;
  const sleep = (ms) => new Promise((resolve) => clock.setTimer(ms, resolve));
  const fill = (count, keyOf = String) =>
    cluster.until(Promise.all(upTo(count).map((index) => queue.send(index, { key: keyOf(index) }))));
  const seen = { starts: [], partitions: [], running: 0, mostRunning: 0 };
  const work = async (workers, handle, workOptions = {}) => {
    const handler = async (job) => {
      seen.starts.push(cluster.now());
      seen.partitions.push(job.partition);
      seen.mostRunning = Math.max(seen.mostRunning, (seen.running += 1));
      await handle(job);
      seen.running -= 1;
    };
    for (const each of await cluster.until(Promise.all(upTo(workers).map(() => connect().queue('q')))))
      each.work(handler, workOptions);
  };
  return { cluster, client, queue, sleep, fill, work, seen };
}

describe('a rate limit', () => {
  it.each([
    ['one partition', 1, String],
    ['four partitions', 4, String],
    ['a backlog on one of four partitions', 4, () => 'a'],
  ])('is kept and used on %s, also across a failover', async (_, partitions, keyOf) => {
    const { cluster, sleep, fill, work, seen } = await start({ partitions, rateLimit: { max: 20, per: '2s' } }, 3);
    await fill(200, keyOf);
    await work(3, () => sleep(1), { concurrency: 8 });
    await cluster.pass(4500);
    expect(seen.starts).toHaveLength(60);
    cluster.kill(cluster.leader('q', 0));
    await cluster.pass(8000);
    expect(seen.starts.length).toBeGreaterThanOrEqual(120);
    expect(peak(seen.starts, 1980)).toBe(20);
  });

  it('lets no jobs bunch in a large prefetch while the handlers stall', async () => {
    const { cluster, sleep, fill, work, seen } = await start({ rateLimit: { max: 20, per: '1s' } });
    await fill(200);
    await work(1, (job) => sleep(job.json() === 0 ? 6000 : 0), { prefetch: 200 });
    await cluster.pass(8000);
    expect(seen.starts.length).toBeGreaterThan(30);
    expect(peak(seen.starts, 1000)).toBeLessThanOrEqual(40);
  });

  it('counts the jobs that a stopping worker interrupts, but not those that it never started', async () => {
    const { cluster, queue, fill } = await start({ rateLimit: { max: 5, per: '1h' } });
    await fill(20);
    let starts = 0;
    const untilAborted = ({ signal }) => {
      starts += 1;
      return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    };
    for (let round = 0; round < 4; round += 1) {
      const worker = queue.work(untilAborted, { concurrency: 2 });
      await cluster.pass(300);
      await cluster.until(worker.stop({ timeout: 0 }));
    }
    expect(starts).toBe(5);
  });

  it('serves a receive without a wait on every partition, and ends when it is removed', async () => {
    const { cluster, client, queue, fill } = await start({ partitions: 3, rateLimit: { max: 9, per: '1h' } });
    await fill(12, (index) => `${index % 2}`);
    const receive = async (max) => (await cluster.until(queue.receive({ max }))).length;
    expect([await receive(1), await receive(7), await receive(5), await receive(5)]).toEqual([1, 7, 1, 0]);
    expect(gauge(cluster, 'throttled')).toBeGreaterThan(0);
    await cluster.until(client.queue('q', { rateLimit: null }));
    expect([await receive(5), gauge(cluster, 'throttled')]).toEqual([3, 0]);
  });
});

describe('a concurrency limit', () => {
  it.each([0, 1])('counts the jobs that run on while partition %i fails over', async (partition) => {
    const { cluster, sleep, fill, work, seen } = await start({ partitions: 3, maxConcurrency: 3 }, 3);
    await fill(12);
    await work(2, () => sleep(3000), { concurrency: 4 });
    await cluster.pass(4000);
    expect(seen.starts).toHaveLength(6);
    cluster.kill(cluster.leader('q', partition));
    await cluster.until(() => seen.starts.length === 12);
    expect(seen.mostRunning).toBe(3);
  });

  it('of 1 goes round the partitions', async () => {
    const { cluster, sleep, fill, work, seen } = await start({ partitions: 3, maxConcurrency: 1 });
    await fill(60);
    await work(2, () => sleep(50));
    await cluster.until(() => seen.starts.length === 12, 2000);
    expect([seen.mostRunning, new Set(seen.partitions.slice(-4)).size]).toEqual([1, 3]);
  });

  it('holds for a share group', async () => {
    const { cluster, client } = await start({});
    const queue = await cluster.until(client.queue('t', { maxConcurrency: 2 }));
    await cluster.until(Promise.all(upTo(5).map((index) => queue.send(index))));
    const member = await new ShareMember(cluster, 'm').join();
    const first = await member.take(2);
    expect([first.length, await member.fetch()]).toEqual([2, []]);
    await member.acknowledge(first, ACCEPT);
    expect(await member.take(2)).toHaveLength(2);
  });

  it('belongs to one subscription', async () => {
    const { cluster, client } = await start({});
    const topic = await cluster.until(client.fanout('t', { partitions: 2 }));
    const limited = await cluster.until(topic.subscribe('limited', { maxConcurrency: 2 }));
    const free = await cluster.until(topic.subscribe('free'));
    await cluster.until(Promise.all(upTo(6).map((index) => topic.send(index, { key: `${index}` }))));
    const receive = async (from) => (await cluster.until(from.receive({ max: 6 }))).length;
    await cluster.until(free.pause());
    expect([await receive(limited), await receive(limited), await receive(free)]).toEqual([2, 0, 0]);
    await cluster.until(free.resume());
    expect(await receive(free)).toBe(6);
  });
});

it('a pause outlasts a restart, and takes sends', async () => {
  const { cluster, queue, fill, work, seen } = await start({ partitions: 2 });
  await work(1, () => undefined);
  await cluster.until(queue.pause());
  await fill(4);
  cluster.kill(1);
  await cluster.start(1);
  await cluster.pass(3000);
  expect([seen.starts, gauge(cluster, 'paused')]).toEqual([[], 2]);
  await cluster.until(queue.resume());
  await cluster.until(() => seen.starts.length === 4, 1000);
});

describe('attempts and backoff', () => {
  async function failAll(options, sends) {
    const { cluster, client, queue } = await start(options);
    const starts = sends.map(() => []);
    queue.work(
      (job) => {
        starts[job.json()].push(cluster.now());
        throw new Error('failed');
      },
      { concurrency: 50 },
    );
    await cluster.until(Promise.all(sends.map((each, index) => queue.send(index, each))));
    await cluster.pass(9000);
    const delays = starts.map((times) =>
      times.slice(1).map((at, index) => Math.round((at - times[index]) / 100) * 100),
    );
    return { cluster, client, delays };
  }

  it('of a message override the policy, but not that of the dead-letter queue', async () => {
    const backoff = { type: 'exponential', delay: '500ms', max: '3s' };
    const sends = [{}, { attempts: 1 }, { attempts: 5, backoff }, { backoff: { type: 'fixed', delay: 700 } }];
    const policy = { maxAttempts: 3, backoff: { type: 'exponential', delay: 200 } };
    const { cluster, client, delays } = await failAll(policy, sends);
    expect(delays).toEqual([[200, 400], [], [500, 1000, 2000, 3000], [700, 700]]);
    const [{ oldestAgeMs }] = (await cluster.until(new QueueAdmin(cluster.client()).describe('q'))).subscriptions;
    expect(oldestAgeMs).toBeNull();
    const letters = await cluster.until(client.queue('q.dlq'));
    const received = await cluster.until(letters.receive({ max: 4 }));
    await cluster.until(Promise.all(received.map((each) => each.retry({ delay: 0 }))));
    expect(await cluster.until(letters.counts())).toMatchObject({ ready: 4 });
  });

  it.each([false, true])('follow a negative acknowledgement (temporary queue: %s)', (exclusive) =>
    routingStory({ nodes: 1 }, async ({ cluster, connect, ok }) => {
      const client = connect();
      await client.queue('q', {}, { exclusive });
      await ok(client.publish('', 'q', 'job', { headers: optionHeaders({ attempts: 2, backoff: 'fixed:1s' }) }));
      const found = [];
      for (const waitMs of [900, 200, 1100, 0]) {
        const fetched = await ok(client.session.get('q'));
        found.push(fetched !== null);
        if (fetched !== null) await ok(fetched.settle(fetched.delivery, { kind: 'release', delayMs: 0 }));
        await cluster.run(waitMs);
      }
      expect(found).toEqual([true, false, true, false]);
    }),
  );

  it.each(['queue', 'message'])('spread the retries of one batch by the jitter of the %s', async (owner) => {
    const own = { backoff: { type: 'fixed', delay: '4s', jitter: 0.5 } };
    const sends = upTo(40).map(() => (owner === 'message' ? own : {}));
    const delays = (await failAll({ maxAttempts: 2, ...(owner === 'queue' && own) }, sends)).delays.flat();
    expect(delays.filter((delay) => delay >= 2000 && delay <= 4000)).toHaveLength(40);
    expect(new Set(delays).size).toBeGreaterThan(12);
  });
});

it('names a bad option', async () => {
  const { cluster, client, queue } = await start({});
  const refused = (call, text) => expect(cluster.until(call)).rejects.toThrow(text);
  await refused(client.queue('q', { rateLimit: { max: 0, per: '1s' } }), 'rateLimit.max');
  await refused(client.queue('q', { rateLimit: { max: 1, duration: 1000 } }), 'no option "duration"');
  await refused(client.queue('q', { maxConcurrency: 0 }), 'maxConcurrency');
  await refused(client.queue('q', { retry: [1], backoff: { type: 'fixed', delay: 1 } }), 'retry and backoff');
  await refused(client.queue('q', { maxConcurrency: 1, config: { 'queue.forward.topic': 't' } }), 'queue.concurrency');
  await refused(queue.send(1, { attempts: 0 }), 'flotilla-attempts');
  await refused(queue.send(1, { backoff: { type: 'fixed', delay: '2s', max: '1s' } }), 'backoff.max');
  await refused(queue.send(1, { backoff: { type: 'fixed', delay: 1, jitter: 2 } }), 'backoff.jitter');
  await refused(queue.send(1, { headers: { 'flotilla-backoff': 'linear:1s' } }), 'flotilla-backoff');
});
