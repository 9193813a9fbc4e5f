/** Closing a client is bounded and costs no job an attempt, and whatever waits through an outage reports it. */
import { expect, it } from 'vitest';
import { deduplicate } from '../../src/client/api/deduplicate.ts';
import { openClient } from '../../src/client/index.ts';
import { withClient } from './job-rig.ts';

const never = () => new Promise(() => {});

it.each([
  ['ignores its signal', never],
  ['has only read its signal', (job) => job.signal && never()],
  ['waits for a duplicate', deduplicate(never, { by: () => 'same' })],
])('uses no attempt of running and prefetched jobs if the handler %s', (_name, handler) =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', { maxAttempts: 1 }));
    await run([1, 2, 3].map((value) => queue.send(value)));
    const worker = queue.work(handler, { concurrency: 2, prefetch: 3 });
    await cluster.run(500);
    await run(worker.stop({ timeout: 0 }));
    expect((await run(queue.counts())).delayed).toBeGreaterThan(0);
    await cluster.run(5000);
    expect(await run(queue.peek())).toMatchObject([1, 2, 3].map(() => ({ state: 'ready', attempts: 0, errors: [] })));
  }),
);

it.each([1, 3])('uses no attempt while %i nodes restart', (nodes) =>
  withClient({ nodes }, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', { maxAttempts: 1, keepResults: '1h' }));
    const sent = await run([1, 2].map((value) => queue.send(value)));
    let finish;
    const finished = new Promise((resolve) => (finish = resolve));
    queue.work((job) => finished.then(() => job.attempts), { prefetch: 2 });
    for (const node of cluster.numbers()) {
      await cluster.run(4000);
      await cluster.wait(cluster.stop(node));
      await cluster.startAll();
    }
    finish();
    expect(await run(sent.map((each) => queue.result(each)))).toEqual([1, 1]);
  }),
);

it('lets a second close shorten the first, and still stores what is pending', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q'));
    await run(queue.send(1));
    queue.work(never);
    await cluster.run(500);
    await cluster.wait(Promise.all([queue.send(2), client.close(), client.close({ timeout: 0 })]), 1000);
  }));

it('waits for the acknowledgement of a received message', () =>
  withClient({}, async ({ client, run }) => {
    const queue = await run(client.queue('q'));
    await run(queue.send(1));
    const [job] = await run(queue.receive());
    expect(await run([job.ack(), client.close()])).toEqual([true, undefined]);
  }));

it('ends pending calls soon after its timeout while the cluster is down', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q'));
    const [sent] = await run([queue.send(1), queue.send(2)]);
    const [job] = await run(queue.receive());
    queue.work((each) => each.signal && never());
    await cluster.run(500);
    cluster.kill(1);
    const sends = [queue.send(3), queue.send(4, { jobId: 'a' }), client.produce('new', 5)];
    const commit = client.atomically((tx) => tx.send(queue, 6));
    const calls = Promise.allSettled([...sends, commit, job.ack(), queue.result(sent), queue.receive({ wait: '1h' })]);
    const [outcomes] = await cluster.wait(Promise.all([calls, client.close({ timeout: '1s' })]), 4100);
    expect(outcomes.map(({ status }) => status)).toEqual(Array(7).fill('rejected'));
    await cluster.startAll();
  }));

it('tells onError of an outage, whatever is waiting', () =>
  withClient({}, async ({ cluster, run }) => {
    const told = new Set<string>();
    const listener = (name) => () => told.add(name);
    const client = openClient(cluster.client('waiter'), listener('result'));
    const [queue] = await run([client.queue('q', { keepResults: '1h' }), client.createTopic('t')]);
    const result = Promise.allSettled([queue.result(await run(queue.send(1, { delay: '1h' })))]);
    queue.work(never, { onError: listener('worker') });
    client.transactions('p', { check: never, onError: listener('sender') });
    await run(client.consume('t', never, { onError: listener('consumer') }));
    await run(client.consume('t', never, { group: 'g', onError: listener('member') }));
    await cluster.run(35_000);
    expect([...told]).toEqual([]);
    cluster.kill(1);
    // A member first loses its session, and then tries to join for a call timeout.
    await cluster.run(45_000);
    expect([...told].sort()).toEqual(['consumer', 'member', 'result', 'sender', 'worker']);
    await run([client.close({ timeout: 0 }), result]);
    await cluster.startAll();
  }));
