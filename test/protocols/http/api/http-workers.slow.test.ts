/** What a worker in any language does over HTTP: postponing, waiting for children, and following events. */
import { expect, it, vi } from 'vitest';
import { serveApi } from '../../../rigs/http-api-rig.ts';
import { withClient } from '../../../rigs/job-rig.ts';

it('postpones a job, waits for its children and reads their outcomes', () =>
  withClient({}, async ({ client, run, cluster }) => {
    const { ok, send } = serveApi(cluster);
    const [parents, pages] = await run([client.queue('parents', { maxAttempts: 1 }), client.queue('pages')]);
    const receive = async () => (await ok('POST /queues/parents/receive?wait=5s')).messages[0];
    await run(parents.send('x', { jobId: 'p' }));
    const first = await receive();
    expect(first).toMatchObject({ jobId: 'p', stage: null, waitId: null });
    await ok('POST /queues/parents/settle', { receipts: [first.receipt], action: 'postpone', duration: '2s' });
    expect(await run(parents.counts())).toMatchObject({ delayed: 1 });
    const { receipt, attempts } = await receive();
    expect(attempts).toBe(1);
    const children = ['good', 'bad'].map((value) => ({ queue: 'pages', value, tag: value }));
    const wait = { receipt, stage: 'next', state: { step: 1 }, onFailure: 'continue', children };
    const ids = (await ok('POST /queues/parents/wait', wait)).children;
    expect(await send('POST /queues/parents/wait', wait)).toMatchObject({ status: 409 });
    pages.work((job) => (job.tag === 'good' ? [7] : job.reject()));
    const resumed = await receive();
    expect(resumed).toMatchObject({ stage: 'next', state: { step: 1 }, attempts: 1 });
    expect(await ok(`GET /queues/parents/children?waitId=${resumed.waitId}`)).toMatchObject({
      children: [
        { id: ids[0], state: 'completed', result: [7] },
        { id: ids[1], state: 'failed', cause: 'rejected' },
      ],
      next: null,
    });
  }));

it('follows the events of all partitions in pages, and resumes at a position', () =>
  withClient({}, async ({ client, run, cluster }) => {
    const { ok, send } = serveApi(cluster);
    const queue = await run(client.queue('q', { partitions: 2, keepResults: '1h' }));
    let { next } = await ok('GET /queues/q/events');
    queue.work((job) => job.jobId);
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    await run(names.map((jobId) => queue.send(1, { jobId, key: jobId })));
    await cluster.run(1000);
    const events = [];
    for (let page; page?.events.length !== 0; next = page.next) {
      page = await ok(`GET /queues/q/events?wait=1s&limit=2&from=${next}`);
      events.push(...page.events);
    }
    expect(events.map(({ type, jobId, result }) => `${type} ${jobId} ${result}`).sort()).toEqual(
      names.map((name) => `completed ${name} ${name}`),
    );
    const rest = (await ok(`GET /queues/q/events?from=${events[2].position}`)).events;
    const idsOf = (some) => new Set(some.map(({ id }) => id));
    expect([rest.length, idsOf(rest)]).toEqual([3, idsOf(events.slice(3))]);
    expect(await send('GET /queues/q/events?from=x')).toMatchObject({ status: 400 });
  }));

it.each([9, 10])('takes one place for all who poll, at feature level %i', (level) =>
  withClient({ settings: [`feature.level.initial=${level}`] }, async ({ client, run, cluster }) => {
    const { ok } = serveApi(cluster);
    const queue = await run(client.queue('q'));
    const { next } = await ok('GET /queues/q/events');
    queue.work(() => undefined);
    await run(queue.send(1));
    const [{ position }] = (await ok(`GET /queues/q/events?wait=5s&from=${next}`)).events;
    for (let polls = 0; polls < 1001; polls += 1) await ok(`GET /queues/q/events?from=${position}`);
    const { offset } = await run(queue.send(2));
    await cluster.run(1000);
    expect((await ok(`GET /queues/q/events?from=${position}`)).events).toMatchObject([{ id: `q:0:${offset}` }]);
    await run(queue.listen(() => undefined));
  }),
);

it.each([9, 10])('keeps one wait for each poller in an idle partition, at feature level %i', (level) =>
  withClient({ settings: [`feature.level.initial=${level}`] }, async ({ client, run, cluster }) => {
    const { ok, begin } = serveApi(cluster);
    const queue = await run(client.queue('q', { partitions: 2 }));
    queue.work(() => undefined);
    const { partition: busy } = await run(queue.send(0, { key: 'k' }));
    await cluster.run(1000);
    const { queueEngine } = cluster.node(1).node;
    const wait = vi.spyOn(queueEngine.leader(cluster.replica(1, 'q', 1 - busy)).subscription('').events, 'wait');
    const openWaits = () => wait.mock.settledResults.filter(({ type }) => type === 'incomplete').length;
    let { next } = await ok('GET /queues/q/events');
    for (let round = 0; round < 10; round += 1) {
      const polls = [1, 2, 3].map(() => begin(`GET /queues/q/events?wait=20s&from=${next}`));
      await cluster.run(100);
      const calls = wait.mock.calls.length;
      await cluster.run(100);
      expect([openWaits(), wait.mock.calls.length]).toEqual([3, calls]);
      const { id } = await run(queue.send(round, { key: 'k' }));
      const pages = await run(polls);
      expect(pages).toMatchObject(polls.map(() => ({ events: [{ id }] })));
      [{ next }] = pages;
    }
  }),
);

it('refuses the receipts of a deleted queue, whatever the new one has at their offsets', () =>
  withClient({}, async ({ client, run, cluster }) => {
    const { ok, send } = serveApi(cluster);
    const receive = async () => (await ok('POST /queues/q/receive?wait=5s')).messages[0];
    const settle = (receipts, more) => send('POST /queues/q/settle', { receipts, ...more });
    const create = () => run(client.queue('q', { partitions: 1 }));
    await run((await create()).send('old'));
    const old = await receive();
    await run(client.deleteQueue('q'));
    const queue = await create();
    const expectRefusals = async () => {
      for (const action of ['ack', 'retry', 'reject', 'bury', 'renew'])
        expect(await settle([old.receipt], { action }), action).toMatchObject({ status: 409, results: ['stale'] });
      expect(await settle([old.receipt], { result: 'old' })).toMatchObject({ status: 409 });
      const wait = { receipt: old.receipt, stage: 'next', children: [{ queue: 'q', value: 'child' }] };
      expect(await send('POST /queues/q/wait', wait)).toMatchObject({ status: 409 });
    };
    await expectRefusals();
    await run(queue.send('new'));
    const current = await receive();
    expect(current.offset).toBe(old.offset);
    await expectRefusals();
    expect(await settle([old.receipt, current.receipt])).toMatchObject({ status: 409, results: ['stale', 'ok'] });
    await expectRefusals();
    expect(await settle([current.receipt])).toMatchObject({ status: 200 });
    // The old worker's result has not become that of the new job, which finished without one.
    expect(await send(`GET /queues/q/job?partition=0&offset=${current.offset}`)).toMatchObject({ status: 404 });
  }));

it('gives receipts that a node of 0.9.0 takes at feature level 9', () =>
  withClient({ settings: ['feature.level.initial=9'] }, async ({ client, run, cluster }) => {
    const { ok } = serveApi(cluster);
    await run((await run(client.queue('q'))).send(1));
    const [{ receipt }] = (await ok('POST /queues/q/receive?wait=5s')).messages;
    expect(receipt).toMatch(/^\d+-\d+-\d+$/);
    await ok('POST /queues/q/settle', { receipts: [receipt] });
  }));
