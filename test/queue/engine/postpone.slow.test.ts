/** `job.postpone` in simulated clusters. */
import { expect, it } from 'vitest';
import { withClient } from '../../rigs/job-rig.ts';

it('delays a job without using an attempt, also across a failover', () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', { maxAttempts: 1, keepResults: '1h' }));
    const delays = [0, '1s', '20s'];
    const attempts: number[] = [];
    queue.work((job) => (attempts.push(job.attempts) <= 3 ? job.postpone(delays.shift()) : 'done'));
    const sent = await run(queue.send('job'));
    await cluster.run(2000);
    cluster.kill(cluster.leader('q', 0));
    await cluster.run(15_000);
    expect(await run(queue.get(sent.id))).toMatchObject({ state: 'delayed', attempts: 0, errors: [] });
    expect([await run(queue.result(sent)), attempts]).toEqual(['done', [1, 1, 1, 1]]);
  }));

it('keeps the order of a key and the TTL, and refuses a bad delay or a lost lock', () =>
  withClient({}, async ({ cluster, client, run, drain, finished }) => {
    const queue = await run(client.queue('q', { orderBy: 'key', deadLetter: 'drop' }));
    await run([queue.send('first', { key: 'k', ttl: '5s' }), queue.send('second', { key: 'k' })]);
    const [first] = await run(queue.receive());
    for (const delay of [undefined, -1, 'soon', { delay: 1 }, '4000d'])
      expect(() => first.postpone(delay)).toThrow('delay must be');
    expect([await run(first.postpone('1h')), await drain(queue)]).toEqual([true, []]);
    await cluster.run(5000);
    const [second] = await run(queue.receive({ lock: '1s' }));
    await cluster.run(2000);
    expect(await run(second.postpone('1h'))).toBe(false);
    expect([await drain(queue), await finished('q', 'expired')]).toEqual([['second'], 1]);
  }));

it.each([
  ['postpone', {}, (job) => job.postpone(50)],
  ['postpone without a delay', {}, (job) => job.postpone(0)],
  ['postpone among keys', { orderBy: 'key' }, (job) => job.postpone(50)],
  ['retry', {}, (job) => job.retry({ delay: 50 })],
  ['the retry schedule', { retry: [50], maxAttempts: 9 }, (job) => job.retry()],
])('gives every job its turn under %s', (_name, options, putOff) =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', options));
    await run([...'abc'].map((key) => queue.send(key, { key })));
    let order = '';
    while (order.length < 9) {
      const [job] = await run(queue.receive());
      order += job.text();
      await run(putOff(job));
      await cluster.run(100);
    }
    expect(order).toBe('abcabcabc');
  }),
);

it('keeps the line through a failover, a restart and a rebuilt index', () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const expected = 'ucbad';
    const queue = await run(client.queue('q'));
    await run([...'abcu'].map((name) => queue.send(name, { priority: name === 'u' ? 1 : 2 })));
    const [u, a, b] = await run(queue.receive({ max: 3 }));
    await run([b.postpone(100), a.postpone(200), u.postpone(300)]);
    await cluster.run(3000);
    await run(queue.send('d', { priority: 2 }));
    const names = async (jobs) => (await run(jobs)).map((job) => job.text()).join('');
    cluster.kill(cluster.leader('q', 0));
    expect(await names(queue.peek())).toBe(expected);
    await cluster.startAll();
    for (const losesIndex of [false, true]) {
      for (const node of cluster.numbers()) {
        cluster.kill(node);
        if (losesIndex) cluster.machine(node).damageStore('/data/queue-index');
      }
      await cluster.startAll();
      expect(await names(queue.peek())).toBe(expected);
    }
    expect(await names(queue.receive({ max: 5, wait: '5s' }))).toBe(expected);
  }));

it.each([
  ['retry', (job) => job.retry({ delay: 0 })],
  ['the retry schedule', () => Promise.reject(new Error('not yet'))],
])('lets other jobs pass endless attempts without a delay under %s', (_name, fail) =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', { retry: [0], maxAttempts: Infinity }));
    await run([...'ab'].map((name) => queue.send(name)));
    let order = '';
    queue.work((job) => (order += job.text()).length < 5 && fail(job), { prefetch: 1 });
    await cluster.run(2000);
    expect(order).toBe('ababab');
  }),
);

it.each([
  [Infinity, 'abab'],
  [5, 'aaaa'],
])('orders received jobs that are retried at once, with %d attempts', (maxAttempts, expected) =>
  withClient({}, async ({ client, run }) => {
    const queue = await run(client.queue('q', { maxAttempts }));
    await run([...'ab'].map((name) => queue.send(name)));
    let order = '';
    while (order.length < 4) {
      const [job] = await run(queue.receive());
      order += job.text();
      await run(job.retry({ delay: 0 }));
    }
    expect(order).toBe(expected);
  }),
);
