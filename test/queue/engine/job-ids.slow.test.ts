/** A caller's own job ids in simulated clusters. */
import { expect, it, vi } from 'vitest';
import { AdminClient } from '../../../src/client/index.ts';
import { optionHeaders } from '../../../src/message/index.ts';
import type { Deduplicator } from '../../../src/queue/engine/dedupe/index.ts';
import { amqplibStory } from '../../protocols/amqp/amqplib-rig.ts';
import { withClient } from '../../rigs/job-rig.ts';

const A = { jobId: 'a' };
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

function ownerOf(cluster): Deduplicator {
  const { queueEngine } = cluster.node(1).node;
  const { partition } = queueEngine.subscriptions().find((each) => each.partition.id.index === 0);
  return queueEngine.leader(partition).dedupe;
}

it.each([1, 3])('reports a duplicate although the queue is full, with %i partitions', (partitions) =>
  withClient({}, async ({ client, run }) => {
    const queue = await run(client.queue('q', { partitions, maxLength: 1, keepResults: '1h' }));
    const send = (jobId) => run(queue.send(0, { jobId, key: 'k' }));
    await run(queue.cancel(await send('ended')));
    const { id } = await send('a');
    expect(await send('a')).toMatchObject({ id, duplicate: true });
    for (const jobId of ['new', 'ended']) await expect(send(jobId)).rejects.toThrow('the queue is full');
  }),
);

it.each([1, 3])('holds an id until its job ends in any way, with %i partitions', (partitions) =>
  withClient({}, async ({ cluster, client, run, drain }) => {
    const queue = await run(client.queue('q', { partitions, keepResults: '1h' }));
    const next = async () => (await run(queue.receive({ wait: '1s' })))[0];
    expect(await run([queue.get(A), queue.cancel(A)])).toEqual([null, false]);
    await expect(run(queue.result(A))).rejects.toThrow('job "a" has no result');
    const endings = [
      () => run(queue.cancel(A)),
      () => run(queue.purge()),
      () => cluster.run(6000),
      async () => run((await next()).reject()),
      async () => {
        await run((await next()).bury());
        expect([(await run(queue.send(0, A))).duplicate, await run(queue.cancel(A))]).toEqual([true, true]);
      },
      async () => {
        expect((await next()).jobId).toBe('a');
        expect(await run([queue.cancel(A), queue.send(0, A)])).toMatchObject([false, { duplicate: true }]);
        await run(queue.cancel(A, { running: true }));
      },
      async () => run((await next()).ack({ result: 7 })),
    ];
    for (const [round, end] of endings.entries()) {
      const sent = await run(upTo(3).map((n) => queue.send(n, { ...A, key: `${round} ${n}`, ttl: '5s' })));
      expect(sent.filter(({ duplicate }) => !duplicate)).toHaveLength(1);
      expect(new Set(sent.map(({ id }) => id))).toEqual(new Set([(await run(queue.get(A))).id]));
      await end();
    }
    await run(queue.send('other kind of id', { dedupeId: 'a' }));
    expect([await run(queue.result(A)), await drain(queue)]).toEqual([7, ['other kind of id']]);
  }),
);

it.each(['redrive', 'replay'])('gives a job its id back at a %s if that is free, and never drops it', (way) =>
  withClient({}, async ({ cluster, client, run, drain }) => {
    const queue = await run(client.queue('q', { history: '1h' }));
    await run(['a', 'b'].map((jobId) => queue.send(`old ${jobId}`, { jobId })));
    for (const job of await run(queue.receive({ max: 2 }))) await run(way === 'redrive' ? job.reject() : job.ack());
    await run(queue.send('new a', A));
    await cluster.run(2000);
    await run(way === 'redrive' ? queue.redrive() : queue.replay({ from: '-1h' }));
    await cluster.run(2000);
    const jobs = await run(['a', 'b'].map((jobId) => queue.get({ jobId })));
    expect(jobs.map(({ message }) => message.text())).toEqual(['new a', 'old b']);
    await run([queue.send('new b', { jobId: 'b' }), queue.send('copy', { headers: jobs[0].message.headers })]);
    expect(await drain(queue)).toEqual(['copy', 'new a', 'old a', 'old b']);
  }),
);

it('forgets only the ids of jobs that are gone, through growth, reclaim and the loss of every index', () =>
  withClient({ segmentBytes: 4096, sizes: { memoryBudget: 4 << 20 } }, async ({ cluster, client, run, drain }) => {
    const queue = await run(client.queue('q', { partitions: 2, keepResults: '1m' }));
    const sendAll = (count: number, prefix: string, delay: number | string) =>
      run(upTo(count).map((n) => queue.send(n, { jobId: `${prefix}${n}`, key: `${n}`, delay })));
    const idCount = (): number => ownerOf(cluster).idCount;
    const waiting = await sendAll(10, 'waiting', '1d');
    for (const round of upTo(40)) await sendAll(50, `quick${round}-`, 0);
    while ((await drain(queue)).length > 0);
    await cluster.run(50_000);
    expect([idCount(), (await run(queue.get({ jobId: 'quick0-0' }))).state]).toEqual([2010, 'completed']);
    await cluster.until(() => idCount() === 10, 60_000, 'the ids are forgotten');
    await cluster.until(() => cluster.replica(1, 'q', 0).firstOffset > 100, 600_000, 'the log is reclaimed');
    await run(new AdminClient(cluster.client('operator')).createPartitions('q', 3));
    cluster.kill(1);
    cluster.machine(1).damageStore('/data/queue-index');
    await cluster.startAll();
    expect(await sendAll(10, 'waiting', 0)).toEqual(waiting.map((sent) => ({ ...sent, duplicate: true })));
    await sendAll(2, 'quick39-', 0);
    await run(queue.purge());
    await cluster.until(() => idCount() === 0, 120_000, 'no id is left');
  }));

