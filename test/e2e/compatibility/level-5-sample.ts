/**
 * What feature level 5 adds: messages that have yielded their place, jobs held by a worker or a receipt, transient tubes, the idle time
 * of a queue, ACLs on routing keys, and cluster events. It also holds each count that a message has at this level.
 * At this level, the earlier samples write commit sessions, segment checksums and ages, the in-sync lists of quorum partitions, the
 * offsets of schedules, and the producers of deleted records. Committed fixtures hold this sample, so its values must not change.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../../../src/client/connect.ts';
import { until } from '../deadline.ts';
import { TIMEOUT_MS } from './mixed-cluster.ts';
import type { MixedCluster } from './mixed-cluster.ts';
import { nextIn, openChannel, withBeanstalk, withClient } from './queue-sample.ts';

type Step = (cluster: MixedCluster, cli: (line: string) => Promise<string>) => Promise<void>;
export type Part = Readonly<Record<'write' | 'verify', Step>>;

const LONG = '3650d';
const WAIT = { wait: '80s' };
const EXPIRES_MS = 480_000;

export const untilCount = (queue, state: string, count: number) =>
  until(`${count} ${state} in ${queue.name}`, TIMEOUT_MS, async () => (await queue.counts())[state] === count);

export const attemptsIn = async (queue, state: string) =>
  (await queue.peek({ state })).map((job) => `${job.text()} ${job.attempts}`).sort();

/** One at a time, because a suspect is delivered alone. */
export async function drain(queue, count: number): Promise<string[]> {
  const texts = [];
  while (texts.length < count) {
    const [job] = await queue.receive(WAIT);
    assert.ok(job !== undefined, `${queue.name} delivered only ${texts.join()}`);
    assert.ok(await job.ack());
    texts.push(job.text());
  }
  return texts;
}

const places: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('yielding');
      for (const text of ['postponed', 'retried', 'still postponed', 'still retried', 'backlog'])
        await queue.send(text);
      const jobs = [];
      while (jobs.length < 4) jobs.push(...(await queue.receive(WAIT)));
      await jobs[2].postpone(LONG);
      await jobs[3].retry({ delay: LONG });
      await jobs[1].retry({ delay: 10 });
      await untilCount(queue, 'ready', 2);
      await queue.send('between');
      await jobs[0].postpone(10);
      await untilCount(queue, 'ready', 4);
      await queue.send('last');
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('yielding');
      assert.deepEqual(await attemptsIn(queue, 'delayed'), ['still postponed 0', 'still retried 1']);
      assert.deepEqual(await drain(queue, 5), ['backlog', 'retried', 'between', 'postponed', 'last']);
    }),
};

/** Three requeues and one failure leave two of three attempts. */
const requeues: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('requeued', { maxAttempts: 3, deadLetter: 'bury' });
      await queue.send('job');
      for (let count = 0; count < 3; count += 1) await (await queue.receive(WAIT))[0].postpone(1);
      await (await queue.receive(WAIT))[0].retry({ delay: 0 });
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('requeued');
      for (const attempt of [2, 3]) {
        const [job] = await queue.receive(WAIT);
        assert.equal(job.attempts, attempt);
        await job.retry({ delay: 0 });
      }
      await untilCount(queue, 'buried', 1);
    }),
};

/** A consumer is lost with two messages. With two attempts, that makes them suspects. */
const interruptions: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      for (const maxAttempts of [2, 5]) {
        const queue = await client.queue(`interrupted-${maxAttempts}`, { maxAttempts });
        for (const text of ['a', 'b']) await queue.send(text);
        const { connection, channel } = await openChannel(cluster);
        await nextIn(channel, queue.name).then((message) => channel.nack(message));
        let held = 0;
        await channel.consume(queue.name, () => (held += 1));
        await until('both are delivered', TIMEOUT_MS, () => held === 2);
        connection.connection.stream.destroy(new Error('lost'));
        await untilCount(queue, 'ready', 2);
      }
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      for (const maxAttempts of [2, 5]) {
        const queue = await client.queue(`interrupted-${maxAttempts}`);
        assert.deepEqual(await attemptsIn(queue, 'ready'), ['a 2', 'b 1']);
        assert.deepEqual((await drain(queue, 2)).sort(), ['a', 'b']);
      }
    }),
};

const tube: Part = {
  write: (cluster) =>
    withBeanstalk(cluster, async (client) => {
      await client.use('undeclared');
      await client.put('job');
    }),
  async verify(cluster, cli) {
    assert.match(await cli('config show topic undeclared -o json'), /queue\.transient/);
    assert.match(await cli('queue receive undeclared --wait 30s'), /job/);
  },
};

const idleTime: Part = {
  async write(cluster) {
    const { connection, channel } = await openChannel(cluster);
    await channel.assertQueue('expiring', { expires: EXPIRES_MS });
    await connection.close();
    // The leader notes the idle time after each sixteenth of the period.
    await sleep(EXPIRES_MS / 16 + 1000);
  },
  verify: async (cluster, cli) => assert.match(await cli('queue list'), /expiring/),
};

const keyAcl: Part = {
  write: async (cluster, cli) =>
    void (await cli('acl add --principal bob --operation read --topic exchange:amq.topic:prices')),
  verify: async (cluster, cli) => assert.match(await cli('acl list'), /User:bob.*exchange:amq\.topic:prices/),
};

/** {@link whileHolding} writes them. They return after the grace period of their holders. */
const heldJobs: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      for (const text of ['receipt', 'worker 1', 'worker 2']) await (await client.queue('held')).send(text);
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      assert.deepEqual((await drain(await client.queue('held'), 3)).sort(), ['receipt', 'worker 1', 'worker 2']);
    }),
};

const PARTS = [places, requeues, interruptions, tube, idleTime, keyAcl, heldJobs];

export async function writeLevel5Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.write(cluster, cluster.succeeding(build))));
}

/** Runs `body`, which stops or backs up the cluster, while a receipt and a worker hold the sample's jobs. */
export async function whileHolding(cluster: MixedCluster, body: () => Promise<void>): Promise<void> {
  const client = await connect(cluster.brokers, { onError() {} });
  const queue = await client.queue('held');
  await queue.receive({ ...WAIT, lock: '40s' });
  queue.work(() => new Promise(() => undefined), { concurrency: 2 });
  await untilCount(queue, 'acquired', 3);
  try {
    await body();
  } finally {
    await client.close({ timeout: 1 });
  }
}

/** Consumes the sample, so it can run only once on a cluster. */
export async function verifyLevel5Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.verify(cluster, cluster.succeeding(build))));
}

/** A restore does not bring them back. */
export async function verifyClusterEvents(cluster: MixedCluster): Promise<void> {
  const { events } = await (await fetch(`http://${cluster.address(1, 'admin')}/v1/history/cluster`)).json();
  assert.ok(events.some(({ kind, term }) => kind === 'node-unfenced' && term === events[0].term));
  assert.ok(events[0].term < events.at(-1).term, 'the events from before the restart are missing');
}
