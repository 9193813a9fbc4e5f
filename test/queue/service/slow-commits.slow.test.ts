/** Commits that take long on a node that is not overloaded hold back no others. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { openClient } from '../../../src/client/index.ts';

async function open(queueOptions) {
  const cluster = new SimCluster({ seed: 1, nodes: 1 });
  await cluster.startAll();
  const connect = (name) =>
    openClient(cluster.client(name, { strictTimeouts: true, callTimeoutMs: 10_000 }), () => undefined);
  const web = connect('web');
  const jobs = await cluster.wait(web.queue('jobs', { partitions: 1, ...queueOptions }));
  await cluster.wait(web.createTopic('events', { partitions: 1 }));
  /** Commits every 25 ms, and resolves to the outcomes to come. */
  const offer = async (count) => {
    const outcomes = [];
    while (outcomes.length < count) {
      const commit = web.atomically((tx) => (tx.send(jobs, 'x', { key: 'account' }), tx.produce('events', 'x')));
      outcomes.push(commit.then(() => 'done').catch(({ message }) => message));
      await cluster.run(25);
    }
    return { outcomes: Array.fromAsync(outcomes) };
  };
  return { cluster, connect, offer };
}

it('confirms 40 commits a second on a slow disk', async () => {
  const { cluster, offer } = await open({});
  await cluster.wait((await offer(1)).outcomes);
  cluster.machine(1).disk.syncDelay = 170;
  expect(new Set(await cluster.wait((await offer(480)).outcomes))).toEqual(new Set(['done']));
});

it('lets a worker drain a full queue while its senders wait for room', async () => {
  const { cluster, connect, offer } = await open({ orderBy: 'key', maxLength: 20 });
  const backend = connect('backend');
  const waits = [];
  const work = async (job) => {
    await new Promise((resolve) => clock.setTimer(100, resolve));
    const startedAt = cluster.world.now();
    await backend.atomically((tx) => (tx.produce('events', 'done'), tx.ack(job)));
    waits.push(cluster.world.now() - startedAt);
  };
  const { clock } = cluster.clientPorts('timer');
  (await cluster.wait(backend.queue('jobs'))).work(work, { concurrency: 10 });
  await offer(400);
  expect(waits.length).toBeGreaterThan(70);
  expect(Math.max(...waits)).toBeLessThan(500);
});