it("waits for the holder's partition, without delaying other partitions or a timeout", () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run, drain }) => {
    const topic = {
      name: 'q',
      assignments: [[1], [2], [3]],
      configs: { 'queue.mode': 'queue', 'min.insync.replicas': '1' },
    };
    await run(new AdminClient(cluster.client('operator')).createTopic(topic));
    const queue = await run(client.queue('q'));
    const publish = async (partition: number, jobId: string): Promise<void> => {
      const message = { value: Buffer.from(`${jobId}${partition}`), partition, headers: optionHeaders({ jobId }) };
      await run(cluster.node(1).node.queues.internal.publish('q', message));
      await cluster.run(200);
    };
    await publish(2, 'a');
    cluster.kill(3);
    await publish(1, 'a');
    await publish(0, 'b');
    expect((await run(queue.get({ jobId: 'b' }))).state).toBe('ready');
    await expect(cluster.wait(queue.result(A, { timeout: '1s' }), 1100)).rejects.toThrow('no result after 1000 ms');
    await cluster.startAll();
    await cluster.run(3000);
    const delivered: string[] = [...(await drain(queue)), ...(await drain(queue))];
    expect(delivered.sort()).toEqual(['a2', 'b0']);
  }));

it('keeps a job that a late repeat of its claim has made the holder', () =>
  withClient({}, async ({ cluster, client, run, drain }) => {
    const queue = await run(client.queue('q', { partitions: 2 }));
    const publish = async (partition: number, text: string): Promise<void> => {
      const message = { value: Buffer.from(text), partition, headers: optionHeaders(A) };
      await run(cluster.node(1).node.queues.internal.publish('q', message));
      await cluster.run(100);
    };
    await publish(0, 'cancelled');
    const owner = ownerOf(cluster);
    const claims = vi.spyOn(owner, 'claim');
    let respond;
    claims.mockImplementationOnce(async (rows) => {
      const duplicates = await owner.claim(rows);
      await new Promise((resolve) => (respond = resolve));
      return duplicates;
    });
    await publish(1, 'holder');
    await run(queue.cancel(A));
    await run(owner.claim(claims.mock.calls[0][0]));
    await publish(0, 'duplicate of the holder');
    respond();
    expect(await drain(queue)).toEqual(['holder']);
  }));

it('skips the runs of a schedule while its job is unfinished, and checks a transactional send', () =>
  withClient({}, async ({ cluster, client, run, drain }) => {
    const queue = await run(client.queue('q'));
    await run(queue.schedule('tick', { every: '1s' }, 'run', A));
    await cluster.run(2000);
    await run(client.transactions('g', { check: () => 'commit' }).send('q', 'half', () => 'commit', A));
    await cluster.run(2000);
    expect(await drain(queue)).toEqual(['run']);
  }));

it('refuses an id on a fanout, and one that is not valid', () =>
  withClient({}, async ({ client, run }) => {
    const reason = /needs a queue|not a queue/;
    const sender = await run(client.fanout('q'));
    const receiver = await run(sender.subscribe('g'));
    const half = client.transactions('g', { check: () => 'commit' });
    await expect(run(sender.send(1, A))).rejects.toThrow(reason);
    await expect(run(sender.schedule('tick', { every: '1s' }, 1, A))).rejects.toThrow(reason);
    await expect(run(half.send('q', 1, () => 'commit', A))).rejects.toThrow(reason);
    for (const call of ['get', 'result', 'cancel']) await expect(run(receiver[call](A))).rejects.toThrow(reason);
    for (const jobId of ['', 7, null, 'a\ud800', 'é'.repeat(129)]) {
      await expect(sender.send(1, { jobId })).rejects.toThrow('jobId must be');
      await expect(receiver.get({ jobId })).rejects.toThrow('jobId must be');
    }
    await expect(sender.send(1, { ...A, dedupeId: 'b' })).rejects.toThrow('cannot be combined');
  }));

it('refuses options that are passed beside the id', () =>
  withClient({}, async ({ client, run }) => {
    const queue = await run(client.queue('q'));
    await expect(run(queue.cancel({ ...A, running: true }))).rejects.toThrow('no option "running"');
    await expect(run(queue.result({ ...A, timeout: 1 }))).rejects.toThrow('no option "timeout"');
  }));

it('takes the header from AMQP, except in a temporary queue', () =>
  amqplibStory({}, ({ connect, client }) =>
    client(async () => {
      const channel = await (await connect()).createConfirmChannel();
      const send = (queue: string): Promise<unknown> =>
        new Promise((done) =>
          channel.sendToQueue(queue, Buffer.from('job'), { headers: { 'flotilla-job-id': 'a' } }, done),
        );
      await channel.assertQueue('q');
      await channel.assertQueue('temporary', { exclusive: true, durable: false });
      expect([await send('q'), await send('q')]).toEqual([null, null]);
      expect((await channel.get('q')).properties.headers['x-flotilla-job-id']).toBe('a');
      expect(await channel.get('q')).toBe(false);
      channel.on('error', () => undefined);
      expect(await send('temporary')).toBeInstanceOf(Error);
    }),
  ));
