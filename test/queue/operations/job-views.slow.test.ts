/** Every view of a job has its job id and tag, and a listed job can be read, retried and removed by either id. */
import { expect, it } from 'vitest';
import { withClient } from '../../rigs/job-rig.ts';

const fail = () => Promise.reject(new Error('no such mailbox'));
const pass = (cluster, run, ms) => run(new Promise((resolve) => cluster.world.after(ms, resolve)));
const until = async (cluster, run, test) => {
  for (let tries = 0; tries < 300 && !(await test()); tries += 1) await pass(cluster, run, 100);
  expect(await test()).toBe(true);
};

it('finds, retries and removes a failed job by either id after its queue has forgotten it', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail', { maxAttempts: 1, partitions: 2 }));
    const worker = mail.work(fail);
    const sent = await run(['a', 'b', 'c'].map((jobId) => mail.send(jobId, { jobId, key: jobId, tag: 'welcome' })));
    const failed = async () => (await run(mail.list({ state: 'failed' }))).jobs;
    await until(cluster, run, async () => (await failed()).length === 3);
    await run(worker.stop());
    await pass(cluster, run, 80_000);
    expect((await failed()).map(({ jobId, tag }) => `${jobId} ${tag}`).sort()).toEqual([
      'a welcome',
      'b welcome',
      'c welcome',
    ]);
    for (const job of [sent[0], { jobId: 'a' }]) {
      const found = await run(mail.get(job));
      expect(found).toMatchObject({ id: sent[0].id, state: 'failed', jobId: 'a', tag: 'welcome', attempts: 1 });
      expect(found.message.text()).toBe('a');
    }
    expect(await run([mail.get({ jobId: 'z' }), mail.retry({ jobId: 'z' }), mail.remove({ jobId: 'z' })])).toEqual([
      null,
      false,
      false,
    ]);
    expect(await run([mail.retry({ jobId: 'a' }), mail.retry(sent[1]), mail.remove({ jobId: 'c' })])).toEqual([
      true,
      true,
      true,
    ]);
    expect(await run(mail.get({ jobId: 'a' }))).toMatchObject({ state: 'ready' });
    expect(await run(mail.get(sent[2]))).toBeNull();
    expect(await failed()).toEqual([]);
  }));

it.each([false, true])('waits for the new run of a retried job (its queue is full: %s)', (isFull) =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail', { maxAttempts: 1, keepResults: '1h', maxLength: 1 }));
    const worker = mail.work(fail);
    const sent = await run(mail.send('x', { jobId: 'a' }));
    await expect(run(mail.result(sent))).rejects.toThrow('no such mailbox');
    await run(worker.stop());
    if (isFull) await run(mail.send('in the way'));
    expect(await run(mail.retry({ jobId: 'a' }))).toBe(true);
    const result = mail.result({ jobId: 'a' });
    await pass(cluster, run, 1000);
    mail.work(() => 'sent');
    expect(await run(result)).toBe('sent');
    await expect(run(mail.result(sent))).rejects.toThrow('no such mailbox');
  }),
);

it.each([{ keepResults: '1h' }, { history: '1h' }, { keepResults: '1h', history: '1h' }])(
  'removes one completed job with %o',
  (options) =>
    withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
      const mail = await run(client.queue('mail', options));
      const sent = await run(
        mail.sendBulk(['a', 'b', 'c'].map((jobId) => ({ value: 1, options: { jobId, tag: jobId } }))),
      );
      expect(await run(mail.remove(sent[1]))).toBe(false);
      await run((await run(mail.receive({ max: 3 }))).map((job) => job.ack({ result: job.jobId })));
      expect(await run(mail.remove(sent[1]))).toBe(true);
      expect(await run(mail.remove(sent[1]))).toBe(false);
      const listed = async (tag?: string) =>
        (await run(mail.list({ state: 'completed', tag }))).jobs.map(({ jobId }) => jobId);
      expect([await listed(), await listed('a')]).toEqual([['c', 'a'], ['a']]);
      cluster.kill(cluster.image().topicsByName.get('mail').partitions[0].leader);
      expect(await listed()).toEqual(['c', 'a']);
      expect(await run(mail.get(sent[2]))).toMatchObject({ jobId: 'c', tag: 'c', result: 'c' });
      expect(await run(mail.counts({ finished: true }))).toMatchObject({ completed: 3 });
    }),
);

