/**
 * What feature level 6 adds: Autopilot's settings, pins and maintenance, a message's shutdowns, closes and doubled waits, the progress
 * of purges and kicks, buffered index rows, and rows from before a policy change. At this level, the earlier samples write batch lists
 * and each topic's wanted replicas. Committed fixtures hold this sample, so its values must not change.
 */
import assert from 'node:assert/strict';
import { until } from '../deadline.ts';
import { attemptsIn, drain, untilCount } from './level-5-sample.ts';
import type { Part } from './level-5-sample.ts';
import { NODES, TIMEOUT_MS } from './mixed-cluster.ts';
import type { MixedCluster } from './mixed-cluster.ts';
import { openChannel, withClient } from './queue-sample.ts';

const DAY_MS = 86_400_000;
const FREE_SHUTDOWNS = 5;
/** Several pages of the index. */
const SCATTERED = 1500;
const BUFFERED = 50;

const autopilot: Part = {
  async write(cluster, cli) {
    await cli('topic create placed -p 2 --replication-factor 2');
    await cli('partition move placed 1 --to 3,1');
    await cli('cluster autopilot repair');
    await cli('config set cluster autopilot.dead.ms=7200000');
    await cli('node maintenance 2 --for 30d');
  },
  async verify(cluster, cli) {
    assert.equal(JSON.parse(await cli('cluster autopilot -o json')).mode, 'repair');
    assert.match(await cli('config show cluster -o json'), /7200000/);
    assert.equal(JSON.parse(await cli('partition unpin placed -o json')).unpinned, 1);
  },
};

/** The handler ignores its signal. From 0.7.0 on, one that stops at it is not counted. */
async function interruptByShutdown(queue): Promise<void> {
  let isRunning = false;
  const worker = queue.work(() => {
    isRunning = true;
    return new Promise(() => undefined);
  });
  await until('the job runs', TIMEOUT_MS, () => isRunning);
  await worker.stop({ timeout: 0 });
  await untilCount(queue, 'acquired', 0);
}

/** The job has used its free shutdowns, so the next one that it ignores uses its only attempt. */
const shutdowns: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('shut-down', { maxAttempts: 1, deadLetter: 'bury' });
      await queue.send('job');
      for (let count = 0; count < FREE_SHUTDOWNS; count += 1) await interruptByShutdown(queue);
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('shut-down');
      assert.deepEqual(await attemptsIn(queue, 'ready'), ['job 0']);
      await interruptByShutdown(queue);
      await untilCount(queue, 'buried', 1);
    }),
};

async function closeHolding(cluster: MixedCluster, queue, count: number): Promise<void> {
  const { connection, channel } = await openChannel(cluster);
  let held = 0;
  await channel.consume(queue.name, () => (held += 1));
  await until(`${count} are delivered`, TIMEOUT_MS, () => held === count);
  await connection.close();
  await untilCount(queue, 'acquired', 0);
}

/** One clean close makes suspects of all. In `accompanied`, a second one interrupts them together, which doubles their waits. */
const closes: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      for (const name of ['closed-on', 'accompanied']) {
        const queue = await client.queue(name, { maxAttempts: 2 });
        for (const text of ['a', 'b']) await queue.send(text);
        await closeHolding(cluster, queue, 2);
        if (name === 'accompanied') await closeHolding(cluster, queue, 2);
      }
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      for (const name of ['closed-on', 'accompanied']) {
        const queue = await client.queue(name);
        await untilCount(queue, 'ready', 2);
        const [suspect, ...others] = await queue.receive({ max: 2, wait: '30s' });
        assert.deepEqual(others, []);
        assert.ok(await suspect.ack());
        assert.deepEqual(new Set([suspect.text(), ...(await drain(queue, 1))]), new Set(['a', 'b']));
      }
    }),
};

const bulkRuns: Part = {
  write: (cluster, cli) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('purged');
      await queue.send('purged');
      assert.equal(await queue.purge(), 1);
      await queue.send('kicked', { delay: 3000 * DAY_MS });
      await cli('queue kick purged --delayed');
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('purged');
      assert.deepEqual(await attemptsIn(queue, 'ready'), ['kicked 0']);
      assert.equal(await queue.purge(), 1);
    }),
};

/** The first row is from before both changes. The new order rewrites it, and the new TTL does not. */
const policyChanges: Part = {
  write: (cluster, cli) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('reshaped');
      await queue.send('before', { key: 'k' });
      await cli('config set topic reshaped queue.order=key');
      await cli(`config set topic reshaped queue.ttl.ms=${3650 * DAY_MS}`);
      await queue.send('after', { key: 'k' });
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('reshaped');
      const jobs = await queue.receive({ max: 2, wait: '30s' });
      assert.deepEqual(
        jobs.map((job) => job.text()),
        ['before'],
      );
      assert.ok(await jobs[0].ack());
      assert.deepEqual(await drain(queue, 1), ['after']);
    }),
};

const sendScattered = (cluster: MixedCluster, count: number) =>
  withClient(cluster, async (client) => {
    const queue = await client.queue('scattered');
    const delayOf = (at: number): number => (3000 + ((at * 37) % 600)) * DAY_MS;
    await queue.sendBulk(Array.from({ length: count }, (_, at) => ({ value: 'job', options: { delay: delayOf(at) } })));
    await queue.counts();
  });

/** {@link writeUncachedBacklog} has written the earlier rows. The pages of these are not in memory, so they go into the buffer. */
const bufferedRows: Part = {
  write: (cluster) => sendScattered(cluster, BUFFERED),
  verify: (cluster, cli) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('scattered');
      await untilCount(queue, 'delayed', SCATTERED + BUFFERED);
      await cli('queue kick scattered --delayed');
      await untilCount(queue, 'ready', SCATTERED + BUFFERED);
    }),
};

const PARTS = [autopilot, shutdowns, closes, bulkRuns, policyChanges, bufferedRows];

/** It restarts the nodes, so call it before the other samples. */
export async function writeUncachedBacklog(cluster: MixedCluster, build: string): Promise<void> {
  await sendScattered(cluster, SCATTERED);
  assert.deepEqual(
    await cluster.nodes.stopNodes('SIGTERM'),
    NODES.map(() => 0),
  );
  await cluster.startAll(build);
}

export async function writeLevel6Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.write(cluster, cluster.succeeding(build))));
}

/** Consumes the sample, so it can run only once on a cluster. */
export async function verifyLevel6Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.verify(cluster, cluster.succeeding(build))));
}