it('labels events and outcomes while the log is reclaimed', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail', { keepResults: '1h', config: { 'segment.bytes': '1048576' } }));
    const events = [];
    await run(
      mail.listen(async (event) => {
        events.push(`${event.jobId} ${event.tag}`);
        await new Promise((resolve) => cluster.world.after(50, resolve));
      }),
    );
    const late = await run(mail.send('x', { jobId: 'late', tag: 't', delay: '1h' }));
    mail.work(() => undefined);
    const first = await run(mail.send('x', { jobId: 'first', tag: 't' }));
    for (let at = 0; at < 120; at += 1)
      await run(mail.result(await run(mail.send('x'.repeat(40_000), { jobId: `j${at}`, tag: 't' }))));
    await until(cluster, run, () => cluster.replica(1, 'mail', 0).localStart > first.offset);
    await run(mail.promote(late));
    await until(cluster, run, () => events.length === 122);
    expect(events).toEqual(['first t', ...Array.from({ length: 120 }, (_each, at) => `j${at} t`), 'late t']);
    expect(await run(mail.get(first))).toMatchObject({ jobId: 'first', tag: 't', message: null });
  }));

it('reports a parent that fails through a child like any failed job', () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const imports = await run(client.queue('imports', { deadLetter: 'drop' }));
    const pages = await run(client.queue('pages', { maxAttempts: 1 }));
    const told = [];
    await run(imports.listen(({ jobId, error }) => told.push(`queue ${jobId} ${error.name}`)));
    pages.work(fail);
    for (let workers = 0; workers < 2; workers += 1)
      imports
        .work((job) => job.waitFor('converted', [{ queue: pages, value: 1 }]))
        .on('failed', (job, error, { isFinal }) =>
          told.push(`worker ${job.jobId} ${job.text()} ${error.name} ${isFinal}`),
        );
    const sent = await run(imports.send('archive', { jobId: 'task-7' }));
    await pass(cluster, run, 3000);
    expect(told.toSorted((left, right) => left.localeCompare(right))).toEqual([
      'queue task-7 ChildFailed',
      'worker task-7 archive ChildFailed true',
    ]);
    expect(await run(imports.get(sent))).toMatchObject({ state: 'failed', attempts: 1, jobId: 'task-7' });
  }));

it.each(['retry', 'remove'])('takes a %s in the final failed event', (call) =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail', { maxAttempts: 1 }));
    const results = [];
    let runs = 0;
    mail
      .work(() => ((runs += 1) === 1 ? fail() : undefined))
      .on('failed', async (job) => results.push(await mail[call](job.id)));
    await run(mail.send('x'));
    await until(cluster, run, () => results.length > 0);
    await pass(cluster, run, 1000);
    expect([results, runs, (await run(mail.list({ state: 'failed' }))).jobs]).toEqual([
      [true],
      call === 'retry' ? 2 : 1,
      [],
    ]);
  }),
);

it("does not take a deleted queue's dead letter for a job of its successor", () =>
  withClient({}, async ({ cluster, client, run }) => {
    const old = await run(client.queue('mail', { maxAttempts: 1 }));
    const worker = old.work(fail);
    const { id } = await run(old.send('old', { jobId: 'old' }));
    const letters = async () => (await run(old.list({ state: 'failed' }))).jobs.length;
    await until(cluster, run, async () => (await letters()) === 1);
    await run(worker.stop());
    await run(client.deleteQueue('mail'));
    const mail = await run(client.queue('mail'));
    const sent = await run(mail.send('new', { jobId: 'new', delay: '1h' }));
    expect(sent.id).toBe(id);
    expect(await run(mail.get({ jobId: 'old' }))).toBeNull();
    const calls = ['cancel', 'promote', 'retry', 'remove'].map((call) => mail[call]({ jobId: 'old' }));
    expect(await run(calls)).toEqual([false, false, false, false]);
    await expect(run(mail.result({ jobId: 'old' }))).rejects.toThrow('has no result');
    expect(await run(mail.promote(sent))).toBe(true);
    await run((await run(mail.receive({ wait: '1s' }))).map((job) => job.ack()));
    expect(await run([mail.retry({ jobId: 'new' }), mail.retry(sent)])).toEqual([false, false]);
    await pass(cluster, run, 80_000);
    expect(await run([mail.get(id), mail.get({ jobId: 'old' }), mail.remove(id)])).toEqual([null, null, false]);
    expect(await letters()).toBe(1);
  }));

it('finds each letter of a large batch by its job id', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail'));
    const ids = Array.from({ length: 40 }, (_each, at) => `j${at}`);
    await run(mail.sendBulk(ids.map((jobId) => ({ value: 'x'.repeat(10_000), options: { jobId } }))));
    await run((await run(mail.receive({ max: 40 }))).map((job) => job.reject()));
    await pass(cluster, run, 80_000);
    expect((await run(ids.map((jobId) => mail.get({ jobId })))).map((job) => job?.jobId)).toEqual(ids);
  }));

it.each(['parent', 'child', 'all', 'in time'])('never ends a tree by a retry of a child that expires (%s)', (which) =>
  withClient({}, async ({ cluster, client, run }) => {
    const imports = await run(client.queue('imports'));
    const pages = await run(client.queue('pages', { maxAttempts: 1, ttl: '5s' }));
    const worker = pages.work(fail);
    imports.work((job) => job.waitFor('converted', [{ queue: pages, value: 1 }], { onFailure: 'bury' }));
    const sent = await run(imports.send('archive'));
    await pass(cluster, run, which === 'in time' ? 2000 : 10_000);
    await run(worker.stop());
    const [child] = (await run(pages.list({ state: 'buried' }))).jobs;
    if (which === 'all') await run(pages.kick({ state: 'buried' }));
    else expect(await run(which === 'child' ? pages.retry(child.id) : imports.retry(sent))).toBe(which === 'in time');
    await pass(cluster, run, 10_000);
    expect(await run([imports.get(sent), pages.get(child.id)])).toMatchObject([
      { state: 'waiting' },
      { state: 'buried' },
    ]);
  }),
);

it.each([0, 80_000])('does not take a failed job for the later one with its id, sent %i ms after it', (gapMs) =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail', { maxAttempts: 1 }));
    mail.work((job) => (job.text() === 'old' ? fail() : undefined));
    const old = await run(mail.send('old', { jobId: 'a' }));
    await pass(cluster, run, 1000 + gapMs);
    await run(mail.send('new', { jobId: 'a' }));
    const leader = () => cluster.image().topicsByName.get('mail').partitions[0].leader;
    for (const failsOver of [false, true]) {
      if (failsOver) cluster.kill(leader());
      await pass(cluster, run, 80_000);
      const calls = ['get', 'retry', 'remove'].map((call) => mail[call]({ jobId: 'a' }));
      expect(await run(calls)).toEqual([null, false, false]);
    }
    expect(await run(mail.get(old))).toMatchObject({ state: 'failed', jobId: 'a' });
    const remembered = () =>
      cluster.node(leader()).node.queueEngine.leader(cluster.replica(leader(), 'mail', 0)).dedupe.idCount;
    expect([remembered(), await run(mail.remove(old))]).toEqual([1, true]);
    await pass(cluster, run, 80_000);
    expect(remembered()).toBe(0);
  }),
);

const SENDS_IDS_AGAIN = {
  'before an upgrade': {
    settings: ['feature.level.initial=9'],
    options: {},
    release: ({ cluster }) =>
      cluster.node(1).node.metadata.append(cluster.image().term, [{ kind: 'feature-level-set', level: 10 }]),
  },
  'while its dead-letter queue was full': {
    settings: [],
    options: { deadLetterTopic: 'failures' },
    release: ({ client, run }) => run(client.queue('failures', { maxLength: 10 })),
  },
};

it.each(Object.entries(SENDS_IDS_AGAIN))('does not find a failed job whose id was taken %s', (_when, story) =>
  withClient({ settings: story.settings }, async ({ cluster, client, run }) => {
    await run((await run(client.queue('failures', { maxLength: 1 }))).send('in the way'));
    const mail = await run(client.queue('mail', { maxAttempts: 1, ...story.options }));
    const runs = [];
    mail.work((job) => (runs.push(job.text()) === 1 ? fail() : undefined));
    const old = await run(mail.send('old', { jobId: 'a' }));
    await pass(cluster, run, 1000);
    await run(mail.send('new', { jobId: 'a' }));
    await pass(cluster, run, 80_000);
    await story.release({ cluster, client, run });
    await pass(cluster, run, 20_000);
    expect(cluster.image().featureLevel).toBeGreaterThan(9);
    const calls = ['get', 'retry', 'remove'].map((call) => mail[call]({ jobId: 'a' }));
    expect(await run(calls)).toEqual([null, false, false]);
    await expect(run(mail.result({ jobId: 'a' }))).rejects.toThrow('has no result');
    expect(await run(mail.get(old))).toMatchObject({ state: 'failed', jobId: 'a' });
    expect(runs).toEqual(['old', 'new']);
  }),
);

it("names no other queue in a parent's error", () =>
  withClient({}, async ({ cluster, client, run }) => {
    const [orders, review] = await run(
      ['orders', 'fraud-review'].map((name) => client.queue(name, { maxAttempts: 1 })),
    );
    const children = (...values) => values.map((value) => ({ queue: review, value }));
    orders.work((job) =>
      job.waitFor('next', [{ queue: orders, value: 1, options: { delay: '1h' } }, ...children('good', 'bad')]),
    );
    review.work((job) => {
      return job.text() === 'bad' ? fail() : undefined;
    });
    const sent = await run(orders.send('x'));
    await pass(cluster, run, 3000);
    const [own] = (await run(orders.get(sent))).errors;
    expect(own.message).toMatch(/^child at index 2 \(partition 0, offset 1\) failed/);
    const views = [own, (await run(orders.list({ state: 'failed' }))).jobs[0].errors];
    expect(JSON.stringify(views)).not.toContain('fraud-review');
  }));

it('tells the worker that listens of each failed parent, also if it starts to listen later', () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const [imports, pages] = await run(['imports', 'pages'].map((name) => client.queue(name, { maxAttempts: 1 })));
    pages.work(fail);
    const workers = [0, 1, 2].map(() => imports.work((job) => job.waitFor('converted', [{ queue: pages, value: 1 }])));
    const told = [];
    await run(['a', 'b', 'c'].map((value) => imports.send(value)));
    await pass(cluster, run, 5000);
    workers[1].on('failed', (job) => told.push(job.text()));
    await run(['d', 'e', 'f'].map((value) => imports.send(value)));
    await pass(cluster, run, 5000);
    expect(told.toSorted((left, right) => left.localeCompare(right)).join('')).toBe('abcdef');
  }));

it('reports the death of a worker while one of its jobs is still running', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail'));
    const [errors, job] = [[], Promise.withResolvers()];
    const worker = mail.work(() => job.promise, { concurrency: 2, onError: (error) => errors.push(error) });
    const death = worker.done.catch((error) => error);
    await run(mail.send('x'));
    await pass(cluster, run, 1000);
    await run(client.deleteQueue('mail'));
    await pass(cluster, run, 100_000);
    const early = [...errors];
    job.resolve(null);
    expect(early).toContain(await run(death));
  }));

it('lets a successor go on where a listener without events has ended', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail'));
    const first = await run(mail.listen(() => undefined));
    await pass(cluster, run, 100);
    await run(first.stop());
    mail.work(() => undefined);
    await run(mail.send('x', { jobId: 'between' }));
    await pass(cluster, run, 1000);
    const told = [];
    await run(mail.listen(({ jobId }) => told.push(jobId), { from: Reflect.get(first, 'resumeFrom') }));
    await pass(cluster, run, 1000);
    expect(told).toEqual(['between']);
  }));
